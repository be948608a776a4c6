/*
 * Tracks what the members of a group have made durable in their bucket.  Only a journal proves
 * durability.  The group's offsets, which anybody may set, only say when a journal is worth reading
 * again.
 */
#ifndef KRC_BACKUP_POINTS_JOURNALS_H
#define KRC_BACKUP_POINTS_JOURNALS_H

#include "backup/points/point.h"
#include "replay/supervisor.h"

/* Set `group`, `config` and `newest`, and zero the rest. */
struct krc_watched_journals {
    const char *group;
    const krc_config *config;
    const struct krc_saved_point *newest; /* the archive's newest point, as far as it is known */
    struct krc_watched_journal *list;
    size_t count;
    struct krc_partition_map by_name;
};

/*
 * Reads the journals of the point's logs that are unknown, or may have advanced toward the point.
 * `offsets` are the group's; NULL: any journal may have advanced.
 */
int krc_journals_read(struct krc_watched_journals *journals, struct krc_storage *storage,
                      const struct krc_saved_point *point, const krc_committed_list *offsets,
                      krc_error *error) KRC_MUST_USE;

/*
 * Asks each leader that is newer than a journal's last record whether it has that record.  A log
 * may have been truncated without the journal's owner noticing.
 */
int krc_journals_validate(struct krc_watched_journals *journals, krc *handle,
                          const struct krc_saved_point *point, krc_error *error) KRC_MUST_USE;

/* Returns what is durable of a log.  `to` is -1 unless the journal is known to be this log's. */
struct krc_durable krc_journals_report(const struct krc_watched_journals *journals,
                                       const struct krc_point_log *log);

void krc_journals_free(struct krc_watched_journals *journals);

#endif
