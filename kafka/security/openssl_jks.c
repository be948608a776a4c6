/*
 * Reads JKS, Java's own key store format.  Numbers are big-endian; a text begins with a two-byte
 * length, and a blob with a four-byte length.
 *
 *     magic, version 1 or 2, count, entries, SHA-1 of (password, a fixed phrase, all before it)
 *     entry        1, alias, 8 bytes of time, blob of a key, count, certificates
 *                  2, alias, 8 bytes of time, certificate
 *     certificate  in version 2 a text with its type; blob
 */
#include "kafka/security/openssl_jks.h"

#include "base/bytes.h"
#include "base/utf8.h"

enum { KEY_ENTRY = 1, CERTIFICATE_ENTRY = 2, SHA1_BYTES = 20 };

struct input {
    struct krc_bytes rest;
    bool is_short;
    uint32_t version;
};

static struct krc_bytes take(struct input *in, size_t len)
{
    in->is_short |= len > in->rest.len;
    struct krc_bytes taken = {in->rest.data, in->is_short ? 0 : len};
    in->rest = (struct krc_bytes){taken.data + taken.len, in->rest.len - taken.len};
    return taken;
}

static uint32_t take_number(struct input *in, size_t len)
{
    struct krc_bytes bytes = take(in, len);
    return in->is_short ? 0 : len == 2 ? krc_be16(bytes.data) : krc_be32(bytes.data);
}

static int refuse(const struct krc_store_reader *r)
{
    return krc_fail(r->error, KRC_E_INVALID, "%s is a damaged JKS store", r->file->name);
}

static void put_unit(struct krc_buffer *to, uint32_t unit)
{
    to->data[to->len++] = (uint8_t)(unit >> 8);
    to->data[to->len++] = (uint8_t)unit;
}

/* Computes the SHA-1 of the password as UTF-16, a phrase, and the bytes.  `digest` may overlap
 * `bytes`. */
static int hash(const struct krc_store_reader *r, const char *password, const char *phrase,
                struct krc_bytes bytes, uint8_t digest[SHA1_BYTES])
{
    struct krc_buffer all = {0};
    const uint8_t *at = (const uint8_t *)password, *end = at + strlen(password);
    KRC_TRY(
        krc_buffer_reserve(&all, 2 * strlen(password) + strlen(phrase) + bytes.len + 1, r->error));
    for (size_t len; at < end; at += len) {
        len = krc_utf8_sequence(at, (size_t)(end - at));
        len += len == 0;
        uint32_t c = krc_utf8_decode(at, len);
        if (c > 0xffff)
            put_unit(&all, 0xd800 + ((c - 0x10000) >> 10));
        put_unit(&all, c > 0xffff ? 0xdc00 + (c & 0x3ff) : c);
    }
    int rc = krc_buffer_append(&all, phrase, strlen(phrase), r->error);
    if (rc == KRC_OK)
        rc = krc_buffer_append(&all, bytes.data, bytes.len, r->error);
    if (rc == KRC_OK &&
        openssl.EVP_Digest(all.data, all.len, digest, NULL, openssl.EVP_sha1(), NULL) != 1)
        rc = krc_fail(r->error, KRC_E_UNSUPPORTED, "%s: JKS needs SHA-1 (%s)", r->file->name,
                      krc_openssl_reason());
    krc_buffer_wipe(&all);
    return rc;
}

/* Decrypts a key.  `sealed` consists of a salt, the key XOR a chain of digests that begins with the
 * salt, and a digest of the key.  Returns 1 if the password is correct, else 0. */
static int unseal(const struct krc_store_reader *r, struct krc_bytes sealed,
                  struct krc_buffer *plain)
{
    const char *password = krc_store_key_password(r)->text;
    uint8_t digest[SHA1_BYTES];
    size_t len = sealed.len - 2 * (size_t)SHA1_BYTES;
    memcpy(digest, sealed.data, SHA1_BYTES);
    KRC_TRY(krc_buffer_append(plain, sealed.data + SHA1_BYTES, len, r->error));
    for (size_t i = 0; i < len; i++) {
        if (i % SHA1_BYTES == 0)
            KRC_TRY(hash(r, password, "", (struct krc_bytes){digest, SHA1_BYTES}, digest));
        plain->data[i] ^= digest[i % SHA1_BYTES];
    }
    KRC_TRY(hash(r, password, "", (struct krc_bytes){plain->data, len}, digest));
    return memcmp(digest, sealed.data + SHA1_BYTES + len, SHA1_BYTES) == 0;
}

