/*
 * A replay of segments that also saves groups, settings and restore points.  A thread with
 * handles of its own does the saving, so that a slow coordinator delays no record.
 */
#include "backup/back_up.h"

#include <krc-bindings.h>
#include <stdatomic.h>
#include <time.h>

#include "admin/handle.h"
#include "admin/options.h"
#include "backup/grace.h"
#include "backup/points/policy.h"
#include "backup/points/schedule.h"
#include "backup/save_topics.h"
#include "archive/storage.h"
#include "base/clock.h"
#include "base/partition_map.h"
#include "base/pattern.h"
#include "base/vec.h"
#include "base/thread.h"
#include "replay/losses.h"
#include "replay/replay.h"

enum { FIRST_MS = 2000, EVERY_MS = 60 * 1000, NAP_MS = 50 };

/* After a stop, a cluster that has responded gets this long for the groups, and again for the points. */
enum { LAST_STEP_MS = 10000 };

struct backing_up {
    const krc_config *config; /* these three are the caller's */
    const krc_replay_options *options;
    struct krc_backup_round *round; /* NULL: it is none */
    krc_config *for_replay, *for_saving;
    struct krc_supervisor supervisor;
    struct krc_partition_map named; /* the topics of `options`, and their partitions */
    struct krc_topic_set joined;    /* of a member */
    struct krc_save_memory saved;
    size_t saved_changes; /* krc_recorder_topic_changes when the settings were last saved */
    struct krc_point_schedule points;
    atomic_bool
        has_begun; /* the replay has made the archive its own; a new one had to be empty until then */
    _Atomic enum { BEFORE_REPLAY, BESIDE_REPLAY, JOINING_SAVER, AFTER_REPLAY } phase;
    struct krc_grace grace; /* for the steps after the replay */

    pthread_mutex_t mutex; /* for the caller's functions, and the rest */
    struct krc_partition_map
        frozen; /* topics that the archive has not followed into a new history: their saved offsets stay */
    krc_error failure; /* to add one */
    struct krc_replay_losses losses;
    bool has_told_of_lack; /* of a point */
};

/* ---- The caller's functions, one at a time --------------------------------------------------- */

static struct backing_up *enter(struct backing_up *b)
{
    pthread_mutex_lock(&b->mutex);
    return b;
}

static void leave(struct backing_up *b)
{
    pthread_mutex_unlock(&b->mutex);
}

static void note_beginning(struct backing_up *b)
{
    b->has_begun = true;
    if (b->round != NULL)
        b->round->has_begun(b->options->arg);
}

static bool relay_stop(void *arg)
{
    struct backing_up *b = enter(arg);
    bool result = b->options->stop(b->options->arg);
    leave(b);
    return result;
}

static bool relay_wants(void *arg, const struct krc_partition *partition)
{
    struct backing_up *b = enter(arg);
    bool result = b->options->wants(b->options->arg, partition);
    leave(b);
    return result;
}

static void relay_progress(void *arg, const struct krc_replay_progress *progress)
{
    struct backing_up *b = enter(arg);
    note_beginning(b);
    if (b->options->progress != NULL)
        b->options->progress(b->options->arg, progress);
    leave(b);
}

static void relay_caught_up(void *arg, bool is_caught_up)
{
    struct backing_up *b = enter(arg);
    note_beginning(b);
    if (b->config->caught_up != NULL)
        b->config->caught_up(b->options->arg, is_caught_up);
    leave(b);
}

static void relay_result(void *arg, const struct krc_replay_result *result)
{
    struct backing_up *b = enter(arg);
    note_beginning(b);
    if (b->round == NULL)
        krc_losses_add_result(&b->losses, result);
    if (b->options->result != NULL)
        b->options->result(b->options->arg, result);
    leave(b);
}

