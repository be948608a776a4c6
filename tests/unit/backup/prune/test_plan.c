/*
 * Which files a prune lets expire, and what it says about the others.
 */
#include "admin/committed.h"
#include "backup/points/policy.h"
#include "backup/prune/plan.h"
#include "backup/restore/saved.h"
#include "consumer/config/config.h"
#include "tests/support/coordinator.h"
#include "tests/support/serve.h"
#include "tests/unit/backup/prune/pruning.h"

enum { OLD = 99, BEFORE = 100, NEW = BEFORE };

static krc_pruning pruning;
static struct krc_saved_topic saved;

static void forget_plan(void)
{
    krc_findings_clear(&pruning.findings);
    krc_arena_free(&pruning.texts);
    free(pruning.rows);
    memset(&pruning, 0, sizeof pruning);
}

static void put_saved(const char *saved_as)
{
    char name[KRC_FILE_NAME_MAX], *text;
    snprintf(name, sizeof name, KRC_SAVED_NAME, saved_as);
    SUCCEEDS(krc_saved_topic_print(&saved, &text, &error));
    put_text(name, text);
    free(text);
}

/* Of topic t with the id 1.  NULL: the setting is not saved. */
static void save_policy(const char *policy)
{
    saved.settings.count = 0;
    if (policy != NULL)
        SUCCEEDS(krc_settings_add(
            &saved.settings, (struct krc_topic_setting){"cleanup.policy", policy, true}, &error));
    put_saved("t");
}

static void save_group(const char *group_id, int32_t partition, int64_t offset)
{
    const struct krc_committed row = krc_committed_of(group_id, "t", partition, offset);
    SUCCEEDS(krc_committed_add(saved.offsets, &row, &error));
    put_saved("t");
}

static void setup(void)
{
    begin_request();
    request.before_ms = BEFORE;
    saved = (struct krc_saved_topic){"t", 2, 1, id_of(1), .offsets = krc_committed_list_new()};
    save_policy("delete");
    add_partition(0);
}

static void teardown(void)
{
    forget_plan();
    krc_saved_topic_free(&saved);
    end_request();
}

static void choose(const char *option, bool is_chosen)
{
    SUCCEEDS(krc_options_set(options, option, is_chosen ? "true" : "false", &error));
}

static void start_anew(void)
{
    begin_manifest();
    add_partition(0);
}

static void keep_from(int64_t start)
{
    krc_saved_point_free(&retention.oldest);
    add_log(&retention.oldest, 0, 1, 1, start);
    request.retention = &retention;
    request.before_ms = 0;
}

static void put_point(int64_t start)
{
    put_point_as(krc_point_name(1).text, 1, 1, start, NULL);
}

/* ---- A plan as text -------------------------------------------------------------------------- */

static char ranges[256]; /* that the last plan has left in the first history: FROM-TO/REACH */

/* The manifest keeps only the marks of its files. */
static int make_plan(void)
{
    struct krc_expired before[HISTORIES_MAX];
    forget_plan();
    krc_listing_free(&manifest.listing);
    manifest.listing = (struct krc_listing){.prefix = ""};
    SUCCEEDS(memory_ops.list(storage, &manifest.listing, &error));
    krc_listing_sort(&manifest.listing);
    for (size_t i = 0; i < manifest.file_count; i++)
        files[i].is_doomed = false;
    for (size_t i = 0; i < manifest.history_count; i++) {
        before[i] = histories[i].expired;
        histories[i].expired = (struct krc_expired){0};
        for (size_t k = 0; k < before[i].count; k++) {
            const struct krc_expired_range *r = &before[i].list[k];
            SUCCEEDS(krc_expired_add(&histories[i].expired, r->from, r->to, r->reach, &error));
        }
    }
    int rc = krc_prune_plan(&request, &manifest, &pruning, &error), len = 0;
    ranges[0] = '\0';
    for (size_t k = 0; k < histories->expired.count; k++) {
        const struct krc_expired_range *r = &histories->expired.list[k];
        len += sprintf(ranges + len, "%s%d-%d/%d", k > 0 ? " " : "", (int)r->from, (int)r->to,
                       (int)r->reach);
    }
    for (size_t i = 0; i < manifest.history_count; i++) {
        free(histories[i].expired.list);
        histories[i].expired = before[i];
    }
    return rc;
}

