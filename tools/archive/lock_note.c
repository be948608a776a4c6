/*
 * Reads and prints the lines in which a replay's lock file records the last commit.
 *
 * The lines are overwritten in place, so a checksum ends them.  docs/reference/archive.md lists them.
 */
#include "archive/lock_note.h"

#include <stdio.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/crc.h"
#include "base/files.h"
#include "store_tables/image.h"
#include "store_tables/sinks.h"

#define CHECK_LINE "crc32 %08x\n"

int64_t krc_last_run_ms(const struct krc_storage *storage)
{
    char path[PATH_MAX];
    struct stat status;
    snprintf(path, sizeof path, "%s/" KRC_LOCK_NAME, storage->location);
    return krc_storage_has(storage, KRC_HAS_PATHS) && stat(path, &status) == 0
               ? (int64_t)status.st_mtime * 1000
               : krc_now_ms();
}

void krc_lock_note_print(const struct krc_lock_note *w, struct krc_strbuf *text)
{
    const struct krc_file_id *id = &w->newest;
    krc_build(text, "state %s\n", w->state == KRC_LOCK_NOTE_ENDED ? "ended" : "running");
    if (*id->topic != '\0')
        krc_build(text, "commit %s %d %d %lld %lld\n", id->topic, (int)id->partition,
                  (int)id->history, (long long)id->first_offset, (long long)w->length);
    if (*w->store != '\0')
        krc_build(text, "store %s\ndirectory %s\n", w->store, w->directory);
    krc_build(text, CHECK_LINE, (unsigned)krc_crc32(0, text->buffer.data, text->buffer.len));
}

static void take_noted_commit(struct krc_lock_note *w, char *fields)
{
    const char *topic = strsep(&fields, " ");
    int64_t numbers[4] = {0};
    for (size_t i = 0; fields != NULL && i < 4; i++)
        numbers[i] = strtoll(fields, &fields, 10);
    w->newest = krc_file_id_of(topic, (int32_t)numbers[0], (int32_t)numbers[1], numbers[2]);
    w->length = numbers[3];
}

static void take_lock_note_line(struct krc_lock_note *w, char *line)
{
    const char *key = strsep(&line, " ");
    if (line == NULL)
        return;
    if (strcmp(key, "state") == 0)
        w->state = strcmp(line, "ended") == 0 ? KRC_LOCK_NOTE_ENDED : KRC_LOCK_NOTE_RUNNING;
    else if (strcmp(key, "commit") == 0)
        take_noted_commit(w, line);
    else if (strcmp(key, "store") == 0)
        snprintf(w->store, sizeof w->store, "%s", line);
    else if (strcmp(key, "directory") == 0)
        snprintf(w->directory, sizeof w->directory, "%s", line);
}

/* False: there are lines, but they are not whole. */
static bool parse_lock_note(struct krc_lock_note *w, char *lock)
{
    char check[sizeof CHECK_LINE + 8], *lines = strchr(lock, '\n');
    w->state = KRC_LOCK_NOTE_SILENT;
    if (lines == NULL || *++lines == '\0')
        return true;
    char *end = strstr(lines, "\ncrc32 ");
    if (end == NULL)
        return false;
    snprintf(check, sizeof check, CHECK_LINE,
             (unsigned)krc_crc32(0, (const uint8_t *)lines, (size_t)(end + 1 - lines)));
    if (strncmp(end + 1, check, strlen(check)) != 0)
        return false;
    *end = '\0';
    while (lines != NULL)
        take_lock_note_line(w, strsep(&lines, "\n"));
    return true;
}

int krc_lock_note_read(struct krc_lock_note *w, struct krc_storage *storage, krc_error *error)
{
    enum { TRIES = 3 }; /* a running replay may be writing them */
    struct krc_buffer text = {0};
    int rc = 1;
    memset(w, 0, sizeof *w);
    for (int i = 0; i < TRIES && rc == 1; i++)
        if ((rc = krc_storage_get(storage, KRC_LOCK_NAME, &text, error)) == 1 &&
            parse_lock_note(w, (char *)text.data))
            break;
    krc_buffer_free(&text);
    return rc < 0 ? rc : KRC_OK;
}

int krc_lock_note_read_in(struct krc_lock_note *w, const char *directory, krc_error *error)
{
    struct krc_storage *storage = NULL;
    memset(w, 0, sizeof *w);
    int rc = krc_has_file(directory, KRC_LOCK_NAME, error);
    if (rc == 1 && (rc = krc_storage_open_directory(&storage, directory, error)) >= 0)
        rc = krc_lock_note_read(w, storage, error);
    krc_storage_close(storage);
    return rc;
}

int krc_lock_note_is_ahead(const struct krc_lock_note *w, struct krc_store *store, krc_error *error)
{
    const struct krc_file_id *id = &w->newest;
    struct krc_stored_sink at;
    if (*id->topic == '\0')
        return 0;
    int found = krc_store_load_sink(store, id->topic, id->partition, &at, error);
    KRC_TRY(found);
    return !found || krc_file_is_beyond(id, &at) ||
           (id->history == at.history && id->first_offset == at.file_offset &&
            w->length > at.length);
}

/* Without its log, a sound store may look damaged, so errors only mean that the log is needed. */
int krc_lock_note_bypass_log(const struct krc_lock_note *w, struct krc_store *store,
                             struct krc_store **main_file, krc_error *error)
{
    krc_error ignored;
    int rc = krc_lock_note_is_ahead(w, store, error);
    *main_file = NULL;
    if (rc <= 0)
        return rc;
    if (krc_store_open_main_file(main_file, store, &ignored) >= 0 &&
        krc_lock_note_is_ahead(w, *main_file, &ignored) == 0) {
        krc_store_keep_log(store);
        return 1;
    }
    krc_store_close(*main_file);
    *main_file = NULL;
    return 0;
}

bool krc_lock_note_has_store(const struct krc_lock_note *w, const char *directory)
{
    struct krc_lock_note original;
    struct stat status;
    char real[PATH_MAX];
    if (*w->store == '\0' || stat(w->store, &status) != 0)
        return false;
    if (realpath(directory, real) != NULL && strcmp(real, w->directory) == 0)
        return true;
    if (krc_lock_note_read_in(&original, w->directory, NULL) < 0)
        return false;
    const struct krc_file_id *a = &w->newest, *b = &original.newest;
    return original.state == KRC_LOCK_NOTE_NO_LOCK ||
           (strcmp(a->topic, b->topic) == 0 && a->partition == b->partition &&
            a->history == b->history && a->first_offset == b->first_offset &&
            w->length == original.length);
}
