/*
 * Finds the offsets in texts, and replaces the tokens whose values have changed.
 */
#include "migrate/translate/document.h"

#include <inttypes.h>
#include <limits.h>

#include "base/bytes.h"
#include "base/topic_partition.h"
#include "base/uuid.h"
#include "base/vec.h"
#include "util/cleanup.h"

int krc_documents_add(struct krc_documents *all, const char *name, struct krc_document **added,
                      krc_error *error)
{
    KRC_TRY(KRC_GROW(all->list, all->count, error));
    struct krc_document *d = *added = &all->list[all->count++];
    *d = (struct krc_document){.first_site = all->site_count};
    return krc_arena_keep(&all->texts, &d->name, name, error);
}

int krc_documents_mention(void *documents, const struct krc_mention *mention, krc_error *error)
{
    char place[PATH_MAX];
    struct krc_documents *all = documents;
    struct krc_document *d = &all->list[all->count - 1];
    const struct krc_committed *row = &mention->row;
    if (all->site_count == KRC_SITES_MAX)
        return krc_fail(error, KRC_E_TOO_LARGE, "line %zu: more than %d offsets in all",
                        mention->line, KRC_SITES_MAX);
    KRC_TRY(KRC_GROW(all->sites, all->site_count, error));
    snprintf(place, sizeof place, "%s%sline %zu, column %zu", d->name != NULL ? d->name : "",
             d->name != NULL ? ", " : "", mention->line, mention->column);
    struct krc_site_value value = {NULL, row->offset, row->leader_epoch, row->topic_id};
    KRC_TRY(krc_arena_keep(&all->texts, &value.topic, row->topic, error));
    struct krc_site site = {.source = "",
                            .partition = row->partition,
                            .is_json = mention->is_json,
                            .from = value,
                            .to = value,
                            .topic = mention->topic,
                            .offset = mention->offset,
                            .epoch = mention->epoch,
                            .topic_id = mention->topic_id,
                            .last_record = mention->last_record};
    KRC_TRY(krc_arena_keep(&all->texts, &site.place, place, error));
    KRC_TRY(krc_arena_keep(&all->texts, &site.metadata, row->metadata, error));
    all->sites[all->site_count++] = site;
    d->site_count++;
    return KRC_OK;
}

int krc_documents_parse(struct krc_documents *all, krc_error *error)
{
    struct krc_offsets_file in = {.list = krc_committed_list_new(),
                                  .groups = KRC_GROUPS_UNUSED,
                                  .mentioned = krc_documents_mention,
                                  .arg = all,
                                  .error = error};
    int rc = in.list == NULL ? krc_fail_nomem(error, sizeof *in.list)
                             : krc_offsets_file_read(&in, &all->list[all->count - 1].text);
    krc_committed_list_free(in.list);
    return rc;
}

void krc_documents_free(struct krc_documents *all)
{
    for (size_t i = 0; i < all->count; i++) {
        krc_buffer_free(&all->list[i].text);
        krc_buffer_free(&all->list[i].output);
    }
    free(all->list);
    free(all->sites);
    krc_arena_free(&all->texts);
}

/* ---- Writing --------------------------------------------------------------------------------- */

struct token_edit {
    struct krc_bytes token;
    const struct krc_site *site;
    enum krc_file_field field;
};

enum { EDITS_OF_SITE = 4 };

static bool is_before_first(const struct krc_site *s)
{
    return s->last_record.len > 0 && s->to.offset == 0;
}

/* A leader epoch or a topic id of the source would be wrong in the target. */
static size_t list_edits(const struct krc_site *s, struct token_edit *edits)
{
    size_t count = 0;
    if (strcmp(s->from.topic, s->to.topic) != 0)
        edits[count++] = (struct token_edit){s->topic, s, KRC_FIELD_TOPIC};
    if (s->from.offset != s->to.offset)
        edits[count++] = (struct token_edit){is_before_first(s) ? s->last_record : s->offset, s,
                                             KRC_FIELD_OFFSET};
    if (s->from.epoch >= 0 && s->to.epoch < 0)
        edits[count++] = (struct token_edit){s->epoch, s, KRC_FIELD_EPOCH};
    if (!krc_uuid_is_zero(&s->from.topic_id) && !krc_uuid_equal(&s->from.topic_id, &s->to.topic_id))
        edits[count++] = (struct token_edit){s->topic_id, s, KRC_FIELD_TOPIC_ID};
    return count;
}

static int by_token(const void *left, const void *right)
{
    const struct token_edit *a = left, *b = right;
    return (a->token.data > b->token.data) - (a->token.data < b->token.data);
}

/* Keeps the token's quotes.  No value needs escapes. */
static int append_edit(struct krc_buffer *out, const struct token_edit *edit, krc_error *error)
{
    const struct krc_site *s = edit->site;
    char formatted[32];
    const char *text = formatted;
    const char *quote = *edit->token.data == '"' ? "\"" : *edit->token.data == '\'' ? "'" : "";
    if (edit->field == KRC_FIELD_TOPIC) {
        text = s->to.topic;
        quote = s->is_json && *quote == '\0' ? "\"" : quote;
    } else if (edit->field == KRC_FIELD_OFFSET && !is_before_first(s)) {
        snprintf(formatted, sizeof formatted, "%" PRId64, s->to.offset - (s->last_record.len > 0));
    } else if (edit->field == KRC_FIELD_TOPIC_ID && !krc_uuid_is_zero(&s->to.topic_id)) {
        krc_uuid_format(&s->to.topic_id, formatted);
    } else {
        text = s->is_json ? "null" : edit->field == KRC_FIELD_EPOCH ? "-1" : "-";
        quote = s->is_json ? "" : quote;
    }
    KRC_TRY(krc_buffer_append(out, quote, strlen(quote), error));
    KRC_TRY(krc_buffer_append(out, text, strlen(text), error));
    return krc_buffer_append(out, quote, strlen(quote), error);
}

static int rewrite_document(struct krc_document *d, const struct krc_site *sites,
                            struct token_edit *edits, krc_error *error)
{
    size_t count = 0, done = 0;
    for (size_t i = 0; i < d->site_count; i++)
        count += list_edits(&sites[d->first_site + i], edits + count);
    qsort(edits, count, sizeof *edits, by_token);
    for (size_t i = 0; i < count; i++) {
        size_t at = (size_t)(edits[i].token.data - d->text.data);
        if (at < done)
            continue; /* partitions share their topic's name */
        KRC_TRY(krc_buffer_append(&d->output, d->text.data + done, at - done, error));
        KRC_TRY(append_edit(&d->output, &edits[i], error));
        done = at + edits[i].token.len;
    }
    if (done < d->text.len)
        KRC_TRY(krc_buffer_append(&d->output, d->text.data + done, d->text.len - done, error));
    KRC_TRY(krc_buffer_append(&d->output, "", 1, error));
    d->output.len--;
    if (d->has_length)
        d->output.data[0] = (uint8_t)(d->output.len - 1);
    return KRC_OK;
}

int krc_documents_rewrite(struct krc_documents *all, krc_error *error)
{
    size_t size = (all->site_count + 1) * EDITS_OF_SITE * sizeof(struct token_edit);
    KRC_AUTO_PTR(free) struct token_edit *edits = malloc(size);
    if (edits == NULL)
        return krc_fail_nomem(error, size);
    for (size_t i = 0; i < all->count; i++)
        KRC_TRY(rewrite_document(&all->list[i], all->sites, edits, error));
    return KRC_OK;
}
