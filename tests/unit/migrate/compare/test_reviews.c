/*
 * The rules for retention and for keys, each at its boundary.  The logs are texts, and a case gives
 * those counts of the comparison that its rule uses.  test_cleanup.c has whole comparisons.
 */
#include <ctype.h>

#include "base/clock.h"
#include "migrate/compare/counts.h"
#include "migrate/compare/key_table.h"
#include "migrate/compare/keys.h"
#include "migrate/compare/retention.h"
#include "tests/support/fake.h"

enum { NOW_MS = 5000, RETENTION_MS = 1000, MANY = 65535 };
enum { NEITHER, DELETE, COMPACT, MIXED };

/*
 * In a log, "a1" is key a with value 1, "a0" its tombstone, and "_1" has no key.  A capital letter
 * makes the record old.  "." is a missing offset, "#" a marker, and the log starts at "|".  A batch
 * takes 100 bytes, and a marker 1.  If the source has the key z, the keys from x on are a second range.
 * "*" is MANY different records, and "+" joins two records in a batch.
 */
static const struct review_case {
    int policy;
    const char *source, *copy;
    const char *result; /* the expired, overdue and compacted records, or a part of the reason */
    const char *reads;  /* how many records each reading visits; NULL: any */
    const char *later_source; /* from the reading `changes_at` on */
    int changes_at;
    const char *failing;
    int bytes; /* retention.bytes; 0: none, unless `keeps_nothing` */
    bool keeps_nothing, is_archive, is_inferred;
    int before_start, missing, not_copied, changed, extra, earlier, duplicates, reordered;
    int leading; /* of the missing records */
} *given;

static int readings, warnings;

FAKE_VALUE(int64_t, krc_now_ms, NOW_MS)

FAKE(bool, krc_admin_has_cluster, const krc_admin *admin)
{
    return !given->is_archive;
}

FAKE_VARIADIC(void, krc_admin_report, const krc_config *config, enum krc_found kind,
              struct krc_spot spot, const char *format)
{
    warnings++;
}

FAKE(struct krc_key_table, krc_key_table_of, size_t capacity_max)
{
    return (struct krc_key_table){.capacity_max = 16,
                                  .last = UINT64_MAX >> (strpbrk(given->source, "zZ") != NULL)};
}

static struct krc_reviewed_record record_of(const char *word, int64_t offset, int64_t position)
{
    uint64_t key = *word == '_' ? 0 : (uint64_t)tolower(*word) - 'a' + 1;
    return (struct krc_reviewed_record){
        {tolower(*word) >= 'x' ? ~key : key, (uint64_t)word[1] - '0', .offset = offset},
        isupper(*word) ? 0 : NOW_MS,
        position};
}

static int visit(const struct krc_review_reading *r, struct krc_reviewed_record record)
{
    return r->committed != NULL ? r->committed(r->arg, &record, NULL) : 0;
}

/* Returns the last result of the visitor. */
static int read_log(const char *text, struct krc_review_reading *r, struct krc_reviewed_log *log)
{
    int rc = 0;
    for (int64_t offset = 0; *text != '\0' && rc == 0; text++)
        if (*text == '|') {
            *log = (struct krc_reviewed_log){.start = offset};
        } else if (*text == '.') {
            log->has_gaps = log->ends_with_gap = true;
            offset++;
        } else if (*text == '#') {
            r->bytes++;
            offset++;
        } else if (*text == '*') {
            for (int i = 0; i < MANY && rc == 0; i++, offset++, log->records++)
                rc = visit(r, (struct krc_reviewed_record){.digest = {.time = (uint64_t)offset}});
        } else if (isalpha(*text) || *text == '_') {
            rc = visit(r, record_of(text, offset++, r->bytes));
            r->bytes += text[2] == '+' ? 0 : 100;
            log->records++;
            log->ends_with_gap = false;
        }
    return rc;
}

