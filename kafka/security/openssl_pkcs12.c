/*
 * Reads PKCS12 stores (RFC 7292).  OpenSSL's PKCS12_parse is not used, because it reads only one
 * key, needs a MAC and one password for all entries, and knows old ciphers only if the whole
 * process has enabled them.
 */
#include "kafka/security/openssl_pkcs12.h"

enum { CHAIN_MAX = 16 };

struct reading {
    struct krc_store_reader *r;
    const char *password; /* the store's password, or NULL, which differs from an empty password */
    OSSL_LIB_CTX *legacy; /* has old ciphers, such as RC2; NULL: not needed so far */
    OSSL_PROVIDER *providers[2];
};

static int refuse(const struct krc_store_reader *r)
{
    return krc_fail(r->error, KRC_E_INVALID, "%s: cannot read it as PKCS12 (%s)", r->file->name,
                    krc_openssl_reason());
}

static int spend(struct krc_store_reader *r, int64_t iterations)
{
    if (iterations < 0 || iterations > r->iterations_left)
        return krc_fail(r->error, KRC_E_TOO_LARGE, "%s: its passwords need too many iterations",
                        r->file->name);
    r->iterations_left -= iterations;
    return KRC_OK;
}

/* Charges an encryption scheme's iterations to the store's budget.  Each scheme keeps its iteration
 * count in a different place, so every integer in the parameters is charged. */
static int spend_on(struct krc_store_reader *r, const X509_ALGOR *scheme)
{
    if (scheme->parameter == NULL || scheme->parameter->type != V_ASN1_SEQUENCE)
        return KRC_OK;
    struct krc_bytes der = krc_openssl_bytes(scheme->parameter->value.sequence);
    for (const uint8_t *at = der.data, *end = at + der.len; at < end;) {
        long len;
        int tag, class, form = openssl.ASN1_get_object(&at, &len, &tag, &class, end - at);
        if ((form & 0x80) != 0)
            return refuse(r);
        if ((form & V_ASN1_CONSTRUCTED) != 0)
            continue;
        int64_t number = 0;
        for (long i = 0; tag == V_ASN1_INTEGER && i < len && number <= INT32_MAX; i++)
            number = number << 8 | at[i];
        KRC_TRY(spend(r, number));
        at += len;
    }
    return KRC_OK;
}

/* Decrypts an item, with legacy ciphers if necessary.  Returns NULL if the password is wrong or the
 * cipher is missing. */
static void *decrypt(struct reading *p, const X509_ALGOR *scheme, const ASN1_OCTET_STRING *bytes,
                     const ASN1_ITEM *type, const char *password)
{
    int len = password != NULL ? (int)strlen(password) : 0;
    void *plain =
        openssl.PKCS12_item_decrypt_d2i_ex(scheme, type, password, len, bytes, 1, NULL, NULL);
    if (plain != NULL)
        return plain;
    if (p->legacy == NULL) {
        if ((p->legacy = openssl.OSSL_LIB_CTX_new()) == NULL)
            return NULL;
        p->providers[0] = openssl.OSSL_PROVIDER_load(p->legacy, "default");
        p->providers[1] = openssl.OSSL_PROVIDER_load(p->legacy, "legacy");
    }
    return openssl.PKCS12_item_decrypt_d2i_ex(scheme, type, password, len, bytes, 1, p->legacy,
                                              NULL);
}

static int take_encrypted_key(struct reading *p, const X509_SIG *sealed)
{
    const X509_ALGOR *scheme;
    const ASN1_OCTET_STRING *bytes;
    const char *passwords[] = {p->r->key_password->text, p->password};
    openssl.X509_SIG_get0(sealed, &scheme, &bytes);
    KRC_TRY(spend_on(p->r, scheme));
    for (size_t i = passwords[0][0] == '\0'; i < 2; i++) {
        EVP_PKEY *key = krc_store_key_of(
            decrypt(p, scheme, bytes, openssl.PKCS8_PRIV_KEY_INFO_it(), passwords[i]));
        if (key != NULL)
            return krc_store_add_key(p->r, key);
    }
    p->r->has_locked_key = true;
    return KRC_OK;
}

/* Reads a bag and, recursively, the bags inside it.  OpenSSL's decoder limits the depth. */
static int take_bag(struct reading *p, const PKCS12_SAFEBAG *bag)
{
    struct krc_store_reader *r = p->r;
    int kind = openssl.PKCS12_SAFEBAG_get_nid(bag);
    const OPENSSL_STACK *inner = (const OPENSSL_STACK *)openssl.PKCS12_SAFEBAG_get0_safes(bag);
    for (int i = 0; i < openssl.OPENSSL_sk_num(inner); i++)
        KRC_TRY(take_bag(p, openssl.OPENSSL_sk_value(inner, i)));
    if (kind == NID_certBag) {
        X509 *certificate = openssl.PKCS12_SAFEBAG_get1_cert(bag);
        return certificate != NULL ? krc_store_push(r->store->certificates, certificate, r->error)
                                   : refuse(r);
    }
    if (kind == NID_keyBag && r->key_password != NULL) {
        EVP_PKEY *key = openssl.EVP_PKCS82PKEY(openssl.PKCS12_SAFEBAG_get0_p8inf(bag));
        return key != NULL ? krc_store_add_key(r, key) : refuse(r);
    }
    if (kind == NID_pkcs8ShroudedKeyBag && r->key_password != NULL)
        return take_encrypted_key(p, openssl.PKCS12_SAFEBAG_get0_pkcs8(bag));
    return KRC_OK;
}