static const char *word_for(const char *message)
{
    static const char *const words[][2] = {
        {"it is not the file", "changed"},  {"times are unknown", "undated"},
        {": it is compacted", "compacted"}, {"point loses", "point-loses"},
        {"point needs", "point-needs"},     {"is not finished", "unfinished"},
        {"does not know", "policy"},        {"has not read", "group"},
        {"may be hidden", "hidden"}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strstr(message, words[i][0]) != NULL)
            return words[i][1];
    return message;
}

/* "x" for each file that expires, "." for each other one, and a word for each finding. */
static const char *plan(void)
{
    static char text[1024];
    char *end = text;
    SUCCEEDS(make_plan());
    for (size_t i = 0; i < manifest.file_count; i++)
        *end++ = files[i].is_doomed ? 'x' : '.';
    *end = '\0';
    for (size_t i = 0; i < pruning.findings.count; i++)
        end = stpcpy(stpcpy(end, " "), word_for(pruning.findings.list[i]->message));
    return text;
}

#define PLANS(expected) ck_assert_str_eq(plan(), expected)

#define PLANS_WITH(option, expected) \
    do {                             \
        choose(option, true);        \
        PLANS(expected);             \
        choose(option, false);       \
    } while (0)

/* ---- Ages ------------------------------------------------------------------------------------ */

static struct krc_manifest_file *add_span_of_times(int64_t min_ms, int64_t max_ms)
{
    struct krc_manifest_file *f = add_file(max_ms);
    f->row.min_time_ms = min_ms;
    update_span(f);
    return f;
}

static struct krc_manifest_file *set_records(struct krc_manifest_file *f, int64_t records,
                                             int64_t last_offset)
{
    f->row.records = records;
    f->row.last_offset = last_offset;
    update_span(f);
    return f;
}

static struct krc_manifest_file *add_markers(void)
{
    return set_records(add_file(NO_TIME), 0, -1);
}

/* Its row has neither times nor a checksum. */
static struct krc_manifest_file *add_released_file(int64_t time_ms)
{
    struct krc_manifest_file *f = add_file(NO_TIME);
    struct krc_buffer batch = {0};
    build_plain_batch(&batch,
                      &(struct build_batch){f->row.first_offset, .base_timestamp = time_ms,
                                            .max_timestamp = time_ms},
                      1);
    f->row.checksum.is_known = false;
    f->row.bytes = (int64_t)batch.len;
    put_content(f, batch.data, batch.len);
    krc_buffer_free(&batch);
    return f;
}

START_TEST(each_file_expires_by_its_own_newest_record)
{
    add_file(OLD);
    add_span_of_times(OLD, NEW);
    add_file(0);
    PLANS("x.x");
    ck_assert_str_eq(ranges, "0-10/10 20-30/30");
    take_away(&files[1], KRC_ARCHIVED_MISSING);
    PLANS_WITH("force", "x.x");
    request.before_ms = 0;
    PLANS("...");
    ck_assert_uint_eq(pruning.count, 0);
}
END_TEST

START_TEST(only_force_expires_what_is_gone_and_may_be_new)
{
    take_away(add_span_of_times(OLD, NEW), KRC_ARCHIVED_UNLISTED);
    take_away(add_file(NEW), KRC_ARCHIVED_UNLISTED);
    PLANS(".. undated");
    PLANS_WITH("force", "x.");
    start_anew();
    take_away(add_file(NO_TIME), KRC_ARCHIVED_MISSING);
    add_file(NO_TIME);
    PLANS(".. undated");
    PLANS_WITH("force", "x. undated");
}
END_TEST

START_TEST(files_of_earlier_releases_are_read_up_to_the_first_that_is_kept)
{
    add_released_file(0);
    add_released_file(OLD);
    add_released_file(NEW);
    add_released_file(OLD);
    PLANS("xx..");
    PASSES_ON_FAILURES(make_plan());
    files[1].state = KRC_ARCHIVED_SHORT;
    PLANS("x... undated");
    start_anew();
    add_released_file(NO_TIME);
    PLANS(". undated");
    add_released_file(OLD)->row.checksum.is_known = true;
    files->span.max_time_ms = OLD;
    PLANS("x. undated");
    start_anew();
    add_file(NEW);
    add_released_file(OLD);
    manifest.settings = (struct krc_archive_settings){"jsonl", .has_lines = true};
    PLANS("..");
    manifest.settings = (struct krc_archive_settings){.format = "parquet"};
    PLANS(".. undated");
}
END_TEST