FAKE(int, krc_review_read, struct krc_review *review, struct krc_review_reading *r)
{
    bool has_changed = readings++ >= given->changes_at && given->later_source != NULL;
    const char *source = has_changed ? given->later_source : given->source;
    struct krc_reviewed_log log = {0};
    if (read_log(r->side == KRC_COPY ? given->copy : source, r, &log) == 0) {
        review->changes += log.records != review->logs[r->side].records;
        review->logs[r->side] = log;
    }
    return step(NULL, "%s %d", r->side == KRC_COPY ? "copy" : "source", (int)log.records);
}

static void check_result(int rc, const struct krc_comparison *row)
{
    char text[400] = "failed";
    if (rc >= 0 && row->not_excused != NULL)
        snprintf(text, sizeof text, "%s, %d keys", row->not_excused, (int)row->different_keys);
    else if (rc >= 0)
        snprintf(text, sizeof text, "%s %d %d %d",
                 warnings > 0     ? "warned"
                 : row->is_behind ? "behind"
                                  : "sound",
                 (int)row->expired, (int)row->overdue, (int)row->compacted);
    ck_assert_msg(strstr(text, given->result) != NULL, "\"%s\" and \"%s\": %s", given->source,
                  given->copy, text);
    ck_assert(row->not_excused == NULL || warnings + row->overdue + row->compacted == 0);
    ck_assert(given->policy & COMPACT || !row->is_behind || row->not_copied > 0);
    if (given->reads != NULL)
        ck_assert_str_eq(steps, given->reads);
}

static void check_case(const struct review_case *g)
{
    static krc_admin admin;
    krc_comparison_list list = {0};
    struct krc_comparing c = {{&admin}, .result = &list};
    struct krc_compared compared = {{.before_start = g->before_start,
                                     .missing = g->missing,
                                     .not_copied = g->not_copied,
                                     .changed = g->changed,
                                     .extra = g->extra + g->earlier + g->duplicates + g->reordered,
                                     .earlier = g->earlier,
                                     .duplicates = g->duplicates,
                                     .reordered = g->reordered},
                                    .last_before_start = g->before_start - 1,
                                    .missing_inside = g->missing - g->leading};
    struct krc_cleanup_policy policy = {
        "t",
        g->is_inferred ? KRC_SETTINGS_INFERRED : KRC_SETTINGS_OF_SOURCE,
        {true, g->policy & DELETE, g->policy & COMPACT, RETENTION_MS,
         g->bytes > 0 || g->keeps_nothing ? g->bytes : -1, -1}};
    struct krc_review review = {&c, &compared, .policy = &policy};
    given = g;
    steps[0] = '\0';
    readings = warnings = 0;
    fail_at(g->failing, KRC_E_IO);
    read_log(g->source, &(struct krc_review_reading){0}, &review.logs[KRC_ORIGINAL]);
    read_log(g->copy, &(struct krc_review_reading){0}, &review.logs[KRC_COPY]);
    check_result(g->policy & COMPACT ? krc_review_keys(&review) : krc_review_retention(&review),
                 &compared.row);
    krc_arena_free(&list.texts);
}

#define CASE(policy, source, copy, ...)                                                      \
    do {                                                                                     \
        static const struct review_case one = {policy, source, copy, .result = __VA_ARGS__}; \
        check_case(&one);                                                                    \
    } while (0)

/* ---- Retention ------------------------------------------------------------------------------- */

START_TEST(the_copy_may_lack_only_overdue_records)
{
    CASE(DELETE, "A1 B1 c1 d1", ". . | c1 d1", "sound 0 2 0", "source 3", .before_start = 2,
         .bytes = 900);
    CASE(DELETE, "a1 B1 c1", "c1", "must still keep offset 0", .before_start = 2);
    CASE(DELETE, "A1 b1 c1", "c1", "must still keep offset 1", .before_start = 2);
    CASE(DELETE, "A1 b1", "b1", "retention is unknown", .before_start = 1, .is_inferred = true);
    CASE(NEITHER, "A1 b1", "b1", "has no \"delete\"", .before_start = 1);
    CASE(DELETE, "a1 b1 c1 d1 e1", "b1 c1 d1 e1", "sound 0 1 0", "source 4", .before_start = 1,
         .bytes = 200);
    CASE(DELETE, "a1 b1", "b1", "sound 0 1 0", "source 2", .before_start = 1, .bytes = 100);
    CASE(DELETE, "a1+b1 c1", "b1 c1", "sound 0 1 0", .before_start = 1, .bytes = 200);
    CASE(DELETE, "a1", ". |", "sound 0 1 0", .before_start = 1, .keeps_nothing = true);
    CASE(DELETE, "a1", ". |", "must still keep", .before_start = 1, .bytes = 1);
    CASE(DELETE, "a1 b1", "b1 ###########", "sound 0 1 0", .before_start = 1, .bytes = 111);
    CASE(DELETE, "a1 b1", "b1 ##########", "must still keep", .before_start = 1, .bytes = 111);
    CASE(DELETE, "a1 b1", "b1 ############", "must still keep", .before_start = 1, .bytes = 112);
}
END_TEST

