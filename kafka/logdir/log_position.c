/*
 * Moves a position through the segments, and checks the bytes there.
 */
#include "kafka/logdir/log_position.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/system.h"
#include "kafka/logdir/load.h"
#include "kafka/records/finder.h"

enum { PIECE = 16 << 10 }; /* read size where speed does not matter */

const char *krc_log_position_check(const struct krc_log_position *at)
{
    const struct krc_log *log = at->log;
    bool has_segment = at->segment < log->segment_count;
    if (at->segment > log->segment_count)
        return "the position is in a segment, or after the last one";
    if (at->position < 0 || (at->fd >= 0 && !at->ended && at->position > at->end))
        return "the position is in the segment's file";
    if (at->fd >= 0 && !has_segment)
        return "only a segment's file is open";
    if (has_segment && at->last_offset < log->segments[at->segment].base_offset - 1)
        return "the previous offset is not below the segment";
    return NULL;
}

void krc_log_position_init(struct krc_log_position *at, const struct krc_log *log,
                           bool is_sequential)
{
    *at = (struct krc_log_position){
        .log = log, .fd = -1, .data_end = -1, .is_sequential = is_sequential};
    krc_log_position_move_to_segment(at, 0);
}

void krc_log_position_close(struct krc_log_position *at)
{
    if (at->fd >= 0)
        close(at->fd);
    at->fd = -1;
    at->data_end = -1;
    at->claimed = 0;
}

void krc_log_position_move(struct krc_log_position *at, size_t segment, int64_t position,
                           int64_t last_offset)
{
    if (segment != at->segment)
        krc_log_position_close(at);
    if (position < at->position)
        at->claimed = 0; /* after moving back, the same corrupt batches are counted again */
    at->segment = segment;
    at->position = position;
    at->last_offset = last_offset;
    at->ended = false;
    at->tail[0] = '\0';
}

void krc_log_position_move_to_segment(struct krc_log_position *at, size_t segment)
{
    const struct krc_log *log = at->log;
    int64_t first =
        segment < log->segment_count ? log->segments[segment].base_offset : log->log_start_offset;
    krc_log_position_move(at, segment, 0, first - 1);
}

void krc_log_position_pass(struct krc_log_position *at, const struct krc_batch_header *header)
{
    at->position += header->size;
    at->last_offset = header->last_offset;
}

bool krc_log_position_in_last_segment(const struct krc_log_position *at)
{
    return at->segment + 1 == at->log->segment_count;
}

/* Handles a file that was truncated to `size` since the log was opened. */
static int shrink(struct krc_log_position *at, int64_t size, krc_error *error)
{
    if (krc_log_position_in_last_segment(at)) {
        at->end = size;
        at->data_end = -1;
        return KRC_OK;
    }
    char path[PATH_MAX];
    krc_log_path(at->log, at->segment, ".log", path, sizeof path);
    krc_fail(error, KRC_E_IO, "the segment shrank from %lld bytes to %lld while it was read: %s",
             (long long)at->end, (long long)size, path);
    krc_error_at(error, at->log->place->topic, at->log->place->partition, at->last_offset + 1,
                 size);
    return KRC_E_IO;
}

static int io_error(const struct krc_log_position *at, krc_error *error)
{
    krc_error_at(error, at->log->place->topic, at->log->place->partition, at->last_offset + 1,
                 at->position);
    if (error != NULL)
        /* Even a deleted segment is an I/O error, because it existed when the log was opened. */
        error->code = KRC_E_IO;
    return KRC_E_IO;
}

static int read_error(const struct krc_log_position *at, krc_error *error)
{
    char path[PATH_MAX];
    int number = errno;
    krc_log_path(at->log, at->segment, ".log", path, sizeof path);
    errno = number;
    krc_fail_errno(error, "cannot read %s", path);
    return io_error(at, error);
}

static int open_segment(struct krc_log_position *at, krc_error *error)
{
    if (at->fd >= 0)
        return KRC_OK;
    at->end = at->log->segments[at->segment].size;
    if (at->log->files != NULL)
        return KRC_OK;
    char path[PATH_MAX];
    krc_log_path(at->log, at->segment, ".log", path, sizeof path);
    int64_t size;
    at->fd = krc_open_file(path, &size, error);
    if (at->fd < 0)
        return io_error(at, error);
    if (at->is_sequential)
        krc_advise_sequential(at->fd);
    return size < at->end ? shrink(at, size, error) : KRC_OK;
}

int krc_log_position_advance(struct krc_log_position *at, krc_error *error)
{
    KRC_CHECK(krc_log_position_check(at));
    while (!at->ended && at->segment < at->log->segment_count) {
        KRC_TRY(open_segment(at, error));
        if (at->position < at->end)
            return 1;
        if (krc_log_position_in_last_segment(at))
            break;
        krc_log_position_move_to_segment(at, at->segment + 1);
    }
    at->ended = true;
    return 0;
}

