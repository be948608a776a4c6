/*
 * Implements a storage in S3, with HeadObject, GetObject, PutObject, DeleteObject, ListObjectsV2
 * and ListMultipartUploads.
 */
#include "archive/s3/objects.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/crc.h"
#include "kafka/security/aws/xml.h"
#include "archive/s3/request.h"
#include "archive/s3/upload.h"

static int stat_object(struct krc_storage *s, const char *name, int64_t *bytes, krc_error *error)
{
    struct krc_s3_request r = {"HEAD", name, "find", .right = "s3:GetObject"};
    char length[24] = "";
    int rc = krc_s3_send(krc_s3_of(s), &r, error);
    if (rc >= 0 && !krc_s3_header(&r, "content-length", length, sizeof length))
        rc = krc_fail(
            error, KRC_E_UNSUPPORTED,
            "cannot find %s/%s: the response has no Content-Length; check AWS_ENDPOINT_URL",
            s->location, name);
    *bytes = strtoll(length, NULL, 10);
    return krc_s3_request_end(&r, rc >= 0 ? 1 : r.status == 404 ? 0 : rc);
}

/* HTTP lets a server ignore the range, and send the whole object. */
static int take_range(struct krc_s3_request *r, int64_t at, size_t len, struct krc_buffer *to,
                      krc_error *error)
{
    struct krc_buffer *body = &r->response.body.buffer;
    size_t from = r->status == 206 ? 0 : (size_t)krc_least(at, (int64_t)body->len);
    len = body->len - from < len ? body->len - from : len;
    if (to->data == NULL && len == body->len)
        krc_buffer_swap(to, body);
    else if (len > 0)
        KRC_TRY(krc_buffer_append(to, body->data + from, len, error));
    return 1;
}

static int read_object(struct krc_storage *s, const char *name, int64_t at, size_t len,
                       struct krc_buffer *to, krc_error *error)
{
    enum { BEYOND_THE_END = 416 };
    struct krc_s3_request r = {"GET", name, "read", .right = "s3:GetObject"};
    if (len == 0)
        return stat_object(s, name, &at, error);
    if (len <= KRC_READ_MAX) {
        r.expected_bytes = len;
        if (to->len == 0) /* the body goes straight to the caller's memory */
            krc_buffer_swap(to, &r.response.body.buffer);
        krc_build(&r.headers, "range:bytes=%lld-%llu\n", (long long)at,
                  (unsigned long long)at + len - 1);
    } else if (at > 0) {
        krc_build(&r.headers, "range:bytes=%lld-\n", (long long)at);
    }
    int rc = krc_s3_send(krc_s3_of(s), &r, error);
    if (rc >= 0)
        rc = take_range(&r, at, len, to, error);
    else if (r.status == BEYOND_THE_END)
        rc = 1;
    else if (r.status == 404 && strcmp(r.code, "NoSuchKey") == 0)
        rc = 0;
    return krc_s3_request_end(&r, rc);
}

static struct krc_s3_request request_to_put(const struct krc_s3 *s3, const char *name,
                                            struct krc_bytes content,
                                            enum krc_put_condition condition)
{
    struct krc_s3_request r = {"PUT", name, "write", "s3:PutObject", .body.bytes = content};
    krc_build(&r.headers, "%s%sx-amz-checksum-crc32:%s\n", krc_built(&s3->encryption),
              condition == KRC_IF_ABSENT ? "if-none-match:*\n" : "",
              krc_s3_checksum(krc_crc32(0, content.data, content.len)).text);
    return r;
}

static int send_put(struct krc_s3 *s3, struct krc_s3_request *r, krc_error *error)
{
    int rc = krc_s3_send(s3, r, error);
    return krc_s3_request_end(r, rc >= 0 ? 1 : r->status == 412 ? 0 : rc);
}

static int put_object(struct krc_storage *s, const char *name, struct krc_bytes content,
                      enum krc_put_condition condition, krc_error *error)
{
    struct krc_s3_request r = request_to_put(krc_s3_of(s), name, content, condition);
    return send_put(krc_s3_of(s), &r, error);
}

static int put_records(struct krc_storage *s, const char *name, struct krc_bytes content,
                       krc_error *error)
{
    struct krc_s3_request r = request_to_put(krc_s3_of(s), name, content, KRC_IF_ABSENT);
    krc_s3_mark_records(krc_s3_of(s), &r);
    return send_put(krc_s3_of(s), &r, error);
}

static int remove_object(struct krc_storage *s, const char *name, krc_error *error)
{
    struct krc_s3_request r = {"DELETE", name, "remove", .right = "s3:DeleteObject"};
    char marker[8];
    int rc = krc_s3_send(krc_s3_of(s), &r, error);
    if (rc >= 0 && krc_s3_header(&r, "x-amz-delete-marker", marker, sizeof marker) &&
        strcmp(marker, "true") == 0)
        s->keeps_versions = true;
    return krc_s3_request_end(&r, strcmp(r.code, "NoSuchKey") == 0 ? KRC_OK : rc);
}

/* ---- Listings -------------------------------------------------------------------------------- */

/* Where the next page begins. */
struct page_marker {
    char key[4096], upload[2048];
};

static int refuse_listing(const struct krc_s3 *s3, const char *why, krc_error *error)
{
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot list %s: the server's listing %s; use a general purpose bucket",
                    s3->storage.location, why);
}

