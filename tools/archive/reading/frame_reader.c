/*
 * Reads the decompressed bytes of compressed segments.  A file is decompressed from the last
 * known frame before the wanted byte.
 */
#include "archive/reading/frame_reader.h"

#include "archive/frames.h"
#include "base/vec.h"
#include "kafka/records/codec_ids.h"

enum { SMALL_BATCHES_MAX = 1 << 20 }; /* bytes that a frame may have before its last batch */

static const struct krc_manifest_file *framed_file(const struct krc_frame_reader *r)
{
    return r->source->fetcher.extents.list[r->file].file;
}

/* 0: the file ends before. */
static int read_packed(struct krc_frame_reader *r, int64_t at, int64_t len, krc_error *error)
{
    if (len > krc_readable_bytes(framed_file(r)) - at)
        return 0;
    KRC_TRY(krc_buffer_reserve(&r->packed, (size_t)len + 1, error));
    r->packed.len = (size_t)len;
    KRC_TRY(krc_checked_read(r->source, r->file, at, r->packed.data, r->packed.len, error));
    return 1;
}

/* Moves the place to the next label.  0: there is no sound frame. */
static int decompress_frame(struct krc_frame_reader *r, struct krc_frame_place *place,
                            struct krc_buffer *plain, krc_error *error)
{
    struct krc_frame_label label;
    int64_t left = framed_file(r)->row.plain_bytes - place->plain_at;
    int64_t limit = krc_least(left, krc_least(r->batch_max + SMALL_BATCHES_MAX, INT32_MAX));
    int rc = read_packed(r, place->at, KRC_LABEL_BYTES, error);
    if (rc <= 0 || !krc_parse_label(r->packed.data, &label) || label.plain_at != place->plain_at)
        return rc < 0 ? rc : 0;
    if ((rc = read_packed(r, place->at + KRC_LABEL_BYTES, label.bytes, error)) <= 0)
        return rc;
    rc = krc_decompress(r->codecs, KRC_ZSTD, 2, (struct krc_bytes){r->packed.data, r->packed.len},
                        (size_t)limit, plain, NULL, error);
    if (rc == KRC_E_TOO_LARGE && limit < left)
        return krc_fail(error, rc,
                        "a batch is too large; raise receive.message.max.bytes (%lld) to read it: "
                        "byte %lld of %s",
                        (long long)r->batch_max, (long long)place->at, framed_file(r)->path);
    if (rc < 0 || plain->len == 0)
        return rc == KRC_E_NOMEM ? rc : 0;
    place->at += KRC_LABEL_BYTES + label.bytes;
    place->plain_at += (int64_t)plain->len;
    return 1;
}

/* Moves the place to a later label, or else to the file's end. */
static int find_next_label(struct krc_frame_reader *r, struct krc_frame_place *place,
                           krc_error *error)
{
    enum { STEP = 64 << 10 };
    const struct krc_manifest_file *file = framed_file(r);
    int64_t end = krc_readable_bytes(file);
    struct krc_frame_label label;
    for (int64_t at = place->at + 1; at + KRC_LABEL_BYTES <= end; at += STEP) {
        KRC_TRY(read_packed(r, at, krc_least(STEP + KRC_LABEL_BYTES - 1, end - at), error));
        for (size_t i = 0; i + KRC_LABEL_BYTES <= r->packed.len; i++)
            if (krc_parse_label(r->packed.data + i, &label) && label.plain_at > place->plain_at &&
                label.plain_at < file->row.plain_bytes) {
                *place = (struct krc_frame_place){at + (int64_t)i, label.plain_at};
                return KRC_OK;
            }
    }
    *place = (struct krc_frame_place){end, file->row.plain_bytes};
    return KRC_OK;
}