/* ---- Files ----------------------------------------------------------------------------------- */

START_TEST(a_row_speaks_only_for_its_own_file)
{
    struct krc_buffer text = {0};
    build_append(&text, FILE_TEXT, strlen(FILE_TEXT));
    build_marker(&text, 9, 7, 0, 1);
    put_content(add_file(OLD), text.data, text.len);
    PLANS("x");
    PASSES_ON_FAILURES(make_plan());
    manifest.settings.has_segments = false;
    PLANS(". changed");
    manifest.settings.has_segments = true;
    put_content(files, text.data, text.len - 1);
    PLANS(". changed");
    krc_buffer_free(&text);

    put_content(files, "DATA", 4);
    PLANS(". changed");
    PLANS_WITH("force", "x");
    watched_ops.features = KRC_HAS_SERVER;
    PLANS("x");
    krc_config_set_interrupt(config, always_interrupts, NULL);
    ck_assert_int_eq(make_plan(), KRC_E_INTERRUPTED);
}
END_TEST

START_TEST(what_is_not_published_or_not_looked_up_stays)
{
    take_away(add_file(OLD), KRC_ARCHIVED_STAGED);
    take_away(add_file(OLD), KRC_ARCHIVED_SKIPPED);
    take_away(add_file(OLD), KRC_ARCHIVED_MISSING);
    add_file(OLD);
    PLANS("..xx");
    put_point(0);
    save_policy(NULL);
    PLANS_WITH("missing-only", "..x.");
}
END_TEST

START_TEST(a_record_of_expiry_condemns_no_file_that_is_there)
{
    take_away(expire(add_file(NEW)), KRC_ARCHIVED_MISSING);
    take_away(expire(add_file(NEW)), KRC_ARCHIVED_MISSING);
    PLANS("..");
    ck_assert_uint_eq(pruning.count, 0);
    ck_assert_str_eq(ranges, "0-20/20");
    expire(add_file(OLD));
    expire(add_file(NEW));
    manifest.settings.is_committed = false;
    PLANS("..x.");
    start_anew();
    add_file(NEW);
    take_away(expire(add_file(NEW)), KRC_ARCHIVED_MISSING);
    PLANS("..");
    ck_assert_str_eq(ranges, "10-20/20");
}
END_TEST

START_TEST(an_unfinished_file_is_named_if_a_backup_would_be_rid_of_it)
{
    add_span_of_times(0, OLD)->row.is_finished = false;
    PLANS(".");
    put_point(1000);
    PLANS(". unfinished");
    files->row.min_time_ms = NO_TIME;
    PLANS(".");
    files->row.min_time_ms = NEW;
    PLANS(".");
    keep_from(0);
    PLANS(".");
    keep_from(1);
    PLANS(". unfinished");
    manifest.origin = KRC_FROM_JOURNAL;
    PLANS(".");
    manifest.origin = KRC_FROM_STORE;
    take_away(files, KRC_ARCHIVED_MISSING);
    PLANS_WITH("missing-only", ".");
}
END_TEST

START_TEST(a_backup_does_not_recommend_itself)
{
    add_file(OLD)->row.is_finished = false;
    keep_from(1);
    config->policy = &krc_backup_policy;
    PLANS(".");
}
END_TEST

/* ---- Their order ----------------------------------------------------------------------------- */

START_TEST(a_tombstone_or_a_marker_outlives_its_record)
{
    add_file(OLD);
    add_file(NEW);
    add_file(OLD);
    manifest.settings.is_committed = false;
    PLANS("x..");
    manifest.settings.has_segments = false;
    PLANS("x.x");
    save_policy("compact,delete");
    PLANS("... compacted");
    PLANS_WITH("force", "x..");
}
END_TEST

