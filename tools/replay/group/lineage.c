/*
 * Parses and writes lineages, and decides by one whether a commit was taken.
 */
#include "replay/group/lineage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char magic[] = "krc1", magic_cut[] = "krc1 ...";

/* ---- The text ------------------------------------------------------------------------------- */

static bool read_ownership(const char **text, struct krc_ownership *ownership)
{
    int len = 0;
    if (sscanf(*text, " %16[0-9a-f]@%" SCNd64 "%n", ownership->sink, &ownership->from, &len) < 2 ||
        len == 0 || strlen(ownership->sink) != KRC_SINK_ID || ownership->from < 0)
        return false;
    *text += len;
    return true;
}

void krc_lineage_read(struct krc_lineage *lineage, const char *text)
{
    *lineage = (struct krc_lineage){.count = 0};
    if (text == NULL || strncmp(text, magic, sizeof magic - 1) != 0)
        return;
    lineage->is_cut = strncmp(text, magic_cut, sizeof magic_cut - 1) == 0;
    text += lineage->is_cut ? sizeof magic_cut - 1 : sizeof magic - 1;
    while (lineage->count < KRC_LINEAGE_MAX &&
           read_ownership(&text, &lineage->ownerships[lineage->count]))
        lineage->count++;
    if (*text != '\0') /* not written by krc */
        *lineage = (struct krc_lineage){.count = 0};
}

char *krc_lineage_write(const struct krc_lineage *lineage)
{
    enum { ENTRY = KRC_SINK_ID + 24 };
    char *text = malloc(sizeof magic_cut + (size_t)lineage->count * ENTRY);
    if (text == NULL)
        return NULL;
    char *at = stpcpy(text, lineage->is_cut ? magic_cut : magic);
    for (int i = 0; i < lineage->count; i++)
        at += sprintf(at, " %s@%" PRId64, lineage->ownerships[i].sink, lineage->ownerships[i].from);
    return text;
}

/* ---- Ownerships ----------------------------------------------------------------------------- */

const struct krc_ownership *krc_lineage_last(const struct krc_lineage *lineage)
{
    return lineage->count == 0 ? NULL : &lineage->ownerships[lineage->count - 1];
}

static bool is_of(const struct krc_ownership *ownership, const char *sink, int64_t from)
{
    return ownership != NULL && ownership->from == from && strcmp(ownership->sink, sink) == 0;
}

static void drop_oldest(struct krc_lineage *lineage, int count)
{
    lineage->count -= count;
    memmove(lineage->ownerships, lineage->ownerships + count,
            (size_t)lineage->count * sizeof *lineage->ownerships);
    lineage->is_cut = true;
}

bool krc_lineage_shorten(struct krc_lineage *lineage)
{
    if (lineage->count < 2)
        return false;
    drop_oldest(lineage, (lineage->count + 3) / 4);
    return true;
}

void krc_lineage_add(struct krc_lineage *lineage, const char *sink, int64_t from)
{
    if (is_of(krc_lineage_last(lineage), sink, from))
        return;
    if (lineage->count == KRC_LINEAGE_MAX)
        drop_oldest(lineage, 1);
    struct krc_ownership *last = &lineage->ownerships[lineage->count++];
    last->from = from;
    snprintf(last->sink, sizeof last->sink, "%s", sink);
}

static int64_t end_of(const struct krc_lineage *lineage, int i, int64_t committed)
{
    return i + 1 < lineage->count ? lineage->ownerships[i + 1].from : committed;
}

/* Where the ownership ends that the sink began there; -1: the lineage does not have it. */
static int64_t find_end(const struct krc_lineage *lineage, const char *sink, int64_t from,
                        int64_t committed)
{
    for (int i = lineage->count - 1; i >= 0; i--)
        if (is_of(&lineage->ownerships[i], sink, from))
            return end_of(lineage, i, committed);
    return -1;
}

int64_t krc_lineage_reach(const struct krc_lineage *lineage, const char *sink, int64_t committed)
{
    for (int i = lineage->count - 1; i >= 0; i--)
        if (strcmp(lineage->ownerships[i].sink, sink) == 0)
            return end_of(lineage, i, committed);
    return -1;
}

const struct krc_ownership *krc_lineage_owner(const struct krc_lineage *lineage, int64_t offset,
                                              int64_t committed)
{
    for (int i = lineage->count - 1; i >= 0; i--)
        if (lineage->ownerships[i].from <= offset)
            return offset < end_of(lineage, i, committed) ? &lineage->ownerships[i] : NULL;
    return NULL;
}

static bool is_complete(const struct krc_lineage *lineage)
{
    return lineage->count > 0 && !lineage->is_cut;
}

/* An ownership without a committed offset is in no lineage: the group is still where it began,
 * or another sink has begun there, or after it if the group itself began there. */
static bool was_never_taken(const struct krc_lineage *lineage, int64_t committed,
                            int64_t owned_from)
{
    bool covered = is_complete(lineage);
    for (int i = 0; i < lineage->count; i++)
        covered |= lineage->ownerships[i].from <= owned_from;
    return committed == owned_from || (committed > owned_from && covered);
}

enum krc_verdict_on_commit krc_lineage_judge(const struct krc_lineage *lineage, int64_t committed,
                                             const char *sink, int64_t owned_from, int64_t from,
                                             int64_t to)
{
    int64_t end = find_end(lineage, sink, owned_from, committed);
    bool was_first = from <= owned_from; /* commit of its ownership */
    if (end >= to)
        return KRC_TAKEN;
    if (end >= 0)
        return end == from ? KRC_NOT_TAKEN : KRC_UNDECIDABLE;
    /* Of two members that look up the start of a new partition, either may find the later one. */
    if (from < 0 && (committed < 0 || is_complete(lineage)))
        return KRC_NOT_TAKEN;
    if (committed < 0)
        return KRC_UNDECIDABLE;
    bool was_not = was_first ? was_never_taken(lineage, committed, owned_from) : committed == from;
    return was_not ? KRC_NOT_TAKEN : KRC_UNDECIDABLE;
}
