/*
 * Takes over a partition's journal, and appends commits to it.
 *
 * The protocol, which tests/models/spin/bucket.pml checks:
 *
 *     commit       upload; append a commit that names the uploads; publish
 *     publish      check that the commit is the newest; complete the uploads; append a commit that says so
 *     take over    list the uploads; append a copy of the newest commit; publish; abort those listed
 *     amend        if that finds files missing: commit them again with the others; abort only then
 *     carry        append a commit that has its file; check that it is the newest; create the object
 *     fence late   if no upload is listed or unpublished, the first commit takes the place of the copy
 */
#include "output/journal/journal.h"

#include "archive/carried.h"

#include <stdio.h>

#include "base/random.h"
#include "output/journal/uncommitted.h"
#include "util/cleanup.h"

enum { WAITING_FILES_MAX = 256, REPAIRS_MAX = 3 };

/* ---- Publishing ------------------------------------------------------------------------------ */

/* Appends a commit that changes nothing.  All other owners fail from then on. */
static int fence(struct krc_commit_object *newest, krc_error *error)
{
    if (newest->published < newest->number)
        return krc_commit_append(newest, KRC_FILES_UPLOADED, error);
    KRC_TRY(krc_commit_summarise(newest, error));
    return krc_commit_append(newest, KRC_FILES_PUBLISHED, error);
}

/* The commit stays unpublished if files are missing. */
static int publish(struct krc_journal *j, struct krc_missing_files *missing, krc_error *error)
{
    struct krc_commit_object *newest = &j->newest;
    if (newest->content.len > 0) {
        KRC_TRY(krc_carried_publish(newest, error));
        return krc_commit_summarise(newest, error);
    }
    if (newest->published == newest->number)
        return KRC_OK;
    KRC_TRY(krc_commit_require_newest(newest, error));
    KRC_TRY(krc_complete_files(newest, missing, error));
    if (missing->count > 0) {
        /* a later owner may have published them long ago */
        KRC_TRY(krc_missing_mark_damaged(missing, &newest->files, error));
        KRC_TRY(fence(newest, error));
        KRC_TRY(krc_commit_require_newest(newest, error));
        return krc_missing_check(newest, missing, j->site->missing_files, error);
    }
    krc_missing_free(missing);
    KRC_TRY(krc_commit_append(newest, KRC_FILES_PUBLISHED, error));
    return krc_commit_summarise(newest, error);
}

/* ---- Taking over ----------------------------------------------------------------------------- */

/* These uploads were listed before the fence, so none belongs to a later owner. */
static int abort_leftovers(struct krc_journal *j, krc_error *error)
{
    if (j->leftovers.buffer.len > 0)
        KRC_TRY(krc_commit_require_newest(&j->newest, error));
    for (size_t at = 0; at < j->leftovers.buffer.len;) {
        const char *name = (const char *)j->leftovers.buffer.data + at,
                   *id = name + strlen(name) + 1;
        j->site->storage->ops->abandon(j->site->storage, name, id);
        at += strlen(name) + strlen(id) + 2;
    }
    krc_strbuf_free(&j->leftovers);
    return KRC_OK;
}

/* The listing of the archive, which was taken before the journal was first read. */
static const struct krc_listing *overview_of(const struct krc_journal *j)
{
    return j->owners.count <= 1 ? j->site->overview : NULL;
}

/* A fence also lets a prune remove the commit that carries an expired file. */
static int fence_as_new_owner(struct krc_journal *j, krc_error *error)
{
    bool may_wait = j->site->fences_late && j->owners.count == 0 && j->leftovers.buffer.len == 0 &&
                    j->newest.published == j->newest.number;
    if (j->owners.count == 0)
        KRC_TRY(krc_random_seed(&j->owners.first, error));
    uint64_t owner = j->owners.first + j->owners.count++;
    snprintf(j->newest.owner, sizeof j->newest.owner, "%016llx", (unsigned long long)owner);
    j->hold = KRC_JOURNAL_UNFENCED;
    int carried = krc_carried_state(&j->newest, overview_of(j), error);
    KRC_TRY(carried == KRC_CARRIED_DUE ? krc_carried_publish(&j->newest, error) : carried);
    if (may_wait && carried != KRC_CARRIED_EXPIRED)
        return krc_commit_summarise(&j->newest, error);
    KRC_TRY(fence(&j->newest, error));
    j->hold = KRC_JOURNAL_OWNED;
    j->owners.has_owned = true;
    return KRC_OK;
}

