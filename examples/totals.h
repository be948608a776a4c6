/*
 * Counts each record exactly once in the table `totals`, with the loop of saver/saver.h.
 *
 * Only count_batch is needed for that.  It reads no record, so it takes whole batches; a program that
 * saves records is simpler with `save`, as in docs/consume/service-c.md.
 *
 * The rest keeps a copy of each position in `totals`, and adopts a position that another program has
 * written there.  A new service needs none of that.
 */
#ifndef EXAMPLES_TOTALS_H
#define EXAMPLES_TOTALS_H

#include "saver/saver.c" /* NOLINT(bugprone-suspicious-include): each example compiles as one file */
#include "service.h"

static void count_batch(saver *s, krc_batch *batch, void *unused)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    saver_execute(s, BEFORE_UPDATE, NULL); /* the next owner needs this row, too */
    saver_execute(
        s,
        "INSERT INTO totals VALUES ($1, $2, 0, NULL, -1, $3) ON CONFLICT (topic, partition) "
        "DO UPDATE SET records = totals.records + excluded.records",
        SAVER_VALUES(saver_string(info.topic), saver_integer(info.partition),
                     saver_integer(info.records)));
    (void)unused;
}

/* ---- The positions in `totals` ---------------------------------------------------------------- */

/* Another program writes a random token instead. */
#define IS_COPY "totals.token = -1 - totals.next_offset"

static void adopt_positions(saver *s, void *topic)
{
    if (saver_execute(s, FIND_TABLE, SAVER_VALUES(saver_string("losses"))) == 0 ||
        saver_execute(s, FIND_TABLE, SAVER_VALUES(saver_string("totals"))) == 0) {
        saver_execute(
            s,
            "CREATE TABLE IF NOT EXISTS totals (topic TEXT, partition INTEGER, next_offset BIGINT, "
            "checkpoint TEXT, token BIGINT, records BIGINT, PRIMARY KEY (topic, partition))",
            NULL);
        saver_execute(
            s, "CREATE TABLE IF NOT EXISTS losses (topic TEXT, partition INTEGER, message TEXT)",
            NULL);
    }
    const struct saver_value *names = SAVER_VALUES(saver_string(s->group), saver_string(topic));
    saver_execute(s, BEFORE_UPDATE, NULL);
    saver_execute(s,
                  "INSERT INTO krc_checkpoints (group_id, topic, partition_id, next_offset, "
                  "checkpoint, token) "
                  "SELECT $1, topic, partition, next_offset, checkpoint, CAST(token AS TEXT) FROM "
                  "totals WHERE topic = $2 AND "
                  "(NOT " IS_COPY
                  " OR NOT EXISTS (SELECT 1 FROM krc_checkpoints WHERE group_id = $1)) "
                  "ON CONFLICT (group_id, topic, partition_id) DO UPDATE SET next_offset = "
                  "excluded.next_offset, "
                  "checkpoint = excluded.checkpoint, token = excluded.token",
                  names);
    saver_execute(
        s,
        "UPDATE totals SET token = -1 - next_offset WHERE NOT " IS_COPY " AND topic = $2 AND "
        "(partition, next_offset, CAST(token AS TEXT)) IN (SELECT partition_id, next_offset, token "
        "FROM krc_checkpoints WHERE group_id = $1 AND topic = $2)",
        names);
}

static void copy_position(saver *s, const char *topic, int32_t partition,
                          const struct krc_checkpoint *to, void *unused)
{
    if (saver_execute(
            s,
            "INSERT INTO totals VALUES ($1, $2, $3, $4, $5, 0) ON CONFLICT (topic, partition) "
            "DO UPDATE SET next_offset = $3, checkpoint = $4, token = $5 WHERE " IS_COPY,
            SAVER_VALUES(saver_string(topic), saver_integer(partition),
                         saver_integer(to->next_offset), saver_string(to->text),
                         saver_integer(-1 - to->next_offset))) == 0)
        saver_retry(s, "somebody else has moved the position in totals");
    (void)unused;
}

static void copy_loss(saver *s, const struct krc_event *loss, void *unused)
{
    saver_execute(s, "INSERT INTO losses VALUES ($1, $2, $3)",
                  SAVER_VALUES(saver_string(loss->topic), saver_integer(loss->partition),
                               saver_string(loss->message)));
    (void)unused;
}

/* ---- The program ----------------------------------------------------------------------------- */

/* Counts until a signal or the end, with the program's own properties, and then the user's. */
static int count_records(const char *database, char *topic, const char *const *own, char **users)
{
    krc_error error;
    struct saver_options options = {.database = database,
                                    .config = krc_config_new(),
                                    .topics = (const char *[]){topic, NULL},
                                    .handle = count_batch,
                                    .arg = topic,
                                    .stop = &stopped,
                                    .prepare = adopt_positions,
                                    .moved = copy_position,
                                    .lost = copy_loss};
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
    int rc = options.config == NULL ? fail(&error, KRC_E_NOMEM, "out of memory")
             : topic[0] == '^'      ? fail(&error, KRC_E_INVALID, "name one topic")
                                    : set_all(options.config, own, &error);
    if (rc >= 0)
        rc = set_all(options.config, (const char *const *)users, &error);
    int status = rc >= 0 ? saver_run(&options) : finish(NULL, rc, &error);
    krc_config_free(options.config);
    return status;
}

#endif
