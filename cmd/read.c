/*
 * krc read: prints records.
 */
#include "cmd/read.h"

#include <krc-bindings.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/common/filter_flags.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/stop.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

/* ---- Reading ------------------------------------------------------------------------------- */

/* Whether the library should stop what it is doing; it asks while it waits. */
static bool is_to_end(void *arg)
{
    struct reading *r = arg;
    if (r->ending)
        return cmd_stop_is_late();
    if (r->hint_deadline_ms != 0)
        return cmd_stop_asked() || cmd_clock_ms() >= r->hint_deadline_ms;
    if (cmd_output_is_closed()) {
        cmd_stop_watch();
        return true;
    }
    return cmd_stop_is_due(r->last_data_ms, r->options->source.timeout_ms, &r->gave_up);
}

/* Moves the count of filtered records into an account that has ended. */
static void add_filtered(struct reading *r, struct cmd_account *account)
{
    const size_t *at = krc_partition_map_find(&r->indexes, account->topic, account->partition);
    if (at == NULL)
        return;
    account->filtered = r->tallies[*at].filtered;
    r->tallies[*at].filtered = 0;
}

/* Keeps the account of a history that has ended, or of a partition that the group has revoked. */
static void keep_account(struct reading *r, const struct cmd_account *account)
{
    struct cmd_account *ended = realloc(r->ended, (r->ended_count + 1) * sizeof *ended);
    if (ended == NULL) {
        r->failed = true;
        cmd_say("%s-%d: out of memory for the account of what was read so far", account->topic,
                (int)account->partition);
        return;
    }
    r->ended = ended;
    ended[r->ended_count] = *account;
    add_filtered(r, &ended[r->ended_count++]);
}

/* The present account; false for a partition that was not started, or is no longer assigned. */
static bool account_of(const struct reading *r, const char *topic, int32_t partition,
                       struct cmd_account *account)
{
    struct krc_position p;
    if (krc_position(r->krc, topic, partition, &p) != KRC_OK || p.position < 0)
        return false;
    *account = (struct cmd_account){topic, partition, p.account, p.undecided, 0};
    return true;
}

