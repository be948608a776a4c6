/*
 * Warns if a result depends on which history of an archived partition krc has chosen by default.
 *
 * All functions do nothing if the partition is not in an archive, or if the user has chosen its
 * history.  `id` is the topic id that the user's input names; NULL or all zero: none.
 */
#ifndef KRC_ADMIN_HISTORIES_H
#define KRC_ADMIN_HISTORIES_H

#include <krc.h>

/* Returns the lowest value of archive.history above `after` that selects a later log, or 0. */
int32_t krc_next_other_history(const krc *logs, const char *topic, int32_t partition,
                               const struct krc_uuid *id, int32_t after);

/* Repeats answered queries in the other histories, and warns once for each partition in which an
 * answer differs.  The queries of a partition must be adjacent. */
int krc_ask_other_histories(const krc *logs, const struct krc_offset_query *queries, size_t count,
                            const struct krc_uuid *id, krc_error *error) KRC_MUST_USE;

/* The same for a result that consists of these offsets, which is then incomplete. */
int krc_report_left_out_answers(const krc *logs, const struct krc_offset_query *queries,
                                size_t count, krc_error *error) KRC_MUST_USE;

/* The same for an offset that is to be committed: it fails with KRC_E_STATE instead. */
int krc_need_one_answer(const krc *logs, const struct krc_offset_query *query,
                        krc_error *error) KRC_MUST_USE;

/* Warns that there is a later history, for a job that does not get a reader's event at the log end. */
void krc_mention_later_history(const krc *logs, const char *topic, int32_t partition);

#endif