START_TEST(the_copys_prefix_must_fit_below_the_sources_start)
{
    CASE(DELETE, ". | b1", "a1 b1", "sound 1 0 0", "", .earlier = 1);
    CASE(NEITHER, ". | b1", "a1 b1", "has no \"delete\"", .earlier = 1);
    CASE(NEITHER, "a1 b1", "a1", "behind 0 0 0", "", .not_copied = 1);
    CASE(DELETE, ". | c1", "a1 a1 a1 c1", "sound 3 0 0", .earlier = 3);
    CASE(DELETE, ". . | c1", "a1 a1 b1 c1", "sound 3 0 0", "copy 2", .earlier = 3);
    CASE(DELETE, ". | c1 c1", "a1 b1 c1 c1", "deleted at most 1", "copy 2", .earlier = 2);
    CASE(DELETE, ". | c1", "a1 a1 c1", "failed", .earlier = 2, .failing = "copy");
}
END_TEST

START_TEST(identical_records_are_aligned_from_the_end)
{
    CASE(DELETE, ". | a1 a1 b1", "a1 a1 a1 b1", "sound 1 0 0", .duplicates = 1);
    CASE(DELETE, ". | a1 a1 b1", "a1 a1 a1 a1 b1", "deleted at most 1", .duplicates = 2);
    CASE(DELETE, ". | a1 b1", "a1 a1 b1", "has duplicates", .duplicates = 1);
    CASE(DELETE, "A1 A1", ". | A1", "sound 0 1 0", .not_copied = 1);
    CASE(DELETE, "a1 a1", ". | a1", "must still keep offset 0", .not_copied = 1);
    CASE(DELETE, "A1 A1", "A1", "behind 0 0 0", .not_copied = 1);
    CASE(DELETE, "A1 B1 C1", ". | A1 C1", "only the first records", .missing = 1);
    CASE(DELETE, "A1 B1", ". | B1", "sound 0 1 0", .missing = 1);
    CASE(DELETE, ". | a1", ". | a2", "only the first records", "", .changed = 1);
    CASE(DELETE, "a1", "a1 b1", "only the first records", .extra = 1);
    CASE(DELETE, "A1 B1", ". . |", "behind", .not_copied = 2, .later_source = ". | B1");
}
END_TEST

START_TEST(the_search_for_repeats_has_bounded_memory)
{
    CASE(DELETE, ". * | c1", "a1 * a1 c1", "sound", .earlier = MANY + 2);
    CASE(DELETE, ". . * * | c1", "a1 b1 * * a1 c1", "deleted at most", .earlier = 2 * MANY + 3);
    CASE(DELETE, ". | a1 * a1", "a1 a1 * a1", "has duplicates", "source 65536", .duplicates = 1);
}
END_TEST

/* ---- Keys ------------------------------------------------------------------------------------ */

