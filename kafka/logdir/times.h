/*
 * Looks a timestamp up in a log as a broker does, so markers and aborted records match, too.
 */
#ifndef KRC_KAFKA_LOGDIR_TIMES_H
#define KRC_KAFKA_LOGDIR_TIMES_H

#include "kafka/logdir/cursor.h"
#include "kafka/records/records.h"

struct krc_log_lookup {
    struct krc_log *log;
    struct krc_reader *reader; /* the lookup changes its position */
    int64_t batch_end;         /* the offset after the log's last batch */
    struct krc_codecs *codecs;
    size_t max_decompressed_bytes;
    bool skip_corrupt;
};

struct krc_log_match {
    /* The matching record's offset, or the start of any lost offsets right before it.  It is -1 if
     * nothing matches. */
    int64_t offset;
    bool begins_batch; /* the record is the first of its batch */
    /* Consumers may not see the record, because it is a control record or part of a transaction. */
    bool may_be_hidden;
};

/* Finds the first record with this timestamp or a later one.  Fails in a log without timestamps. */
int krc_log_look_up_time(const struct krc_log_lookup *lookup, int64_t timestamp_ms,
                         struct krc_log_match *match, krc_error *error) KRC_MUST_USE;

/* Reads the batch with `offset`, or the next one, which has to exist. */
int krc_reader_batch_at(struct krc_reader *reader, int64_t offset, struct krc_log_batch *batch,
                        krc_error *error) KRC_MUST_USE;

#endif
