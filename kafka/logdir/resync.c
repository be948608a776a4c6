/* Moves a cursor past unreadable bytes, to the next valid batch. */
#include "kafka/logdir/log_position.h"

#include <limits.h>

/* The header of a corrupt batch. */
struct broken {
    struct krc_batch_header header;
    bool sized;     /* the batch's length is possible at this file position */
    bool plausible; /* both the batch's length and its offsets are possible */
};

static int read_broken(struct krc_log_position *at, struct broken *broken, krc_error *error)
{
    uint8_t look[KRC_BATCH_LOOK];
    size_t got;
    KRC_TRY(krc_log_position_read(at, at->position, look, sizeof look, &got, error));
    int rc = krc_log_position_parse(at, at->position, look, got, &broken->header, NULL);
    broken->sized =
        broken->header.size > 0 && krc_log_position_fits(at, at->position, &broken->header);
    broken->plausible = broken->sized && rc == 1 && krc_log_position_in_order(at, &broken->header);
    if (!broken->plausible)
        return KRC_OK;
    KRC_TRY(rc = krc_log_position_check_base_offset(at, &broken->header, error));
    broken->plausible = rc == 1;
    return KRC_OK;
}

/* Finds the next valid batch.  1: found; 0: none in this segment.  `*one`: exactly one batch is
 * corrupt, because its length leads to that batch or to the end of the file.  A wrong length can
 * also lead to a later valid batch, so unless the offsets continue there, all bytes between are
 * searched. */
static int find_next(struct krc_log_position *at, const struct broken *broken, int64_t *found,
                     bool *one, struct krc_batch_header *next, krc_error *error)
{
    int64_t leads_to = broken->sized ? at->position + broken->header.size : -1;
    int rc = krc_log_position_good_batch(at, leads_to, next, error);
    *found = leads_to;
    *one = rc == 1 && broken->plausible && next->base_offset == broken->header.last_offset + 1;
    if (rc < 0 || *one)
        return rc;
    KRC_TRY(rc = krc_log_position_find_batch(at, at->position + 1, found, next, error));
    *one = leads_to == (rc == 1 ? *found : at->end);
    return rc;
}

/* Limits the total size that a segment's corrupt batches may declare.  A search checksums all bytes
 * that corrupt batches declare.  If many batches declare far too much, that takes quadratic time,
 * so there is a limit.  Logs with normal damage stay far below it. */
static int limit_claims(struct krc_log_position *at, const struct broken *broken, krc_error *error)
{
    enum { TIMES = 16 };
    const struct krc_log_place *place = at->log->place;
    char path[PATH_MAX];
    at->claimed += broken->sized ? broken->header.size : 0;
    if (at->claimed / TIMES <= at->end)
        return KRC_OK;
    krc_log_path(at->log, at->segment, ".log", path, sizeof path);
    krc_fail(error, KRC_E_CORRUPT,
             "cannot read %s-%d after byte %lld of %s: the corrupt batches of this segment declare "
             "%lld bytes, more than %d times its size",
             place->topic, (int)place->partition, (long long)at->position, path,
             (long long)at->claimed, TIMES);
    krc_error_at(error, place->topic, place->partition, at->last_offset + 1, at->position);
    return KRC_E_CORRUPT;
}

/* Returns whether the unreadable bytes may have contained a transaction marker.  A control batch
 * has one offset and is small.  So no marker was lost if only one batch is corrupt, and that batch
 * is large or had several offsets. */
static bool maybe_marker(const struct broken *broken, bool one, bool bounded,
                         const struct krc_damage *damage)
{
    if (!one)
        return true;
    bool many = bounded && broken->plausible && damage->to - damage->from > 1 &&
                broken->header.base_offset == damage->from &&
                broken->header.last_offset + 1 == damage->to;
    return broken->header.size <= KRC_SMALL_BATCH && !many;
}

/* Describes the bytes before `found`, the next valid batch or the end of the file. */
static void describe(const struct krc_log_position *at, const struct broken *broken, bool one,
                     int64_t found, const struct krc_batch_header *next, struct krc_damage *damage)
{
    bool bounded = next != NULL || !krc_log_position_in_last_segment(at);
    int64_t from = at->last_offset + 1;
    int64_t says = broken->plausible ? broken->header.last_offset + 1 : from;
    *damage = (struct krc_damage){.from = from,
                                  .to = says,
                                  .file_position = at->position,
                                  .bytes = found - at->position,
                                  .segment = at->segment};
    /* The header of a compressed magic 0 or 1 message has no base offset. */
    if (next != NULL && next->count >= 0)
        damage->to = next->base_offset;
    else if (next == NULL && bounded)
        damage->to = at->log->segments[at->segment + 1].base_offset;
    damage->skip_to = one && broken->plausible && says <= damage->to ? says : damage->to;
    damage->maybe_marker = maybe_marker(broken, one, bounded, damage);
}

int krc_log_position_resync(struct krc_log_position *at, struct krc_damage *damage,
                            krc_error *error)
{
    struct broken broken = {0};
    struct krc_batch_header next = {0};
    int64_t found = at->position;
    bool one = false;
    int rc = krc_log_position_advance(at, error);
    if (rc < 0)
        return rc;
    if (rc == 0) { /* nothing is corrupt: the log ends here */
        int64_t end = at->last_offset + 1;
        *damage = (struct krc_damage){.from = end,
                                      .to = end,
                                      .skip_to = end,
                                      .file_position = at->position,
                                      .segment = at->segment};
        return KRC_OK;
    }
    KRC_TRY(read_broken(at, &broken, error));
    KRC_TRY(limit_claims(at, &broken, error));
    KRC_TRY(rc = find_next(at, &broken, &found, &one, &next, error));
    describe(at, &broken, one, rc == 1 ? found : at->end, rc == 1 ? &next : NULL, damage);
    if (rc == 1)
        krc_log_position_move(at, at->segment, found, damage->to - 1);
    else if (krc_log_position_in_last_segment(at))
        krc_log_position_move(at, at->segment, at->end, damage->to - 1);
    else
        krc_log_position_move_to_segment(at, at->segment + 1);
    return KRC_OK;
}
