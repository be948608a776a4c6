/*
 * Counts and reports the keys and values that a result does not show in full.
 *
 * A run that follows its topics may never come to krc_field_decoder_report.  So the first fault of each
 * kind in a topic is reported at once, and the metrics count all of them.
 */
#include <stdio.h>

#include "base/metrics/stats.h"
#include "output/decode/decoder.h"
#include "output/decode/rules.h"
#include "output/decode/unreadable.h"

enum { EXAMPLES_MAX = 3 };

enum topic_fault { UNDECODABLE, NULL_FIELDS, DROPPED_FIELDS, NO_SCHEMA };

static struct krc_decode_rule *rule_of(struct krc_field_decoder *d, enum krc_record_field which)
{
    return which == KRC_RECORD_KEY ? &d->key : &d->value;
}

/* Without memory, a report is repeated. */
static bool is_first_fault(struct krc_field_decoder *d, enum krc_record_field which,
                           const char *topic, enum topic_fault fault)
{
    int32_t number = 2 * (int32_t)fault + (int32_t)which;
    pthread_mutex_lock(&d->mutex);
    bool is_old = krc_partition_map_find(&d->warned, topic, number) != NULL ||
                  krc_partition_map_add(&d->warned, topic, number, 0, NULL) == 1;
    pthread_mutex_unlock(&d->mutex);
    return !is_old;
}

static void count_in_metric(const struct krc_field_decoder *d,
                            const struct krc_topic_partition *place, enum krc_stat stat,
                            size_t more)
{
    krc_stats_count(d->owner.config->stats, place->topic, place->partition, stat, (int64_t)more);
}

static const char *if_listed(const struct krc_field_decoder *d)
{
    return d->owner.has_column_list ? ", if --columns names them" : "";
}

static void report_null_rows(const struct krc_field_decoder *d, const char *topic, const char *part,
                             const char *name)
{
    char text[360];
    snprintf(text, sizeof text,
             "some rows have null in place of %stheir %s: %s_bytes has the data, and %s_error says "
             "why%s%s",
             part, name, name, name, if_listed(d),
             d->owner.null_advice != NULL ? d->owner.null_advice : "");
    d->owner.note(d->owner.arg, KRC_KIND_NULL_ROWS, topic, text);
}

static void count_undecodable(struct krc_field_decoder *d, enum krc_record_field which,
                              const struct krc_topic_partition *place, int64_t offset,
                              const struct krc_buffer *why, bool has_columns)
{
    struct krc_decode_rule *rule = rule_of(d, which);
    bool is_first = is_first_fault(d, which, place->topic, UNDECODABLE);
    krc_error text;
    count_in_metric(d, place, KRC_STAT_NULL_FIELDS, 1);
    if (++rule->failures > EXAMPLES_MAX && !is_first)
        return;
    (void)krc_fail(&text, KRC_E_CORRUPT, "%s-%d: cannot decode the %s at offset %lld: %.*s",
                   place->topic, (int)place->partition, rule->name, (long long)offset,
                   (int)why->len, (const char *)why->data);
    d->owner.note(d->owner.arg, is_first ? KRC_KIND_NULL_ROWS : KRC_KIND_REMARK, "", text.message);
    if (is_first && has_columns)
        report_null_rows(d, place->topic, "", rule->name);
}

/* Someone may have left the field out of the schema to keep it out of the result. */
static void report_undeclared(const struct krc_field_decoder *d, const struct krc_decode_rule *rule,
                              enum krc_kind kind, const struct krc_topic_partition *place,
                              int64_t offset, const char *path)
{
    const char *advice = kind == KRC_KIND_REMARK
                             ? ""
                             : "; to give it a column, use a schema that declares it (with "
                               "--new-schema, to continue an output)";
    krc_error text;
    if (path == NULL)
        (void)krc_fail(&text, KRC_E_CORRUPT,
                       "the %s at offset %lld of partition %d has a field that gets no column, "
                       "because its schema does not declare it, but %s_bytes keeps it%s%s; --drop "
                       "can keep a declared field out",
                       rule->name, (long long)offset, (int)place->partition, rule->name,
                       d->owner.has_column_list ? " if --columns names that" : "", advice);
    else
        (void)krc_fail(
            &text, KRC_E_CORRUPT,
            "the field %.100s, first at offset %lld of partition %d, gets no column, but "
            "%s_bytes keeps it%s; to keep it out, add --drop '%.100s'%s",
            path, (long long)offset, (int)place->partition, rule->name,
            d->owner.has_column_list ? " if --columns names that" : "", path, advice);
    d->owner.note(d->owner.arg, kind, place->topic, text.message);
}