/* Decrypts a key and adds it as the store's last identity.  Returns 1 on success, and 0 if the key
 * has a different password. */
static int take_key(struct krc_store_reader *r, struct krc_bytes blob)
{
    const ASN1_OCTET_STRING *sealed = NULL;
    struct krc_buffer plain = {0};
    X509_SIG *outer = openssl.d2i_X509_SIG(NULL, &blob.data, (long)blob.len);
    if (outer != NULL)
        openssl.X509_SIG_get0(outer, NULL, &sealed);
    int rc = sealed == NULL || openssl.ASN1_STRING_length(sealed) <= 2 * SHA1_BYTES
                 ? refuse(r)
                 : unseal(r, krc_openssl_bytes(sealed), &plain);
    const uint8_t *at = plain.data;
    EVP_PKEY *key =
        rc == 1 ? krc_store_key_of(openssl.d2i_PKCS8_PRIV_KEY_INFO(NULL, &at, (long)plain.len))
                : NULL;
    krc_buffer_wipe(&plain);
    openssl.X509_SIG_free(outer);
    r->has_locked_key |= rc == 0;
    if (rc != 1)
        return rc;
    KRC_TRY(key != NULL ? krc_store_add_key(r, key) : refuse(r));
    return 1;
}

/* Reads a certificate and appends it to `to`, or skips it if `to` is NULL. */
static int take_certificate(struct krc_store_reader *r, struct input *in, OPENSSL_STACK *to)
{
    if (in->version == 2)
        take(in, take_number(in, 2));
    struct krc_bytes blob = take(in, take_number(in, 4));
    if (in->is_short || to == NULL)
        return in->is_short ? refuse(r) : KRC_OK;
    X509 *certificate = openssl.d2i_X509(NULL, &blob.data, (long)blob.len);
    return certificate != NULL ? krc_store_push(to, certificate, r->error) : refuse(r);
}

/* Reads a key and its certificate chain.  In a trust store, Java trusts a key's own certificate,
 * but not its issuers. */
static int take_key_entry(struct krc_store_reader *r, struct input *in)
{
    struct krc_bytes blob = take(in, take_number(in, 4));
    int rc = r->key_password != NULL ? take_key(r, blob) : 0;
    KRC_TRY(rc);
    struct krc_key_entry *identity = rc == 1 ? &r->store->identities[r->store->count - 1] : NULL;
    for (uint32_t i = 0, count = take_number(in, 4); i < count; i++)
        KRC_TRY(take_certificate(r, in,
                                 identity != NULL ? identity->chain
                                 : i == 0         ? r->store->certificates
                                                  : NULL));
    if (identity != NULL)
        identity->certificate = openssl.OPENSSL_sk_shift(identity->chain);
    return KRC_OK;
}

/* Verifies the store's digest.  As in Java, a store is not checked if there is no password. */
static int check(const struct krc_store_reader *r, struct input *in)
{
    struct krc_bytes before = {r->file->bytes.data, r->file->bytes.len - in->rest.len};
    struct krc_bytes stored = take(in, SHA1_BYTES);
    uint8_t digest[SHA1_BYTES];
    if (in->is_short || r->password->text[0] == '\0')
        return in->is_short ? refuse(r) : KRC_OK;
    KRC_TRY(hash(r, r->password->text, "Mighty Aphrodite", before, digest));
    return memcmp(digest, stored.data, SHA1_BYTES) == 0 ? KRC_OK
                                                        : krc_store_refuse_password(r, r->password);
}

int krc_store_read_jks(struct krc_store_reader *r)
{
    struct input in = {.rest = {r->file->bytes.data, r->file->bytes.len}};
    take(&in, 4);
    in.version = take_number(&in, 4);
    if (in.version != 1 && in.version != 2)
        return refuse(r);
    for (uint32_t left = take_number(&in, 4); left > 0; left--) {
        uint32_t kind = take_number(&in, 4);
        take(&in, take_number(&in, 2) + 8);
        KRC_TRY(kind == KEY_ENTRY           ? take_key_entry(r, &in)
                : kind == CERTIFICATE_ENTRY ? take_certificate(r, &in, r->store->certificates)
                                            : refuse(r));
    }
    return check(r, &in);
}
