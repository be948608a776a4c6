/*
 * Embeds a small file in a commit object, and later writes it as an object of its own.
 *
 * The content is the commit's fourth line, a JSON string in base64.
 */
#include "archive/carried.h"

#include "archive/expiry.h"
#include "archive/proof.h"
#include "base/base64.h"
#include "util/cleanup.h"

int krc_carry(struct krc_commit_object *c, const char *name, struct krc_bytes content,
              krc_error *error)
{
    size_t len = krc_base64_size(content.len);
    krc_build(&c->files, "\"name\":\"%s\",\"carried\":true}", name);
    KRC_TRY(krc_buffer_reserve(&c->content, len, error));
    krc_base64_encode(c->content.data, content);
    c->content.len = len;
    return krc_strbuf_check(&c->files, error);
}

static int refuse_carrier(const struct krc_commit_object *c, krc_error *error)
{
    return krc_sealed_refuse(c->storage, krc_commit_name(c->topic, c->partition, c->number).text,
                             error);
}

/* The row's texts are those of `files`.  Free that also after an error. */
static int find_carried(const struct krc_commit_object *c, struct krc_json **files,
                        struct krc_stored_file *row, krc_error *error)
{
    KRC_TRY(krc_commit_files(c, files, error));
    if ((*files)->count != 1)
        return refuse_carrier(c, error);
    *row = krc_commit_row(c, (*files)->first);
    return KRC_OK;
}

/* ---- Whether the object is due --------------------------------------------------------------- */

/* A prune records an expiry before it deletes, so the record is read last. */
static int state_of_row(const struct krc_commit_object *c, const struct krc_stored_file *row,
                        const struct krc_listing *known, krc_error *error)
{
    struct krc_storage *s = c->storage;
    const struct krc_expiry_key key = {c->topic, c->partition, row->history, c->origin.id};
    int64_t bytes, offset = row->first_offset;
    int rc = known != NULL && krc_listing_find(known, row->name) != NULL
                 ? 1
                 : s->ops->stat(s, row->name, &bytes, error);
    if (rc != 0)
        return rc < 0 ? rc : KRC_CARRIED_SETTLED;
    KRC_TRY(rc = krc_expiry_skip_now(s, &key, 0, &offset, error));
    return rc == 1 ? KRC_CARRIED_EXPIRED : KRC_CARRIED_DUE;
}

int krc_carried_state(const struct krc_commit_object *c, const struct krc_listing *known,
                      krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *files = NULL;
    struct krc_stored_file row = {0};
    if (c->content.len == 0)
        return KRC_CARRIED_SETTLED;
    KRC_TRY(find_carried(c, &files, &row, error));
    return state_of_row(c, &row, known, error);
}

int krc_commit_read_published(struct krc_commit_object *c, krc_error *error)
{
    KRC_TRY(krc_commit_read_newest(c, error));
    if (c->published < c->number)
        return krc_commit_read(c, c->published, error);
    int state = krc_carried_state(c, NULL, error);
    KRC_TRY(state);
    return state == KRC_CARRIED_DUE ? krc_commit_read(c, c->number - 1, error) : KRC_OK;
}

/* ---- Publishing ------------------------------------------------------------------------------ */

int krc_carried_read(const struct krc_commit_object *c, const struct krc_stored_file *row,
                     struct krc_buffer *content, krc_error *error)
{
    if (c->content.len == 0)
        return 0;
    KRC_TRY(krc_buffer_reserve(content, c->content.len, error));
    return krc_base64_decode(content->data, &content->len,
                             (struct krc_bytes){c->content.data, c->content.len}) &&
           krc_crc64(0, content->data, content->len) == row->checksum.value;
}

int krc_carried_put(struct krc_storage *s, const struct krc_stored_file *row,
                    const struct krc_buffer *content, krc_error *error)
{
    const struct krc_bytes bytes = {content->data, content->len};
    int rc = s->ops->put_records != NULL ? s->ops->put_records(s, row->name, bytes, error)
                                         : s->ops->put(s, row->name, bytes, KRC_IF_ABSENT, error);
    if (rc == 0)
        rc = krc_has_checksum(s, row->name, row->bytes, row->checksum, error);
    return rc != 0 ? rc
                   : krc_fail(error, KRC_E_MISMATCH,
                              "cannot publish %s/%s: another object has that name; move it away",
                              s->location, row->name);
}

static int publish_row(const struct krc_commit_object *c, const struct krc_stored_file *row,
                       struct krc_buffer *content, krc_error *error)
{
    int is_sound = krc_carried_read(c, row, content, error);
    KRC_TRY(is_sound);
    if (!is_sound)
        return refuse_carrier(c, error);
    KRC_TRY(krc_commit_require_newest(c, error));
    return krc_carried_put(c->storage, row, content, error);
}

int krc_carried_publish(const struct krc_commit_object *c, krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *files = NULL;
    struct krc_stored_file row = {0};
    KRC_AUTO(krc_buffer_free) struct krc_buffer content = {0};
    KRC_TRY(find_carried(c, &files, &row, error));
    KRC_TRY(publish_row(c, &row, &content, error));
    return KRC_OK;
}
