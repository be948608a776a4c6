/*
 * An archive with journals as a target.  `prepare` hands each file to its partition's journal, which
 * commits, publishes and recovers it.
 */
#include "output/journal/journals.h"

static int open_target(struct krc_target *target, krc_error *error)
{
    target->scratch = krc_scratch_directory();
    return krc_storage_open(&target->storage, target->path, target->config, error);
}

static int check_empty(const struct krc_target *target, krc_error *error)
{
    int64_t bytes;
    if (!((const struct krc_journals *)target->state)->has_objects)
        return KRC_OK;
    if (target->storage->ops->stat(target->storage, "krc.db", &bytes, error) == 1)
        return krc_fail(error, KRC_E_MISMATCH,
                        "%s is the copy of a replay's directory, which can be read in the bucket, "
                        "but not continued: continue it in a directory, or use an empty prefix",
                        target->path);
    if (krc_storage_has(target->storage, KRC_HAS_PATHS) &&
        target->storage->ops->stat(target->storage, "krc.lock", &bytes, error) == 1)
        return krc_fail(error, KRC_E_MISMATCH,
                        "%s has the files of a replay, but no krc.db: name that replay's --store "
                        "with -X offset.store.file=FILE; if the store is lost, run krc repair",
                        target->path);
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s has objects, but no _krc/settings of a replay: use an empty prefix, or krc "
                    "repair if it is a backup",
                    target->path);
}

static int prepare(const struct krc_target *target, struct krc_file *files, krc_error *error)
{
    struct krc_journals *all = target->state;
    struct krc_journal *journal;
    struct krc_file_id id;
    KRC_TRY(target->storage->ops->stage(files, error));
    for (; files != NULL; files = files->next) {
        krc_parse_file_name(all->site.naming, files->name, &id);
        KRC_TRY(krc_journals_find(all, id.topic, id.partition, &journal, error));
        KRC_TRY(krc_journal_add(journal, files, &id, error));
    }
    return KRC_OK;
}

static int refresh(const struct krc_target *target, krc_error *error)
{
    const struct krc_journals *all = target->state;
    struct krc_newest_commits newest;
    int rc = krc_survey_states(target->storage, all->store, &newest, error);
    krc_newest_commits_free(&newest);
    return rc;
}

const struct krc_target_ops krc_journals_target = {
    .is_shared = true,
    .open = open_target,
    .check_empty = check_empty,
    .prepare = prepare,
    .refresh = refresh,
};
