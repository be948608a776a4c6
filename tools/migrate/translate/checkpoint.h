/*
 * A checkpoint directory of Spark's Structured Streaming:
 *
 *     offsets/N        where batch N ends; written before it runs.  A version, a line of settings,
 *                      and a line for each source: JSON, or "-" for none.  In v2 those lines
 *                      begin with "NAME:"; in v1 sources are numbered from 0
 *     commits/N        batch N has finished
 *     sources/NAME/0   where a Kafka source began: a zero byte, a version, and JSON; in
 *                      Spark 2.1.0 one byte with its length, and JSON
 *     metadata         the query's id
 *
 * Nothing else has Kafka's offsets.  Spark resumes after the last batch if that is committed.
 * Otherwise it runs the batch again, from the end of the one before.  But the continuous and the
 * real-time trigger drop all batches after the last commit, and there may be several.  A query can
 * change its trigger when it restarts.
 */
#ifndef KRC_MIGRATE_TRANSLATE_CHECKPOINT_H
#define KRC_MIGRATE_TRANSLATE_CHECKPOINT_H

#include "migrate/translate/document.h"

struct krc_spark_checkpoint {
    const char *path;
    /* The numbers of the last planned batch and the last committed batch, or -1 if there is no such
     * batch. */
    int64_t last_batch, last_commit;
    /* The name of a Spark source that has end offsets but no offsets to resume from, or NULL. */
    const char *unstarted;
};

/* Adds the files that have offsets. */
int krc_spark_checkpoint_read(struct krc_spark_checkpoint *checkpoint, struct krc_documents *all,
                              krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_BUSY if a batch was planned or committed since the checkpoint was read. */
int krc_spark_checkpoint_check_idle(const struct krc_spark_checkpoint *checkpoint,
                                    krc_error *error) KRC_MUST_USE;

#endif
