/*
 * krc_run_backup: runs a whole backup, as krc backup does.  A run that ends by itself has *rounds*:
 * each lists the topics, takes a point, and saves the records up to it.  If the cluster has changed
 * under a round, another one follows, which has little left to read.
 */
#include <krc-bindings.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "archive/spool.h"
#include "backup/back_up.h"
#include "backup/grace.h"
#include "backup/points/policy.h"
#include "backup/run/maintenance.h"
#include "backup/run/moved_cluster.h"
#include "backup/run/unknown_topic.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "consumer/config/config.h"

enum { ROUNDS_MAX = 12, PAUSE_STEP_MS = 50, MEMBER_PAUSE_MS = 2000, MEMBER_PAUSE_MAX_MS = 30000 };

struct backup_run {
    const krc_options *options;
    krc_config *config;
    krc_replay_options replay;
    struct krc_supervisor supervisor;
    struct krc_coverage coverage;
    struct krc_backup_outcome outcome;
    struct krc_maintenance maintenance;
    struct krc_covered_partitions covered;
    char cluster_id[64];
    struct krc_partition_map continued;
    struct krc_unknown_topics unknown_topics;
    struct krc_full_copies full_copies;
    struct krc_confirmation confirmed;
    int64_t earlier_records, records; /* of the rounds before; of this one */
    bool has_failure;                 /* of this round, among the findings */
    bool has_round_failed;
    atomic_bool has_failed_match;
};

/* ---- What a round reports -------------------------------------------------------------------- */

/* If the match of a new topic fails, the run fails in the end, but still saves the other topics. */
static bool covers_topic(void *arg, const char *topic, bool is_internal)
{
    struct backup_run *run = arg;
    krc_error error;
    int rc = krc_covers(&run->coverage, topic, is_internal, &error);
    if (rc < 0 && !atomic_exchange(&run->has_failed_match, true))
        krc_findings_add_error(run->outcome.findings, &error);
    return rc > 0;
}

static bool wants_partition(void *arg, const struct krc_partition *p)
{
    return covers_topic(arg, p->topic, p->is_internal);
}

static int continues_history(void *arg, const struct krc_history_end *end, krc_error *error)
{
    return krc_unknown_topic_continues(&((struct backup_run *)arg)->unknown_topics, end, error);
}

static void pass_progress(void *arg, const struct krc_replay_progress *read)
{
    struct backup_run *run = arg;
    run->records = read->records;
    krc_options_report(run->options, &(struct krc_progress){.read = read});
}

static void count_result(void *arg, const struct krc_replay_result *result)
{
    krc_outcome_count(&((struct backup_run *)arg)->outcome, result);
}

static void note_round_failure(void *arg, const krc_error *error)
{
    (void)error;
    ((struct backup_run *)arg)->has_failure = true;
}

static void note_archive(void *arg)
{
    ((struct backup_run *)arg)->maintenance.is_archive = true;
}

static void note_published_point(void *arg, int64_t id, int64_t time_ms, bool is_proven)
{
    struct backup_run *run = arg;
    if (is_proven)
        run->confirmed = (struct krc_confirmation){id, .time_ms = time_ms};
    krc_maintenance_note_point(&run->maintenance, id, time_ms, is_proven);
}

static void note_refusal(void *arg, const krc_error *why)
{
    krc_outcome_set_refusal(&((struct backup_run *)arg)->outcome, why);
}

static void note_purged_topic(void *arg, const char *topic)
{
    krc_outcome_excuse(&((struct backup_run *)arg)->outcome, topic);
}

static bool is_full_copy_due(void *arg)
{
    return ((struct backup_run *)arg)->full_copies.is_any_due;
}

/* ---- Rounds ---------------------------------------------------------------------------------- */

/* Returns what the round has; its failure is a finding. */
static int run_round(struct backup_run *run, struct krc_backup_round *round)
{
    krc_error error;
    if (!run->replay.join) {
        run->replay.partitions = run->covered.list;
        run->replay.partition_count = run->covered.count;
    }
    if (run->full_copies.every_ms > 0 && (round->may_retake || run->replay.follow))
        round->full_copies = &run->full_copies;
    round->confirmed = run->confirmed;
    run->has_failure = false;
    run->earlier_records += run->records;
    run->records = 0;
    int rc = krc_back_up(run->config, &run->replay, round, &error);
    run->has_round_failed = rc < 0;
    if (rc < 0 && !run->has_failure && !(rc == KRC_E_INTERRUPTED && run->replay.follow))
        krc_findings_add_error(run->outcome.findings, &error);
    return rc;
}

