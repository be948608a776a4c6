/*
 * GetObject, PutObject, ListObjectsV2 and ListMultipartUploads.
 */
#include "output/s3/objects.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/vec.h"
#include "kafka/security/aws/xml.h"
#include "output/s3/request.h"

int krc_s3_get(struct krc_s3 *s3, const char *name, const char *range, struct krc_strbuf *content,
               krc_error *error)
{
    struct krc_s3_request r = {"GET", name, "read", .right = "s3:GetObject"};
    if (range != NULL)
        krc_build(&r.headers, "range:bytes=%s\n", range);
    int rc = krc_s3_send(s3, &r, error);
    if (rc >= 0)
        krc_buffer_swap(&content->buffer, &r.response.body.buffer);
    bool is_absent = r.status == 404 && strcmp(r.code, "NoSuchKey") == 0;
    return krc_s3_request_end(&r, rc >= 0 ? 1 : is_absent ? 0 : rc);
}

int krc_s3_put(struct krc_s3 *s3, const char *name, struct krc_bytes content,
               enum krc_s3_condition condition, krc_error *error)
{
    struct krc_s3_request r = {"PUT", name, "write", "s3:PutObject", .body.bytes = content};
    krc_build(&r.headers, "%s%sx-amz-checksum-crc32:%s\n", krc_built(&s3->encryption),
              condition == KRC_S3_IF_ABSENT ? "if-none-match:*\n" : "",
              krc_s3_checksum(krc_crc32(0, content.data, content.len)).text);
    int rc = krc_s3_send(s3, &r, error);
    return krc_s3_request_end(&r, rc >= 0 ? 1 : r.status == 412 ? 0 : rc);
}

struct put_errand {
    struct krc_s3 *s3;
    const char *name;
    struct krc_bytes content;
    enum krc_s3_condition condition;
};

static int run_put(void *arg, krc_error *error)
{
    const struct put_errand *p = arg;
    return krc_s3_put(p->s3, p->name, p->content, p->condition, error);
}

int krc_s3_put_and_wait(struct krc_s3 *s3, const char *name, struct krc_bytes content,
                        enum krc_s3_condition condition, krc_error *error)
{
    return krc_s3_run(s3, run_put, &(struct put_errand){s3, name, content, condition}, error);
}

/* ---- Listings -------------------------------------------------------------------------------- */

/* Where the next page begins. */
struct page_marker {
    char key[4096], upload[2048];
};

static int refuse_listing(const struct krc_s3_listing *l, const char *why, krc_error *error)
{
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot list %s: the server's listing %s; use a general purpose bucket",
                    l->s3->owner.url, why);
}

/* Consoles create an empty object for a directory. */
static int add_entry(struct krc_s3_listing *l, struct krc_bytes xml, krc_error *error)
{
    char key[KRC_S3_KEY_SIZE], upload[2048], size[24];
    size_t len = strlen(l->s3->prefix);
    if (!krc_xml_text(xml, l->kind == KRC_S3_DIRECTORIES ? "Prefix" : "Key", key, sizeof key))
        return refuse_listing(l, "has an entry without a name", error);
    if (strncmp(key, l->s3->prefix, len) != 0 || key[len] == '\0' ||
        strncmp(key + len, l->below, strlen(l->below)) != 0 ||
        (l->kind == KRC_S3_OBJECTS && key[strlen(key) - 1] == '/'))
        return KRC_OK;
    krc_xml_text(xml, "UploadId", upload, sizeof upload);
    krc_xml_text(xml, "Size", size, sizeof size);
    struct krc_s3_entry entry = {krc_arena_text(&l->texts, krc_bytes_of(key + len)),
                                 krc_arena_text(&l->texts, krc_bytes_of(upload)),
                                 strtoll(size, NULL, 10)};
    if (entry.name == NULL || entry.upload == NULL)
        return krc_fail_nomem(error, sizeof key);
    KRC_TRY(KRC_GROW(l->entries, l->count, error));
    l->entries[l->count++] = entry;
    return KRC_OK;
}

