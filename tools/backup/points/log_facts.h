/*
 * Collects what a restore point records about the cluster besides its transactions: where the logs
 * start, the settings of their topics, and whether a partition that it lacks has records.
 */
#ifndef KRC_BACKUP_POINTS_LOG_FACTS_H
#define KRC_BACKUP_POINTS_LOG_FACTS_H

#include "backup/points/point.h"

/* Runs an offset query for each log of the point.  Free `*answers` after an error, too. */
int krc_point_ask_logs(krc *handle, const struct krc_saved_point *point, enum krc_offset_kind kind,
                       struct krc_offset_query **answers, krc_error *error) KRC_MUST_USE;

/* Fetches the point's log start offsets and topic settings.  Call it before the point's
 * transactions are chosen, so that no later deletion of records goes unnoticed.  The settings of a
 * topic that may not be described stay unknown. */
int krc_point_describe(krc *handle, struct krc_saved_point *point, krc_error *error) KRC_MUST_USE;

/* Marks the restore point as unproven if a partition in `lacking` is not empty, because the point's
 * transactions and groups may have written to that partition.  Call it after the point's
 * transactions are chosen. */
int krc_point_check_lacking(krc *handle, struct krc_saved_point *point,
                            const struct krc_saved_point *lacking, krc_error *error) KRC_MUST_USE;

#endif
