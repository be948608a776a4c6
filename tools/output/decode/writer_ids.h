/*
 * Decides which schema ids the file of avro:FILE fits.
 *
 * Avro data has no names or types, so data of another schema may decode without an error, into the
 * wrong fields.  The file does not contain its id.  Unless the user names the ids, the file stands for
 * one id per topic: that of the first record that it decodes.
 */
#ifndef KRC_OUTPUT_DECODE_WRITER_IDS_H
#define KRC_OUTPUT_DECODE_WRITER_IDS_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/arena.h"
#include "base/index.h"
#include "output/decode/schema_id.h"

/* Each id is a krc_schema_id_number, or -1 if it is not known. */
struct krc_topic_ids {
    int64_t first;
    int64_t former; /* `first` before the schema in the file changed */
};

/* The ids of keys, or of values.  Any thread may use them. */
struct krc_writer_ids {
    int64_t *named;
    size_t named_count;
    /* A hash of the topic and the id that were accepted last, which saves a look-up. */
    _Atomic(uint64_t) last;
    pthread_mutex_t mutex; /* guards the fields below */
    struct krc_index topics;
    struct krc_arena arena;
};

void krc_writer_ids_init(struct krc_writer_ids *ids);
void krc_writer_ids_free(struct krc_writer_ids *ids);

/* Takes the ids from "FILE:ID,ID", and leaves the file's name in `argument`. */
int krc_writer_ids_parse(struct krc_writer_ids *ids, char *argument, krc_error *error) KRC_MUST_USE;

/* Call it before a record is decoded.  KRC_E_CORRUPT: the file is not known to fit its schema. */
int krc_writer_ids_check(struct krc_writer_ids *ids, const char *topic,
                         const struct krc_schema_id *frame, krc_error *error) KRC_MUST_USE;

/* The same after a record was decoded.  Its id becomes the topic's first one, if there is none. */
int krc_writer_ids_accept(struct krc_writer_ids *ids, const char *topic,
                          const struct krc_schema_id *frame, krc_error *error) KRC_MUST_USE;

struct krc_topic_ids krc_writer_ids_of(struct krc_writer_ids *ids, const char *topic);

/* Adds what an earlier run has stored.  Returns 1 if this run has already assumed another first id. */
int krc_writer_ids_restore(struct krc_writer_ids *ids, const char *topic,
                           struct krc_topic_ids stored, krc_error *error) KRC_MUST_USE;

#endif
