/* The types and functions shared by the readers of all key store and trust store formats. */
#ifndef KRC_KAFKA_SECURITY_OPENSSL_ENTRIES_H
#define KRC_KAFKA_SECURITY_OPENSSL_ENTRIES_H

#include "kafka/security/keyfile.h"
#include "kafka/security/openssl_calls.h"

enum { KRC_IDENTITIES_MAX = 256 };

struct krc_key_store {
    OPENSSL_STACK *certificates; /* a stack of X509: the certificates to trust */
    struct krc_key_entry {
        EVP_PKEY *key;
        X509 *certificate;
        OPENSSL_STACK *chain; /* a stack of X509: the certificate's issuers */
    } identities[KRC_IDENTITIES_MAX];
    size_t count;
};

/* One store that is being read. */
struct krc_store_reader {
    struct krc_key_store *store;
    const struct krc_keyfile *file;
    struct krc_password *password;
    struct krc_password *key_password; /* NULL: keys are not read */
    bool has_locked_key;     /* the store has a key that no configured password decrypts */
    int64_t iterations_left; /* the remaining budget for deriving keys from passwords */
    krc_error *error;
};

/* Both functions take ownership of what they add, even if they fail.  A new identity is appended to
 * the store, and has no certificate yet. */
int krc_store_push(OPENSSL_STACK *to, X509 *certificate, krc_error *error) KRC_MUST_USE;
int krc_store_add_key(struct krc_store_reader *r, EVP_PKEY *key) KRC_MUST_USE;

/* Extracts the key from a PKCS #8 structure, and frees the structure.  Returns NULL if there is no
 * key. */
EVP_PKEY *krc_store_key_of(PKCS8_PRIV_KEY_INFO *info);

/* Returns the password for keys.  As in Java, a key has the store's password unless it has its
 * own. */
const struct krc_password *krc_store_key_password(const struct krc_store_reader *r);

int krc_store_refuse_password(const struct krc_store_reader *r,
                              const struct krc_password *password);

void krc_key_store_free(struct krc_key_store *store); /* NULL is fine */

#endif
