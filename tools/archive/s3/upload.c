/*
 * Stages and publishes files in S3 as multipart uploads.
 *
 * A receipt:
 *
 *     "name": NAME, "upload": ID, "tag": TAG, "parts": [[ETAG, CRC-32], ...]
 *
 * The tag is random, and becomes metadata of the object.  It tells whether an object is this upload.
 */
#include "archive/s3/upload.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/json.h"
#include "base/random.h"
#include "kafka/security/aws/xml.h"
#include "archive/s3/request.h"
#include "util/cleanup.h"

enum {
    PART_BYTES = 5 << 20, /* S3's minimum; it takes 10,000 parts, so later ones are larger */
    PARTS_PER_SIZE = 1000,
    UNSENT_MAX = 96 << 20,     /* of all uploads */
    PART_OVERHEAD = 256 << 10, /* so that small parts are limited, too */
};

#define TAG_HEADER "x-amz-meta-krc-upload"

struct upload_part {
    struct krc_upload *upload;
    int number;
    uint32_t crc;
    struct krc_spool spool;
    struct krc_spool_cursor cursor;
    struct krc_errand errand;
    char etag[128];
    struct upload_part *next;
};

struct krc_upload {
    struct krc_s3 *s3;
    struct krc_errand creation;
    char *id; /* after the creation */
    char tag[17];
    atomic_bool is_dropped;
    bool is_held; /* it is staged, but nothing is sent */
    struct upload_part first, *last;
    char name[];
};

/* ---- Sending --------------------------------------------------------------------------------- */

void krc_s3_mark_records(const struct krc_s3 *s3, struct krc_s3_request *r)
{
    const char *tier = krc_config_text(s3->config, "s3.storage.class");
    const char *tags = krc_config_text(s3->config, "s3.tags");
    if (*tier != '\0')
        krc_build(&r->headers, "x-amz-storage-class:%s\n", tier);
    if (*tags != '\0') {
        r->right = "s3:PutObject and s3:PutObjectTagging";
        krc_build(&r->headers, "x-amz-tagging:");
        krc_build_url(&r->headers, tags, "=&");
        krc_build(&r->headers, "\n");
    }
}

static int create(void *arg, krc_error *error)
{
    struct krc_upload *u = arg;
    struct krc_s3_request r = {"POST", u->name, "upload", "s3:PutObject", .result = "</UploadId>"};
    char id[2048];
    krc_s3_add_parameter(&r, "uploads", "");
    krc_build(&r.headers, "%sx-amz-checksum-algorithm:CRC32\n" TAG_HEADER ":%s\n",
              krc_built(&u->s3->encryption), u->tag);
    krc_s3_mark_records(u->s3, &r);
    int rc = krc_s3_send(u->s3, &r, error);
    if (rc >= 0 && !krc_xml_text(krc_built_bytes(&r.response.body), "UploadId", id, sizeof id))
        rc = krc_fail(error, KRC_E_UNSUPPORTED, "cannot upload %s: invalid UploadId", u->name);
    if (rc >= 0 && (u->id = strdup(id)) == NULL)
        rc = krc_fail_nomem(error, sizeof id);
    return krc_s3_request_end(&r, rc);
}

static int read_part(void *arg, size_t at, uint8_t *to, size_t len, krc_error *error)
{
    struct upload_part *p = arg;
    return krc_spool_read(&p->spool, &p->cursor, (int64_t)at, to, len, error);
}

/* The signature covers the checksum, which was computed before the bytes went to the scratch file. */
static int put_part(struct upload_part *p, krc_error *error)
{
    struct krc_upload *u = p->upload;
    struct krc_s3_request r = {"PUT", u->name, "upload", "s3:PutObject",
                               .body = {{NULL, (size_t)krc_spool_length(&p->spool)}, read_part, p}};
    KRC_TRY(krc_pool_wait(u->s3->storage.pool, &u->creation, error));
    krc_build(&r.query, "partNumber=%d", p->number);
    krc_s3_add_parameter(&r, "uploadId", u->id);
    krc_build(&r.headers, "x-amz-checksum-crc32:%s\n", krc_s3_checksum(p->crc).text);
    int rc = krc_s3_send(u->s3, &r, error);
    if (rc >= 0 && !krc_s3_header(&r, "etag", p->etag, sizeof p->etag))
        rc = krc_fail(error, KRC_E_UNSUPPORTED, "cannot upload %s: a part got no ETag", u->name);
    return krc_s3_request_end(&r, rc);
}

