/*
 * The value of schema.registry.url, and after a NUL the target of a redirect.
 *
 * Rules: neither the list nor an error shows credentials; the list parses as itself; a URL of
 * another scheme has another origin, and HTTPS leads only to HTTPS.
 */
#include <stdlib.h>
#include <strings.h>

#include "output/decode/urls.h"
#include "tests/fuzz/fuzz.h"

static bool is_https(const char *url)
{
    return strncasecmp(url, "https://", strlen("https://")) == 0;
}

static void check_list(const char *list, const char *target)
{
    struct krc_buffer again = {0}, user_info = {0};
    must(strchr(list, '@') == NULL);
    must(krc_urls_parse(list, &again, &user_info, NULL) == KRC_OK);
    must(strcmp((const char *)again.data, list) == 0 && user_info.len == 1);
    for (const char *url = list; url != NULL && *url != '\0'; url = krc_urls_next(url)) {
        must(krc_url_length(url) > strlen("http://") && krc_url_same_origin(url, url));
        if (krc_url_may_lead_to(url, target))
            must(is_https(url) == is_https(target) ||
                 (is_https(target) && !krc_url_same_origin(url, target)));
    }
    krc_buffer_free(&again);
    krc_buffer_free(&user_info);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_cursor in = krc_cursor(data, size);
    struct krc_bytes first = fuzz_until(&in, '\0'), second = fuzz_take(&in, SIZE_MAX);
    char *text = strndup((const char *)first.data, first.len);
    char *target = strndup((const char *)second.data, second.len);
    struct krc_buffer list = {0}, user_info = {0};
    krc_error error;
    if (fuzz_succeeded(krc_urls_parse(text, &list, &user_info, &error), &error))
        check_list((const char *)list.data, target);
    else
        must(strchr(text, '@') == NULL || strchr(error.message, '"') == NULL);
    krc_buffer_free(&list);
    krc_buffer_free(&user_info);
    free(text);
    free(target);
    return 0;
}
