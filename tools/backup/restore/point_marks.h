/*
 * Records a running restore's point in the target.  The records in a target do not show at which
 * point an interrupted restore was to end.  So while a restore runs, the group krc-restore has a
 * mark for its first partition of each topic: the offset -1, which all tools treat as no offset,
 * with the point in its metadata.  Kafka deletes the mark with the topic.
 *
 * Without that group's rights or coordinator, a restore uses point_tags.h.
 */
#ifndef KRC_BACKUP_RESTORE_POINT_MARKS_H
#define KRC_BACKUP_RESTORE_POINT_MARKS_H

#include "consumer/driver/client.h"

#define KRC_MARKS_GROUP "krc-restore"

struct krc_point_mark_row {
    /* The topic's names in the target and in the backup. */
    const char *topic, *original;
    int32_t partition;
    /* The id of the restore point.  Committing a row with the id 0 removes the entry. */
    int64_t point;
    bool was_chosen; /* the point was chosen by its id or time, and not as the newest */
};

/* The entries of the group krc-restore, which name the restore points of unfinished restores.  A
 * zeroed struct has not been read yet. */
struct krc_point_marks {
    struct krc_point_mark_row *list;
    size_t count;
    bool is_read;     /* the current client has read the marks */
    bool is_unusable; /* the target refuses access to the group, or somebody else uses the group */
    struct krc_arena texts;
};

/*
 * Reads the marks into the list.  This and the next two functions return 0 if the group is
 * unusable.
 */
int krc_point_marks_read(struct krc_point_marks *marks, struct krc_client *client,
                         krc_error *error) KRC_MUST_USE;

int krc_point_marks_commit(struct krc_point_marks *marks, struct krc_client *client,
                           const struct krc_point_mark_row *rows, size_t count,
                           krc_error *error) KRC_MUST_USE;

/* Removes the listed entries whose `point` is 0 from the group krc-restore, and deletes the group
 * when no entry is left. */
int krc_point_marks_remove(struct krc_point_marks *marks, struct krc_client *client,
                           krc_error *error) KRC_MUST_USE;

void krc_point_marks_free(struct krc_point_marks *marks);

#endif
