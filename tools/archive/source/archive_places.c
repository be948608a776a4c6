/*
 * Lists the partitions of archives for a consumer.  A program links this code by calling
 * krc_use_archives.
 */
#include <krc-bindings.h>

#include "archive/reading/unproven.h"
#include "archive/reading/view.h"
#include "archive/source/archive_source.h"
#include "base/vec.h"
#include "consumer/source/places.h"

static int add_archived_place(struct krc_log_places *places, const struct krc_log_place *place,
                              krc_error *error)
{
    KRC_TRY(KRC_GROW(places->list, places->count, error));
    struct krc_log_place *copy = &places->list[places->count++];
    *copy = *place;
    copy->topic = strdup(place->topic);
    copy->folder = strdup(place->folder);
    return copy->topic != NULL && copy->folder != NULL ? KRC_OK
                                                       : krc_fail_nomem(error, sizeof *copy);
}

/* Unless a history is chosen, an offset means the same record until its history has expired. */
static int add_archived_places(struct krc_log_places *places, int64_t history, krc_error *error)
{
    bool is_found = history <= 1;
    for (size_t i = 0; i < places->archives->count; i++) {
        struct krc_archived_partition *p = &places->archives->partitions[i];
        p->is_default_history = history == 0 && !p->history->is_named;
        is_found |= p->history->number == history;
        if (!p->is_of_other_topic)
            KRC_TRY(add_archived_place(places, &p->place, error));
    }
    if (!is_found)
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "archive.history=%d: no partition has that history; krc files lists the "
                        "histories of an archive",
                        (int)history);
    return krc_log_places_sort(places, error);
}

static int open_all_places(struct krc_log_places *places, const krc_config *config,
                           krc_error *error)
{
    const struct krc_history_choice choice = {
        .number = config->archive_history > 0 ? (int32_t)config->archive_history : 1,
        .mixes_topics = config->archive_history == 0,
        .follows_log = config->archive_history == 0};
    struct krc_manifest_scope scope = config->archive_start_ms >= 0 ? KRC_ALL_FILES : KRC_NO_FILES;
    struct krc_archives *archives;
    scope.from_ms = config->archive_start_ms;
    scope.selects = config->archived.selects;
    scope.selection = config->archived.selection;
    scope.omits_topics = scope.selects != NULL;
    scope.defers_damage = true;
    scope.has_outline = !scope.omits_topics;
    KRC_TRY(krc_archives_open(&archives, (const char *const *)config->log_dirs,
                              config->log_dir_count, config, &scope, error));
    int rc = krc_archives_adopt_partitions(archives, error);
    if (rc >= 0)
        rc = krc_places_open_directories(places, archives->others, archives->other_count, config,
                                         error);
    if (rc == KRC_E_NOT_FOUND)
        krc_archives_explain_others(archives, error);
    if (rc >= 0)
        rc = krc_find_unproven_places(places, error);
    if (rc >= 0)
        rc = krc_archive_view_open(&places->archives, archives, &choice, error);
    if (places->archives == NULL)
        krc_archives_close(archives);
    return rc < 0 ? rc : add_archived_places(places, config->archive_history, error);
}

static void close_view_and_archives(struct krc_archive_view *view)
{
    struct krc_archives *archives = view->archives;
    krc_archive_view_close(view);
    krc_archives_close(archives);
}

/* libkrc.so always has this file.  From libkrc.a, the linker takes it for one of the calls below, or for
 * this name, which krc.pc asks for, unless the program defines it (KRC_WITHOUT_ARCHIVES). */
char krc_default_archives = 1;

__attribute__((constructor)) static void announce_archives(void)
{
    static const struct krc_archive_ops table = {open_all_places, close_view_and_archives,
                                                 krc_archive_source_new, krc_archive_source_expect,
                                                 krc_archive_answer};
    krc_linked_archives = &table;
}

void krc_use_archives(void)
{
    if (krc_linked_archives == NULL) /* called by another constructor */
        announce_archives();
}

static int require_files(const struct krc_manifest *m, const char *const *topics, size_t count,
                         krc_error *error)
{
    for (size_t i = 0; i < m->file_count; i++) {
        const struct krc_manifest_file *file = &m->files[i];
        size_t at = 0;
        while (at < count && strcmp(topics[at], file->row.topic) != 0)
            at++;
        if (file->is_selected && krc_file_lack(file) != NULL && (at < count || count == 0))
            return krc_fail(error, KRC_E_INCOMPLETE,
                            "%s was committed, but %s (krc files lists all)", file->path,
                            krc_file_lack(file));
    }
    return KRC_OK;
}

int krc_check_archives(const krc_config *config, const char *const *topics, size_t count,
                       krc_error *error)
{
    struct krc_archives *archives;
    krc_error why = {0};
    int rc = krc_archives_open(&archives, (const char *const *)config->log_dirs,
                               config->log_dir_count, config, &KRC_ALL_FILES, &why);
    for (size_t i = 0; rc >= 0 && i < archives->count; i++)
        rc = require_files(archives->manifests[i], topics, count, &why);
    krc_archives_close(archives);
    return krc_return(rc, &why, error);
}
