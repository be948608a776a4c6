/*
 * krc_arrow: collects records as rows (output/columns/), and hands them out as Arrow arrays.
 */

#include <krc-bindings.h>

#include "base/clock.h"
#include "base/vec.h"
#include "consumer/handle.h"
#include "output/arrow/export.h"
#include "output/columns/rows.h"
#include "output/decode/rules.h"
#include "output/path_check.h"

enum { ARRAY_BYTES = 8 << 20 };

struct krc_arrow {
    krc_config *config;
    struct krc_store *store; /* of schemas; NULL: none */
    struct krc_field_decoder *decoder;
    struct krc_selection *selection;
    struct krc_drops *drops;
    struct krc_buffer kept; /* the room for krc_drops_apply */
    struct krc_field_finder finder;
    const krc *consumer; /* during krc_arrow_fill; otherwise NULL */
    bool has_checked_paths;
    struct krc_census census[2];
    char **topics; /* that were previewed, sorted */
    size_t topic_count;
    struct krc_rows rows; /* without columns until they are fixed */
    krc_error failure;    /* that has left a row incomplete */
};

static int open_builder(krc_arrow *a, const krc_config *config, krc_error *error)
{
    if (a == NULL || (a->config = krc_config_copy(config)) == NULL)
        return krc_fail_nomem(error, sizeof *a);
    struct krc_field_decoder_owner owner = krc_application_as_owner(a->config);
    owner.null_advice = "; to decode each record with its own schema, use a batch's "
                        "decoded_values() in Python, or krc_decode_value in C";
    KRC_TRY(krc_field_decoder_open(&a->decoder, &owner, error));
    KRC_TRY(krc_selection_new(&a->selection, &owner, a->decoder, error));
    KRC_TRY(krc_selection_check_wording(a->selection, error));
    KRC_TRY(krc_drops_new(&a->drops, &owner, a->decoder, error));
    krc_finder_open(&a->finder, krc_selection_paths(a->selection), a->decoder);
    a->rows.layout = (struct krc_layout){a->decoder, .is_portable = config->portable_columns};
    a->rows.is_dense = true;
    a->rows.is_strict = config->is_arrow_strict;
    if (a->decoder != NULL)
        a->decoder->is_quiet = a->rows.is_strict;
    if (krc_field_decoder_has_schemas(a->decoder) && config->store_file[0] != '\0')
        KRC_TRY(krc_store_open_as_it_is(&a->store, config->store_file, KRC_STORE_CREATE,
                                        &a->config->interrupt, error));
    return krc_field_decoder_use_store(a->decoder, a->store, error);
}

int krc_arrow_new(krc_arrow **arrow, const krc_config *config, krc_error *error)
{
    krc_error why = {0};
    int rc = open_builder(*arrow = calloc(1, sizeof **arrow), config, &why);
    if (rc < 0) {
        krc_arrow_free(*arrow);
        *arrow = NULL;
    }
    return krc_return(rc, &why, error);
}

void krc_arrow_report(krc_arrow *a)
{
    krc_error why;
    krc_field_decoder_report(a->decoder);
    krc_drops_report(a->drops);
    if (a->has_checked_paths || a->selection == NULL ||
        (krc_selection_check(a->selection, &why) >= 0 &&
         krc_condition_check_refuse(krc_selection_text_check(a->selection), &why) >= 0))
        return;
    a->has_checked_paths = true;
    krc_application_as_owner(a->config).note(a->config, KRC_KIND_NOT_AS_ASKED, "", why.message);
}

void krc_arrow_free(krc_arrow *a)
{
    if (a == NULL)
        return;
    krc_arrow_report(a);
    krc_rows_close(&a->rows);
    krc_census_clear(a->census);
    while (a->topic_count > 0)
        free(a->topics[--a->topic_count]);
    free(a->topics);
    krc_field_decoder_close(a->decoder);
    krc_store_close(a->store);
    krc_finder_close(&a->finder);
    krc_selection_free(a->selection);
    krc_drops_free(a->drops);
    krc_buffer_free(&a->kept);
    krc_config_free(a->config);
    free(a);
}

