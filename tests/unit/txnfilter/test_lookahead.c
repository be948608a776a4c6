/*
 * The fates of transactions in a log, and its last stable offset.  A fake scanner shows the log.
 */
#include "kafka/logdir/snapshot.h"
#include "tests/support/fake.h"
#include "tests/support/no_memory.h"
#include "txnfilter/lookahead.h"

enum {
    OPEN = KRC_TXN_UNDECIDED,
    COMMITTED = KRC_TXN_COMMITTED,
    ABORTED = KRC_TXN_ABORTED,
    UNKNOWN = KRC_TXN_UNKNOWN,
    NONE = 99, /* stands for a stable offset of INT64_MAX */
};

/*
 * The log has a word for each offset.  A word is a letter, and a producer's digit or a hyphen:
 *
 *   d  transactional data       o  a control batch of another type    _  a lost offset
 *   p  plain data               k  a marker whose key is corrupt      ~  a compacted offset
 *   m  a message of magic 1     l  a control batch that is too large  !  damage, perhaps a marker
 *   c  a commit marker          E  an I/O error                       #  damage, but no marker
 *   a  an abort marker
 */
static const char *words;
static struct krc_segment segments[2];
static struct krc_log the_log;
static struct krc_lookahead ahead;
static int headers_read;
static krc_error error;

static struct {
    int64_t offset; /* -1: there is no snapshot */
    int count;
    int64_t starts[3]; /* of the open transactions of producers 1, 2, ... */
} snapshot;

struct krc_scanner {
    int64_t at;
};

static char kind_at(int64_t offset)
{
    size_t at = 3 * (size_t)(offset - segments[0].base_offset);
    return at < strlen(words) ? words[at] : '\0';
}

static int64_t producer_at(int64_t offset)
{
    char digit = words[3 * (offset - segments[0].base_offset) + 1];
    return digit == '-' ? -1 : digit - '0';
}

FAKE(int, krc_scanner_open, struct krc_scanner **scanner, const struct krc_log *log, krc_error *why)
{
    if (fails("open"))
        return failing_code;
    *scanner = __real_malloc(sizeof **scanner);
    return KRC_OK;
}

FAKE(void, krc_scanner_close, struct krc_scanner *scanner)
{
    free(scanner);
}

FAKE(int, krc_scanner_seek, struct krc_scanner *scanner, int64_t offset, krc_error *why)
{
    scanner->at = offset > segments[0].base_offset ? offset : segments[0].base_offset;
    return fails("seek") ? failing_code : KRC_OK;
}

FAKE(int, krc_scanner_next, struct krc_scanner *scanner, struct krc_log_batch *batch,
     krc_error *why)
{
    static uint8_t kind;
    while ((kind = (uint8_t)kind_at(scanner->at)) == '_' || kind == '~')
        scanner->at++;
    if (kind == '\0')
        return 0;
    /* After a failure, the batch has no meaning.  This one is corrupt for a caller that uses it. */
    *batch = (struct krc_log_batch){.header.control = true};
    if (strchr("E!#", kind) != NULL)
        return kind == 'E' ? KRC_E_IO : KRC_E_CORRUPT;
    batch->header = (struct krc_batch_header){.base_offset = scanner->at,
                                              .last_offset = scanner->at,
                                              .magic = kind == 'm' ? 1 : 2,
                                              .producer_id = producer_at(scanner->at),
                                              .transactional = strchr("pm", kind) == NULL,
                                              .control = strchr("dpm", kind) == NULL};
    batch->bytes = strchr("dl", kind) == NULL ? &kind : NULL;
    scanner->at++;
    headers_read++;
    return 1;
}

FAKE(int, krc_scanner_resync, struct krc_scanner *scanner, struct krc_damage *damage,
     krc_error *why)
{
    int64_t at = scanner->at++;
    *damage = (struct krc_damage){
        .from = at, .to = at + 1, .skip_to = at + 1, .maybe_marker = kind_at(at) == '!'};
    return fails("resync") ? failing_code : KRC_OK;
}

FAKE(int, krc_batch_control_type, const uint8_t *bytes, const struct krc_batch_header *header,
     int *type, krc_error *why)
{
    *type = *bytes == 'o' ? 2 : *bytes != 'a';
    if (fails("type"))
        return failing_code;
    return *bytes == 'k' ? KRC_E_CORRUPT : KRC_OK;
}

