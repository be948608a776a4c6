/*
 * Notices a dropped field that a record's schema calls by another name than record.drop does.
 *
 * That is refused instead of dropped, because a field of Protobuf may only have reused a number.
 */
#ifndef KRC_OUTPUT_FIELDS_RENAMES_H
#define KRC_OUTPUT_FIELDS_RENAMES_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/index.h"
#include "output/decode/decoder.h"
#include "output/decode/field_path.h"

/* For the keys or the values.  Starts zeroed, except for the members before `passed`. */
struct krc_renames {
    struct krc_field_decoder *decoder;
    enum krc_record_field which;
    const struct krc_paths *paths;
    pthread_mutex_t mutex;
    struct krc_index passed;          /* by the addresses of schemas */
    _Atomic(const void *) recent[17]; /* some of those, which need no lock */
};

void krc_renames_close(struct krc_renames *renames);

/* Compares the schema of a record with the other versions of its subject, once.  KRC_E_MISMATCH: it keeps a
 * field that one of those drops.  Any thread may call it. */
int krc_renames_check(struct krc_renames *renames, const struct krc_topic_partition *place,
                      const struct krc_record *record, const struct krc_writer_schema *schema,
                      krc_error *error) KRC_MUST_USE;

/* Does that check in advance.  It fails only if the registry does, so a later call may succeed. */
int krc_renames_prepare(struct krc_renames *renames, const struct krc_topic_partition *place,
                        const struct krc_record *record, krc_error *error) KRC_MUST_USE;

#endif
