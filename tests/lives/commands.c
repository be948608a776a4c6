#include "tests/lives/commands.h"

#include <krc-bindings.h>
#include <limits.h>
#include <stdio.h>

#include "backup/back_up.h"
#include "tests/lives/files.h"

struct call {
    struct command *command;
    const char *archive;
    krc_config *config;
    krc_options *options;
    krc_error error;
};

static void set_property(struct call *c, const char *name, const char *value)
{
    if (krc_config_set(c->config, name, value, &c->error) < 0)
        violated("a property is refused: %s", c->error.message);
}

static void set_option(struct call *c, const char *name, const char *value)
{
    if (krc_options_set(c->options, name, value, &c->error) < 0)
        violated("an option is refused: %s", c->error.message);
}

static void set_number(struct call *c, const char *name, int64_t number)
{
    char text[24];
    snprintf(text, sizeof text, "%lld", (long long)number);
    set_option(c, name, text);
}

/* ---- Verbs ---- */

static int back_up(struct call *c)
{
    if (!life.plan->is_compressed)
        set_option(c, "compress", "none");
    return krc_run_backup(c->config, c->archive, c->options, &c->error);
}

/* krc replay --with-groups, with which releases before 0.3.0 made backups. */
static int replay(struct call *c)
{
    struct krc_replay_partition all[TOPICS * PARTITIONS];
    krc_replay_options options = {c->archive, KRC_REPLAY_SEGMENT, .new_history = true,
                                  .partitions = all};
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < model.topics[topic].partitions; i++)
            all[options.partition_count++] =
                (struct krc_replay_partition){topic_names[topic], i, KRC_EARLIEST, KRC_NO_END};
    return krc_back_up(c->config, &options, NULL, &c->error);
}

static int check_status(struct call *c)
{
    struct krc_backup_status *status;
    KRC_TRY(krc_check_backup(c->config, c->archive, c->options, &status, &c->error));
    c->command->point = status->point;
    c->command->checked_ms = status->checked_ms;
    c->command->files = status->files;
    krc_backup_status_free(status);
    return KRC_OK;
}

static int list_points(struct call *c)
{
    return krc_list_points(c->config, c->archive, c->options, &c->command->points, &c->error);
}

static int verify(struct call *c)
{
    krc_verification *verification = NULL;
    int rc = krc_verify_archive(c->config, c->archive, c->options, &verification, &c->error);
    krc_verification_free(verification);
    return rc;
}

static int prune(struct call *c)
{
    krc_pruning *pruning = NULL;
    int rc = krc_prune(c->config, c->archive, 0, c->options, &pruning, &c->error);
    krc_pruning_free(pruning);
    return rc;
}

static int repair(struct call *c)
{
    return c->command->repair_steps = krc_repair(c->config, c->archive, c->options, &c->error);
}

/* The scripted brokers know only one transactional id. */
static int restore(struct call *c)
{
    krc_admin *target;
    krc_restore *plan;
    set_option(c, "log-dir", c->archive);
    set_option(c, "no-transactions", "true");
    set_option(c, "stay-connected", "true");
    if (life.plan->restores_as_it_was && !(c->command->flags & ALL_RECORDS))
        set_option(c, "as-it-was", "true");
    if (life.plan->is_old)
        set_option(c, "saved-retention", "true");
    if (c->command->point > 0)
        set_number(c, "point", c->command->point);
    else if (life.plan->begins_as_replay)
        set_option(c, "point", "latest");
    KRC_TRY(krc_admin_open(&target, c->config, &c->error));
    int rc = krc_admin_plan_restore(target, c->options, &plan, &c->error);
    if (rc >= 0)
        rc = krc_admin_restore(target, plan, NULL, &c->error);
    krc_restore_free(plan);
    krc_admin_close(target);
    return rc;
}

static void choose_history(struct call *c)
{
    char history[16];
    snprintf(history, sizeof history, "%d", c->command->history);
    set_property(c, "archive.history", history);
    set_property(c, "log.dirs", c->archive);
}

static void take_batch(struct command *command, krc_batch *batch)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    for (struct krc_record record; krc_next(batch, &record) == 1;) {
        int number = (int)(record.timestamp_ms % RECORDS_MAX);
        if (command->read == NULL) {
            command->is_readable[number] = true;
            continue;
        }
        struct log *log = &command->read->topics[*info.topic - 'a'].logs[info.partition];
        log->entries[log->count++] = (struct entry){number, (int)record.offset, .fate = COMMITTED};
    }
}