FAKE(void, krc_log_batch_locate_error, const struct krc_log *log, const struct krc_log_batch *batch,
     krc_error *why)
{
    step(NULL, "locate %d", (int)batch->header.base_offset);
}

FAKE(int, krc_log_explains_gap, struct krc_log *log, int64_t from, int64_t to, krc_error *why)
{
    ck_assert(from >= 0 && from < to);
    return fails("explain") ? failing_code : kind_at(from) == '~';
}

FAKE(int, krc_snapshot_newest, struct krc_snapshot *newest, const struct krc_log *log,
     krc_error *why)
{
    memset(newest, 1, sizeof *newest);
    if (fails("snapshot"))
        return failing_code;
    if (snapshot.offset < 0)
        return 0;
    *newest = (struct krc_snapshot){.offset = snapshot.offset, .count = snapshot.count};
    return 1;
}

FAKE(struct krc_producer_state, krc_snapshot_producer, const uint8_t *file, int32_t i)
{
    ck_assert_int_lt(i, snapshot.count);
    return (struct krc_producer_state){.producer_id = i + 1,
                                       .transaction_start = snapshot.starts[i]};
}

static void setup(void)
{
    ahead = (struct krc_lookahead){0};
    snapshot.offset = -1;
    snapshot.count = 0;
}

static void teardown(void)
{
    krc_lookahead_free(&ahead);
}

/* Begins to read a log with one segment. */
static void use_log(int64_t base_offset, const char *text, bool skip_corrupt)
{
    words = text;
    segments[0].base_offset = base_offset;
    the_log =
        (struct krc_log){.segments = segments, .segment_count = 1, .log_start_offset = base_offset};
    krc_lookahead_free(&ahead);
    krc_lookahead_init(&ahead, &the_log, skip_corrupt);
    headers_read = 0;
}

static void use_snapshot(int64_t offset, int count, const int64_t *starts)
{
    snapshot.offset = offset;
    snapshot.count = count;
    memcpy(snapshot.starts, starts, (size_t)count * sizeof *starts);
}

static int fate(int64_t offset)
{
    struct krc_batch_header header = {.base_offset = offset, .producer_id = producer_at(offset)};
    return krc_lookahead_fate(&ahead, &header, &error);
}

/* Returns the stable offset for a reader that begins at `offset`, NONE, or an error. */
static int64_t begin_at(int64_t offset)
{
    int64_t stable;
    KRC_TRY(krc_lookahead_begin(&ahead, offset, false, &stable, &error));
    return stable == INT64_MAX ? NONE : stable;
}

static int64_t last_stable(int64_t log_end, int64_t checkpointed_end)
{
    int64_t stable;
    KRC_TRY(krc_last_stable_offset(&the_log, log_end, checkpointed_end, true, &stable, &error));
    return stable;
}

/* ---- Fates ---- */

START_TEST(the_fate_of_a_first_batch)
{
    static const struct {
        const char *log;
        int strict, skipping; /* the result without and with skip_corrupt */
    } cases[] = {
        {"d1 c1", COMMITTED, COMMITTED},
        {"d1 a1 c1", ABORTED, ABORTED},
        {"d0 a0", ABORTED, ABORTED},
        {"d1 d1 p1 c2", OPEN, OPEN},
        {"d1 o1 c1", COMMITTED, COMMITTED},
        {"d1 k- l- a1", ABORTED, ABORTED}, /* without a producer, these are no markers */
        {"d1 ~- c1", COMMITTED, COMMITTED},
        {"d1 _- c1", UNKNOWN, UNKNOWN},
        {"_1 c1", UNKNOWN, UNKNOWN},
        {"d1 _- m- c1", COMMITTED, COMMITTED}, /* a wrapper has only its last offset */
        {"d1 c1 !-", COMMITTED, COMMITTED},
        {"d1 !- c1", KRC_E_CORRUPT, UNKNOWN},
        {"d1 #- c1", KRC_E_CORRUPT, COMMITTED},
        {"d1 k2 c1", KRC_E_CORRUPT, UNKNOWN},
        {"d1 l2 c1", KRC_E_CORRUPT, UNKNOWN},
        {"d1 E- c1", KRC_E_IO, KRC_E_IO},
    };
    for (int i = 0; i < COUNT(cases); i++) {
        use_log(0, cases[i].log, false);
        ck_assert_msg(fate(0) == cases[i].strict, "%s", cases[i].log);
        use_log(0, cases[i].log, true);
        ck_assert_msg(fate(0) == cases[i].skipping, "%s, skipping", cases[i].log);
    }
}
END_TEST

