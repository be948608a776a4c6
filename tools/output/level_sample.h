/*
 * Judges the fields of partition.by by some records, before a new output remembers them.
 */
#ifndef KRC_OUTPUT_LEVEL_SAMPLE_H
#define KRC_OUTPUT_LEVEL_SAMPLE_H

#include "base/index.h"
#include "output/decode/sightings.h"
#include "output/output.h"

/* Set `out`, and zero the rest. */
struct krc_level_sample {
    const struct krc_output *out;
    /* The first commit has ended, so further records only have to show the paths. */
    bool is_after_first_commit;
    struct krc_sightings sightings;
    uint64_t scalars, containers; /* the paths that have had such a value */
    struct krc_index values;      /* the hashes of their combinations */
};

/* Adds the record of a finder for the partitioning's paths.  Returns 1 if no other record matters. */
int krc_level_sample_add(struct krc_level_sample *sample, struct krc_field_finder *finder,
                         krc_error *error) KRC_MUST_USE;

/* Whether each path has had a value that can name a directory, or need not have one. */
bool krc_level_sample_has_paths(const struct krc_level_sample *sample);

/* Fails with KRC_E_INVALID for too many values, or for a path that leads nowhere. */
int krc_level_sample_check(const struct krc_level_sample *sample, krc_error *error) KRC_MUST_USE;

void krc_level_sample_free(struct krc_level_sample *sample);

#endif