static int read_newest_unless_taken(struct krc_journal *j, krc_error *error)
{
    KRC_TRY(krc_commit_read_newest(&j->newest, error));
    if (!j->site->yields || !j->owners.has_owned || j->newest.number == 0 ||
        strtoull(j->newest.owner, NULL, 16) - j->owners.first < j->owners.count)
        return KRC_OK;
    return krc_fail(error, KRC_E_FENCED, "another replay has taken over %s-%d in %s",
                    j->newest.topic, (int)j->newest.partition, j->site->storage->location);
}

static int take_over(void *arg, krc_error *error)
{
    struct krc_journal *j = arg;
    int rc;
    while ((rc = fence_as_new_owner(j, error)) == KRC_E_FENCED)
        KRC_TRY(read_newest_unless_taken(j, error));
    KRC_TRY(rc);
    KRC_TRY(publish(j, &j->missing, error));
    if (j->missing.count == 0) /* a damaged upload is the proof that it was not published */
        KRC_TRY(abort_leftovers(j, error));
    return KRC_OK;
}

static int check_uncommitted(struct krc_journal *j, krc_error *error)
{
    krc_error why;
    int rc = krc_refuse_uncommitted(&j->newest, j->site->naming, overview_of(j), &why);
    if (rc == KRC_E_MISMATCH)
        KRC_TRY(krc_commit_require_newest(&j->newest, error)); /* they may be a later owner's */
    return krc_return(rc, &why, error);
}

/* If the overview is outdated, the fence or the first commit shows that. */
static int read_for_claim(struct krc_journal *j, krc_error *error)
{
    struct krc_object_name directory = krc_commit_name(j->newest.topic, j->newest.partition, 0);
    if (j->site->overview == NULL || j->owners.count > 0)
        return read_newest_unless_taken(j, error);
    const struct krc_listing first = krc_listing_part(
        j->site->overview, (struct krc_listing){.prefix = directory.text, .enough = 1});
    if (first.count == 0)
        return KRC_OK;
    j->newest.number = krc_series_number(directory.text, first.entries->name);
    int64_t listed = j->newest.number;
    KRC_TRY(krc_commit_read(&j->newest, listed, error));
    return listed > 0 && j->newest.number == listed ? KRC_OK : read_newest_unless_taken(j, error);
}

/* The check for uncommitted files can wait for the first commit: if there are any, the log has new records. */
static int read_and_take_over(void *arg, krc_error *error)
{
    struct krc_journal *j = arg;
    KRC_TRY(read_for_claim(j, error));
    KRC_TRY(take_over(j, error));
    if (j->hold == KRC_JOURNAL_OWNED)
        return check_uncommitted(j, error);
    j->hold = KRC_JOURNAL_UNCHECKED;
    return KRC_OK;
}

void krc_journal_claim(struct krc_journal *j, bool seems_empty)
{
    j->is_claimed = true;
    j->confirmed.offset = -1;
    j->errand = (struct krc_errand){seems_empty ? take_over : read_and_take_over, .arg = j};
    krc_pool_submit(j->site->pool, &j->errand);
}

/* ---- Committing ------------------------------------------------------------------------------ */

static struct krc_file file_of(struct krc_storage *storage, const struct krc_uploaded_file *file)
{
    struct krc_file staged = {storage, .mode = KRC_FILE_SHARED, .state = file->state};
    stpcpy(staged.name, file->name);
    return staged;
}

static void free_change(const struct krc_journal *j, struct krc_journal_change *change, bool aborts)
{
    for (struct krc_uploaded_file *file = change->first, *next; file != NULL; file = next) {
        next = file->next;
        struct krc_file staged = file_of(j->site->storage, file);
        staged.storage->ops->end(&staged, aborts);
        krc_strbuf_free(&file->row);
        free(file);
    }
    krc_strbuf_free(&change->state);
    *change = (struct krc_journal_change){0};
}

