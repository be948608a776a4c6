/*
 * The rules of migrations, with random logs: no copy of a record that would still be delivered from
 * the committed offset on may be before the offset that is found; the verdict tells how many are
 * missing there; and the group reads no more records again than it says.
 *
 * FROM has records, gaps, markers and aborted transactions, and may have lost its start.  TO is
 * written by a copier that sometimes goes back and copies records again, leaves some out, aborts,
 * adds headers, and copies FROM's aborted attempts as ordinary records.  Then TO loses its start,
 * is compacted, or is not copied to the end.  The test knows which record of FROM each one in TO is
 * a copy of.
 */
#include <stdio.h>
#include <string.h>

#include "tests/support/build.h"
#include "tests/support/consume.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "tests/unit/admin/migrate/search.h"

enum { CASES = 600, MOST = 120, MOST_COPIES = 3 * MOST, MOST_ATTEMPTS = 8, SLACK_MS = 50 };

/* ---- Chance ---------------------------------------------------------------------------------- */

static uint64_t state;

static uint32_t chance(uint32_t below)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(state >> 33) % below;
}

static bool happens(uint32_t percent)
{
    return chance(100) < percent;
}

/* ---- Logs ------------------------------------------------------------------------------------ */

/* Aborted records right before a record, with its key and value. */
struct attempts {
    int64_t offsets[MOST_ATTEMPTS];
    int count;
};

struct record {
    int64_t offset, time;
    int key;     /* -1: null */
    int content; /* the value; -1: null */
    struct attempts aborted;
};

struct copy {
    int of; /* the index of the record in FROM */
    int64_t offset;
    bool is_gone;
    struct attempts aborted; /* by the copier */
    int64_t attempts_at; /* the first copy of those of FROM, which follow each other; -1: none */
};

static struct record records[MOST];
static struct copy copies[MOST_COPIES];
static int record_count, copy_count;
static bool goes_back, has_holes; /* the copier */
static int64_t from_start, from_end, committed;
static int alike;      /* how many percent of the records have equal contents */
static bool own_times; /* TO has timestamps of its own */
static bool is_unsure; /* FROM may have lost records that equal existing ones */
static bool is_mixed;  /* some first copies are deleted and second ones exist, so that the order
                          differs */
static int first_kept; /* of FROM's records */
static const char *added_header; /* by the copier; NULL: none */
/* The copier reads uncommitted.  An attempt is older than its retry by attempt_age_ms. */
static bool copies_attempts;
static int attempt_age_ms;
static struct krc_buffer log_bytes;

static void put(int64_t offset, const struct record *record, int64_t time, int64_t producer)
{
    char key[16], value[16];
    snprintf(key, sizeof key, "k%d", record->key);
    snprintf(value, sizeof value, "v%d", record->content);
    char where[24];
    snprintf(where, sizeof where, "%lld", (long long)offset);
    const struct krc_header headers[] = {
        {build_text("h"), build_text(value)},
        {build_text(added_header != NULL ? added_header : ""), build_text(where)}};
    bool has_own = record->content % 3 == 0;
    struct build_record r = {.key = record->key < 0 ? (struct krc_bytes){0} : build_text(key),
                             .value =
                                 record->content < 0 ? (struct krc_bytes){0} : build_text(value),
                             .headers = headers + !has_own,
                             .header_count = has_own + (added_header != NULL)};
    build_batch(&log_bytes, &(struct build_batch){.base_offset = offset,
                                                  .base_timestamp = time,
                                                  .max_timestamp = time,
                                                  .log_append_time = own_times && producer != 71,
                                                  .producer_id = producer == 1 ? 0 : producer,
                                                  .transactional = producer > 1,
                                                  .records = &r,
                                                  .count = 1});
}

/* Appends gaps, markers or aborted transactions.  Returns the next offset. */
static int64_t put_others(int64_t offset, const struct record *like, struct attempts *aborted)
{
    while (happens(20) && aborted->count < MOST_ATTEMPTS) {
        switch (chance(3)) {
        case 0:
            build_marker(&log_bytes, offset, 70, 0, 1);
            break;
        case 1:
            aborted->offsets[aborted->count++] = offset;
            put(offset++, like, like->time - attempt_age_ms, 71);
            build_marker(&log_bytes, offset, 71, 0, 0);
            break;
        default: /* a gap */
            break;
        }
        offset++;
    }
    return offset;
}

