/*
 * Searches for a batch in one pass, with one running checksum for each kind.
 */
#include "kafka/records/finder.h"

#include <stdlib.h>

/* A position where a batch may begin. */
struct krc_finder_candidate {
    int64_t position;
    int64_t end;
    int64_t from;      /* the position of the first byte that the batch's checksum covers */
    uint32_t before;   /* checksum of all bytes before `from` */
    uint32_t crc;      /* checksum in the batch's header */
    bool has_ended;    /* the search has passed the candidate's end */
    bool is_discarded; /* the candidate lies inside or after a valid batch */
    /* If this candidate is discarded, so are all candidates between this sequence number and its
     * own. */
    uint64_t discarded_after;
};

enum { CRC_32C, CRC_32 };

void krc_finder_begin(struct krc_finder *s, int64_t position, const struct krc_finder_ops *ops,
                      void *arg)
{
    *s = (struct krc_finder){
        .ops = ops, .arg = arg, .next = position, .found = -1, .none_before = position};
    s->sums[CRC_32C].add = krc_crc32c;
    s->sums[CRC_32C].fill = krc_crc32c_powers;
    s->sums[CRC_32].add = krc_crc32;
    s->sums[CRC_32].fill = krc_crc32_powers;
}

void krc_finder_end(struct krc_finder *s)
{
    for (int i = 0; i < KRC_FINDER_SUMS; i++)
        free(s->sums[i].ends);
    free(s->candidates);
}

/* ---- Candidates, in a ring; and heaps of them, by their ends -------------------------------- */

static struct krc_finder_candidate *candidate(const struct krc_finder *s, uint64_t number)
{
    return &s->candidates[number & (s->capacity - 1)];
}

static bool ends_before(const struct krc_finder *s, uint64_t a, uint64_t b)
{
    return candidate(s, a)->end < candidate(s, b)->end;
}

static void push(const struct krc_finder *s, struct krc_finder_sum *sum, uint64_t number)
{
    size_t at = sum->count++;
    for (; at > 0 && ends_before(s, number, sum->ends[(at - 1) / 2]); at = (at - 1) / 2)
        sum->ends[at] = sum->ends[(at - 1) / 2];
    sum->ends[at] = number;
}

/* Removes the candidate that ends first. */
static uint64_t pop(const struct krc_finder *s, struct krc_finder_sum *sum)
{
    uint64_t first = sum->ends[0], last = sum->ends[--sum->count];
    size_t at = 0;
    for (size_t child; (child = 2 * at + 1) < sum->count; at = child) {
        if (child + 1 < sum->count && ends_before(s, sum->ends[child + 1], sum->ends[child]))
            child++;
        if (!ends_before(s, sum->ends[child], last))
            break;
        sum->ends[at] = sum->ends[child];
    }
    sum->ends[at] = last;
    return first;
}

static int too_many(const struct krc_finder *s, krc_error *error)
{
    return krc_fail(error, KRC_E_CORRUPT,
                    "cannot find the next valid batch: %d positions before byte %lld look like the "
                    "start of one",
                    KRC_FINDER_CANDIDATES, (long long)s->next);
}

static int grow(struct krc_finder *s, krc_error *error)
{
    size_t capacity = s->capacity == 0 ? 64 : 2 * s->capacity;
    if (capacity > KRC_FINDER_CANDIDATES)
        return too_many(s, error);
    struct krc_finder_candidate *candidates = malloc(capacity * sizeof *candidates);
    if (candidates == NULL)
        return krc_fail_nomem(error, capacity * sizeof *candidates);
    for (uint64_t i = s->first; i < s->end; i++)
        candidates[i & (capacity - 1)] = *candidate(s, i);
    free(s->candidates);
    s->candidates = candidates;
    s->capacity = capacity;
    return KRC_OK;
}

static int grow_heap(struct krc_finder_sum *sum, krc_error *error)
{
    size_t capacity = sum->capacity == 0 ? 64 : 2 * sum->capacity;
    uint64_t *ends = realloc(sum->ends, capacity * sizeof *ends);
    if (ends == NULL)
        return krc_fail_nomem(error, capacity * sizeof *ends);
    sum->ends = ends;
    sum->capacity = capacity;
    return KRC_OK;
}

/* ---- Checksums ------------------------------------------------------------------------------ */

/* The input: bytes from a position on, or zeros. */
struct input {
    int64_t position;
    const uint8_t *bytes; /* NULL if the input is a run of zeros */
};

static void add(struct krc_finder *s, struct krc_finder_sum *sum, const struct input *at,
                int64_t until)
{
    size_t len = (size_t)(until - sum->position);
    if (at->bytes == NULL) {
        sum->crc = krc_crc_of_zeros(&sum->powers, sum->crc, len);
    } else {
        sum->crc = sum->add(sum->crc, at->bytes + (sum->position - at->position), len);
        s->checksummed += len;
    }
    sum->position = until;
}

/* Discards the candidates after `number`. */
static void discard_after(struct krc_finder *s, uint64_t number)
{
    for (uint64_t i = s->end - 1, before; i > number; i = before) {
        struct krc_finder_candidate *p = candidate(s, i);
        before = p->is_discarded ? p->discarded_after : i - 1;
        s->open -= !p->is_discarded && !p->has_ended;
        p->is_discarded = true;
        p->discarded_after = number;
    }
}

/* Compares a candidate's checksum once the search has reached its end.  Even if `accept` rejects
 * the batch, its bytes are batch content, so no other batch begins inside it. */