START_TEST(each_header_is_read_once_and_only_markers_ahead_are_kept)
{
    use_log(0, "d1 d2 a2 c1 d1 a1 p- p-", false);
    ck_assert_int_eq(fate(0), COMMITTED);
    ck_assert_int_eq(fate(1), ABORTED);
    ck_assert_int_eq(fate(4), ABORTED);
    ck_assert_int_eq(headers_read, 6);
    ck_assert_int_eq(krc_markers_offset(&ahead.markers, 2, 1), -1);
    use_log(0, "d1 d2 p-", false);
    ck_assert(fate(0) == OPEN && fate(1) == OPEN && headers_read == 3);
}
END_TEST

START_TEST(damage_does_not_affect_later_transactions)
{
    static const char *const logs[] = {"d1 _- d2 c2", "d1 !- d2 c2", "d1 k3 d2 c2"};
    for (int i = 0; i < COUNT(logs); i++) {
        use_log(0, logs[i], true);
        ck_assert_int_eq(fate(0), UNKNOWN);
        ck_assert_int_eq(fate(2), COMMITTED);
    }
}
END_TEST

START_TEST(a_reader_may_begin_anywhere)
{
    use_log(0, "_- d1 c1 d1 a1", false);
    RETURNS(fate(3), ABORTED, "");
    ck_assert_uint_eq(ahead.markers.gap_count, 0);
}
END_TEST

START_TEST(the_end_of_the_log_may_be_missing)
{
    use_log(0, "d1 p-", false);
    ahead.checkpointed_end = 2 + _i;
    ck_assert_int_eq(fate(0), _i ? UNKNOWN : OPEN);
    use_log(0, "d1 p-", false);
    segments[the_log.segment_count++].base_offset = 2 + _i; /* an empty last segment */
    ck_assert_int_eq(fate(0), _i ? UNKNOWN : OPEN);
}
END_TEST

START_TEST(a_scanner_may_find_no_batch_at_all)
{
    use_log(0, "_1 _1", false);
    ahead.checkpointed_end = 2;
    ck_assert_int_eq(fate(_i), _i == 0 ? UNKNOWN : OPEN); /* only offset 0 is known to be due */
}
END_TEST

START_TEST(a_corrupt_marker_is_located)
{
    use_log(0, "d1 c2 k1", false);
    RETURNS(fate(0), KRC_E_CORRUPT, "locate 2");
}
END_TEST

START_TEST(a_second_attempt_misses_no_marker)
{
    static const char *const failing[] = {"open", "seek", "explain", "resync", "type"};
    for (int i = 0; i < COUNT(failing); i++) {
        use_log(0, "d1 #- p- ~- a1 c1", true);
        fail_at(failing[i], KRC_E_IO);
        ck_assert_int_eq(fate(0), KRC_E_IO);
        ck_assert_int_eq(fate(0), ABORTED);
    }
    use_log(0, "d1 a1 c1", true);
    failing_allocation = 1;
    ck_assert_int_eq(fate(0), KRC_E_NOMEM);
    ck_assert_int_eq(fate(0), ABORTED);
}
END_TEST

/* ---- Stable offsets ---- */

START_TEST(an_earlier_transaction_that_stays_open_blocks_a_reader)
{
    static const struct {
        const char *log;
        int offset, stable;
    } cases[] = {
        {"d1 p-", 0, NONE},        {"d1 p-", 1, 0},          {"p1 d1 d1", 3, 1},
        {"p- d1", 1, NONE},        {"d1 c1 p-", 2, NONE},    {"d1 c1 d1 p-", 3, 2},
        {"d1 c1", 1, NONE},        {"d1 p- a1", 1, NONE},    {"d1 o1 p-", 2, 0},
        {"o1 p-", 1, NONE},        {"d1 d2 d3 p- c1", 3, 1}, {"d3 d2 d1 p- c3", 3, 1},
        {"d1 ~- p- p-", 3, 0},     {"d1 _- d2 p-", 3, 2}, /* the first transaction's marker may be lost */
        {"d1 !- d2 p-", 3, 2},     {"d1 p- _- p-", 1, NONE}, {"d1 E-", 2, KRC_E_IO},
        {"d1 p- E-", 1, KRC_E_IO},
    };
    for (int i = 0; i < COUNT(cases); i++) {
        use_log(0, cases[i].log, true);
        ck_assert_msg(begin_at(cases[i].offset) == cases[i].stable, "%s", cases[i].log);
    }
}
END_TEST

