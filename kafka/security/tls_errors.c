/*
 * Messages for rejected certificates and for alerts.
 */
#include "kafka/security/tls_errors.h"

int krc_fail_certificate(krc_error *error, enum krc_certificate_fault fault, bool is_above,
                         const char *detail)
{
    static const struct {
        const char *what, *advice;
    } faults[] = {
        [KRC_CERTIFICATE_BAD] = {"is not valid", ""},
        [KRC_CERTIFICATE_UNTRUSTED] = {"is not trusted",
                                       "; set ssl.truststore.location to the CA that signed it"},
        [KRC_CERTIFICATE_EXPIRED] = {"has expired", "; renew it"},
        [KRC_CERTIFICATE_NOT_YET_VALID] = {"is not valid yet", "; check the clock of this machine"},
        [KRC_CERTIFICATE_OTHER_HOST] =
            {"is not for this host",
             "; connect with a name from the certificate, or see "
             "ssl.endpoint.identification.algorithm, which can turn this check off"},
        [KRC_CERTIFICATE_OTHER_USE] = {"is not for a server", ""},
        [KRC_CERTIFICATE_WEAK] = {"is not secure", "; replace it"},
    };
    return krc_fail(error, KRC_E_REFUSED, "the broker's %s %s (%s)%s",
                    is_above ? "CA certificate" : "certificate", faults[fault].what, detail,
                    faults[fault].advice);
}

#define NO_CERTIFICATE "the broker requires a client certificate; set ssl.keystore.location"
#define CHECK_CERTIFICATE "; check ssl.keystore.location"

/* Alerts with a known cause. */
static const struct alert {
    int number;
    bool wants_ours; /* may mean that a client certificate is missing */
    const char *sentence;
} alerts[] = {
    {40, true,
     "the broker has no cipher suite in common with krc, or rejects the client certificate (alert "
     "handshake_failure); check ssl.cipher.suites and ssl.keystore.location"},
    {42, true, "the broker rejects the client certificate" CHECK_CERTIFICATE},
    {43, true, "the broker does not support this type of client certificate" CHECK_CERTIFICATE},
    {44, true, "the client certificate is revoked" CHECK_CERTIFICATE},
    {45, true, "the client certificate has expired" CHECK_CERTIFICATE},
    {46, true, "the broker rejects the client certificate" CHECK_CERTIFICATE},
    {48, true, "the broker does not know the CA of the client certificate" CHECK_CERTIFICATE},
    {49, true, "the broker denies access with this client certificate" CHECK_CERTIFICATE},
    {70, false, "the broker supports none of the versions in ssl.enabled.protocols"},
    {71, false, "the broker requires stronger cipher suites; check ssl.cipher.suites"},
    {112, false, "the broker does not know this host name"},
    {116, true, NO_CERTIFICATE},
};

int krc_fail_alert(krc_error *error, int number, const char *name, bool lacks_ours)
{
    for (size_t i = 0; i < sizeof alerts / sizeof *alerts; i++)
        if (alerts[i].number == number)
            return krc_fail(error, KRC_E_REFUSED, "%s",
                            alerts[i].wants_ours && lacks_ours ? NO_CERTIFICATE
                                                               : alerts[i].sentence);
    return krc_fail(error, KRC_E_IO, "the broker ended the TLS connection (alert %s)", name);
}