START_TEST(files_that_overlap_expire_together_if_the_order_counts)
{
    set_records(add_file(OLD), 5, 10);
    add_file(NEW);
    PLANS("x.");
    ck_assert_str_eq(ranges, "0-10/11");
    manifest.settings.is_committed = false;
    PLANS("..");
    request.before_ms = NEW + 1;
    PLANS("xx");
    ck_assert_str_eq(ranges, "0-20/20");
}
END_TEST

START_TEST(markers_wait_for_the_next_file)
{
    add_markers();
    add_file(OLD);
    add_markers();
    PLANS("xx.");
    files->row.is_finished = false;
    PLANS(".x.");
    files->row.is_finished = true;
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1);
    PLANS("xxx");
    files[1].span.max_time_ms = files[1].row.max_time_ms = NEW;
    PLANS("...");
    take_away(files, KRC_ARCHIVED_MISSING);
    PLANS("x..");
    ck_assert_str_eq(ranges, "0-1/1");
    keep_from(30);
    PLANS("xxx");
    start_anew();
    add_markers();
    PLANS("x");
}
END_TEST

START_TEST(a_range_reaches_from_the_file_before_to_the_last_record)
{
    set_records(add_file(OLD), 1, 0);
    PLANS("x");
    ck_assert_str_eq(ranges, "0-1/1");
    ck_assert(pruning.count == 1 && pruning.rows->last_offset == 0);
    set_records(add_file(NEW), 5, 14);
    set_records(add_file(OLD), 1, -1);
    add_file(NEW);
    set_records(add_file(OLD), -1, -1);
    PLANS("x.x.x");
    ck_assert_str_eq(ranges, "0-1/1 15-30/30 40-50/50");
}
END_TEST

START_TEST(a_row_counts_the_files_of_a_history)
{
    add_file(NEW);
    add_partition(1);
    add_file(OLD);
    take_away(set_records(add_file(OLD), -1, 19), KRC_ARCHIVED_MISSING);
    take_away(add_file(OLD), KRC_ARCHIVED_UNLISTED);
    PLANS(".xxx");
    const struct krc_pruned *row = pruning.rows;
    ck_assert(pruning.count == 1 && strcmp(row->topic, "t") == 0 && row->partition == 1);
    ck_assert(row->files == 2 && row->missing == 1 && row->records == 10 && row->bytes == 8);
    ck_assert_int_eq(row->last_offset, 29);
    SUCCEEDS(krc_options_select(options, "t", 0, &error));
    PLANS("....");
}
END_TEST

/* ---- Points ---------------------------------------------------------------------------------- */

START_TEST(a_backup_keeps_what_its_newest_point_needs)
{
    add_file(OLD);
    add_file(OLD);
    put_point(20);
    PLANS("xx");
    put_point(19);
    PLANS("xx point-loses");
    manifest.settings.is_backup = true;
    PLANS("x. point-needs");
    PLANS_WITH("ignore-points", "xx");
}
END_TEST

START_TEST(by_points_only_the_offsets_count)
{
    save_policy("compact");
    save_group("g", 0, 0);
    add_file(NEW);
    add_file(NO_TIME);
    keep_from(19);
    PLANS("x.");
    keep_from(20);
    PLANS("xx");
    put_content(files, "DATA", 4);
    PLANS(".. changed");
    PLANS_WITH("force", "xx");
    manifest.origin = KRC_FROM_JOURNAL;
    calls.lists = calls.reads = 0;
    PLANS("xx");
    ck_assert_int_eq(calls.lists + calls.reads, 0);
}
END_TEST

START_TEST(files_expire_between_a_spared_point_and_the_period)
{
    for (int i = 0; i < 5; i++)
        add_file(NEW);
    keep_from(40);
    retention.spared = calloc(retention.spared_count = 1, sizeof *retention.spared);
    add_log(retention.spared, 0, 1, 1, 10);
    retention.spared->logs->until = 20;
    PLANS("x..x.");
}
END_TEST