static void write_log(const char *side, int64_t start)
{
    char path[64];
    snprintf(path, sizeof path, "%s/t-0/%020lld.log", side, (long long)start);
    tempdir_write(path, log_bytes.data, log_bytes.len);
    log_bytes.len = 0;
}

static void make_records(void)
{
    int64_t time = 100000;
    uint32_t step = happens(50) ? 1 + chance(100) : 0; /* 0: all have the same time */
    record_count = (int)chance(MOST);
    for (int i = 0; i < record_count; i++) {
        time += step;
        bool is_like = happens((uint32_t)alike);
        records[i] = (struct record){
            .time = is_like ? 100000 : time - (step > 0 ? chance(SLACK_MS) : 0),
            .key = happens(20) ? -1
                   : is_like   ? (int)chance(2)
                               : (int)chance(30),
            .content = is_like ? (int)chance(2) - 1 : 10 + i,
        };
        if (is_like && step > 0)
            records[i].time = time - time % (2 * SLACK_MS);
    }
}

static void write_from(void)
{
    int lost = happens(30) && record_count > 0 ? (int)chance((uint32_t)record_count) : 0;
    int64_t offset = chance(5) == 0 ? chance(1000) : 0;
    own_times = false;
    added_header = NULL;
    first_kept = lost;
    copies_attempts = happens(25);
    attempt_age_ms = (int)chance(2);
    is_unsure = lost > 0 && alike > 0;
    from_start = offset;
    for (int i = 0; i < record_count; i++) {
        if (i == lost)
            from_start = offset;
        if (i == lost)
            log_bytes.len = 0;
        offset = put_others(offset, &records[i], &records[i].aborted);
        records[i].offset = offset;
        put(offset++, &records[i], records[i].time, 1);
    }
    from_end = offset;
    committed = from_start + chance((uint32_t)(from_end - from_start) + 1);
    committed = happens(5) ? from_start : committed;
    write_log("from", from_start);
}

/* The copier, which sometimes goes back and copies records again. */
static void make_copies(void)
{
    copy_count = 0;
    goes_back = happens(50);
    has_holes = happens(25);
    for (int i = 0; i < record_count && copy_count < MOST_COPIES; i++) {
        copies[copy_count++] = (struct copy){.of = i, .attempts_at = -1};
        if (has_holes && happens(2))
            i += (int)chance(MOST / 3);
        else if (goes_back && happens(3))
            i -= (int)chance((uint32_t)i + 1) % 10;
    }
}

/* Keeps only the last record of each key, up to an offset. */
static void compact(int until)
{
    for (int i = 0; i < until; i++)
        for (int j = i + 1; j < until && records[copies[i].of].key >= 0; j++)
            copies[i].is_gone |= records[copies[j].of].key == records[copies[i].of].key;
}

static void write_to(bool with_own_times)
{
    int64_t offset = chance(500), start = offset;
    int lost = happens(40) && copy_count > 0 ? (int)chance((uint32_t)copy_count) : 0;
    if (happens(20) && copy_count > 0)
        copy_count = (int)chance((uint32_t)copy_count);
    bool is_compacted = happens(40);
    if (is_compacted)
        compact(copy_count);
    is_mixed = goes_back && (is_compacted || lost > 0 || has_holes);
    added_header = happens(20) ? "redpanda-migrator-offset" : happens(20) ? "via" : NULL;
    own_times = with_own_times;
    for (int i = 0; i < copy_count; i++) {
        const struct record *record = &records[copies[i].of];
        if (i == lost) {
            start = offset;
            log_bytes.len = 0;
        }
        copies[i].is_gone |= i < lost;
        offset = put_others(offset, record, &copies[i].aborted);
        if (copies_attempts && !copies[i].is_gone)
            copies[i].attempts_at = offset;
        for (int k = 0; copies[i].attempts_at >= 0 && k < record->aborted.count; k++)
            put(offset++, record, own_times ? 200000 + i : record->time - attempt_age_ms, 1);
        copies[i].offset = offset++;
        if (!copies[i].is_gone)
            put(copies[i].offset, record, own_times ? 200000 + i : record->time, 1);
    }
    for (int i = 0; i < lost && i < copy_count; i++)
        copies[i].is_gone = true;
    write_log("to", start);
}

/* ---- Expectations ---------------------------------------------------------------------------- */

static bool is_left(const struct copy *copy)
{
    return records[copy->of].offset >= committed;
}

