/*
 * Moves, replaces and creates files for a repair.
 *
 * A bucket cannot rename, so a file is copied there before it is removed.
 */
#include "backup/repair/changes.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/bytes.h"
#include "output/targets/aside.h"
#include "util/cleanup.h"

int krc_repair_step(struct krc_repairing *r, struct krc_spot spot, const char *format, ...)
{
    char text[sizeof r->error->message];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    r->steps += r->steps < INT32_MAX;
    return KRC_REPAIR_FINDS(r, REPAIR_STEP, spot, "%s%s", r->executes ? "" : "would ", text);
}

struct krc_repair_path krc_repair_path(const struct krc_repairing *r, const char *name)
{
    struct krc_repair_path path;
    snprintf(path.text, sizeof path.text, "%s/%s", r->storage->location, name);
    return path;
}

/* ---- Copying --------------------------------------------------------------------------------- */

static int pour_into(struct krc_file *file, struct krc_storage *from, const char *name,
                     int64_t bytes, krc_error *error)
{
    enum { PIECE_BYTES = 8 << 20 };
    KRC_AUTO(krc_buffer_free) struct krc_buffer piece = {0};
    for (int64_t at = 0; at < bytes; at += (int64_t)piece.len) {
        piece.len = 0;
        KRC_TRY(from->ops->read_at(from, name, at, (size_t)krc_least(bytes - at, PIECE_BYTES),
                                   &piece, error));
        if (piece.len == 0)
            return krc_fail(error, KRC_E_IO, "%s/%s has changed during the repair: run it again",
                            from->location, name);
        KRC_TRY(file->storage->ops->write(file, (struct krc_bytes){piece.data, piece.len}, error));
    }
    return KRC_OK;
}

/* What a killed repair has begun under that name.  A failure only costs space. */
static void abandon_earlier_copies(struct krc_storage *s, const char *name)
{
    struct krc_listing l = {KRC_LIST_STAGED, .prefix = name};
    krc_error ignored;
    if (krc_storage_list(s, &l, &ignored) >= 0)
        for (size_t i = 0; i < l.count; i++)
            if (strcmp(l.entries[i].name, name) == 0)
                s->ops->abandon(s, name, l.entries[i].upload);
    krc_listing_free(&l);
}

static int stage_copy(struct krc_file *file, struct krc_storage *from, const char *name,
                      int64_t bytes, struct krc_strbuf *receipt, krc_error *error)
{
    const struct krc_storage_ops *ops = file->storage->ops;
    KRC_TRY(ops->begin(file, error));
    KRC_TRY(pour_into(file, from, name, bytes, error));
    KRC_TRY(ops->stage(file, error));
    krc_build(receipt, "{");
    KRC_TRY(ops->receipt(file, receipt, error));
    krc_build(receipt, "}");
    return krc_strbuf_check(receipt, error);
}

static int copy_as(enum krc_file_mode mode, struct krc_repairing *r, struct krc_storage *from,
                   const char *name, int64_t bytes, const char *new_name)
{
    struct krc_file file = {r->storage, .mode = mode};
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    KRC_AUTO_PTR(krc_json_free) struct krc_json *receipt = NULL;
    if (!r->executes)
        return KRC_OK;
    if (bytes == 0)
        return krc_repair_put(r, new_name, krc_bytes_of(""));
    snprintf(file.name, sizeof file.name, "%s", new_name);
    abandon_earlier_copies(r->storage, new_name);
    int rc = stage_copy(&file, from, name, bytes, &text, r->error);
    r->storage->ops->end(&file, rc < 0);
    KRC_TRY(rc);
    KRC_TRY(krc_json_parse(&receipt, krc_built_bytes(&text), r->error));
    file.receipt = receipt;
    rc = r->storage->ops->publish(&file, r->error);
    return rc <= KRC_PUBLISHED
               ? rc
               : krc_fail(
                     r->error, KRC_E_IO,
                     "cannot create %s/%s: stop all backups to that location, and repair it again",
                     r->storage->location, new_name);
}

