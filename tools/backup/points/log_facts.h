/*
 * Collects what a point knows of the cluster besides its cut: where the logs start, the settings of
 * their topics, and whether a partition that it lacks has records.
 */
#ifndef KRC_BACKUP_POINTS_LOG_FACTS_H
#define KRC_BACKUP_POINTS_LOG_FACTS_H

#include "backup/points/point.h"

/* Runs an offset query for each log of the point.  Free `*answers` after an error, too. */
int krc_point_ask_logs(krc *handle, const struct krc_saved_point *point, enum krc_offset_kind kind,
                       struct krc_offset_query **answers, krc_error *error) KRC_MUST_USE;

/*
 * Fetches the point's log start offsets and topic settings.  Call it before the cut, so that no
 * later deletion of records goes unnoticed.  The settings of a topic that may not be described stay
 * unknown.
 */
int krc_point_describe(krc *handle, struct krc_saved_point *point, krc_error *error) KRC_MUST_USE;

/*
 * Adds a doubt to the point if one of the `lacking` logs is not empty, because the point's
 * transactions and groups may have written to that log.  Call it after the cut.
 */
int krc_point_check_lacking(krc *handle, struct krc_saved_point *point,
                            const struct krc_saved_point *lacking, krc_error *error) KRC_MUST_USE;

#endif