/* The first copy of an unprocessed record; INT64_MAX: none. */
static int64_t first_left(void)
{
    for (int i = 0; i < copy_count; i++)
        if (!copies[i].is_gone && is_left(&copies[i]))
            return copies[i].offset;
    return INT64_MAX;
}

/* The first copy of the record at the committed offset; -1: none, or no such record. */
static int64_t copy_of_next(void)
{
    int next = 0;
    while (next < record_count && records[next].offset < committed)
        next++;
    for (int i = 0; i < copy_count; i++)
        if (copies[i].of == next && !copies[i].is_gone)
            return copies[i].offset;
    return -1;
}

/* Whether each unprocessed record that was copied has a copy at or after this offset, or will
 * get one from a copier that went back. */
static bool has_all(int64_t offset)
{
    int64_t last[MOST] = {0};
    for (int i = 0; i < copy_count; i++)
        if (!copies[i].is_gone && is_left(&copies[i]))
            last[copies[i].of] = copies[i].offset + 1;
    for (int i = 0; copy_count > 0 && i <= copies[copy_count - 1].of; i++)
        if (last[i] > 0 && last[i] <= offset)
            return false;
    return true;
}

/* Whether the records of FROM, and the copier's attempts, differ in what is compared. */
static bool are_distinct(void)
{
    return alike == 0 && !(copies_attempts && (own_times || attempt_age_ms == 0));
}

/* ---- What the group gets --------------------------------------------------------------------- */

/* Of a group that continues at an offset of TO, while the copier finishes its work. */
struct outcome {
    int got[MOST], will_get[MOST]; /* how often each record of FROM */
    int attempts[MOST];            /* plain copies of its aborted attempts */
    int64_t again, uncommitted;    /* and how many more with read_uncommitted */
    int64_t missing, not_copied;
};

static bool is_unread(int i)
{
    return records[i].offset >= committed;
}

static int64_t count_from(const struct attempts *attempts, int64_t offset)
{
    int64_t count = 0;
    for (int k = 0; k < attempts->count; k++)
        count += attempts->offsets[k] >= offset;
    return count;
}

static void read_on(struct outcome *o, int64_t offset)
{
    for (const struct copy *c = copies; c < copies + copy_count; c++) {
        const struct attempts *own = &records[c->of].aborted;
        o->got[c->of] += !c->is_gone && c->offset >= offset;
        o->uncommitted += count_from(&c->aborted, offset);
        for (int k = 0; c->attempts_at >= 0 && k < own->count; k++) {
            o->attempts[c->of] += c->attempts_at + k >= offset;
            o->uncommitted += c->attempts_at + k >= offset && own->offsets[k] < committed;
        }
    }
    for (int i = copy_count > 0 ? copies[copy_count - 1].of + 1 : 0; i < record_count; i++)
        o->will_get[i] = i >= first_kept;
}

static struct outcome outcome_at(int64_t offset)
{
    struct outcome o = {0};
    int last = -1;
    read_on(&o, offset);
    for (int i = 0; i < record_count; i++)
        last = o.got[i] > 0 ? i : last;
    for (int i = 0; i < record_count; i++) {
        int times = o.got[i] + o.will_get[i];
        o.again += times - (is_unread(i) && times > 0);
        *(i < last ? &o.missing : &o.not_copied) += is_unread(i) && o.got[i] == 0;
    }
    return o;
}

static bool is_equal(const struct record *a, const struct record *b, int age_ms)
{
    return a->key == b->key && a->content == b->content &&
           (own_times || a->time == b->time - age_ms);
}

/* The same for a group that cannot tell equal records apart: how many it gets too seldom as yet,
 * and too often. */
static void count_by_content(const struct outcome *o, int64_t *lacking, int64_t *surplus)
{
    *lacking = *surplus = 0;
    for (int i = 0; i < record_count; i++) {
        int unread = 0, got = 0, attempts = 0, will_get = 0, first = -1;
        for (int j = 0; j < record_count; j++) {
            if (copies_attempts && is_equal(&records[i], &records[j], attempt_age_ms)) {
                attempts += o->attempts[j];
                will_get += o->will_get[j] * records[j].aborted.count;
            }
            if (!is_equal(&records[i], &records[j], 0))
                continue;
            first = first < 0 ? j : first;
            unread += is_unread(j);
            got += o->got[j];
            will_get += o->will_get[j];
        }
        got += attempts;
        *lacking += first == i && unread > got ? unread - got : 0;
        *surplus += first == i && got + will_get > unread ? got + will_get - unread : 0;
    }
}

