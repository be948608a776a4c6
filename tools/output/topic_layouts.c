/*
 * Keeps one column layout for each topic, which all writers of an archive share.
 *
 * A commit loads the newest version, adds what it needs, and stores the result as the next one.  If
 * another member has stored that first, it begins again.
 */
#include "output/topic_layouts.h"

#include "base/clock.h"
#include "base/vec.h"
#include "output/journal/layouts.h"
#include "output/decode/json_shape.h"
#include "output/layout_notes.h"
#include "output/schema/use.h"

enum { RENEW_MS = 60 * 60 * 1000, LAYOUT_ATTEMPTS_MAX = 1000, RECORDS_PER_STRAY = 100 };
enum { STRAYS_MAX = 1000 }; /* for which it pays to read ahead */

struct topic_layout {
    struct krc_strbuf text;    /* that this run has used last; empty: none */
    struct krc_census held[2]; /* the schemas that were added to it */
    int64_t records[2];        /* with a schema, in all files; -1: another run or member has some */
    int64_t renew_at_ms;       /* a lifecycle rule must not delete it long before its files */
};

struct krc_topic_layouts {
    const struct krc_output *out;
    pthread_mutex_t mutex; /* for what follows */
    struct krc_partition_map names;
    struct topic_layout *topics;
    size_t count;
    struct krc_store *states; /* for krc_journals_each_file_layout */
};

struct krc_topic_layouts *krc_topic_layouts_new(const struct krc_output *out)
{
    struct krc_topic_layouts *all = calloc(1, sizeof *all);
    if (all != NULL) {
        all->out = out;
        pthread_mutex_init(&all->mutex, NULL);
    }
    return all;
}

void krc_topic_layouts_free(struct krc_topic_layouts *all)
{
    if (all == NULL)
        return;
    for (size_t i = 0; i < all->count; i++) {
        krc_strbuf_free(&all->topics[i].text);
        krc_census_clear(all->topics[i].held);
    }
    free(all->topics);
    krc_partition_map_free(&all->names);
    krc_store_close(all->states);
    pthread_mutex_destroy(&all->mutex);
    free(all);
}

int krc_layout_request_add(struct krc_layout_request *request, int32_t partition,
                           const struct krc_census census[2], krc_error *error)
{
    struct krc_commit_spans *spans = &request->spans;
    KRC_TRY(KRC_GROW(spans->list, spans->count, error));
    spans->list[spans->count++] = (struct krc_commit_span){partition, census->from, census->to};
    return krc_census_add_all(request->census, census, error);
}

void krc_layout_request_clear(struct krc_layout_request *request)
{
    free(request->spans.list);
    krc_census_clear(request->census);
}

/* One attempt. */
struct layout_draft {
    struct krc_topic_layouts *all;
    const struct krc_output *out;
    const struct krc_layout_request *request;
    struct topic_layout *known;
    struct krc_stored_layout stored;
    struct krc_layout layout;
    struct krc_strbuf text;
    struct krc_layout_news news;
    struct krc_census ahead[2]; /* of the records after the commit */
    bool has_read_ahead;
};

/* ---- The manifest ---------------------------------------------------------------------------- */

static void hold_store(const struct layout_draft *d, bool is_held)
{
    const struct krc_field_decoder_owner *owner = krc_field_decoder_owner_of(d->out->decoder);
    owner->lock_store(owner->arg, is_held);
}

static int load_newest_layout(struct layout_draft *d, krc_error *error)
{
    if (d->out->journals != NULL)
        return krc_journals_load_layout(d->out->target.storage, d->request->spans.topic, &d->stored,
                                        error);
    hold_store(d, true);
    int rc = krc_store_load_layout(d->out->db, d->request->spans.topic, &d->stored, error);
    hold_store(d, false);
    return rc;
}

