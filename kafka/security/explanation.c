/*
 * Extracts the reason from an authorization server's error response.  The bodies of failures:
 *      {"error":"invalid_client","error_description":"..."}    RFC 6749, section 5.2
 *      {"errorCode":"invalid_client","errorSummary":"..."}     Okta
 *      {"message":"..."}                                       gateways
 *      <html>...</html>, or any other text                     proxies
 */
#include "kafka/security/explanation.h"

#include "base/bytes.h"
#include "base/printable.h"

/* A buffer that is longer than the result, so that we can tell whether the result is truncated. */
struct line {
    char text[2 * KRC_EXPLANATION_SIZE];
    size_t len;
};

/* Returns the length of the secret that the text begins with; 0: none. */
static size_t secret_length(const uint8_t *text, size_t left, const char *const *secrets)
{
    for (; *secrets != NULL; secrets++) {
        size_t len = strlen(*secrets);
        if (len > 0 && len <= left && memcmp(text, *secrets, len) == 0)
            return len;
    }
    return 0;
}

static void put(struct line *line, const void *text, size_t len)
{
    if (len > sizeof line->text - line->len)
        len = sizeof line->text - line->len;
    memcpy(line->text + line->len, text, len);
    line->len += len;
}

/* Appends text with its secrets hidden.  Each run of white space and HTML tags becomes one
 * space. */
static void add(struct line *line, struct krc_bytes text, const char *const *secrets)
{
    const char *before = ": "; /* what to write before the next character */
    bool is_page = false, is_in_tag = false;
    for (size_t i = 0; i < text.len && line->len < sizeof line->text; i++) {
        uint8_t c = text.data[i];
        size_t secret = secret_length(text.data + i, text.len - i, secrets);
        is_page |= c == '<' && *before == ':';
        if (secret == 0 && (is_in_tag || (is_page && c == '<') || memchr(" \t\r\n", c, 4))) {
            is_in_tag = is_page && (c == '<' || (is_in_tag && c != '>'));
            before = *before == ':' ? before : " ";
            continue;
        }
        put(line, before, strlen(before));
        before = "";
        if (secret > 0)
            put(line, "[hidden]", strlen("[hidden]"));
        else
            put(line, &c, 1);
        i += secret > 0 ? secret - 1 : 0;
    }
}

void krc_explain(char out[KRC_EXPLANATION_SIZE], const struct krc_json *json, struct krc_bytes body,
                 const char *const *secrets)
{
    static const char names[] = "error\0errorCode\0error_description\0errorSummary\0message\0";
    struct line line = {.len = 0};
    for (const char *name = names; *name != '\0'; name += strlen(name) + 1) {
        const char *text = krc_json_text_of(json, name);
        if (text != NULL)
            add(&line, krc_bytes_of(text), secrets);
    }
    if (line.len == 0)
        add(&line, body, secrets);
    size_t size = KRC_EXPLANATION_SIZE - strlen("...");
    if (krc_printable(out, size, line.text, line.len) >= size)
        memcpy(out + strlen(out), "...", sizeof "...");
}