/* ---- The rules ------------------------------------------------------------------------------- */

static int found[4], incomplete, repeating, tight;
static char what[1500];

static void check_place(const struct krc_migration *m)
{
    int64_t next = copy_of_next();
    bool is_known = are_distinct() && !is_mixed && next >= 0;
    if (m->verdict == KRC_VERDICT_NOT_FOUND) { /* the samples of both sides may disagree */
        ck_assert_msg(!is_known || (has_holes && first_kept > 0), "%s", what);
        return;
    }
    ck_assert_msg(has_all(m->offset), "%s", what);
    ck_assert_msg(is_mixed || m->offset <= first_left(), "%s", what);
    if (is_known && (m->reprocessed >= 0 || !own_times))
        ck_assert_msg(m->offset == next && (m->verdict == KRC_VERDICT_EXACT || m->missing != 0),
                      "%s", what);
}

static void check_missing(const struct krc_migration *m, const struct outcome *o, int64_t lacking)
{
    ck_assert_msg(m->missing == 0 || m->is_incomplete, "%s", what);
    ck_assert_msg(m->verdict != KRC_VERDICT_EXACT || !m->is_incomplete, "%s", what);
    incomplete += m->missing > 0;
    if (m->not_copied < 0) /* it cannot tell which of them are still to come */
        ck_assert_msg(m->is_incomplete && m->missing < lacking && lacking > 0, "%s", what);
    else
        ck_assert_msg(m->missing + m->not_copied == lacking, "%s: %lld are lacking", what,
                      (long long)lacking);
    if (are_distinct() && m->missing >= 0)
        ck_assert_msg(m->missing == o->missing, "%s: %lld are missing", what,
                      (long long)o->missing);
}

/* Nothing shows where the copier is if it is among records that FROM has lost, and has gone back
 * there, or one of them equals the record at the place. */
static void check_again(const struct krc_migration *m, const struct outcome *o, int64_t surplus)
{
    int64_t again = are_distinct() ? o->again : surplus;
    bool is_lost = copy_count > 0 && copies[copy_count - 1].of < first_kept &&
                   (goes_back || (alike > 0 && m->verdict == KRC_VERDICT_EXACT));
    if (m->reprocessed < 0 || is_lost)
        return;
    ck_assert_msg(again <= m->reprocessed - m->reprocessed_uncommitted, "%s: %lld again", what,
                  (long long)again);
    if (are_distinct())
        ck_assert_msg(again + o->uncommitted <= m->reprocessed, "%s: %lld and %lld again", what,
                      (long long)again, (long long)o->uncommitted);
    repeating += again > 0;
    tight += again + o->uncommitted == m->reprocessed;
}

static void check_rules(int number, const struct krc_migration *m)
{
    int64_t lacking, surplus;
    found[m->verdict]++;
    snprintf(what, sizeof what,
             "case %d: %s %lld, copies of the next at %lld, of what is left at %lld (%s)", number,
             krc_verdict_name(m->verdict), (long long)m->offset, (long long)copy_of_next(),
             (long long)first_left(), m->evidence);
    check_place(m);
    if (m->verdict == KRC_VERDICT_NOT_FOUND)
        return;
    struct outcome o = outcome_at(m->offset);
    count_by_content(&o, &lacking, &surplus);
    check_missing(m, &o, lacking);
    check_again(m, &o, surplus);
}

/* The same search after another group's, in the logs that it has loaded. */
static void check_shared(krc *from, krc *to, const struct krc_migrate_options *options,
                         int64_t earlier, const struct krc_migration *alone)
{
    struct krc_migration both[] = {{.topic = "t", .committed = earlier},
                                   {.topic = "t", .committed = committed}},
                         *m = &both[1];
    ck_assert_int_eq(search_offsets(from, to, options, both, 2, NULL), KRC_OK);
    ck_assert_msg(m->verdict == alone->verdict && m->missing == alone->missing &&
                      (m->verdict == KRC_VERDICT_EXACT ? m->offset == alone->offset
                                                       : m->offset <= alone->offset) &&
                      (m->reprocessed < 0 ||
                       (alone->reprocessed >= 0 && m->reprocessed >= alone->reprocessed)),
                  "%s; shared: %lld (%s)", what, (long long)m->offset, m->evidence);
    if (m->verdict == KRC_VERDICT_EXACT && alone->reprocessed == m->reprocessed)
        ck_assert_str_eq(m->evidence, alone->evidence);
}

