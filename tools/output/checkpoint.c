/*
 * Writes the checkpoint files beside replayed segments, in a broker's format.  They are for whoever takes
 * the segments without their manifest, as a broker does.
 */
#include <stdio.h>

#include "consumer/source/history.h"
#include "output/output.h"
#include "store_tables/files.h"
#include "util/cleanup.h"

struct checkpoint {
    struct krc_buffer lines;
    int count;
};

struct checkpoints {
    const struct krc_output *out;
    struct checkpoint cleaned, starts;
    krc_error *error;
};

static int take_first(void *first, const struct krc_stored_file *file, krc_error *error)
{
    (void)error;
    *(int64_t *)first = file->first_offset;
    return KRC_OK;
}

static int add_line(struct checkpoint *to, const char *topic, int32_t partition, int64_t offset,
                    krc_error *error)
{
    char line[320];
    int n =
        snprintf(line, sizeof line, "%.255s %d %lld\n", topic, (int)partition, (long long)offset);
    to->count++;
    return krc_buffer_append(&to->lines, line, (size_t)n, error);
}

static int add_partition(void *arg, const char *group, const char *topic, int32_t partition,
                         const struct krc_stored *row)
{
    struct checkpoints *c = arg;
    struct krc_stored_file any = {topic, partition, .history = 1, .first_offset = -1};
    int64_t first = -1, from = row->account.from, to = row->offset;
    if (row->history > 1) /* only the first one's directory is named as a partition's */
        KRC_TRY(
            krc_store_load_first_range(c->out->db, group, topic, partition, &from, &to, c->error));
    KRC_TRY(krc_store_find_file(c->out->db, &any, take_first, &first, c->error));
    if (first < 0 || to < 0)
        return KRC_OK;
    KRC_TRY(add_line(&c->cleaned, topic, partition, to, c->error));
    return from > first ? add_line(&c->starts, topic, partition, from, c->error) : KRC_OK;
}

static int write_file(struct krc_storage *storage, const char *name, const struct checkpoint *c,
                      krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    krc_build(&text, "0\n%d\n", c->count);
    krc_build_bytes(&text, c->lines.data, c->lines.len);
    KRC_TRY(krc_strbuf_check(&text, error));
    KRC_TRY(storage->ops->put(storage, name, krc_built_bytes(&text), KRC_REPLACE, error));
    return KRC_OK;
}

static int replace(struct checkpoints *c, bool has_failed, krc_error *error)
{
    struct krc_storage *storage = c->out->target.storage;
    KRC_TRY(krc_store_each(c->out->db, krc_store_group(c->out->config), add_partition, c, error));
    if (has_failed && c->cleaned.count == 0)
        return KRC_OK; /* nothing is committed, so the directory can be discarded */
    KRC_TRY(write_file(storage, "cleaner-offset-checkpoint", &c->cleaned, error));
    return write_file(storage, "log-start-offset-checkpoint", &c->starts, error);
}

int krc_output_checkpoint(const struct krc_output *out, bool has_failed, krc_error *error)
{
    struct checkpoints c = {.out = out, .error = error};
    if (!out->kind.format->whole_batches || out->kind.compression->codec != KRC_NONE)
        return KRC_OK; /* no broker could use its files */
    KRC_TRY(KRC_OPTIONAL(out->kind.target->refresh, &out->target, error));
    int rc = replace(&c, has_failed, error);

    krc_buffer_free(&c.cleaned.lines);
    krc_buffer_free(&c.starts.lines);
    return rc;
}
