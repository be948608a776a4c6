/*
 * A TLS server that sends anything: krc must not accept it, nor crash.  The first byte is the
 * number of bytes that are passed in at a time; 0: all.
 */
#include <stdlib.h>

#include "kafka/security/tls.h"
#include "tests/fuzz/fuzz.h"

/* It signed the certificates in the corpus, so that they are checked further. */
static const char authority[] = "-----BEGIN CERTIFICATE-----\n"
                                "MIIBWzCCAQGgAwIBAgIBATAKBggqhkjOPQQDAjAUMRIwEAYDVQQDDAlhdXRob3Jp\n"
                                "dHkwIBcNMjAwMTAxMDAwMDAwWhgPMjEyNTAxMDEwMDAwMDBaMBQxEjAQBgNVBAMM\n"
                                "CWF1dGhvcml0eTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABOnDJquaAhCK+Hje\n"
                                "Fgc76QdvSNFlcGML68vSdjyDd8V9sfl1esxpK00vDxge37dzkta1w9yvLLK2aPox\n"
                                "nwZS+E+jQjBAMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0PAQH/BAQDAgEGMB0GA1Ud\n"
                                "DgQWBBS6fUIR8icr29akUc76BU4HHrvFdTAKBggqhkjOPQQDAgNIADBFAiEAkA02\n"
                                "aDmIxZUCbiK53gKoWL5KSjWkQBWXFFN/axrSzQMCIHIQakdkFzGu4gEyVCAGtftn\n"
                                "JRX55X/3eplUQ5Qrsqvx\n"
                                "-----END CERTIFICATE-----\n";

static struct krc_tls_context *make_context(bool is_full)
{
    struct krc_tls_context *context;
    const struct krc_tls_settings settings = {
        .truststore_location = "",
        .truststore_type = "",
        .truststore_password = "",
        .truststore_certificates = authority,
        .keystore_location = "",
        .keystore_type = "",
        .keystore_password = "",
        .keystore_key = "",
        .keystore_certificate_chain = "",
        .key_password = "",
        .enabled_protocols = is_full ? "" : "TLSv1.2",
        .cipher_suites = is_full ? "" : "ECDHE-ECDSA-AES256-GCM-SHA384",
        .checks_host = true,
    };
    krc_error error;
    if (krc_tls_context_new(&context, &settings, &error) < 0)
        abort();
    return context;
}

/* A greeting with all versions and suites, and with the new key of TLS 1.3, takes most of the time.
 * So it is only made if the input has the extension that chooses TLS 1.3. */
static struct krc_tls_context *context_for(const uint8_t *data, size_t size)
{
    static struct krc_tls_context *contexts[2];
    bool is_full = memmem(data, size, "\0\x2b\0\2\3\4", 6) != NULL;
    if (contexts[is_full] == NULL)
        contexts[is_full] = make_context(is_full);
    return contexts[is_full];
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_tls *tls;
    krc_error error;
    if (size == 0 || krc_tls_new(&tls, context_for(data, size), "localhost", 9093, &error) < 0)
        return 0;
    size_t piece = data[0] != 0 ? data[0] : size;
    int rc = krc_tls_handshake(tls, &error);
    for (size_t at = 1, n; rc == 0 && at < size; at += n) {
        n = piece < size - at ? piece : size - at;
        krc_tls_received(tls, data + at, n);
        rc = krc_tls_handshake(tls, &error);
    }
    if (rc > 0)
        abort();
    krc_tls_free(tls);
    return 0;
}
