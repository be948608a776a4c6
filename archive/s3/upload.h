/*
 * An upload in parts, which nobody sees until it is completed.  Its *receipt* lets any process do that.
 */
#ifndef KRC_ARCHIVE_S3_UPLOAD_H
#define KRC_ARCHIVE_S3_UPLOAD_H

#include "base/json.h"
#include "archive/s3/client.h"
#include "archive/spool.h"

struct krc_upload;

/* ---- For the writer: full parts are sent meanwhile; these wait only if too many are unsent. ---- */

int krc_upload_new(struct krc_upload **upload, struct krc_s3 *s3, struct krc_scratch *scratch,
                   const char *name, krc_error *error) KRC_MUST_USE;
/* With the name and the tag of an earlier one, so that the object of either counts for both. */
int krc_upload_again(struct krc_upload **upload, struct krc_s3 *s3, struct krc_scratch *scratch,
                     const struct krc_json *receipt, krc_error *error) KRC_MUST_USE;
int krc_upload_write(struct krc_upload *upload, struct krc_bytes bytes,
                     krc_error *error) KRC_MUST_USE;
void krc_upload_end(struct krc_upload *upload);

/* Waits for all parts of an ended upload, and adds the receipt's members to a JSON object. */
int krc_upload_receipt(struct krc_upload *upload, struct krc_strbuf *json,
                       krc_error *error) KRC_MUST_USE;

/* `aborts`: no commit names it, or ever will.  NULL is fine. */
void krc_upload_free(struct krc_upload *upload, bool aborts);

/* ---- For errands ----------------------------------------------------------------------------- */

bool krc_is_receipt(const struct krc_json *receipt);
void krc_copy_receipt(const struct krc_json *receipt, struct krc_strbuf *json); /* its members */

enum krc_upload_fate {
    KRC_UPLOAD_GONE,      /* it has expired, or its object was taken away */
    KRC_UPLOAD_PUBLISHED, /* the object exists, now or since an earlier call */
    KRC_UPLOAD_DAMAGED,   /* it is still open, so it never was an object, but it lacks a part */
};

/* Returns its fate. */
int krc_upload_complete(struct krc_s3 *s3, const struct krc_json *receipt,
                        krc_error *error) KRC_MUST_USE;

/* A failure only costs storage, until the server drops the upload. */
void krc_upload_abort(struct krc_s3 *s3, const char *name, const char *id);

#endif
