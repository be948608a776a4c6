/*
 * Writes and reads the text of a checkpoint.
 */
#include "consumer/checkpoint_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/uuid.h"

enum { CHECKPOINT_VERSION = 1 };

void krc_checkpoint_format(const struct krc_checkpoint_facts *facts,
                           struct krc_checkpoint *checkpoint)
{
    const struct krc_start *start = &facts->start;
    const struct krc_epochs *read = &start->epochs;
    char topic[KRC_UUID_LETTERS + 1], cluster[3 * sizeof facts->cluster_id] = "";
    char epochs[KRC_EPOCHS_MAX * sizeof "-2147483648@-9223372036854775808,"] = "";
    size_t len = 0;
    krc_uuid_format(&start->topic_id, topic);
    for (const unsigned char *c = (const unsigned char *)facts->cluster_id; *c != '\0'; c++) {
        bool is_plain = *c > ' ' && *c <= '~' && strchr("%'\"\\", *c) == NULL;
        len +=
            (size_t)snprintf(cluster + len, sizeof cluster - len, is_plain ? "%c" : "%%%02X", *c);
    }
    len = 0;
    for (int32_t i = 0; i < read->count; i++)
        len += (size_t)snprintf(epochs + len, sizeof epochs - len, "%d@%lld,", (int)read->epoch[i],
                                (long long)read->first[i]);
    checkpoint->next_offset = start->offset;
    snprintf(checkpoint->text, sizeof checkpoint->text,
             "krc%d offset=%lld topic=%s cluster=%s epoch=%d epochs=%s end=%lld incomplete=%d "
             "compacted=%d;",
             CHECKPOINT_VERSION, (long long)start->offset, topic, cluster, (int)start->epoch,
             epochs, (long long)read->end, read->incomplete, start->absent > 0);
}

/* ---- Reading: it is lenient, and then checks that the facts yield the same text again --------- */

static bool skip_label(const char **at, const char *label)
{
    bool is_there = strncmp(*at, label, strlen(label)) == 0;
    *at += is_there ? strlen(label) : 0;
    return is_there;
}

static int64_t number_after(const char **at, const char *label)
{
    char *end;
    if (!skip_label(at, label))
        return -1;
    int64_t number = strtoll(*at, &end, 10);
    *at = end;
    return number;
}

static void read_ids(const char **at, struct krc_checkpoint_facts *facts)
{
    if (skip_label(at, " topic=") && strlen(*at) >= KRC_UUID_LETTERS &&
        krc_uuid_parse(*at, &facts->start.topic_id))
        *at += KRC_UUID_LETTERS;
    skip_label(at, " cluster=");
    for (size_t i = 0; i + 1 < sizeof facts->cluster_id && **at > ' '; i++) {
        const char *c = (*at)++;
        facts->cluster_id[i] = *c;
        if (c[0] == '%' && c[1] != '\0' && c[2] != '\0') {
            facts->cluster_id[i] = (char)strtol((char[]){c[1], c[2], '\0'}, NULL, 16);
            *at += 2;
        }
    }
}

/* Returns whether the epochs ascend, and end at or before the offset. */
static bool read_epoch_list(const char **at, int64_t offset, struct krc_epochs *read)
{
    int64_t epoch = -1, first = 0;
    skip_label(at, " epochs=");
    for (int32_t i = 0; i < KRC_EPOCHS_MAX && **at != ' '; read->count = ++i) {
        read->epoch[i] = (int32_t)number_after(at, "");
        read->first[i] = number_after(at, "@");
        if (!skip_label(at, ",") || read->epoch[i] <= epoch || read->first[i] < first)
            return false;
        epoch = read->epoch[i];
        first = read->first[i];
    }
    read->end = number_after(at, " end=");
    read->incomplete = number_after(at, " incomplete=") == 1;
    return first <= read->end && read->end <= offset;
}

int krc_checkpoint_parse(const struct krc_checkpoint *checkpoint,
                         struct krc_checkpoint_facts *facts)
{
    const char *at = checkpoint->text;
    struct krc_start *start = &facts->start;
    struct krc_checkpoint again;
    *facts = (struct krc_checkpoint_facts){.start.found = true};
    if (memchr(at, '\0', sizeof checkpoint->text) == NULL)
        return KRC_E_INVALID;
    if (number_after(&at, "krc") > CHECKPOINT_VERSION)
        return KRC_E_UNSUPPORTED;
    start->offset = number_after(&at, " offset=");
    read_ids(&at, facts);
    start->epoch = (int32_t)number_after(&at, " epoch=");
    if (start->epoch < -1 || !read_epoch_list(&at, start->offset, &start->epochs))
        return KRC_E_INVALID;
    start->absent = number_after(&at, " compacted=") == 1;
    krc_checkpoint_format(facts, &again);
    if (strcmp(again.text, checkpoint->text) != 0)
        return KRC_E_INVALID;
    if (start->offset != checkpoint->next_offset) {
        start->offset = checkpoint->next_offset;
        start->epoch = -1;
        start->epochs = (struct krc_epochs){0};
    }
    return KRC_OK;
}
