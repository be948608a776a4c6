/*
 * Keeps a replay from destroying data in its directory that its store does not know.
 *
 * A lock note that is not up to date proves less, but nothing wrong.  So it is flushed only at the
 * start of a run and after a failure, and only at the start is a failure to write an error.
 */
#include "output/file_guard.h"

#include <stdio.h>

#include "archive/proof.h"
#include "archive/surplus.h"
#include "base/bytes.h"
#include "consumer/config/config.h"
#include "output/policy.h"
#include "output/targets/aside.h"
#include "store_tables/files.h"
#include "store_tables/losses.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

struct krc_file_guard {
    const struct krc_target *target;
    struct krc_store *db;
    struct krc_lock_note lock_note;
    bool was_killed; /* the store had a write-ahead log */
    bool has_news;
};

static int write_lock_note(const struct krc_file_guard *c, bool flushes, krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    krc_lock_note_print(&c->lock_note, &text);
    KRC_TRY(krc_strbuf_check(&text, error));
    return krc_lock_write(c->target->lock, krc_built(&text), flushes, error);
}

void krc_file_guard_note_commit(struct krc_file_guard *c, const struct krc_topic_partition *place,
                                const struct krc_stored_sink *at)
{
    if (c == NULL || at->file_offset < 0)
        return;
    c->lock_note.newest =
        krc_file_id_of(place->topic, place->partition, at->history, at->file_offset);
    c->lock_note.length = at->length;
    c->has_news = true;
}

void krc_file_guard_write(struct krc_file_guard *c)
{
    if (c == NULL || !c->has_news)
        return;
    c->has_news = false;
    (void)write_lock_note(c, false, NULL);
}

void krc_file_guard_note_failure(struct krc_file_guard *c)
{
    if (c != NULL)
        (void)write_lock_note(c, true, NULL);
}

/* ---- The store ------------------------------------------------------------------------------- */

/* "": the store is the directory's own, or a line cannot hold its path. */
static void locate_store(const struct krc_file_guard *c, struct krc_lock_note *w)
{
    if (!c->target->is_store_named || realpath(c->target->store, w->store) == NULL ||
        realpath(c->target->path, w->directory) == NULL || strchr(w->store, '\n') != NULL ||
        strchr(w->directory, '\n') != NULL)
        *w->store = '\0';
}

int krc_file_guard_check_store(struct krc_file_guard *c, krc_error *error)
{
    struct krc_lock_note *then = &c->lock_note, now;
    struct krc_store *main_file;
    int rc = krc_lock_note_bypass_log(then, c->db, &main_file, error);
    krc_store_close(main_file);
    KRC_TRY(rc);
    if (rc == 1)
        return krc_fail(error, KRC_E_STORE,
                        "%s-wal is left from an earlier copy, and hides commits of the store: "
                        "remove it, and the file that ends with -shm",
                        c->target->store);
    locate_store(c, &now);
    if (strcmp(now.store, then->store) == 0 ||
        (rc = krc_lock_note_is_ahead(then, c->db, error)) <= 0)
        return rc;
    return krc_fail(
        error, KRC_E_MISMATCH,
        "%s lacks the last commit to %s, whose replay used %s as its store: check --store",
        c->target->store, c->target->path, *then->store != '\0' ? then->store : "its krc.db");
}

int krc_file_guard_open(struct krc_file_guard **guard, const struct krc_target *target,
                        struct krc_store *db, bool had_log, krc_error *error)
{
    struct krc_file_guard *c = *guard = calloc(1, sizeof *c);
    if (c == NULL)
        return krc_fail_nomem(error, sizeof *c);
    c->target = target;
    c->db = db;
    c->was_killed = had_log;
    return krc_lock_note_read(&c->lock_note, target->storage, error);
}

/* ---- Setting aside --------------------------------------------------------------------------- */

struct inspection {
    struct krc_file_guard *c;
    struct krc_listing listing;
    struct krc_surplus_search search;
};

static int inspect(struct inspection *in, struct krc_file_guard *c, krc_error *error)
{
    *in = (struct inspection){
        c, {KRC_LIST_FILES, .prefix = ""}, {c->target->storage, .listing = &in->listing}};
    KRC_TRY(krc_storage_list(c->target->storage, &in->listing, error));
    KRC_TRY(krc_surplus_read_evidence(&in->search, error));
    return krc_surplus_find(&in->search, c->db, error);
}