START_TEST(nothing_is_read_if_no_transaction_can_be_open)
{
    int64_t stable;
    use_log(0, "d1 p-", false);
    ck_assert_int_eq(krc_lookahead_begin(&ahead, 1, true, &stable, &error), KRC_OK);
    ck_assert_int_eq(stable, INT64_MAX);
    fail_at("snapshot", KRC_E_IO);
    ck_assert_int_eq(begin_at(0), NONE);
    the_log = (struct krc_log){0};
    ck_assert_int_eq(begin_at(1), NONE);
    ck_assert_int_eq(headers_read, 0);
}
END_TEST

START_TEST(a_new_beginning_finds_the_markers_again)
{
    use_log(0, "d1 a1 d1 c1 d2", false);
    ck_assert_int_eq(fate(4), OPEN);
    ck_assert_int_eq(begin_at(_i), NONE);
    ck_assert_int_eq(fate(2), COMMITTED);
}
END_TEST

START_TEST(the_snapshot_shows_transactions_whose_records_are_deleted)
{
    static const struct {
        int64_t snapshot, starts[2];
        int stable;
    } cases[] = {
        {10, {-1, 9}, 11},    {10, {0, -1}, NONE}, {10, {-1, 0}, 11},    {9, {-1, 5}, NONE},
        {12, {-1, 10}, NONE}, {12, {5, 5}, 11},    {12, {-1, -1}, NONE}, {-1, {5, 5}, NONE},
    };
    for (int i = 0; i < COUNT(cases); i++) {
        use_log(10, "p- a1", false);
        the_log.log_start_offset = 11;
        use_snapshot(cases[i].snapshot, 2, cases[i].starts);
        ck_assert_msg(begin_at(10) == cases[i].stable, "case %d", i);
    }
    use_log(10, "p-", false);
    use_snapshot(9, 1, (int64_t[]){5});
    ck_assert_int_eq(begin_at(10), NONE);
}
END_TEST

START_TEST(a_deleted_transaction_is_open_only_if_its_marker_cannot_be_missing)
{
    static const struct {
        const char *log;
        int checkpointed_end, stable;
    } cases[] = {{"p- c2", -1, 10},
                 {"_- c2", -1, NONE},
                 {"~- c2", -1, 10},
                 {"p- c2", 13, NONE},
                 {"E- c2", -1, KRC_E_IO}};
    use_snapshot(10, 2, (int64_t[]){5, 5});
    for (int i = 0; i < COUNT(cases); i++) {
        use_log(10, cases[i].log, false);
        ahead.checkpointed_end = cases[i].checkpointed_end;
        ck_assert_msg(begin_at(10) == cases[i].stable, "case %d", i);
    }
}
END_TEST

START_TEST(errors_at_the_beginning_are_returned)
{
    use_log(10, "d1 p- ~-", false);
    fail_at("snapshot", KRC_E_IO);
    ck_assert_int_eq(begin_at(11), KRC_E_IO);
    fail_at("seek", KRC_E_IO);
    ck_assert_int_eq(begin_at(11), KRC_E_IO);
    failing_allocation = 1;
    ck_assert_int_eq(begin_at(11), KRC_E_NOMEM);
    segments[the_log.segment_count++].base_offset = 13;
    fail_at("explain", KRC_E_IO);
    ck_assert_int_eq(begin_at(11), KRC_E_IO);
    use_snapshot(10, 1, (int64_t[]){5});
    fail_at("seek", KRC_E_IO);
    ck_assert_int_eq(begin_at(10), KRC_E_IO);
}
END_TEST

