/*
 * Writes metrics in Prometheus' text format 0.0.4, or as OpenMetrics 1.0.  OpenMetrics describes a
 * counter by its name without "_total", has units, and marks its end.
 */
#include <krc-bindings.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/printable.h"
#include "base/metrics/stats.h"

struct exposition {
    char *text;
    size_t size, len; /* `len` also counts what does not fit */
    bool is_open_metrics;
    char reader[2 * 256]; /* the escaped value of the label "reader", or "" to omit the label */
};

KRC_PRINTF(2, 3)
static void put(struct exposition *out, const char *format, ...)
{
    size_t left = out->len < out->size ? out->size - out->len : 0;
    va_list args;
    va_start(args, format);
    out->len += (size_t)vsnprintf(left > 0 ? out->text + out->len : NULL, left, format, args);
    va_end(args);
}

static void set_reader(struct exposition *out, const char *reader)
{
    char visible[sizeof out->reader / 2], *to = out->reader;
    krc_printable(visible, sizeof visible, reader, strlen(reader));
    for (const char *c = visible; *c != '\0'; c++) {
        if (*c == '"' || *c == '\\')
            *to++ = '\\';
        *to++ = *c;
    }
}

static void put_description(struct exposition *out, const struct krc_metric *metric)
{
    const char *name = metric->name;
    int len = (int)strlen(name);
    if (out->is_open_metrics && metric->is_counter)
        len -= (int)strlen("_total");
    put(out, "# HELP %.*s %s\n", len, name, metric->help);
    put(out, "# TYPE %.*s %s\n", len, name, metric->is_counter ? "counter" : "gauge");
    if (out->is_open_metrics && metric->unit[0] != '\0')
        put(out, "# UNIT %.*s %s\n", len, name, metric->unit);
}

/* Writes a sample.  It avoids %f, whose decimal point depends on the application's locale. */
static void put_sample(struct exposition *out, const struct krc_metric *metric,
                       const krc_stats *row, int64_t value)
{
    bool has_reader = out->reader[0] != '\0';
    put(out, "%s", metric->name);
    if (has_reader)
        put(out, "{reader=\"%s\"%c", out->reader, row->topic != NULL ? ',' : '}');
    if (row->topic != NULL)
        put(out, "%stopic=\"%s\",partition=\"%" PRId32 "\"}", has_reader ? "" : "{", row->topic,
            row->partition);
    if (strcmp(metric->unit, "seconds") == 0)
        put(out, " %" PRId64 ".%03d\n", value / 1000, (int)(value % 1000));
    else
        put(out, " %" PRId64 "\n", value);
}

/*
 * Writes the counts of findings.  Each kind has a sample from the start, so that an alert sees its
 * first increase.
 */
static void put_findings(struct exposition *out, const krc_findings *findings)
{
    const struct krc_metric metric = {.name = "krc_findings_total",
                                      .unit = "",
                                      .is_counter = true,
                                      .help = "Findings by kind; krc help FINDING explains one."};
    const struct krc_finding_kind *kind;
    put_description(out, &metric);
    for (size_t i = 0; (kind = krc_finding_kind_at(i)) != NULL; i++) {
        put(out, "%s{", metric.name);
        if (out->reader[0] != '\0')
            put(out, "reader=\"%s\",", out->reader);
        put(out, "finding=\"%s\",severity=\"%s\"} %" PRId64 "\n", kind->name,
            krc_finding_severity_name(kind->severity), krc_findings_count_of(findings, kind->name));
    }
}

size_t krc_stats_text(const krc_stats *stats, enum krc_stats_format format, const char *reader,
                      char *text, size_t size)
{
    struct exposition out = {
        .text = text, .size = size, .is_open_metrics = format == KRC_STATS_OPENMETRICS};
    struct krc_metric metric;
    if (reader != NULL)
        set_reader(&out, reader);
    for (enum krc_stat stat = 0; krc_stats_metric(stat, &metric); stat++) {
        put_description(&out, &metric);
        for (const krc_stats *row = stats; row != NULL; row = row->next) {
            int64_t value = krc_stats_value(row, stat);
            if (value >= 0)
                put_sample(&out, &metric, row, value);
        }
    }
    if (krc_stats_findings(stats) != NULL)
        put_findings(&out, krc_stats_findings(stats));
    if (out.is_open_metrics)
        put(&out, "# EOF\n");
    return out.len;
}
