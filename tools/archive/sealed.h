/*
 * A *sealed* object below _krc/ begins with a line of JSON, its *head*, which has its version and a
 * checksum of all of it.
 */
#ifndef KRC_ARCHIVE_SEALED_H
#define KRC_ARCHIVE_SEALED_H

#include "archive/storage.h"
#include "base/json.h"

enum {
    KRC_BUCKET_VERSION = 2,
    /* The format version of the settings and commit objects in an archive of compressed
     * segments. */
    KRC_COMPRESSED_VERSION = 3,
};

/*
 * Writes a sealed object.  `head` has the head's members except the version and the checksum, and
 * `rest` has the other lines.  Returns as krc_storage_ops.put does.
 */
int krc_sealed_put(struct krc_storage *storage, const char *name, const struct krc_strbuf *head,
                   const char *rest, enum krc_put_condition condition,
                   krc_error *error) KRC_MUST_USE;
int krc_sealed_put_as(int version, struct krc_storage *storage, const char *name,
                      const struct krc_strbuf *head, const char *rest,
                      enum krc_put_condition condition, krc_error *error) KRC_MUST_USE;

/*
 * Reads and parses a sealed object.  Returns its version, or 0 if there is no such object.  Free the
 * head even after an error.  KRC_E_UNSUPPORTED: a later krc has written it.  KRC_E_CORRUPT.
 */
int krc_sealed_get(struct krc_storage *storage, const char *name, struct krc_buffer *text,
                   struct krc_json **head, krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_CORRUPT, for an object whose content makes no sense. */
int krc_sealed_refuse(const struct krc_storage *storage, const char *name,
                      krc_error *error) KRC_MUST_USE;

/* ---- Series ----------------------------------------------------------------------------------- */

/* The highest number in a *series*, which is a directory of objects that are numbered from 1. */
#define KRC_SERIES_MAX INT64_C(999999999999)

struct krc_object_name {
    char text[KRC_FILE_NAME_MAX];
};
struct krc_object_name krc_series_name(const char *directory, int64_t number);

/* Returns the number in an object's name, or 0 if the name is not in the series. */
int64_t krc_series_number(const char *directory, const char *name);

/* Finds the highest existing number below `below` (0: no limit), or 0 if there is none. */
int krc_series_find(struct krc_storage *storage, const char *directory, int64_t below,
                    int64_t *number, krc_error *error) KRC_MUST_USE;

#endif