/* So that the others can end what they have begun. */
static void pause_member(const struct backup_run *run, int waits)
{
    int64_t end_ms =
        krc_monotonic_ms() + krc_least((int64_t)waits * MEMBER_PAUSE_MS, MEMBER_PAUSE_MAX_MS);
    while (krc_monotonic_ms() < end_ms && !krc_is_interrupted(&run->config->interrupt))
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_STEP_MS * 1000000L}, NULL);
}

/*
 * The next round leaves out the topics that are gone, and forgets this round's failures.  To a pattern,
 * such a topic is like one that was deleted before the run.  But a topic that the user has named
 * would have failed that run.
 */
static void report_unsaved_names(struct backup_run *run, const struct krc_covered_partitions *now)
{
    const struct krc_topic_set *selected = &run->coverage.included;
    for (size_t i = 0; i < selected->count; i++) {
        const char *topic = krc_topic_set_name(selected, i);
        if (!krc_covered_keeps(&run->covered, now, topic) &&
            krc_partition_map_find(&now->by_name, topic, 0) == NULL)
            krc_tell(run->outcome.findings, KRC_FOUND_END_NOT_REACHED, KRC_IN_TOPIC(topic),
                     "topic %s was deleted or hidden during the run, so its newest records may not "
                     "be saved; if it is gone for good, no longer name it",
                     topic);
    }
}

/* After a round without a proven point: whether another one is worth it. */
static bool prepare_retake(struct backup_run *run, bool may_do_better)
{
    struct krc_covered_partitions now = {0};
    krc_error ignored; /* the round has said what is wrong with the cluster */
    if (krc_coverage_list(&run->coverage, run->config, &now, &ignored) < 0 || now.count == 0 ||
        (!may_do_better && krc_covered_are_same(&run->covered, &now))) {
        krc_covered_free(&now);
        return false;
    }
    if (run->has_round_failed)
        report_unsaved_names(run, &now);
    krc_outcome_retake(&run->outcome, &run->covered, &now);
    krc_covered_free(&run->covered);
    run->covered = now;
    return true;
}

/* A member takes turns as long as it only waits for others: it gets their partitions if they die. */
static void run_rounds(struct backup_run *run)
{
    for (int rounds = 1, waits = 0;; rounds++) {
        struct krc_backup_round round = {.may_retake = !run->replay.follow && rounds < ROUNDS_MAX,
                                         .has_begun = note_archive,
                                         .has_published = note_published_point,
                                         .is_refused = note_refusal,
                                         .was_purged = note_purged_topic};
        int rc = run_round(run, &round);
        if (krc_is_interrupted(&run->config->interrupt))
            return;
        if (krc_full_copies_begin(&run->full_copies) && (rc >= 0 || !run->replay.follow)) {
            (void)prepare_retake(run, true); /* else that round says what is wrong */
            continue;
        }
        if (!round.may_retake || (round.point == KRC_POINT_PROVEN && rc >= 0))
            return;
        if (round.point == KRC_POINT_AWAITED && rc >= 0) {
            pause_member(run, ++waits);
            rounds--;
        }
        if (!prepare_retake(run, round.point == KRC_POINT_SPOILED ||
                                     (round.point != KRC_POINT_UNPROVEN && rc >= 0)))
            return;
    }
}

/* ---- Settings -------------------------------------------------------------------------------- */

static void choose_compression(struct backup_run *run)
{
    const struct krc_archive_layout *layout = &run->maintenance.layout;
    const char *asked = krc_option_text(run->options, KRC_OPTION_COMPRESS);
    bool compresses = asked == NULL || strcmp(asked, "zstd") == 0;
    if (layout->exists && asked != NULL && compresses != layout->is_compressed)
        krc_tell(run->outcome.findings, KRC_FOUND_WARNING, KRC_NOWHERE,
                 "%s %s has no effect: %s stays %s, as it was when it was created",
                 krc_option_label(run->options, KRC_OPTION_COMPRESS), asked, run->replay.to,
                 layout->is_compressed ? "compressed" : "uncompressed");
    if (layout->exists ? layout->is_compressed : compresses)
        run->replay.compression = KRC_REPLAY_ZSTD;
}

/* A file of properties may be that of an application, with its group and its reset policy. */
static int adopt_layout(struct backup_run *run, krc_error *error)
{
    const struct krc_archive_layout *layout = &run->maintenance.layout;
    char period[24];
    if (!layout->exists && run->config->store_file[0] != '\0')
        return krc_fail(
            error, KRC_E_INVALID,
            "a new backup keeps its offsets in its own files: do not name an offset store");
    snprintf(period, sizeof period, "%lld", (long long)layout->rotate_ms);
    run->replay.rotate_bytes = layout->rotate_bytes;
    KRC_TRY(krc_config_set(run->config, "rotate.interval.ms", period, error));
    if (!run->replay.join)
        KRC_TRY(krc_config_set(run->config, "group.id", layout->group, error));
    choose_compression(run);
    return KRC_OK;
}

