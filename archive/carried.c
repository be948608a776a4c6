/*
 * The content is the commit's fourth line, a JSON string in base64.
 */
#include "archive/carried.h"

#include "archive/expiry.h"
#include "archive/proof.h"
#include "base/base64.h"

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

/* The row's texts are those of `files`.  Free that also after an error. */
static int find_carried(const struct krc_commit_object *c, struct krc_json **files,
                        struct krc_stored_file *row, krc_error *error)
{
    KRC_TRY(krc_commit_files(c, files, error));
    if ((*files)->count != 1)
        return krc_sealed_refuse(c->storage,
                                 krc_commit_name(c->topic, c->partition, c->number).text, error);
    *row = krc_commit_row(c, (*files)->first);
    return KRC_OK;
}

/* ---- Whether the object is due --------------------------------------------------------------- */

struct expiry_question {
    const struct krc_commit_object *commit;
    int32_t history;
    struct krc_expired answer;
};

static struct krc_expired *answer_if_asked(void *arg, const struct krc_expiry_key *key)
{
    struct expiry_question *q = arg;
    const struct krc_commit_object *c = q->commit;
    return key->partition == c->partition && key->history == q->history &&
                   strcmp(key->topic, c->topic) == 0 && strcmp(key->origin, c->origin.id) == 0
               ? &q->answer
               : NULL;
}

/* A prune records an expiry before it deletes, so the record is read last. */
static int state_of_row(const struct krc_commit_object *c, const struct krc_stored_file *row,
                        const struct krc_listing *known, krc_error *error)
{
    struct krc_storage *s = c->storage;
    struct expiry_question q = {c, .history = row->history};
    int64_t bytes, number;
    int rc = known != NULL && krc_listing_find(known, row->name) != NULL
                 ? 1
                 : s->ops->stat(s, row->name, &bytes, error);
    if (rc != 0)
        return rc < 0 ? rc : KRC_CARRIED_SETTLED;
    KRC_TRY(krc_series_find(s, KRC_EXPIRY, 0, &number, error));
    rc = krc_expiry_read(s, number, answer_if_asked, &q, error);
    bool has_expired = krc_expired_skip(&q.answer, row->first_offset) > row->first_offset;
    free(q.answer.list);
    return rc < 0 ? rc : has_expired ? KRC_CARRIED_EXPIRED : KRC_CARRIED_DUE;
}

int krc_carried_state(const struct krc_commit_object *c, const struct krc_listing *known,
                      krc_error *error)
{
    struct krc_json *files;
    struct krc_stored_file row = {0};
    if (c->content.len == 0)
        return KRC_CARRIED_SETTLED;
    int rc = find_carried(c, &files, &row, error);
    if (rc >= 0)
        rc = state_of_row(c, &row, known, error);
    krc_json_free(files);
    return rc;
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

static int put_carried(const struct krc_commit_object *c, const struct krc_stored_file *row,
                       struct krc_buffer *content, krc_error *error)
{
    struct krc_storage *s = c->storage;
    KRC_TRY(krc_buffer_reserve(content, c->content.len, error));
    if (!krc_base64_decode(content->data, &content->len,
                           (struct krc_bytes){c->content.data, c->content.len}))
        return krc_sealed_refuse(s, krc_commit_name(c->topic, c->partition, c->number).text, error);
    KRC_TRY(krc_commit_require_newest(c, error));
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

int krc_carried_publish(const struct krc_commit_object *c, krc_error *error)
{
    struct krc_json *files;
    struct krc_stored_file row = {0};
    struct krc_buffer content = {0};
    int rc = find_carried(c, &files, &row, error);
    if (rc >= 0)
        rc = put_carried(c, &row, &content, error);
    krc_buffer_free(&content);
    krc_json_free(files);
    return rc < 0 ? rc : KRC_OK;
}