static int check_candidate(struct krc_finder *s, struct krc_finder_sum *sum, uint64_t number,
                           krc_error *error)
{
    struct krc_finder_candidate *p = candidate(s, number);
    p->has_ended = true;
    if (p->is_discarded)
        return KRC_OK;
    s->open--;
    if (krc_crc_of_rest(&sum->powers, p->before, sum->crc, (uint64_t)(p->end - p->from)) != p->crc)
        return KRC_OK;
    int rc = s->ops->accept(s->arg, p->position, p->end, error);
    KRC_TRY(rc);
    /* Any batch that was found inside this batch was only record data. */
    s->found = rc == 1 ? p->position : -1;
    s->none_before = p->end;
    discard_after(s, number);
    return KRC_OK;
}

/* Continues a checksum up to `until`, and closes the candidates that end on the way. */
static int sum_up(struct krc_finder *s, struct krc_finder_sum *sum, const struct input *at,
                  int64_t until, krc_error *error)
{
    while (sum->count > 0 && candidate(s, sum->ends[0])->end <= until) {
        uint64_t first = pop(s, sum);
        add(s, sum, at, candidate(s, first)->end);
        KRC_TRY(check_candidate(s, sum, first, error));
    }
    if (sum->count > 0 && until > sum->position)
        add(s, sum, at, until);
    return KRC_OK;
}

static int sum_all_up(struct krc_finder *s, const struct input *at, int64_t until, krc_error *error)
{
    for (int i = 0; i < KRC_FINDER_SUMS; i++)
        KRC_TRY(sum_up(s, &s->sums[i], at, until, error));
    return KRC_OK;
}

/* ---- The search ----------------------------------------------------------------------------- */

static int make_room(struct krc_finder *s, struct krc_finder_sum *sum, krc_error *error)
{
    while (s->first < s->end && candidate(s, s->first)->has_ended)
        s->first++;
    if (s->end - s->first == s->capacity)
        KRC_TRY(grow(s, error));
    if (sum->count == sum->capacity)
        KRC_TRY(grow_heap(sum, error));
    return KRC_OK;
}

/* Adds a candidate at `position`.  First checks the candidates that end earlier: if one of them is
 * a valid batch, this position may be part of it. */
static int add_candidate(struct krc_finder *s, const struct krc_batch_header *header,
                         const struct input *at, int64_t position, krc_error *error)
{
    struct krc_finder_sum *sum = &s->sums[header->magic == 2 ? CRC_32C : CRC_32];
    int64_t from = position + krc_batch_crc_from(header, at->bytes + (position - at->position));
    KRC_TRY(sum_all_up(s, at, position, error));
    KRC_TRY(sum_up(s, sum, at, from, error));
    if (s->found >= 0 || position < s->none_before)
        return KRC_OK;
    if (sum->powers.polynomial == 0)
        sum->fill(&sum->powers);
    if (sum->count == 0) {
        sum->position = from;
        sum->crc = 0;
    }
    KRC_TRY(make_room(s, sum, error));
    *candidate(s, s->end) = (struct krc_finder_candidate){.position = position,
                                                          .end = position + header->size,
                                                          .from = from,
                                                          .before = sum->crc,
                                                          .crc = header->crc};
    push(s, sum, s->end++);
    s->open++;
    return KRC_OK;
}

/* Returns whether a batch was found, and none that begins earlier is possible. */
static bool is_over(const struct krc_finder *s)
{
    return s->found >= 0 && s->open == 0;
}

/* Moves to the next candidate's end, or to `until`. */
static int go_to_end(struct krc_finder *s, const struct input *at, int64_t until, int64_t *position,
                     krc_error *error)
{
    for (int i = 0; i < KRC_FINDER_SUMS; i++) {
        const struct krc_finder_sum *sum = &s->sums[i];
        if (sum->count > 0 && candidate(s, sum->ends[0])->end < until)
            until = candidate(s, sum->ends[0])->end;
    }
    *position = until;
    return sum_all_up(s, at, until, error);
}

/* Checks each position up to `until`.  Once a batch is found, only the ends of earlier candidates
 * matter. */
static int look(struct krc_finder *s, const struct input *at, int64_t end, int64_t until,
                krc_error *error)
{
    struct krc_batch_header header;
    for (int64_t position = at->position; position < until && !is_over(s);) {
        if (s->found >= 0) {
            KRC_TRY(go_to_end(s, at, until, &position, error));
            continue;
        }
        const uint8_t *bytes = at->bytes + (position - at->position);
        if (position >= s->none_before &&
            s->ops->may_begin(s->arg, position, bytes, (size_t)(end - position), &header))
            KRC_TRY(add_candidate(s, &header, at, position, error));
        position++;
    }
    return KRC_OK;
}

static int finish(struct krc_finder *s, const struct input *at, int64_t until, krc_error *error)
{
    KRC_TRY(sum_all_up(s, at, until, error));
    s->next = until;
    return is_over(s);
}

int krc_finder_bytes(struct krc_finder *s, const uint8_t *bytes, size_t len, bool is_last,
                     krc_error *error)
{
    struct input at = {s->next, bytes};
    int64_t end = at.position + (int64_t)len;
    int64_t until = is_last || len < KRC_BATCH_LOOK ? end : end - KRC_BATCH_LOOK + 1;
    KRC_TRY(look(s, &at, end, until, error));
    return is_over(s) ? 1 : finish(s, &at, until, error);
}

int krc_finder_zeros(struct krc_finder *s, int64_t len, krc_error *error)
{
    struct input at = {s->next, NULL};
    return finish(s, &at, s->next + len, error);
}
