/*
 * Collects findings, and computes their verdict.  Each finding is one allocation with its texts, so
 * that it stays in place while the list grows.
 */
#include "base/findings/findings.h"

#include <krc-bindings.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/printable.h"
#include "base/vec.h"

enum { MESSAGE_SIZE = PATH_MAX + 512 };

#define KIND_ROW(symbol, name, severity, signs, cause, cure) \
    {name, KRC_FINDING_##severity, cause, cure},
static const struct krc_finding_kind finding_kinds[] = {KRC_FINDING_TABLE(KIND_ROW, , )};

const struct krc_finding_kind *krc_finding_kind_at(size_t i)
{
    return i < KRC_FOUND_KINDS ? &finding_kinds[i] : NULL;
}

enum krc_found krc_found_named(const char *name)
{
    enum krc_found kind = 0;
    while (kind < KRC_FOUND_KINDS && strcmp(finding_kinds[kind].name, name) != 0)
        kind++;
    return kind;
}

const char *krc_finding_severity_name(enum krc_finding_severity severity)
{
    static const char *const names[] = {"note", "warning", "unproven", "incomplete", "failed"};
    return (size_t)severity < sizeof names / sizeof *names ? names[severity] : "unknown";
}

/* The one place that says what a severity means for the result. */
static enum krc_outcome outcome_of(enum krc_finding_severity severity, bool is_strict)
{
    if (severity == KRC_FINDING_FAILED)
        return KRC_OUTCOME_FAILED;
    return severity == KRC_FINDING_INCOMPLETE || (severity == KRC_FINDING_UNPROVEN && is_strict)
               ? KRC_OUTCOME_INCOMPLETE
               : KRC_OUTCOME_COMPLETE;
}

/* ---- The list -------------------------------------------------------------------------------- */

struct shared_findings {
    krc_findings findings;
    pthread_mutex_t mutex;
};

krc_findings *krc_findings_new(void)
{
    struct shared_findings *shared = calloc(1, sizeof *shared);
    if (shared == NULL)
        return NULL;
    pthread_mutex_init(&shared->mutex, NULL);
    shared->findings.mutex = &shared->mutex;
    return &shared->findings;
}

void krc_findings_clear(krc_findings *findings)
{
    for (size_t i = 0; i < findings->count; i++)
        free(findings->list[i]);
    free(findings->list);
    findings->list = NULL;
    findings->count = 0;
    krc_index_free(&findings->by_message);
    krc_index_free(&findings->gap_topics);
    for (enum krc_found kind = 0; kind < KRC_FOUND_KINDS; kind++)
        findings->counts[kind] = 0;
}

void krc_findings_free(krc_findings *findings)
{
    if (findings == NULL)
        return;
    krc_findings_clear(findings);
    pthread_mutex_destroy(findings->mutex);
    free(findings);
}

void krc_findings_listen(krc_findings *findings, krc_finding_fn *listener, void *arg)
{
    findings->listener = listener;
    findings->listener_arg = arg;
}

static void lock_findings(const krc_findings *findings)
{
    if (findings->mutex != NULL)
        pthread_mutex_lock(findings->mutex);
}

static void unlock_findings(const krc_findings *findings)
{
    if (findings->mutex != NULL)
        pthread_mutex_unlock(findings->mutex);
}

/* ---- Adding ---------------------------------------------------------------------------------- */

static int keep_finding(krc_findings *findings, const struct krc_finding *finding, krc_error *error)
{
    struct krc_finding copy = *finding;
    const char **texts[] = {&copy.message, &copy.topic, &copy.file, &copy.group};
    size_t size = sizeof copy;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        size += *texts[i] == NULL ? 0 : strlen(*texts[i]) + 1;
    KRC_TRY(KRC_GROW(findings->list, findings->count, error));
    struct krc_finding *kept = malloc(size);
    if (kept == NULL)
        return krc_fail_nomem(error, size);
    char *to = (char *)(kept + 1);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (*texts[i] != NULL) {
            size_t len = strlen(*texts[i]) + 1;
            *texts[i] = memcpy(to, *texts[i], len);
            to += len;
        }
    copy.event = NULL;
    copy.error = NULL;
    *kept = copy;
    findings->list[findings->count++] = kept;
    return KRC_OK;
}

/* A job may read a topic with several clients, each of which warns once about its gaps. */
static bool repeats_gap_warning(krc_findings *findings, const struct krc_finding *finding)
{
    if (finding->kind != KRC_FOUND_GAP_UNPROVEN || finding->topic == NULL)
        return false;
    uint32_t hash = krc_hash(krc_bytes_of(finding->topic));
    lock_findings(findings);
    bool is_repeated = krc_index_find(&findings->gap_topics, hash) != NULL;
    if (!is_repeated) /* if memory runs out, the warning may be repeated */
        (void)!krc_index_put(&findings->gap_topics, hash, findings, NULL);
    unlock_findings(findings);
    return is_repeated;
}

static int add_finding(krc_findings *findings, enum krc_found kind, struct krc_finding *finding,
                       krc_error *error)
{
    finding->kind = (int)kind;
    finding->name = finding_kinds[kind].name;
    finding->severity = finding_kinds[kind].severity;
    if (finding->topic != NULL && finding->topic[0] == '\0')
        finding->topic = NULL;
    if (repeats_gap_warning(findings, finding))
        return KRC_OK;
    lock_findings(findings);
    bool is_kept = findings->counts[kind]++ < KRC_FINDINGS_KEPT && !findings->only_counts;
    int rc = is_kept ? keep_finding(findings, finding, error) : KRC_OK;
    if (findings->listener != NULL)
        findings->listener(findings->listener_arg, finding);
    unlock_findings(findings);
    if (findings->parent != NULL)
        (void)add_finding(findings->parent, kind, finding, NULL);
    return rc;
}

void krc_findings_add(krc_findings *findings, enum krc_found kind, struct krc_finding finding)
{
    if (findings != NULL)
        (void)add_finding(findings, kind, &finding, NULL);
}

KRC_PRINTF(3, 0)
static struct krc_finding describe_finding(char text[MESSAGE_SIZE], struct krc_spot spot,
                                           const char *format, va_list args)
{
    vsnprintf(text, MESSAGE_SIZE, format, args);
    krc_make_printable(text, MESSAGE_SIZE);
    return (struct krc_finding){.message = text,
                                .topic = spot.topic,
                                .partition = spot.partition,
                                .from = spot.from,
                                .to = spot.to,
                                .file = spot.file,
                                .group = spot.group};
}

void krc_tell(krc_findings *findings, enum krc_found kind, struct krc_spot spot, const char *format,
              ...)
{
    char text[MESSAGE_SIZE];
    va_list args;
    va_start(args, format);
    krc_findings_add(findings, kind, describe_finding(text, spot, format, args));
    va_end(args);
}

/* If two different messages have the same hash, duplicates of the second are not detected. */
int krc_report(krc_findings *findings, enum krc_found kind, struct krc_spot spot, krc_error *error,
               const char *format, ...)
{
    char text[MESSAGE_SIZE];
    va_list args;
    va_start(args, format);
    struct krc_finding finding = describe_finding(text, spot, format, args);
    va_end(args);
    KRC_ASSERT(findings->mutex == NULL);
    uint32_t hash = krc_hash(krc_bytes_of(text));
    const struct krc_finding *same = krc_index_find(&findings->by_message, hash);
    size_t count = findings->count;
    if (same != NULL && strcmp(same->message, text) == 0)
        return KRC_OK;
    KRC_TRY(add_finding(findings, kind, &finding, error));
    return findings->count > count && same == NULL
               ? krc_index_put(&findings->by_message, hash, findings->list[count], error)
               : KRC_OK;
}

/* ---- Reading --------------------------------------------------------------------------------- */

const struct krc_finding *krc_finding_at(const krc_findings *findings, size_t i)
{
    lock_findings(findings);
    const struct krc_finding *finding = i < findings->count ? findings->list[i] : NULL;
    unlock_findings(findings);
    return finding;
}

static enum krc_finding_severity least_problem(const krc_findings *findings)
{
    return findings->is_strict ? KRC_FINDING_UNPROVEN : KRC_FINDING_INCOMPLETE;
}

bool krc_is_problem(const krc_findings *findings, const struct krc_finding *finding)
{
    return finding->severity >= least_problem(findings);
}

bool krc_findings_are_sound(const krc_findings *findings)
{
    return krc_findings_count_from(findings, least_problem(findings)) == 0;
}

static const struct krc_finding *first_from(const krc_findings *findings,
                                            enum krc_finding_severity least)
{
    if (krc_findings_count_from(findings, least) == 0) /* the list may contain many warnings */
        return NULL;
    for (size_t i = 0; i < findings->count; i++)
        if (findings->list[i]->severity >= least)
            return findings->list[i];
    return NULL;
}

const struct krc_finding *krc_findings_first_problem(const krc_findings *findings)
{
    return first_from(findings, least_problem(findings));
}

const struct krc_finding *krc_findings_first_failure(const krc_findings *findings)
{
    return first_from(findings, KRC_FINDING_FAILED);
}

int64_t krc_findings_count_of(const krc_findings *findings, const char *name)
{
    enum krc_found kind = krc_found_named(name);
    return kind < KRC_FOUND_KINDS ? findings->counts[kind] : -1;
}

int64_t krc_findings_count_from(const krc_findings *findings, enum krc_finding_severity least)
{
    int64_t count = 0;
    for (enum krc_found kind = 0; kind < KRC_FOUND_KINDS; kind++)
        count += finding_kinds[kind].severity >= least ? findings->counts[kind] : 0;
    return count;
}

enum krc_outcome krc_findings_verdict(const krc_findings *findings, bool is_strict)
{
    enum krc_finding_severity worst = KRC_FINDING_NOTE;
    for (enum krc_found kind = 0; kind < KRC_FOUND_KINDS; kind++)
        if (findings->counts[kind] > 0 && finding_kinds[kind].severity > worst)
            worst = finding_kinds[kind].severity;
    return outcome_of(worst, is_strict);
}