static int add_part(struct reading *r, const char *topic, int32_t partition, krc_error *error)
{
    size_t size = (r->count + 1) * sizeof *r->parts, tallies = (r->count + 1) * sizeof *r->tallies;
    struct krc_replay_partition *parts = realloc(r->parts, size);
    if (parts != NULL)
        r->parts = parts;
    struct read_tally *grown = parts == NULL ? NULL : realloc(r->tallies, tallies);
    if (grown == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    r->tallies = grown;
    r->tallies[r->count] = (struct read_tally){0};
    r->parts[r->count] =
        (struct krc_replay_partition){.topic = topic, .partition = partition, .until = KRC_NO_END};
    r->at = r->count++;
    return krc_partition_map_add(&r->indexes, topic, partition, r->at, error);
}

/* Sets r->at; adds the partition if it is new. */
static int find_partition(struct reading *r, const char *topic, int32_t partition, krc_error *error)
{
    const size_t *at = krc_partition_map_find(&r->indexes, topic, partition);
    if (at == NULL)
        return add_part(r, topic, partition, error);
    r->at = *at;
    return KRC_OK;
}

static void report_events(struct reading *r)
{
    struct krc_event event;
    krc_error error;
    while (krc_event_next(r->krc, &event) == 1) {
        cmd_report_event(&event);
        cmd_explain_waiting(&r->options->source, &event);
        if (r->watches_start)
            r->watches_start = !read_explain_beyond_end(&r->options->source.from, &event);
        if (event.type == KRC_EVENT_ASSIGNED && /* it has an account, also without records */
            find_partition(r, event.topic, event.partition, &error) < 0) {
            r->failed = true;
            cmd_fail(&error);
        }
        struct cmd_account account = {event.topic, event.partition, event.account, 0, 0};
        if (event.account.to > event.account.from ||
            (event.type == KRC_EVENT_REVOKED &&
             account_of(r, event.topic, event.partition, &account)))
            keep_account(r, &account);
    }
}

/* Commits what was acknowledged, after stdout has it. */
static int commit(struct reading *r, krc_error *error)
{
    int rc = read_flush(r, error);
    if (rc < 0 || !r->commits)
        return rc;
    r->commit_at_ms = cmd_clock_ms() + r->commit_interval_ms;
    r->is_last_commit = r->is_group_store;
    rc = krc_commit(r->krc, error);
    return rc == KRC_E_FENCED ? KRC_OK : rc; /* events report the lost partitions */
}

/* If the coordinator does not answer, reading goes on. */
static void on_committed(void *arg, const krc_error *error)
{
    struct reading *r = arg;
    r->is_committing = false;
    bool is_late = error->code == KRC_E_TIMEOUT || error->code == KRC_E_IO;
    if (is_late && !r->is_last_commit)
        cmd_say("%s; reading continues, and krc retries the commit later", error->message);
    else if (error->code < 0 && error->code != KRC_E_FENCED && !is_late)
        r->commit_error = *error;
}

/* Commits at intervals, without waiting for a group's coordinator. */
static int commit_meanwhile(struct reading *r, krc_error *error)
{
    if (!r->is_group_store)
        return commit(r, error);
    int rc = read_flush(r, error);
    if (rc < 0)
        return rc;
    if (r->commit_error.code < 0) {
        *error = r->commit_error;
        return error->code;
    }
    r->commit_at_ms = cmd_clock_ms() + r->commit_interval_ms;
    if (r->is_committing) /* a queued commit would also cover records that are not yet flushed */
        return KRC_OK;
    rc = krc_commit_async(r->krc, on_committed, r, error);
    r->is_committing = rc >= 0;
    return rc == KRC_E_FENCED ? KRC_OK : rc;
}

static int take_batch(struct reading *r, krc_batch *batch, krc_error *error)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    int rc = find_partition(r, info.topic, info.partition, error);
    if (rc == KRC_OK && r->options->output == READ_JSON)
        rc = krc_text_name_partition(r->out, info.topic, info.partition, error);
    if (rc == KRC_OK)
        rc = read_print_batch(r, batch, &info, error);
    krc_release(batch);
    if (rc == KRC_OK && r->commits && cmd_clock_ms() >= r->commit_at_ms)
        return commit_meanwhile(r, error);
    if (rc == KRC_OK && krc_text_bytes(r->out).len >= READ_OUT_BYTES)
        return read_flush(r, error);
    return rc;
}

/* How long to wait for data: up to --timeout-ms, or until the next commit. */
static int wait_ms(const struct reading *r)
{
    enum { LEAST_MS = 20 }; /* auto.commit.interval.ms may be 0 */
    int64_t asked = r->options->source.timeout_ms, now = cmd_clock_ms();
    int64_t wait = asked < 0 ? INT32_MAX : r->last_data_ms + asked - now;
    int64_t to_commit = r->commit_at_ms - now > LEAST_MS ? r->commit_at_ms - now : LEAST_MS;
    if (r->commits && to_commit < wait)
        wait = to_commit;
    return wait < 0 ? 0 : (int)wait;
}

/* An interrupt counts as no data. */
static int poll(struct reading *r, int timeout_ms, krc_batch **batch)
{
    int rc = krc_poll(r->krc, timeout_ms, batch);
    report_events(r);
    if (r->watches_group && rc >= 0)
        r->watches_group = !read_explain_empty_group(r);
    return rc == KRC_E_INTERRUPTED ? 0 : rc;
}

/* Writes the collected output before it waits. */
static int next_batch(struct reading *r, krc_batch **batch, krc_error *error)
{
    int rc = poll(r, 0, batch);
    if (rc != 0 || krc_ended(r->krc) || cmd_stop_asked())
        return rc;
    int64_t before = cmd_clock_ms();
    if (read_flush(r, error) < 0) {
        r->stopped = true;
        return error->code;
    }
    r->last_data_ms +=
        cmd_clock_ms() - before; /* time that the reader of stdout took does not count */
    return poll(r, wait_ms(r), batch);
}

