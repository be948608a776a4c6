/*
 * Publishes the committed files of an archive, for the option `recover`.
 *
 * The archive's own settings count, and not those of the options.
 */
#include "replay/publish.h"

#include <stdio.h>

#include "archive/load.h"
#include "store_tables/snapshot.h"

/* ---- Journals -------------------------------------------------------------------------------- */

struct publisher {
    struct krc_storage *storage;
    struct krc_store *store;
    struct krc_journals *journals;
    struct krc_naming naming;
};

static int take_all_journals(struct krc_replay_run *run, struct publisher *p, krc_error *error)
{
    const char *to = run->options->to;
    char note[KRC_UPGRADE_NOTE_MAX] = "";
    KRC_TRY(krc_storage_open(&p->storage, to, run->config, error));
    KRC_TRY(krc_store_open_in_memory(&p->store, to, error));
    const struct krc_journal_site site = {p->storage, .naming = &p->naming,
                                          .missing_files = run->config->s3_missing_files};
    KRC_TRY(krc_journals_open(&p->journals, &site, p->store, error));
    int found = krc_journals_load_settings(p->journals, error);
    KRC_TRY(found != 0 ? found
                       : krc_fail(error, KRC_E_NOT_FOUND, "%s has no replay to recover", to));
    KRC_TRY(krc_load_naming(p->store, &p->naming, error));
    if (p->naming.pattern == KRC_STEM)
        p->naming.pattern = KRC_STEM_OFFSET;
    KRC_TRY(krc_journals_check_server(p->journals, error));
    KRC_TRY(krc_journals_upgrade(p->journals, note, error));
    if (*note != '\0')
        krc_run_note_kind(run, KRC_KIND_STORE_UPGRADED, "", note);
    return krc_journals_recover(p->journals, error);
}

static int publish_journals(struct krc_replay_run *run, krc_error *error)
{
    struct publisher p = {0};
    int rc = take_all_journals(run, &p, error);
    krc_journals_close(p.journals);
    krc_store_close(p.store);
    krc_storage_close(p.storage);
    return rc < 0 ? rc : 1;
}

/* ---- A directory ----------------------------------------------------------------------------- */

static int publish_staged_files(const struct krc_manifest *m, krc_error *error)
{
    struct krc_lock lock = {.fd = -1};
    char path[sizeof lock.path];
    snprintf(path, sizeof path, "%s/krc.lock", m->storage->location);
    int rc = krc_lock_take(&lock, path, "in", m->storage->location, error);
    for (size_t i = 0; rc == KRC_PUBLISHED && i < m->file_count; i++)
        if (m->files[i].state == KRC_ARCHIVED_STAGED) {
            struct krc_file file = {m->storage, .mode = KRC_FILE_WHOLE};
            stpcpy(file.name, m->files[i].row.name);
            rc = m->storage->ops->publish(&file, error);
        }
    krc_lock_release(&lock, false);
    return rc == KRC_PUBLISHED ? 1 : rc < 0 ? rc : KRC_E_NOT_FOUND;
}

/* The ordinary run says what is wrong with anything but an archive of files. */
static int publish_directory(const struct krc_replay_run *run, krc_error *error)
{
    struct krc_manifest *m;
    int rc = krc_manifest_open(&m, run->options->to, run->config->store_file, run->config, error);
    if (rc < 0)
        return rc == KRC_E_NOT_FOUND ? 0 : rc;
    rc = m->settings.is_shared ? 0 : publish_staged_files(m, error);
    krc_manifest_close(m);
    return rc;
}

int krc_replay_publish(struct krc_replay_run *run, krc_error *error)
{
    if (krc_output_is_shared(&run->kind))
        return publish_journals(run, error);
    bool asks_group = run->options->join && *run->config->bootstrap_servers != '\0' &&
                      *run->config->group_id != '\0';
    return run->kind.target != NULL && !asks_group ? publish_directory(run, error) : 0;
}
