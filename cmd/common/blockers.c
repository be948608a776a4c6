#include "cmd/common/blockers.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/shell.h"
#include "cmd/common/admin.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

enum {
    ORDINARY_MS = 60000, /* the default of a producer's transaction.timeout.ms */
    PATIENCE_MS = 2000,  /* all brokers are asked, and one that is down must not delay the lag */
    MOST_NOTES = 5,
};

/* ---- Finding --------------------------------------------------------------------------------- */

/* A group whose offset is beyond the last stable offset reads uncommitted records. */
static bool has_to_wait(const struct krc_lag *lag)
{
    return lag->undecided > 0 && lag->committed <= lag->log.last_stable_offset;
}

krc_transaction_list *cmd_find_blockers(const struct cmd_source *source, krc_admin *admin,
                                        const krc_lag_list *lags)
{
    krc_transaction_list *open = NULL;
    krc_options *selection = NULL;
    const struct krc_lag *lag;
    krc_error unused;
    int rc = KRC_OK;
    if (!cmd_source_is_cluster(source))
        return NULL;
    for (size_t i = 0; rc >= 0 && (lag = krc_lag_at(lags, i)) != NULL; i++)
        if (has_to_wait(lag))
            rc = cmd_select_option(&selection, lag->topic, lag->partition, &unused);
    if (rc >= 0 && selection != NULL) {
        int timeout_ms = krc_swap_timeout(krc_admin_source(admin), PATIENCE_MS);
        (void)!krc_admin_list_transactions(admin, selection, &open, &unused);
        krc_swap_timeout(krc_admin_source(admin), timeout_ms);
    }
    krc_options_free(selection);
    return open;
}

static bool is_old_blocker(const struct krc_transaction *t)
{
    if (!t->blocks_last_stable_offset)
        return false;
    return t->first_time_ms < 0 ? t->state == KRC_TRANSACTION_HANGING
                                : cmd_now_ms() - t->first_time_ms > ORDINARY_MS;
}

static const struct krc_transaction *blocker_of(const krc_transaction_list *open,
                                                const struct krc_lag *lag)
{
    const struct krc_transaction *t;
    if (lag == NULL || lag->offsets != 0 || !has_to_wait(lag))
        return NULL;
    for (size_t i = 0; (t = krc_transaction_at(open, i)) != NULL; i++)
        if (t->partition == lag->partition && strcmp(t->topic, lag->topic) == 0 &&
            is_old_blocker(t))
            return t;
    return NULL;
}

bool cmd_is_blocked(const krc_transaction_list *open, const struct krc_lag *lag)
{
    return blocker_of(open, lag) != NULL;
}

/* Whether `part` belongs to `t`.  A hanging transaction has to be ended in each partition. */
static bool is_part_of(const struct krc_transaction *part, const struct krc_transaction *t)
{
    return part == t ||
           (part != NULL && part->producer_id == t->producer_id && is_old_blocker(part) &&
            part->state == KRC_TRANSACTION_OPEN && t->state == KRC_TRANSACTION_OPEN);
}

static bool is_first_part(const krc_transaction_list *open, const struct krc_transaction *t)
{
    size_t i = 0;
    while (!is_part_of(krc_transaction_at(open, i), t))
        i++;
    return krc_transaction_at(open, i) == t;
}

/* ---- The parts of the sentence --------------------------------------------------------------- */

struct phrase {
    char text[1400];
};

static struct phrase phrase(const char *format, ...) KRC_PRINTF(1, 2);
static struct phrase phrase(const char *format, ...)
{
    struct phrase result;
    va_list args;
    va_start(args, format);
    vsnprintf(result.text, sizeof result.text, format, args);
    va_end(args);
    return result;
}

static struct phrase duration(int64_t ms)
{
    int64_t seconds = ms < 0 ? 0 : ms / 1000;
    if (seconds < 120)
        return phrase("%" PRId64 " s", seconds);
    return seconds < 7200 ? phrase("%" PRId64 " min", seconds / 60)
                          : phrase("%" PRId64 " h", seconds / 3600);
}

