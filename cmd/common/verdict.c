/*
 * Prints a command's findings, and derives its exit status from them.
 *
 * The list of findings may call print_finding from any thread, but from only one thread at a time.
 */
#include "cmd/common/verdict.h"

#include <krc-bindings.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cmd/common/report.h"
#include "cmd/common/times.h"

enum { PERIOD_MS = 10000, SHOWN_ON_TERMINAL = 5, LOSSES_IN_PIPE = 20 }; /* of a kind, in a period */

static void print_finding(void *arg, const struct krc_finding *finding);

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static krc_findings all = {.only_counts = true, .mutex = &mutex, .listener = print_finding};
static krc_findings held;
static bool is_holding;

static struct cmd_messages messages;
static bool is_strict;
static enum cmd_finding_style style;
static char summary[200];
static enum krc_api_name advised_api = KRC_API_COUNT; /* KRC_API_COUNT: the refused request */

static struct {
    int64_t period_ends_ms, in_period;
    int64_t hidden;
} shown[KRC_FOUND_KINDS];

krc_findings *cmd_findings(void)
{
    return &all;
}

/* A plan reports each partition of a group that it leaves alone, but the verdict counts groups. */
static bool repeats_missing_group(const struct krc_finding *finding)
{
    static char last[512];
    if (finding->kind != KRC_FOUND_GROUPS_MISSING || finding->group == NULL)
        return false;
    bool is_same = all.counts[finding->kind] > 0 && strcmp(last, finding->group) == 0;
    snprintf(last, sizeof last, "%s", finding->group);
    return is_same;
}

static void pass_on_untabulated(void *arg, const struct krc_finding *finding)
{
    (void)arg;
    if (finding->topic == NULL || cmd_log_is_json())
        krc_findings_add(&all, finding->kind, *finding);
    else if (!repeats_missing_group(finding))
        all.counts[finding->kind]++;
}

krc_findings *cmd_findings_of_table(void)
{
    static krc_findings of_table = {.only_counts = true, .listener = pass_on_untabulated};
    return &of_table;
}

void cmd_obey(const struct cmd_messages *flags, const krc_config *config)
{
    pthread_mutex_lock(&mutex);
    messages = *flags;
    cmd_set_quiet(flags->quiet);
    is_strict = config != NULL && strcasecmp(krc_config_get(config, "strict"), "true") == 0;
    pthread_mutex_unlock(&mutex);
}

void cmd_advise_for(enum krc_api_name api)
{
    advised_api = api;
}

bool cmd_is_strict(void)
{
    return is_strict;
}

void cmd_set_finding_style(enum cmd_finding_style new_style)
{
    style = new_style;
}

bool cmd_has_failed(void)
{
    return krc_findings_verdict(&all, false) == KRC_OUTCOME_FAILED;
}

void cmd_set_summary(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(summary, sizeof summary, format, args);
    va_end(args);
}

/* ---- Which findings are printed -------------------------------------------------------------- */

bool cmd_sums_up(void)
{
    return style != CMD_JSON && !cmd_log_is_json() && !messages.verbose && isatty(STDERR_FILENO) &&
           (style != CMD_REPORT || isatty(STDOUT_FILENO));
}

/* Remembers a text, and returns whether it was already seen in the last period. */
static bool was_just_seen(const char *text)
{
    enum { TEXTS = 16 };
    static struct {
        char text[sizeof(struct krc_error){0}.message]; /* an event's is shorter */
        int64_t seen_ms;
    } seen[TEXTS];
    static size_t next;
    int64_t now_ms = cmd_clock_ms();
    for (size_t i = 0; i < TEXTS; i++)
        if (seen[i].seen_ms + PERIOD_MS > now_ms && strcmp(seen[i].text, text) == 0)
            return true;
    snprintf(seen[next].text, sizeof seen[next].text, "%s", text);
    seen[next].seen_ms = now_ms;
    next = (next + 1) % TEXTS;
    return false;
}

/* Several handles may use one cluster or folder, and a missing ACL fails each partition. */
static bool is_repeated(const struct krc_finding *f)
{
    if (f->event != NULL)
        return f->event->type == KRC_EVENT_NOTE && f->event->topic[0] == '\0' &&
               was_just_seen(f->event->message);
    if (f->error == NULL || style == CMD_JSON || cmd_log_is_json())
        return false;
    enum krc_kind kind = krc_error_kind(f->error);
    if (kind == KRC_KIND_TOPIC_DENIED && f->error->topic[0] != '\0')
        return was_just_seen(f->error->topic);
    return kind == KRC_KIND_GROUP_DENIED && was_just_seen(f->error->message);
}

