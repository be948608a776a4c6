/*
 * Tokens from files, commands and servers.
 */
#include "kafka/security/token.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/files.h"
#include "kafka/security/explanation.h"
#include "kafka/security/https.h"
#include "kafka/security/token_command.h"

enum { TOKEN_MAX = 1 << 20, TOKEN_USUAL_MAX = 64 << 10 };

/* Each source appends the token to a buffer, which is reserved first: growing it would leave copies
 * in freed memory. */
static int from_file(const char *path, struct krc_buffer *out, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(out, TOKEN_USUAL_MAX, error));
    int rc = KRC_OK, fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return krc_fail_errno(error, "cannot open the token file %s", path);
    if (krc_read_to_end(fd, out, TOKEN_MAX) != 0)
        rc = krc_fail_errno(error, "cannot read the token from %s", path);
    else if (out->len > TOKEN_MAX)
        rc = krc_fail(error, KRC_E_TOO_LARGE, "invalid token from %s: over %d bytes", path,
                      TOKEN_MAX);
    close(fd);
    return rc;
}

static int from_callback(const struct krc_token_source *source, struct krc_token *token,
                         struct krc_buffer *out, krc_error *error)
{
    int64_t expires_ms = 0;
    KRC_TRY(krc_buffer_reserve(out, TOKEN_USUAL_MAX, error));
    char *text = memset(out->data, 0, TOKEN_USUAL_MAX);
    if (!source->callback(source->callback_arg, text, TOKEN_USUAL_MAX - 1, &expires_ms))
        return krc_fail(error, KRC_E_IO, "the application has no token: %s", text);
    out->len = strlen(text);
    KRC_TRY(krc_token_of_text(token, out, "the application", error));
    if (expires_ms > 0)
        /* krc_renewal_ms accepts times up to 2^50. */
        token->expires_ms = krc_least(expires_ms, INT64_C(1) << 50);
    return KRC_OK;
}

/* ---- Servers -------------------------------------------------------------------------------- */

struct request {
    struct krc_buffer authorization, text;
    const char *secret, *form; /* the encoded secret and form, which point into `text` */
};

/* Appends a text without the blanks around it, as the value of a form field if `encodes`.  The
 * caller has reserved three bytes for each character. */
static void put(struct krc_buffer *out, const char *text, bool encodes)
{
    static const char unchanged[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                    "0123456789*-._";
    static const char blanks[] = " \t\r\n";
    for (text += strspn(text, blanks); text[strspn(text, blanks)] != '\0'; text++)
        if (!encodes || strchr(unchanged, *text) != NULL)
            out->data[out->len++] = (uint8_t)*text;
        else if (*text == ' ')
            out->data[out->len++] = '+';
        else
            out->len += (size_t)snprintf((char *)out->data + out->len, 4, "%%%02X", (uint8_t)*text);
}

static int write_request(const struct krc_token_source *source, struct request *r, krc_error *error)
{
    static const char form[] = "grant_type=client_credentials&scope=";
    struct krc_buffer *text = &r->text;
    const char *scope = source->scope != NULL ? source->scope : "";
    size_t len = strlen(source->client_id) + strlen(source->client_secret) + strlen(scope);
    KRC_TRY(krc_buffer_reserve(text, sizeof ":" + sizeof form + 3 * len, error));
    put(text, source->client_id, source->encodes);
    put(text, ":", false);
    r->secret = (char *)text->data + text->len;
    put(text, source->client_secret, source->encodes);
    struct krc_bytes user_info = {text->data, text->len};
    text->data[text->len++] = '\0';
    r->form = (char *)text->data + text->len;
    put(text, scope[0] != '\0' ? form : "grant_type=client_credentials", false);
    put(text, scope, true);
    text->data[text->len++] = '\0';
    return krc_http_authorization(&r->authorization, user_info, "", error);
}

/* Returns whether an HTTP status is final: Kafka's client does not retry it, or it is a redirect,
 * which krc does not follow. */
static bool is_final(int status)
{
    return (status >= 300 && status <= 415 && status != 408) || status == 501 || status == 505;
}

/* Extracts the token from the server's response.  Errors never quote the body of a successful
 * response, which may contain a token under another name. */
static int take_response(const struct krc_token_source *source, int status, struct krc_bytes body,
                         const char *const *secrets, struct krc_token *token, krc_error *error)
{
    const char *server = source->url_property;
    char why[KRC_EXPLANATION_SIZE];
    struct krc_json *json;
    KRC_TRY(krc_json_parse_prefix(&json, body, error));
    krc_explain(why, json, status / 100 == 2 ? krc_bytes_of("") : body, secrets);
    int rc = is_final(status) ? KRC_E_REFUSED : KRC_E_IO;
    if ((status != 200 && status != 201) || body.len == 0)
        rc = krc_fail(error, rc, "%s returned status %d%s", server, status,
                      body.len > 0 ? why : " without content");
    else if ((rc = krc_token_of_response(token, json, server, error)) == KRC_E_INVALID && *why)
        rc = krc_fail(error, rc, "%s returned no valid token%s", server, why);
    krc_json_free(json);
    return rc;
}

static int from_url(const struct krc_token_source *source, struct krc_token *token,
                    struct krc_buffer *answer, krc_error *error)
{
    struct request r = {0};
    int rc = write_request(source, &r, error);
    if (rc >= 0)
        rc = krc_https_send((struct krc_http_request){.url = source->url,
                                                      .subject = "a token",
                                                      .server = source->url_property,
                                                      .authorization = (char *)r.authorization.data,
                                                      .form = r.form,
                                                      .connect_ms = source->connect_ms,
                                                      .response_ms = source->response_ms,
                                                      .interrupt = source->interrupt},
                            &source->tls, answer, error);
    if (rc >= 0) {
        const char *secrets[] = {strrchr((char *)r.authorization.data, ' ') + 1, r.secret,
                                 source->client_secret, NULL};
        rc = take_response(source, rc, (struct krc_bytes){answer->data, answer->len}, secrets,
                           token, error);
    }
    krc_buffer_wipe(&r.authorization);
    krc_buffer_wipe(&r.text);
    return rc;
}

/* ---- All sources ---------------------------------------------------------------------------- */

int krc_token_get(const struct krc_token_source *source, struct krc_token *token, krc_error *error)
{
    const char *origin = source->file != NULL ? source->file : "sasl.oauthbearer.token.command";
    struct krc_buffer text = {0};
    *token = (struct krc_token){0};
    int rc = source->url != NULL        ? from_url(source, token, &text, error)
             : source->callback != NULL ? from_callback(source, token, &text, error)
             : source->file != NULL
                 ? from_file(source->file, &text, error)
                 : krc_command_output(origin, source->command, &source->interrupt, TOKEN_MAX, &text,
                                      error);
    if (rc >= 0 && source->url == NULL && source->callback == NULL)
        rc = krc_token_of_text(token, &text, origin, error);
    krc_buffer_wipe(&text);
    return rc;
}
