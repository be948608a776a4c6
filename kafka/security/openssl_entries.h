/*
 * What the readers of all formats of stores share.
 */
#ifndef KRC_KAFKA_SECURITY_OPENSSL_ENTRIES_H
#define KRC_KAFKA_SECURITY_OPENSSL_ENTRIES_H

#include "kafka/security/keyfile.h"
#include "kafka/security/openssl_calls.h"

enum { KRC_IDENTITIES_MAX = 256 };

struct krc_key_store {
    OPENSSL_STACK *certificates; /* of X509: those to trust */
    struct krc_identity {
        EVP_PKEY *key;
        X509 *certificate;
        OPENSSL_STACK *chain; /* of X509: its issuers */
    } identities[KRC_IDENTITIES_MAX];
    size_t count;
};

/* One store that is being read. */
struct krc_store_reader {
    struct krc_key_store *store;
    const struct krc_keyfile *file;
    struct krc_password *password;
    struct krc_password *key_password; /* NULL: keys are not read */
    bool has_locked_key;               /* no password fits one of its keys */
    int64_t iterations_left;           /* for deriving keys from passwords */
    krc_error *error;
};

/* Both take ownership of what they add, also if they fail.  The new identity is the last one, and
 * has no certificate yet. */
int krc_store_push(OPENSSL_STACK *to, X509 *certificate, krc_error *error) KRC_MUST_USE;
int krc_store_add_key(struct krc_store_reader *r, EVP_PKEY *key) KRC_MUST_USE;

/* The key in a PKCS #8 structure, which is freed; NULL: none. */
EVP_PKEY *krc_store_key_of(PKCS8_PRIV_KEY_INFO *info);

/* As in Java, a key has the store's password unless it has its own. */
const struct krc_password *krc_store_key_password(const struct krc_store_reader *r);

int krc_store_refuse_password(const struct krc_store_reader *r,
                              const struct krc_password *password);

void krc_key_store_free(struct krc_key_store *store); /* NULL is fine */

#endif