/* The accounts decide whether that is a loss, once the groups are saved. */
static bool may_be_purge(const struct krc_event *event)
{
    return (event->type == KRC_EVENT_RESET || event->type == KRC_EVENT_LOST) &&
           event->from < event->to && krc_has_repartition_name(event->topic);
}

static void tell_of_new_history(const struct backing_up *b, const struct krc_event *event)
{
    if (krc_partition_map_find(krc_supervisor_of(b->config)->renewed, event->topic,
                               event->partition) != NULL)
        krc_tell(b->losses.findings, KRC_FOUND_NOTE,
                 KRC_IN_PARTITION(event->topic, event->partition),
                 "saving %s-%d anew, as a full copy", event->topic, (int)event->partition);
    else
        krc_tell(b->losses.findings, KRC_FOUND_WARNING, KRC_IN_TOPIC(event->topic),
                 "topic %s was recreated, so the backup saves it separately, as a new history; any "
                 "earlier restore points still have the old topic",
                 event->topic);
}

static void relay_event(void *arg, const struct krc_event *event)
{
    struct backing_up *b = enter(arg);
    if (may_be_purge(event))
        krc_tell_event(b->losses.findings, KRC_FOUND_OFFSETS_PURGED, event);
    else if (b->round != NULL && event->type == KRC_EVENT_RECREATED)
        tell_of_new_history(b, event);
    else
        krc_losses_add_event(&b->losses, event);
    if (b->options->event != NULL)
        b->options->event(b->options->arg, event);
    leave(b);
}

static void note_durable(void *arg, const struct krc_durable *durable)
{
    krc_recorder_note(((struct backing_up *)arg)->points.recorder, durable);
}

static void note_pause(void *arg, const char *topic, const krc_error *why)
{
    krc_recorder_note_pause(((struct backing_up *)arg)->points.recorder, topic, why);
}

static void relay_failure(void *arg, const krc_error *error)
{
    struct backing_up *b = enter(arg);
    if (error->code == KRC_E_TRUNCATED || error->code == KRC_E_RECREATED)
        (void)!krc_partition_map_add(&b->frozen, error->topic, 0, 0, &b->failure);
    krc_recorder_note_failure(b->points.recorder, error);
    krc_losses_add_failure(&b->losses, error);
    if (b->options->failure != NULL)
        b->options->failure(b->options->arg, error);
    leave(b);
}

/* ---- Saving ---------------------------------------------------------------------------------- */

/* If a match fails, the replay fails with it, because it has the same patterns. */
static bool is_subscribed_to(const struct backing_up *b, const struct krc_partition *partition)
{
    const struct krc_confinement *only = &b->config->confinement;
    if (only->covers != NULL)
        return only->covers(only->arg, partition->topic, partition->is_internal);
    if (krc_partition_map_find(&b->named, partition->topic, KRC_ALL_PARTITIONS) != NULL)
        return true;
    return b->joined.count > 0 && krc_is_in_scope(&b->joined, b->config, partition, NULL) > 0;
}

static bool is_to_save(const struct backing_up *b, const struct krc_partition *partition)
{
    if (krc_partition_map_find(&b->frozen, partition->topic, 0) != NULL)
        return false;
    return is_subscribed_to(b, partition) || (!b->options->join && b->options->wants != NULL &&
                                              b->options->wants(b->options->arg, partition));
}

static int select_topics(struct backing_up *b, krc *source, krc_options *selection,
                         krc_error *error)
{
    struct krc_partition partition;
    KRC_TRY(krc_refresh_topics(source, NULL, error));
    enter(b);
    int rc = krc_return(b->failure.code, &b->failure, error);
    for (size_t i = 0; rc >= 0 && krc_source_partition(source, i, &partition); i++)
        if (is_to_save(b, &partition))
            rc = krc_options_select(selection, partition.topic, KRC_ALL_PARTITIONS, error);
    leave(b);
    return rc;
}