static void take_events(struct command *command, krc *consumer)
{
    static const char advice[] = "set archive.history=";
    for (struct krc_event event; krc_event_next(consumer, &event) == 1;) {
        const char *found = strstr(event.message, advice);
        trace("      p%d %s-%d: %s", command->process.id, event.topic, event.partition,
              event.message);
        if (found != NULL)
            command->later_history[*event.topic - 'a'][event.partition] =
                (int)strtol(found + strlen(advice), NULL, 10);
    }
}

/* All that a consumer gets, whatever it has to skip. */
static int read_records(struct call *c)
{
    krc *consumer;
    krc_batch *batch;
    choose_history(c);
    set_property(c, "skip.corrupt.batches", "true");
    KRC_TRY(krc_open(&consumer, c->config, &c->error));
    for (int i = 0; i < TOPICS * PARTITIONS; i++)
        (void)!krc_assign(consumer, topic_names[i / PARTITIONS], i % PARTITIONS, KRC_EARLIEST,
                          KRC_NO_END, NULL);
    for (int rc; (rc = krc_poll(consumer, -1, &batch)) != 0; krc_release(batch))
        if (rc > 0)
            take_batch(c->command, batch);
    take_events(c->command, consumer);
    krc_close(consumer);
    return KRC_OK;
}

/* The archive with the cluster.  A loss that a backup has reported leaves a doubt, but no difference. */
static int compare(struct call *c)
{
    krc_admin *archive = NULL, *cluster;
    krc_comparison_list *list = NULL;
    const struct krc_comparison *row;
    KRC_TRY(krc_admin_open(&cluster, c->config, &c->error));
    set_property(c, "bootstrap.servers", "");
    choose_history(c);
    int rc = krc_admin_open(&archive, c->config, &c->error);
    if (rc >= 0)
        rc = krc_admin_compare(archive, cluster, c->options, &list, &c->error);
    for (size_t i = 0; (row = krc_comparison_at(list, i)) != NULL; i++)
        c->command->is_equal[*row->topic - 'a'][row->partition] =
            row->is_equal ||
            (row->doubt != NULL && row->error.code == KRC_OK &&
             row->changed + row->missing + row->before_start + row->not_copied + row->extra == 0);
    krc_comparison_list_free(list);
    krc_admin_close(archive);
    krc_admin_close(cluster);
    return rc;
}

static const struct {
    const char *name;
    int (*call)(struct call *c);
    bool needs_cluster;
    int effects; /* about as many as it has */
} verbs[] = {
    [BACKUP] = {"backup", back_up, true, 160},      [REPLAY] = {"replay", replay, true, 100},
    [STATUS] = {"status", check_status, false, 10}, [POINTS] = {"points", list_points, false, 10},
    [VERIFY] = {"verify", verify, false, 40},       [PRUNE] = {"prune", prune, false, 30},
    [REPAIR] = {"repair", repair, true, 80},        [RESTORE] = {"restore", restore, true, 70},
    [READ] = {"read", read_records, false, 40},     [COMPARE] = {"compare", compare, true, 40},
};

/* ---- The process ---- */

static void complain(struct command *command, const char *message)
{
    if (*command->complaint == '\0')
        snprintf(command->complaint, sizeof command->complaint, "%.590s", message);
}

static void hear_finding(void *arg, const struct krc_finding *finding)
{
    struct command *command = arg;
    if (strcmp(finding->name, "target-differs") != 0 || command->flags & STANDBY)
        trace("      p%d %s: %s", command->process.id, finding->name, finding->message);
    if (finding->severity == KRC_FINDING_WARNING &&
        strstr(finding->message, "restores it as it was") != NULL)
        command->warns_of_gone_topics = true;
    if (finding->severity >= KRC_FINDING_INCOMPLETE && finding->group != NULL)
        command->blames_group = true;
    else if (finding->severity >= KRC_FINDING_INCOMPLETE && finding->topic != NULL)
        command->blames[*finding->topic - 'a'] = true;
    if (strcmp(finding->name, "not-consistent") == 0 && finding->topic != NULL &&
        strstr(finding->message, "cannot follow") != NULL)
        command->is_stuck[*finding->topic - 'a'] = true;
    if (strcmp(finding->name, "target-weaker") == 0 && strstr(finding->message, "in the standby"))
        command->has_expired_early[*finding->topic - 'a'] = true;
    if (finding->severity >= KRC_FINDING_UNPROVEN)
        complain(command, finding->message);
}