static int wait_for_uploads(struct krc_commit_object *newest,
                            const struct krc_journal_change *change, struct krc_strbuf *files,
                            krc_error *error)
{
    int rc = KRC_OK;
    krc_error why;
    for (struct krc_uploaded_file *file = change->first;
         file != NULL && newest->storage->ops->send_held != NULL; file = file->next) {
        struct krc_file staged = file_of(newest->storage, file);
        staged.storage->ops->send_held(&staged);
    }
    for (struct krc_uploaded_file *file = change->first; rc >= 0 && file != NULL;
         file = file->next) {
        krc_build_comma(files);
        krc_build(files, "%s", krc_built(&file->row));
        struct krc_file staged = file_of(newest->storage, file);
        rc = staged.storage->ops->receipt(&staged, files, error);
        krc_build(files, "}");
    }
    if (rc != KRC_E_REFUSED)
        return rc < 0 ? rc : krc_strbuf_check(files, error);
    int fenced = krc_commit_require_newest(newest, &why); /* a later owner may have aborted them */
    return fenced < 0 ? krc_return(fenced, &why, error) : rc;
}

/* The writer has read on, so this owner cannot go back to read missing files again. */
static int publish_own(struct krc_journal *j, krc_error *error)
{
    struct krc_missing_files missing = {0};
    int rc = publish(j, &missing, error);
    if (rc >= 0 && missing.count > 0) {
        j->is_repairable = ++j->failed_publications <= REPAIRS_MAX;
        rc = krc_missing_defer(&j->newest, &missing, error);
    } else {
        j->failed_publications = 0;
    }
    krc_missing_free(&missing);
    return rc;
}

/* 1: the next commit carries the change's only file. */
static int try_to_carry(struct krc_journal *j, const struct krc_journal_change *change,
                        krc_error *error)
{
    struct krc_storage *storage = j->site->storage;
    KRC_AUTO(krc_buffer_free) struct krc_buffer content = {0};
    if (change->count != 1 || j->missing.count > 0 || storage->ops->take_held == NULL)
        return 0;
    struct krc_file staged = file_of(storage, change->first);
    int is_held = storage->ops->take_held(&staged, &content, error);
    if (is_held != 1)
        return is_held;
    krc_build(&j->newest.files, "%s", krc_built(&change->first->row));
    KRC_TRY(
        krc_carry(&j->newest, staged.name, (struct krc_bytes){content.data, content.len}, error));
    return 1;
}

/* Gives the next commit its files, and returns their enum krc_files_state. */
static int name_files(struct krc_journal *j, const struct krc_journal_change *change,
                      krc_error *error)
{
    struct krc_strbuf *files = &j->newest.files;
    if (j->hold == KRC_JOURNAL_UNCHECKED)
        KRC_TRY(check_uncommitted(j, error));
    krc_strbuf_free(files);
    int rc = try_to_carry(j, change, error);
    if (rc != 0)
        return rc < 0 ? rc : KRC_FILES_PUBLISHED;
    if (j->missing.count > 0)
        krc_missing_keep_others(&j->missing, files);
    KRC_TRY(wait_for_uploads(&j->newest, change, files, error));
    return files->buffer.len > 0 ? KRC_FILES_UPLOADED : KRC_FILES_PUBLISHED;
}

static int append(struct krc_journal *j, struct krc_journal_change *change, krc_error *error)
{
    int rc = name_files(j, change, error);
    bool may_be_named = false;
    if (rc >= 0) {
        krc_buffer_swap(&j->newest.state.buffer, &change->state.buffer);
        rc = krc_commit_append(&j->newest, (enum krc_files_state)rc, error);
        may_be_named = rc != KRC_E_FENCED;
    }
    free_change(j, change, !may_be_named);
    if (rc == KRC_E_FENCED && j->hold != KRC_JOURNAL_OWNED) {
        j->is_repairable = true; /* the next claim fences at once */
        return KRC_E_IO;
    }
    KRC_TRY(rc);
    j->hold = KRC_JOURNAL_OWNED;
    j->owners.has_owned = true;
    KRC_TRY(abort_leftovers(j, error));
    return publish_own(j, error);
}

static int append_waiting(void *arg, krc_error *error)
{
    struct krc_journal *j = arg;
    pthread_mutex_lock(&j->mutex);
    while (j->waiting.state.buffer.len > 0) {
        struct krc_journal_change change = j->waiting;
        struct krc_journal_mark mark = change.mark;
        j->waiting = (struct krc_journal_change){0};
        pthread_mutex_unlock(&j->mutex);
        KRC_TRY(append(j, &change, error));
        pthread_mutex_lock(&j->mutex);
        j->confirmed = mark;
    }
    j->is_appending = false;
    pthread_mutex_unlock(&j->mutex);
    return KRC_OK;
}

