/*
 * Refuses topics whose names differ only in case, on a disk that ignores case.
 *
 * A disk ignores letter case if it finds one of krc's own files by its name in capitals.
 */
#include "output/letter_case.h"

#include <search.h>
#include <strings.h>

#include "base/system.h"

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

struct stored_spellings {
    struct krc_topic_spellings *spellings;
    krc_error *error;
};

static int admit_stored_topic(void *arg, const char *group, const char *topic, int32_t partition,
                              const struct krc_stored *stored)
{
    const struct stored_spellings *walk = arg;
    (void)group, (void)partition, (void)stored;
    return krc_spellings_admit(walk->spellings, topic, walk->error);
}

static int admit_journal_topics(struct krc_topic_spellings *s, struct krc_storage *storage,
                                krc_error *error)
{
    struct krc_listing l = {KRC_LIST_DIRECTORIES, .prefix = KRC_COMMITS};
    struct krc_file_id id;
    int rc = krc_storage_list(storage, &l, error);
    for (size_t i = 0; rc >= 0 && i < l.count; i++) {
        const char *stem = l.entries[i].name + strlen(KRC_COMMITS);
        if (krc_parse_stem(stem, strlen(stem) - 1, &id))
            rc = krc_spellings_admit(s, id.topic, error);
    }
    krc_listing_free(&l);
    return rc;
}

int krc_spellings_load(struct krc_topic_spellings *s, const struct krc_output *out,
                       krc_error *error)
{
    struct krc_storage *storage = out->target.storage;
    int64_t bytes;
    if (storage == NULL || !krc_storage_has(storage, KRC_HAS_PATHS))
        return KRC_OK;
    const char *own = out->journals != NULL ? "_KRC/SETTINGS" : "KRC.LOCK";
    int ignores_case = storage->ops->stat(storage, own, &bytes, error);
    if (ignores_case <= 0)
        return ignores_case;
    s->location = storage->location;
    if (out->journals != NULL)
        return admit_journal_topics(s, storage, error);
    return krc_store_each(out->db, NULL, admit_stored_topic, &(struct stored_spellings){s, error},
                          error);
}

void krc_spellings_free(struct krc_topic_spellings *s)
{
    krc_tree_free(&s->tree, free);
}
