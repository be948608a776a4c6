/*
 * Collects the sightings of paths.
 */
#include "output/decode/sightings.h"

void krc_sightings_add(struct krc_sightings *s, const struct krc_field_finder *finder, int path)
{
    enum krc_field_state state = krc_finder_field(finder, path)->state;
    uint64_t bit = KRC_PATH_BIT(path);
    if ((s->present & bit) != 0)
        return;
    if (state >= KRC_FIELD_IS_NULL || (finder->found.reached & bit) != 0)
        s->present |= bit;
    else if (state != KRC_FIELD_IS_UNREACHED && (s->absent & bit) == 0)
        s->absent |= bit;
    if (state == KRC_FIELD_IS_MISSING && !s->has_readable)
        s->has_readable = true;
}

const char *krc_sightings_advice(const struct krc_sightings *s)
{
    return s->has_readable ? "check its spelling; krc read -J -c 1 shows a record"
                           : "krc cannot read the data, so check its type in --decode";
}
