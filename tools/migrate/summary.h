/*
 * Warnings that sum up a migration, its undo or a translation: among many partitions, the evidence of
 * one is easily overlooked.
 */
#ifndef KRC_MIGRATE_SUMMARY_H
#define KRC_MIGRATE_SUMMARY_H

#include <krc-admin.h>

/* The warnings of a change whose group is left alone for these reasons.  Their addresses are compared. */
extern const char krc_incomplete_copy[], krc_offset_not_found[];

static inline bool krc_stays_for_copy(const struct krc_change *change)
{
    return change->warning == krc_incomplete_copy || change->warning == krc_offset_not_found;
}

/* How the warnings name the options that they recommend. */
struct krc_advice {
    char force[64], unread_max[64], drop_metadata[64];
};
struct krc_advice krc_advice_of(const krc_options *options);

void krc_sum_up_migration(krc_findings *findings, const krc_plan *plan, bool has_many_groups,
                          const struct krc_advice *advice);
void krc_sum_up_undo(krc_findings *findings, const krc_plan *plan, const struct krc_advice *advice);
void krc_sum_up_translation(krc_findings *findings, const struct krc_translated *rows, size_t count,
                            const struct krc_advice *advice);

#endif
