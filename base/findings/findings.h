/*
 * A list of findings, and its verdict.  The code that detects a finding reports its kind and place;
 * only the table says how severe it is.
 *
 * The application's list is shared between threads.  A result such as a restore's plan has a list
 * of its own, which passes each finding on to the application's list.
 */
#ifndef KRC_BASE_FINDINGS_FINDINGS_H
#define KRC_BASE_FINDINGS_FINDINGS_H

#include <krc-bindings.h>
#include <krc-admin.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/findings/table.h"
#include "base/index.h"

/* The list stores this many findings of each kind, and only counts any further findings. */
enum { KRC_FINDINGS_KEPT = 10000 };

/* A list of findings.  A zeroed struct is an empty list, which only one thread may use. */
struct krc_findings {
    krc_findings *parent; /* the list that each finding is forwarded to, or NULL */
    bool is_strict;       /* an unproven finding is a problem, too */
    bool only_counts;
    pthread_mutex_t *mutex; /* NULL unless threads share the list */
    krc_finding_fn *listener;
    void *listener_arg;

    struct krc_finding **list;
    size_t count;
    struct krc_index by_message;
    struct krc_index gap_topics; /* the hashes of the topics that have a KRC_FOUND_GAP_UNPROVEN */
    /* The number of findings of each kind.  The counts are read without the mutex, because the
     * application's listener may be running with the mutex held. */
    atomic_llong counts[KRC_FOUND_KINDS];
};

/* Where a finding applies.  Fields that do not apply are NULL or -1. */
struct krc_spot {
    const char *topic;
    int32_t partition;
    int64_t from, to;
    const char *file, *group;
};

/* These macros build a krc_spot.  The arguments may end with `.file =` or `.group =`. */
#define KRC_IN_TOPIC(...) \
    ((struct krc_spot){.partition = -1, .from = -1, .to = -1, .topic = __VA_ARGS__})
#define KRC_IN_PARTITION(name, ...) \
    ((struct krc_spot){.topic = name, .from = -1, .to = -1, .partition = __VA_ARGS__})
#define KRC_IN_OFFSETS(name, index, first, ...) \
    ((struct krc_spot){.topic = name, .partition = index, .from = first, .to = __VA_ARGS__})
#define KRC_IN_GROUP(id) KRC_IN_TOPIC("", .group = id)
#define KRC_NOWHERE KRC_IN_TOPIC("")

/* Adds a finding, unless the list has its message already.  Fails only if out of memory. */
int krc_report(krc_findings *findings, enum krc_found kind, struct krc_spot spot, krc_error *error,
               const char *format, ...) KRC_PRINTF(5, 6) KRC_MUST_USE;

/*
 * Adds a finding even if it is a duplicate, for things that happen repeatedly.  If out of memory,
 * the finding is only counted.  `findings` may be NULL.
 */
void krc_tell(krc_findings *findings, enum krc_found kind, struct krc_spot spot, const char *format,
              ...) KRC_PRINTF(4, 5);

/* Like krc_tell, for a finding that the caller has filled in.  `kind` determines its name and
 * severity. */
void krc_findings_add(krc_findings *findings, enum krc_found kind, struct krc_finding finding);

/* Returns the kind with this name, or KRC_FOUND_KINDS if the name is unknown. */
enum krc_found krc_found_named(const char *name);

/* Returns whether a finding makes the list's result incomplete or failed. */
bool krc_is_problem(const krc_findings *findings, const struct krc_finding *finding);

/* Returns whether no finding that was added is such a problem. */
bool krc_findings_are_sound(const krc_findings *findings);

/* These return the first stored finding that is a problem, or that is failed; NULL if there is none. */
const struct krc_finding *krc_findings_first_problem(const krc_findings *findings);
const struct krc_finding *krc_findings_first_failure(const krc_findings *findings);

/* Returns how many findings with at least this severity were added. */
int64_t krc_findings_count_from(const krc_findings *findings, enum krc_finding_severity least);

/* Frees the contents of a list.  Use it for a list that krc_findings_new did not create. */
void krc_findings_clear(krc_findings *findings);

/* ---- Events and errors as findings: base/findings/events.c ----------------------------------- */

enum krc_found krc_found_of_event(const struct krc_event *event);
struct krc_spot krc_spot_of_event(const struct krc_event *event);

/* Returns the finding for an error that ends the job. */
enum krc_found krc_found_of_failure(const krc_error *error);

/* Like krc_findings_add_event and krc_findings_add_error, but the caller chooses the kind. */
void krc_tell_event(krc_findings *findings, enum krc_found kind, const struct krc_event *event);
void krc_tell_error(krc_findings *findings, enum krc_found kind, const krc_error *error);

#endif
