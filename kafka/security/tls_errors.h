/*
 * Error messages for TLS: rejected certificates, and alerts of the broker.
 */
#ifndef KRC_KAFKA_SECURITY_TLS_ERRORS_H
#define KRC_KAFKA_SECURITY_TLS_ERRORS_H

#include "base/error.h"

enum krc_certificate_fault {
    KRC_CERTIFICATE_BAD, /* any other fault */
    KRC_CERTIFICATE_UNTRUSTED,
    KRC_CERTIFICATE_EXPIRED,
    KRC_CERTIFICATE_NOT_YET_VALID,
    KRC_CERTIFICATE_OTHER_HOST,
    KRC_CERTIFICATE_OTHER_USE,
    KRC_CERTIFICATE_WEAK,
};

/* Fails with KRC_E_REFUSED because the broker's certificate was rejected or, with `is_above`, a CA
 * certificate in its chain. */
int krc_fail_certificate(krc_error *error, enum krc_certificate_fault fault, bool is_above,
                         const char *detail);

/* Reports that the broker ended the connection with an alert (RFC 8446, 6), called `name`.
 * `lacks_ours`: it requested a client certificate, and got none. */
int krc_fail_alert(krc_error *error, int alert, const char *name, bool lacks_ours);

#endif
