/*
 * Holds the records that wait to be encoded, and sorts them by their directories.
 *
 * A record in the spool is a struct head, its key, its value and its headers.  A backlog of several
 * directories is sorted by dealing it out to smaller ones, each for a range of their numbers: seven
 * years of hours take two rounds.
 */
#include "output/backlog.h"

#include <stdlib.h>

enum { WAYS = 256 }; /* each may hold a block of memory */

/* Each part is for a range of directories, and the last one also for all later directories. */
struct krc_backlog_parts {
    int32_t first_directory, directories_each, count;
    struct krc_backlog list[];
};

struct head {
    int64_t offset, timestamp_ms;
    int32_t leader_epoch, header_count;
    int32_t lengths[3]; /* -1: null */
    signed directory : 30;
    unsigned timestamp_type : 2;
};

static int32_t length_of(struct krc_bytes bytes)
{
    return bytes.data != NULL ? (int32_t)bytes.len : -1;
}

int krc_backlog_add(struct krc_backlog *b, const struct krc_slice *slice, int32_t directory,
                    krc_error *error)
{
    if (b->parts != NULL) {
        int32_t part = (directory - b->parts->first_directory) / b->parts->directories_each;
        b = &b->parts->list[part < b->parts->count ? part : b->parts->count - 1];
    }
    bool is_first = krc_spool_length(&b->spool) == 0;
    if (is_first || directory < b->first_directory)
        b->first_directory = directory;
    if (is_first || directory > b->last_directory)
        b->last_directory = directory;
    for (const struct krc_record *r = slice->begin; r < slice->end; r++) {
        struct head head = {r->offset,
                            r->timestamp_ms,
                            r->leader_epoch,
                            r->header_count,
                            {length_of(r->key), length_of(r->value), length_of(r->headers)},
                            directory,
                            slice->timestamp_type};
        KRC_TRY(krc_spool_append(&b->spool, &head, sizeof head, error));
        KRC_TRY(krc_spool_append(&b->spool, r->key.data, r->key.len, error));
        KRC_TRY(krc_spool_append(&b->spool, r->value.data, r->value.len, error));
        KRC_TRY(krc_spool_append(&b->spool, r->headers.data, r->headers.len, error));
    }
    return KRC_OK;
}

/* Returns the size of the record at `at`; 0: it is not complete. */
static size_t parse(const struct krc_buffer *bytes, size_t at, struct head *head,
                    struct krc_record *record)
{
    struct krc_bytes *parts[] = {&record->key, &record->value, &record->headers};
    size_t size = sizeof *head, len = bytes->len - at;
    if (len < size)
        return 0;
    memcpy(head, bytes->data + at, size);
    *record = (struct krc_record){head->offset, head->timestamp_ms, head->leader_epoch,
                                  .header_count = head->header_count};
    for (int i = 0; i < 3 && size <= len; i++) {
        if (head->lengths[i] >= 0)
            *parts[i] = (struct krc_bytes){bytes->data + at + size, (size_t)head->lengths[i]};
        size += parts[i]->len;
    }
    return size <= len ? size : 0;
}

/* Passes the complete records on, and keeps the rest. */
static int pass_complete(struct krc_buffer *bytes, krc_backlog_fn *each, void *arg,
                         krc_error *error)
{
    struct krc_record records[KRC_SLICE_RECORDS];
    struct head first, next;
    size_t at = 0, size;
    while ((size = parse(bytes, at, &first, records)) > 0) {
        size_t n = 0;
        do
            at += size;
        while (++n < KRC_SLICE_RECORDS && (size = parse(bytes, at, &next, &records[n])) > 0 &&
               next.directory == first.directory && next.timestamp_type == first.timestamp_type);
        struct krc_slice slice = {records, records + n,
                                  (enum krc_timestamp_type)first.timestamp_type};
        KRC_TRY(each(arg, &slice, first.directory, error));
    }
    bytes->len -= at;
    if (at > 0)
        memmove(bytes->data, bytes->data + at, bytes->len);
    return KRC_OK;
}

static int drain_unsorted(struct krc_backlog *b, krc_backlog_fn *each, void *arg, krc_error *error)
{
    struct krc_buffer bytes = {0};
    int rc = KRC_OK;
    while (rc >= 0 && (rc = krc_spool_take(&b->spool, &bytes, error)) > 0)
        rc = pass_complete(&bytes, each, arg, error);
    krc_buffer_free(&bytes);
    krc_spool_clear(&b->spool);
    return rc;
}

static int deal(void *backlog, const struct krc_slice *slice, int32_t directory, krc_error *error)
{
    return krc_backlog_add(backlog, slice, directory, error);
}

/* Moves the records of the spool into new parts. */
static int divide(struct krc_backlog *b, int32_t first_directory, int32_t directories_each,
                  int32_t count, krc_error *error)
{
    size_t size = sizeof *b->parts + (size_t)count * sizeof *b->parts->list;
    if ((b->parts = calloc(1, size)) == NULL)
        return krc_fail_nomem(error, size);
    *b->parts = (struct krc_backlog_parts){first_directory, directories_each, count};
    for (int32_t i = 0; i < count; i++)
        b->parts->list[i].spool.scratch = b->spool.scratch;
    return drain_unsorted(b, deal, b, error);
}

int krc_backlog_spread(struct krc_backlog *b, krc_error *error)
{
    return divide(b, 0, 1, WAYS, error);
}

void krc_backlog_clear(struct krc_backlog *b)
{
    for (int32_t i = 0; b->parts != NULL && i < b->parts->count; i++)
        krc_backlog_clear(&b->parts->list[i]);
    free(b->parts);
    b->parts = NULL;
    krc_spool_clear(&b->spool);
}

int krc_backlog_drain(struct krc_backlog *b, krc_backlog_fn *each, void *arg, krc_error *error)
{
    int32_t span = b->last_directory - b->first_directory, directories_each = span / WAYS + 1;
    if (b->parts == NULL && span == 0)
        return drain_unsorted(b, each, arg, error);
    int rc = b->parts != NULL ? KRC_OK
                              : divide(b, b->first_directory, directories_each,
                                       span / directories_each + 1, error);
    for (int32_t i = 0; rc >= 0 && i < b->parts->count; i++)
        rc = krc_backlog_drain(&b->parts->list[i], each, arg, error);
    krc_backlog_clear(b);
    return rc;
}
