/*
 * What a point knows of the cluster besides its cut: where the logs start, the settings of their
 * topics, and whether a partition that it lacks has records.
 */
#ifndef KRC_BACKUP_POINTS_LOG_FACTS_H
#define KRC_BACKUP_POINTS_LOG_FACTS_H

#include "backup/points/point.h"

/* A query for each log.  Free them after an error, too. */
int krc_point_ask_logs(krc *handle, const struct krc_saved_point *point, enum krc_offset_kind kind,
                       struct krc_offset_query **answers, krc_error *error) KRC_MUST_USE;

/* Before the cut, so that no later deletion of records goes unnoticed.  The settings of a topic that
 * may not be described stay unknown. */
int krc_point_describe(krc *handle, struct krc_saved_point *point, krc_error *error) KRC_MUST_USE;

/* After the cut: doubts the point if one of the `lacking` logs is not empty, because its transactions
 * and groups may have written there. */
int krc_point_check_lacking(krc *handle, struct krc_saved_point *point,
                            const struct krc_saved_point *lacking, krc_error *error) KRC_MUST_USE;

#endif