static int64_t count_in_period(enum krc_found kind)
{
    if (cmd_clock_ms() >= shown[kind].period_ends_ms) {
        shown[kind].period_ends_ms = cmd_clock_ms() + PERIOD_MS;
        shown[kind].in_period = 0;
    }
    return ++shown[kind].in_period;
}

/* The three general kinds say different things each time.  A pipe gets all but a flood of losses: a
 * compacted topic whose policy krc may not read can have a gap after every record. */
static bool is_one_too_many(const struct krc_finding *f)
{
    enum krc_found kind = f->kind;
    if (kind == KRC_FOUND_NOTE || kind == KRC_FOUND_WARNING || kind == KRC_FOUND_ERROR)
        return false;
    if (cmd_sums_up()) {
        bool is_hidden = count_in_period(kind) > SHOWN_ON_TERMINAL;
        shown[kind].hidden += is_hidden;
        return is_hidden;
    }
    if (f->event == NULL || f->event->type != KRC_EVENT_LOST || messages.verbose ||
        cmd_log_is_json() || style == CMD_JSON)
        return false;
    int64_t losses = count_in_period(KRC_FOUND_OFFSETS_LOST);
    if (losses == LOSSES_IN_PIPE + 1)
        cmd_say("more offsets are missing: the account counts them; --log-level debug lists them");
    return losses > LOSSES_IN_PIPE;
}

/* ---- Printing -------------------------------------------------------------------------------- */

static bool is_report(void)
{
    return style == CMD_REPORT || (style == CMD_REPORT_ON_STDERR && !cmd_log_is_json());
}

static void print_in_report(const char *prefix, const char *text)
{
    cmd_wipe_progress();
    fprintf(style == CMD_REPORT ? stdout : stderr, "%s%s\n", prefix, text);
}

void cmd_report_line(const char *text)
{
    if (is_report())
        print_in_report("", text);
    else if (style != CMD_JSON)
        cmd_log(&(struct cmd_log_line){.level = "info", .is_report = true}, "%s", text);
}

static bool counts_as_missing(const struct krc_finding *f)
{
    return f->severity == KRC_FINDING_INCOMPLETE ||
           (f->severity == KRC_FINDING_UNPROVEN && is_strict);
}

static void log_finding(const struct krc_finding *f)
{
    bool is_marked = style == CMD_MARKED && f->event == NULL && f->severity != KRC_FINDING_NOTE &&
                     f->severity != KRC_FINDING_FAILED && !counts_as_missing(f);
    const struct cmd_log_line line = {
        .level = f->severity == KRC_FINDING_NOTE                         ? "info"
                 : f->severity == KRC_FINDING_FAILED || f->error != NULL ? "error"
                                                                         : "warn",
        .event = f->event != NULL ? krc_event_name(f->event->type) : NULL,
        .code = f->error != NULL ? krc_code_name(f->error->code) : NULL,
        .names = (const char *[]){"offset"},
        .numbers = &f->from,
        .count = f->error != NULL,
        .finding = f};
    cmd_log(&line, "%s%s", is_marked ? "warning: " : "", f->message);
}

/* Kafka Streams purges a repartition topic all the time.  The warning stays in JSON on stdout. */
static bool is_routine(const struct krc_finding *f)
{
    return f->severity == KRC_FINDING_NOTE ||
           (f->kind == KRC_FOUND_OFFSETS_PURGED && style != CMD_JSON);
}

static void print_advised(const struct krc_finding *f)
{
    bool is_plain = f->event == NULL && f->error == NULL, is_reported = is_plain && is_report();
    cmd_note_misjudged(f->event);
    if (messages.quiet && is_routine(f) && !is_reported)
        return;
    if (f->error != NULL && f->error->code == KRC_E_INTERRUPTED && cmd_output_was_closed())
        return;
    if (is_plain && is_holding && held.counts[f->kind] < KRC_FINDINGS_KEPT) {
        size_t count = held.count;
        krc_findings_add(&held, f->kind, *f);
        if (held.count > count)
            return;
    }
    if (is_repeated(f) || is_one_too_many(f))
        return;
    if (style == CMD_JSON)
        cmd_print_finding(f, stdout);
    if (is_reported)
        print_in_report(f->severity == KRC_FINDING_FAILED ? "fault: "
                        : counts_as_missing(f)            ? "missing: "
                                                          : "note: ",
                        f->message);
    else if (style != CMD_JSON || f->error != NULL)
        log_finding(f);
}

