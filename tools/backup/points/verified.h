/*
 * What other commands leave in a backup for krc status: the damage that a verification has found, and
 * the offsets that a prune has expired regardless of the points.  They share one object, because
 * krc status makes few requests, and a running backup replaces the record of its run.
 */
#ifndef KRC_BACKUP_POINTS_VERIFIED_H
#define KRC_BACKUP_POINTS_VERIFIED_H

#include "admin/options.h"
#include "backup/points/damage.h"
#include "backup/points/point.h"
#include "base/findings/findings.h"

#define KRC_VERIFIED "_krc/verified"

struct krc_verified_change {
    krc_restore_selects_fn *selects; /* the partitions whose damage is replaced; NULL: none */
    const void *selection;
    /* The damage that was found in the selected partitions, or NULL for no damage. */
    const krc_findings *found;
    const struct krc_damage_list *ranges; /* its offsets, or NULL */
    /* A manifest with all expired offsets, or NULL to keep the expired offsets that are already
     * saved. */
    const struct krc_manifest *pruned;
};
int krc_verified_save(struct krc_storage *storage, const struct krc_verified_change *change,
                      krc_error *error) KRC_MUST_USE;

/* Reports the saved damage of the selected partitions, and what the newest point lacks of them. */
int krc_verified_report(struct krc_storage *storage, const struct krc_saved_point *newest,
                        const krc_options *options, krc_findings *findings,
                        krc_error *error) KRC_MUST_USE;

/* Adds the offsets of the saved damage to a list, and warns of it in the selected partitions.  A result
 * of 0.5.0 has no offsets. */
int krc_verified_add_damage(struct krc_storage *storage, const krc_options *options,
                            struct krc_damage_list *damage, krc_findings *findings,
                            krc_error *error) KRC_MUST_USE;

#endif