static void report_purged_topics(struct backing_up *b, const krc_committed_list *topics)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(topics, i)) != NULL; i++) {
        if (!krc_save_memo(&b->saved, row->topic)->is_purged)
            continue;
        if (b->round != NULL)
            b->round->was_purged(b->options->arg, row->topic);
        else if (krc_losses_excuse(&b->losses, row->topic))
            krc_tell(b->losses.findings, KRC_FOUND_NOTE, KRC_IN_TOPIC(row->topic),
                     "the lost offsets of topic %s are expected: Kafka Streams purges records once "
                     "it has read them",
                     row->topic);
    }
}

/* A follower also ends a round to begin full copies. */
static bool goes_on_following(const struct backing_up *b)
{
    const struct krc_full_copies *copies = b->points.options.full_copies;
    return b->options->follow && copies != NULL && copies->is_any_due &&
           !krc_is_interrupted(&b->config->interrupt);
}

/* Until then, a later saving or point may cure what one lacks. */
static bool is_run_ending(const struct backing_up *b)
{
    return b->phase == AFTER_REPLAY && !goes_on_following(b);
}

static void allow_after_stop(struct backing_up *b, int64_t ms)
{
    b->grace = (struct krc_grace){b->config->interrupt, .length_ms = ms};
}

/* With a new handle each time, which knows no deleted topics. */
static int save_once(struct backing_up *b, krc_error *error)
{
    krc_admin *admin = NULL;
    krc_options *selection = krc_options_new();
    int rc =
        selection == NULL ? krc_fail_nomem(error, 1) : krc_admin_open(&admin, b->for_saving, error);
    b->saved.is_provisional = !is_run_ending(b);
    if (rc >= 0)
        rc = select_topics(b, krc_admin_source(admin), selection, error);
    if (rc >= 0 && b->round != NULL)
        allow_after_stop(b, LAST_STEP_MS);
    if (rc >= 0 && krc_options_selection(selection) != NULL)
        rc = krc_save_groups(admin, b->options->to, selection, &b->saved, error);
    if (rc < 0)
        krc_error_in(error, "cannot save the groups");
    else if (b->phase == AFTER_REPLAY)
        report_purged_topics(b, krc_options_selection(selection));
    krc_options_free(selection);
    krc_admin_close(admin);
    return rc;
}

/* A topic that is deleted meanwhile must not end a follower. */
static int save(struct backing_up *b, krc_error *error)
{
    enum { SAVE_TRIES_MAX = 4 };
    int rc = save_once(b, error);
    for (int tries = 1; rc == KRC_E_NOT_FOUND && b->round != NULL && tries < SAVE_TRIES_MAX;
         tries++)
        rc = save_once(b, error);
    return rc;
}

static void warn_unsaved(const struct backing_up *b, const krc_error *error, const char *more)
{
    krc_admin_report(b->for_saving, KRC_FOUND_WARNING, KRC_NOWHERE, "%s%s", error->message, more);
}

/* ---- What restore points need ---------------------------------------------------------------- */

static bool is_wanted(void *arg, const struct krc_partition *partition)
{
    const struct backing_up *b = arg;
    return !b->options->join && b->options->wants != NULL && relay_wants(arg, partition);
}

static bool is_replayed(void *arg, const struct krc_partition *partition)
{
    struct backing_up *b = arg;
    if (b->options->join)
        return is_subscribed_to(b, partition);
    return krc_partition_map_find(&b->named, partition->topic, partition->partition) != NULL ||
           (b->options->follow && is_wanted(b, partition));
}

static void relay_published(void *arg, int64_t id, int64_t time_ms, bool is_proven)
{
    const struct backing_up *b = arg;
    if (b->round != NULL)
        b->round->has_published(b->options->arg, id, time_ms, is_proven);
}

static void warn_of_point(void *arg, const krc_error *what)
{
    struct backing_up *b = arg;
    bool is_final = is_run_ending(b);
    b->has_told_of_lack |= is_final;
    krc_admin_report(b->for_saving, is_final ? KRC_FOUND_NO_POINT : KRC_FOUND_WARNING, KRC_NOWHERE,
                     "%s", what->message);
}