START_TEST(a_range_goes_on_across_files_that_have_expired_before)
{
    struct krc_pruning result = {0};
    add_file(OLD)->row.last_offset = 29;
    add_file(OLD)->row.last_offset = 10;
    histories->account.to = 30;
    update_span(&files[0]);
    update_span(&files[1]);
    take_away(expire(&files[1]), KRC_ARCHIVED_MISSING);
    choose("not-compacted", true);
    SUCCEEDS(krc_prune_plan(&request, &manifest, &result, &error));
    ck_assert_int_eq(krc_expired_skip(&histories->expired, 0), 30);
    krc_findings_clear(&result.findings);
    krc_arena_free(&result.texts);
    free(result.rows);
}
END_TEST

/* ---- Topics ---------------------------------------------------------------------------------- */

START_TEST(groups_are_named_that_have_not_read_what_expires)
{
    add_file(OLD);
    save_group("at-the-start", 0, 0);
    save_group("done", 0, 10);
    save_group("elsewhere", 1, 0);
    save_group("idle", 0, -1);
    PLANS("x group");
    save_group("behind", 0, 9);
    PLANS("x group group");
    ck_assert(strstr(pruning.findings.list[0]->message, "up to 9 expire") != NULL);
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1)->account.from = 9;
    PLANS("x group");
    histories->topic_id = id_of(2);
    PLANS("x");
}
END_TEST

START_TEST(any_sign_of_compaction_spares_a_topic)
{
    add_file(OLD);
    struct krc_manifest_history *other = add_partition(1);
    other->account.absent = 1;
    PLANS("x");
    save_policy(NULL);
    PLANS(". compacted");
    other->topic_id = id_of(2);
    PLANS(". policy");
    PLANS_WITH("force", "x");
    PLANS_WITH("not-compacted", "x");
    histories->policy = KRC_POLICY_ONCE_COMPACT;
    PLANS_WITH("not-compacted", ". compacted");
    save_policy("delete");
    PLANS("x");
    histories->policy = KRC_POLICY_COMPACT;
    PLANS(". compacted");
}
END_TEST

START_TEST(the_safest_policy_of_a_topics_partitions_counts)
{
    static const struct {
        enum krc_stored_policy own, second, third;
        const char *plan;
    } cases[] = {
        {KRC_POLICY_DELETE, KRC_POLICY_UNKNOWN, KRC_POLICY_UNKNOWN, "x"},
        {KRC_POLICY_UNKNOWN, KRC_POLICY_UNKNOWN, KRC_POLICY_DELETE, ". policy"},
        {KRC_POLICY_UNKNOWN, KRC_POLICY_DELETE, KRC_POLICY_COMPACT, ". compacted"},
        {KRC_POLICY_DELETE, KRC_POLICY_UNCONFIRMED, KRC_POLICY_COMPACT, ". compacted"},
        {KRC_POLICY_DELETE, KRC_POLICY_UNCONFIRMED, KRC_POLICY_DELETE, ". policy"},
        {KRC_POLICY_UNCONFIRMED, KRC_POLICY_DELETE, KRC_POLICY_COMPACT, ". compacted"},
        {KRC_POLICY_UNCONFIRMED, KRC_POLICY_DELETE, KRC_POLICY_DELETE, ". policy"},
    };
    save_policy(NULL);
    add_file(OLD);
    add_partition(1);
    add_partition(2);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        histories[0].policy = cases[i].own;
        histories[1].policy = cases[i].second;
        histories[2].policy = cases[i].third;
        if (strstr(cases[i].plan, "compacted") != NULL)
            PLANS_WITH("not-compacted", ". compacted");
        PLANS(cases[i].plan);
    }
}
END_TEST

START_TEST(an_earlier_history_gives_its_policy_only_to_one_without_any)
{
    save_policy(NULL);
    add_file(OLD);
    add_partition(1)->policy = KRC_POLICY_COMPACT;
    add_history("t", 1, KRC_HISTORY_TRUNCATED, 1);
    PLANS(". compacted");
    histories->policy = KRC_POLICY_DELETE;
    PLANS("x");
}
END_TEST

START_TEST(the_policy_of_another_topic_does_not_count)
{
    save_policy(NULL);
    add_file(OLD);
    add_history("t", 1, KRC_HISTORY_FIRST, 2)->policy = KRC_POLICY_COMPACT;
    add_history("u", 0, KRC_HISTORY_FIRST, 0)->policy = KRC_POLICY_COMPACT;
    PLANS(". policy");
}
END_TEST

