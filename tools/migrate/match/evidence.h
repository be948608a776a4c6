/* Builds the verdict on one offset, and its *evidence*: the sentence that explains it to the
 * user. */
#ifndef KRC_MIGRATE_MATCH_EVIDENCE_H
#define KRC_MIGRATE_MATCH_EVIDENCE_H

#include "migrate/match/sample.h"

struct migrating {
    struct krc_migrate_log *from, *to;
    struct krc_routes *routes;
    const struct krc_migrate_options *options;
    struct krc_migration *m;
    /* No original record from this offset on has a copy before the group's new offset.  It is -1 if
     * unknown. */
    int64_t copied_to;
    /* The new offset may belong to another record with equal content, so missing and repeated
     * records cannot be counted. */
    bool is_guess;
    char evidence[1024];
    krc_error *error;
};

/* Resets all results of a partition's search to "not found". */
void krc_forget_results(struct krc_migration *m);

/* Replaces verdict, offset and evidence.  Returns KRC_OK. */
int krc_conclude(struct migrating *g, enum krc_verdict verdict, int64_t offset, const char *format,
                 ...) KRC_PRINTF(4, 5);

/* Adds a clause to the evidence. */
void krc_remark(struct migrating *g, const char *format, ...) KRC_PRINTF(2, 3);

/*
 * Adds to the evidence which field the copier has changed, if any, judging by the records from
 * `offset` on.  This needs whole records, so it is done once for all groups.
 */
int krc_add_hint(struct migrating *g, const struct krc_search *s, int64_t offset) KRC_MUST_USE;

/* Audits the copy around the offset, and adds what the group will pass, miss or read again. */
int krc_check_rest(struct migrating *g, const struct krc_search *s) KRC_MUST_USE;

#endif
