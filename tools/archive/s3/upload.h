/*
 * The functions of krc_storage_ops that stage a file as a multipart upload.  Full parts are sent in
 * the background, so `write` and `stage` wait only if too many are unsent.
 */
#ifndef KRC_ARCHIVE_S3_UPLOAD_H
#define KRC_ARCHIVE_S3_UPLOAD_H

#include "archive/s3/request.h"

int krc_upload_begin(struct krc_file *file, krc_error *error) KRC_MUST_USE;
int krc_upload_write(struct krc_file *file, struct krc_bytes bytes, krc_error *error) KRC_MUST_USE;
int krc_upload_stage(struct krc_file *files, krc_error *error) KRC_MUST_USE;
int krc_upload_receipt(struct krc_file *file, struct krc_strbuf *json,
                       krc_error *error) KRC_MUST_USE;
void krc_upload_end(struct krc_file *file, bool abandons);
int krc_upload_publish(struct krc_file *files, krc_error *error) KRC_MUST_USE;
void krc_upload_abandon(struct krc_storage *s, const char *name, const char *id);
int krc_upload_take_held(struct krc_file *file, struct krc_buffer *to, krc_error *error);
void krc_upload_send_held(struct krc_file *file);

/* Adds the headers of a request that creates a file of records: its storage class and its tags. */
void krc_s3_mark_records(const struct krc_s3 *s3, struct krc_s3_request *request);

#endif
