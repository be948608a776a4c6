/*
 * The messages of SCRAM, and the proof that both sides know the password.
 */
#include "kafka/security/scram.h"

#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/system.h"
#include "base/utf8.h"

/* Kafka does not allow fewer iterations; the maximum takes about a second. */
enum { FEWEST_ITERATIONS = 4096, ITERATIONS_MAX = 1000000 };

enum { SCRAM_MESSAGE_MAX = 4096, DECODED_MAX = SCRAM_MESSAGE_MAX / 4 * 3 };

static int append_text(struct krc_buffer *to, const char *text, krc_error *error)
{
    return krc_buffer_append(to, text, strlen(text), error);
}

/* ---- Name and password ---------------------------------------------------------------------- */

/*
 * Returns whether a user name or password is acceptable.  RFC 5802 requires SASLprep (RFC 4013) for
 * both.  Kafka uses the UTF-8 unchanged, in its client and in the stored credentials
 * (ScramFormatter.normalize), so krc does, too.  Of what SASLprep prohibits, only control
 * characters are rejected.
 */
static bool is_text(const char *chars)
{
    const uint8_t *p = (const uint8_t *)chars;
    for (size_t left = strlen(chars), n; left > 0; p += n, left -= n) {
        n = *p < 0x80 ? 1 : krc_utf8_sequence(p, left);
        if (n == 0 || *p < 0x20 || *p == 0x7f || (*p == 0xc2 && p[1] < 0xa0))
            return false;
    }
    return true;
}

static int check_credentials(const struct krc_sasl_settings *settings, krc_error *error)
{
    bool name = is_text(settings->username);
    if (name && is_text(settings->password))
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "the %s for SCRAM is not valid UTF-8, or has control characters",
                    name ? "password" : "user name");
}

/* Appends the user name, with "=" and "," escaped as =3D and =2C. */
static int append_name(struct krc_buffer *to, const char *name, krc_error *error)
{
    for (;; name++) {
        size_t plain = strcspn(name, "=,");
        KRC_TRY(krc_buffer_append(to, name, plain, error));
        name += plain;
        if (*name == '\0')
            return KRC_OK;
        KRC_TRY(append_text(to, *name == '=' ? "=3D" : "=2C", error));
    }
}

/* ---- client-first --------------------------------------------------------------------------- */

int krc_scram_begin(struct krc_scram *scram, const struct krc_sasl_settings *settings,
                    const char *nonce, struct krc_buffer *out, krc_error *error)
{
    struct krc_buffer *auth = &scram->auth;
    *scram = (struct krc_scram){
        .digest = settings->mechanism == KRC_SASL_SCRAM_SHA_512 ? KRC_SHA512 : KRC_SHA256,
        .password = settings->password,
    };
    KRC_TRY(check_credentials(settings, error));
    snprintf(scram->nonce, sizeof scram->nonce, "%s", nonce);
    KRC_TRY(append_text(auth, "n=", error));
    KRC_TRY(append_name(auth, settings->username, error));
    KRC_TRY(append_text(auth, ",r=", error));
    KRC_TRY(append_text(auth, scram->nonce, error));
    KRC_TRY(append_text(auth, settings->is_token ? ",tokenauth=true" : "", error));
    KRC_TRY(append_text(out, "n,,", error));
    KRC_TRY(krc_buffer_append(out, auth->data, auth->len, error));
    return 1;
}

/* ---- The broker's messages ------------------------------------------------------------------ */

/* Reads NAME=VALUE at the start of a message, up to a comma or the end. */
static bool take(struct krc_bytes *message, char name, struct krc_bytes *value)
{
    const uint8_t *p = message->data;
    if (message->len < 3 || p[0] != name || p[1] != '=')
        return false;
    const uint8_t *comma = memchr(p, ',', message->len);
    size_t len = comma != NULL ? (size_t)(comma - p) : message->len;
    size_t next = comma != NULL ? len + 1 : len;
    if (len < 3 || (comma != NULL && next == message->len))
        return false;
    *value = (struct krc_bytes){p + 2, len - 2};
    *message = (struct krc_bytes){p + next, message->len - next};
    return true;
}

/* Returns whether the message has the attribute m, a mandatory extension.  krc supports no such
 * extension. */
static bool requires_extension(struct krc_bytes message)
{
    return message.len > 0 && (memmem(message.data, message.len, ",m=", 3) != NULL ||
                               (message.len > 1 && memcmp(message.data, "m=", 2) == 0));
}