/* Keeps the first failure, which all later calls return. */
static int keep_failure(krc_arrow *a, int rc, const krc_error *why, krc_error *error)
{
    if (rc < 0)
        a->failure = *why;
    return krc_return(a->failure.code, &a->failure, error);
}

/* Fails once if the rows that were just added have a hole.  They stay, so the caller may continue. */
static int report_hole(krc_arrow *a, krc_error *error)
{
    int rc = krc_return(a->rows.hole.code, &a->rows.hole, error);
    a->rows.hole.code = KRC_OK;
    return rc;
}

static int add_previewed(krc_arrow *a, enum krc_record_field which, krc_error *error)
{
    const struct krc_writer_schema *usual = krc_census_most_frequent(&a->census[which]);
    struct krc_versions *all = calloc(a->topic_count + 1, sizeof *all);
    int rc = KRC_OK;
    if (all == NULL)
        return krc_fail_nomem(error, sizeof *all);
    for (size_t i = 0; rc >= 0 && i < a->topic_count; i++) {
        rc =
            krc_field_decoder_list_versions(a->decoder, which, a->topics[i], usual, &all[i], error);
        all[i].next = &all[i + 1];
    }
    krc_layout_add(&a->rows.layout, which,
                   &(struct krc_known_schemas){&a->census[which], .versions = all});
    for (size_t i = 0; i < a->topic_count; i++)
        free(all[i].list);
    free(all);
    return rc;
}

static int open_rows(krc_arrow *a, krc_error *error)
{
    KRC_KEY_AND_VALUE (which)
        KRC_TRY(add_previewed(a, which, error));
    return krc_rows_open(&a->rows, error);
}

static int fix_columns(krc_arrow *a, krc_error *error)
{
    krc_error why;
    int rc = KRC_OK;
    if (a->rows.columns == NULL && a->failure.code == KRC_OK)
        rc = open_rows(a, &why);
    return keep_failure(a, rc, &why, error);
}

/* ---- Adding ---------------------------------------------------------------------------------- */

static bool may_be_wanted(const krc_arrow *a, const struct krc_record *record)
{
    return a->selection == NULL || krc_may_be_selected(a->selection, record);
}

static void report_unreadable(krc_arrow *a)
{
    krc_error *hole = &a->rows.hole;
    if (!a->rows.is_strict)
        krc_selection_report_unreadable(a->selection, &a->finder);
    else if (hole->code == KRC_OK)
        (void)krc_error_set_kind(KRC_KIND_NULL_ROWS,
                                 krc_fail(hole, KRC_E_CORRUPT, "%s", a->finder.unreadable), hole);
}

/* Drops the records whose fields the filter rejects. */
static int select_by_fields(krc_arrow *a, const struct krc_topic_partition *place,
                            struct krc_record *records, size_t *count, krc_error *error)
{
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++) {
        krc_finder_move(&a->finder, place, &records[i]);
        KRC_TRY(a->consumer != NULL
                    ? krc_check_texts_of_consumer(a->selection, &a->finder, a->consumer, error)
                    : krc_condition_check_record(krc_selection_text_check(a->selection), &a->finder,
                                                 error));
        int is_selected = krc_select_by_fields(a->selection, &a->finder, error);
        KRC_TRY(is_selected);
        if (krc_selection_mistakes_keys(a->selection))
            return krc_selection_check(a->selection, error);
        if (a->rows.columns != NULL && a->finder.unreadable != NULL)
            report_unreadable(a);
        records[kept] = records[i];
        kept += (size_t)is_selected;
    }
    *count = kept;
    return KRC_OK;
}