/* 1: there is another page. */
static int take_page(struct krc_s3_listing *l, struct krc_bytes xml, struct page_marker *marker,
                     krc_error *error)
{
    static const char *const elements[] = {"Contents", "CommonPrefixes", "Upload"};
    struct page_marker before = *marker;
    char is_truncated[8];
    for (struct krc_bytes rest = xml, entry; krc_xml_next(&rest, elements[l->kind], &entry);)
        KRC_TRY(add_entry(l, entry, error));
    krc_xml_text(xml, "IsTruncated", is_truncated, sizeof is_truncated);
    if (strcmp(is_truncated, "true") != 0 || (l->enough > 0 && l->count >= l->enough))
        return 0;
    krc_xml_text(xml, l->kind == KRC_S3_UPLOADS ? "NextKeyMarker" : "NextContinuationToken",
                 marker->key, sizeof marker->key);
    krc_xml_text(xml, "NextUploadIdMarker", marker->upload, sizeof marker->upload);
    bool has_moved =
        strcmp(before.key, marker->key) != 0 || strcmp(before.upload, marker->upload) != 0;
    return has_moved && (*marker->key || *marker->upload)
               ? 1
               : refuse_listing(l, "does not say where it continues", error);
}

static void ask_for_objects(const struct krc_s3_listing *l, const char *prefix,
                            const struct page_marker *marker, struct krc_s3_request *r)
{
    r->right = "s3:ListBucket";
    r->result = "</ListBucketResult>";
    if (*marker->key != '\0')
        krc_s3_add_parameter(r, "continuation-token", marker->key);
    if (l->kind == KRC_S3_DIRECTORIES)
        krc_s3_add_parameter(r, "delimiter", "/");
    krc_s3_add_parameter(r, "list-type", "2");
    if (l->enough > 0)
        krc_build(&r->query, "&max-keys=%zu", l->enough);
    krc_s3_add_parameter(r, "prefix", prefix);
}

/* MinIO takes a prefix for a whole key, but lists all uploads if there is none. */
static void ask_for_uploads(const struct krc_s3_listing *l, const char *prefix,
                            const struct page_marker *marker, struct krc_s3_request *r)
{
    r->right = "s3:ListBucketMultipartUploads";
    r->result = "</ListMultipartUploadsResult>";
    if (*marker->key != '\0')
        krc_s3_add_parameter(r, "key-marker", marker->key);
    if (!l->s3->is_minio)
        krc_s3_add_parameter(r, "prefix", prefix);
    if (*marker->upload != '\0')
        krc_s3_add_parameter(r, "upload-id-marker", marker->upload);
    krc_s3_add_parameter(r, "uploads", "");
}

static int compare_entries(const void *a, const void *b)
{
    return strcmp(((const struct krc_s3_entry *)a)->name, ((const struct krc_s3_entry *)b)->name);
}

int krc_s3_list(void *listing, krc_error *error)
{
    struct krc_s3_listing *l = listing;
    struct page_marker marker = {"", ""};
    char prefix[2 * KRC_S3_KEY_SIZE];
    int rc;
    snprintf(prefix, sizeof prefix, "%s%s", l->s3->prefix, l->below);
    do {
        struct krc_s3_request r = {"GET", .doing = "list"};
        (l->kind == KRC_S3_UPLOADS ? ask_for_uploads : ask_for_objects)(l, prefix, &marker, &r);
        if ((rc = krc_s3_send(l->s3, &r, error)) >= 0)
            rc = take_page(l, krc_built_bytes(&r.response.body), &marker, error);
        krc_s3_request_end(&r, rc);
    } while (rc == 1);
    if (l->count > 0)
        qsort(l->entries, l->count, sizeof *l->entries, compare_entries);
    return rc;
}

const struct krc_s3_entry *krc_s3_find(const struct krc_s3_listing *l, const char *name)
{
    struct krc_s3_entry key = {.name = name};
    return l->count > 0 ? bsearch(&key, l->entries, l->count, sizeof key, compare_entries) : NULL;
}

void krc_s3_listing_free(struct krc_s3_listing *l)
{
    free(l->entries);
    krc_arena_free(&l->texts);
}
