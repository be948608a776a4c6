/*
 * krc_back_up: a replay of segments that also saves groups, settings and restore points.  A thread with
 * handles of its own does the saving, so that a slow coordinator delays no record.
 */
#include "admin/archive/back_up.h"

#include <stdatomic.h>
#include <time.h>

#include "admin/handle.h"
#include "admin/options.h"
#include "admin/points/recorder.h"
#include "admin/restore/save.h"
#include "base/clock.h"
#include "base/partition_map.h"
#include "base/thread.h"
#include "consumer/config/for_command.h"

enum { FIRST_MS = 2000, EVERY_MS = 60 * 1000, NAP_MS = 50, GRACE_MS = 3000 };
enum { POINT_EVERY_MS = 3000, PUBLISH_EVERY_MS = 250, POINT_PATIENCE_MS = 20 * 60 * 1000 };

struct backing_up {
    const krc_config *config; /* these three are the caller's */
    const krc_replay_options *options;
    struct krc_backup_hooks hooks;
    krc_config *for_replay, *for_saving;
    struct krc_partition_map named;        /* the topics of `options`, and their partitions */
    struct krc_partition_map share_groups; /* that a warning has named */
    struct krc_recorder *recorder;
    int64_t taking_ms;       /* how long the last point took */
    krc_error point_trouble; /* the last one */
    atomic_bool
        has_begun; /* the replay has made the archive its own; a new one had to be empty until then */
    _Atomic enum { BEFORE_REPLAY, BESIDE_REPLAY, JOINING_SAVER, AFTER_REPLAY } phase;
    int64_t late_ms; /* when to give up the last saving; 0: not interrupted yet */

    pthread_mutex_t mutex; /* for the caller's functions, and the rest */
    struct krc_partition_map
        frozen; /* topics that the archive has not followed into a new history: their saved offsets stay */
    krc_error failure; /* to add one */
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
    b->has_begun = true;
    if (b->options->progress != NULL)
        b->options->progress(b->options->arg, progress);
    leave(b);
}

static void relay_caught_up(void *arg, bool is_caught_up)
{
    struct backing_up *b = enter(arg);
    b->has_begun = true;
    if (b->config->caught_up != NULL)
        b->config->caught_up(b->options->arg, is_caught_up);
    leave(b);
}

static void relay_result(void *arg, const struct krc_replay_result *result)
{
    struct backing_up *b = enter(arg);
    b->has_begun = true;
    if (b->options->result != NULL)
        b->options->result(b->options->arg, result);
    leave(b);
}

static void relay_event(void *arg, const struct krc_event *event)
{
    struct backing_up *b = enter(arg);
    if (b->options->event != NULL)
        b->options->event(b->options->arg, event);
    leave(b);
}

static void note_durable(void *arg, const struct krc_durable *durable)
{
    krc_recorder_note(((struct backing_up *)arg)->recorder, durable);
}

static void relay_failure(void *arg, const krc_error *error)
{
    struct backing_up *b = enter(arg);
    if (error->code == KRC_E_TRUNCATED || error->code == KRC_E_RECREATED)
        (void)!krc_partition_map_add(&b->frozen, error->topic, 0, 0, &b->failure);
    krc_recorder_note_failure(b->recorder, error);
    if (b->options->failure != NULL)
        b->options->failure(b->options->arg, error);
    leave(b);
}

/* ---- Saving ---------------------------------------------------------------------------------- */

