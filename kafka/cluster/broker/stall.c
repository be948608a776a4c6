/* Reports or describes persistent errors. */
#include "kafka/cluster/broker/stall.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { NOTES_MOST = 8 };

void krc_look_append(struct krc_look *look, const char *topic, const char *sentence)
{
    size_t len = strlen(look->text);
    snprintf(look->text + len, look->size - len, "%s%s%s%s", len > 0 ? "; " : "", topic,
             topic[0] == '\0' ? "" : ": ", sentence);
}

void krc_look_found(struct krc_look *look, struct krc_stall *stall, const char *topic,
                    const char *format, ...)
{
    char sentence[512];
    va_list args;
    va_start(args, format);
    vsnprintf(sentence, sizeof sentence, format, args);
    va_end(args);
    look->any = true;
    if (look->text != NULL)
        krc_look_append(look, topic, sentence);
    else if (!krc_stall_is_due(stall, look->link->now_ms))
        return;
    else if (look->notes++ < NOTES_MOST)
        krc_note(look->link, look->kind, topic, sentence);
    else
        look->more++;
}

void krc_look_failed(struct krc_look *look, struct krc_stall *stall, const struct krc_api *api,
                     int16_t error_code)
{
    if (error_code == 0)
        krc_look_found(look, stall, "", "%s is answered without a result", api->name);
    else
        krc_look_found(look, stall, "", "%s failed: %s (%s)", api->name,
                       krc_kafka_error_name(error_code), krc_kafka_error_text(error_code));
}

void krc_look_fine(const struct krc_look *look, struct krc_stall *stall)
{
    if (look->text == NULL)
        stall->note_ms = 0;
}
