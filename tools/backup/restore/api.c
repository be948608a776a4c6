/*
 * The public calls of a restore.  They connect to the target on their own, with settings for this job.
 */
#include "admin/calls.h"
#include "backup/restore/earlier_point.h"
#include "backup/restore/own_point.h"
#include "backup/restore/services.h"
#include "backup/restore/standby.h"
#include "backup/restore/survey.h"
#include "scan/derive.h"
#include "consumer/config/findings.h"
#include "consumer/private.h"
#include "util/cleanup.h"

/* ---- Results --------------------------------------------------------------------------------- */

/* The results of a standby that has gone on to the newest point are those of that point. */
static const krc_restore *last_stage_of(const krc_restore *r)
{
    return r != NULL && r->sequel != NULL ? r->sequel : r;
}

size_t krc_restore_count(const krc_restore *r)
{
    return r == NULL ? 0 : last_stage_of(r)->count;
}

const struct krc_restored *krc_restore_at(const krc_restore *r, size_t i)
{
    return i < krc_restore_count(r) ? &last_stage_of(r)->partitions[i].row : NULL;
}

const struct krc_finding *krc_restore_finding_at(const krc_restore *r, size_t i)
{
    return r != NULL ? krc_finding_at(&r->findings, i) : NULL;
}

bool krc_restore_is_complete(const krc_restore *r)
{
    return r != NULL && krc_findings_are_sound(&r->findings);
}

const struct krc_change *krc_restore_change_at(const krc_restore *r, size_t i)
{
    r = last_stage_of(r);
    return r != NULL && i < r->group_count ? &r->groups[i].change : NULL;
}

int64_t krc_restore_point_id(const krc_restore *r)
{
    return r != NULL && r->backup.keeps_to_point ? last_stage_of(r)->backup.point.id : -1;
}

int64_t krc_restore_point_time_ms(const krc_restore *r)
{
    return r != NULL && r->backup.keeps_to_point ? last_stage_of(r)->backup.point.time_ms : -1;
}

static void free_restore_topic(struct krc_restore_topic *t)
{
    for (size_t i = 0; i < t->count; i++) {
        free(t->partitions[i].stops);
        free(t->partitions[i].mappings);
    }
    krc_saved_topic_free(&t->saved);
    free(t->settings.list);
    free(t->wanted.list);
    free(t->initial.list);
    free(t->changes.list);
    free(t->dropped.list);
    free(t->earlier.wanted.list);
    free(t->preview.settings.list);
}

void krc_restore_free(krc_restore *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < r->topic_count + r->stuck_count; i++)
        free_restore_topic(&r->topics[i]);
    krc_saved_point_free(&r->completed);
    krc_restore_free(r->sequel);
    krc_options_free(r->newest_options);
    krc_close(r->logs);
    krc_topic_set_free(&r->excluded);
    krc_point_marks_free(&r->marks);
    free(r->calls);
    free(r->groups);
    krc_committed_list_free(r->extra_offsets);
    krc_input_close(&r->backup);
    krc_findings_clear(&r->findings);
    krc_findings_clear(&r->held);
    krc_arena_free(&r->arena);
    krc_config_free(r->config);
    free(r);
}

/* ---- Calls ----------------------------------------------------------------------------------- */

/* The properties about damage and formats describe the backup.  Each round waits for the markers of
 * the last one, which take milliseconds, and reads only short ranges. */
static int connect_to_target(krc_restore *r)
{
    static const struct krc_override overrides[] = {
        {"skip.corrupt.batches", "false"}, {"auto.offset.reset", "none"},
        {"retry.backoff.ms", "2"},         {"fetch.max.wait.ms", "10"},
        {"buffered.max.bytes", "8388608"}, {0}};
    KRC_AUTO_PTR(krc_config_free) krc_config *config = NULL;
    KRC_TRY(krc_config_derive(&config, r->config, overrides, r->error));
    /* A fixed buffer would limit what a connection carries in a round trip. */
    if (!krc_config_given(config, "send.buffer.bytes"))
        KRC_TRY(krc_config_set(config, "send.buffer.bytes", "-1", r->error));
    KRC_TRY(krc_open_for_tool(&r->logs, config, r->error));
    r->client = r->logs->client;
    return KRC_OK;
}

/* A program may keep a restore for long, and free its statistics or its callbacks' data before. */
static void disconnect_from_target(krc_restore *r)
{
    krc_close(r->logs);
    r->logs = NULL;
    r->marks.is_read = false;
}

