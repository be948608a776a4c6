/*
 * Lets a consumer keep its offsets in the application's own database.
 */
#include "consumer/private.h"

static int attach(krc *handle, struct sqlite3 *db, krc_error *error)
{
    if (handle->store != NULL)
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach a database: the consumer has an offset store already");
    if (handle->assigned_count > 0)
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach a database after partitions were assigned: attach it first");
    if (handle->client != NULL && handle->client->cluster.member != NULL)
        return krc_fail(error, KRC_E_STATE, "cannot attach a database to a member of a group");
    if (handle->config->auto_commit)
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach a database with enable.auto.commit: call krc_commit inside "
                        "your transactions");
    if (krc_is_staging(handle) || krc_is_committing(handle))
        return krc_fail(error, KRC_E_STATE,
                        "cannot attach a database after krc_begin_staging, or during a commit, "
                        "because those offsets go to the group: attach it first, and call "
                        "krc_commit inside your transactions");
    KRC_TRY(krc_store_attach(&handle->store, db, error));
    handle->is_attached = true;
    KRC_TRACE(&handle->config->tracer, KRC_TRACE_STORE,
              "attached the application's database for group %s", krc_store_group(handle->config));
    krc_note_upgrade(handle);
    krc_commit_timer_start(handle); /* it warns if the application never commits */
    return KRC_OK;
}

int krc_store_sqlite_attach(krc *handle, struct sqlite3 *db, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(attach(handle, db, &why), &why, error);
}
