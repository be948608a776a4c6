/*
 * Counts the records that use each schema.  A schema is identified by its address in memory.
 */
#include "output/schema/census.h"

#include "base/vec.h"

int krc_census_add(struct krc_census *c, struct krc_schema_count more, krc_error *error)
{
    if (c->count == 0 || c->seen[c->last].schema.self != more.schema.self) {
        uint64_t key = (uintptr_t)more.schema.self;
        const int64_t *position = krc_index_number(&c->positions, key);
        if (position == NULL) {
            KRC_TRY(KRC_GROW(c->seen, c->count, error));
            KRC_TRY(krc_index_put_number(&c->positions, key, (int64_t)c->count, error));
            c->seen[c->count++] = (struct krc_schema_count){more.schema, 0};
        }
        c->last = position != NULL ? (size_t)*position : c->count - 1;
    }
    c->seen[c->last].records += more.records;
    return KRC_OK;
}

bool krc_census_has(const struct krc_census *c, const struct krc_writer_schema *schema)
{
    return krc_index_number(&c->positions, (uintptr_t)schema->self) != NULL;
}

const struct krc_writer_schema *krc_census_most_frequent(const struct krc_census *c)
{
    size_t most = 0;
    for (size_t i = 1; i < c->count; i++)
        if (c->seen[i].records > c->seen[most].records)
            most = i;
    return c->count > 0 ? &c->seen[most].schema : NULL;
}

int64_t krc_census_records(const struct krc_census *c)
{
    int64_t records = 0;
    for (size_t i = 0; i < c->count; i++)
        records += c->seen[i].records;
    return records;
}

/* The record counts for the first part. */
static int add_parts(struct krc_census *c, struct krc_schema_count one,
                     struct krc_schema_parts *parts, krc_error *error)
{
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < parts->count; i++, one.records = 0) {
        one.schema.self = parts->list[i];
        rc = krc_census_add(c, one, error);
    }
    free(parts->list);
    return rc;
}

int krc_census_add_record(struct krc_census both[2], struct krc_field_decoder *decoder,
                          const struct krc_topic_partition *place, const struct krc_record *record,
                          krc_error *error)
{
    if (both->to == 0)
        both->from = record->offset;
    both->to = record->offset + 1;
    KRC_KEY_AND_VALUE (which) {
        struct krc_schema_count one = {.records = 1};
        struct krc_schema_parts parts;
        int found = krc_field_decoder_find_schema(decoder, which, place, record, &one.schema,
                                                  &parts, error);
        if (found > 0)
            found = one.schema.self != NULL ? krc_census_add(&both[which], one, error)
                                            : add_parts(&both[which], one, &parts, error);
        KRC_TRY(found);
    }
    return KRC_OK;
}

int krc_census_add_all(struct krc_census both[2], const struct krc_census more[2], krc_error *error)
{
    KRC_KEY_AND_VALUE (which)
        for (size_t i = 0; i < more[which].count; i++)
            KRC_TRY(krc_census_add(&both[which], more[which].seen[i], error));
    return KRC_OK;
}

void krc_census_clear(struct krc_census both[2])
{
    KRC_KEY_AND_VALUE (which) {
        free(both[which].seen);
        krc_index_free(&both[which].positions);
        both[which] = (struct krc_census){0};
    }
}