START_TEST(the_last_stable_offset_is_inside_the_log)
{
    use_log(0, "d1 c1 d1 p- p-", false);
    ck_assert_int_eq(last_stable(5, -1), 2);
    ck_assert_int_eq(last_stable(5, 6), 5); /* the marker may be in the missing end */
    the_log.log_start_offset = 3;
    ck_assert_int_eq(last_stable(5, -1), 3);
}
END_TEST

/* ---- The end of a copy ---- */

START_TEST(a_copy_needs_the_commit_markers_of_its_open_transactions)
{
    int64_t *markers;
    size_t count;
    use_log(0, "d1 d2 d3 d4 d5 d6 c6 c3 a4 c1 c2", false);
    ck_assert_int_eq(krc_closing_markers(&the_log, 7, false, &markers, &count, &error), KRC_OK);
    ck_assert_uint_eq(count, 3);
    ck_assert(markers[0] == 7 && markers[1] == 9 && markers[2] == 10);
    free(markers);
    use_log(0, "d1 p- E-", false);
    for (int64_t offset = 1; offset <= 3; offset += 2) {
        ck_assert_int_eq(krc_closing_markers(&the_log, offset, false, &markers, &count, &error),
                         KRC_E_IO);
        free(markers);
    }
    fail_at("seek", KRC_E_IO);
    ck_assert_int_eq(krc_closing_markers(&the_log, 0, false, &markers, &count, &error), KRC_E_IO);
    failing_allocation = 1;
    ck_assert_int_eq(krc_closing_markers(&the_log, 0, false, &markers, &count, &error),
                     KRC_E_NOMEM);
}
END_TEST

START_TEST(every_slot_of_the_table_of_producers_is_visited)
{
    for (int producer = 0; producer < 75; producer++) {
        char id = (char)('0' + producer);
        int64_t *markers;
        size_t count;
        use_log(0, (char[]){'d', id, '\0'}, false);
        ck_assert_int_eq(begin_at(1), 0);
        use_log(0, (char[]){'d', id, ' ', 'c', id, '\0'}, false);
        ck_assert_int_eq(krc_closing_markers(&the_log, 1, false, &markers, &count, &error), KRC_OK);
        ck_assert_uint_eq(count, 1);
        free(markers);
    }
}
END_TEST

START_TEST(open_producers_have_their_first_offsets)
{
    struct krc_index open = {0};
    use_log(0, "d1 d2 d2 c1 d3", false);
    ck_assert_int_eq(krc_open_producers(&the_log, 4, false, &open, &error), KRC_OK);
    ck_assert(open.count == 1 && *krc_index_number(&open, 2) == 1);
    krc_index_free(&open);
    use_log(0, "", false);
    the_log = (struct krc_log){0};
    ck_assert_int_eq(krc_open_producers(&the_log, 4, false, &open, &error), KRC_OK);
    ck_assert_uint_eq(open.count, 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        the_fate_of_a_first_batch,
        each_header_is_read_once_and_only_markers_ahead_are_kept,
        damage_does_not_affect_later_transactions,
        a_reader_may_begin_anywhere,
        a_corrupt_marker_is_located,
        a_second_attempt_misses_no_marker,
        an_earlier_transaction_that_stays_open_blocks_a_reader,
        nothing_is_read_if_no_transaction_can_be_open,
        the_snapshot_shows_transactions_whose_records_are_deleted,
        a_deleted_transaction_is_open_only_if_its_marker_cannot_be_missing,
        errors_at_the_beginning_are_returned,
        the_last_stable_offset_is_inside_the_log,
        a_copy_needs_the_commit_markers_of_its_open_transactions,
        every_slot_of_the_table_of_producers_is_visited,
        open_producers_have_their_first_offsets,
    };
    TCase *tc = begin_tests("txnfilter/lookahead", setup, teardown);
    for (int i = 0; i < COUNT(tests); i++)
        tcase_add_test(tc, tests[i]);
    tcase_add_loop_test(tc, the_end_of_the_log_may_be_missing, 0, 2);
    tcase_add_loop_test(tc, a_scanner_may_find_no_batch_at_all, 0, 2);
    tcase_add_loop_test(tc, a_new_beginning_finds_the_markers_again, 0, 2);
    return end_tests("txnfilter/lookahead", tc);
}
