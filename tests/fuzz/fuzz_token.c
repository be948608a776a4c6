/*
 * OAUTHBEARER, from the authorization server to the broker.  The first byte chooses the status of
 * the server's response.  Then, separated by 0xFF: its body (also read as a file), the SASL extensions, and the broker's
 * message.
 *
 * Rules: a token cannot add a field to the message for the broker; errors do not show the client's
 * secret; after the broker's objection, the exchange cannot succeed.
 */
#include <stdlib.h>

#include "kafka/security/sasl.h"
#include "kafka/security/token.h"
#include "base/http.h"
#include "tests/fuzz/fuzz.h"

#define SECRET "s3cret"

static int status;
static struct krc_bytes body;

WRAP(int, krc_http_send, const struct krc_http_request *post, struct krc_buffer *answer,
     krc_error *error)
{
    (void)post;
    KRC_TRY(krc_buffer_append(answer, body.data, body.len, error));
    return status;
}

static size_t count_of(char c, const void *text, size_t len)
{
    size_t count = 0;
    for (size_t i = 0; i < len; i++)
        count += ((const char *)text)[i] == c;
    return count;
}

static void exchange(struct krc_sasl *sasl, struct krc_buffer *out, const char *extensions,
                     struct krc_bytes objection)
{
    krc_error error;
    size_t fields = extensions[0] == '\0' ? 1 : 2 + count_of(',', extensions, strlen(extensions));
    must(count_of('\1', out->data, out->len) == fields + 2);
    must(krc_sasl_step(sasl, objection, out, &error) == (objection.len > 0));
    if (objection.len > 0)
        must(!fuzz_succeeded(krc_sasl_step(sasl, fuzz_text(""), out, &error), &error));
}

static void authenticate(const char *token, struct krc_cursor *in)
{
    struct krc_bytes text = fuzz_until(in, '\xFF');
    char *extensions = strndup((const char *)text.data, text.len);
    struct krc_sasl_settings settings = {.mechanism = KRC_SASL_OAUTHBEARER,
                                         .extensions = extensions};
    struct krc_sasl_login login = {&settings, "broker", token, NULL};
    struct krc_sasl *sasl;
    struct krc_buffer out = {0};
    krc_error error;
    if (fuzz_succeeded(krc_sasl_begin(&sasl, &login, &out, &error), &error))
        exchange(sasl, &out, extensions, fuzz_take(in, SIZE_MAX));
    else
        must(extensions[0] != '\0');
    krc_sasl_free(sasl);
    krc_buffer_free(&out);
    free(extensions);
}

static void read_as_file(void)
{
    struct krc_buffer text = {0};
    struct krc_token token = {0};
    krc_error error;
    if (krc_buffer_append(&text, body.data, body.len, &error) >= 0 &&
        fuzz_succeeded(krc_token_of_text(&token, &text, "a file", &error), &error))
        must(token.text[0] != '\0' && token.text[krc_token_length(token.text)] == '\0');
    krc_token_free(token.text);
    krc_buffer_free(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct krc_token_source source = {
        .url = "http://server", .url_property = "url", .client_id = "id", .client_secret = SECRET};
    struct krc_cursor in = krc_cursor(data, size);
    struct krc_token token;
    krc_error error;
    status = 200 + 100 * (int)(fuzz_number(&in, 1) % 4);
    body = fuzz_until(&in, '\xFF');
    if (fuzz_succeeded(krc_token_get(&source, &token, &error), &error)) {
        must(status == 200);
        authenticate(token.text, &in);
    } else {
        must(token.text == NULL && strstr(error.message, SECRET) == NULL);
    }
    krc_token_free(token.text);
    read_as_file();
    return 0;
}