/* Returns whether all bytes are ASCII, from `first` to the last printable character. */
static bool is_printable(struct krc_bytes text, uint8_t first)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] < first || text.data[i] > '~')
            return false;
    return true;
}

static int no_message(const char *name, krc_error *error)
{
    return krc_fail(error, KRC_E_CORRUPT, "the broker's response is not a SCRAM server-%s message",
                    name);
}

/* Parses a positive iteration count, capped at ITERATIONS_MAX + 1.  Returns 0 if it is not a valid
 * number. */
static int read_iterations(struct krc_bytes digits)
{
    int n = 0;
    for (size_t i = 0; i < digits.len; i++) {
        int digit = digits.data[i] - '0';
        if (digit < 0 || digit > 9 || (i == 0 && digit == 0))
            return 0;
        n = n <= ITERATIONS_MAX ? n * 10 + digit : n;
    }
    return n <= ITERATIONS_MAX ? n : ITERATIONS_MAX + 1;
}

struct challenge {
    struct krc_bytes nonce; /* the client's nonce, extended by the broker */
    uint8_t salt[DECODED_MAX];
    size_t salt_len;
    int iterations;
};

/*
 * server-first:
 *      r=NONCE       begins with ours; printable, without a comma
 *      ,s=SALT       base64
 *      ,i=ITERATIONS
 *      other attributes, ignored
 */
static int read_challenge(const struct krc_scram *scram, struct krc_bytes message,
                          struct challenge *c, krc_error *error)
{
    size_t ours = strlen(scram->nonce);
    struct krc_bytes salt, iterations;
    if (!take(&message, 'r', &c->nonce) || !is_printable(c->nonce, '!') ||
        !take(&message, 's', &salt) || !krc_base64_decode(c->salt, &c->salt_len, salt) ||
        !take(&message, 'i', &iterations) || (c->iterations = read_iterations(iterations)) == 0)
        return no_message("first", error);
    if (c->nonce.len <= ours || memcmp(c->nonce.data, scram->nonce, ours) != 0)
        return krc_fail(error, KRC_E_REFUSED, "the broker's nonce does not begin with ours");
    if (c->iterations < FEWEST_ITERATIONS || c->iterations > ITERATIONS_MAX)
        return krc_fail(error, KRC_E_REFUSED,
                        "the broker requires %.*s SCRAM iterations; krc supports %d to %d",
                        iterations.len < 20 ? (int)iterations.len : 20,
                        (const char *)iterations.data, FEWEST_ITERATIONS, ITERATIONS_MAX);
    return KRC_OK;
}

/* ---- client-final --------------------------------------------------------------------------- */

struct keys {
    uint8_t salted[KRC_DIGEST_MAX], client[KRC_DIGEST_MAX], stored[KRC_DIGEST_MAX];
    uint8_t server[KRC_DIGEST_MAX], proof[KRC_DIGEST_MAX];
};

/*
 *      salted password  PBKDF2(password, salt, iterations)
 *      client key       HMAC(salted password, "Client Key")
 *      stored key       H(client key)
 *      proof            client key XOR HMAC(stored key, auth)
 *      server key       HMAC(salted password, "Server Key")
 *      signature        HMAC(server key, auth)
 */
static int compute(struct krc_scram *scram, const struct challenge *c, struct keys *k,
                   krc_error *error)
{
    enum krc_digest digest = scram->digest;
    size_t size = krc_digest_size(digest);
    struct krc_bytes password = krc_bytes_of(scram->password), salt = {c->salt, c->salt_len};
    struct krc_bytes salted = {k->salted, size}, auth = {scram->auth.data, scram->auth.len};
    KRC_TRY(krc_pbkdf2(digest, password, salt, c->iterations, k->salted, error));
    KRC_TRY(krc_hmac(digest, salted, krc_bytes_of("Client Key"), k->client, error));
    KRC_TRY(krc_digest(digest, (struct krc_bytes){k->client, size}, k->stored, error));
    KRC_TRY(krc_hmac(digest, (struct krc_bytes){k->stored, size}, auth, k->proof, error));
    KRC_TRY(krc_hmac(digest, salted, krc_bytes_of("Server Key"), k->server, error));
    KRC_TRY(krc_hmac(digest, (struct krc_bytes){k->server, size}, auth, scram->signature, error));
    for (size_t i = 0; i < size; i++)
        k->proof[i] ^= k->client[i];
    return KRC_OK;
}

