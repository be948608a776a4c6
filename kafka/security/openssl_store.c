/* Reads PEM stores, and passes JKS and PKCS12 stores to their readers. */
#include "kafka/security/openssl_store.h"

#include <stdlib.h>

#include "kafka/security/openssl_jks.h"
#include "kafka/security/openssl_pkcs12.h"

/* Supplies the password to OpenSSL.  Without this function, OpenSSL would ask for the password on
 * the terminal. */
static int give_password(char *to, int size, int is_for_writing, void *arg)
{
    struct krc_password *password = arg;
    size_t len = strlen(password->text);
    (void)is_for_writing;
    password->was_requested = true;
    if (len == 0 || len > (size_t)size)
        return -1;
    memcpy(to, password->text, len);
    return (int)len;
}

/* Reads all certificates, also those with OpenSSL's trust settings, and ignores what is between them. */
static int take_certificates(struct krc_store_reader *r, BIO *pem, OPENSSL_STACK *to)
{
    struct krc_password none = {.text = ""};
    X509 *certificate;
    while ((certificate = openssl.PEM_read_bio_X509_AUX(pem, NULL, give_password, &none)) != NULL)
        KRC_TRY(krc_store_push(to, certificate, r->error));
    if (ERR_GET_REASON(openssl.ERR_peek_last_error()) == PEM_R_NO_START_LINE)
        return KRC_OK;
    return krc_fail(r->error, KRC_E_INVALID, "%s: cannot read a certificate (%s)", r->file->name,
                    krc_openssl_reason());
}

static int take_identity(struct krc_store_reader *r, BIO *pem)
{
    struct krc_key_entry *identity = r->store->identities;
    EVP_PKEY *key = openssl.PEM_read_bio_PrivateKey(pem, NULL, give_password, r->key_password);
    if (key == NULL)
        return r->key_password->was_requested ? krc_store_refuse_password(r, r->key_password)
                                              : KRC_OK;
    KRC_TRY(krc_store_add_key(r, key));
    openssl.ERR_clear_error();
    openssl.BIO_ctrl(pem, BIO_CTRL_RESET, 0, NULL); /* certificates may come before the key */
    KRC_TRY(take_certificates(r, pem, identity->chain));
    identity->certificate = openssl.OPENSSL_sk_shift(identity->chain);
    return KRC_OK;
}

static int read_pem(struct krc_store_reader *r)
{
    BIO *pem = openssl.BIO_new_mem_buf(r->file->bytes.data, (int)r->file->bytes.len);
    if (pem == NULL)
        return krc_openssl_nomem(r->error);
    int rc = r->key_password != NULL ? take_identity(r, pem)
                                     : take_certificates(r, pem, r->store->certificates);
    openssl.BIO_free(pem);
    return rc;
}

static bool has_certificate(const struct krc_store_reader *r)
{
    for (size_t i = 0; i < r->store->count; i++)
        if (r->store->identities[i].certificate != NULL)
            return true;
    return r->key_password == NULL && openssl.OPENSSL_sk_num(r->store->certificates) > 0;
}

int krc_store_read(struct krc_store_reader *r)
{
    openssl.ERR_clear_error();
    r->store = calloc(1, sizeof *r->store);
    if (r->store == NULL)
        return krc_fail_nomem(r->error, sizeof *r->store);
    r->store->certificates = openssl.OPENSSL_sk_new_null();
    if (r->store->certificates == NULL)
        return krc_openssl_nomem(r->error);
    KRC_TRY(r->file->format == KRC_FILE_JKS      ? krc_store_read_jks(r)
            : r->file->format == KRC_FILE_PKCS12 ? krc_store_read_pkcs12(r)
                                                 : read_pem(r));
    if (r->store->count == 0 && r->has_locked_key)
        return krc_store_refuse_password(r, r->key_password);
    if (r->store->count == 0 && r->key_password != NULL)
        return krc_fail(r->error, KRC_E_INVALID, "%s has no readable private key", r->file->name);
    if (!has_certificate(r))
        return krc_fail(r->error, KRC_E_INVALID, "%s has no certificate", r->file->name);
    return KRC_OK;
}
