/*
 * A bucket as a target.  A file of records is an upload, which `prepare` hands to its partition's
 * journal; that commits, publishes and recovers it.  Other files, such as checkpoints, are small
 * objects that `prepare` replaces whole.
 */
#include "output/bucket/bucket.h"
#include "archive/s3/objects.h"

struct bucket_file {
    struct krc_upload *upload; /* of records, until it is prepared */
    struct krc_strbuf content; /* of any other file */
};

static int open_target(struct krc_target *target, krc_error *error)
{
    (void)target, (void)error;
    return KRC_OK;
}

static void close_target(struct krc_target *target)
{
    (void)target;
}

static int check_empty(const struct krc_target *target, krc_error *error)
{
    if (!((const struct krc_bucket *)target->state)->has_objects)
        return KRC_OK;
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s has objects, but no _krc/settings of a replay: use an empty prefix",
                    target->path);
}

static int recover(const struct krc_target *target, krc_file_fn *judge, void *arg, krc_error *error)
{
    (void)target, (void)judge, (void)arg, (void)error;
    return KRC_OK;
}

static int open_file(struct krc_file *file, krc_error *error)
{
    struct krc_bucket *b = file->target->state;
    struct bucket_file *f = file->state = calloc(1, sizeof *f);
    struct krc_file_id id;
    if (f == NULL)
        return krc_fail_nomem(error, sizeof *f);
    if (!krc_parse_file_name(b->naming, file->name, &id))
        return KRC_OK;
    struct krc_journal *journal;
    KRC_TRY(krc_bucket_journal(b, id.topic, id.partition, &journal, error));
    return journal->rewritten != NULL
               ? krc_upload_again(&f->upload, krc_s3_of(b->storage), b->scratch,
                                  journal->rewritten->receipt, error)
               : krc_upload_new(&f->upload, krc_s3_of(b->storage), b->scratch, file->name, error);
}

static void close_file(struct krc_file *file)
{
    struct bucket_file *f = file->state;
    if (f == NULL)
        return;
    krc_upload_free(f->upload, true);
    krc_strbuf_free(&f->content);
    free(f);
    file->state = NULL;
}

static int write_file(struct krc_file *file, struct krc_bytes bytes, krc_error *error)
{
    struct bucket_file *f = file->state;
    file->length += (int64_t)bytes.len;
    if (f->upload != NULL)
        return krc_upload_write(f->upload, bytes, error);
    krc_build_bytes(&f->content, bytes.data, bytes.len);
    return krc_strbuf_check(&f->content, error);
}

static int prepare_file(struct krc_file *file, krc_error *error)
{
    struct krc_bucket *b = file->target->state;
    struct bucket_file *f = file->state;
    struct krc_journal *journal;
    struct krc_file_id id;
    if (!krc_parse_file_name(b->naming, file->name, &id))
        return b->storage->ops->put(b->storage, file->name, krc_built_bytes(&f->content),
                                    KRC_REPLACE, error);
    krc_upload_end(f->upload);
    KRC_TRY(krc_bucket_journal(b, id.topic, id.partition, &journal, error));
    KRC_TRY(krc_journal_add(journal, f->upload, &id, error));
    f->upload = NULL;
    return KRC_OK;
}

static int prepare(struct krc_file *files, krc_error *error)
{
    for (; files != NULL; files = files->next)
        KRC_TRY(prepare_file(files, error));
    return KRC_OK;
}

static int publish(struct krc_file *files, krc_error *error)
{
    (void)files, (void)error;
    return KRC_OK;
}

const struct krc_target_ops krc_bucket_target = {
    .open = open_target,
    .close = close_target,
    .check_empty = check_empty,
    .recover = recover,
    .open_file = open_file,
    .close_file = close_file,
    .write = write_file,
    .prepare = prepare,
    .publish = publish,
};