static int pass_damaged_frame(struct krc_frame_reader *r, struct krc_frame_place *place,
                              krc_error *error)
{
    const struct krc_manifest_file *file = framed_file(r);
    if (r->source->tolerates_damage || file->state == KRC_ARCHIVED_SHORT)
        return find_next_label(r, place, error);
    krc_fail(error, KRC_E_CORRUPT,
             "%s is corrupt: it has no valid frame at byte %lld; replace it with an intact copy",
             file->path, (long long)place->at);
    krc_error_at(error, file->row.topic, file->row.partition, -1, place->at);
    return KRC_E_CORRUPT;
}

static size_t last_place_before(const struct krc_frame_reader *r, int64_t at)
{
    size_t index = r->count - 1;
    while (r->places[index].plain_at > at)
        index--;
    return index;
}

struct krc_frame_place krc_frame_reader_place_of(const struct krc_frame_reader *r, int64_t at)
{
    return r->places[last_place_before(r, at)];
}

/* Loads the frame that has this byte, or else the next one on the way to it. */
static int load_frame_toward(struct krc_frame_reader *r, int64_t at, krc_error *error)
{
    struct krc_plain_frame *frame = &r->frames[0];
    const struct krc_plain_frame older = r->frames[1];
    size_t index = last_place_before(r, at);
    struct krc_frame_place next = r->places[index];
    r->frames[1] = *frame;
    *frame = (struct krc_plain_frame){.bytes = older.bytes};
    int is_sound = decompress_frame(r, &next, &frame->bytes, error);
    KRC_TRY(is_sound);
    if (!is_sound) {
        frame->bytes.len = 0;
        KRC_TRY(pass_damaged_frame(r, &next, error));
    }
    r->count = index + 1;
    KRC_TRY(KRC_GROW(r->places, r->count, error));
    r->places[r->count++] = next;
    frame->from = r->places[index].plain_at;
    frame->to = next.plain_at;
    return KRC_OK;
}

static int enter_framed_file(struct krc_frame_reader *r, size_t file, krc_error *error)
{
    if (r->count > 0 && r->file == file)
        return KRC_OK;
    if (r->codecs == NULL && (r->codecs = krc_codecs_new()) == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for decompression");
    r->file = file;
    r->count = 0;
    r->frames[0].to = r->frames[1].to = 0;
    KRC_TRY(KRC_GROW(r->places, r->count, error));
    r->places[r->count++] = (struct krc_frame_place){0, 0};
    return KRC_OK;
}

int krc_frame_reader_learn(struct krc_frame_reader *r, size_t file, struct krc_frame_place place,
                           krc_error *error)
{
    KRC_TRY(enter_framed_file(r, file, error));
    if (place.at <= r->places[r->count - 1].at)
        return KRC_OK;
    KRC_TRY(KRC_GROW(r->places, r->count, error));
    r->places[r->count++] = place;
    return KRC_OK;
}

/* NULL: neither has the byte. */
static const struct krc_plain_frame *loaded_frame(const struct krc_frame_reader *r, int64_t at)
{
    for (const struct krc_plain_frame *f = r->frames; f < r->frames + 2; f++)
        if (f->from <= at && at < f->to)
            return f;
    return NULL;
}

int krc_frame_reader_read(struct krc_frame_reader *r, size_t file, int64_t at, void *to, size_t len,
                          krc_error *error)
{
    KRC_TRY(enter_framed_file(r, file, error));
    for (uint8_t *out = to, *end = out + len; out < end;) {
        const struct krc_plain_frame *f;
        while ((f = loaded_frame(r, at)) == NULL)
            KRC_TRY(load_frame_toward(r, at, error));
        size_t some = (size_t)krc_least(f->to - at, end - out);
        if (f->bytes.len > 0)
            memcpy(out, f->bytes.data + (at - f->from), some);
        else
            memset(out, 0, some);
        out += some;
        at += (int64_t)some;
    }
    return KRC_OK;
}

void krc_frame_reader_close(struct krc_frame_reader *r)
{
    krc_codecs_free(r->codecs);
    krc_buffer_free(&r->packed);
    krc_buffer_free(&r->frames[0].bytes);
    krc_buffer_free(&r->frames[1].bytes);
    free(r->places);
}