static int remember_topic(krc_arrow *a, const char *topic, krc_error *error)
{
    size_t at = 0;
    while (at < a->topic_count && strcmp(a->topics[at], topic) < 0)
        at++;
    if (at < a->topic_count && strcmp(a->topics[at], topic) == 0)
        return KRC_OK;
    KRC_TRY(KRC_GROW(a->topics, a->topic_count, error));
    char *copy = strdup(topic);
    if (copy == NULL)
        return krc_fail_nomem(error, strlen(topic));
    memmove(a->topics + at + 1, a->topics + at, (a->topic_count++ - at) * sizeof *a->topics);
    a->topics[at] = copy;
    return KRC_OK;
}

/* Until the columns are fixed, it only counts the records' schemas. */
static int take_slice(krc_arrow *a, const struct krc_batch_info *info, struct krc_record *records,
                      size_t count, krc_error *error)
{
    struct krc_topic_partition place = {.topic = info->topic, .partition = info->partition};
    if (a->drops != NULL && a->consumer != NULL)
        KRC_TRY(krc_check_drops_of_consumer(a->drops, a->decoder, &place, records, count,
                                            a->consumer, a->config, error));
    if (a->finder.paths != NULL)
        KRC_TRY(select_by_fields(a, &place, records, &count, error));
    struct krc_slice slice = {records, records + count, info->timestamp_type};
    if (a->rows.columns != NULL && a->drops != NULL)
        KRC_TRY(krc_drops_apply(a->drops, &place, records, count, &a->kept, error));
    if (a->rows.columns != NULL)
        return count > 0 ? krc_rows_add(&a->rows, &place, &slice, error) : KRC_OK;
    for (size_t i = 0; i < count; i++)
        KRC_TRY(krc_census_add_record(a->census, a->decoder, &place, &records[i], error));
    return remember_topic(a, info->topic, error);
}

static struct krc_bytes bytes_in(const uint8_t *data, struct krc_span span)
{
    if (span.start < 0)
        return (struct krc_bytes){0};
    return (struct krc_bytes){data + span.start, (size_t)(span.end - span.start)};
}

static int take_spans(krc_arrow *a, const struct krc_batch_info *info, const uint8_t *data,
                      const struct krc_record_spans *spans, krc_error *error)
{
    krc_error why;
    int rc = KRC_OK;
    for (const struct krc_record_spans *s = spans; rc >= 0 && s < spans + info->records;) {
        struct krc_record records[KRC_SLICE_RECORDS];
        size_t n = 0;
        for (; n < KRC_SLICE_RECORDS && s < spans + info->records; s++) {
            records[n] = (struct krc_record){s->offset,
                                             s->timestamp_ms,
                                             info->leader_epoch,
                                             .key = bytes_in(data, s->key),
                                             .value = bytes_in(data, s->value),
                                             .headers = bytes_in(data, s->headers)};
            n += may_be_wanted(a, &records[n]);
        }
        rc = take_slice(a, info, records, n, &why);
    }
    return keep_failure(a, rc, &why, error);
}

bool krc_arrow_needs_preview(const krc_arrow *a)
{
    return a->rows.columns == NULL && krc_field_decoder_has_schemas(a->decoder);
}

int krc_arrow_preview(krc_arrow *a, const struct krc_batch_info *info, const uint8_t *data,
                      const struct krc_record_spans *spans, krc_error *error)
{
    return krc_arrow_needs_preview(a) ? take_spans(a, info, data, spans, error) : KRC_OK;
}

int krc_arrow_add(krc_arrow *a, const struct krc_batch_info *info, const uint8_t *data,
                  const struct krc_record_spans *spans, krc_error *error)
{
    KRC_TRY(fix_columns(a, error));
    KRC_TRY(take_spans(a, info, data, spans, error));
    krc_column_expand(a->rows.columns);
    return report_hole(a, error);
}

