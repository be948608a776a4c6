/* Converts a range note to text and back. */
#include "replay/range_note.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

#define FIRST_COUNT_WORD "krc-first-partitions"
#define UPPER_BOUND_WORDS " at most"
#define COMPLETED_END_WORD "krc-completed-end"

static const char *const doubt_words[] = {[KRC_DOUBT_SLIGHT] = "krc-unchecked-start",
                                          [KRC_DOUBT_STRONG] = "krc-unproven-start",
                                          [KRC_DOUBT_FOUNDED] = "krc-doubted-start"};

/* Returns the text that follows a word, or "" if the metadata does not have the word. */
static const char *text_after(const char *metadata, const char *word)
{
    const char *at = strstr(metadata, word);
    return at != NULL ? at + strlen(word) : "";
}

static int64_t take_note_number(const char **text)
{
    char *end;
    int64_t number = strtoll(*text, &end, 10);
    *text = end;
    return number;
}

struct krc_range_note krc_range_note_of(const char *metadata, int64_t offset)
{
    struct krc_range_note note = {.end.offset = offset};
    const char *at = text_after(metadata, FIRST_COUNT_WORD);
    int64_t count = take_note_number(&at);
    if (count > 0 && count <= INT32_MAX)
        note.first =
            (struct krc_first_count){(int32_t)count, krc_has_prefix(at, UPPER_BOUND_WORDS)};
    for (int doubt = KRC_DOUBT_SLIGHT; doubt <= KRC_DOUBT_FOUNDED; doubt++)
        if (*(at = text_after(metadata, doubt_words[doubt])) != '\0') {
            note.start.doubt = (enum krc_start_doubt)doubt;
            note.start.start_ms = take_note_number(&at);
            note.start.end_ms = take_note_number(&at);
            note.start.log_start = take_note_number(&at);
        }
    at = text_after(metadata, COMPLETED_END_WORD);
    note.end.time_ms = take_note_number(&at);
    return note;
}

/* Release 1.0 reads only the first part, and needs a doubt more than a count if there are both. */
const char *krc_range_note_print(struct krc_range_note *note, int64_t offset)
{
    const struct krc_doubted_start *start = &note->start;
    char doubt[88] = "", first[48] = "", end[48] = "";
    if (start->doubt != KRC_DOUBT_NONE)
        snprintf(doubt, sizeof doubt, " %s %lld %lld %lld", doubt_words[start->doubt],
                 (long long)start->start_ms, (long long)start->end_ms, (long long)start->log_start);
    if (note->first.partitions > 0)
        snprintf(first, sizeof first, " " FIRST_COUNT_WORD " %d%s", (int)note->first.partitions,
                 note->first.is_upper_bound ? UPPER_BOUND_WORDS : "");
    if (note->end.time_ms > 0 && note->end.offset == offset)
        snprintf(end, sizeof end, " " COMPLETED_END_WORD " %lld", (long long)note->end.time_ms);
    snprintf(note->text, sizeof note->text, "%s%s%s", doubt, first, end);
    return note->text + (note->text[0] == ' ');
}
