/*
 * Refuses an archive that has files beyond their partition's newest commit.
 *
 * One page of names after the newest file is enough, however old the archive is.  A file elsewhere, as
 * in an earlier directory of --partition-by, shows when a new file gets its name.
 *
 * krc does not delete such files.  If commits were lost, they may be the only copy of their records; and an
 * owner that is suspended before the deletion would later delete its successor's file.
 */
#include "output/journal/uncommitted.h"

#include "store_tables/sinks.h"

enum { PAGE_NAMES = 1000 };

/* What the names of a history have in common. */
static void name_prefix(const struct krc_naming *naming, const struct krc_file_id *id, char *prefix)
{
    krc_format_file_name(naming, id, prefix);
    if (naming->has_levels)
        stpcpy(strchr(prefix, '/') + 1, naming->first_level != NULL ? naming->first_level : "");
    else
        prefix[strlen(prefix) - strlen(naming->extension) - KRC_OFFSET_DIGITS] = '\0';
}

static int judge_page(const struct krc_commit_object *c, const struct krc_naming *naming,
                      const struct krc_stored_sink *at, const struct krc_listing *page,
                      krc_error *error)
{
    const char *first = NULL;
    struct krc_file_id id;
    size_t count = 0;
    for (size_t i = 0; i < page->count; i++)
        if (krc_is_own_name(naming, page->entries[i].name, &id) && id.partition == c->partition &&
            strcmp(id.topic, c->topic) == 0 && krc_file_is_beyond(&id, at) && count++ == 0)
            first = page->entries[i].name;
    if (first == NULL)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_MISMATCH,
        "cannot continue in %s: no commit names the object %s, and krc does not write a file if "
        "another object has that name or the same records; copy or restore the rest of "
        "_krc/, run krc repair on a backup, or move away that object and all later files of %s-%d "
        "(at least %zu)",
        c->storage->location, first, c->topic, (int)c->partition, count);
}

int krc_refuse_uncommitted(const struct krc_commit_object *c, const struct krc_naming *naming,
                           const struct krc_listing *known, krc_error *error)
{
    char prefix[KRC_FILE_NAME_MAX], newest[KRC_FILE_NAME_MAX];
    struct krc_stored_sink at;
    KRC_TRY(krc_commit_newest_file(c, &at, newest, error));
    struct krc_file_id id = krc_file_id_of(c->topic, c->partition, at.history, 0);
    name_prefix(naming, &id, prefix);
    bool is_inside = strncmp(newest, prefix, strlen(prefix)) == 0;
    struct krc_listing page = {KRC_LIST_FILES, prefix, is_inside ? newest : NULL,
                               .enough = PAGE_NAMES};
    if (known != NULL) {
        page = krc_listing_part(known, page);
        return judge_page(c, naming, &at, &page, error);
    }
    int rc = krc_storage_list(c->storage, &page, error);
    if (rc >= 0)
        rc = judge_page(c, naming, &at, &page, error);
    krc_listing_free(&page);
    return rc;
}