static bool is_interrupted(void *command)
{
    return ((const struct command *)command)->is_interrupted;
}

static void apply_flags(struct call *c, unsigned flags)
{
    c->archive = flags & OF_COPY ? BUCKET COPY : BUCKET ARCHIVE;
    if (!life.plan->has_bucket)
        c->archive += strlen(BUCKET);
    set_property(c, "s3.connections", "3");
    if (flags & FOLLOW) {
        set_option(c, "follow", "true");
        set_property(c, "commit.max.delay.ms", "2000");
    }
    if (flags & KEEP)
        set_number(c, "keep-ms", KEEP_MS);
    if (flags & FULL_EVERY)
        set_number(c, "full-every-ms", 2 * KEEP_MS);
    if (flags & TWO_JOBS)
        set_number(c, "jobs", 2);
    if (flags & MOVED_CLUSTER)
        set_property(c, "offset.store.moved.cluster", "true");
    if (flags & WITH_STORE)
        set_option(c, "store", "standby.db");
    if (flags & STANDBY)
        set_option(c, "standby", "true");
    if (flags & DRY_RUN)
        set_option(c, "dry-run", "true");
}

static void *command_main(void *arg)
{
    struct command *command = arg;
    struct call c = {command, .config = krc_config_new(), .options = krc_options_new()};
    krc_findings *findings = krc_findings_new();
    krc_findings_listen(findings, hear_finding, command);
    krc_config_set_findings(c.config, findings);
    krc_config_set_interrupt(c.config, is_interrupted, command);
    if (verbs[command->verb].needs_cluster)
        set_property(&c, "bootstrap.servers", "n1:9092");
    apply_flags(&c, command->flags);
    int rc = verbs[command->verb].call(&c);
    if (rc < 0)
        complain(command, c.error.message);
    command->status = rc >= 0                  ? (int)krc_findings_verdict(findings, false)
                      : rc == KRC_E_INCOMPLETE ? INCOMPLETE
                                               : FAILED;
    if (command->status != DONE)
        trace("    p%d exits with %d: %s", command->process.id, command->status, c.error.message);
    krc_options_free(c.options);
    krc_config_free(c.config);
    krc_findings_free(findings);
    return NULL;
}

const char *command_name(const struct command *command)
{
    return verbs[command->verb].name;
}

void command_start(struct command *command)
{
    static const char *const flags[] = {
        "--follow", "--keep",       "--jobs 2", "--moved-cluster", "(a plan)",
        COPY,       "--full-every", "--store",  "(all records)",   "--standby"};
    struct krc_strbuf words = {0};
    for (int i = 0; i < COUNT(flags); i++)
        if (command->flags & 1U << i)
            krc_build(&words, " %s", flags[i]);
    if (command->point > 0)
        krc_build(&words, " --point %lld", (long long)command->point);
    if (command->history > 0)
        krc_build(&words, " -X archive.history=%d", command->history);
    command->status = KILLED;
    command->begun_ms = life.now_ms;
    process_start(&command->process, command_main, command);
    trace("    p%d: krc %s%s", command->process.id, command_name(command), krc_built(&words));
    life.outcome->tallies[COMMANDS]++;
    krc_strbuf_free(&words);
}

void command_run_in_part(struct command *command)
{
    run_until_effect(&command->process,
                     command->process.effects + 1 + any(verbs[command->verb].effects));
}

int command_finish(struct command *command)
{
    run_until_effect(&command->process, INT_MAX);
    return command->status;
}

int command_run(struct command *command)
{
    command_start(command);
    return command_finish(command);
}

int command_stop(struct command *command)
{
    trace("    p%d is asked to stop", command->process.id);
    command->is_interrupted = true;
    return command_finish(command);
}

int command_kill(struct command *command)
{
    if (command->process.threads > 0) {
        trace("    p%d is killed", command->process.id);
        life.outcome->tallies[KILLS]++;
        process_kill(&command->process);
    }
    return command->status;
}
