/*
 * A thread with a handle of its own does the saving, so that a slow coordinator delays no record.
 * A group that is ahead of the archive has read all of it, so the order of the two does not matter.
 */
#include "cmd/replay_groups.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <time.h>

#include "cmd/common/admin.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/stop.h"
#include "cmd/common/times.h"

enum { FIRST_MS = 2000, EVERY_MS = 60 * 1000, NAP_MS = 50 };

struct replay_groups {
    struct cmd_source source; /* only configuration and selection */
    const char *directory;
    krc_admin *admin;
    pthread_t thread;
    bool has_thread;
    atomic_bool has_begun, ends;
    pthread_mutex_t mutex;           /* for the rest */
    struct krc_partition_map frozen; /* topics, as their partition 0 */
    krc_error failure;               /* to add one */
};

static bool is_late(void *arg)
{
    return ((struct replay_groups *)arg)->ends || cmd_stop_is_late();
}

static int select_topics(struct replay_groups *g, krc_options **options, krc_error *error)
{
    struct krc_partition partition;
    krc *source = krc_admin_source(g->admin);
    KRC_TRY(krc_refresh_topics(source, NULL, error));
    pthread_mutex_lock(&g->mutex);
    int rc = krc_return(g->failure.code, &g->failure, error);
    for (size_t at = 0; rc >= 0 && cmd_next_partition(&g->source, source, &at, &partition);)
        if (krc_partition_map_find(&g->frozen, partition.topic, 0) == NULL)
            rc = cmd_select_option(options, partition.topic, KRC_ALL_PARTITIONS, error);
    pthread_mutex_unlock(&g->mutex);
    return rc;
}

/* With a new handle each time, which knows no deleted topics. */
static int save(struct replay_groups *g, krc_error *error)
{
    krc_options *options = NULL;
    KRC_TRY(cmd_open_admin(g->source.config, NULL, false, &g->admin, error));
    krc_admin_set_warn(g->admin, cmd_say);
    int rc = select_topics(g, &options, error);
    if (rc >= 0 && options != NULL)
        rc = krc_admin_save_groups(g->admin, g->directory, options, error);
    if (rc < 0)
        krc_error_in(error, "cannot save the groups");
    krc_options_free(options);
    krc_admin_close(g->admin);
    return rc;
}

static void *keep_saving(void *arg)
{
    struct replay_groups *g = arg;
    krc_error error;
    for (int64_t due_ms = cmd_clock_ms() + FIRST_MS; !g->ends;) {
        nanosleep(&(struct timespec){.tv_nsec = NAP_MS * 1000000L}, NULL);
        if (!g->has_begun || cmd_clock_ms() < due_ms)
            continue;
        if (save(g, &error) < 0 && error.code != KRC_E_INTERRUPTED)
            cmd_say("%s; retrying in a minute", error.message);
        due_ms = cmd_clock_ms() + EVERY_MS;
    }
    return NULL;
}

/* A pattern has memory for matching, so the thread needs its own. */
static int copy_source(struct replay_groups *g, const struct cmd_source *source, krc_error *error)
{
    bool is_copied = (g->source.config = krc_config_copy(source->config)) != NULL;
    for (size_t i = 0; is_copied && i < source->selection.count; i++)
        is_copied = cmd_select_topic(&g->source.selection,
                                     cmd_selected_topic(&source->selection, i)) == NULL;
    if (!is_copied)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    krc_config_set_interrupt(g->source.config, is_late, g);
    krc_config_set_note(g->source.config, NULL, NULL);
    krc_config_set_stats(g->source.config, NULL);
    return krc_config_set(g->source.config, "commit.to.group", "false", error);
}

int replay_groups_open(struct replay_groups **groups, const struct cmd_source *source,
                       const char *directory, krc_error *error)
{
    sigset_t all, before;
    struct replay_groups *g = *groups = calloc(1, sizeof *g);
    if (g == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    g->directory = directory;
    pthread_mutex_init(&g->mutex, NULL);
    KRC_TRY(copy_source(g, source, error));
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    g->has_thread = pthread_create(&g->thread, NULL, keep_saving, g) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return g->has_thread ? KRC_OK : cmd_error(error, KRC_E_NOMEM, "out of memory for a thread");
}

void replay_groups_begin(struct replay_groups *g)
{
    if (g != NULL)
        g->has_begun = true;
}

void replay_groups_freeze(struct replay_groups *g, const char *topic)
{
    if (g == NULL)
        return;
    pthread_mutex_lock(&g->mutex);
    if (krc_partition_map_find(&g->frozen, topic, 0) == NULL)
        (void)!krc_partition_map_add(&g->frozen, topic, 0, 0, &g->failure);
    pthread_mutex_unlock(&g->mutex);
}

int replay_groups_close(struct replay_groups *g, bool *lossy, krc_error *error)
{
    if (g == NULL)
        return KRC_OK;
    g->ends = true;
    if (g->has_thread)
        pthread_join(g->thread, NULL);
    g->ends = false;
    int rc = g->has_begun ? save(g, error) : KRC_OK;
    *lossy |= rc > 0;
    cmd_source_free(&g->source);
    krc_partition_map_free(&g->frozen);
    pthread_mutex_destroy(&g->mutex);
    free(g);
    return rc < 0 ? rc : KRC_OK;
}