/* 0: that version exists. */
static int store_next_layout(const struct layout_draft *d, krc_error *error)
{
    const char *topic = d->request->spans.topic, *text = krc_built(&d->text);
    if (d->out->journals != NULL)
        return krc_journals_put_layout(d->out->target.storage, topic, d->stored.version + 1, text,
                                       error);
    hold_store(d, true);
    int rc = krc_store_put_layout(d->out->db, topic, d->stored.version + 1, text, error);
    hold_store(d, false);
    return rc < 0 ? rc : 1;
}

/* Without a stored version, the archive is new, an earlier release has begun it, or the version has
 * expired.  In the last two cases, the partitions' newest files say what the columns are. */
static int each_earlier_layout(struct layout_draft *d, krc_file_layout_fn *each, krc_error *error)
{
    const struct krc_output *out = d->out;
    if (d->stored.version > 0)
        KRC_TRY(each(d, (struct krc_checksum){0}, (const char *)d->stored.text.data, error));
    if (d->known->text.buffer.len > 0)
        KRC_TRY(each(d, (struct krc_checksum){0}, krc_built(&d->known->text), error));
    if (d->stored.version > 0 || d->known->text.buffer.len > 0)
        return KRC_OK;
    if (out->journals != NULL)
        return out->journals->has_objects
                   ? krc_journals_each_file_layout(out->target.storage, &d->all->states,
                                                   d->request->spans.topic, each, d, error)
                   : KRC_OK;
    hold_store(d, true);
    int rc = krc_store_each_file_layout(out->db, d->request->spans.topic, each, d, error);
    hold_store(d, false);
    return rc;
}

/* ---- A new version --------------------------------------------------------------------------- */

static struct krc_layout empty_layout(const struct krc_output *out)
{
    return (struct krc_layout){out->decoder, out->config->portable_columns,
                               .listed = out->columns != NULL ? &out->columns->paths : NULL};
}

static int add_earlier_layout(void *draft, struct krc_checksum id, const char *text,
                              krc_error *error)
{
    struct layout_draft *d = draft;
    int rc = text != NULL ? krc_layout_add_text(&d->layout, text, error) : KRC_OK;
    (void)id;
    if (rc == KRC_E_UNSUPPORTED)
        krc_error_in(error, "cannot continue \"%s\" in %s", d->request->spans.topic, d->out->path);
    if (rc != KRC_E_CORRUPT)
        return rc;
    return krc_fail(error, KRC_E_STORE,
                    "the manifest of %s has invalid columns for \"%s\"; restore it from a backup",
                    d->out->path, d->request->spans.topic);
}

static int compare_earlier_layout(void *draft, struct krc_checksum id, const char *text,
                                  krc_error *error)
{
    struct layout_draft *d = draft;
    struct krc_layout earlier = empty_layout(d->out);
    int rc = KRC_OK;
    if (text == NULL && d->news.change == KRC_SAME_COLUMNS &&
        id.value != krc_columns_id(krc_built(&d->text)).value)
        d->news.change = KRC_JOINED_BY_NAME;
    if (text != NULL && (rc = krc_layout_add_text(&earlier, text, error)) >= 0 &&
        (rc = krc_layout_finish(&earlier, error)) >= 0) {
        krc_layout_mark_use(&earlier);
        krc_layout_news_add(&d->news, &earlier, &d->layout);
    }
    krc_layout_free(&earlier);
    return rc;
}

/* A few stray records may be committed first, by the job that has least to do.  They must not cost
 * the topic its columns. */
static bool outvotes_files(const struct layout_draft *d, enum krc_record_field which)
{
    int64_t before = d->known->records[which];
    return before > 0 &&
           before <= krc_census_records(&d->request->census[which]) / RECORDS_PER_STRAY;
}

static bool lacks_schemas(const struct krc_census *census)
{
    return census->count > 0 && krc_census_most_frequent(census)->self == &krc_any_json;
}

static void weigh_request(struct layout_draft *d, enum krc_record_field which)
{
    const struct krc_census *census = &d->request->census[which];
    struct krc_layout_side *side = &d->layout.sides[which];
    if (d->out->options.join || (side->is_settled && d->known->records[which] == 0))
        d->known->records[which] = -1;
    if (d->request->begins_history)
        krc_layout_reconsider(&d->layout, which, census);
    if (!krc_layout_is_foreign(&d->layout, which, census))
        return;
    if (outvotes_files(d, which))
        side->is_settled = false;
    else if (!lacks_schemas(census)) /* the columns serve those, too */
        krc_note_foreign_type(d->out, d->request->spans.topic, which);
}