static int run_call(krc_restore *r, int (*job)(krc_restore *r), krc_admin *admin,
                    const krc_options *options, krc_error *error)
{
    krc_error why = {0};
    r->admin = admin;
    r->options = options;
    r->error = &why;
    int rc = job(r);
    krc_store_close(r->store);
    r->store = NULL;
    r->error = NULL;
    return krc_return(rc < 0 ? rc : KRC_OK, &why, error);
}

static int refuse_both(const krc_restore *r, enum krc_option a, enum krc_option b)
{
    return krc_fail(r->error, KRC_E_INVALID, "%s and %s exclude each other",
                    krc_option_label(r->options, a), krc_option_label(r->options, b));
}

static int open_backup(krc_restore *r, enum krc_option named_by)
{
    struct krc_restore_input *b = &r->backup;
    const krc_options *o = b->options = r->options;
    size_t dir_count, file_count;
    (void)krc_option_values(o, KRC_OPTION_LOG_DIR, &dir_count);
    (void)krc_option_values(o, KRC_OPTION_JSONL, &file_count);
    b->range = (struct krc_input_range){
        krc_option_number(o, KRC_OPTION_START), krc_option_number(o, KRC_OPTION_START_MS),
        krc_option_number(o, KRC_OPTION_UNTIL), krc_option_number(o, KRC_OPTION_UNTIL_MS),
        krc_option_number(o, KRC_OPTION_UNTIL_HWM)};
    if (dir_count + file_count == 0)
        return krc_fail(r->error, KRC_E_INVALID, "nothing to restore: name a backup with %s or %s",
                        krc_option_label(o, KRC_OPTION_LOG_DIR),
                        krc_option_label(o, KRC_OPTION_JSONL));
    if (dir_count > 0 && (file_count > 0 || krc_option_number(o, KRC_OPTION_BASE64)))
        return refuse_both(r, KRC_OPTION_LOG_DIR,
                           file_count > 0 ? KRC_OPTION_JSONL : KRC_OPTION_BASE64);
    if (file_count > 0 && b->range.ends_at_high_watermark)
        return refuse_both(r, KRC_OPTION_JSONL, KRC_OPTION_UNTIL_HWM);
    if ((b->range.from >= 0 && b->range.from_ms >= 0) ||
        (b->range.until >= 0) + (b->range.until_ms >= 0) + b->range.ends_at_high_watermark > 1)
        return krc_fail(r->error, KRC_E_INVALID, "a restore takes only one start and one end");
    b->config = r->config;
    b->findings = &r->findings;
    return krc_input_open(b, named_by, r->error);
}

static int open_and_plan(krc_restore *r)
{
    size_t dir_count;
    (void)krc_option_values(r->options, KRC_OPTION_LOG_DIR, &dir_count);
    enum krc_option named_by = dir_count > 0 ? KRC_OPTION_LOG_DIR : KRC_OPTION_JSONL;
    if ((r->config = krc_config_copy(r->admin->config)) == NULL)
        return krc_fail_nomem(r->error, sizeof *r->config);
    KRC_TRY(krc_config_set(r->config, "isolation.level", "read_committed", r->error));
    KRC_TRY(krc_config_set(r->config, "auto.offset.reset", "nearest", r->error));
    KRC_TRY(open_backup(r, named_by));
    if (r->backup.needs_tails) /* the plan may be replaced */
        r->findings.parent = &r->held;
    KRC_TRY(connect_to_target(r));
    KRC_TRY(krc_restore_resume_point(r));
    KRC_TRY(krc_input_list_parts(&r->backup, named_by, r->error));
    int rc = krc_restore_make_plan(r);
    krc_admin_meet_cluster(r->admin, r->logs);
    return rc;
}

static int plan(krc_restore *r)
{
    KRC_TRY(krc_options_check(r->options, "krc_admin_plan_restore", r->error));
    if (r->admin->store != NULL || !krc_admin_has_cluster(r->admin))
        return krc_fail(r->error, KRC_E_STATE,
                        "a restore writes to a cluster: set bootstrap.servers, and do not set "
                        "offset.store.file");
    if (*krc_config_text(r->admin->config, "record.drop") != '\0')
        return krc_fail(r->error, KRC_E_INVALID,
                        "a restore writes whole records, so it cannot apply record.drop: remove "
                        "the property");
    if (r->follows && krc_option_text(r->options, KRC_OPTION_STORE) == NULL)
        return krc_fail(r->error, KRC_E_INVALID, "%s needs %s, which records what was restored",
                        krc_option_label(r->options, KRC_OPTION_STANDBY),
                        krc_option_label(r->options, KRC_OPTION_STORE));
    KRC_TRY(krc_admin_stay(r->admin, r->error));
    r->admin_id = r->admin->id;
    size_t count;
    const char *const *excluded = krc_option_values(r->options, KRC_OPTION_EXCLUDE, &count);
    KRC_TRY(krc_topic_set_add_whole(&r->excluded, excluded, count, r->error));
    KRC_TRY(open_and_plan(r));
    if (r->backup.given_point > 0) {
        KRC_TRY(krc_options_copy(&r->newest_options, r->options, r->error));
        KRC_TRY(krc_options_set(r->newest_options, "point", "latest", r->error));
        KRC_TRY(krc_restore_recognise_standby(r));
    }
    if (r->follows) /* nobody has to choose a point for it */
        return KRC_OK;
    return r->resumed != NULL ? krc_restore_check_resumed_point(r)
                              : krc_restore_check_interrupted(r, open_and_plan, krc_restore_free);
}