static void add_files(struct krc_journal_change *to, const struct krc_journal_change *from)
{
    if (from->count == 0)
        return;
    *(to->count > 0 ? &to->last->next : &to->first) = from->first;
    to->last = from->last;
    to->count += from->count;
}

int krc_journal_add(struct krc_journal *j, struct krc_file *staged, const struct krc_file_id *id,
                    krc_error *error)
{
    struct krc_uploaded_file *file = malloc(sizeof *file + strlen(staged->name) + 1);
    if (file == NULL)
        return krc_fail_nomem(error, sizeof *file);
    *file = (struct krc_uploaded_file){staged->state,
                                       .key = {j->newest.topic, id->partition, id->history,
                                               .first_offset = id->first_offset,
                                               .plain_bytes = staged->plain_length}};
    if (j->site->naming->has_levels)
        file->key.sorting = j->rewritten != NULL ? j->rewritten->row.sorting : KRC_SORTING_CURRENT;
    stpcpy(file->name, staged->name);
    staged->state = NULL;
    add_files(&j->next, &(struct krc_journal_change){file, file, .count = 1});
    return KRC_OK;
}

int krc_journal_describe(struct krc_uploaded_file *file, const struct krc_stored_file *row,
                         krc_error *error)
{
    struct krc_stored_file whole = *row;
    whole.plain_bytes = file->key.plain_bytes; /* a store has no such columns */
    whole.sorting = file->key.sorting;
    krc_commit_begin_file(&file->row, &whole);
    return krc_strbuf_check(&file->row, error);
}

int krc_journal_commit(struct krc_journal *j, krc_error *error)
{
    KRC_TRY(krc_strbuf_check(&j->next.state, error));
    KRC_TRY(krc_journal_is_idle(j, error));
    pthread_mutex_lock(&j->mutex);
    add_files(&j->waiting, &j->next);
    krc_strbuf_free(&j->waiting.state);
    j->waiting.state = j->next.state;
    j->waiting.mark = j->next.mark;
    j->next = (struct krc_journal_change){0};
    bool was_appending = j->is_appending, is_far_ahead = j->waiting.count > WAITING_FILES_MAX;
    j->is_appending = true;
    pthread_mutex_unlock(&j->mutex);
    if (!was_appending) {
        KRC_TRY(krc_journal_wait(j, error)); /* the last task may be about to return */
        j->errand.run = append_waiting;
        krc_pool_submit(j->site->pool, &j->errand);
    }
    return is_far_ahead ? krc_journal_wait(j, error) : KRC_OK;
}

int krc_journal_wait(struct krc_journal *j, krc_error *error)
{
    return krc_pool_wait(j->site->pool, &j->errand, error);
}

int krc_journal_is_idle(struct krc_journal *j, krc_error *error)
{
    if (!krc_pool_is_done(j->site->pool, &j->errand))
        return 0;
    KRC_TRY(krc_journal_wait(j, error));
    return 1;
}

bool krc_journal_is_repairable(struct krc_journal *j)
{
    return krc_pool_is_done(j->site->pool, &j->errand) && j->is_repairable;
}

void krc_journal_confirmed(struct krc_journal *j, struct krc_journal_mark *mark)
{
    pthread_mutex_lock(&j->mutex);
    if (j->confirmed.offset >= 0)
        *mark = j->confirmed;
    pthread_mutex_unlock(&j->mutex);
}

/* ---- Beginning and end ----------------------------------------------------------------------- */

struct krc_journal *krc_journal_new(const struct krc_journal_site *site, const char *topic,
                                    int32_t partition)
{
    struct krc_journal *j = malloc(sizeof *j);
    if (j != NULL) {
        *j = (struct krc_journal){site, .newest = krc_no_commit(site->storage, topic, partition)};
        j->newest.settings = &site->settings;
        j->newest.version = site->version;
        pthread_mutex_init(&j->mutex, NULL);
    }
    return j;
}

void krc_journal_release(struct krc_journal *j)
{
    krc_pool_end(j->site->pool, &j->errand, NULL);
    free_change(j, &j->waiting, true);
    free_change(j, &j->next, true);
    krc_strbuf_free(&j->leftovers);
    krc_missing_free(&j->missing);
    krc_commit_free(&j->newest);
    j->newest.number = j->newest.published = 0;
    j->is_claimed = j->is_appending = j->is_repairable = false;
}

void krc_journal_free(struct krc_journal *j)
{
    krc_journal_release(j);
    pthread_mutex_destroy(&j->mutex);
    free(j);
}
