/*
 * Decodes keys and values for the handler, and tells a bad record from a failure of the registry.
 */
#include "private.h"

/* The decoder waits for the registry inside a transaction, so it leaves long waits to the loop. */
static void open_decoder(saver *s, const struct saver_decoding *calls)
{
    static const char name[] = "default.api.timeout.ms", usual[] = "60000";
    bool is_usual = strcmp(property(s, name, usual), usual) == 0;
    if (is_usual)
        (void)KAFKA(krc_config_set, s->options.config, name, "5000");
    if (KAFKA(calls->create, &s->decoder, s->options.config))
        s->free_decoder = calls->destroy;
    if (is_usual)
        (void)KAFKA(krc_config_set, s->options.config, name, usual);
}

const char *saver_decode_with(saver *s, const struct saver_decoding *calls,
                              const struct krc_batch_info *info, const struct krc_record *record)
{
    const char *json = NULL;
    if (s->decoder == NULL)
        open_decoder(s, calls);
    if (s->failure != NO_FAILURE)
        return NULL;
    int rc = calls->decode(s->decoder, info, record, &json, &s->error);
    if (rc == KRC_E_CORRUPT && krc_error_kind(&s->error) != KRC_KIND_UNUSABLE_SCHEMA)
        saver_bad(s, s->error.message);
    else if (rc == KRC_E_TIMEOUT || rc == KRC_E_INTERRUPTED)
        set_failure(s, TEMPORARY, "%s", s->error.message);
    else if (rc < 0)
        saver_fail(s, s->error.message);
    return json;
}
