/*
 * An archive with journals as a target.  `prepare` hands each file to its partition's journal, which
 * commits, publishes and recovers it.
 */
#include <stdio.h>

#include "base/bytes.h"
#include "output/journal/journals.h"

static int open_target(struct krc_target *target, krc_error *error)
{
    target->scratch = krc_scratch_directory();
    return krc_storage_open(&target->storage, target->path, target->config, error);
}

static bool may_write_to(const krc_replay_options *o, struct krc_bytes directory)
{
    for (size_t i = 0; i < o->partition_count; i++)
        if (krc_bytes_are(directory, o->partitions[i].topic))
            return true;
    for (size_t i = 0; i < o->topic_count; i++)
        if (o->topics[i][0] == '^' || krc_bytes_are(directory, o->topics[i]))
            return true;
    return false;
}

/* Returns 1 if some object may be a replay's.  In the directories of this run's topics, such an object may
 * follow any number of others.  Elsewhere, one page is enough. */
static int find_object_of_a_replay(const struct krc_target *target, char name[KRC_FILE_NAME_MAX],
                                   krc_error *error)
{
    enum { PAGE_NAMES = 1000 };
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf after = {};
    for (;;) {
        KRC_AUTO(krc_listing_free)
        struct krc_listing page = {KRC_LIST_FILES, "", (const char *)after.buffer.data,
                                   .enough = PAGE_NAMES};
        KRC_TRY(krc_storage_list(target->storage, &page, error));
        for (size_t i = 0; i < page.count; i++)
            if (krc_is_name_of_a_replay(page.entries[i].name) &&
                !krc_is_system_name(page.entries[i].name))
                return snprintf(name, KRC_FILE_NAME_MAX, "%s", page.entries[i].name) > 0;
        if (page.count < PAGE_NAMES)
            return 0;
        const char *last = page.entries[page.count - 1].name;
        const struct krc_bytes top = {(const uint8_t *)last, strcspn(last, "/")};
        krc_strbuf_free(&after);
        if (last[top.len] == '\0' || may_write_to(target->options, top))
            krc_build(&after, "%s", last);
        else
            krc_build(&after, "%.*s%c", (int)top.len, last, '/' + 1);
        KRC_TRY(krc_strbuf_check(&after, error));
    }
}

/* A replay that has begun meanwhile has created its settings first, and this run will compare them. */
static int check_empty(const struct krc_target *target, krc_error *error)
{
    int64_t bytes;
    if (!((const struct krc_journals *)target->state)->has_objects)
        return KRC_OK;
    char name[KRC_FILE_NAME_MAX] = "objects";
    if (target->admits_others) {
        int rc = find_object_of_a_replay(target, name, error);
        if (rc <= 0 || (rc = target->storage->ops->stat(target->storage, KRC_SETTINGS_OBJECT,
                                                        &bytes, error)) != 0)
            return rc < 0 ? rc : KRC_OK;
    }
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
                    "%s has %.300s, but no _krc/settings of a replay: use an empty prefix, or krc "
                    "repair if it is a backup",
                    target->path, name);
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
