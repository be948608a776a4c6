/*
 * Keeps the source's aborted records in a table, by their identities, and looks for them in the copy.
 */
#include "migrate/compare/aborted.h"

#include "base/bytes.h"
#include "migrate/compare/key_table.h"

struct aborted_search {
    struct krc_key_table table; /* an entry gets the offset of an identical committed record */
    int64_t copies;
};

static int keep_aborted(void *arg, const struct krc_reviewed_record *record, krc_error *error)
{
    struct aborted_search *s = arg;
    struct krc_compared_key entry = {.key = krc_digest_identity(&record->digest, KRC_BY_ALL),
                                     .offsets = {-1, -1}};
    return krc_key_table_put(&s->table, &entry, error);
}

static struct krc_compared_key *find_aborted(const struct aborted_search *s,
                                             const struct krc_reviewed_record *record)
{
    return krc_key_table_find(&s->table, krc_digest_identity(&record->digest, KRC_BY_ALL));
}

static int note_committed(void *arg, const struct krc_reviewed_record *record, krc_error *error)
{
    struct krc_compared_key *entry = find_aborted(arg, record);
    (void)error;
    if (entry != NULL)
        entry->offsets[KRC_ORIGINAL] = record->digest.offset;
    return 0;
}

static int count_aborted_copy(void *arg, const struct krc_reviewed_record *record, krc_error *error)
{
    struct aborted_search *s = arg;
    const struct krc_compared_key *entry = find_aborted(s, record);
    (void)error;
    s->copies += entry != NULL && entry->offsets[KRC_ORIGINAL] < 0;
    return 0;
}

static int search_aborted_range(struct krc_review *review, struct aborted_search *s)
{
    struct krc_review_reading readings[] = {{KRC_ORIGINAL, .aborted = keep_aborted, .arg = s},
                                            {KRC_ORIGINAL, note_committed, .arg = s},
                                            {KRC_COPY, count_aborted_copy, .arg = s}};
    for (size_t i = 0; i < sizeof readings / sizeof *readings; i++)
        KRC_TRY(krc_review_read(review, &readings[i]));
    return KRC_OK;
}

int krc_review_aborted(struct krc_review *review)
{
    struct aborted_search s = {krc_key_table_of(review->c->keys_max), 0};
    struct krc_comparison *row = &review->compared->row;
    int rc;
    do
        rc = search_aborted_range(review, &s);
    while (rc >= 0 && krc_key_table_next_range(&s.table));
    krc_key_table_free(&s.table);
    /* The row's kinds of extra records must not add up to more than all of them. */
    row->aborted =
        krc_least(s.copies, row->extra - row->duplicates - row->reordered - row->earlier);
    return rc < 0 ? rc : s.copies > 0;
}
