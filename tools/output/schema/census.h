/*
 * Counts the schemas that the keys, or the values, of some records name.
 */
#ifndef KRC_OUTPUT_SCHEMA_CENSUS_H
#define KRC_OUTPUT_SCHEMA_CENSUS_H

#include "base/index.h"
#include "output/decode/decoder.h"

/* The number of records that use each schema.  Zero the struct before use. */
struct krc_census {
    /* The schemas, in the order in which they first occurred. */
    struct krc_schema_count {
        struct krc_writer_schema schema;
        int64_t records;
    } *seen;
    size_t count, last;
    struct krc_index positions;
    /* The range of offsets that krc_census_add_record has seen; set only in the census of keys. */
    int64_t from, to;
};

int krc_census_add(struct krc_census *census, struct krc_schema_count more,
                   krc_error *error) KRC_MUST_USE;
bool krc_census_has(const struct krc_census *census, const struct krc_writer_schema *schema);
const struct krc_writer_schema *
krc_census_most_frequent(const struct krc_census *census); /* or NULL */
int64_t krc_census_records(const struct krc_census *census);

/* In these functions, `both[0]` counts the schemas of keys, and `both[1]` the schemas of values. */
int krc_census_add_record(struct krc_census both[2], struct krc_field_decoder *decoder,
                          const struct krc_topic_partition *place, const struct krc_record *record,
                          krc_error *error) KRC_MUST_USE;
int krc_census_add_all(struct krc_census both[2], const struct krc_census more[2],
                       krc_error *error) KRC_MUST_USE;
void krc_census_clear(struct krc_census both[2]);

#endif