/* ---- When to save ---------------------------------------------------------------------------- */

/* In a bucket, each topic whose groups have moved costs requests.  A backup is restored from its points,
 * which have their own offsets, so it saves the topics' files no more often than their records. */
static int64_t saving_period_ms(const struct backing_up *b)
{
    if (b->round == NULL || !krc_location_has(b->options->to, KRC_HAS_SERVER))
        return EVERY_MS;
    return krc_greatest(
        EVERY_MS, krc_commit_period_ms(krc_file_commit_delay_ms(b->config, b->options->to, 0)));
}

/* A point is of little use without the settings of its topics, so it waits until they are saved.  Older
 * ones will do: a cluster that has just died gives no others. */
static void *keep_saving(void *arg)
{
    struct backing_up *b = arg;
    krc_error error;
    int64_t allowed_ms = krc_monotonic_ms() + FIRST_MS, due_ms = 0, warn_ms = 0;
    while (b->phase == BESIDE_REPLAY) {
        nanosleep(&(struct timespec){.tv_nsec = NAP_MS * 1000000L}, NULL);
        if (!b->has_begun)
            continue;
        krc_schedule_take(&b->points);
        size_t changes = krc_recorder_topic_changes(b->points.recorder);
        int64_t now_ms = krc_monotonic_ms();
        if (now_ms >= allowed_ms && (now_ms >= due_ms || changes != b->saved_changes)) {
            int64_t read_ms = krc_recorder_read_ms(b->points.recorder);
            int rc = save(b, &error);
            if (rc >= 0)
                b->saved_changes = changes;
            else if (changes != b->saved_changes)
                krc_schedule_hold_back(&b->points, read_ms, &error);
            if (rc < 0 && rc != KRC_E_INTERRUPTED && now_ms >= warn_ms) {
                warn_unsaved(b, &error, "; retrying within a minute");
                warn_ms = now_ms + EVERY_MS;
            }
            allowed_ms = krc_monotonic_ms() + FIRST_MS;
            due_ms = krc_monotonic_ms() + (rc >= 0 ? saving_period_ms(b) : EVERY_MS);
        }
        if (b->round != NULL)
            b->round->is_refused(b->options->arg, krc_schedule_refusal(&b->points));
        if (changes == b->saved_changes)
            krc_schedule_publish(&b->points);
    }
    return NULL;
}

static bool is_saving_interrupted(void *arg)
{
    struct backing_up *b = arg;
    if (b->phase == BEFORE_REPLAY)
        return krc_is_interrupted(&b->config->interrupt) ||
               (b->options->stop != NULL && relay_stop(b));
    return b->phase == AFTER_REPLAY ? krc_grace_is_over(&b->grace) : b->phase == JOINING_SAVER;
}

/* Returns the omissions.  With "strict", the lack of a proven point is one. */
static int save_with_point(struct backing_up *b, int replayed, krc_error *error)
{
    allow_after_stop(b, KRC_CLUSTER_GRACE_MS);
    int omissions = save(b, error);
    if (omissions < 0) {
        /* The cluster may be gone, and the points that were taken of it are all that is left. */
        if (krc_recorder_topic_changes(b->points.recorder) == b->saved_changes)
            krc_schedule_publish_now(&b->points);
        if (omissions != KRC_E_MISMATCH || !b->options->follow)
            krc_schedule_give_up(&b->points, error);
        return omissions;
    }
    allow_after_stop(b, b->grace.length_ms);
    int outcome = krc_schedule_end(&b->points, replayed, error);
    KRC_TRY(outcome);
    bool lacks_point =
        outcome != KRC_POINT_PROVEN && (outcome != KRC_POINT_NOT_YET || b->round == NULL);
    if (b->round != NULL)
        b->round->point = (enum krc_point_outcome)outcome;
    if (lacks_point && !b->has_told_of_lack && replayed >= 0 && !goes_on_following(b))
        krc_tell(b->losses.findings, KRC_FOUND_NO_POINT, KRC_NOWHERE,
                 "this run ends without a restore point that is proven to be consistent");
    return omissions + (b->config->is_strict && lacks_point);
}

