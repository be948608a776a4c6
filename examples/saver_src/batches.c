/*
 * Passes a whole batch to `handle`, and looks for the mistakes that such a handler can make.
 */
#include "private.h"

/* A handler that reads no record at all may only count them, or use krc_batch_spans. */
static void refuse_unread(saver *s, const struct krc_batch_info *info, int unread)
{
    if (unread == 0 || unread == info->records)
        return;
    set_failure(
        s, FINAL,
        "%s-%d: the handler has read only %d of the %d records in the batch at offset %lld, "
        "so the rest would be skipped: "
        "read them all, or call saver_retry, or use `save` in place of `handle`",
        info->topic, (int)info->partition, info->records - unread, info->records,
        (long long)info->base_offset);
}

static bool was_retried(saver *s, const struct krc_batch_info *info)
{
    int64_t position = info->next_offset; /* after an error, the checkpoint will fail, too */
    (void)!krc_locate(s->member, info->topic, info->partition, &position, NULL);
    return position < info->next_offset;
}

/* Releases the batch. */
void handle_batch(saver *s, krc_batch *batch, const struct krc_batch_info *info)
{
    int64_t statements_before = s->statement_count;
    int unread = 0;
    s->options.handle(s, batch, s->options.arg);
    for (struct krc_record record; krc_next(batch, &record) == 1;)
        unread++;
    krc_release(batch);
    if (s->failure > TEMPORARY)
        append_text(s->why, sizeof s->why,
                    " (in the batch at offset %lld of %s-%d, which ends at offset %lld)",
                    (long long)info->base_offset, info->topic, (int)info->partition,
                    (long long)info->next_offset - 1);
    if (s->failure != NO_FAILURE)
        return;
    if (!was_retried(s, info)) {
        refuse_unread(s, info, unread);
        /* This commits nothing.  Without it, a later krc_retry would also repeat this batch. */
        (void)KAFKA(krc_ack, s->member, info->topic, info->partition, info->next_offset);
    } else if (s->statement_count != statements_before) {
        saver_retry(
            s, "the batch will be delivered again, as after krc_retry, so its writes are undone");
    }
}