/* Consoles create an empty object for a directory. */
static int add_entry(const struct krc_s3 *s3, struct krc_listing *l, struct krc_bytes xml,
                     krc_error *error)
{
    char key[KRC_S3_KEY_SIZE], upload[2048], size[24];
    size_t len = strlen(s3->prefix);
    if (!krc_xml_text(xml, l->kind == KRC_LIST_DIRECTORIES ? "Prefix" : "Key", key, sizeof key))
        return refuse_listing(s3, "has an entry without a name", error);
    if (strncmp(key, s3->prefix, len) != 0 || key[len] == '\0' ||
        (l->kind == KRC_LIST_FILES && key[strlen(key) - 1] == '/'))
        return KRC_OK;
    krc_xml_text(xml, "UploadId", upload, sizeof upload);
    krc_xml_text(xml, "Size", size, sizeof size);
    return krc_listing_add(l, (struct krc_entry){key + len, upload, strtoll(size, NULL, 10)},
                           error);
}

/* 1: there is another page. */
static int take_page(const struct krc_s3 *s3, struct krc_listing *l, struct krc_bytes xml,
                     struct page_marker *marker, krc_error *error)
{
    static const char *const elements[] = {"Contents", "CommonPrefixes", "Upload"};
    struct page_marker before = *marker;
    char is_truncated[8];
    for (struct krc_bytes rest = xml, entry; krc_xml_next(&rest, elements[l->kind], &entry);)
        KRC_TRY(add_entry(s3, l, entry, error));
    krc_xml_text(xml, "IsTruncated", is_truncated, sizeof is_truncated);
    if (strcmp(is_truncated, "true") != 0 || (l->enough > 0 && l->count >= l->enough))
        return 0;
    krc_xml_text(xml, l->kind == KRC_LIST_STAGED ? "NextKeyMarker" : "NextContinuationToken",
                 marker->key, sizeof marker->key);
    krc_xml_text(xml, "NextUploadIdMarker", marker->upload, sizeof marker->upload);
    bool has_moved =
        strcmp(before.key, marker->key) != 0 || strcmp(before.upload, marker->upload) != 0;
    return has_moved && (*marker->key || *marker->upload)
               ? 1
               : refuse_listing(s3, "does not say where it continues", error);
}

static void ask_for_objects(const struct krc_s3 *s3, const struct krc_listing *l,
                            const char *prefix, const struct page_marker *marker,
                            struct krc_s3_request *r)
{
    r->right = "s3:ListBucket";
    r->result = "</ListBucketResult>";
    if (*marker->key != '\0')
        krc_s3_add_parameter(r, "continuation-token", marker->key);
    if (l->kind == KRC_LIST_DIRECTORIES)
        krc_s3_add_parameter(r, "delimiter", "/");
    krc_s3_add_parameter(r, "list-type", "2");
    if (l->enough > 0)
        krc_build(&r->query, "&max-keys=%d", (int)krc_least((int64_t)l->enough, 1000));
    krc_s3_add_parameter(r, "prefix", prefix);
    if (l->after != NULL && *marker->key == '\0') {
        krc_s3_add_parameter(r, "start-after", s3->prefix);
        krc_build_url(&r->query, l->after, "");
    }
}

/* MinIO takes a prefix for a whole key, but lists all uploads if there is none. */
static void ask_for_uploads(const struct krc_s3 *s3, const char *prefix,
                            const struct page_marker *marker, struct krc_s3_request *r)
{
    r->right = "s3:ListBucketMultipartUploads";
    r->is_for_all_names = true;
    r->result = "</ListMultipartUploadsResult>";
    if (*marker->key != '\0')
        krc_s3_add_parameter(r, "key-marker", marker->key);
    if (!s3->is_minio)
        krc_s3_add_parameter(r, "prefix", prefix);
    if (*marker->upload != '\0')
        krc_s3_add_parameter(r, "upload-id-marker", marker->upload);
    krc_s3_add_parameter(r, "uploads", "");
}

static int list_objects(struct krc_storage *s, struct krc_listing *l, krc_error *error)
{
    struct krc_s3 *s3 = krc_s3_of(s);
    struct page_marker marker = {"", ""};
    char prefix[2 * KRC_S3_KEY_SIZE];
    int rc;
    snprintf(prefix, sizeof prefix, "%s%s", s3->prefix, l->prefix);
    do {
        struct krc_s3_request r = {"GET", .doing = "list"};
        if (l->kind == KRC_LIST_STAGED)
            ask_for_uploads(s3, prefix, &marker, &r);
        else
            ask_for_objects(s3, l, prefix, &marker, &r);
        if ((rc = krc_s3_send(s3, &r, error)) >= 0)
            rc = take_page(s3, l, krc_built_bytes(&r.response.body), &marker, error);
        krc_s3_request_end(&r, rc);
    } while (rc == 1);
    return rc;
}

/* ---- The table ------------------------------------------------------------------------------- */

int krc_storage_open_s3(struct krc_storage **storage, const char *url, const krc_config *config,
                        krc_error *error)
{
    static const struct krc_storage_ops ops = {
        .features = KRC_S3_FEATURES,
        .close = krc_s3_close,
        .list = list_objects,
        .stat = stat_object,
        .read_at = read_object,
        .put = put_object,
        .remove = remove_object,
        .begin = krc_upload_begin,
        .write = krc_upload_write,
        .stage = krc_upload_stage,
        .receipt = krc_upload_receipt,
        .end = krc_upload_end,
        .publish = krc_upload_publish,
        .abandon = krc_upload_abandon,
        .take_held = krc_upload_take_held,
        .send_held = krc_upload_send_held,
        .put_records = put_records,
        .cancel = krc_s3_cancel,
    };
    KRC_TRY(krc_storage_new(storage, sizeof(struct krc_s3), &ops, url, error));
    return krc_s3_init(krc_s3_of(*storage), url, config, error);
}
