/*
 * Records which files were removed on purpose.  The expiry records are a series of their own, apart
 * from the store or the journals, so a prune and a replay never write the same object.  Each record
 * includes all earlier records.
 */
#ifndef KRC_ARCHIVE_EXPIRY_H
#define KRC_ARCHIVE_EXPIRY_H

#include "archive/sealed.h"

#define KRC_EXPIRY "_krc/expired/"

struct krc_expired_range {
    int64_t from, to; /* files whose first offset is in this range have expired */
    /* The end of the offsets in the expired files.  It can exceed `to`, because files that are
     * partitioned by time have overlapping offsets. */
    int64_t reach;
};

/* Disjoint ranges in ascending order.  All zero: empty. */
struct krc_expired {
    struct krc_expired_range *list;
    size_t count;
    int64_t newest_ms; /* the highest timestamp that is known to have expired; 0: none */
};

/* Returns the first offset at or after `offset` at which an unexpired file may begin. */
int64_t krc_expired_skip(const struct krc_expired *expired, int64_t offset);

/* Whether a file with the offsets [from, to) has expired.  The file's end is checked too, because a
 * later prune may have merged its manifest row with files that this expiry record does not
 * cover. */
bool krc_expired_has_file(const struct krc_expired *expired, int64_t from, int64_t to);

/* Marks the files whose first offset is in [from, next) as expired. */
int krc_expired_add(struct krc_expired *expired, int64_t from, int64_t next, int64_t reach,
                    krc_error *error) KRC_MUST_USE;

/* Identifies the history that expired ranges belong to. */
struct krc_expiry_key {
    const char *topic;
    int32_t partition, history;
    /* The id of the partition's journal, as in krc_journal_origin. */
    const char *origin;
};

/* Reads the expiry record with this number, or nothing if the number is 0.  `find` returns the list
 * that receives a history's expired ranges, or NULL to skip the history. */
typedef struct krc_expired *krc_expired_fn(void *arg, const struct krc_expiry_key *key);
int krc_expiry_read(struct krc_storage *storage, int64_t number, krc_expired_fn *find, void *arg,
                    krc_error *error) KRC_MUST_USE;

/*
 * Applies krc_expired_skip with the newest expiry record, if its number is above `known`.  Returns
 * 1 if the offset has moved.
 */
int krc_expiry_skip_now(struct krc_storage *storage, const struct krc_expiry_key *key,
                        int64_t known, int64_t *offset, krc_error *error) KRC_MUST_USE;

/*
 * These build an expiry record: print the ranges of all histories, and then write them.
 * KRC_E_BUSY: another prune has that number.
 */
void krc_expiry_print(struct krc_strbuf *ranges, const struct krc_expiry_key *key,
                      const struct krc_expired *expired);
int krc_expiry_write(struct krc_storage *storage, int64_t number, const struct krc_strbuf *ranges,
                     krc_error *error) KRC_MUST_USE;

#endif
