/*
 * Commits that a group decides: the store's side, and the output's.
 */
#include "replay/pending.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"

/* ---- The sink's id -------------------------------------------------------------------------- */

static const char id_setting[] = "sink.id";

static int invent_id(struct krc_replay_run *run, krc_error *error)
{
    uint64_t number;
    KRC_TRY(krc_random_seed(&number, error));
    snprintf(run->sink_id, sizeof run->sink_id, "%016llx", (unsigned long long)number);
    KRC_TRY(krc_store_begin(run->target.db, error));
    int rc = krc_store_set_setting(run->target.db, id_setting, run->sink_id, error);
    return krc_store_end(run->target.db, rc, error);
}

int krc_pending_prepare(struct krc_replay_run *run, krc_error *error)
{
    struct krc_store *store = run->target.db;
    const char *id;
    int rc = krc_store_get_setting(store, id_setting, &id, error);
    KRC_TRY(rc);
    if (rc == 1) {
        snprintf(run->sink_id, sizeof run->sink_id, "%s", id);
        return krc_store_require_pending_tables(store, error);
    }
    KRC_TRY(krc_store_create_pending_tables(store, error));
    return invent_id(run, error); /* after the tables: the id says that they exist */
}

/* ---- Cutting -------------------------------------------------------------------------------- */

/* Opening a sink cuts its file. */
int krc_pending_cut_file(struct krc_replay_run *run, const struct krc_topic_partition *place,
                         krc_error *error)
{
    struct krc_stored_sink stored;
    struct krc_sink sink;
    int rc = krc_store_load_sink(run->target.db, place->topic, place->partition, &stored, error);
    if (rc <= 0)
        return rc;
    rc = krc_sink_open(&sink, &run->sinks, place, &stored, stored.history, error);
    krc_sink_close(&sink);
    return rc;
}

int krc_pending_cut(struct krc_replay_run *run, const struct krc_topic_partition *place,
                    krc_error *error)
{
    if (run->target.format->is_table)
        return KRC_OK; /* uncommitted rows were rolled back */
    KRC_TRY(krc_pending_cut_file(run, place, error));
    return krc_target_clean(&run->target, place, error);
}

/* ---- Confirmed or put back ------------------------------------------------------------------ */

static int resolve_rows(struct krc_replay_run *run, const struct krc_pending *p, bool taken,
                        krc_error *error)
{
    struct krc_store *store = run->target.db;
    if (taken)
        return krc_store_confirm_pending(store, p->topic, p->partition, error);
    if (run->target.format->is_table)
        KRC_TRY(krc_delete_rows(store, p->topic, p->partition, krc_pending_from(p), error));
    return krc_store_undo_pending(store, p->topic, p->partition, error);
}

int krc_pending_resolve(struct krc_replay_run *run, const struct krc_pending *p, bool taken,
                        krc_error *error)
{
    struct krc_topic_partition place = {.topic = p->topic, .partition = p->partition};
    KRC_TRY(krc_store_begin(run->target.db, error));
    KRC_TRY(krc_store_end(run->target.db, resolve_rows(run, p, taken, error), error));
    return taken ? KRC_OK : krc_pending_cut(run, &place, error);
}