int krc_repair_copy(struct krc_repairing *r, struct krc_storage *from, const char *name,
                    int64_t bytes, const char *new_name)
{
    return copy_as(KRC_FILE_SHARED, r, from, name, bytes, new_name);
}

int krc_repair_put(struct krc_repairing *r, const char *name, struct krc_bytes content)
{
    return r->executes ? r->storage->ops->put(r->storage, name, content, KRC_REPLACE, r->error) : 0;
}

/* ---- Setting aside --------------------------------------------------------------------------- */

static struct krc_object_name name_when_aside(const struct krc_repairing *r, const char *name)
{
    struct krc_object_name aside;
    snprintf(aside.text, sizeof aside.text, KRC_DAMAGED "%lld/%.590s", (long long)r->number, name);
    return aside;
}

enum removal { REMOVES_FILE, KEEPS_FILE };

static int put_aside(struct krc_repairing *r, const char *name, enum removal removal)
{
    const struct krc_object_name aside = name_when_aside(r, name);
    struct krc_storage *s = r->storage;
    int64_t bytes;
    int rc = r->executes ? s->ops->stat(s, name, &bytes, r->error) : 0;
    if (rc <= 0)
        return rc;
    if (!krc_storage_has(s, KRC_HAS_PATHS)) {
        KRC_TRY(krc_repair_copy(r, s, name, bytes, aside.text));
        return removal == REMOVES_FILE ? s->ops->remove(s, name, r->error) : KRC_OK;
    }
    rc = krc_set_aside(s, name, aside.text, removal == KEEPS_FILE, r->error);
    return rc != 0 ? rc
                   : krc_fail(r->error, KRC_E_IO,
                              "%s/%s is behind a symbolic link, where krc changes nothing: move it "
                              "away yourself",
                              s->location, name);
}

static int report_aside(struct krc_repairing *r, const char *name, const char *why)
{
    const struct krc_repair_path path = krc_repair_path(r, name);
    return krc_repair_step(r, KRC_IN_TOPIC("", .file = path.text),
                           "set %s aside, in " KRC_DAMAGED "%lld/: %s", path.text,
                           (long long)r->number, why);
}

int krc_repair_set_aside(struct krc_repairing *r, const char *name, const char *why)
{
    KRC_TRY(put_aside(r, name, REMOVES_FILE));
    return report_aside(r, name, why);
}

int krc_repair_replace(struct krc_repairing *r, const char *name, struct krc_bytes content)
{
    KRC_TRY(put_aside(r, name, KEEPS_FILE));
    KRC_TRY(report_aside(r, name, "it is damaged"));
    return krc_repair_put(r, name, content);
}

static int truncate_in_place(struct krc_repairing *r, const char *name, int64_t bytes)
{
    const struct krc_storage_ops *ops = r->storage->ops;
    struct krc_file file = {r->storage, .length = bytes, .mode = KRC_FILE_GROWING};
    if (!r->executes)
        return KRC_OK;
    snprintf(file.name, sizeof file.name, "%s", name);
    int rc = ops->begin(&file, r->error);
    if (rc >= 0)
        rc = ops->truncate(&file, bytes, r->error);
    ops->end(&file, false);
    return rc;
}

/* The sound part never leaves its place, so that the next repair finds it if this one is killed. */
int krc_repair_shorten(struct krc_repairing *r, const char *name, int64_t bytes, const char *why)
{
    const struct krc_repair_path path = krc_repair_path(r, name);
    bool truncates = r->storage->ops->truncate != NULL && bytes > 0;
    KRC_TRY(put_aside(r, name, KEEPS_FILE));
    KRC_TRY(report_aside(r, name, why));
    KRC_TRY(truncates ? truncate_in_place(r, name, bytes)
                      : copy_as(KRC_FILE_REPLACING, r, r->storage, name, bytes, name));
    return krc_repair_step(r, KRC_IN_TOPIC("", .file = path.text),
                           "put the first %lld bytes of %s back", (long long)bytes, path.text);
}
