/*
 * The client of one prefix in an S3 bucket.  Names are relative to the prefix.
 */
#ifndef KRC_ARCHIVE_S3_CLIENT_H
#define KRC_ARCHIVE_S3_CLIENT_H

#include <stdatomic.h>

#include "consumer/config/config.h"
#include "kafka/security/aws/credentials.h"
#include "archive/pool.h"
#include "archive/spool.h"
#include "archive/storage.h"

#define KRC_S3_SCHEME "s3://"

enum { KRC_S3_KEY_SIZE = 1025 };

struct krc_s3 {
    struct krc_storage storage;
    const krc_config *config;    /* also has the functions for notes and interrupts */
    struct krc_scratch *scratch; /* holds the parts of uploads that are not sent yet */
    char bucket[256], prefix[KRC_S3_KEY_SIZE]; /* `prefix` is empty, or ends with a slash */
    struct krc_aws_profiles profiles;
    struct krc_aws_credentials credentials;
    /* The server-side encryption headers for each new object. */
    struct krc_strbuf encryption;
    atomic_bool is_minio;
    /* Requests for some object have kept failing, and no retry has succeeded since. */
    atomic_bool has_broken_names;

    pthread_mutex_t mutex; /* guards the fields below */
    char region[KRC_AWS_REGION_SIZE];
    int64_t skew_ms; /* how far the server's clock is ahead of ours */
    /* The time from which all requests fail. */
    int64_t give_up_ms;
    krc_error why; /* the error that requests return after `give_up_ms` */
    int active_requests;
    bool is_stopping;    /* the owner is interrupted */
    int64_t progress_ms; /* when a request last made progress; it may be in the future */
    int64_t quiet_until_ms;
    /* A note that is waiting to be passed to the application, or "". */
    char note[480];
    void *sessions[KRC_CONNECTIONS_MAX]; /* idle HTTP sessions */
    size_t session_count;
};

static inline struct krc_s3 *krc_s3_of(struct krc_storage *storage)
{
    return (struct krc_s3 *)storage;
}

/* Initialises the client without making a request.  Call krc_s3_close even after a failure. */
int krc_s3_init(struct krc_s3 *s3, const char *url, const krc_config *config,
                krc_error *error) KRC_MUST_USE;
void krc_s3_close(struct krc_storage *storage);

/* Lets all requests fail with this error, after a delay. */
void krc_s3_give_up(struct krc_s3 *s3, int64_t delay_ms, const krc_error *why);
void krc_s3_cancel(struct krc_storage *storage, const krc_error *why);

/* Records that a request has made progress, and has sent `unanswered_bytes` for which it has no
 * response yet. */
void krc_s3_note_progress(struct krc_s3 *s3, size_t unanswered_bytes);

/* Computes the bucket's endpoint.  The bucket's name goes into the host or into the path. */
int krc_s3_address(const struct krc_s3 *s3, const char *region, struct krc_aws_endpoint *endpoint,
                   krc_error *error) KRC_MUST_USE;

#endif
