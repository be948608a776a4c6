/*
 * Refuses topics whose names differ only in case, on a disk that ignores case.
 *
 * A disk ignores letter case if it finds one of krc's own files by its name in capitals.
 */
#include "output/letter_case.h"

#include <search.h>
#include <strings.h>

#include "base/system.h"
#include "output/stored_topics.h"

static int compare_without_case(const void *a, const void *b)
{
    return strcasecmp(a, b);
}

int krc_spellings_admit(struct krc_topic_spellings *s, const char *topic, krc_error *error)
{
    if (s->location == NULL)
        return KRC_OK;
    char *copy = strdup(topic);
    char *const *known = copy == NULL ? NULL : tsearch(copy, &s->tree, compare_without_case);
    if (known == NULL || *known != copy)
        free(copy);
    if (known == NULL)
        return krc_fail_nomem(error, strlen(topic));
    if (strcmp(*known, topic) == 0)
        return KRC_OK;
    return krc_fail(error, KRC_E_MISMATCH,
                    "topics \"%s\" and \"%s\" would share their files, because the disk of %s "
                    "ignores letter case: write each to a directory of its own",
                    *known, topic, s->location);
}

static int admit_stored_topic(void *spellings, const char *topic, krc_error *error)
{
    return krc_spellings_admit(spellings, topic, error);
}

int krc_disk_ignores_case(const struct krc_output *out, krc_error *error)
{
    struct krc_storage *storage = out->target.storage;
    int64_t bytes;
    if (storage == NULL || !krc_storage_has(storage, KRC_HAS_PATHS))
        return 0;
    const char *own = out->journals != NULL ? "_KRC/SETTINGS" : "KRC.LOCK";
    return storage->ops->stat(storage, own, &bytes, error);
}

int krc_spellings_load(struct krc_topic_spellings *s, const struct krc_output *out,
                       krc_error *error)
{
    int ignores_case = krc_disk_ignores_case(out, error);
    if (ignores_case <= 0)
        return ignores_case;
    s->location = out->target.storage->location;
    return krc_output_each_topic(out, admit_stored_topic, s, error);
}

void krc_spellings_free(struct krc_topic_spellings *s)
{
    krc_tree_free(&s->tree, free);
}
