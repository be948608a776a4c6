/*
 * Memory that is allocated in small pieces and freed all at once.
 */
#ifndef KRC_BASE_ARENA_H
#define KRC_BASE_ARENA_H

#include <krc.h>

struct krc_arena {
    struct krc_arena_block *blocks; /* newest first */
    size_t used;                    /* bytes used in the newest block */
    size_t limit;                   /* maximum of `total`; 0: none */
    size_t total;                   /* bytes allocated since the last reset */
    bool is_over;                   /* an allocation failed since then because of the limit */
    bool grows_slowly; /* for one that is never reset: less of its last block is wasted */
};

/* Zeroed, and aligned for any type.  NULL: out of memory, or over the limit. */
void *krc_arena_take(struct krc_arena *arena, size_t size);

/* A copy with a NUL at the end; NULL: the same. */
char *krc_arena_text(struct krc_arena *arena, struct krc_bytes text);

/* Makes a text the arena's: `kept`, an earlier result, if that is equal, else a copy.  Either may be
 * NULL.  False: as above, and the text is unchanged. */
bool krc_arena_share_text(struct krc_arena *arena, const char **text, const char *kept);

/* Frees all pieces.  Keeps one block for the next use, unless it is very large. */
void krc_arena_reset(struct krc_arena *arena);
void krc_arena_free(struct krc_arena *arena);

#endif
