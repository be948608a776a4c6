/*
 * Allocates from blocks of growing size.
 */
#include "base/arena.h"

#include <stdalign.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

enum {
    LEAST_BLOCK = 4096,
    KEPT_MAX = 1 << 20, /* a larger block is not kept after a reset */
    ALIGNMENT = alignof(max_align_t),
};

struct krc_arena_block {
    struct krc_arena_block *older;
    size_t capacity;
    max_align_t data[];
};

/* By default, each block is twice as large as the one before, so after a few uses one block is enough. */
static struct krc_arena_block *add_block(struct krc_arena *arena, size_t size)
{
    size_t last = arena->blocks != NULL ? arena->blocks->capacity : 0;
    size_t grown = last > 0 ? last + (arena->grows_slowly ? last / 4 : last) : LEAST_BLOCK;
    size_t capacity = size > grown ? size : grown;
    struct krc_arena_block *block = malloc(sizeof *block + capacity);
    if (block == NULL)
        return NULL;
    block->older = arena->blocks;
    block->capacity = capacity;
    arena->blocks = block;
    arena->used = 0;
    return block;
}

void *krc_arena_take(struct krc_arena *arena, size_t size)
{
    if (size > SIZE_MAX / 4)
        return NULL;
    size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (arena->limit != 0 && arena->total + size > arena->limit) {
        arena->is_over = true;
        return NULL;
    }
    struct krc_arena_block *block = arena->blocks;
    if (block == NULL || size > block->capacity - arena->used)
        block = add_block(arena, size);
    if (block == NULL)
        return NULL;
    void *taken = (uint8_t *)block->data + arena->used;
    arena->used += size;
    arena->total += size;
    return memset(taken, 0, size);
}

char *krc_arena_text(struct krc_arena *arena, struct krc_bytes text)
{
    char *copy = krc_arena_take(arena, text.len + 1);
    return copy == NULL || text.len == 0 ? copy : memcpy(copy, text.data, text.len);
}

int krc_arena_keep(struct krc_arena *arena, const char **kept, const char *text, krc_error *error)
{
    *kept = text != NULL ? krc_arena_text(arena, krc_bytes_of(text)) : NULL;
    return *kept != NULL || text == NULL ? KRC_OK : krc_fail_nomem(error, strlen(text) + 1);
}

int krc_arena_format(struct krc_arena *arena, const char **kept, krc_error *error,
                     const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    size_t size = (size_t)vsnprintf(NULL, 0, format, arguments) + 1;
    va_end(arguments);
    char *text = size > 0 ? krc_arena_take(arena, size) : NULL; /* 0: vsnprintf has failed */
    if ((*kept = text) == NULL)
        return krc_fail_nomem(error, size);
    va_start(arguments, format);
    vsnprintf(text, size, format, arguments);
    va_end(arguments);
    return KRC_OK;
}

bool krc_arena_share_text(struct krc_arena *arena, const char **text, const char *kept)
{
    if (*text == NULL)
        return true;
    if (kept == NULL || strcmp(*text, kept) != 0)
        kept = krc_arena_text(arena, krc_bytes_of(*text));
    if (kept != NULL)
        *text = kept;
    return kept != NULL;
}

static void free_blocks(struct krc_arena_block *block)
{
    while (block != NULL) {
        struct krc_arena_block *older = block->older;
        free(block);
        block = older;
    }
}

void krc_arena_reset(struct krc_arena *arena)
{
    struct krc_arena_block *newest = arena->blocks;
    if (newest != NULL && newest->capacity <= KEPT_MAX) {
        free_blocks(newest->older);
        newest->older = NULL;
    } else {
        free_blocks(newest);
        arena->blocks = NULL;
    }
    arena->used = arena->total = 0;
    arena->is_over = false;
}

void krc_arena_free(struct krc_arena *arena)
{
    free_blocks(arena->blocks);
    *arena = (struct krc_arena){.limit = arena->limit, .grows_slowly = arena->grows_slowly};
}