/* Completes the signed text.  From `final_at` on, it is client-final without its proof. */
static int complete_auth(struct krc_scram *scram, struct krc_bytes server_first,
                         struct krc_bytes nonce, size_t *final_at, krc_error *error)
{
    struct krc_buffer *auth = &scram->auth;
    KRC_TRY(append_text(auth, ",", error));
    KRC_TRY(krc_buffer_append(auth, server_first.data, server_first.len, error));
    KRC_TRY(append_text(auth, ",", error));
    *final_at = auth->len;
    /* "biws" is "n,," in base64, which means no channel binding. */
    KRC_TRY(append_text(auth, "c=biws,r=", error));
    return krc_buffer_append(auth, nonce.data, nonce.len, error);
}

static int append_final(const struct krc_scram *scram, size_t final_at, const uint8_t *proof,
                        struct krc_buffer *out, krc_error *error)
{
    size_t size = krc_digest_size(scram->digest);
    KRC_TRY(krc_buffer_append(out, scram->auth.data + final_at, scram->auth.len - final_at, error));
    KRC_TRY(append_text(out, ",p=", error));
    KRC_TRY(krc_buffer_reserve(out, out->len + krc_base64_size(size), error));
    krc_base64_encode(out->data + out->len, (struct krc_bytes){proof, size});
    out->len += krc_base64_size(size);
    return KRC_OK;
}

static int prove(struct krc_scram *scram, struct krc_bytes server_first, struct krc_buffer *out,
                 krc_error *error)
{
    struct challenge challenge;
    struct keys keys;
    size_t final_at;
    KRC_TRY(read_challenge(scram, server_first, &challenge, error));
    KRC_TRY(complete_auth(scram, server_first, challenge.nonce, &final_at, error));
    int rc = compute(scram, &challenge, &keys, error);
    if (rc == KRC_OK)
        rc = append_final(scram, final_at, keys.proof, out, error);
    krc_wipe(&keys, sizeof keys);
    scram->has_proved = rc == KRC_OK;
    return rc < 0 ? rc : 1;
}

/* ---- server-final --------------------------------------------------------------------------- */

static int refused(struct krc_bytes why, krc_error *error)
{
    if (!is_printable(why, ' '))
        return no_message("final", error);
    return krc_fail(error, KRC_E_REFUSED, "the broker rejects the user name or password: %.*s",
                    why.len < 100 ? (int)why.len : 100, (const char *)why.data);
}

/*
 * server-final:
 *      v=SIGNATURE, base64; or e=ERROR
 *      other attributes, ignored
 */
static int verify(const struct krc_scram *scram, struct krc_bytes message, krc_error *error)
{
    uint8_t signature[DECODED_MAX];
    size_t len, size = krc_digest_size(scram->digest);
    struct krc_bytes value;
    if (take(&message, 'e', &value))
        return refused(value, error);
    if (!take(&message, 'v', &value) || !krc_base64_decode(signature, &len, value))
        return no_message("final", error);
    if (len != size || !krc_same_bytes(signature, scram->signature, size))
        return krc_fail(error, KRC_E_REFUSED,
                        "the broker's signature is wrong: it does not know the password, so it may "
                        "not be the real broker");
    return KRC_OK;
}

/* --------------------------------------------------------------------------------------------- */

int krc_scram_step(void *state, struct krc_bytes from_broker, struct krc_buffer *out,
                   krc_error *error)
{
    struct krc_scram *scram = state;
    if (from_broker.len > SCRAM_MESSAGE_MAX)
        return krc_fail(error, KRC_E_CORRUPT,
                        "the broker's response has %zu bytes, too many for SCRAM", from_broker.len);
    if (requires_extension(from_broker))
        return krc_fail(error, KRC_E_REFUSED,
                        "the broker requires a SCRAM extension that krc does not support");
    return scram->has_proved ? verify(scram, from_broker, error)
                             : prove(scram, from_broker, out, error);
}

void krc_scram_end(void *state)
{
    krc_buffer_free(&((struct krc_scram *)state)->auth);
}

static int begin(void *state, const struct krc_sasl_login *login, struct krc_buffer *out,
                 krc_error *error)
{
    uint8_t random[KRC_SCRAM_NONCE_MAX / 4 * 3];
    char nonce[KRC_SCRAM_NONCE_MAX + 1];
    KRC_TRY(krc_random_bytes(random, sizeof random, error));
    *krc_base64_encode((uint8_t *)nonce, (struct krc_bytes){random, sizeof random}) = '\0';
    return krc_scram_begin(state, login->settings, nonce, out, error);
}

const struct krc_sasl_ops krc_scram_ops = {.state_size = sizeof(struct krc_scram),
                                           .begin = begin,
                                           .step = krc_scram_step,
                                           .end = krc_scram_end};
