/* Audits a limited number of unread records with a table, which takes about 100 bytes for each. */
#ifndef KRC_MIGRATE_MATCH_STRETCH_H
#define KRC_MIGRATE_MATCH_STRETCH_H

#include "migrate/match/counts.h"
#include "migrate/match/search.h"

/* The records before `from` count as processed, because a further copy of one is a repeat. */
struct krc_stretch {
    int64_t from; /* in the original log */
    struct krc_place place;
    int64_t records_max;
};

struct krc_audited_stretch {
    /* `is_partial` says that more records follow, and `aborted` leaves out open transactions. */
    struct krc_audit audit;
    int64_t end, copy_end; /* the offsets after the last record that was read on each side */
    int64_t copied;        /* how many of the stretch's records the copier had passed by then */
    bool ends_with_others; /* the copy's last record is not in the stretch */
};

static inline struct krc_audit krc_blank_audit(const struct krc_search *search)
{
    return (struct krc_audit){.first_absent = -1,
                              .next_offset = search->to->log.last_stable_offset};
}

int krc_audit_stretch(const struct krc_search *search, const struct krc_stretch *stretch,
                      struct krc_audited_stretch *result, krc_error *error) KRC_MUST_USE;

#endif
