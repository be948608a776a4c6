/*
 * Prints events and accounts, as tables or JSON.
 */
#include "cmd/common/account.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "util/json_writer.h"
#include "cmd/common/library.h"
#include "cmd/common/report.h"
#include "cmd/common/table.h"

static const char *const titles[] = {"FROM",      "TO",   "DELIVERED", "ABORTED",     "CONTROL",
                                     "COMPACTED", "LOST", "SKIPPED",   "IN-OPEN-TXN", "FILTERED"};
static const char *const names[] = {"from",   "to",   "delivered", "aborted",   "control",
                                    "absent", "lost", "skipped",   "undecided", "filtered"};

enum { NUMBERS = sizeof titles / sizeof *titles };

static void numbers_of(const struct cmd_account *a, int64_t numbers[NUMBERS])
{
    const struct krc_account *k = &a->account;
    const int64_t all[NUMBERS] = {k->from,   k->to,   k->delivered, k->aborted,   k->control,
                                  k->absent, k->lost, k->skipped,   a->undecided, a->filtered};
    memcpy(numbers, all, sizeof all);
}

static int print_table(const struct cmd_account *accounts, size_t count, size_t shown,
                       krc_error *error)
{
    struct cmd_column columns[2 + NUMBERS] = {{"TOPIC", true}, {"PARTITION", false}};
    struct cmd_table table;
    int64_t numbers[NUMBERS];
    for (size_t i = 0; i < shown; i++)
        columns[2 + i] = (struct cmd_column){titles[i], false};
    cmd_table_init(&table, columns, 2 + shown);
    for (size_t n = 0; n < count; n++) {
        cmd_table_add(&table, "%s", accounts[n].topic);
        cmd_table_add(&table, "%" PRId32, accounts[n].partition);
        numbers_of(&accounts[n], numbers);
        for (size_t i = 0; i < shown; i++)
            cmd_table_add(&table, "%" PRId64, numbers[i]);
    }
    int rc = cmd_table_print(&table, stderr, error);
    cmd_table_free(&table);
    return rc;
}

static void log_accounts(const struct cmd_account *accounts, size_t count, size_t shown)
{
    int64_t numbers[NUMBERS];
    struct cmd_log_line line = {
        .level = "info", .event = "account", .names = names, .numbers = numbers, .count = shown};
    for (size_t n = 0; n < count; n++) {
        line.topic = accounts[n].topic;
        line.partition = accounts[n].partition;
        numbers_of(&accounts[n], numbers);
        cmd_log(&line, "account of %s-%" PRId32, line.topic, line.partition);
    }
}

/* ---- Transactions that were decided wrongly -------------------------------------------------- */

/* Reported at the end, with the accounts. */
struct misjudged {
    char *topic;
    int32_t partition;
    int64_t from, marker;
};

static struct {
    struct misjudged *list;
    size_t count, left_out;
} misjudged;

void cmd_note_misjudged(const struct krc_event *event)
{
    enum { MOST = 10000 };
    if (event == NULL || event->type != KRC_EVENT_MISJUDGED)
        return;
    struct misjudged *list = misjudged.count >= MOST
                                 ? NULL
                                 : realloc(misjudged.list, (misjudged.count + 1) * sizeof *list);
    if (list != NULL)
        misjudged.list = list;
    char *topic = list == NULL ? NULL : strdup(event->topic);
    misjudged.left_out += topic == NULL;
    if (topic != NULL)
        list[misjudged.count++] = (struct misjudged){.topic = topic,
                                                     .partition = event->partition,
                                                     .from = event->from,
                                                     .marker = event->to};
}

static void print_misjudged(void)
{
    for (size_t i = 0; i < misjudged.count; i++) {
        const struct misjudged *m = &misjudged.list[i];
        cmd_say("%s-%" PRId32 ": misjudged: a transaction from offset %" PRId64
                " on, by its marker at %" PRId64,
                m->topic, m->partition, m->from, m->marker);
    }
    if (misjudged.left_out > 0)
        cmd_say("misjudged: %zu more transaction%s", misjudged.left_out,
                misjudged.left_out == 1 ? "" : "s");
}

static void print_misjudged_json(struct krc_json_line *line)
{
    krc_line_open(line, "misjudged", '[');
    for (size_t i = 0; i < misjudged.count; i++) {
        const struct misjudged *m = &misjudged.list[i];
        krc_line_open(line, NULL, '{');
        krc_line_text(line, "topic", m->topic);
        krc_line_integer(line, "partition", m->partition);
        krc_line_integer(line, "from", m->from);
        krc_line_integer(line, "marker", m->marker);
        krc_line_close(line, '}');
    }
    krc_line_close(line, ']');
}

/* ---- Accounts -------------------------------------------------------------------------------- */

/* The line of --account json.  It is kept until the end, because closing may still print messages. */
static char *last_line;

static int keep_json(const struct cmd_account *accounts, size_t count, size_t shown,
                     krc_error *error)
{
    static size_t len;
    int64_t numbers[NUMBERS];
    FILE *out = open_memstream(&last_line, &len);
    if (out == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    struct krc_json_line line = krc_line_begin(out);
    krc_line_open(&line, "partitions", '[');
    for (size_t n = 0; n < count; n++) {
        krc_line_open(&line, NULL, '{');
        krc_line_text(&line, "topic", accounts[n].topic);
        krc_line_integer(&line, "partition", accounts[n].partition);
        numbers_of(&accounts[n], numbers);
        for (size_t i = 0; i < shown; i++)
            krc_line_integer(&line, names[i], numbers[i]);
        krc_line_close(&line, '}');
    }
    krc_line_close(&line, ']');
    if (misjudged.count > 0)
        print_misjudged_json(&line);
    krc_line_end(&line);
    bool is_whole = !ferror(out);
    if (fclose(out) == 0 && is_whole && last_line != NULL)
        return KRC_OK;
    free(last_line);
    last_line = NULL;
    return cmd_error(error, KRC_E_NOMEM, "out of memory");
}

void cmd_print_last_line(void)
{
    if (last_line != NULL)
        fputs(last_line, stderr);
    free(last_line);
    last_line = NULL;
}

int cmd_report_accounts(const struct cmd_messages *messages, const struct cmd_account *accounts,
                        size_t count, krc_error *error)
{
    size_t shown = messages->shows_filtered ? NUMBERS : NUMBERS - 1;
    int rc = KRC_OK;
    if (messages->account_json)
        return keep_json(accounts, count, shown, error);
    flockfile(stderr); /* the thread of --metrics-file may report a failure */
    if (!messages->quiet && cmd_log_is_json())
        log_accounts(accounts, count, shown);
    else if (!messages->quiet && count > 0)
        rc = print_table(accounts, count, shown, error);
    funlockfile(stderr);
    print_misjudged();
    return rc;
}

void cmd_report_caught_up(const struct cmd_messages *messages, const struct krc_event *event)
{
    const struct cmd_log_line line = {.level = "debug",
                                      .event = krc_event_name(event->type),
                                      .topic = event->topic,
                                      .partition = event->partition,
                                      .names = (const char *[]){"from", "to"},
                                      .numbers = (int64_t[]){event->from, event->to},
                                      .count = event->from > 0 || event->to > 0 ? 2 : 0};
    if (event->type == KRC_EVENT_CAUGHT_UP && messages->verbose)
        cmd_log(&line, "%s-%" PRId32 ": %s", event->topic, event->partition, event->message);
}

void cmd_drop_events(krc *handle)
{
    struct krc_event event;
    while (krc_event_next(handle, &event) == 1)
        continue;
}
