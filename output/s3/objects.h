/*
 * Small objects, and listings.  Only errands make requests.
 */
#ifndef KRC_OUTPUT_S3_OBJECTS_H
#define KRC_OUTPUT_S3_OBJECTS_H

#include "base/arena.h"
#include "output/s3/client.h"

/* 1: `content` is replaced; 0: there is no such object.  `range`: "FIRST-LAST", or NULL for all. */
int krc_s3_get(struct krc_s3 *s3, const char *name, const char *range, struct krc_strbuf *content,
               krc_error *error) KRC_MUST_USE;

/* 1: written; 0: it exists already, perhaps from an earlier attempt of this call. */
enum krc_s3_condition { KRC_S3_IF_ABSENT, KRC_S3_ALWAYS };
int krc_s3_put(struct krc_s3 *s3, const char *name, struct krc_bytes content,
               enum krc_s3_condition condition, krc_error *error) KRC_MUST_USE;

/* The same for the owner, in an errand. */
int krc_s3_put_and_wait(struct krc_s3 *s3, const char *name, struct krc_bytes content,
                        enum krc_s3_condition condition, krc_error *error) KRC_MUST_USE;

struct krc_s3_entry {
    const char *name;
    const char *upload; /* its id */
    int64_t bytes;      /* of an object */
};

/* Set the first four; the rest begins as zero. */
struct krc_s3_listing {
    struct krc_s3 *s3;
    enum { KRC_S3_OBJECTS, KRC_S3_DIRECTORIES, KRC_S3_UPLOADS } kind;
    const char *below;            /* "", or a name with a slash at its end */
    size_t enough;                /* it may stop after so many; 0: never */
    struct krc_s3_entry *entries; /* objects are sorted by their names */
    size_t count;
    struct krc_arena texts;
};

int krc_s3_list(void *listing, krc_error *error) KRC_MUST_USE;
const struct krc_s3_entry *krc_s3_find(const struct krc_s3_listing *listing, const char *name);
void krc_s3_listing_free(struct krc_s3_listing *listing);

#endif
