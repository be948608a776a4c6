/*
 * Builds, prints and parses the summary in which a commit describes the files of earlier commits.
 *
 * In JSON, a span is an array of its numbers.
 */
#include "archive/summary.h"

#include "base/bytes.h"
#include "base/vec.h"

struct krc_file_span krc_span_of(const struct krc_stored_file *file, int64_t commit)
{
    int64_t last = krc_greatest(file->first_offset, file->last_offset);
    bool has_times = file->max_time_ms >= 0;
    struct krc_file_span span = {1,
                                 commit,
                                 file->history,
                                 file->first_offset,
                                 krc_least(last, INT64_MAX - 1) + 1,
                                 .min_time_ms = INT64_MAX};
    if (has_times || file->records != 0) {
        span.min_time_ms = krc_greatest(file->min_time_ms, 0);
        span.max_time_ms = has_times ? file->max_time_ms : INT64_MAX;
    }
    span.lost = file->fate == KRC_FILE_LOST ? krc_greatest(file->records, 0) : 0;
    return span;
}

static void widen_span(struct krc_file_span *span, const struct krc_file_span *by)
{
    span->last_commit = by->last_commit;
    span->from = krc_least(span->from, by->from);
    span->to = krc_greatest(span->to, by->to);
    span->min_time_ms = krc_least(span->min_time_ms, by->min_time_ms);
    span->max_time_ms = krc_greatest(span->max_time_ms, by->max_time_ms);
    span->lost += krc_least(by->lost, INT64_MAX - span->lost);
}

int krc_summary_add(struct krc_summary *s, struct krc_file_span span, krc_error *error)
{
    for (size_t i = s->count; i-- > 0 && s->spans[i].last_commit == span.last_commit;)
        if (s->spans[i].history == span.history) {
            widen_span(&s->spans[i], &span);
            return KRC_OK;
        }
    KRC_TRY(KRC_GROW(s->spans, s->count, error));
    s->spans[s->count++] = span;
    return KRC_OK;
}

void krc_summary_fold(struct krc_summary *s)
{
    for (; s->count > 1; s->count--) {
        struct krc_file_span *last = &s->spans[s->count - 1], *before = last - 1;
        if (before->commits != last->commits || before->history != last->history)
            return;
        widen_span(before, last);
        before->commits *= 2;
    }
}

void krc_summary_print(const struct krc_summary *summary, struct krc_strbuf *json)
{
    krc_build(json, "[");
    for (size_t i = 0; i < summary->count; i++) {
        const struct krc_file_span *s = &summary->spans[i];
        krc_build_comma(json);
        krc_build(json, "[%lld,%lld,%lld,%lld,%lld,%lld,%lld,%lld]", (long long)s->commits,
                  (long long)s->last_commit, (long long)s->history, (long long)s->from,
                  (long long)s->to, (long long)s->min_time_ms, (long long)s->max_time_ms,
                  (long long)s->lost);
    }
    krc_build(json, "]");
}

static bool parse_span(struct krc_file_span *s, const struct krc_json *array)
{
    int64_t *const fields[] = {&s->commits, &s->last_commit, &s->history,     &s->from,
                               &s->to,      &s->min_time_ms, &s->max_time_ms, &s->lost};
    const struct krc_json *item = krc_json_items(array);
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++, item = item->next)
        if ((*fields[i] = krc_json_natural(item, INT64_MAX)) < 0)
            return false;
    return s->last_commit > 0 && s->commits <= s->last_commit && s->history <= INT32_MAX &&
           s->from < s->to;
}

/* A span leads only to earlier commits, so each descent ends. */
int krc_summary_parse(struct krc_summary *s, const struct krc_json *array, int64_t commit,
                      krc_error *error)
{
    for (const struct krc_json *item = krc_json_items(array); item != NULL; item = item->next) {
        struct krc_file_span span;
        if (!parse_span(&span, item) || span.last_commit >= commit)
            return 0;
        KRC_TRY(krc_summary_add(s, span, error));
    }
    return krc_json_is(array, KRC_JSON_ARRAY);
}