/* A topic whose match fails is listed, so that the plan reports the failure. */
static bool is_restored(const void *restore, const char *topic, int32_t partition)
{
    const krc_restore *r = restore;
    bool is_chosen = krc_options_have_selection(r->options)
                         ? krc_options_cover(r->options, topic, partition)
                         : strncmp(topic, "__", 2) != 0;
    return is_chosen && krc_topic_set_lists(&r->excluded, topic, NULL) <= 0;
}

/* Without `listeners`, or for a standby, the findings are held back.  Free the plan after an error, too. */
static int plan_restore(krc_restore **restore, krc_admin *target, const krc_options *options,
                        bool is_sequel, krc_findings *listeners, krc_error *error)
{
    krc_restore *r = *restore = calloc(1, sizeof *r);
    if (r == NULL)
        return krc_fail_nomem(error, sizeof *r);
    r->backup.selects = is_restored;
    r->backup.selection = r;
    r->findings = krc_findings_for(target->config);
    r->is_sequel = is_sequel;
    r->follows = krc_option_number(options, KRC_OPTION_STANDBY);
    r->findings.parent = listeners != NULL && !r->follows ? listeners : &r->held;
    return run_call(r, plan, target, options, error);
}

static void release_held_findings(krc_restore *r, krc_findings *listeners)
{
    const struct krc_finding *f;
    for (size_t i = 0; (f = krc_finding_at(&r->held, i)) != NULL; i++)
        krc_findings_add(listeners, (enum krc_found)f->kind, *f);
    r->findings.parent = listeners;
}

/* A mark is stale if a run that knows no marks, such as one of 0.3.0, has restored a later point.
 * Returns the plan that counts, and frees the other one. */
static krc_restore *replan_if_mark_is_stale(krc_restore *marked)
{
    krc_restore *newest;
    bool is_stale =
        plan_restore(&newest, marked->admin, marked->newest_options, true, NULL, NULL) >= 0 &&
        !krc_restore_conflicts_with_target(newest) &&
        krc_restore_has_passed(newest, &marked->backup.point);
    krc_restore_free(is_stale ? marked : newest);
    return is_stale ? newest : marked;
}

static bool is_blocked(const krc_restore *r)
{
    return krc_restore_conflicts_with_target(r) || r->needs_point || r->stuck_count > 0;
}

/* A restore that began without a point may have written records that the point does not have.
 * Returns the plan that counts, and frees the other one. */
static krc_restore *replan_if_begun_without_point(krc_restore *at_point)
{
    krc_options *options = NULL;
    krc_restore *plain = NULL;
    bool has_begun = false;
    if (krc_options_copy(&options, at_point->options, NULL) >= 0 &&
        krc_options_set(options, "point", "none", NULL) >= 0 &&
        plan_restore(&plain, at_point->admin, options, false, NULL, NULL) >= 0 &&
        !is_blocked(plain))
        for (size_t i = 0; i < plain->topic_count; i++)
            has_begun |= krc_restore_has_found_records(&plain->topics[i]);
    krc_options_free(options);
    krc_restore_free(has_begun ? at_point : plain);
    return has_begun ? plain : at_point;
}

int krc_admin_plan_restore(krc_admin *target, const krc_options *options, krc_restore **restore,
                           krc_error *error)
{
    krc_restore *r;
    int rc = plan_restore(&r, target, options, false, target->config->findings, error);
    if (rc >= 0 && r->newest_options != NULL && krc_restore_conflicts_with_target(r))
        r = replan_if_mark_is_stale(r);
    else if (rc >= 0 && r->backup.needs_tails && r->resumed == NULL && is_blocked(r))
        r = replan_if_begun_without_point(r);
    if (r != NULL)
        release_held_findings(r, target->config->findings);
    if (rc < 0)
        krc_restore_free(r);
    else if (!krc_option_number(options, KRC_OPTION_STAY_CONNECTED))
        disconnect_from_target(r);
    *restore = rc < 0 ? NULL : r;
    return rc;
}