static int take_batch(krc_arrow *a, krc_batch *batch, krc_error *error)
{
    struct krc_batch_info info;
    struct krc_record records[KRC_SLICE_RECORDS];
    krc_error why;
    int rc = KRC_OK;
    krc_batch_info(batch, &info);
    for (size_t n = KRC_SLICE_RECORDS; rc >= 0 && n == KRC_SLICE_RECORDS;) {
        for (n = 0; n < KRC_SLICE_RECORDS && krc_next(batch, &records[n]) == 1;)
            n += may_be_wanted(a, &records[n]);
        rc = take_slice(a, &info, records, n, &why);
    }
    if (a->rows.columns != NULL)
        krc_column_expand(a->rows.columns);
    krc_release(batch);
    return keep_failure(a, rc, &why, error);
}

/* In Arrow, a null takes as much room as a value. */
static uint64_t size_in_arrow(const struct krc_column *c, uint64_t slots)
{
    const struct krc_column *member;
    uint64_t size = slots * sizeof(int64_t) + krc_column_bytes(c);
    KRC_EACH_MEMBER (member, c)
        size += size_in_arrow(member, c->type.kind == KRC_TYPE_RECORD ? slots : c->items);
    return size;
}

static bool is_full(const struct krc_column *row)
{
    return size_in_arrow(row, row[1].rows) >= ARRAY_BYTES;
}

static bool is_unapplied(const krc *consumer, const char *property, const void *applied_by)
{
    return applied_by == NULL && *krc_config_text(consumer->config, property) != '\0';
}

/* A builder with a filter may read a consumer that has one, but the application still may not. */
static int poll_for_builder(const krc_arrow *a, krc *consumer, int timeout_ms, krc_batch **batch)
{
    bool has_filter = consumer->has_unapplied_filter;
    consumer->has_unapplied_filter =
        has_filter && (is_unapplied(consumer, "record.filter", a->selection) ||
                       is_unapplied(consumer, "record.drop", a->drops));
    int rc = krc_poll(consumer, timeout_ms, batch);
    consumer->has_unapplied_filter = has_filter;
    return rc;
}

int krc_arrow_fill(krc_arrow *a, krc *consumer, int timeout_ms, krc_error *error)
{
    int64_t end_ms = krc_monotonic_ms() + timeout_ms, left_ms = timeout_ms;
    KRC_TRY(fix_columns(a, error));
    for (; left_ms >= 0 && !is_full(a->rows.columns); left_ms = end_ms - krc_monotonic_ms()) {
        krc_batch *batch;
        int rc = poll_for_builder(a, consumer, (int)left_ms, &batch);
        if (rc <= 0)
            return krc_return(rc, krc_last_error(consumer), error);
        a->consumer = consumer;
        rc = take_batch(a, batch, error);
        a->consumer = NULL;
        KRC_TRY(rc);
        KRC_TRY(report_hole(a, error));
        if (consumer->untaken.count > 0)
            break; /* the caller must get its chance to read that event */
    }
    return is_full(a->rows.columns);
}

/* ---- Taking ---------------------------------------------------------------------------------- */

int krc_arrow_schema(krc_arrow *a, struct ArrowSchema *schema, krc_error *error)
{
    KRC_TRY(fix_columns(a, error));
    return krc_export_schema(a->rows.columns, schema) ? KRC_OK : krc_fail_nomem(error, 1);
}

int krc_arrow_take(krc_arrow *a, struct ArrowArray *array, krc_error *error)
{
    krc_error why;
    KRC_TRY(fix_columns(a, error));
    struct krc_column *row = a->rows.columns;
    int rc = krc_columns_check(row, &why);
    if (rc >= 0 && array != NULL && !krc_export_array(row, array))
        rc = krc_fail(&why, KRC_E_NOMEM, "out of memory for an Arrow array, or it exceeds 2 GiB");
    krc_column_clear(row, 2 * ARRAY_BYTES);
    return keep_failure(a, rc, &why, error);
}