static int open_safe(struct reading *p, PKCS7 *safe, OPENSSL_STACK **bags)
{
    int kind = openssl.OBJ_obj2nid(safe->type);
    if (safe->d.ptr == NULL || (kind != NID_pkcs7_data && kind != NID_pkcs7_encrypted))
        return KRC_OK;
    if (kind == NID_pkcs7_data) {
        *bags = (OPENSSL_STACK *)openssl.PKCS12_unpack_p7data(safe);
        return *bags != NULL ? KRC_OK : refuse(p->r);
    }
    const PKCS7_ENC_CONTENT *sealed = safe->d.encrypted->enc_data;
    if (sealed->enc_data == NULL)
        return refuse(p->r);
    KRC_TRY(spend_on(p->r, sealed->algorithm));
    *bags =
        decrypt(p, sealed->algorithm, sealed->enc_data, openssl.PKCS12_SAFEBAGS_it(), p->password);
    if (*bags != NULL)
        return KRC_OK;
    if (p->providers[1] == NULL && p->r->password->text[0] != '\0')
        return krc_fail(p->r->error, KRC_E_UNSUPPORTED,
                        "%s: cannot decrypt it; old ciphers need OpenSSL's legacy provider",
                        p->r->file->name);
    return krc_store_refuse_password(p->r, p->r->password);
}

static int take_safe(struct reading *p, PKCS7 *safe)
{
    OPENSSL_STACK *bags = NULL;
    int rc = open_safe(p, safe, &bags);
    for (PKCS12_SAFEBAG *bag; bags != NULL && (bag = openssl.OPENSSL_sk_shift(bags)) != NULL;) {
        if (rc == KRC_OK)
            rc = take_bag(p, bag);
        openssl.PKCS12_SAFEBAG_free(bag);
    }
    openssl.OPENSSL_sk_free(bags);
    return rc;
}

/* Verifies the store's MAC.  As in Java, a store is not checked if there is no password. */
static int check_mac(struct reading *p, PKCS12 *store)
{
    const ASN1_INTEGER *iterations;
    if (!openssl.PKCS12_mac_present(store))
        return KRC_OK;
    openssl.PKCS12_get0_mac(NULL, NULL, NULL, &iterations, store);
    KRC_TRY(spend(p->r, iterations != NULL ? openssl.ASN1_INTEGER_get(iterations) : 1));
    if (openssl.PKCS12_verify_mac(store, p->password, -1) == 1)
        return KRC_OK;
    if (p->password[0] != '\0')
        return krc_store_refuse_password(p->r, p->r->password);
    p->password = NULL;
    return KRC_OK;
}

/* Finds a key's certificate and its issuers.  A store keeps certificates apart from keys, in any
 * order. */
static int find_chain(const struct krc_store_reader *r, struct krc_key_entry *identity)
{
    const OPENSSL_STACK *all = r->store->certificates;
    X509 *last = NULL;
    for (int i = 0, found = 0; i < openssl.OPENSSL_sk_num(all) && found < CHAIN_MAX; i++) {
        X509 *next = openssl.OPENSSL_sk_value(all, i);
        if (last == NULL ? openssl.X509_check_private_key(next, identity->key) != 1
                         : openssl.X509_check_issued(next, last) != X509_V_OK)
            continue;
        openssl.X509_up_ref(next);
        KRC_TRY(krc_store_push(identity->chain, next, r->error));
        if (openssl.X509_check_issued(next, next) == X509_V_OK)
            break;
        last = next;
        found++;
        i = -1;
    }
    identity->certificate = openssl.OPENSSL_sk_shift(identity->chain);
    return KRC_OK;
}

static int take_safes(struct reading *p, PKCS12 *store)
{
    KRC_TRY(check_mac(p, store));
    OPENSSL_STACK *safes = (OPENSSL_STACK *)openssl.PKCS12_unpack_authsafes(store);
    if (safes == NULL)
        return refuse(p->r);
    int rc = KRC_OK;
    for (PKCS7 *safe; (safe = openssl.OPENSSL_sk_shift(safes)) != NULL; openssl.PKCS7_free(safe))
        if (rc == KRC_OK)
            rc = take_safe(p, safe);
    openssl.OPENSSL_sk_free(safes);
    for (size_t i = 0; rc == KRC_OK && i < p->r->store->count; i++)
        rc = find_chain(p->r, &p->r->store->identities[i]);
    return rc;
}

int krc_store_read_pkcs12(struct krc_store_reader *r)
{
    struct reading p = {.r = r, .password = r->password->text};
    const uint8_t *at = r->file->bytes.data;
    PKCS12 *store = openssl.d2i_PKCS12(NULL, &at, (long)r->file->bytes.len);
    if (store == NULL)
        return krc_fail(r->error, KRC_E_INVALID, "%s is not a PKCS12 store", r->file->name);
    int rc = take_safes(&p, store);
    openssl.PKCS12_free(store);
    for (size_t i = 0; i < 2; i++)
        if (p.providers[i] != NULL)
            openssl.OSSL_PROVIDER_unload(p.providers[i]);
    if (p.legacy != NULL)
        openssl.OSSL_LIB_CTX_free(p.legacy);
    return rc;
}