static int configure_backup(struct backup_run *run, krc_error *error)
{
    static const char *const properties[][2] = {{"auto.offset.reset", "nearest"},
                                                {"isolation.level", "read_committed"},
                                                {"commit.to.group", "false"},
                                                {"strict", "true"}};
    static const char *const all_topics[] = {"^"};
    size_t count;
    const char *const *topics = krc_option_values(run->options, KRC_OPTION_TOPIC, &count);
    for (size_t i = 0; i < sizeof properties / sizeof *properties; i++)
        KRC_TRY(krc_config_set(run->config, properties[i][0], properties[i][1], error));
    run->supervisor = (struct krc_supervisor){.continues = continues_history,
                                              .continues_arg = run,
                                              .continued = &run->continued,
                                              .renewed = &run->full_copies.begun};
    run->config->supervisor = &run->supervisor;
    run->config->policy = &krc_backup_policy;
    run->config->confinement = (struct krc_confinement){
        run->cluster_id, covers_topic, run,
        "if the cluster was lost, restore it first; then continue with --moved-cluster, after "
        "which new restore points describe this cluster"};
    run->full_copies.every_ms = krc_option_number(run->options, KRC_OPTION_FULL_EVERY_MS);
    run->full_copies.before_ms = run->replay.follow ? INT64_MAX : krc_now_ms();
    run->replay.stop =
        run->replay.follow && run->full_copies.every_ms > 0 ? is_full_copy_due : NULL;
    run->config->caught_up = NULL; /* its argument would not be the application's */
    run->config->findings = run->outcome.findings;
    if (run->replay.join) {
        run->replay.topics = count > 0 ? topics : all_topics;
        run->replay.topic_count = count > 0 ? count : 1;
    }
    return KRC_OK;
}

/* A cluster that takes the address later on is refused. */
static int adopt_cluster(struct backup_run *run, krc_error *error)
{
    const struct krc_archive_layout *layout = &run->maintenance.layout;
    memcpy(run->cluster_id, run->covered.cluster_id, sizeof run->cluster_id);
    if (!layout->exists || strcmp(layout->cluster_id, run->cluster_id) == 0 ||
        !run->config->moved_cluster)
        return KRC_OK;
    run->maintenance.record.growth.base.measured_ms = 0; /* a new first copy is no growth */
    return krc_prepare_move(run->replay.to, run->config, &run->covered, &run->continued, error);
}

/* ---- The call -------------------------------------------------------------------------------- */

/* Only large uploads need a scratch file, so a trial would not show that they fail. */
static void check_scratch_directory(const struct backup_run *run)
{
    if (krc_has_prefix(run->replay.to, "s3://") &&
        access(krc_scratch_directory(), W_OK | X_OK) != 0)
        krc_tell(run->outcome.findings, KRC_FOUND_WARNING, KRC_NOWHERE,
                 "cannot write to %s, so a run with more records than fit in memory will fail; set "
                 "TMPDIR to a writable directory",
                 krc_scratch_directory());
}

/* If a follower is stopped as it starts, the cluster's response shows that it was healthy. */
static int list_first_partitions(struct backup_run *run, krc_error *error)
{
    struct krc_grace grace = {run->config->interrupt,
                              .length_ms = run->replay.follow ? KRC_CLUSTER_GRACE_MS : 0};
    krc_config_set_interrupt(run->config, krc_grace_is_over, &grace);
    int rc = krc_coverage_list(&run->coverage, run->config, &run->covered, error);
    run->config->interrupt = grace.interrupt;
    return rc;
}

static int back_up_cluster(struct backup_run *run, krc_error *error)
{
    KRC_TRY(configure_backup(run, error));
    check_scratch_directory(run);
    KRC_TRY(krc_maintenance_open(&run->maintenance, error));
    run->confirmed = (struct krc_confirmation){run->maintenance.record.point,
                                               run->maintenance.record.confirmed_ms,
                                               run->maintenance.had_succeeded};
    KRC_TRY(adopt_layout(run, error));
    KRC_TRY(list_first_partitions(run, error));
    KRC_TRY(krc_coverage_check(&run->coverage, &run->covered, run->replay.follow,
                               run->outcome.findings, error));
    KRC_TRY(adopt_cluster(run, error));
    krc_outcome_settle(&run->outcome);
    KRC_TRY(krc_maintenance_start(&run->maintenance, error));
    run_rounds(run);
    if (run->replay.follow || run->maintenance.point > 0 ||
        !krc_is_interrupted(&run->config->interrupt))
        return KRC_OK;
    krc_outcome_retake(&run->outcome, &run->covered, &run->covered);
    return krc_fail(error, KRC_E_INTERRUPTED, "interrupted: the next run continues the backup");
}