/* Of several runs that share a topic, the first to end may lift the holds.  What the others write
 * then is rejected or aborted, so they put the holds back, and continue.  So does a run whose holds
 * have not reached the logs yet. */
static int prepare_and_copy(krc_restore *r)
{
    for (int waits = 0;;) {
        KRC_TRY(krc_restore_prepare_topics(r));
        KRC_TRY(krc_restore_mark_point(r));
        KRC_TRY(krc_pause_calls(r->client, r->settled_ms, "restoring", r->error));
        int rc = krc_restore_copy(r);
        if (rc != KRC_E_MISMATCH && rc != KRC_E_REFUSED && rc != KRC_E_TOO_LARGE)
            return rc;
        const krc_error why = *r->error;
        if (krc_restore_has_lost_holds(r, &waits) <= 0)
            return krc_return(rc, &why, r->error);
    }
}

/* Holds are lifted last: once compaction and retention work, the log no longer shows what was restored. */
static int execute(krc_restore *r)
{
    KRC_TRY(krc_restore_refuse_obstacle(r));
    if (r->needs_point)
        return krc_fail(r->error, KRC_E_INCOMPLETE,
                        "nothing changed: name the point of the unfinished restore to finish it, "
                        "or name another point by its id to restore that one instead");
    KRC_TRY(krc_restore_open_store(r, true));
    if (r->logs == NULL)
        KRC_TRY(connect_to_target(r));
    if (r->topic_count == 0) /* all are stuck */
        return krc_restore_unmark_point(r, NULL);
    if (!r->allows_members)
        KRC_TRY(krc_restore_refuse_running_services(r));
    krc_restore_connect_ahead(r);
    if (r->backup.keeps_to_point &&
        !r->marks.is_read) /* finds their coordinator before any change */
        KRC_TRY(krc_point_marks_read(&r->marks, r->client, r->error));
    if (r->completed.id > 0) /* what that point has shown is lost once the checkpoints advance */
        KRC_TRY(krc_restore_record_groups(r));
    KRC_TRY(prepare_and_copy(r));
    KRC_TRY(krc_restore_check_offset_maps(r));
    KRC_TRY(krc_restore_commit_groups(r));
    KRC_TRY(krc_restore_configure_topics(r));
    KRC_TRY(krc_restore_unmark_point(r, NULL));
    return krc_restore_record_completion(r);
}

static int plan_sequel(krc_restore *r)
{
    krc_restore *sequel;
    long long records = 0;
    if (!krc_options_renew_filter(r->newest_options, r->options))
        return KRC_REPORT(r, RECORDS_DIFFER, KRC_NOWHERE,
                          "the standby has point %lld, but not the newest point: plan and restore "
                          "again, or give krc_admin_restore the plan's filter",
                          (long long)r->backup.point.id);
    int rc = plan_restore(&sequel, r->admin, r->newest_options, true, &r->findings, r->error);
    if (sequel != NULL)
        release_held_findings(sequel, &r->findings);
    if (rc < 0) {
        krc_restore_free(sequel);
        return rc;
    }
    r->sequel = sequel;
    for (size_t i = 0; i < r->count; i++)
        records += r->partitions[i].row.restored - r->partitions[i].row.found;
    return KRC_REPORT(
        r, NOTE, KRC_NOWHERE,
        "restored the last %lld record%s of point %lld; the standby goes on to point %lld", records,
        records == 1 ? "" : "s", (long long)r->backup.point.id, (long long)sequel->backup.point.id);
}

static int execute_stage(krc_restore *r, krc_admin *target, const krc_options *options,
                         krc_error *error)
{
    int rc = run_call(r, execute, target, options, error);
    disconnect_from_target(r);
    return rc;
}

int krc_admin_restore(krc_admin *target, krc_restore *restore, const krc_options *options,
                      krc_error *error)
{
    KRC_TRY(krc_options_check(options, __func__, error));
    if (restore == NULL || restore->admin_id != target->id)
        return krc_fail(error, KRC_E_INVALID, "the restore was not planned with this handle");
    if (restore->sequel == NULL) {
        KRC_TRY(execute_stage(restore, target, options, error));
        if (restore->is_standby)
            KRC_TRY(run_call(restore, plan_sequel, target, options, error));
    }
    return restore->sequel != NULL ? execute_stage(restore->sequel, target, options, error)
                                   : KRC_OK;
}
