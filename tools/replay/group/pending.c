/*
 * Commits that a group decides: the store's side, and the output's.
 */
#include "replay/group/pending.h"

#include <stdio.h>

#include "base/random.h"
#include "store_tables/sinks.h"
#include "store_tables/pending.h"

/* ---- The sink's id -------------------------------------------------------------------------- */

static const char id_setting[] = "sink.id";

int krc_pending_prepare(struct krc_replay_run *run, krc_error *error)
{
    struct krc_store *store = run->output.db;
    const char *id;
    uint64_t number;
    int rc = krc_store_get_setting(store, id_setting, &id, error);
    KRC_TRY(rc);
    if (rc == 1) {
        snprintf(run->sink_id, sizeof run->sink_id, "%s", id);
        return krc_store_require_pending_tables(store, error);
    }
    KRC_TRY(krc_store_create_pending_tables(store, error));
    KRC_TRY(krc_random_seed(&number, error)); /* after the tables: the id says that they exist */
    snprintf(run->sink_id, sizeof run->sink_id, "%016llx", (unsigned long long)number);
    return krc_run_store_setting(run, id_setting, run->sink_id, error);
}

/* ---- Cutting -------------------------------------------------------------------------------- */

struct cutting {
    const struct krc_output *out;
    krc_error *error;
};

/* Opening a sink truncates its newest file. */
static int cut_file(void *arg, const char *group, const char *topic, int32_t partition,
                    const struct krc_stored *row)
{
    const struct cutting *c = arg;
    struct krc_sink sink = {
        .place = &(struct krc_topic_partition){.topic = topic, .partition = partition}};
    (void)group, (void)row;
    int rc = krc_sink_load(&sink, c->out, c->error);
    if (rc > 0)
        rc = krc_sink_open(&sink, c->out, sink.at.history, c->error);
    krc_sink_close(&sink);
    return rc;
}

int krc_pending_cut(struct krc_replay_run *run, const struct krc_topic_partition *place,
                    krc_error *error)
{
    struct cutting c = {&run->output, error};
    KRC_TRY(place != NULL
                ? cut_file(&c, NULL, place->topic, place->partition, NULL)
                : krc_store_each(c.out->db, krc_store_group(run->config), cut_file, &c, error));
    return krc_output_recover(c.out, place, error);
}

/* ---- Confirmed or put back ------------------------------------------------------------------ */

int krc_pending_resolve(struct krc_replay_run *run, const struct krc_pending *p, bool taken,
                        krc_error *error)
{
    const struct krc_output *out = &run->output;
    struct krc_topic_partition place = {.topic = p->topic, .partition = p->partition};
    KRC_TRY(krc_store_begin(out->db, error));
    int rc = taken
                 ? krc_store_confirm_pending(out->db, p->topic, p->partition, error)
                 : KRC_OPTIONAL(out->kind.sink->withdraw, out, &place, krc_pending_from(p), error);
    if (rc >= 0 && !taken)
        rc = krc_store_undo_pending(out->db, p->topic, p->partition, error);
    KRC_TRY(krc_store_end(out->db, rc, error));
    return taken ? krc_lock_note_stored_commit(out, &place, error)
                 : krc_pending_cut(run, &place, error);
}
