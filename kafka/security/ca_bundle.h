/*
 * Finds the system's file of certificate authorities.  OpenSSL knows only the place that it was
 * built for, which is wrong when a static program runs on another distribution.
 */
#ifndef KRC_KAFKA_SECURITY_CA_BUNDLE_H
#define KRC_KAFKA_SECURITY_CA_BUNDLE_H

#include <stddef.h>
#include <unistd.h>

/* If the system has none of these files, the result is the first one. */
static inline const char *krc_ca_bundle(void)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, Ubuntu, Alpine, Arch */
        "/etc/pki/tls/certs/ca-bundle.crt",   /* Red Hat, Amazon Linux */
        "/etc/ssl/ca-bundle.pem",             /* SUSE */
        "/etc/ssl/cert.pem",                  /* macOS, the BSDs */
    };
    for (size_t i = 0; i < sizeof bundles / sizeof *bundles; i++)
        if (access(bundles[i], R_OK) == 0)
            return bundles[i];
    return bundles[0];
}

#endif
