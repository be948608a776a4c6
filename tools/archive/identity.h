/*
 * Decides whether a log is the one that an archive has saved.  Callers collect the evidence: topic
 * ids, batches, records or files.  This module only judges it, and does no I/O.
 *
 * If the evidence does not decide, the result is KRC_LOG_UNKNOWN.  What follows from that is the
 * caller's choice; docs/internals/archives.md lists those choices.
 */
#ifndef KRC_ARCHIVE_IDENTITY_H
#define KRC_ARCHIVE_IDENTITY_H

#include "archive/manifest.h"
#include "base/topic_partition.h"

enum krc_identity {
    KRC_LOG_UNKNOWN,
    KRC_LOG_SAME,
    /* The log ends before offsets that the archive has saved. */
    KRC_LOG_TRUNCATED,
    /* The log belongs to another topic with the same name. */
    KRC_LOG_RECREATED,
    /* The log has different records at offsets that the archive has saved. */
    KRC_LOG_REPLACED,
};

static inline bool krc_is_other_log(enum krc_identity identity)
{
    return identity != KRC_LOG_SAME && identity != KRC_LOG_UNKNOWN;
}

/* ---- By topic ids ---------------------------------------------------------------------------- */

/*
 * Compares topic ids.  An id of zero is unknown.  Equal ids do not rule out that the log was
 * truncated or replaced.
 */
enum krc_identity krc_identity_by_ids(const struct krc_uuid *a, const struct krc_uuid *b);

static inline bool krc_is_same_topic(const struct krc_uuid *a, const struct krc_uuid *b)
{
    return krc_identity_by_ids(a, b) == KRC_LOG_SAME;
}

static inline bool krc_is_other_topic(const struct krc_uuid *a, const struct krc_uuid *b)
{
    return krc_identity_by_ids(a, b) == KRC_LOG_RECREATED;
}

static inline bool krc_same_or_unknown(const struct krc_uuid *a, const struct krc_uuid *b)
{
    return !krc_is_other_topic(a, b);
}

/* Whether the ids are equal, for callers that count gaining or losing an id as a change. */
static inline bool krc_same_or_both_unknown(const struct krc_uuid *a, const struct krc_uuid *b)
{
    return krc_uuid_equal(a, b);
}

/* ---- By one batch ---------------------------------------------------------------------------- */

/*
 * Compares a batch with an anchor.  `batch` is what a broker has returned for the anchor's first
 * offset.
 */
enum krc_identity krc_identity_at_anchor(const struct krc_anchor *anchor,
                                         const struct krc_batch_header *batch);

/*
 * Compares a later batch with an anchor.  `batch` is what a broker has returned for an offset after
 * the anchor's last one.
 */
enum krc_identity krc_identity_after_anchor(const struct krc_anchor *anchor,
                                            const struct krc_batch_header *batch);

/* ---- By records ------------------------------------------------------------------------------ */

/* What a comparison of saved records with the log has found, offset by offset. */
struct krc_record_evidence {
    bool is_shorter;       /* the log ends before the saved offsets do */
    bool differs;          /* the log has a record that was not saved at that offset */
    int64_t equal_records; /* how many records are equal in the archive and the log */
    /* How many saved records the log lacks although it has a later record, as after compaction. */
    int64_t removed_records;
    bool lacks_last;          /* the log lacks the last saved record */
    bool is_compacted;        /* the topic is known to be compacted */
    bool has_other_producers; /* equal records have other producer ids, as after a restore */
    bool ends_in_transaction; /* the marker of a saved transaction is not saved yet */
};

enum krc_identity krc_identity_by_records(const struct krc_record_evidence *evidence);

/* ---- By a file that was written again -------------------------------------------------------- */

/* How a second reading of a lost file's offsets compares with the file's row in the manifest. */
struct krc_file_evidence {
    enum {
        KRC_BYTES_UNCHECKED, /* no checksum is saved, or the log has only a part of the offsets */
        KRC_BYTES_EQUAL,
        /* The bytes differ, perhaps only because of another zstd version, the log cleaner or a
         * transaction marker. */
        KRC_BYTES_DIFFER,
        /* The batches differ.  If the records are the same, the topic must have moved to another
         * cluster. */
        KRC_BATCHES_DIFFER,
    } bytes;
    /* The records differ in their number, offsets, timestamps or leader epochs. */
    bool has_other_records;
    /* The result of comparing the last saved batch with the log, unless that batch precedes the
     * file. */
    enum krc_identity anchor;
    bool contains_anchor; /* the last saved batch was in the lost file */
};

enum krc_identity krc_identity_by_file(const struct krc_file_evidence *evidence);

/* ---- Why a history began --------------------------------------------------------------------- */

/* Why a partition's history began.  A manifest stores each of the last four causes as
 * KRC_HISTORY_RECREATED. */
enum krc_beginning {
    KRC_BEGAN_FIRST,
    KRC_BEGAN_BY_TRUNCATION,
    KRC_BEGAN_BY_RECREATION,
    KRC_BEGAN_AS_FULL_COPY, /* the same log is saved again, so offsets keep their meaning */
    KRC_BEGAN_AS_REPAIR,    /* the same topic is saved again after a loss; its records may differ */
    /* The cause cannot be determined, because a topic id is missing. */
    KRC_BEGAN_UNKNOWN,
};

enum krc_beginning krc_beginning_of(const struct krc_manifest_history *history);

#endif