START_TEST(without_ids_only_the_newest_histories_share_a_policy)
{
    save_policy(NULL);
    begin_manifest();
    add_history("t", 0, KRC_HISTORY_FIRST, 0);
    add_file(OLD);
    add_history("t", 0, KRC_HISTORY_RECREATED, 0);
    add_file(OLD);
    struct krc_manifest_history *other = add_history("t", 1, KRC_HISTORY_FIRST, 0);
    other->policy = KRC_POLICY_COMPACT;
    PLANS_WITH("not-compacted", "x. compacted");
    add_history("t", 1, KRC_HISTORY_RECREATED, 0);
    PLANS_WITH("not-compacted", "xx");
}
END_TEST

START_TEST(each_history_has_the_policy_of_its_own_topic)
{
    add_file(OLD);
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1)->policy = KRC_POLICY_COMPACT;
    add_file(OLD);
    add_history("t", 0, KRC_HISTORY_RECREATED, 2);
    add_file(OLD);
    add_history("t", 1, KRC_HISTORY_FIRST, 1);
    add_file(OLD);
    add_history("u", 0, KRC_HISTORY_FIRST, 2)->account.absent = 1;
    add_file(OLD);
    PLANS("...x. compacted policy compacted");
    PASSES_ON_FAILURES(make_plan());
}
END_TEST

START_TEST(the_saved_settings_are_read_once_for_a_topic)
{
    add_partition(1);
    PLANS("");
    ck_assert_int_eq(calls.reads, 1);

    save_policy("compact");
    histories->topic_id = id_of(2);
    add_file(OLD);
    PLANS(". compacted");

    begin_manifest(); /* without ids, they are those of the newest history */
    add_history("t", 0, KRC_HISTORY_FIRST, 0);
    add_file(OLD);
    add_history("t", 0, KRC_HISTORY_RECREATED, 0);
    add_file(OLD);
    PLANS(".. policy compacted");
}
END_TEST

START_TEST(the_cluster_knows_better_than_the_archive)
{
    world_open();
    histories->topic_id = world_topic("t", 1)->id;
    world.denies_cluster = true;
    group_open(true);
    serve_begin();
    SUCCEEDS(krc_config_set(config, "bootstrap.servers", serve_address(), &error));
    histories->policy = KRC_POLICY_COMPACT;
    add_file(OLD);
    PLANS("x hidden");
    serve_lock();
    world.topics->cleanup = NULL;
    serve_unlock();
    PLANS(". hidden compacted");
    serve_end();
    group_close();
    world_close();
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {each_file_expires_by_its_own_newest_record,
                                  only_force_expires_what_is_gone_and_may_be_new,
                                  files_of_earlier_releases_are_read_up_to_the_first_that_is_kept,
                                  a_row_speaks_only_for_its_own_file,
                                  what_is_not_published_or_not_looked_up_stays,
                                  a_record_of_expiry_condemns_no_file_that_is_there,
                                  an_unfinished_file_is_named_if_a_backup_would_be_rid_of_it,
                                  a_backup_does_not_recommend_itself,
                                  a_tombstone_or_a_marker_outlives_its_record,
                                  files_that_overlap_expire_together_if_the_order_counts,
                                  markers_wait_for_the_next_file,
                                  a_range_reaches_from_the_file_before_to_the_last_record,
                                  a_row_counts_the_files_of_a_history,
                                  a_backup_keeps_what_its_newest_point_needs,
                                  by_points_only_the_offsets_count,
                                  files_expire_between_a_spared_point_and_the_period,
                                  a_range_goes_on_across_files_that_have_expired_before,
                                  groups_are_named_that_have_not_read_what_expires,
                                  any_sign_of_compaction_spares_a_topic,
                                  the_safest_policy_of_a_topics_partitions_counts,
                                  an_earlier_history_gives_its_policy_only_to_one_without_any,
                                  the_policy_of_another_topic_does_not_count,
                                  without_ids_only_the_newest_histories_share_a_policy,
                                  each_history_has_the_policy_of_its_own_topic,
                                  the_saved_settings_are_read_once_for_a_topic,
                                  the_cluster_knows_better_than_the_archive};
    return run_tests("prune/plan", tests, sizeof tests / sizeof *tests, setup, teardown);
}
