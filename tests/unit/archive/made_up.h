/*
 * A manifest that a test makes up, history by history and file by file.  Its storage is watched.
 */
#ifndef KRC_TESTS_ARCHIVE_MADE_UP_H
#define KRC_TESTS_ARCHIVE_MADE_UP_H

#include "archive/manifest.h"
#include "tests/unit/archive/watched.h"

enum { HISTORIES_MAX = 8, FILES_MAX = 300, OFFSETS_PER_FILE = 10, NO_TIME = -1 };
#define FILE_TEXT "data"

static struct krc_manifest manifest;
static struct krc_manifest_history histories[HISTORIES_MAX];
static struct krc_manifest_file files[FILES_MAX];
static char file_names[FILES_MAX][16];

static inline struct krc_uuid id_of(uint8_t number)
{
    return (struct krc_uuid){{number}};
}

/* Of committed segments, with a store. */
static inline void begin_manifest(void)
{
    for (size_t i = 0; i < manifest.history_count; i++)
        free(histories[i].expired.list);
    krc_arena_free(&manifest.texts);
    krc_listing_free(&manifest.listing);
    manifest =
        (struct krc_manifest){storage,
                              .path = KRC_STORE_NAME,
                              .settings = {"segment", .has_segments = true, .is_committed = true},
                              .histories = histories,
                              .files = files,
                              .listing.prefix = ""};
}

static inline void end_manifest(void)
{
    begin_manifest();
    krc_storage_close(storage);
}

/* What lies beyond the lists of histories and files does harm, so that a test notices if it is used. */
static inline struct krc_manifest_history *add_history(const char *topic, int32_t partition,
                                                       enum krc_history_cause cause, uint8_t id)
{
    struct krc_manifest_history *h = &histories[manifest.history_count++];
    *h = (struct krc_manifest_history){&manifest,
                                       topic,
                                       partition,
                                       1,
                                       cause,
                                       .is_newest = true,
                                       .topic_id = id_of(id),
                                       .files = &files[manifest.file_count]};
    if (cause != KRC_HISTORY_FIRST) {
        h->number = h[-1].number + 1;
        h[-1].is_newest = false;
    }
    h[1] = *h;
    h[1].number++;
    h[1].cause = KRC_HISTORY_TRUNCATED;
    h[1].files = NULL;
    h[1].file_count = FILES_MAX;
    return h;
}

static inline struct krc_manifest_history *add_partition(int32_t partition)
{
    return add_history("t", partition, KRC_HISTORY_FIRST, 1);
}

/* After a change of its row. */
static inline void update_span(struct krc_manifest_file *f)
{
    f->span = krc_span_of(&f->row, f->span.last_commit);
}

static inline void put_content(struct krc_manifest_file *f, const void *data, size_t len)
{
    put_data(f->row.name, data, len);
    SUCCEEDS(krc_manifest_place_file(
        f, storage, &(struct krc_entry){f->row.name, .bytes = (int64_t)len}, &error));
}

/* The next file of the last history.  All its records have this time. */
static inline struct krc_manifest_file *add_file(int64_t time_ms)
{
    struct krc_manifest_history *h = &histories[manifest.history_count - 1];
    char *name = file_names[manifest.file_count];
    snprintf(name, sizeof *file_names, "f%d", (int)manifest.file_count);
    struct krc_manifest_file *f = &files[manifest.file_count++];
    *f = (struct krc_manifest_file){
        {h->topic, h->partition, h->number, h->account.to, h->account.to + OFFSETS_PER_FILE - 1,
         OFFSETS_PER_FILE, sizeof FILE_TEXT - 1, true, name, .min_time_ms = time_ms, time_ms,
         .checksum = {true, krc_crc64(0, FILE_TEXT, sizeof FILE_TEXT - 1)}},
        .manifest = &manifest};
    f[1] = (struct krc_manifest_file){.storage = storage, .is_doomed = true};
    h->file_count++;
    h->account.to += OFFSETS_PER_FILE;
    update_span(f);
    put_content(f, FILE_TEXT, sizeof FILE_TEXT - 1);
    return f;
}

/* MISSING, STAGED, or the state of a stand-in. */
static inline struct krc_manifest_file *take_away(struct krc_manifest_file *f,
                                                  enum krc_file_state state)
{
    remove_name(f->row.name);
    f->storage = NULL;
    f->size = 0;
    f->state = state;
    return f;
}

static inline struct krc_manifest_file *expire(struct krc_manifest_file *f)
{
    struct krc_manifest_history *h =
        krc_manifest_find(&manifest, f->row.topic, f->row.partition, f->row.history);
    SUCCEEDS(krc_expired_add(&h->expired, f->span.from, f->span.to, f->span.to, &error));
    return f;
}

#endif