static int end_inspection(struct inspection *in, int rc)
{
    krc_surplus_free(&in->search);
    krc_listing_free(&in->listing);
    return rc;
}

struct found_row {
    char name[KRC_FILE_NAME_MAX];
    struct krc_checksum checksum;
    int64_t last_offset;
};

static int take_found_row(void *arg, const struct krc_stored_file *file, krc_error *error)
{
    struct found_row *row = arg;
    (void)error;
    snprintf(row->name, sizeof row->name, "%s", file->name);
    row->checksum = file->checksum;
    row->last_offset = file->last_offset;
    return 1;
}

static int find_row(const struct krc_file_guard *c, const struct krc_file_id *id,
                    struct found_row *row, krc_error *error)
{
    const struct krc_stored_file key = {id->topic, id->partition, id->history,
                                        .first_offset = id->first_offset};
    *row = (struct found_row){.name = ""};
    return krc_store_find_file(c->db, &key, take_found_row, row, error);
}

/* Bytes that are no records may be the middle of one, in a file that is not the store's. */
static int must_keep(const struct inspection *in, const struct krc_surplus *x, krc_error *error)
{
    const struct krc_file_guard *c = in->c;
    struct found_row row;
    if (in->search.is_store_behind) /* records may follow a damaged start */
        return 1;
    if (x->origin == KRC_SURPLUS_OF_CRASH || (x->origin == KRC_SURPLUS_IN_DOUBT && c->was_killed))
        return 0;
    if (x->has_records || x->committed == 0)
        return x->has_records;
    KRC_TRY(find_row(c, &x->id, &row, error));
    int is_own = krc_has_checksum(c->target->storage, x->name, x->committed, row.checksum, error);
    return is_own < 0 ? is_own : !is_own;
}

static long next_aside_number(const struct krc_listing *l)
{
    long highest = 0;
    for (size_t i = 0; i < l->count; i++)
        if (krc_name_before_aside(l->entries[i].name) != NULL)
            highest = (long)krc_greatest(
                highest, strtol(l->entries[i].name + strlen(KRC_ASIDE), NULL, 10) % INT32_MAX);
    return highest + 1;
}

/* A file of which a part is committed is copied whole, so that the copy can be read by itself. */
static int set_surplus_aside(const struct inspection *in, char *note, krc_error *error)
{
    const struct krc_file_guard *c = in->c;
    char name[KRC_FILE_NAME_MAX + 32];
    long number = next_aside_number(&in->listing);
    for (size_t i = 0; i < in->search.count; i++) {
        const struct krc_surplus *x = &in->search.list[i];
        int rc = must_keep(in, x, error);
        snprintf(name, sizeof name, KRC_ASIDE "%ld/%s", number, x->name);
        if (rc == 1)
            rc = krc_set_aside(c->target->storage, x->name, name, x->committed > 0, error);
        KRC_TRY(rc);
        if (rc == 1 && x->origin == KRC_SURPLUS_COMMITTED && *note == '\0')
            snprintf(note, KRC_FILE_GUARD_NOTE_MAX,
                     "%.150s is older than files such as %.120s, or belongs to another archive: "
                     "those files are kept in " KRC_ASIDE
                     "%ld, and the replay continues from its last commit",
                     c->target->store, x->name, number);
    }
    return KRC_OK;
}

static int finish_if_committed(void *arg, const struct krc_stored_file *file, krc_error *error)
{
    const struct inspection *in = arg;
    const struct krc_entry *entry = krc_listing_find(&in->listing, file->name);
    const struct krc_file_id id = krc_file_id_of(file->topic, file->partition, 0, 0);
    const struct krc_stored_file none = {id.topic, .partition = id.partition};
    return entry != NULL && entry->bytes == file->bytes
               ? krc_store_finish_other_file(in->c->db, &none, error)
               : KRC_OK;
}

/* A backup extends no file of an earlier run.  Only finished ones can expire, and an idle or deleted
 * topic has no commit that would finish its last. */
static int finish_earlier_files(struct inspection *in, krc_error *error)
{
    struct krc_store *db = in->c->db;
    KRC_TRY(krc_store_begin(db, error));
    return krc_store_end(db, krc_store_each_open_file(db, finish_if_committed, in, error), error);
}