START_TEST(a_key_ends_alike_or_has_no_value)
{
    CASE(COMPACT, "", "", "sound 0 0 0", "source 0; copy 0");
    CASE(COMPACT, "a0 b1", ". b1", "sound 0 0 1", .before_start = 1);
    CASE(COMPACT, ". . b1", "a1 a0 b1", "sound 0 0 2", .earlier = 2);
    CASE(COMPACT, "a2 b1", "a1 b1", "ends with another record in the target, at offset 0, 1 keys");
    CASE(COMPACT, "a0 b1", "a1 b1", "ends with another");
    CASE(COMPACT, "a1", "a1 a0", "ends with another");
    CASE(COMPACT, "A1 b1", ". b1", "missing the record at offset 0", .before_start = 1);
    CASE(COMPACT, ". | b1", "A1 b1", "none in the source, 1 keys");
    CASE(COMPACT, "a1 b1", "b1 a1", "offset 1 is out of order");
    CASE(COMPACT, "a0 b1", "b1 a0", "sound");
    CASE(MIXED, "A1 b1 C0", ". b1 C0", "sound 0 1 0");
}
END_TEST

START_TEST(only_the_first_records_without_keys_may_be_discarded)
{
    CASE(COMPACT, "a1 _1 _2", "a1 . _2", "sound");
    CASE(COMPACT, ". _2", "_1 _2", "sound");
    CASE(COMPACT, "_0 _2", "_2", "missing the record at offset 0");
    CASE(COMPACT, "_2", "_0 _2", "none in the source");
    CASE(COMPACT, "_1 _2 a1", "_1 . a1", "missing the record at offset 1");
}
END_TEST

START_TEST(a_copy_without_the_last_record_is_behind)
{
    CASE(COMPACT, "a1", "", "behind 0 0 0", .not_copied = 1);
    CASE(COMPACT, "a1 b1", "a1 .", "behind");
    CASE(COMPACT, "a1 b0", "a1", "behind");
    CASE(COMPACT, "a1 b0", "a1 .", "sound 0 0 1", .not_copied = 1);
    CASE(COMPACT, "a1 _1", "a1 .", "sound");
    CASE(COMPACT, "a1 a1", "a1", "behind", .not_copied = 1);
    CASE(COMPACT, "a1 a1", ". | a1", "sound", .not_copied = 1);
    CASE(COMPACT, ". a1 a1", "a2 a1", "sound", .not_copied = 1, .extra = 1);
    CASE(COMPACT, "a1 b1 c1", "b1 a1", "behind");
    CASE(COMPACT, "a1 b1 c1", "b1", "missing the record at offset 0");
    CASE(COMPACT, "a1 b1", "a1 a2", "ends with another");
}
END_TEST

START_TEST(keys_may_expire_only_before_the_first_common_record)
{
    CASE(MIXED, "A1 A2 b1", ". . | b1", "sound 0 2 0", .before_start = 2);
    CASE(MIXED, "a1 b1", ". | b1", "must still keep offset 0");
    CASE(MIXED, "A1 B1 C1", "A1 . C1", "missing the record at offset 1");
    CASE(MIXED, "A1", ". |", "sound 0 1 0");
    CASE(MIXED, "A1 b0", ". |", "must still keep offset 1");
    CASE(MIXED, "b0", ". | .", "sound");
    CASE(COMPACT, ".", ". |", "sound");
    CASE(MIXED, ". | b1", "A1 A2 b1", "sound 2 0 0", .earlier = 2);
    CASE(MIXED, "c1", "A1 B1 c1", "none in the source, 2 keys");
    CASE(MIXED, ". | c1", "A1 B1 c1", "offset 1 in the target has a value");
    CASE(MIXED, ". | a1 . a2", "a1 B1 a2", "none in the source");
}
END_TEST

START_TEST(a_young_key_of_the_copy_may_have_lost_its_tombstone)
{
    CASE(MIXED, ". | b1", "a1 b1", "sound");
    CASE(MIXED, ". | . b1", "A1 . b1", "sound");
    CASE(MIXED, ". | . b1", "a1 . b1", "warned");
    CASE(MIXED, ". | . b1 . c1", ". a1 b1 c1", "none in the source");
    CASE(MIXED, ". | . . b1", ". a1 b1", "warned");
    CASE(MIXED, ". | . b1 c1", "a1 b1 c2 c1 c2", "ends with another");
}
END_TEST

