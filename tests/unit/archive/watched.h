/*
 * A storage in memory that counts its calls, and lets one of them go wrong.
 */
#ifndef KRC_TESTS_ARCHIVE_WATCHED_H
#define KRC_TESTS_ARCHIVE_WATCHED_H

#include <stdio.h>

#include "archive/storage.h"
#include "tests/support/run.h"

static krc_error error;
static struct krc_storage *storage;
static struct krc_storage_ops memory_ops, watched_ops;
static struct {
    int lists, looks, reads, puts, removals;
    size_t listed; /* names */
} calls;

/* Before call number `due`, `meanwhile` runs; without that, the call fails. */
static struct mishap {
    int due; /* 1: the next one; 0: none, or it has come */
    void (*meanwhile)(void);
} mishap;

#define SUCCEEDS(call) ck_assert_msg((call) >= 0, "%s: %s", #call, error.message)

/* The call must pass on the failure of each of its calls of the storage. */
#define PASSES_ON_FAILURES(call)                                      \
    for (int nth = 1, result = KRC_E_IO; result == KRC_E_IO; nth++) { \
        mishap = (struct mishap){.due = nth};                         \
        result = (call);                                              \
        ck_assert_int_eq(result == KRC_E_IO, mishap.due == 0);        \
        ck_assert(result == KRC_E_IO || (result >= 0 && nth > 1));    \
        mishap.due = 0;                                               \
    }

static inline int watch_call(int *count, krc_error *e)
{
    ++*count;
    if (mishap.due == 0 || --mishap.due > 0)
        return KRC_OK;
    if (mishap.meanwhile == NULL)
        return krc_fail(e, KRC_E_IO, "the storage has failed");
    mishap.meanwhile();
    return KRC_OK;
}

static inline int watch_list(struct krc_storage *s, struct krc_listing *l, krc_error *e)
{
    KRC_TRY(watch_call(&calls.lists, e));
    KRC_TRY(memory_ops.list(s, l, e));
    krc_listing_sort(l);
    if (l->enough > 0 && l->count > l->enough)
        l->count = l->enough;
    calls.listed += l->count;
    return KRC_OK;
}

static inline int watch_look(struct krc_storage *s, const char *name, int64_t *bytes, krc_error *e)
{
    KRC_TRY(watch_call(&calls.looks, e));
    return memory_ops.stat(s, name, bytes, e);
}

static inline int watch_read(struct krc_storage *s, const char *name, int64_t at, size_t len,
                             struct krc_buffer *to, krc_error *e)
{
    KRC_TRY(watch_call(&calls.reads, e));
    return memory_ops.read_at(s, name, at, len, to, e);
}

static inline int watch_put(struct krc_storage *s, const char *name, struct krc_bytes content,
                            enum krc_put_condition condition, krc_error *e)
{
    KRC_TRY(watch_call(&calls.puts, e));
    return memory_ops.put(s, name, content, condition, e);
}

static inline int watch_removal(struct krc_storage *s, const char *name, krc_error *e)
{
    KRC_TRY(watch_call(&calls.removals, e));
    return memory_ops.remove(s, name, e);
}

static inline void open_watched(void)
{
    SUCCEEDS(krc_storage_open_memory(&storage, &error));
    watched_ops = memory_ops = *storage->ops;
    watched_ops.list = watch_list;
    watched_ops.stat = watch_look;
    watched_ops.read_at = watch_read;
    watched_ops.put = watch_put;
    watched_ops.remove = watch_removal;
    storage->ops = &watched_ops;
}

/* ---- These are not watched ------------------------------------------------------------------- */

static inline void put_data(const char *name, const void *data, size_t len)
{
    SUCCEEDS(memory_ops.put(storage, name, (struct krc_bytes){data, len}, KRC_REPLACE, &error));
}

static inline void put_text(const char *name, const char *text)
{
    put_data(name, text, strlen(text));
}

static inline void remove_name(const char *name)
{
    SUCCEEDS(memory_ops.remove(storage, name, &error));
}

static inline bool has_name(const char *name)
{
    return memory_ops.stat(storage, name, &(int64_t){0}, &error) == 1;
}

#endif