static void summarise_run(const struct backup_run *run)
{
    long long records = run->earlier_records + run->records;
    long long proven = run->maintenance.point, newest = run->maintenance.newest_point;
    size_t topics = run->covered.topic_count;
    if (run->replay.follow && proven > 0)
        krc_tell(run->outcome.findings, KRC_FOUND_NOTE, KRC_NOWHERE,
                 "stopped; the last %s restore point is %lld",
                 run->maintenance.flaw.code < 0 && proven == newest ? "(incomplete)" : "consistent",
                 proven);
    else if (run->replay.follow && newest == 0 && run->outcome.worst.code == KRC_OK)
        krc_tell(run->outcome.findings, KRC_FOUND_NOTE, KRC_NOWHERE,
                 "stopped before this run could create a restore point; the next run continues the "
                 "backup");
    else if (!run->replay.follow && newest > 0)
        krc_tell(run->outcome.findings, KRC_FOUND_NOTE, KRC_NOWHERE,
                 "saved %lld new record%s of %zu topic%s; restore point %lld is %s", records,
                 records == 1 ? "" : "s", topics, topics == 1 ? "" : "s", newest,
                 run->maintenance.flaw.code < 0 ? "incomplete"
                 : newest != proven             ? "not proven"
                                                : "consistent");
}

static int check_backup_call(const krc_config *config, const char *archive,
                             const krc_options *options, krc_error *error)
{
    KRC_TRY(krc_options_check(options, "krc_run_backup", error));
    if (archive == NULL || archive[0] == '\0' || krc_has_prefix(archive, "sqlite:"))
        return krc_fail(
            error, KRC_E_INVALID,
            "a backup needs a place to write to: name a directory, or s3://BUCKET/PREFIX");
    if (config->bootstrap_servers[0] == '\0' || config->log_dir_count > 0)
        return krc_fail(
            error, KRC_E_INVALID,
            "a backup is made from a cluster: set bootstrap.servers, and do not set log.dirs");
    if (krc_option_number(options, KRC_OPTION_JOIN) &&
        (config->group_id[0] == '\0' || krc_option_number(options, KRC_OPTION_JOBS) > 1))
        return krc_fail(error, KRC_E_INVALID,
                        "%s needs a group.id, and cannot be used with more than one job",
                        krc_option_label(options, KRC_OPTION_JOIN));
    return KRC_OK;
}

/* From here on, each failure is a finding, and the archive learns of it. */
static int run_to_verdict(struct backup_run *run, krc_error *error)
{
    krc_error why = {0};
    if (back_up_cluster(run, &why) < 0)
        krc_findings_add_error(run->outcome.findings, &why);
    int rc = krc_maintenance_finish(&run->maintenance, error);
    summarise_run(run);
    return rc;
}

int krc_run_backup(const krc_config *config, const char *archive, const krc_options *options,
                   krc_error *error)
{
    krc_error why = {0};
    KRC_TRY(check_backup_call(config, archive, options, error));
    struct backup_run run = {
        options, krc_config_copy(config),
        .replay = {archive, KRC_REPLAY_SEGMENT,
                   .jobs = (int)krc_option_number(options, KRC_OPTION_JOBS), .new_history = true,
                   .follow = krc_option_number(options, KRC_OPTION_FOLLOW),
                   .join = krc_option_number(options, KRC_OPTION_JOIN), .wants = wants_partition,
                   .arg = &run, .progress = pass_progress, .result = count_result,
                   .failure = note_round_failure}};
    run.maintenance =
        (struct krc_maintenance){archive,           run.config,
                                 &run.outcome,      krc_option_number(options, KRC_OPTION_KEEP_MS),
                                 run.replay.follow, .is_member = run.replay.join};
    krc_unknown_topics_open(&run.unknown_topics, archive, run.config);
    int covers = krc_coverage_open(&run.coverage, config, options, &why);
    int rc = krc_outcome_open(&run.outcome, config->findings, !run.replay.follow, &why);
    if (covers < 0 || rc < 0 || run.config == NULL)
        rc = why.code < 0 ? why.code : krc_fail_nomem(&why, sizeof *config);
    else
        rc = run_to_verdict(&run, &why);
    krc_maintenance_close(&run.maintenance);
    krc_unknown_topics_close(&run.unknown_topics);
    krc_full_copies_free(&run.full_copies);
    krc_covered_free(&run.covered);
    krc_partition_map_free(&run.continued);
    krc_outcome_close(&run.outcome);
    krc_coverage_close(&run.coverage);
    krc_config_free(run.config);
    return krc_return(rc, &why, error);
}