/* Also after a replay that has failed with `rc`: its other partitions are a backup. */
static int save_last(struct backing_up *b, int rc, krc_error *error)
{
    krc_error unsaved;
    krc_save_memory_distrust(&b->saved);
    int omissions = save_with_point(b, rc, &unsaved);
    if (omissions >= 0)
        return rc < 0 ? rc : omissions;
    if (rc >= 0 && omissions != KRC_E_MISMATCH && goes_on_following(b)) {
        warn_unsaved(b, &unsaved, "; retrying within a minute");
        return rc;
    }
    if (rc < 0 && rc != KRC_E_INCOMPLETE) {
        if (rc != KRC_E_MISMATCH || omissions != rc)
            warn_unsaved(b, &unsaved, "");
        return rc;
    }
    relay_failure(b, &unsaved);
    return krc_return(omissions, &unsaved, error);
}

/* ---- The call -------------------------------------------------------------------------------- */

static int check_backup(const krc_config *config, const krc_replay_options *options,
                        krc_error *error)
{
    if (options->recover)
        return krc_fail(error, KRC_E_INVALID,
                        "the option `recover` cannot be combined with saving groups: recover with "
                        "a plain replay");
    if (options->join && !krc_runs_as_backup(config) &&
        (!krc_location_has(options->to, KRC_HAS_MANY_WRITERS) || config->group_id[0] == '\0'))
        return krc_fail(error, KRC_E_INVALID,
                        "a member of a group can write a shared backup only in a bucket, and needs "
                        "a group.id; for a directory, use one writer with more jobs");
    if (krc_config_skips_existing(config))
        return krc_fail(error, KRC_E_INVALID,
                        "auto.offset.reset=%s would leave existing records out of the "
                        "backup: set it to nearest",
                        krc_config_get(config, "auto.offset.reset"));
    return KRC_OK;
}

static int name_backup_topics(struct backing_up *b, krc_error *error)
{
    if (b->options->join)
        KRC_TRY(krc_topic_set_add_whole(&b->joined, b->options->topics, b->options->topic_count,
                                        error));
    for (size_t i = 0; i < b->options->partition_count; i++) {
        const char *topic = b->options->partitions[i].topic;
        KRC_TRY(krc_check_topic_name(topic, error));
        KRC_TRY(krc_partition_map_add(&b->named, topic, KRC_ALL_PARTITIONS, 0, error));
        KRC_TRY(
            krc_partition_map_add(&b->named, topic, b->options->partitions[i].partition, 0, error));
    }
    return KRC_OK;
}

