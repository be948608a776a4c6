/*
 * Opens the SQLite store of a restore, and reads and writes its rows.
 *
 * A restore uses the table of settings, so that consumers and replays refuse its store.  The row
 * "format" is "restore 1".  progress.c and checkpoint.c have the others; an earlier release ignores those
 * that it does not know.
 */
#include "backup/restore/restore.h"
#include "base/files.h"
#include "store/store.h"
#include "store_tables/sinks.h"

#define STORE_FORMAT "restore 1"

/* A plan does not create it.  But it opens it for writing, as a kill may have left it half made. */
int krc_restore_open_store(krc_restore *r, bool writes)
{
    const char *format = STORE_FORMAT;
    struct stat status;
    int rc = r->store_path == NULL ? 0
             : writes              ? 1
                                   : krc_path_status(r->store_path, &status, r->error);
    if (rc <= 0)
        return rc;
    KRC_TRY(krc_store_open_as_it_is(&r->store, r->store_path, KRC_STORE_CREATE,
                                    &r->config->interrupt, r->error));
    int has_offsets = krc_store_has_offsets(r->store, r->error);
    KRC_TRY(has_offsets);
    KRC_TRY(krc_store_get_setting(r->store, "format", &format, r->error));
    if (has_offsets || strcmp(format, STORE_FORMAT) != 0)
        return krc_fail(r->error, KRC_E_MISMATCH,
                        "%s belongs to a consumer, a replay or a newer krc: give the restore a "
                        "store of its own",
                        r->store_path);
    return KRC_OK;
}

int krc_restore_begin_storing(krc_restore *r)
{
    KRC_TRY(krc_store_begin(r->store, r->error));
    int rc = krc_store_set_setting(r->store, "format", STORE_FORMAT, r->error);
    return rc < 0 ? krc_store_end(r->store, rc, r->error) : rc;
}

bool krc_restore_take_number(const char **text, int64_t least, int64_t *number)
{
    char *end;
    *number = strtoll(*text, &end, 10);
    if (end == *text || *number < least)
        return false;
    *text = end;
    return true;
}

int krc_restore_load_numbers(krc_restore *r, const char *key, int64_t *numbers, int count)
{
    const char *text = "";
    KRC_TRY(krc_store_get_setting(r->store, key, &text, r->error));
    for (int i = 0; i < count; i++)
        if (!krc_restore_take_number(&text, 0, &numbers[i]))
            return 0;
    return *text == '\0';
}

int krc_restore_put_numbers(krc_restore *r, const char *key, const int64_t *numbers, int count)
{
    char text[128] = "";
    size_t len = 0;
    for (int i = 0; i < count; i++)
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%lld", i > 0 ? " " : "",
                                (long long)numbers[i]);
    return krc_store_set_setting(r->store, key, text, r->error);
}