static bool is_to_save(const struct backing_up *b, const struct krc_partition *partition)
{
    if (krc_partition_map_find(&b->frozen, partition->topic, 0) != NULL)
        return false;
    return krc_partition_map_find(&b->named, partition->topic, KRC_ALL_PARTITIONS) != NULL ||
           (b->options->wants != NULL && b->options->wants(b->options->arg, partition));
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

/* With a new handle each time, which knows no deleted topics. */
static int save(struct backing_up *b, krc_error *error)
{
    krc_admin *admin = NULL;
    krc_options *selection = krc_options_new();
    int rc =
        selection == NULL ? krc_fail_nomem(error, 1) : krc_admin_open(&admin, b->for_saving, error);
    if (rc >= 0) {
        krc_admin_set_warn(admin, b->hooks.warn);
        rc = select_topics(b, krc_admin_source(admin), selection, error);
    }
    if (rc >= 0 && krc_options_selection(selection) != NULL)
        rc = krc_save_groups_again(admin, b->options->to, selection, &b->share_groups, error);
    if (rc < 0)
        krc_error_in(error, "cannot save the groups");
    krc_options_free(selection);
    krc_admin_close(admin);
    return rc;
}

static void warn_unsaved(const struct backing_up *b, const krc_error *error, const char *more)
{
    if (b->hooks.warn != NULL)
        b->hooks.warn("%s%s", error->message, more);
    else
        krc_admin_note(b->for_saving, "%s%s", error->message, more);
}

/* ---- Restore points -------------------------------------------------------------------------- */

static bool is_replayed(void *arg, const struct krc_partition *partition)
{
    struct backing_up *b = arg;
    return krc_partition_map_find(&b->named, partition->topic, partition->partition) != NULL ||
           (b->options->follow && b->options->wants != NULL && relay_wants(b, partition));
}

/* Says each trouble once, until a proven point is saved. */
static void note_point_result(struct backing_up *b, int rc, const krc_error *error)
{
    if (rc > 0)
        b->point_trouble.code = KRC_OK;
    if (rc >= 0 || rc == KRC_E_INTERRUPTED || rc == b->point_trouble.code)
        return;
    b->point_trouble = *error;
    warn_unsaved(b, error, "");
}

/* Returns when the next is due.  Taking points gets at most a quarter of the time.  A single
 * slow one does not count: it may have waited for a broker to return. */
static int64_t take_next_point(struct backing_up *b)
{
    krc_error error;
    int64_t begun_ms = krc_monotonic_ms();
    int rc = krc_recorder_take(b->recorder, &error);
    if (rc >= 0)
        rc = krc_recorder_check_waiting(b->recorder, POINT_PATIENCE_MS, &error);
    note_point_result(b, rc, &error);
    int64_t taking_ms = krc_monotonic_ms() - begun_ms;
    int64_t period_ms = 4 * (taking_ms < b->taking_ms ? taking_ms : b->taking_ms);
    b->taking_ms = rc >= 0 ? taking_ms : 0;
    return begun_ms + (rc >= 0 && period_ms > POINT_EVERY_MS ? period_ms : POINT_EVERY_MS);
}

/* A replay that ends by itself reads what is there at its start, so its point comes first.  The
 * records are worth saving without one, and the replay has more to say about most failures. */
static int take_first_point(struct backing_up *b, krc_error *error)
{
    int rc = krc_recorder_take(b->recorder, &b->point_trouble);
    if (rc >= 0)
        rc = krc_recorder_await_stable(b->recorder, &b->point_trouble);
    b->point_trouble.code = rc;
    return rc == KRC_E_NOMEM ? krc_return(rc, &b->point_trouble, error) : KRC_OK;
}

/* If the applications stand still by now, the end of the replay is a point, too. */
static int save_last_point(struct backing_up *b, int replayed, krc_error *error)
{
    int rc = krc_recorder_publish(b->recorder, error);
    bool takes_more = replayed >= 0 && (rc > 0 || (rc == 0 && b->options->follow));
    if (takes_more && krc_recorder_take(b->recorder, error) >= 0)
        rc = krc_recorder_publish(b->recorder, error);
    if (rc == KRC_E_INCOMPLETE)
        note_point_result(b, rc, error);
    else if (rc < 0)
        return rc;
    if (rc == 0 && b->options->follow)
        note_point_result(b, krc_recorder_check_waiting(b->recorder, POINT_EVERY_MS, error), error);
    if (rc != 0 || replayed < 0 || takes_more)
        return KRC_OK;
    if (b->point_trouble.code < 0 ||
        krc_recorder_check_waiting(b->recorder, 0, &b->point_trouble) < 0)
        warn_unsaved(b, &b->point_trouble, "");
    return KRC_OK;
}

/* ---- When to save ---------------------------------------------------------------------------- */

static void *keep_saving(void *arg)
{
    struct backing_up *b = arg;
    krc_error error;
    int64_t save_ms = krc_monotonic_ms() + FIRST_MS, take_ms = 0;
    int64_t publish_ms = save_ms; /* a point is of little use without the settings */
    size_t seen_at_saving = 0;
    while (b->phase == BESIDE_REPLAY) {
        nanosleep(&(struct timespec){.tv_nsec = NAP_MS * 1000000L}, NULL);
        int64_t now_ms = krc_monotonic_ms();
        if (!b->has_begun)
            continue;
        if (b->options->follow && now_ms >= take_ms)
            take_ms = take_next_point(b);
        size_t seen = krc_recorder_partitions_seen(b->recorder);
        bool publishes = b->options->follow && now_ms >= publish_ms;
        if (now_ms >= save_ms || (publishes && seen > seen_at_saving)) {
            seen_at_saving = seen;
            if (save(b, &error) < 0 && error.code != KRC_E_INTERRUPTED)
                warn_unsaved(b, &error, "; retrying in a minute");
            save_ms = krc_monotonic_ms() + EVERY_MS;
        }
        if (publishes) {
            int rc = krc_recorder_publish(b->recorder, &error);
            note_point_result(b, rc, &error);
            publish_ms = now_ms + (rc < 0 ? POINT_EVERY_MS : PUBLISH_EVERY_MS);
        }
    }
    return NULL;
}

static bool is_late(struct backing_up *b)
{
    if (b->hooks.is_late != NULL)
        return b->hooks.is_late();
    if (b->late_ms == 0 && krc_is_interrupted(&b->config->interrupt))
        b->late_ms = krc_monotonic_ms() + GRACE_MS;
    return b->late_ms != 0 && krc_monotonic_ms() >= b->late_ms;
}

static bool is_saving_interrupted(void *arg)
{
    struct backing_up *b = arg;
    if (b->phase == BEFORE_REPLAY)
        return krc_is_interrupted(&b->config->interrupt) ||
               (b->options->stop != NULL && relay_stop(b));
    return b->phase == AFTER_REPLAY ? is_late(b) : b->phase == JOINING_SAVER;
}

/* Also after a replay that has failed with `rc`: its other partitions are a backup. */
static int save_last(struct backing_up *b, int rc, krc_error *error)
{
    krc_error unsaved;
    int omissions = save(b, &unsaved);
    if (omissions >= 0 && save_last_point(b, rc, &unsaved) < 0)
        omissions = unsaved.code;
    if (omissions >= 0)
        return rc < 0 ? rc : omissions;
    if (rc < 0 && rc != KRC_E_INCOMPLETE) {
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
    if (options == NULL || options->to == NULL || options->format != KRC_REPLAY_SEGMENT)
        return krc_fail(error, KRC_E_INVALID,
                        "a backup needs a place (`to`), and the format KRC_REPLAY_SEGMENT");
    if (config->bootstrap_servers[0] == '\0')
        return krc_fail(error, KRC_E_INVALID,
                        "a backup is made from a cluster: set bootstrap.servers");
    if (options->join || options->recover)
        return krc_fail(error, KRC_E_INVALID,
                        "a member does not save groups: list the partitions instead of joining");
    enum krc_reset_policy policy = krc_config_reset_policy(config);
    if (policy == KRC_RESET_LATEST || policy == KRC_RESET_BY_DURATION)
        return krc_fail(error, KRC_E_INVALID,
                        "auto.offset.reset=%s would leave existing records out of the "
                        "backup: set it to nearest",
                        krc_config_get(config, "auto.offset.reset"));
    return KRC_OK;
}

static int prepare_backup(struct backing_up *b, krc_error *error)
{
    KRC_TRY(check_backup(b->config, b->options, error));
    for (size_t i = 0; i < b->options->partition_count; i++) {
        const char *topic = b->options->partitions[i].topic;
        KRC_TRY(krc_check_topic_name(topic, error));
        KRC_TRY(krc_partition_map_add(&b->named, topic, KRC_ALL_PARTITIONS, 0, error));
        KRC_TRY(
            krc_partition_map_add(&b->named, topic, b->options->partitions[i].partition, 0, error));
    }
    b->for_replay = krc_config_copy(b->config);
    b->for_saving = krc_config_copy(b->config);
    if (b->for_replay == NULL || b->for_saving == NULL)
        return krc_fail_nomem(error, sizeof *b->config);
    if (b->options->follow) /* it may have no record to report */
        krc_config_set_caught_up(b->for_replay, relay_caught_up);
    /* No point is published until the replay, too, has found a new partition.  Of the two names of
     * this property, the one below wins. */
    if (b->options->follow && b->for_replay->metadata_max_age_ms > POINT_EVERY_MS)
        KRC_TRY(krc_config_set(b->for_replay, "topic.metadata.refresh.interval.ms", "3000", error));
    b->for_replay->durable = note_durable;
    krc_config_set_interrupt(b->for_saving, is_saving_interrupted, b);
    krc_config_set_note(b->for_saving, relay_event, b);
    krc_config_set_stats(b->for_saving, NULL);
    KRC_TRY(krc_config_set(b->for_saving, "offset.store.file", "", error));
    KRC_TRY(krc_config_set(b->for_saving, "commit.to.group", "false", error));
    const struct krc_recorder_options recording = {b->options->to, b->options->follow, is_replayed,
                                                   b};
    return krc_recorder_new(&b->recorder, b->for_saving, recording, error);
}

static int replay_and_save(struct backing_up *b, krc_error *error)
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
    if (!relayed.follow)
        KRC_TRY(take_first_point(b, error));
    b->phase = BESIDE_REPLAY;
    KRC_TRY(krc_thread_start(&saver, keep_saving, b, error));
    int rc = krc_replay(b->for_replay, &relayed, error);
    b->phase = JOINING_SAVER;
    pthread_join(saver, NULL);
    b->phase = AFTER_REPLAY;
    return b->has_begun ? save_last(b, rc, error) : rc;
}

int krc_back_up_with(const krc_config *config, const krc_replay_options *options,
                     struct krc_backup_hooks hooks, krc_error *error)
{
    krc_error why = {0};
    struct backing_up b = {config, options, .hooks = hooks};
    pthread_mutex_init(&b.mutex, NULL);
    int rc = prepare_backup(&b, &why);
    if (rc >= 0)
        rc = replay_and_save(&b, &why);
    krc_recorder_free(b.recorder);
    krc_config_free(b.for_replay);
    krc_config_free(b.for_saving);
    krc_partition_map_free(&b.named);
    krc_partition_map_free(&b.share_groups);
    krc_partition_map_free(&b.frozen);
    pthread_mutex_destroy(&b.mutex);
    return krc_return(rc, &why, error);
}

int krc_back_up(const krc_config *config, const krc_replay_options *options, krc_error *error)
{
    return krc_back_up_with(config, options, (struct krc_backup_hooks){0}, error);
}
