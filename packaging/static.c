/*
 * Keeps the static command independent of the host's libraries and of their layout.  A library that
 * it loaded would bring a second C library, of any version, into the process.  The linker sends
 * calls of NAME to __wrap_NAME (static.mk).
 */
#define OPENSSL_SUPPRESS_DEPRECATED

#include <netdb.h>
#include <openssl/evp.h>
#include <stdbool.h>
#include <stddef.h>
#include <strings.h>
#include <unistd.h>

#include "kafka/security/ca_bundle.h"

#ifdef __GLIBC__
#include <nss.h>
#if !__GLIBC_PREREQ(2, 34)
#error "make static needs glibc 2.34 or later: earlier ones load libraries to resolve host names"
#endif

/* These two are built in; nsswitch.conf may name others, which are libraries. */
__attribute__((constructor)) static void use_built_in_resolvers(void)
{
    __nss_configure_lookup("hosts", "files dns");
}
#endif

typedef int resolver(const char *host, const char *service, const struct addrinfo *hints,
                     struct addrinfo **found);
resolver real_getaddrinfo __asm__("__real_getaddrinfo");
resolver resolve_host __asm__("__wrap_getaddrinfo");
void *refuse_library(const char *file, int mode) __asm__("__wrap_dlopen");
const EVP_CIPHER *real_rc2(void) __asm__("__real_EVP_rc2_40_cbc");
const EVP_CIPHER *built_in_rc2(void) __asm__("__wrap_EVP_rc2_40_cbc");
const char *find_ca_bundle(void) __asm__("__wrap_X509_get_default_cert_file");

/* Without /etc/hosts, glibc would ask a name server for "localhost", against RFC 6761.  A null host
 * is the loopback interface, since krc never sets AI_PASSIVE. */
int resolve_host(const char *host, const char *service, const struct addrinfo *hints,
                 struct addrinfo **found)
{
    bool is_loopback =
        host != NULL && strcasecmp(host, "localhost") == 0 && access("/etc/hosts", R_OK) != 0;
    return real_getaddrinfo(is_loopback ? NULL : host, service, hints, found);
}

/* OpenSSL would load providers and engines. */
void *refuse_library(const char *file, int mode)
{
    (void)file, (void)mode;
    return NULL;
}

/* The PKCS12 stores of Java 8 and OpenSSL 1 use this cipher.  OpenSSL has its code, but insists on
 * the legacy provider unless the cipher is the application's own.  It asks once, at its start. */
const EVP_CIPHER *built_in_rc2(void)
{
    return EVP_CIPHER_meth_dup(real_rc2());
}

/* SSL_CERT_FILE takes precedence. */
const char *find_ca_bundle(void)
{
    return krc_ca_bundle();
}