/* --timeout-ms has passed. What was read is still accounted for. */
static int report_timeout(struct reading *r, krc_error *error)
{
    char brokers[512];
    krc_describe_brokers(r->krc, brokers, sizeof brokers);
    cmd_error(error, KRC_E_TIMEOUT, "nothing has arrived for %lld ms (--timeout-ms)%s%s%s",
              (long long)r->options->source.timeout_ms,
              r->options->source.follows ? "" : ", and the end is not reached",
              brokers[0] == '\0' ? "" : ": ", brokers);
    cmd_fail(error);
    r->failed = true;
    return KRC_OK;
}

/* After a poll without data. 1: go on reading. */
static int without_data(struct reading *r, krc_error *error)
{
    int64_t asked = r->options->source.timeout_ms, now = cmd_clock_ms();
    if (krc_ended(r->krc) || (cmd_stop_asked() && r->options->source.follows))
        return KRC_OK;
    if (cmd_output_was_closed()) {
        r->failed = true;
        return KRC_OK;
    }
    if (cmd_stop_asked()) {
        r->failed = true;
        cmd_say("interrupted");
        return KRC_OK;
    }
    if (r->commits && now >= r->commit_at_ms) {
        int rc = commit_meanwhile(r, error);
        if (rc < 0)
            return rc;
    }
    return asked >= 0 && now >= r->last_data_ms + asked ? report_timeout(r, error) : 1;
}

/* Whether a broker or the group refuses us: then no partition can be read. A member must not keep
 * a partition that it may not read, so it leaves. */
static bool is_denial(const struct reading *r, int rc, const krc_error *error)
{
    if (rc == KRC_E_REFUSED && r->options->joins)
        return true;
    return (rc == KRC_E_REFUSED || rc == KRC_E_UNSUPPORTED) && error->topic[0] == '\0';
}

/* Reads to the end, or until -c is reached. If a partition fails, that is reported, and the
 * others go on. */
static int read_records(struct reading *r, krc_error *error)
{
    r->last_data_ms = cmd_clock_ms();
    if (r->count == 0 && !r->options->source.follows)
        return KRC_OK;
    while (!r->stopped) {
        krc_batch *batch;
        int rc = next_batch(r, &batch, error);
        if (r->stopped)
            return rc;
        if (rc < 0) {
            *error = *krc_last_error(r->krc);
            if (rc == KRC_E_NOMEM)
                return rc;
            r->failed |= rc != KRC_E_INCOMPLETE;
            r->was_refused |=
                rc == KRC_E_REFUSED || rc == KRC_E_MISMATCH || is_denial(r, rc, error);
            krc_findings_add_error(cmd_findings(), error);
            if (is_denial(r, rc, error) || krc_ended(r->krc))
                return KRC_OK;
            continue;
        }
        if (rc == 0)
            rc = without_data(r, error);
        else
            rc = take_batch(r, batch, error);
        if (rc <= 0 && batch == NULL)
            return rc;
        if (rc < 0)
            return rc;
        if (batch != NULL)
            r->last_data_ms = cmd_clock_ms();
    }
    return KRC_OK;
}

/* Acknowledges markers and aborted transactions after the last record, too. */
static int acknowledge_rest(struct reading *r, krc_error *error)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct krc_replay_partition *part = &r->parts[i];
        struct krc_position p;
        if (krc_position(r->krc, part->topic, part->partition, &p) < 0)
            continue; /* the group has assigned it to another member */
        if (p.position < 0 || (r->stopped && i == r->at))
            continue;
        int rc = krc_ack(r->krc, part->topic, part->partition, p.position, error);
        if (rc < 0)
            return rc;
    }
    return KRC_OK;
}

/* Keeps the accounts before the group takes the partitions back. */
static int leave(struct reading *r, krc_error *error)
{
    for (size_t i = 0; i < r->count; i++) {
        struct cmd_account account;
        if (account_of(r, r->parts[i].topic, r->parts[i].partition, &account))
            keep_account(r, &account);
    }
    return krc_leave(r->krc, error);
}

/* ---- From begin to end --------------------------------------------------------------------- */

/* Also reads topics and partitions that are created later, from their start, and notices a stored
 * topic that the cluster hides from a pattern. */
