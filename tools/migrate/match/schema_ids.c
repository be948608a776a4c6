/*
 * Detects that a copier has rewritten schema ids.  It indexes the original records by their content
 * without the ids, and looks up the copy's records in this index.
 */
#include "migrate/match/schema_ids.h"

#include "migrate/match/foreign.h"
#include "base/bytes.h"
#include "base/index.h"

enum { SEVERAL_IDS = -1 };

struct id_search {
    struct krc_migrate_options options; /* that leave the ids out */
    struct krc_index ids;
    struct krc_buffer scratch;
    int64_t earliest_ms;
    int64_t left; /* how many more records of the copy are looked at */
    bool differ;
};

static int64_t ids_of(const struct krc_record *record)
{
    uint64_t key = krc_has_schema_id(record->key) ? krc_be32(record->key.data + 1) : 0;
    uint64_t value = krc_has_schema_id(record->value) ? krc_be32(record->value.data + 1) : 0;
    return (int64_t)((key << 32 | value) & INT64_MAX);
}

static int rest_of(struct id_search *s, const struct krc_record *record, uint64_t *rest,
                   krc_error *error)
{
    struct krc_content content = {0};
    int rc = krc_content_of(record, &s->options, &s->scratch, &content, error);
    *rest = content.low + (s->options.timeless ? 0 : (uint64_t)record->timestamp_ms);
    return rc;
}

static int keep_ids(void *arg, const struct krc_record *record, const krc_batch *batch,
                    krc_error *error)
{
    struct id_search *s = arg;
    uint64_t rest;
    (void)batch;
    KRC_TRY(rest_of(s, record, &rest, error));
    const int64_t *known = krc_index_number(&s->ids, rest);
    s->earliest_ms = krc_least(s->earliest_ms, record->timestamp_ms);
    int64_t ids = known == NULL || *known == ids_of(record) ? ids_of(record) : SEVERAL_IDS;
    return krc_index_put_number(&s->ids, rest, ids, error);
}

static int compare_ids(void *arg, const struct krc_record *record, const krc_batch *batch,
                       krc_error *error)
{
    struct id_search *s = arg;
    uint64_t rest;
    (void)batch;
    KRC_TRY(rest_of(s, record, &rest, error));
    const int64_t *known = krc_index_number(&s->ids, rest);
    s->differ = known != NULL && *known != SEVERAL_IDS && *known != ids_of(record);
    return s->differ || --s->left == 0;
}

int krc_schema_ids_differ(struct krc_migrate_log *from, struct krc_migrate_log *to,
                          const struct krc_migration *found, krc_error *error)
{
    int64_t reach = krc_foreign_reach(from->options), start = 0;
    int64_t at = krc_least(found->committed, from->log.last_stable_offset);
    struct id_search s = {.options = *from->options, .earliest_ms = INT64_MAX, .left = 4 * reach};
    s.options.ignores_schema_ids = true;
    s.options.timeless |= found->ignores_timestamps;
    *from->is_direct = true;
    int rc = krc_migrate_log_stream(from, at - reach, at + krc_least(reach, INT64_MAX - at),
                                    keep_ids, &s, NULL, error);
    if (rc >= 0 && s.ids.count > 0)
        rc = krc_migrate_log_find_time(to, s.options.timeless ? -1 : s.earliest_ms, &start, error);
    if (rc >= 0 && s.ids.count > 0)
        rc = krc_migrate_log_stream(to, start, INT64_MAX, compare_ids, &s, NULL, error);
    krc_index_free(&s.ids);
    krc_buffer_free(&s.scratch);
    /* after another error, the search's result stands */
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED ? rc : s.differ;
}
