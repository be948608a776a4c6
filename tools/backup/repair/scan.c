/*
 * Rebuilds a segment's manifest row from its bytes.
 *
 * A file is a series of *units*: batches, or frames of batches.  The first unit that is not sound ends it.
 */
#include "backup/repair/scan.h"

#include "archive/frames.h"
#include "kafka/records/codec.h"

enum { SCANNED_AT_ONCE = 4 << 20 };

struct scanning {
    const struct krc_scan_request *request;
    struct krc_codecs *codecs;
    struct krc_buffer window, plain;
    int64_t window_at;
    struct krc_scanned_segment sound, next; /* `next` has the units that may still count */
    krc_error *error;
};

/* Returns so many bytes from where the sound part ends.  0: the file is shorter. */
static int look_ahead(struct scanning *s, int64_t len, const uint8_t **bytes)
{
    const struct krc_scan_request *q = s->request;
    int64_t at = s->next.row.bytes;
    if (len > q->entry->bytes - at || len > KRC_READ_MAX)
        return 0;
    if (at + len > s->window_at + (int64_t)s->window.len) {
        s->window_at = at;
        s->window.len = 0;
        KRC_TRY(q->storage->ops->read_at(q->storage, q->entry->name, at,
                                         (size_t)krc_greatest(len, SCANNED_AT_ONCE), &s->window,
                                         s->error));
    }
    if (at + len > s->window_at + (int64_t)s->window.len)
        return 0;
    *bytes = s->window.data + (at - s->window_at);
    return 1;
}

static bool is_within_bounds(const struct krc_scan_request *q, const struct krc_batch_header *h)
{
    const struct krc_epoch_bound *bound = q->epochs;
    while (bound != NULL && bound->until <= h->last_offset)
        bound = bound->next;
    return h->last_offset < (q->end > 0 ? q->end : INT64_MAX) &&
           (bound == NULL || h->leader_epoch <= bound->epoch);
}

static bool skips_last_point(const struct scanning *s, const struct krc_batch_header *h)
{
    int64_t end = s->request->last_point;
    return s->next.to < end && h->base_offset > s->next.to && h->last_offset >= end;
}

/* A batch has no least time, so the file's stays open.  Returns its size, or 0 if it is not sound. */
static int32_t take_batch(struct scanning *s, const uint8_t *bytes, size_t len)
{
    struct krc_scanned_segment *to = &s->next;
    struct krc_batch_header h;
    if (krc_batch_parse(bytes, len, &h, NULL) != 1 || (size_t)h.size > len ||
        krc_batch_check_crc(bytes, &h, NULL) != KRC_OK || h.last_offset < to->to ||
        !is_within_bounds(s->request, &h) || skips_last_point(s, &h))
        return 0;
    to->to = h.last_offset + 1;
    to->epoch = h.leader_epoch;
    to->markers += h.control;
    if (h.control)
        return h.size;
    to->last_records = h;
    to->row.last_offset = h.last_offset;
    to->row.records = h.count < 0 || to->row.records < 0 ? -1 : to->row.records + h.count;
    to->row.max_time_ms = krc_greatest(to->row.max_time_ms, h.max_timestamp);
    to->row.min_time_ms = to->row.max_time_ms >= 0 ? 0 : -1;
    return h.size;
}

/* These two return 1 and the unit, or 0. */
static int take_plain_unit(struct scanning *s, struct krc_bytes *unit)
{
    enum { LENGTH_AT = 8, PREFIX_BYTES = 12 };
    int rc = look_ahead(s, PREFIX_BYTES, &unit->data);
    if (rc <= 0)
        return rc;
    int64_t size = PREFIX_BYTES + (int64_t)krc_be32(unit->data + LENGTH_AT);
    if ((rc = look_ahead(s, size, &unit->data)) <= 0)
        return rc;
    unit->len = (size_t)size;
    return take_batch(s, unit->data, unit->len) > 0;
}

static int take_framed_unit(struct scanning *s, struct krc_bytes *unit)
{
    struct krc_frame_label label;
    int rc = look_ahead(s, KRC_LABEL_BYTES, &unit->data);
    if (rc <= 0 || !krc_parse_label(unit->data, &label) ||
        label.plain_at != s->next.row.plain_bytes)
        return rc < 0 ? rc : 0;
    if ((rc = look_ahead(s, KRC_LABEL_BYTES + label.bytes, &unit->data)) <= 0)
        return rc;
    unit->len = KRC_LABEL_BYTES + (size_t)label.bytes;
    rc = krc_decompress(s->codecs, KRC_ZSTD, 2,
                        (struct krc_bytes){unit->data + KRC_LABEL_BYTES, (size_t)label.bytes},
                        INT32_MAX, &s->plain, NULL, s->error);
    if (rc < 0)
        return rc == KRC_E_NOMEM ? rc : 0;
    for (size_t at = 0, size; at < s->plain.len; at += size)
        if ((size = (size_t)take_batch(s, s->plain.data + at, s->plain.len - at)) == 0)
            return 0;
    s->next.row.plain_bytes += (int64_t)s->plain.len;
    return 1;
}

static int scan_units(struct scanning *s, struct krc_proof *proof)
{
    struct krc_buffer held = {0}; /* the units after the sound part */
    struct krc_bytes unit;
    int rc;
    while ((rc = s->request->is_compressed ? take_framed_unit(s, &unit)
                                           : take_plain_unit(s, &unit)) == 1 &&
           (rc = krc_buffer_append(&held, unit.data, unit.len, s->error)) >= 0) {
        s->next.row.bytes += (int64_t)unit.len;
        if (s->request->may_end_early && s->next.row.last_offset == s->sound.row.last_offset &&
            s->next.to > s->sound.to + 1)
            continue;
        if ((rc = krc_proof_extend(proof, (struct krc_bytes){held.data, held.len}, s->error)) < 0)
            break;
        held.len = 0;
        s->sound = s->next;
    }
    krc_buffer_free(&held);
    return rc;
}

int krc_scan_segment(struct krc_scanned_segment *found, const struct krc_scan_request *request,
                     krc_error *error)
{
    struct scanning s = {request, krc_codecs_new(), .error = error};
    struct krc_proof proof = KRC_EMPTY_PROOF;
    s.next = s.sound = (struct krc_scanned_segment){
        {.first_offset = request->first_offset, -1, .min_time_ms = -1, .max_time_ms = -1},
        .to = request->first_offset};
    int rc = s.codecs == NULL ? krc_fail_nomem(error, sizeof s) : scan_units(&s, &proof);
    *found = s.sound;
    found->proof = proof;
    found->row.checksum = proof.checksum;
    found->row.marks = proof.marks;
    krc_buffer_free(&s.window);
    krc_buffer_free(&s.plain);
    krc_codecs_free(s.codecs);
    return rc;
}

int krc_scan_bytes(struct krc_scanned_segment *found, struct krc_bytes bytes,
                   struct krc_scan_request request, krc_error *error)
{
    const struct krc_entry entry = {"segment", .bytes = (int64_t)bytes.len};
    *found = (struct krc_scanned_segment){0};
    request.entry = &entry;
    int rc = krc_storage_open_memory(&request.storage, error);
    if (rc >= 0 && (rc = request.storage->ops->put(request.storage, entry.name, bytes, KRC_REPLACE,
                                                   error)) >= 0)
        rc = krc_scan_segment(found, &request, error);
    krc_storage_close(request.storage);
    return rc;
}