START_TEST(a_later_range_may_refute_a_prefix)
{
    CASE(MIXED, "A1 z1", ". | z1", "sound");
    CASE(MIXED, "Z1 A1 b1", "Z1 . b1", "offset 1, which no later one replaces, 1 keys");
    CASE(MIXED, "A1 Z1 b1", "A1 . b1", "missing the record at offset 1");
    CASE(MIXED, ". | c0 z1 b1", "z1 A1 b1", "none in the source");
    CASE(MIXED, "A1 Z1 b1", "A1 Z1 b1", "sound", .later_source = ". . | b1", .changes_at = 2);
}
END_TEST

START_TEST(records_may_seem_changed_only_next_to_gaps)
{
    CASE(COMPACT, "a1 a3", "a2 a3", "does not change", .changed = 1);
    CASE(COMPACT, "a1 . a3", "a2 a3", "sound 0 0 2", .changed = 1);
    CASE(COMPACT, "a1 a3", ". a2 a3", "sound 0 0 2", .changed = 1);
    CASE(COMPACT, "a1 a3", "a2 a2 a3", "sound 0 0 3", .changed = 1, .extra = 1);
    CASE(COMPACT, ". a1", "a2", "does not change", .changed = 1);
    CASE(COMPACT, ". a1 a3", "a2", "behind", .changed = 1, .not_copied = 1);
}
END_TEST

START_TEST(a_copy_without_gaps_has_all_records_of_a_cluster)
{
    enum { COPIES = KRC_LONE_COPIES_MAX, RANGES = KRC_LONE_RANGES_MAX };
    CASE(COMPACT, "a1 a2", "a2", "no gaps", .before_start = 1);
    CASE(COMPACT, "a1 a2", "a2", "sound", .before_start = 1, .is_archive = true);
    CASE(COMPACT, "a1 a2 b1", "a2", "behind", .before_start = 1);
    CASE(COMPACT, "a1 a2", ". | a2", "sound", .before_start = 1);
    CASE(MIXED, "a1 a2", "a2", "must still keep", .before_start = 1);
    CASE(MIXED, "A1 a2", "a2", "sound", .before_start = 1);
    CASE(MIXED, "A1", ". |", "sound", .missing = 1);
    CASE(MIXED, "a1", "a1", "no gaps", .missing = 1);
    CASE(MIXED, "a1", "a1", "no gaps", .missing = 1, .extra = 1);
    CASE(MIXED, "a1", ". | a1", "sound", .missing = 1, .leading = 1, .extra = 1);
    CASE(MIXED, "a1", ". | a1", "sound", .missing = 2, .changed = 1, .extra = 1);
    CASE(MIXED, "a1", ". | a1", "no gaps", .missing = 2, .changed = 1);
    CASE(COMPACT, "a1", "a1", "sound", .missing = 1, .reordered = 1);
    CASE(COMPACT, "a1", "a1", "no gaps", .missing = 1, .extra = COPIES);
    CASE(COMPACT, "a1", "a1", "sound", .missing = 1, .extra = COPIES + 1);
    CASE(COMPACT, "a1", "a1", "sound", .missing = 1, .extra = 1, .not_copied = RANGES - 1);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("compare: reviews", NULL, NULL);
    tcase_add_test(tc, the_copy_may_lack_only_overdue_records);
    tcase_add_test(tc, the_copys_prefix_must_fit_below_the_sources_start);
    tcase_add_test(tc, identical_records_are_aligned_from_the_end);
    tcase_add_test(tc, the_search_for_repeats_has_bounded_memory);
    tcase_add_test(tc, a_key_ends_alike_or_has_no_value);
    tcase_add_test(tc, only_the_first_records_without_keys_may_be_discarded);
    tcase_add_test(tc, a_copy_without_the_last_record_is_behind);
    tcase_add_test(tc, keys_may_expire_only_before_the_first_common_record);
    tcase_add_test(tc, a_young_key_of_the_copy_may_have_lost_its_tombstone);
    tcase_add_test(tc, a_later_range_may_refute_a_prefix);
    tcase_add_test(tc, records_may_seem_changed_only_next_to_gaps);
    tcase_add_test(tc, a_copy_without_gaps_has_all_records_of_a_cluster);
    return end_tests("compare: reviews", tc);
}