static int watch_for_topics(struct reading *r, krc_error *error)
{
    const struct cmd_source *source = &r->options->source;
    const struct krc_topic_set *selection = &source->selection;
    int64_t start = source->from.kind == CMD_STORED ? KRC_STORED : KRC_EARLIEST;
    int64_t until = source->follows                    ? KRC_NO_END
                    : source->until.kind == CMD_TIME   ? KRC_UNTIL_TIME(source->until.number)
                    : source->until.kind == CMD_OFFSET ? source->until.number
                                                       : KRC_PRESENT_END;
    bool resumes = start == KRC_STORED && !r->is_group_store && cmd_source_is_cluster(source);
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < selection->count; i++) {
        const char *topic = krc_topic_set_name(selection, i);
        if (cmd_awaits_more(source) && krc_topic_set_is_whole(selection, i)) {
            rc = krc_subscribe(r->krc, topic, start, until, error);
        } else if (topic[0] == '^') {
            if (cmd_awaits_more(source))
                cmd_remark("partitions are named, so new topics that match \"%s\" will not be read",
                           topic);
            if (resumes)
                rc = krc_watch_pattern(r->krc, topic, until, error);
        }
    }
    return rc;
}

/* The group assigns the partitions. */
static int join(struct reading *r, krc_error *error)
{
    const struct krc_topic_set *selection = &r->options->source.selection;
    const char **topics = krc_topic_set_names(selection);
    if (topics == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    int rc = krc_join(r->krc, topics, selection->count, error);
    free(topics);
    return rc;
}

static int assign(struct reading *r, krc_error *error)
{
    const struct cmd_source *source = &r->options->source;
    int rc = cmd_list_partitions(source, KRC_SCOPE_READ, r->krc, &r->parts, &r->count, error);
    r->failed |= cmd_has_failed();
    if (rc == KRC_OK) {
        read_explain_start(r->options, r->count);
        read_explain_commits(r);
    }
    for (size_t i = 0; rc == KRC_OK && i < r->count; i++) {
        const struct krc_replay_partition *part = &r->parts[i];
        if (is_to_end(r))
            return cmd_error(error, KRC_E_INTERRUPTED,
                             "stopped while partitions were being assigned");
        rc = krc_assign(r->krc, part->topic, part->partition, part->start, part->until, error);
        if (rc == KRC_OK)
            rc = krc_partition_map_add(&r->indexes, part->topic, part->partition, i, error);
    }
    return rc == KRC_OK ? watch_for_topics(r, error) : rc;
}

static int begin_output(struct reading *r, krc_error *error)
{
    r->out = krc_text_new();
    if (r->out == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    int rc = krc_text_begin(r->out, r->krc, r->options->columns, error);
    r->decodes = rc >= 0 && (rc & KRC_TEXT_DECODES) != 0;
    r->selects = rc >= 0 && (rc & KRC_TEXT_SELECTS) != 0;
    if (r->decodes && r->options->output == READ_DIGEST)
        rc = cmd_error(error, KRC_E_INVALID, "--digest and --decode exclude each other");
    r->drops = rc >= 0 && (rc & KRC_TEXT_DROPS) != 0 && r->options->output != READ_COUNT;
    r->decodes |= r->options->columns != NULL || r->drops;
    if (rc >= 0 && r->options->output == READ_CSV && r->options->columns == NULL)
        rc = krc_text_add(r->out, KRC_CSV_HEADER, strlen(KRC_CSV_HEADER), error);
    r->watches_for_binary = read_shows_bytes_on_terminal(r->options);
    r->watches_for_late =
        r->options->source.from.kind == CMD_TIME || r->options->source.until.kind == CMD_TIME;
    r->is_misused = rc == KRC_E_INVALID;
    return rc < 0 ? rc : KRC_OK;
}

static int begin(struct reading *r, krc_error *error)
{
    krc_config *config = r->options->source.config;
    int rc = KRC_OK;
    if (strcasecmp(krc_config_get(config, "heartbeat.thread"), "auto") == 0) /* stdout may stall */
        rc = krc_config_set(config, "heartbeat.thread", "true", error);
    if (rc == KRC_OK)
        rc = krc_open(&r->krc, config, error);
    if (rc == KRC_OK)
        rc = begin_output(r, error);
    if (rc == KRC_OK)
        rc = r->options->joins ? join(r, error) : assign(r, error);
    r->tallies = calloc(r->count + 1, sizeof *r->tallies);
    if (rc == KRC_OK && r->tallies == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    return rc;
}

/* The consumer mentions a later history at the end of a partition, which -c may not reach. */
static void mention_later_history(const struct reading *r)
{
    if (r->left == 0 && r->at < r->count && !r->options->latest_per_key)
        krc_mention_later_history(r->krc, r->parts[r->at].topic, r->parts[r->at].partition);
}

static int end(struct reading *r, krc_error *error)
{
    mention_later_history(r);
    int rc = acknowledge_rest(r, error);
    if (rc == KRC_OK && r->options->latest_per_key)
        rc = read_print_latest(r, error);
    if (rc == KRC_OK && r->options->output == READ_DIGEST && !r->was_refused)
        rc = read_print_digests(r, error);
    if (rc == KRC_OK && r->options->output == READ_COUNT && !r->was_refused)
        rc = read_print_count(r, error);
    if (rc == KRC_OK)
        rc = commit(r, error);
    if (rc == KRC_OK && r->options->joins)
        rc = leave(r, error);
    r->ending = true;
    if (rc == KRC_OK && r->options->shows_offsets) {
        rc = read_print_offsets(r, error);
        if (rc == KRC_OK)
            rc = read_flush(r, error);
    }
    return rc;
}

/* Leaves out partitions that were not started. */
static int report_accounts(struct reading *r, krc_error *error)
{
    size_t count = r->ended_count;
    struct cmd_account *accounts = calloc(count + r->count + 1, sizeof *accounts);
    if (accounts == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    if (count > 0)
        memcpy(accounts, r->ended, count * sizeof *accounts);
    for (size_t i = 0; i < r->count; i++)
        if (account_of(r, r->parts[i].topic, r->parts[i].partition, &accounts[count]))
            add_filtered(r, &accounts[count++]);
    read_explain_shortfall(&r->options->source.from, accounts, count);
    cmd_explain_no_match(r->options->source.config, accounts, count);
    int rc = cmd_end_accounts(accounts, count, error);
    free(accounts);
    return rc;
}

int read_all(void *arg)
{
    const struct read_options *options = arg;
    krc_error error;
    const struct cmd_source *source = &options->source;
    struct reading r = {
        .options = options,
        .left = source->max_messages > 0 ? source->max_messages : INT64_MAX,
        .commits =
            options->joins || options->commits ||
            (krc_config_get(source->config, "offset.store.file") != NULL && !options->counts),
        .is_group_store = krc_config_get(source->config, "offset.store.file") == NULL,
        .commit_interval_ms =
            strtoll(krc_config_get(source->config, "auto.commit.interval.ms"), NULL, 10),
    };
    r.watches_start = source->from.kind == CMD_OFFSET;
    r.watches_group = r.is_group_store && source->from.kind == CMD_STORED;
    r.last_data_ms = cmd_clock_ms();
    r.commit_at_ms = r.last_data_ms + r.commit_interval_ms;
    cmd_advise_for(r.commits && (r.is_group_store || options->commits) ? KRC_API_OFFSET_COMMIT
                                                                       : KRC_API_FETCH);
    if (!r.commits && cmd_configure(source->config, "commit.manual", "true") != 0)
        return CMD_FAILED;
    cmd_stop_begin();
    krc_config_set_interrupt(source->config, is_to_end, &r);
    int rc = begin(&r, &error);
    if (rc == KRC_OK)
        rc = read_records(&r, &error);
    if (rc == KRC_OK) {
        rc = end(&r, &error);
        krc_text_report(r.out);
        report_events(&r);
    }
    if (rc == KRC_OK && !cmd_output_was_closed())
        rc = report_accounts(&r, &error);
    int status = rc != KRC_OK || r.failed ? CMD_FAILED : CMD_DONE;
    if (rc < 0)
        status = r.is_misused ? cmd_usage("read: %s", error.message)
                              : cmd_fail_in_time(source, r.gave_up, &error);
    krc_close(r.krc);
    krc_text_free(r.out);
    free(r.ended);
    krc_partition_map_free(&r.indexes);
    free(r.parts);
    for (size_t i = 0; r.tallies != NULL && i < r.count; i++)
        read_latest_free(&r.tallies[i].latest);
    free(r.tallies);
    return status;
}
