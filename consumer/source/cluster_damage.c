/* Detects corrupt batches in a fetch response, and finds where reading can continue after them. */
#include <stdio.h>

#include "base/bytes.h"
#include "consumer/source/cluster_source.h"
#include "kafka/records/finder.h"

/* The checksum does not cover the base offset, and a wrong base offset would look like a gap. */
int krc_source_refuse_offsets(const struct krc_cluster_source *s, const char *what, int64_t offset,
                              krc_error *error)
{
    return krc_batch_fail(&s->header, error, KRC_E_CORRUPT, "these offsets are wrong: %s %lld",
                          what, (long long)offset);
}

int64_t krc_source_contradicting_offset(const struct krc_cluster_source *s, int64_t position)
{
    const struct krc_bytes records = s->fetch->completed[0].records;
    const struct krc_batch_header *h = &s->header;
    struct krc_batch_header next;
    if (krc_batch_parse(records.data + h->size, records.len - (size_t)h->size, &next, NULL) != 1 ||
        next.base_offset <= position)
        return -1;
    bool fits = h->base_offset > position ? next.base_offset > h->last_offset
                                          : next.base_offset - 1 <= h->last_offset;
    return fits ? -1 : next.base_offset;
}

void krc_cluster_source_explain(struct krc_source *source, krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    const struct krc_partition_fetch *r = s->fetch;
    krc_error_in(error, "%s-%d, from %s", r->topic->name, (int)r->index, krc_fetch_broker(r));
}

struct broken {
    int32_t size;        /* what the corrupt batch's header says */
    int64_t last_offset; /* where it ends, as far as that is known */
};

/* The search for the next batch after a corrupt one. */
struct rest {
    const struct krc_completed_fetch *completed;
    int64_t position; /* the reader's position at the corrupt batch */
};

static bool may_begin(void *arg, int64_t at, const uint8_t *bytes, size_t len,
                      struct krc_batch_header *header)
{
    const struct rest *rest = arg;
    return krc_batch_parse(bytes, len, header, NULL) == 1 &&
           (uint64_t)header->size <= rest->completed->records.len - (uint64_t)at &&
           header->base_offset > rest->position;
}

static int accept(void *arg, int64_t at, int64_t end, krc_error *error)
{
    (void)arg, (void)at, (void)end, (void)error;
    return 1;
}

static bool is_good_at(const struct rest *rest, size_t at, struct krc_batch_header *header)
{
    const struct krc_bytes *records = &rest->completed->records;
    return at < records->len &&
           may_begin((void *)(uintptr_t)rest, (int64_t)at, records->data + at, records->len - at,
                     header) &&
           krc_batch_check_crc(records->data + at, header, NULL) >= 0;
}

/* Searches for the first valid batch.  Returns 1 if it was found, at byte `*at`. */
static int find_good(struct rest *rest, size_t *at, struct krc_batch_header *header,
                     krc_error *error)
{
    static const struct krc_finder_ops ops = {.may_begin = may_begin, .accept = accept};
    const struct krc_bytes *records = &rest->completed->records;
    struct krc_finder search;
    krc_finder_begin(&search, 1, &ops, rest);
    int rc = krc_finder_bytes(&search, records->data + 1, records->len - 1, true, error);
    *at = rc == 1 ? (size_t)search.found : records->len;
    krc_finder_end(&search);
    return rc == 1 ? krc_batch_parse(records->data + *at, records->len - *at, header, error) : rc;
}

/*
 * Finds where reading can continue after a corrupt batch, `*skip` bytes further on.  `*offset` is
 * the base offset of the next valid batch or, if the corrupt batch's header is plausible, the end
 * of the corrupt batch; -1: unknown.  The length in the header is trusted if a valid batch follows.
 */
static int resync_offset(const struct krc_completed_fetch *completed, struct broken broken,
                         int64_t position, int64_t *offset, size_t *skip, krc_error *error)
{
    struct rest rest = {.completed = completed, .position = position};
    struct krc_batch_header next;
    bool sized = broken.size > 0 && (size_t)broken.size <= completed->records.len;
    bool believable = sized && broken.last_offset >= position;
    bool is_last = sized && (size_t)broken.size == completed->records.len;
    int rc = sized && is_good_at(&rest, (size_t)broken.size, &next);
    *skip = rc == 1 ? (size_t)broken.size : completed->records.len;
    if (rc == 0 && !is_last)
        KRC_TRY(rc = find_good(&rest, skip, &next, error));
    if (rc == 1)
        *offset =
            believable && *skip == (size_t)broken.size && broken.last_offset < next.base_offset
                ? broken.last_offset + 1
                : next.base_offset;
    else
        *offset = believable ? broken.last_offset + 1 : -1;
    return KRC_OK;
}

/*
 * Returns whether corrupt headers have claimed too many bytes in total.  krc computes a checksum
 * over the size that a header claims, and many corrupt headers with large sizes would take
 * quadratic time.  Batches that are only damaged claim no more than the response has.
 */
static bool claim_too_much(struct krc_cluster_source *s,
                           const struct krc_completed_fetch *completed)
{
    enum { TIMES = 16 };
    bool sized = s->header.size > 0 && (size_t)s->header.size <= completed->records.len;
    s->claimed += sized ? (size_t)s->header.size : 0;
    return s->claimed / TIMES > s->completed_len;
}

int krc_source_skip_broken(struct krc_cluster_source *s, int64_t last_offset, int rc,
                           struct krc_item *item, krc_error *error)
{
    const struct krc_completed_fetch *completed = &s->fetch->completed[0];
    size_t skip;
    int64_t to;
    krc_cluster_source_explain(&s->base, error);
    if (rc != KRC_E_CORRUPT || !s->base.config->skip_corrupt)
        return rc;
    if (claim_too_much(s, completed))
        return krc_fail(
            error, rc,
            "%s-%d cannot be read beyond offset %lld: the corrupt batches in one response from %s "
            "declare a total length of %zu bytes, many times the size of the response",
            s->fetch->topic->name, (int)s->fetch->index, (long long)item->from,
            krc_fetch_broker(s->fetch), s->claimed);
    snprintf(item->why, sizeof item->why, "%.500s", error->message);
    KRC_TRY(resync_offset(completed, (struct broken){s->header.size, last_offset}, item->from, &to,
                          &skip, error));
    if (to < 0)
        return rc;
    krc_set_passed(item, krc_least(to, s->end), KRC_SKIPPED);
    s->fates.gap_end = to;
    krc_source_pass_bytes(s, skip);
    return KRC_ANSWERED;
}