/* Without a list of versions, only the records can tell.  But a column of JSON text takes them all, and
 * many topics have no keys. */
static bool needs_other_records(struct layout_draft *d, enum krc_record_field which,
                                const struct krc_known_schemas *known, bool are_listed)
{
    if (are_listed)
        return krc_layout_depends_on_use(&d->layout, which, known);
    if (!krc_field_decoder_has_versions(d->out->decoder, which))
        return false;
    if (known->census->count == 0)
        return d->request->census[!which].count == 0;
    return !lacks_schemas(known->census) || krc_census_records(known->census) < STRAYS_MAX;
}

/* `census` decides the type of the topic. */
static int begin_side(struct layout_draft *d, enum krc_record_field which,
                      const struct krc_census *census, krc_error *error)
{
    const struct krc_census *own = &d->request->census[which];
    struct krc_versions versions = {0};
    const struct krc_known_schemas known = {census, &versions,
                                            census == own ? &d->ahead[which] : own};
    int rc = krc_field_decoder_list_versions(d->out->decoder, which, d->request->spans.topic,
                                             krc_census_most_frequent(census), &versions, error);
    if (rc >= 0 && !d->has_read_ahead && needs_other_records(d, which, &known, rc > 0)) {
        d->has_read_ahead = true;
        rc = krc_census_add_unwritten(d->ahead, d->out, &d->request->spans, rc > 0, error);
    }
    krc_layout_add(&d->layout, which, &known);
    free(versions.list);
    return rc;
}

static int add_first_records(struct layout_draft *d, enum krc_record_field which, krc_error *error)
{
    const struct krc_census *own = &d->request->census[which], *ahead = &d->ahead[which];
    KRC_TRY(begin_side(d, which, own, error));
    if (krc_census_records(own) > krc_census_records(ahead) / RECORDS_PER_STRAY ||
        !krc_layout_is_foreign(&d->layout, which, ahead))
        return KRC_OK;
    d->layout.sides[which].is_settled = false;
    return begin_side(d, which, ahead, error);
}

static int add_units(struct layout_draft *d, enum krc_record_field which, krc_error *error)
{
    struct krc_census written[2] = {0};
    int rc = krc_census_add_written(written, d->out, &d->request->spans, error);
    krc_layout_add_units(&d->layout, which, &written[which], &d->request->census[which]);
    krc_census_clear(written);
    return rc;
}

/* The registry is asked for the first version, and when a side gets its first records. */
static int add_requested(struct layout_draft *d, enum krc_record_field which, krc_error *error)
{
    const struct krc_census *census = &d->request->census[which];
    weigh_request(d, which);
    if (!d->layout.sides[which].is_settled && (census->count > 0 || d->stored.version == 0))
        return add_first_records(d, which, error);
    if (krc_layout_lacks_units(&d->layout, which, census))
        KRC_TRY(add_units(d, which, error));
    krc_layout_add(&d->layout, which,
                   &(struct krc_known_schemas){census, .versions = &(struct krc_versions){0}});
    return KRC_OK;
}

static bool is_stored_text(const struct layout_draft *d, const struct krc_strbuf *text)
{
    return d->stored.version > 0 && strcmp((const char *)d->stored.text.data, krc_built(text)) == 0;
}

static bool holds_all_requested(const struct layout_draft *d)
{
    KRC_KEY_AND_VALUE (which)
        for (size_t i = 0; i < d->request->census[which].count; i++)
            if (!krc_census_has(&d->known->held[which], &d->request->census[which].seen[i].schema))
                return false;
    return !d->request->begins_history && !outvotes_files(d, KRC_RECORD_KEY) &&
           !outvotes_files(d, KRC_RECORD_VALUE);
}