int krc_file_guard_begin(struct krc_file_guard *c, char note[KRC_FILE_GUARD_NOTE_MAX],
                         krc_error *error)
{
    struct inspection in;
    *note = '\0';
    if (c == NULL)
        return KRC_OK;
    struct krc_lock_note *w = &c->lock_note;
    int rc = inspect(&in, c, error);
    if (rc >= 0 && krc_policy_of(c->target->config)->finishes_earlier_files)
        rc = finish_earlier_files(&in, error);
    KRC_TRY(end_inspection(&in, rc < 0 ? rc : set_surplus_aside(&in, note, error)));
    if (in.search.is_store_behind)
        *w->newest.topic = '\0';
    w->state = KRC_LOCK_NOTE_RUNNING;
    locate_store(c, w);
    return write_lock_note(c, !c->target->lock->is_new, error);
}

/* ---- The end of a run ------------------------------------------------------------------------ */

static int overlaps_file(void *arg, const struct krc_stored_loss *loss, krc_error *error)
{
    const struct krc_stored_loss *file = arg;
    (void)error;
    return loss->partition == file->partition && loss->history == file->history &&
           loss->from < file->to && loss->to > file->from && strcmp(loss->topic, file->topic) == 0;
}

/* Whether the archive has the aside file's bytes from `at` on in this file, as far as that goes: 1 or 0.
 * A segment has whole batches, so the same bytes may now begin with records that count as lost, and that
 * no reader of the archive gets. */
static int is_replaced_in(const struct inspection *in, const struct krc_entry *aside, int64_t at,
                          const struct krc_entry *own, krc_error *error)
{
    struct krc_file_id id;
    struct found_row row;
    int rc =
        krc_is_own_name(&in->search.naming, own->name, &id) ? find_row(in->c, &id, &row, error) : 0;
    if (rc != 1)
        return rc;
    struct krc_stored_loss range = {id.topic, id.partition, id.history, id.first_offset,
                                    .to = row.last_offset};
    KRC_TRY(rc = krc_store_each_loss(in->c->db, overlaps_file, &range, error));
    return rc == 0 ? krc_aside_continues_as(in->c->target->storage, aside, at, own, error) : 0;
}

/* 1: it is gone.  A backup has written its end into the next segment. */
static int drop_if_replaced(const struct inspection *in, const struct krc_entry *aside,
                            krc_error *error)
{
    struct krc_file_id id;
    struct found_row row;
    if (in->search.count > 0 ||
        !krc_is_own_or_staged(&in->search.naming, krc_name_before_aside(aside->name), &id))
        return 0;
    int rc = find_row(in->c, &id, &row, error);
    const struct krc_entry *own = krc_listing_find(&in->listing, row.name);
    size_t directory = (size_t)(krc_last_part(row.name) - row.name);
    for (int64_t at = 0; rc == 1 && at < aside->bytes; at += own++->bytes) {
        if (own == NULL || own == in->listing.entries + in->listing.count ||
            (at > 0 && (in->search.naming.pattern != KRC_STEM_DIRECTORY ||
                        strncmp(own->name, row.name, directory) != 0)))
            return 0;
        rc = is_replaced_in(in, aside, at, own, error);
    }
    if (rc == 1)
        KRC_TRY(krc_drop_aside(in->c->target->storage, aside->name, error));
    return rc;
}

static int review_aside(const struct inspection *in, char *note, krc_error *error)
{
    size_t left = 0;
    for (size_t i = 0; i < in->listing.count; i++)
        if (krc_name_before_aside(in->listing.entries[i].name) != NULL) {
            int is_gone = drop_if_replaced(in, &in->listing.entries[i], error);
            KRC_TRY(is_gone);
            left += !is_gone;
        }
    if (left > 0)
        snprintf(note, KRC_FILE_GUARD_NOTE_MAX,
                 "%.300s/" KRC_ASIDE " has %zu files whose records the archive may lack: read them "
                 "in that directory, and then move or delete them",
                 in->c->target->path, left);
    return KRC_OK;
}

int krc_file_guard_end(struct krc_file_guard *c, char note[KRC_FILE_GUARD_NOTE_MAX],
                       krc_error *error)
{
    struct inspection in;
    *note = '\0';
    if (c == NULL || krc_store_is_in_doubt(c->db))
        return KRC_OK;
    int rc = inspect(&in, c, error);
    if (rc >= 0 && in.search.count == 0) {
        c->lock_note.state = KRC_LOCK_NOTE_ENDED;
        (void)write_lock_note(c, false, NULL);
    }
    return end_inspection(&in, rc < 0 ? rc : review_aside(&in, note, error));
}