/* The same search with an audit of a few records at a time, as a long log gets it. */
static void check_in_steps(krc *from, krc *to, struct krc_migrate_options options,
                           const struct krc_migration *whole)
{
    struct krc_migration m = {.topic = "t", .committed = committed};
    int64_t lacking, surplus;
    options.step_offsets = 1 + chance(8);
    ck_assert_int_eq(search_offsets(from, to, &options, &m, 1, NULL), KRC_OK);
    snprintf(what + strlen(what), sizeof what - strlen(what), "; in steps of %lld: %.400s",
             (long long)options.step_offsets, m.evidence);
    ck_assert_msg(m.offset == whole->offset, "%s", what);
    if (m.verdict == KRC_VERDICT_NOT_FOUND)
        return;
    struct outcome o = outcome_at(m.offset);
    count_by_content(&o, &lacking, &surplus);
    ck_assert_msg(m.is_partial == whole->is_partial, "%s", what);
    ck_assert_msg(whole->missing <= 0 || m.is_incomplete || !are_distinct(), "%s", what);
    if (!are_distinct() || is_mixed)
        return;
    ck_assert_msg(m.is_incomplete == whole->is_incomplete, "%s", what);
    ck_assert_msg(m.missing < 0 || m.not_copied < 0 ||
                      (m.missing == o.missing && m.not_copied == o.not_copied),
                  "%s", what);
    if (!m.is_incomplete)
        check_again(&m, &o, surplus);
}

static void run_case(int number, bool with_own_times)
{
    static const char *const ignored[] = {"via"};
    static const struct krc_migrate_options options = {
        .window_ms = 4 * SLACK_MS, .ignored_headers = ignored, .ignored_header_count = 1};
    krc_error error;
    tempdir_make();
    tempdir_mkdir("from");
    tempdir_mkdir("from/t-0");
    tempdir_mkdir("to");
    tempdir_mkdir("to/t-0");
    make_records();
    write_from();
    make_copies();
    write_to(with_own_times);
    krc *from = consume_open(tempdir_path("from"), "log.gaps", "compacted", NULL);
    krc *to = consume_open(tempdir_path("to"), "log.gaps", "compacted", NULL);
    struct krc_migration m = {.topic = "t", .committed = committed};
    ck_assert_int_eq(search_offsets(from, to, &options, &m, 1, &error), KRC_OK);
    check_rules(number, &m);
    check_shared(from, to, &options, committed * (number % 4) / 4, &m);
    check_in_steps(from, to, options, &m);
    krc_close(from);
    krc_close(to);
    tempdir_remove();
}

static void run_cases(int percent_alike, bool with_own_times)
{
    alike = percent_alike;
    memset(found, 0, sizeof found);
    incomplete = repeating = tight = 0;
    for (int i = 0; i < CASES; i++) {
        state = (uint64_t)i;
        run_case(i, with_own_times);
    }
    ck_assert_int_gt(found[KRC_VERDICT_NOT_FOUND], 0);
    ck_assert_int_gt(found[KRC_VERDICT_BY_TIMESTAMP], CASES / 50);
    ck_assert_int_gt(found[KRC_VERDICT_EXACT], CASES / 4);
    ck_assert_int_gt(incomplete, CASES / 20);
    ck_assert_int_gt(repeating, CASES / 20);
    ck_assert_int_gt(tight, percent_alike == 0 ? CASES / 2 : CASES / 10);
    krc_buffer_free(&log_bytes);
}

START_TEST(of_records_that_differ)
{
    run_cases(0, false);
}
END_TEST

START_TEST(of_records_some_of_which_are_alike)
{
    run_cases(30, false);
}
END_TEST

START_TEST(of_records_most_of_which_are_alike)
{
    run_cases(90, false);
}
END_TEST

START_TEST(with_timestamps_of_the_copy)
{
    run_cases(0, true);
    run_cases(30, true);
}
END_TEST

static void nothing(void)
{
}

int main(void)
{
    const TTest *const tests[] = {
        of_records_that_differ,
        of_records_some_of_which_are_alike,
        of_records_most_of_which_are_alike,
        with_timestamps_of_the_copy,
    };
    return run_tests("admin: migration at random", tests, sizeof tests / sizeof *tests, nothing,
                     nothing);
}
