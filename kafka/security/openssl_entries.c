/*
 * Adds keys and certificates to a store.
 */
#include "kafka/security/openssl_entries.h"

#include <stdlib.h>

int krc_store_push(OPENSSL_STACK *to, X509 *certificate, krc_error *error)
{
    if (openssl.OPENSSL_sk_insert(to, certificate, -1) != 0)
        return KRC_OK;
    openssl.X509_free(certificate);
    return krc_openssl_nomem(error);
}

int krc_store_add_key(struct krc_store_reader *r, EVP_PKEY *key)
{
    if (r->store->count == KRC_IDENTITIES_MAX) {
        openssl.EVP_PKEY_free(key);
        return krc_fail(r->error, KRC_E_TOO_LARGE, "%s has over %d keys", r->file->name,
                        KRC_IDENTITIES_MAX);
    }
    struct krc_key_entry *identity = &r->store->identities[r->store->count++];
    *identity = (struct krc_key_entry){.key = key, .chain = openssl.OPENSSL_sk_new_null()};
    return identity->chain != NULL ? KRC_OK : krc_openssl_nomem(r->error);
}

EVP_PKEY *krc_store_key_of(PKCS8_PRIV_KEY_INFO *info)
{
    EVP_PKEY *key = info != NULL ? openssl.EVP_PKCS82PKEY(info) : NULL;
    openssl.PKCS8_PRIV_KEY_INFO_free(info);
    return key;
}

const struct krc_password *krc_store_key_password(const struct krc_store_reader *r)
{
    return r->key_password->text[0] != '\0' ? r->key_password : r->password;
}

int krc_store_refuse_password(const struct krc_store_reader *r, const struct krc_password *password)
{
    return krc_fail(r->error, KRC_E_INVALID,
                    password->text[0] != '\0' ? "%s: %s is wrong" : "%s is encrypted; set %s",
                    r->file->name, password->property);
}

static void free_certificates(OPENSSL_STACK *certificates)
{
    for (int i = 0; i < openssl.OPENSSL_sk_num(certificates); i++)
        openssl.X509_free(openssl.OPENSSL_sk_value(certificates, i));
    openssl.OPENSSL_sk_free(certificates);
}

void krc_key_store_free(struct krc_key_store *store)
{
    if (store == NULL)
        return;
    for (size_t i = 0; i < store->count; i++) {
        openssl.EVP_PKEY_free(store->identities[i].key);
        openssl.X509_free(store->identities[i].certificate);
        free_certificates(store->identities[i].chain);
    }
    free_certificates(store->certificates);
    free(store);
}
