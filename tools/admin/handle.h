/*
 * The handle of krc-admin.h, which groups/, lag/, transactions/, backup/ and migrate/ share.  Each of
 * the first three has two levels.  The lower one works through a consumer's handle, and needs it
 * prepared.  The upper one (*_api.c) is the public calls, which prepare it, check their options, and
 * own their results.
 *
 * A new job is a function with a krc_options (options.h) that returns a list or a plan.  Nothing in
 * consumer/ refers to this module, so a program that only consumes does not link it.
 */
#ifndef KRC_ADMIN_HANDLE_H
#define KRC_ADMIN_HANDLE_H

#include "admin/topics.h"
#include "base/arena.h"
#include "base/findings/findings.h"
#include "consumer/config/config.h"

/* An admin handle keeps a consumer for each isolation level, because a consumer cannot change its
 * level. */
enum krc_isolation { KRC_READ_COMMITTED, KRC_READ_UNCOMMITTED, KRC_ISOLATIONS };

struct krc_admin {
    /* A random id by which a plan recognises the handle that made it.  An address could be
     * reused. */
    uint64_t id;
    /* The configuration of the internal consumers.  It has no offset store, and forwards notes to
     * this handle. */
    krc_config *config;
    char cluster_id[64]; /* of the first cluster that the handle has met; "": none so far */
    /* The path of the offset store, or NULL if the handle has no store. */
    char *store;
    int64_t store_trusted_until_ms; /* see struct krc_committed_place */
    /* The properties files that suggested commands need.  Only the command sets and owns them. */
    const char **config_files;
    size_t config_file_count;
    enum krc_isolation isolation; /* the level that the application has configured */
    /* The consumer for `isolation` is opened at once, the other on demand. */
    krc *logs[KRC_ISOLATIONS];

    /* A cache of the ends of logs, or NULL until lag is measured with the option "read-max". */
    struct krc_log_tails *tails;
    void (*free_tails)(struct krc_log_tails *tails);

    /* whether the cluster may hide transactional ids from us, and when that was checked (0: never) */
    krc_error hidden_ids;
    int64_t hidden_ids_ms;

    /* The transactions of the partition that was last listed for an abort, the time of the listing,
     * and the index of the first unused row. */
    krc_transaction_list *listed;
    int64_t listed_ms;
    size_t listed_next;

    /* The queue of unread notes, which is used if the application has set no note callback. */
    struct krc_event *notes;
    size_t note_count, notes_read, notes_dropped;
    struct krc_arena note_topics;
};

bool krc_admin_has_cluster(const krc_admin *admin);
bool krc_admin_has_logs(const krc_admin *admin);

/*
 * These fail with KRC_E_STATE: the first if the handle has no logs, which `job` needs; the second
 * if its groups are in a log directory.  The second also calls krc_admin_stay.
 */
int krc_admin_need_logs(const krc_admin *admin, const char *job, krc_error *error) KRC_MUST_USE;
int krc_admin_need_writable(krc_admin *admin, krc_error *error) KRC_MUST_USE;

/* From now on, the handle and the consumers with its configuration refuse all clusters but its first.
 * Call it before a change is planned or made.  KRC_E_MISMATCH: the handle has already left that cluster. */
int krc_admin_stay(krc_admin *admin, krc_error *error) KRC_MUST_USE;

/* Notes the first cluster of a consumer that works for the handle, unless the handle knows one. */
void krc_admin_meet_cluster(krc_admin *admin, const krc *logs);

/*
 * Gets the consumer of an isolation level, with fresh metadata; NULL: the handle has no logs.  It
 * is valid until the next such call.
 */
int krc_admin_logs(krc_admin *admin, enum krc_isolation isolation, krc_refresh_fn *refresh,
                   const krc_committed_list *needed, krc **logs, krc_error *error) KRC_MUST_USE;

/* Sends a note to the application, through a handle's configuration. */
void krc_admin_note(const krc_config *config, enum krc_kind kind, const char *format, ...)
    KRC_PRINTF(3, 4);

/*
 * Adds a finding to the configuration's list, and repeats it as a note for programs that have no
 * such list.  The second function adds a plain warning.
 */
void krc_admin_report(const krc_config *config, enum krc_found kind, struct krc_spot spot,
                      const char *format, ...) KRC_PRINTF(4, 5);
void krc_admin_warn(const krc_admin *admin, const char *format, ...) KRC_PRINTF(2, 3);

/* Turns the failure of a check into a doubt (1), unless the failure has to end the whole job. */
static inline int krc_doubt_if_unreadable(int rc)
{
    return rc >= 0 || rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED ? rc : 1;
}

/* Which groups the brokers list to this user. */
enum krc_group_listing { KRC_LISTS_ALL_GROUPS, KRC_LISTS_SOME_GROUPS, KRC_LISTS_UNKNOWN_GROUPS };
int krc_admin_ask_group_listing(krc_admin *admin, krc_error *error) KRC_MUST_USE;
void krc_admin_tell_group_listing(const krc_admin *admin, enum krc_group_listing listing,
                                  enum krc_found kind);

/* Like krc_admin_may_hide_groups, but adds a finding of the given kind. */
int krc_admin_check_hidden_groups(krc_admin *admin, enum krc_found kind,
                                  krc_error *error) KRC_MUST_USE;

#endif