int krc_log_position_read(struct krc_log_position *at, int64_t position, void *to, size_t want,
                          size_t *got, krc_error *error)
{
    *got = 0;
    KRC_TRY(krc_check_interrupt(at->log->place->interrupt, "reading a log", error));
    while (*got < want && position < at->end) {
        size_t n = want - *got;
        if ((int64_t)n > at->end - position)
            n = (size_t)(at->end - position);
        if (at->log->files != NULL)
            return at->log->files->read(at->log->files, at->segment, position, to, *got = n, error);
        ssize_t r = pread(at->fd, (uint8_t *)to + *got, n, position);
        if (r < 0 && errno == EINTR)
            continue;
        if (r < 0)
            return read_error(at, error);
        if (r == 0)
            return shrink(at, position, error);
        *got += (size_t)r;
        position += r;
    }
    return KRC_OK;
}

KRC_COLD int64_t krc_log_position_last_hole(const struct krc_log_position *at, int64_t position)
{
    int64_t hole = position;
    while (hole < at->end) {
        int64_t data = lseek(at->fd, hole, SEEK_DATA);
        if (data >= at->end || (data < 0 && errno == ENXIO))
            return hole;
        hole = data < 0 ? -1 : lseek(at->fd, data, SEEK_HOLE);
        if (hole < 0)
            break;
    }
    return at->end;
}

int krc_log_position_parse(const struct krc_log_position *at, int64_t position,
                           const uint8_t *bytes, size_t len, struct krc_batch_header *header,
                           krc_error *error)
{
    if (!at->log->format_07)
        return krc_batch_parse(bytes, len, header, error);
    uint64_t offset = (uint64_t)at->log->segments[at->segment].base_offset + (uint64_t)position;
    return krc_batch_parse_07(bytes, len, (int64_t)offset, header, error);
}

/* Returns the exclusive upper bound of this segment's offsets: the next segment's base offset, or,
 * for the last segment, the limit of 2^31 offsets that an index can address (0.7 has no such
 * index). */
static int64_t offset_limit(const struct krc_log_position *at)
{
    const struct krc_segment *segment = &at->log->segments[at->segment];
    if (!krc_log_position_in_last_segment(at))
        return segment[1].base_offset;
    int64_t reach = at->log->format_07 ? INT64_MAX : (int64_t)INT32_MAX + 1;
    return segment->base_offset > INT64_MAX - reach ? INT64_MAX : segment->base_offset + reach;
}

bool krc_log_position_in_order(const struct krc_log_position *at,
                               const struct krc_batch_header *header)
{
    return header->base_offset > at->last_offset && header->last_offset < offset_limit(at);
}

bool krc_log_position_fits(const struct krc_log_position *at, int64_t position,
                           const struct krc_batch_header *header)
{
    return header->size <= at->end - position;
}

/* Returns whether the next batch, whose first bytes are `next`, begins at or before this batch's
 * last offset.  Then one of the two has a wrong offset. */
static bool is_contradicted(const struct krc_log_position *at, int64_t position,
                            const struct krc_batch_header *header, const uint8_t *next, size_t len)
{
    struct krc_batch_header following;
    return header->count >= 0 &&
           krc_log_position_parse(at, position + header->size, next, len, &following, NULL) == 1 &&
           following.count >= 0 && following.base_offset <= header->last_offset &&
           following.base_offset > at->last_offset;
}

/* Returns whether the log would end exactly at its high watermark if no offsets were missing before
 * this last batch. */
static bool ends_at_high_watermark(const struct krc_log_position *at,
                                   const struct krc_batch_header *header)
{
    int64_t more = header->last_offset - header->base_offset;
    int64_t mark = at->log->place->high_watermark;
    return header->count >= 0 && krc_log_position_in_last_segment(at) && mark > at->last_offset &&
           mark - at->last_offset - 2 == more;
}

bool krc_log_position_base_offset_wrong(const struct krc_log_position *at,
                                        const struct krc_batch_header *header, const uint8_t *next,
                                        size_t len)
{
    if (header->base_offset == at->last_offset + 1)
        return false;
    return len == 0 ? ends_at_high_watermark(at, header)
                    : is_contradicted(at, at->position, header, next, len);
}

int krc_log_position_check_base_offset(struct krc_log_position *at,
                                       const struct krc_batch_header *header, krc_error *error)
{
    uint8_t next[KRC_BATCH_LOOK];
    size_t got;
    KRC_TRY(krc_log_position_read(at, at->position + header->size, next, sizeof next, &got, error));
    return !krc_log_position_base_offset_wrong(at, header, next, got);
}

