/*
 * Extracts a bearer token from each of the forms in which tokens come.  krc reads a JWT's times,
 * but only the broker validates it.
 */
#include "kafka/security/token_text.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/system.h"
#include "base/text.h"

#define BLANKS " \t\r\n"

size_t krc_token_length(const char *text)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                  "0123456789-._~+/";
    size_t len = strspn(text, letters);
    return len == 0 ? 0 : len + strspn(text + len, "=");
}

void krc_token_free(char *text)
{
    if (text != NULL)
        krc_wipe(text, strlen(text));
    free(text);
}

/* ---- Lifetime ------------------------------------------------------------------------------- */

/* Reads a member in seconds, and returns it in milliseconds.  A fraction is ignored.  Some servers
 * put the number in quotes. */
static int64_t time_of(const struct krc_json *object, const char *name, int64_t otherwise)
{
    enum { DIGITS_MAX = 11 };
    const struct krc_json *value = krc_json_member(object, name);
    const char *text = value != NULL && value->text != NULL ? value->text : "";
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > DIGITS_MAX || strpbrk(text, "eE") != NULL)
        return otherwise;
    return strtoll(text, NULL, 10) * 1000;
}

/* Parses the claims of a JWT, which is HEADER.CLAIMS.SIGNATURE, each in base64url without padding.
 * `*claims` is NULL if the token is not a JWT. */
static int parse_claims(const char *token, struct krc_json **claims, krc_error *error)
{
    const char *dot = strchr(token, '.');
    const char *letters = dot != NULL ? dot + 1 : "";
    struct krc_bytes encoded = {(const uint8_t *)letters, strcspn(letters, ".=")};
    struct krc_buffer text = {0};
    *claims = NULL;
    KRC_TRY(krc_buffer_reserve(&text, encoded.len + 1, error));
    int rc = KRC_OK;
    if (krc_base64url_decode(text.data, &text.len, encoded))
        rc = krc_json_parse_prefix(claims, (struct krc_bytes){text.data, text.len}, error);
    krc_buffer_wipe(&text);
    return rc;
}

/* Sets the token's lifetime.  It ends at the response's `expires_in` or the token's `exp`,
 * whichever is earlier. */
static int find_lifetime(struct krc_token *token, const struct krc_json *response, krc_error *error)
{
    struct krc_json *claims;
    int64_t now_ms = krc_now_ms();
    int64_t end_ms = now_ms + time_of(response, "expires_in", INT64_MAX - now_ms);
    KRC_TRY(parse_claims(token->text, &claims, error));
    token->issued_ms = time_of(claims, "iat", now_ms);
    token->expires_ms = time_of(claims, "exp", end_ms);
    if (token->expires_ms > end_ms)
        token->expires_ms = end_ms;
    krc_json_free(claims);
    return KRC_OK;
}

/* ---- Forms ---------------------------------------------------------------------------------- */

static int refuse(const char *origin, const char *why, krc_error *error)
{
    return krc_fail(error, KRC_E_INVALID, "invalid token from %s: %s", origin, why);
}

static int take(struct krc_token *token, const char *text, const struct krc_json *response,
                const char *origin, krc_error *error)
{
    text += strspn(text, BLANKS);
    if (strncasecmp(text, "Bearer ", strlen("Bearer ")) == 0)
        text += strlen("Bearer") + strspn(text + strlen("Bearer"), BLANKS);
    size_t len = krc_token_length(text), blanks = strspn(text + len, BLANKS);
    if (text[len + blanks] != '\0')
        return refuse(origin,
                      blanks > 0
                          ? "it has more than one word or line"
                          : "it may have only letters, digits, - . _ ~ + /, and = at the end",
                      error);
    if (len == 0)
        return refuse(origin, "it is empty", error);
    token->text = strndup(text, len);
    if (token->text == NULL)
        return krc_fail_nomem(error, len + 1);
    int rc = find_lifetime(token, response, error);
    if (rc < 0) {
        krc_token_free(token->text);
        token->text = NULL;
    }
    return rc;
}

int krc_token_of_response(struct krc_token *token, const struct krc_json *response,
                          const char *origin, krc_error *error)
{
    const char *text = krc_json_text_of(response, "access_token");
    if (text == NULL || text[strspn(text, BLANKS)] == '\0')
        text = krc_json_text_of(response, "id_token");
    if (text == NULL)
        return refuse(origin, "the response has no access_token", error);
    return take(token, text, response, origin, error);
}

int krc_token_of_text(struct krc_token *token, struct krc_buffer *text, const char *origin,
                      krc_error *error)
{
    struct krc_json *json;
    krc_error why;
    int rc = krc_text_to_utf8(text, &why);
    if (rc >= 0)
        rc = krc_text_refuse_nul(text, &why);
    if (rc < 0)
        return rc == KRC_E_INVALID ? refuse(origin, why.message, error)
                                   : krc_return(rc, &why, error);
    KRC_TRY(krc_buffer_reserve(text, text->len + 1, error));
    text->data[text->len] = '\0';
    const char *all = (const char *)text->data, *first = all + strspn(all, BLANKS);
    if (*first != '{' && *first != '"' && *first != '\'')
        return take(token, first, NULL, origin, error);
    rc = krc_json_parse(&json, krc_bytes_of(all), error);
    if (rc == KRC_E_CORRUPT)
        rc = refuse(origin, "it is neither a token nor valid JSON", error);
    else if (rc >= 0)
        rc = krc_json_text(json) != NULL ? take(token, json->text, NULL, origin, error)
                                         : krc_token_of_response(token, json, origin, error);
    krc_json_free(json);
    return rc;
}