/* The rows are sorted by group. */
static struct phrase who_waits(const krc_transaction_list *open, const struct krc_transaction *t,
                               const krc_lag_list *lags)
{
    const char *first = NULL, *last = NULL;
    const struct krc_lag *lag;
    size_t others = 0;
    for (size_t i = 0; (lag = krc_lag_at(lags, i)) != NULL; i++) {
        if (!is_part_of(blocker_of(open, lag), t))
            continue;
        others += last != NULL && strcmp(last, lag->group) != 0;
        last = lag->group;
        first = first != NULL ? first : last;
    }
    if (first == NULL)
        return (struct phrase){""};
    return others == 0 ? phrase("group \"%s\" is blocked: ", first)
                       : phrase("group \"%s\" and %zu more are blocked: ", first, others);
}

static struct phrase what_waits(const krc_transaction_list *open, const struct krc_transaction *t)
{
    const struct krc_transaction_summary *s;
    uint64_t offsets = 0;
    size_t partitions = 0;
    for (size_t i = 0; (s = krc_transaction_summary_at(open, i)) != NULL; i++)
        if (s->count > 0 && is_part_of(krc_transaction_at(open, s->first), t)) {
            offsets += (uint64_t)s->high_watermark - (uint64_t)s->last_stable_offset;
            partitions++;
        }
    struct phrase others = {""};
    if (partitions > 1)
        others = phrase(" and %zu more partition%s", partitions - 1, partitions == 2 ? "" : "s");
    return phrase("%" PRIu64 " offset%s of %s-%" PRId32 "%s wait%s", offsets,
                  offsets == 1 ? "" : "s", t->topic, t->partition, others.text,
                  offsets == 1 ? "s" : "");
}

static struct phrase name_of(const struct krc_transaction *t)
{
    return t->id != NULL ? phrase("transaction \"%s\"", t->id->name)
                         : phrase("a transaction with the producer id %" PRId64, t->producer_id);
}

static struct phrase state_of(const struct krc_transaction *t)
{
    /* A transaction also looks as if it hung if krc may not describe its id. */
    const char *hangs = t->id != NULL ? "hangs" : "seems to hang";
    if (t->first_time_ms < 0)
        return phrase("%s", hangs);
    int64_t age_ms = cmd_now_ms() - t->first_time_ms;
    struct phrase age = phrase("has been open for %s", duration(age_ms).text);
    if (t->state == KRC_TRANSACTION_HANGING)
        return phrase("%s and %s", age.text, hangs);
    if (t->id == NULL || t->id->timeout_ms < age_ms)
        return age;
    return phrase("%s and times out in %s", age.text, duration(t->id->timeout_ms - age_ms).text);
}

/* Only a coordinator can abort a live transaction in all its partitions, so krc leaves it alone. */
static struct phrase next_step(const struct cmd_source *source, const struct krc_transaction *t,
                               bool is_txns)
{
    const char *servers = krc_config_get(source->config, "bootstrap.servers");
    struct phrase server = phrase("%.*s", (int)strcspn(servers, ", "), servers);
    if (t->state == KRC_TRANSACTION_HANGING)
        return phrase("to plan its end, run: krc txns abort %s %s:%" PRId32,
                      KRC_SHELL("-b", server.text), KRC_SHELL("-t", t->topic), t->partition);
    if (!is_txns)
        return phrase("to see how to end it, run: krc txns %s %s", KRC_SHELL("-b", server.text),
                      KRC_SHELL("-t", t->topic));
    if (t->id == NULL)
        return phrase("to abort it now, restart its producer");
    return phrase("to abort it now, restart its producer, or run: kafka-transactions.sh "
                  "%s forceTerminateTransaction %s",
                  KRC_SHELL("--bootstrap-server", server.text),
                  KRC_SHELL("--transactionalId", t->id->name));
}

void cmd_explain_blockers(const struct cmd_source *source, const krc_transaction_list *open,
                          const krc_lag_list *lags)
{
    const struct krc_transaction *t;
    size_t count = 0;
    for (size_t i = 0; (t = krc_transaction_at(open, i)) != NULL; i++)
        if (is_old_blocker(t) && is_first_part(open, t) && ++count <= MOST_NOTES)
            CMD_FIND(NOTE, KRC_IN_PARTITION(t->topic, t->partition), "%s%s behind %s, which %s; %s",
                     who_waits(open, t, lags).text, what_waits(open, t).text, name_of(t).text,
                     state_of(t).text, next_step(source, t, lags == NULL).text);
    if (count > MOST_NOTES)
        CMD_FIND(NOTE, KRC_NOWHERE, "%zu old transactions hold back offsets; krc txns lists all",
                 count);
}
