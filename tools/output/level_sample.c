/*
 * Counts the values that the levels of a new output would have, and notes which of its paths exist.
 */
#include "output/level_sample.h"

#include "base/hash.h"

bool krc_level_sample_has_paths(const struct krc_level_sample *s)
{
    return !s->out->config->checks_filter_paths ||
           s->scalars == krc_partitioning_data_paths(s->out->partitioning);
}

static bool has_too_many(const struct krc_level_sample *s)
{
    return (int64_t)s->values.count > s->out->config->partition_values_max;
}

int krc_level_sample_add(struct krc_level_sample *s, struct krc_field_finder *finder,
                         krc_error *error)
{
    uint64_t hash = 0;
    KRC_EACH_PATH (path, krc_partitioning_data_paths(s->out->partitioning)) {
        struct krc_bytes text = {};
        int state = krc_finder_find(finder, (int)path, error);
        KRC_TRY(state);
        krc_sightings_add(&s->sightings, finder, (int)path);
        if (state == KRC_FIELD_HAS_VALUE &&
            krc_is_container(&krc_finder_field(finder, (int)path)->value)) {
            s->containers |= KRC_PATH_BIT(path);
        } else if (state == KRC_FIELD_HAS_VALUE) {
            s->scalars |= KRC_PATH_BIT(path);
            KRC_TRY(krc_finder_text(finder, (int)path, &text, error));
        }
        hash = krc_hash_mix(hash, krc_hash(text));
    }
    if (s->is_after_first_commit)
        return krc_level_sample_has_paths(s);
    if (krc_index_number(&s->values, hash) == NULL)
        KRC_TRY(krc_index_put_number(&s->values, hash, 1, error));
    return has_too_many(s);
}

int krc_level_sample_check(const struct krc_level_sample *s, krc_error *error)
{
    const struct krc_partitioning *levels = s->out->partitioning;
    uint64_t unseen = krc_never_seen(&s->sightings), nested = s->containers & ~s->scalars;
    if (has_too_many(s))
        return krc_fail(error, KRC_E_INVALID,
                        "the first records have more than %lld values of --partition-by %.200s, "
                        "and each commit would write a file for each: choose a field with fewer "
                        "values, or allow more with -X partition.values.max=N",
                        (long long)s->out->config->partition_values_max, levels->text);
    if (krc_level_sample_has_paths(s) || (unseen | nested) == 0)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "neither the first nor the newest records have %s%.200s of --partition-by: %s; "
                    "if later records differ, add -X record.filter.check.paths=false",
                    unseen != 0 ? "the path " : "a single value in ",
                    levels->paths.list[krc_first_path(unseen != 0 ? unseen : nested)].text,
                    unseen != 0 ? krc_sightings_advice(&s->sightings)
                                : "it is an object or an array, so name one of its members");
}

void krc_level_sample_free(struct krc_level_sample *s)
{
    krc_index_free(&s->values);
}