static void print_finding(void *arg, const struct krc_finding *f)
{
    (void)arg;
    if (f->error == NULL || advised_api == KRC_API_COUNT) {
        print_advised(f);
        return;
    }
    krc_error error = *f->error;
    struct krc_finding advised = *f;
    krc_advise_for(advised_api, error.code, &error);
    advised.message = error.message;
    print_advised(&advised);
}

void cmd_hold_findings(void)
{
    is_holding = true;
}

void cmd_release_findings(void)
{
    const struct krc_finding *finding;
    pthread_mutex_lock(&mutex);
    is_holding = false;
    for (size_t i = 0; (finding = krc_finding_at(&held, i)) != NULL; i++)
        print_finding(NULL, finding);
    krc_findings_clear(&held);
    pthread_mutex_unlock(&mutex);
}

/* ---- The end --------------------------------------------------------------------------------- */

static void print_hidden(void)
{
    for (enum krc_found kind = 0; kind < KRC_FOUND_KINDS; kind++)
        if (shown[kind].hidden > 0)
            cmd_say("%" PRId64 " more of the kind %s; --log-level debug shows all",
                    shown[kind].hidden, krc_finding_kind_at(kind)->name);
}

/* A plain error is its own verdict. */
static void print_verdict(enum krc_outcome outcome)
{
    const struct krc_finding_kind *kind, *worst = NULL;
    char kinds[1024] = "";
    size_t len = 0;
    for (enum krc_found i = KRC_FOUND_KINDS; i-- > 0 && len < sizeof kinds - 64;)
        if ((kind = krc_finding_kind_at(i))->severity >= KRC_FINDING_UNPROVEN &&
            all.counts[i] > 0) {
            len += (size_t)snprintf(kinds + len, sizeof kinds - len, "%s%lld %s",
                                    len > 0 ? ", " : "", (long long)all.counts[i], kind->name);
            worst = worst == NULL && i != KRC_FOUND_ERROR ? kind : worst;
        }
    const char *verdict = outcome == KRC_OUTCOME_FAILED       ? "failed"
                          : outcome == KRC_OUTCOME_INCOMPLETE ? "incomplete"
                          : len > 0                           ? "unproven"
                                                              : "complete";
    if (worst != NULL)
        cmd_say("%s: %s%s%s (see krc help %s)", verdict, summary,
                summary[0] != '\0' ? "; found " : "", kinds, worst->name);
    else if (summary[0] != '\0' && outcome == KRC_OUTCOME_COMPLETE)
        cmd_say("%s: %s; nothing is missing", verdict, summary);
}

int cmd_end(int status)
{
    cmd_release_findings();
    if (status == CMD_ANSWERED || status == CMD_USAGE)
        return status == CMD_USAGE ? status : CMD_DONE;
    if (status == CMD_DONE && !cmd_has_failed())
        status = cmd_flush();
    else
        fflush(stdout);
    enum krc_outcome outcome =
        status == CMD_FAILED ? KRC_OUTCOME_FAILED : krc_findings_verdict(&all, is_strict);
    if (cmd_sums_up() && !cmd_output_was_closed()) {
        print_hidden();
        if (!messages.account_json &&
            (!messages.quiet || krc_findings_count_from(&all, KRC_FINDING_UNPROVEN) > 0))
            print_verdict(outcome);
    }
    return (int)outcome;
}

void cmd_report_event(const struct krc_event *event)
{
    cmd_report_caught_up(&messages, event);
    krc_findings_add_event(&all, event);
}

int cmd_end_accounts(const struct cmd_account *accounts, size_t count, krc_error *error)
{
    for (size_t i = 0; i < count; i++)
        krc_findings_add_account(&all, accounts[i].topic, accounts[i].partition,
                                 &accounts[i].account);
    return cmd_report_accounts(&messages, accounts, count, error);
}

int cmd_fail(const krc_error *error)
{
#ifdef KRC_CHECKED
    if (error->code >= 0 || error->message[0] == '\0')
        abort();
#endif
    krc_tell_error(&all, krc_found_of_failure(error), error);
    return CMD_FAILED;
}