int krc_log_position_check_crc(struct krc_log_position *at, int64_t position,
                               const struct krc_batch_header *header, krc_error *error)
{
    uint8_t piece[PIECE];
    size_t got;
    KRC_TRY(krc_log_position_read(at, position, piece, KRC_BATCH_PREFIX, &got, error));
    if (got < KRC_BATCH_PREFIX && header->size >= KRC_BATCH_PREFIX)
        return 0;
    int64_t end = position + header->size;
    position += krc_batch_crc_from(header, piece);
    uint32_t crc = 0;
    while (position < end) {
        size_t n = end - position < PIECE ? (size_t)(end - position) : PIECE;
        KRC_TRY(krc_log_position_read(at, position, piece, n, &got, error));
        if (got < n)
            return 0;
        crc = header->magic == 2 ? krc_crc32c(crc, piece, n) : krc_crc32(crc, piece, n);
        position += (int64_t)n;
    }
    return crc == header->crc;
}

/* Checks a batch that has a correct checksum and follows unreadable bytes.  No earlier batch
 * confirms its base offset, so the next batch must not contradict it. */
static int is_good(struct krc_log_position *at, int64_t position,
                   const struct krc_batch_header *header, krc_error *error)
{
    uint8_t next[KRC_BATCH_LOOK];
    size_t got;
    KRC_TRY(krc_log_position_read(at, position + header->size, next, sizeof next, &got, error));
    return !is_contradicted(at, position, header, next, got);
}

int krc_log_position_good_batch(struct krc_log_position *at, int64_t position,
                                struct krc_batch_header *header, krc_error *error)
{
    uint8_t look[KRC_BATCH_LOOK];
    size_t got;
    if (position < 0 || position >= at->end)
        return 0;
    KRC_TRY(krc_log_position_read(at, position, look, sizeof look, &got, error));
    int rc = krc_log_position_parse(at, position, look, got, header, NULL);
    if (rc != 1)
        return 0;
    if (!krc_log_position_in_order(at, header) || !krc_log_position_fits(at, position, header))
        return 0;
    KRC_TRY(rc = krc_log_position_check_crc(at, position, header, error));
    return rc == 0 ? 0 : is_good(at, position, header, error);
}

/* ---- The search ----------------------------------------------------------------------------- */

static bool may_begin(void *arg, int64_t position, const uint8_t *bytes, size_t len,
                      struct krc_batch_header *header)
{
    const struct krc_log_position *at = arg;
    return krc_log_position_parse(at, position, bytes, len, header, NULL) == 1 &&
           krc_log_position_in_order(at, header) && krc_log_position_fits(at, position, header);
}

static int read_header(struct krc_log_position *at, int64_t position,
                       struct krc_batch_header *header, krc_error *error)
{
    uint8_t look[KRC_BATCH_LOOK];
    size_t got;
    KRC_TRY(krc_log_position_read(at, position, look, sizeof look, &got, error));
    return krc_log_position_parse(at, position, look, got, header, NULL) == 1
               ? KRC_OK
               : krc_log_position_changed(at, error);
}

static int accept(void *arg, int64_t position, int64_t end, krc_error *error)
{
    struct krc_log_position *at = arg;
    struct krc_batch_header header;
    (void)end;
    KRC_TRY(read_header(at, position, &header, error));
    return is_good(at, position, &header, error);
}

static const struct krc_finder_ops search_ops = {.may_begin = may_begin, .accept = accept};

/* Returns the end of the hole at `position`, minus one header, because a batch may begin with
 * zeros. */
static int64_t after_hole(const struct krc_log_position *at, int64_t position)
{
    int64_t data = lseek(at->fd, position, SEEK_DATA);
    if (data < 0 && errno == ENXIO)
        return at->end;
    return data - KRC_BATCH_LOOK > position ? data - KRC_BATCH_LOOK : position;
}

static int search(struct krc_log_position *at, struct krc_finder *s, krc_error *error)
{
    uint8_t piece[PIECE];
    size_t got;
    int rc = 0;
    while (rc == 0 && s->next < at->end) {
        int64_t data = after_hole(at, s->next);
        if (data > s->next) {
            rc = krc_finder_zeros(s, (data < at->end ? data : at->end) - s->next, error);
            continue;
        }
        KRC_TRY(krc_log_position_read(at, s->next, piece, sizeof piece, &got, error));
        bool is_last = s->next + (int64_t)got >= at->end;
        rc = krc_finder_bytes(s, piece, got, is_last, error);
    }
    return rc;
}

KRC_COLD int krc_log_position_find_batch(struct krc_log_position *at, int64_t position,
                                         int64_t *found, struct krc_batch_header *header,
                                         krc_error *error)
{
    struct krc_finder s;
    krc_finder_begin(&s, position, &search_ops, at);
    int rc = search(at, &s, error);
    *found = s.found;
    krc_finder_end(&s);
    if (rc == 1)
        KRC_TRY(read_header(at, *found, header, error));
    return rc;
}

KRC_COLD int krc_log_position_changed(const struct krc_log_position *at, krc_error *error)
{
    char path[PATH_MAX];
    krc_log_path(at->log, at->segment, ".log", path, sizeof path);
    krc_fail(error, KRC_E_IO, "the segment changed while it was read, at byte %lld: %s",
             (long long)at->position, path);
    krc_error_at(error, at->log->place->topic, at->log->place->partition, at->last_offset + 1,
                 at->position);
    return KRC_E_IO;
}