static int send_part(void *arg, krc_error *error)
{
    struct upload_part *p = arg;
    int rc = p->upload->is_dropped ? KRC_OK : put_part(p, error);
    krc_spool_clear(&p->spool);
    return rc;
}

static void submit_last(struct krc_upload *u)
{
    struct upload_part *p = u->last;
    if (p == &u->first)
        krc_pool_submit(u->s3->storage.pool, &u->creation);
    p->errand =
        (struct krc_errand){send_part, p, .weight = krc_spool_length(&p->spool) + PART_OVERHEAD};
    krc_pool_submit(u->s3->storage.pool, &p->errand);
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* One that stands in for another has its tag, so that the object of either counts for both. */
int krc_upload_begin(struct krc_file *file, krc_error *error)
{
    struct krc_s3 *s3 = krc_s3_of(file->storage);
    const char *name = file->name, *earlier = krc_json_text_of(file->receipt, "tag");
    uint64_t tag;
    KRC_TRY(krc_random_seed(&tag, error));
    struct krc_upload *u = file->state = malloc(sizeof *u + strlen(name) + 1);
    if (u == NULL)
        return krc_fail_nomem(error, sizeof *u);
    *u = (struct krc_upload){
        s3, {create, .arg = u}, .first = {u, 1, .spool.scratch = s3->scratch}, &u->first};
    snprintf(u->tag, sizeof u->tag, "%016llx", (unsigned long long)tag);
    if (earlier != NULL)
        snprintf(u->tag, sizeof u->tag, "%s", earlier);
    stpcpy(u->name, name);
    return KRC_OK;
}

static int64_t room_in(const struct upload_part *p)
{
    return ((int64_t)PART_BYTES << krc_least(p->number / PARTS_PER_SIZE, 8)) -
           krc_spool_length(&p->spool);
}

static int add_part(struct krc_upload *u, krc_error *error)
{
    struct upload_part *p = malloc(sizeof *p);
    if (p == NULL)
        return krc_fail_nomem(error, sizeof *p);
    *p = (struct upload_part){u, u->last->number + 1, .spool.scratch = u->last->spool.scratch};
    submit_last(u);
    krc_pool_throttle(u->s3->storage.pool, UNSENT_MAX);
    u->last->next = p;
    u->last = p;
    return KRC_OK;
}

int krc_upload_write(struct krc_file *file, struct krc_bytes bytes, krc_error *error)
{
    struct krc_upload *u = file->state;
    file->length += (int64_t)bytes.len;
    for (size_t done = 0, len; done < bytes.len; done += len) {
        if (room_in(u->last) == 0)
            KRC_TRY(add_part(u, error));
        len = (size_t)krc_least((int64_t)(bytes.len - done), room_in(u->last));
        u->last->crc = krc_crc32(u->last->crc, bytes.data + done, len);
        KRC_TRY(krc_spool_append(&u->last->spool, bytes.data + done, len, error));
    }
    return KRC_OK;
}

int krc_upload_stage(struct krc_file *files, krc_error *error)
{
    (void)error;
    for (; files != NULL; files = files->next) {
        struct krc_upload *u = files->state;
        u->is_held = files->length > 0 && files->length <= files->storage->held_max;
        if (u->is_held)
            continue;
        submit_last(u);
        krc_pool_throttle(u->s3->storage.pool, UNSENT_MAX);
    }
    return KRC_OK;
}

int krc_upload_take_held(struct krc_file *file, struct krc_buffer *to, krc_error *error)
{
    struct krc_upload *u = file->state;
    while (u->is_held && krc_spool_length(&u->first.spool) > 0)
        KRC_TRY(krc_spool_take(&u->first.spool, to, error));
    return u->is_held;
}

void krc_upload_send_held(struct krc_file *file)
{
    struct krc_upload *u = file->state;
    if (u->is_held)
        submit_last(u);
    u->is_held = false;
}

static void add_to_receipt(struct krc_strbuf *json, const char *etag, const char *checksum)
{
    krc_build_comma(json);
    krc_build(json, "[");
    krc_build_json(json, etag);
    krc_build(json, ",\"%s\"]", checksum);
}

int krc_upload_receipt(struct krc_file *file, struct krc_strbuf *json, krc_error *error)
{
    struct krc_upload *u = file->state;
    KRC_TRY(krc_pool_wait(u->s3->storage.pool, &u->creation, error));
    krc_begin_receipt(json, u->name, u->id);
    krc_build(json, ",\"tag\":\"%s\",\"parts\":[", u->tag);
    for (struct upload_part *p = &u->first; p != NULL; p = p->next) {
        KRC_TRY(krc_pool_wait(u->s3->storage.pool, &p->errand, error));
        add_to_receipt(json, p->etag, krc_s3_checksum(p->crc).text);
    }
    krc_build(json, "]");
    return KRC_OK;
}

/* ---- Aborting -------------------------------------------------------------------------------- */

void krc_upload_abandon(struct krc_storage *s, const char *name, const char *id)
{
    struct krc_s3_request r = {"DELETE", name, "abort", "s3:AbortMultipartUpload",
                               .is_optional = true};
    krc_error ignored;
    if (*id == '\0') /* a server might delete the object */
        return;
    krc_s3_add_parameter(&r, "uploadId", id);
    krc_s3_request_end(&r, krc_s3_send(krc_s3_of(s), &r, &ignored));
}

void krc_upload_end(struct krc_file *file, bool abandons)
{
    struct krc_upload *u = file->state;
    if (u == NULL)
        return;
    u->is_dropped = true;
    for (struct upload_part *p = &u->first, *next; p != NULL; p = next) {
        krc_pool_end(u->s3->storage.pool, &p->errand, NULL);
        krc_spool_clear(&p->spool);
        next = p->next;
        if (p != &u->first)
            free(p);
    }
    krc_pool_end(u->s3->storage.pool, &u->creation, NULL);
    if (abandons && u->id != NULL)
        krc_upload_abandon(file->storage, u->name, u->id);
    free(u->id);
    free(u);
}

/* ---- Completing ------------------------------------------------------------------------------ */

static const struct krc_json *parts_of(const struct krc_json *receipt)
{
    return krc_json_items(krc_json_member(receipt, "parts"));
}

static bool is_own_receipt(const struct krc_json *receipt)
{
    for (const struct krc_json *p = parts_of(receipt); p != NULL; p = p->next)
        if (krc_json_text(krc_json_items(p)) == NULL || krc_json_text(p->first->next) == NULL)
            return false;
    return parts_of(receipt) != NULL && krc_json_text_of(receipt, "name") != NULL &&
           krc_json_text_of(receipt, "upload") != NULL && krc_json_text_of(receipt, "tag") != NULL;
}

static int find_object(const struct krc_file *file, int fate_without, krc_error *error)
{
    struct krc_s3_request r = {"HEAD", krc_json_text_of(file->receipt, "name"), "find",
                               .right = "s3:GetObject"};
    const char *own = krc_json_text_of(file->receipt, "tag");
    int fate_with_other = file->mode == KRC_FILE_REPLACING ? fate_without : KRC_NAME_TAKEN;
    char tag[32];
    int rc = krc_s3_send(krc_s3_of(file->storage), &r, error);
    if (rc >= 0)
        rc = own != NULL && krc_s3_header(&r, TAG_HEADER, tag, sizeof tag) && strcmp(tag, own) == 0
                 ? KRC_PUBLISHED
                 : fate_with_other;
    return krc_s3_request_end(&r, r.status == 404 ? fate_without : rc);
}

/* What a failure means if there is no object. */
static int fate_after(const struct krc_s3_request *r, int rc)
{
    if (r->status == 412 || strcmp(r->code, "PreconditionFailed") == 0 ||
        strcmp(r->code, "NoSuchUpload") == 0)
        return KRC_STAGED_GONE;
    /* MinIO deletes the parts' metadata first, and stops there if the client has gone.  After a
     * conflict, S3 wants a new upload. */
    if (strcmp(r->code, "InvalidPart") == 0 || r->status == 409 ||
        strcmp(r->code, "ConditionalRequestConflict") == 0)
        return KRC_STAGED_DAMAGED;
    return rc;
}

/* Ceph answers the completion of such an upload with a status that is otherwise worth a retry. */
static bool is_upload_gone(struct krc_s3 *s3, const struct krc_json *receipt)
{
    struct krc_s3_request r = {"GET",
                               NULL,
                               "list",
                               "s3:ListBucketMultipartUploads",
                               "</ListMultipartUploadsResult>",
                               .is_optional = true};
    char text[2048];
    krc_error ignored;
    krc_s3_add_parameter(&r, "prefix", s3->prefix);
    krc_build_url(&r.query, krc_json_text_of(receipt, "name"), "");
    krc_s3_add_parameter(&r, "uploads", "");
    bool is_gone = krc_s3_send(s3, &r, &ignored) >= 0;
    struct krc_bytes rest = krc_built_bytes(&r.response.body), upload;
    is_gone &= !krc_xml_text(rest, "IsTruncated", text, sizeof text) || strcmp(text, "true") != 0;
    while (is_gone && krc_xml_next(&rest, "Upload", &upload))
        is_gone = krc_xml_text(upload, "UploadId", text, sizeof text) &&
                  strcmp(text, krc_json_text_of(receipt, "upload")) != 0;
    krc_s3_request_end(&r, KRC_OK);
    return is_gone;
}

/* A completion that fails may have made the object all the same. */
static int complete_once(const struct krc_file *file, struct krc_bytes xml, bool persists,
                         krc_error *error)
{
    struct krc_s3_request r = {"POST",
                               krc_json_text_of(file->receipt, "name"),
                               "publish",
                               "s3:PutObject",
                               "</CompleteMultipartUploadResult>",
                               .is_optional = !persists,
                               .ends_at_conflict = true,
                               .body.bytes = xml};
    krc_error why;
    krc_s3_add_parameter(&r, "uploadId", krc_json_text_of(file->receipt, "upload"));
    krc_build(&r.headers, "content-type:application/xml\n%s",
              file->mode == KRC_FILE_REPLACING ? "" : "if-none-match:*\n");
    int rc = krc_s3_request_end(&r, krc_s3_send(krc_s3_of(file->storage), &r, &why));
    if (rc >= 0)
        return KRC_PUBLISHED;
    int fate = find_object(file, fate_after(&r, rc), error);
    return fate < 0 && fate_after(&r, rc) < 0 ? krc_return(rc, &why, error) : fate;
}

static int complete_patiently(const struct krc_file *file, struct krc_bytes xml, krc_error *error)
{
    int fate = complete_once(file, xml, false, error);
    if (fate != KRC_E_TIMEOUT)
        return fate;
    return is_upload_gone(krc_s3_of(file->storage), file->receipt)
               ? find_object(file, KRC_STAGED_GONE, error)
               : complete_once(file, xml, true, error);
}

/* While the server works on an earlier attempt, it may have neither upload nor object. */
static int complete_with(const struct krc_file *file, struct krc_bytes xml, krc_error *error)
{
    enum { LOOK_AGAIN_MS = 500 };
    int fate = complete_patiently(file, xml, error);
    if (fate != KRC_STAGED_GONE && fate != KRC_STAGED_DAMAGED)
        return fate;
    krc_pool_sleep(LOOK_AGAIN_MS);
    int again = complete_patiently(file, xml, error);
    return again == KRC_STAGED_GONE ? fate : again;
}

static int complete(const struct krc_file *file, krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf xml = {0};
    int number = 0;
    if (!is_own_receipt(file->receipt))
        return find_object(file, KRC_STAGED_GONE, error);
    krc_build(&xml, "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
    for (const struct krc_json *p = parts_of(file->receipt); p != NULL; p = p->next)
        krc_build(&xml,
                  "<Part><ETag>%s</ETag><ChecksumCRC32>%s</ChecksumCRC32>"
                  "<PartNumber>%d</PartNumber></Part>",
                  p->first->text, p->first->next->text, ++number);
    krc_build(&xml, "</CompleteMultipartUpload>");
    KRC_TRY(krc_strbuf_check(&xml, error));
    return complete_with(file, krc_built_bytes(&xml), error);
}

int krc_upload_publish(struct krc_file *files, krc_error *error)
{
    int rc = KRC_PUBLISHED;
    for (; rc == KRC_PUBLISHED && files != NULL; files = files->next)
        rc = complete(files, error);
    return rc;
}