static void count_dropped(struct krc_field_decoder *d, enum krc_record_field which,
                          const struct krc_topic_partition *place, int64_t offset,
                          const struct krc_decoded_field *field, bool has_columns)
{
    struct krc_decode_rule *rule = rule_of(d, which);
    char text[256];
    rule->dropped++;
    count_in_metric(d, place, KRC_STAT_WRONG_VALUES, 1);
    if (!is_first_fault(d, which, place->topic, DROPPED_FIELDS))
        return;
    if (has_columns) {
        report_undeclared(d, rule, KRC_KIND_FIELDS_DROPPED, place, offset, field->undeclared);
        return;
    }
    snprintf(
        text, sizeof text,
        "the %s at offset %lld of partition %d has fields that are not in its schema, so they "
        "are not decoded: use a schema file that declares them; to continue an output with it, "
        "add --new-schema",
        rule->name, (long long)offset, (int)place->partition);
    d->owner.note(d->owner.arg, KRC_KIND_FIELDS_DROPPED, place->topic, text);
}

void krc_field_decoder_report_to(struct krc_field_decoder *d, enum krc_record_field which,
                                 struct krc_unreadable *unreadable)
{
    if (d != NULL && rule_of(d, which)->unreadable == NULL)
        rule_of(d, which)->unreadable = unreadable;
}

void krc_field_decoder_count_faults(struct krc_field_decoder *d, enum krc_record_field which,
                                    const struct krc_topic_partition *place,
                                    const struct krc_record *record,
                                    const struct krc_decoded_field *field, bool has_columns)
{
    struct krc_decode_rule *rule = rule_of(d, which);
    if (field->is_partial && !field->drops_fields) {
        if (rule->extended++ == 0 && field->undeclared != NULL)
            report_undeclared(d, rule, KRC_KIND_REMARK, place, record->offset, field->undeclared);
    } else if (d->is_quiet || field->is_reported) {
        return;
    } else if (field->drops_fields) {
        count_dropped(d, which, place, record->offset, field, has_columns);
    } else if (rule->unreadable != NULL) {
        krc_unreadable_add(rule->unreadable, which, place, record->offset,
                           (struct krc_bytes){field->text.data, field->text.len});
    } else {
        count_undecodable(d, which, place, record->offset, &field->text, has_columns);
    }
}

void krc_field_decoder_count_null_fields(struct krc_field_decoder *d, enum krc_record_field which,
                                         const struct krc_topic_partition *place,
                                         const struct krc_record *record, size_t fields,
                                         const char *why)
{
    struct krc_decode_rule *rule = rule_of(d, which);
    krc_error text;
    if (d->is_quiet)
        return;
    if (++rule->null_fields <= EXAMPLES_MAX) {
        (void)krc_fail(&text, KRC_E_CORRUPT, "%s-%d: a field is null at offset %lld: %s",
                       place->topic, (int)place->partition, (long long)record->offset, why);
        d->owner.note(d->owner.arg, KRC_KIND_REMARK, "", text.message);
    }
    count_in_metric(d, place, KRC_STAT_NULL_FIELDS, fields);
    if (is_first_fault(d, which, place->topic, NULL_FIELDS))
        report_null_rows(d, place->topic, "a field of ", rule->name);
}

void krc_field_decoder_note_unschemed(struct krc_field_decoder *d, enum krc_record_field which,
                                      const struct krc_topic_partition *place)
{
    char text[300];
    if (!is_first_fault(d, which, place->topic, NO_SCHEMA))
        return;
    snprintf(text, sizeof text,
             "some %ss have no schema, so krc reads them by the types of the columns, and cannot "
             "notice a new field, scale or unit; if Kafka Connect writes them, set its converter's "
             "schemas.enable to true",
             rule_of(d, which)->name);
    d->owner.note(d->owner.arg, KRC_KIND_NO_SCHEMAS, place->topic, text);
}

/* ---- Totals ---------------------------------------------------------------------------------- */

static void report_total(const struct krc_field_decoder *d, enum krc_kind kind,
                         _Atomic(long long) *keys, _Atomic(long long) *values, const char *what)
{
    long long count = atomic_exchange(keys, 0) + atomic_exchange(values, 0);
    char text[128];
    snprintf(text, sizeof text, "%lld keys or values have fields that %s", count, what);
    if (count > 0)
        d->owner.note(d->owner.arg, kind, "", text);
}

void krc_field_decoder_report(struct krc_field_decoder *d)
{
    char text[128];
    if (d == NULL)
        return;
    report_total(d, KRC_KIND_REMARK, &d->key.null_fields, &d->value.null_fields,
                 "could not be decoded; those are null");
    report_total(d, KRC_KIND_REMARK, &d->key.extended, &d->value.extended,
                 "their schema lacks; the rows also contain their bytes");
    report_total(d, KRC_KIND_FIELDS_DROPPED, &d->key.dropped, &d->value.dropped,
                 "their schema does not declare");
    long long keys = atomic_exchange(&d->key.failures, 0);
    long long values = atomic_exchange(&d->value.failures, 0);
    if (keys + values == 0)
        return;
    snprintf(text, sizeof text, "%lld key%s and %lld value%s could not be decoded, and stay bytes",
             keys, keys == 1 ? "" : "s", values, values == 1 ? "" : "s");
    d->owner.note(d->owner.arg, KRC_KIND_NULL_ROWS, "", text);
}