static int prepare_backup(struct backing_up *b, krc_error *error)
{
    KRC_TRY(check_backup(b->config, b->options, error));
    KRC_TRY(name_backup_topics(b, error));
    b->for_replay = krc_config_copy(b->config);
    b->for_saving = krc_config_copy(b->config);
    if (b->for_replay == NULL || b->for_saving == NULL)
        return krc_fail_nomem(error, sizeof *b->config);
    if (b->options->follow) /* it may have no record to report */
        krc_config_set_caught_up(b->for_replay, relay_caught_up);
    /* No point is published until the replay, too, has found a new partition.  Of the two names of
     * this property, the one below wins. */
    if (b->options->follow && b->for_replay->metadata_max_age_ms > KRC_POINT_EVERY_MS)
        KRC_TRY(krc_config_set(b->for_replay, "topic.metadata.refresh.interval.ms", "3000", error));
    if (b->for_replay->reset_policy == KRC_RESET_NEAREST)
        b->for_replay->reset_policy = KRC_RESET_WHOLE;
    b->supervisor = *krc_supervisor_of(b->config);
    b->supervisor.durable = note_durable;
    b->supervisor.paused = note_pause;
    b->supervisor.wants_commit = &b->points.wants_commit;
    b->for_replay->supervisor = &b->supervisor;
    b->for_replay->findings = NULL; /* the functions above add them */
    krc_config_set_interrupt(b->for_saving, is_saving_interrupted, b);
    krc_config_set_note(b->for_saving, relay_event, b);
    krc_config_set_stats(b->for_saving, NULL);
    KRC_TRY(krc_config_set(b->for_saving, "offset.store.file", "", error));
    KRC_TRY(krc_config_set(b->for_saving, "commit.to.group", "false", error));
    b->saved.stop_silence_ms = KRC_METADATA_SILENCE_MS;
    b->saved.own_group = b->options->join ? b->config->group_id : NULL;
    b->points.options =
        (struct krc_recorder_options){.to = b->options->to,
                                      .follows = b->options->follow,
                                      .covers = is_replayed,
                                      .wants = is_wanted,
                                      .warn = warn_of_point,
                                      .arg = b,
                                      .group = b->saved.own_group,
                                      .stats = b->config->stats,
                                      .may_retake = b->round != NULL && b->round->may_retake,
                                      .has_published = relay_published};
    if (b->round != NULL) {
        b->points.options.confirmed = b->round->confirmed;
        b->points.options.full_copies = b->round->full_copies;
    }
    return krc_recorder_new(&b->points.recorder, b->for_saving, b->points.options, error);
}

static int replay_and_save(struct backing_up *b, const struct krc_replay_range *range,
                           krc_error *error)
{
    pthread_t saver;
    krc_replay_options relayed = *b->options;
    relayed.arg = b;
    relayed.stop = relayed.stop != NULL ? relay_stop : NULL;
    relayed.wants = relayed.wants != NULL ? relay_wants : NULL;
    relayed.progress = relay_progress;
    relayed.event = relay_event;
    relayed.result = relay_result;
    relayed.failure = relay_failure;
    KRC_TRY(krc_schedule_begin(&b->points, error));
    b->phase = BESIDE_REPLAY;
    KRC_TRY(krc_thread_start(&saver, keep_saving, b, error));
    int rc = krc_replay_resolved(b->for_replay, &relayed, range, error);
    b->phase = JOINING_SAVER;
    pthread_join(saver, NULL);
    b->phase = AFTER_REPLAY;
    return b->has_begun ? save_last(b, rc, error) : rc;
}

static int back_up_range(const krc_config *config, const krc_replay_options *options,
                         const struct krc_replay_range *range, struct krc_backup_round *round,
                         krc_error *error)
{
    krc_error why = {0};
    struct backing_up b = {config, options, round, .losses = {.findings = config->findings}};
    pthread_mutex_init(&b.mutex, NULL);
    int rc = prepare_backup(&b, &why);
    if (rc >= 0)
        rc = replay_and_save(&b, range, &why);
    krc_recorder_free(b.points.recorder);
    krc_losses_end(&b.losses, config->new_losses_only);
    krc_config_free(b.for_replay);
    krc_config_free(b.for_saving);
    krc_partition_map_free(&b.named);
    krc_topic_set_free(&b.joined);
    krc_save_memory_free(&b.saved);
    krc_partition_map_free(&b.frozen);
    pthread_mutex_destroy(&b.mutex);
    return krc_return(rc, &why, error);
}

int krc_back_up(const krc_config *config, const krc_replay_options *options,
                struct krc_backup_round *round, krc_error *error)
{
    return back_up_range(config, options, &KRC_WHOLE_RANGE, round, error);
}

int krc_back_up_resolved(const krc_config *config, const krc_replay_options *options,
                         const struct krc_replay_range *range, krc_error *error)
{
    return back_up_range(config, options, range, NULL, error);
}
