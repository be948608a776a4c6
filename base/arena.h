/*
 * Memory that is allocated in small pieces and freed all at once.
 */
#ifndef KRC_BASE_ARENA_H
#define KRC_BASE_ARENA_H

#include "base/error.h"

struct krc_arena {
    struct krc_arena_block *blocks; /* newest first */
    size_t used;                    /* bytes used in the newest block */
    size_t limit;                   /* the limit for `total`, or 0 for no limit */
    size_t total;                   /* bytes allocated since the last reset */
    bool is_over;                   /* since the last reset, an allocation has exceeded the limit */
    /* Blocks grow in smaller steps, so that an arena that is never reset wastes less memory. */
    bool grows_slowly;
};

/* Allocates zeroed memory, aligned for any type.  NULL: out of memory, or over the limit. */
void *krc_arena_take(struct krc_arena *arena, size_t size);

/* Copies a text, and appends a NUL.  NULL: out of memory, or over the limit. */
char *krc_arena_text(struct krc_arena *arena, struct krc_bytes text);

/* Sets `*kept` to a copy of `text`.  It is NULL if `text` is, and after KRC_E_NOMEM. */
int krc_arena_keep(struct krc_arena *arena, const char **kept, const char *text,
                   krc_error *error) KRC_MUST_USE;

/* Like krc_arena_keep, for the text that printf would write. */
int krc_arena_format(struct krc_arena *arena, const char **kept, krc_error *error,
                     const char *format, ...) KRC_PRINTF(4, 5) KRC_MUST_USE;

/*
 * Makes `*text` point into the arena: to `kept`, an earlier result, if the two are equal, and
 * otherwise to a new copy.  Either may be NULL.  Returns false, and leaves `*text` unchanged, if
 * the allocation fails.
 */
bool krc_arena_share_text(struct krc_arena *arena, const char **text, const char *kept);

/* Frees all pieces.  Keeps one block for the next use, unless it is very large. */
void krc_arena_reset(struct krc_arena *arena);
void krc_arena_free(struct krc_arena *arena);

#endif
