/*
 * SASL OAUTHBEARER (RFC 7628), with Kafka's extensions.
 */
#include <stdio.h>

#include "base/json.h"
#include "kafka/security/mechanism.h"
#include "kafka/security/token_text.h"

struct bearer {
    char status[64]; /* why the broker rejected the token; "" if it has not */
};

#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

/* Returns the length of NAME=VALUE, up to a comma or the end (KIP-342).  Names have letters, values
 * printable ASCII; the name "auth" is reserved.  0: not valid. */
static size_t extension_length(const char *text)
{
    size_t name = strspn(text, LETTERS), len = strcspn(text, ",");
    if (name == 0 || text[name] != '=' || len == name + 1 || strncmp(text, "auth=", 5) == 0)
        return 0;
    for (size_t i = name; i < len; i++)
        if (text[i] < ' ' || text[i] > '~')
            return 0;
    return len;
}

static int check_extensions(const char *all, krc_error *error)
{
    for (const char *at = all; *at != '\0';) {
        size_t len = extension_length(at);
        if (len == 0 || (at[len] == ',' && at[len + 1] == '\0'))
            return krc_fail(error, KRC_E_INVALID,
                            "invalid SASL extension at \"%.20s\": use NAME=VALUE, separated by "
                            "commas; a name has only letters, and is not \"auth\"",
                            at);
        at += at[len] == ',' ? len + 1 : len;
    }
    return KRC_OK;
}

/* Checks that the token has only allowed characters.  Any other character could end the token and
 * inject data into the message. */
static int check_token(const char *token, krc_error *error)
{
    size_t len = krc_token_length(token);
    if (len > 0 && token[len] == '\0')
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "invalid token: it may have letters, digits and - . _ ~ + /, and = at the end");
}

/*
 * The first message:
 *      n,,                         no channel binding, no authorization id
 *      \1 auth=Bearer TOKEN
 *      \1 NAME=VALUE               each extension
 *      \1 \1
 */
static int begin(void *state, const struct krc_sasl_login *login, struct krc_buffer *out,
                 krc_error *error)
{
    static const char start[] = "n,,\1auth=Bearer ";
    const char *extensions = login->settings->extensions != NULL ? login->settings->extensions : "";
    const char *end = extensions[0] != '\0' ? "\1\1" : "\1";
    size_t most = sizeof start + strlen(login->token) + 1 + strlen(extensions) + 2;
    (void)state;
    KRC_TRY(check_token(login->token, error));
    KRC_TRY(check_extensions(extensions, error));
    KRC_TRY(krc_buffer_reserve(out, out->len + most, error));
    char *to = (char *)out->data + out->len;
    int len = snprintf(to, most, "%s%s\1%s%s", start, login->token, extensions, end);
    /* Replace the commas, which occur only between extensions. */
    for (char *c = to + 3; (c = strchr(c, ',')) != NULL;)
        *c = '\1';
    out->len += (size_t)len;
    return 1;
}

/*
 * Extracts the status from the message with which the broker rejects a token:
 *      {"status":"invalid_token","scope":...}
 */
static int find_status(struct krc_bytes json, char *status, size_t size, krc_error *error)
{
    struct krc_json *root;
    if (krc_json_parse(&root, json, error) == KRC_E_NOMEM)
        return KRC_E_NOMEM;
    const char *text = krc_json_text_of(root, "status");
    bool is_good = text != NULL && text[0] != '\0' && strlen(text) < size;
    for (const char *c = text; is_good && *c != '\0'; c++)
        is_good = *c >= ' ' && *c <= '~';
    snprintf(status, size, "%s", is_good ? text : "no reason given");
    krc_json_free(root);
    return KRC_OK;
}

/* Handles the broker's message.  An empty message means success.  An error must be acknowledged
 * before the broker ends the exchange. */
static int step(void *state, struct krc_bytes from_broker, struct krc_buffer *out, krc_error *error)
{
    struct bearer *bearer = state;
    if (bearer->status[0] != '\0')
        return krc_fail(error, KRC_E_REFUSED, "the broker rejects the token: %s", bearer->status);
    if (from_broker.len == 0)
        return KRC_OK;
    KRC_TRY(find_status(from_broker, bearer->status, sizeof bearer->status, error));
    KRC_TRY(krc_buffer_append(out, "\1", 1, error));
    return 1;
}

const struct krc_sasl_ops krc_oauthbearer_ops = {
    .credential = "token", .state_size = sizeof(struct bearer), .begin = begin, .step = step};
