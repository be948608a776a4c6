/*
 * Parses ssl.enabled.protocols, and splits lists of names.
 */
#ifndef KRC_KAFKA_SECURITY_NAMES_H
#define KRC_KAFKA_SECURITY_NAMES_H

#include "base/error.h"

/* Copies the next name of a list, which is separated by commas, colons or blanks.  Returns false at
 * the end of the list.  A name that does not fit is truncated, and so matches no known name. */
bool krc_next_name(const char **list, char *name, size_t size);

/* The version numbers as they appear in a ClientHello (RFC 8446, 4.1.2). */
enum { KRC_TLS_VERSION_1_2 = 0x0303, KRC_TLS_VERSION_1_3 = 0x0304 };

struct krc_tls_versions {
    int lowest, highest;
};

/* Parses a list of TLS versions; "" means all.  KRC_E_INVALID: a version is unknown.
 * KRC_E_UNSUPPORTED: a version is not secure. */
int krc_tls_versions(struct krc_tls_versions *versions, const char *names,
                     krc_error *error) KRC_MUST_USE;

#endif