/* 1: the known text is stored, and serves the request; 0: try again. */
static int agree_on_layout(struct layout_draft *d, krc_error *error)
{
    KRC_TRY(load_newest_layout(d, error));
    if (is_stored_text(d, &d->known->text) && holds_all_requested(d))
        return 1;
    KRC_TRY(each_earlier_layout(d, add_earlier_layout, error));
    KRC_TRY(add_requested(d, KRC_RECORD_VALUE, error)); /* first: its reading ahead serves both */
    KRC_TRY(add_requested(d, KRC_RECORD_KEY, error));
    KRC_TRY(krc_layout_finish(&d->layout, error));
    krc_layout_mark_use(&d->layout);
    KRC_TRY(krc_layout_print(&d->layout, &d->text, error));
    KRC_TRY(each_earlier_layout(d, compare_earlier_layout, error));
    int rc = is_stored_text(d, &d->text) ? 1 : store_next_layout(d, error);
    if (rc <= 0)
        return rc;
    KRC_TRY(krc_note_layout_news(d->out, d->request->spans.topic, &d->layout, &d->news, error));
    bool has_changed = strcmp(krc_built(&d->known->text), krc_built(&d->text)) != 0;
    if (d->stored.version == 0 || has_changed)
        d->known->renew_at_ms = 0;
    krc_buffer_swap(&d->known->text.buffer, &d->text.buffer);
    if (d->request->begins_history || has_changed) /* a wider column may need variants for them */
        krc_census_clear(d->known->held);
    KRC_TRY(krc_census_add_all(d->known->held, d->request->census, error));
    return 1;
}

static int settle_layout(struct krc_topic_layouts *all, const struct krc_layout_request *request,
                         struct topic_layout *known, krc_error *error)
{
    for (int attempt = 0; attempt < LAYOUT_ATTEMPTS_MAX; attempt++) {
        struct layout_draft d = {all, all->out, request, known, .layout = empty_layout(all->out)};
        int rc = agree_on_layout(&d, error);
        krc_buffer_free(&d.stored.text);
        krc_layout_free(&d.layout);
        krc_strbuf_free(&d.text);
        krc_layout_news_free(&d.news);
        krc_census_clear(d.ahead);
        if (rc != 0)
            return rc;
    }
    return krc_fail(error, KRC_E_IO,
                    "cannot store the columns of \"%s\" in %s: the storage's file listing does not "
                    "show the newest version of the columns",
                    request->spans.topic, all->out->path);
}

static int find_layout(struct krc_topic_layouts *all, const struct krc_layout_request *request,
                       struct krc_buffer *text, krc_error *error)
{
    if (krc_partition_map_find(&all->names, request->spans.topic, 0) == NULL) {
        KRC_TRY(KRC_GROW(all->topics, all->count, error));
        KRC_TRY(krc_partition_map_add(&all->names, request->spans.topic, 0, all->count, error));
        all->topics[all->count++] = (struct topic_layout){0};
    }
    struct topic_layout *known =
        &all->topics[*krc_partition_map_find(&all->names, request->spans.topic, 0)];
    KRC_TRY(settle_layout(all, request, known, error));
    KRC_KEY_AND_VALUE (which)
        if (known->records[which] >= 0)
            known->records[which] += krc_census_records(&request->census[which]);
    if (all->out->journals != NULL && krc_monotonic_ms() >= known->renew_at_ms) {
        KRC_TRY(krc_columns_write(all->out->target.storage, krc_built(&known->text), error));
        known->renew_at_ms = krc_monotonic_ms() + RENEW_MS;
    }
    text->len = 0;
    return krc_buffer_append(text, krc_built(&known->text), known->text.buffer.len + 1, error);
}

int krc_topic_layout_for(struct krc_topic_layouts *all, const struct krc_layout_request *request,
                         struct krc_buffer *text, krc_error *error)
{
    pthread_mutex_lock(&all->mutex);
    int rc = find_layout(all, request, text, error);
    pthread_mutex_unlock(&all->mutex);
    return rc;
}
