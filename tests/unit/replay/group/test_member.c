/*
 * Replays as members of a group: commits without an answer, and partitions that cannot be read.
 */
#include <check.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "tests/support/consume.h"
#include "tests/support/joined.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static void begin(bool is_classic)
{
    joined_begin(is_classic);
}

static void end(void)
{
    joined_end();
}

static void nothing(void)
{
}

BOTH(reads_commits_and_leaves)
{
    joined_ok(joined_replay());
    joined_expect_all();
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 0);
    joined_ok(joined_replay()); /* there is nothing new */
    joined_expect_all();
    (void)is_classic;
}

/* With KIP-848, an offset would otherwise expire although the job runs every night. */
BOTH(an_idle_run_renews_its_offsets_with_their_lineages)
{
    char lineage[100];
    joined_ok(joined_replay());
    int commits = serve_requests(KRC_API_OFFSET_COMMIT);
    snprintf(lineage, sizeof lineage, "%.99s", joined.p[0].committed_text);
    joined_ok(joined_replay());
    ck_assert((serve_requests(KRC_API_OFFSET_COMMIT) > commits) == !is_classic);
    ck_assert_str_eq(joined.p[0].committed_text, lineage);
    joined_expect_all();
}

/* The lineage that others have left is as long as the broker allows. */
BOTH(a_lineage_is_shortened_to_the_brokers_limit)
{
    char *text = joined.p[0].committed_text;
    int len = sprintf(text, "krc1");
    for (int i = 0; i < 60; i++)
        len += sprintf(text + len, " %016x@0", i);
    joined.p[0].committed = 0;
    world.metadata_max = (size_t)len;
    joined_ok(joined_replay());
    joined_expect_all();
    joined_expect_lineage(0, "krc1 ... 0000000000000010@0 ");
    (void)is_classic;
}

BOTH(a_limit_that_no_lineage_fits)
{
    world.metadata_max = 10;
    ck_assert_int_eq(joined_replay(), KRC_E_REFUSED);
    check_says(joined.error.message, "offset.metadata.max.bytes");
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 0);
    (void)is_classic;
}

/* ---- Lost answers --------------------------------------------------------------------------- */

/* The group has committed it. */
BOTH(a_commit_whose_answer_is_lost)
{
    serve_lose_answer(KRC_API_OFFSET_COMMIT);
    joined_ok(joined_replay());
    joined_expect_all();
    check_says(joined.notes, "the group has assigned it to another member");
    ck_assert_int_ge(group.next_id, 2); /* as a new member, because the first one was removed */
    (void)is_classic;
}

/* The group has not committed it. */
BOTH(a_commit_that_is_lost)
{
    serve_lose(KRC_API_OFFSET_COMMIT, 1);
    joined_ok(joined_replay());
    joined_expect_all();
    check_says(joined.notes, "no response to OffsetCommit");
    ck_assert_int_ge(group.next_id, 2);
    (void)is_classic;
}

BOTH(renewals_that_are_always_lost_do_not_fail_a_run)
{
    joined_ok(joined_replay());
    int members = group.next_id;
    serve_lose(KRC_API_OFFSET_COMMIT, 1000);
    joined_ok(joined_replay());
    ck_assert_int_le(group.next_id, members + 2);
    joined_expect_all();
    (void)is_classic;
}

/* A replay that has to end does not retry for ever. */
BOTH(commits_that_are_always_lost)
{
    serve_lose(KRC_API_OFFSET_COMMIT, 1000);
    ck_assert_int_eq(joined_replay(), KRC_E_IO);
    check_says(joined.error.message, "no response to OffsetCommit");
    ck_assert_int_eq(serve_requests(KRC_API_OFFSET_COMMIT), 3);
    serve_lose(KRC_API_OFFSET_COMMIT, 0);
    joined_ok(joined_replay());
    joined_expect_all();
    (void)is_classic;
}

static void *fork_replay(void *arg)
{
    pid_t *child = arg;
    serve_lock(); /* else the child may inherit a lock that the broker's thread holds */
    *child = fork();
    serve_unlock();
    if (*child != 0)
        return NULL;
    joined.options.stop = NULL; /* the test controls the group here */
    _exit(krc_replay(joined.config, &joined.options, &joined.error) == 0 ? 0 : 1);
}

/* A new thread forks.  Otherwise, qemu 7.2 gives a thread of the child the number that the broker's
 * thread had, and aborts. */
static pid_t start_replay(void)
{
    pid_t child = -1;
    pthread_t thread;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, 8 << 20); /* musl's default is too small */
    ck_assert_int_eq(pthread_create(&thread, &attributes, fork_replay, &child), 0);
    pthread_attr_destroy(&attributes);
    pthread_join(thread, NULL);
    ck_assert_int_gt(child, 0);
    return child;
}

static void await_request(enum krc_api_name api, int earlier)
{
    for (int i = 0; i < JOINED_LOOKS && serve_requests(api) == earlier; i++) {
        joined_look(NULL);
        usleep(10000);
    }
    ck_assert_int_gt(serve_requests(api), earlier);
}

/* Replays in another process, which is killed when it has sent a request of that kind. */
static void replay_and_kill(enum krc_api_name api)
{
    int status, earlier = 0;
    bool renews = joined.p[0].committed >= 0 && !group.is_classic;
    serve_hold(renews ? KRC_API_FETCH : api);
    pid_t child = start_replay();
    if (renews) { /* the renewal comes before the first fetch */
        await_request(KRC_API_FETCH, 0);
        earlier = serve_requests(api);
        serve_hold(api);
    }
    await_request(api, earlier);
    kill(child, SIGKILL);
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(WIFSIGNALED(status));
    ck_assert(group_m(1)->is_there);
    serve_hold(KRC_API_COUNT);
}

/* The killed member stays in the group until its session times out. */
BOTH(a_replay_that_was_killed)
{
    replay_and_kill(KRC_API_OFFSET_COMMIT);
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 1);
    joined.options.recover = true;
    joined_ok(joined_replay());
    check_says(joined.notes, "the group has the commit of offsets 0 to 5: they stay");
    ck_assert(!group_m(1)->is_there);
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 0);
    joined.options.recover = false;
    joined_ok(joined_replay());
    joined_expect_all();
    (void)is_classic;
}

static void (*edit_of_server)(enum krc_api_name api, void *response);

static void lack_the_second_partition(enum krc_api_name api, void *response)
{
    edit_of_server(api, response);
    if (api == KRC_API_METADATA)
        ((struct krc_metadata_response *)response)->topics[0].partition_count = 1;
}

BOTH(a_lagging_broker_does_not_make_a_topic_deleted)
{
    joined.p[0].committed = world.topics[1].partitions[0].committed = JOINED_RECORDS;
    replay_and_kill(KRC_API_OFFSET_COMMIT);
    ck_assert_int_eq(joined_query("SELECT partition FROM pending"), 1);
    serve_lock();
    edit_of_server = world.edit;
    world.edit = lack_the_second_partition;
    serve_unlock();
    joined.options.recover = true;
    joined_ok(joined_replay());
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 0);
    (void)is_classic;
}

/* The next run removes the killed member, although no commit is pending, and does not wait for its
 * session to time out. */
BOTH(a_replay_that_was_killed_while_it_read)
{
    const char *stored = "SELECT count(*) FROM settings WHERE name = 'member.id' AND value != ''";
    replay_and_kill(KRC_API_FETCH);
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 0);
    ck_assert_int_eq(joined_query(stored), 1);
    joined_ok(joined_replay());
    joined_expect_all();
    ck_assert_int_eq(joined_query(stored), 0); /* it has left */
    (void)is_classic;
}

static void end_session(void)
{
    if (serve_requests(KRC_API_FETCH) == 0)
        return;
    serve_lock();
    group_remove(1);
    serve_unlock();
    serve_hold(KRC_API_COUNT);
    joined.script = NULL;
}

/* For a classic member, the answer to a commit may report it before a heartbeat does. */
BOTH(a_session_that_has_ended)
{
    joined_set("heartbeat.interval.ms", "10000");
    serve_hold(KRC_API_FETCH);
    joined.script = end_session;
    joined_ok(joined_replay());
    joined_expect_all();
    check_says(joined.notes,
               is_classic ? "UNKNOWN_MEMBER_ID" : "the group has assigned it to another member");
    (void)is_classic;
}

/* ---- Rejected commits, unreadable partitions ------------------------------------------------ */

/* A transaction has rows of one partition: a rejected commit does not affect the next one. */
BOTH(a_table_whose_commit_is_refused)
{
    char to[540];
    snprintf(to, sizeof to, "sqlite:%s", tempdir_path("out.db"));
    joined.options.to = to;
    joined.options.follow = true;
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 100);
    ck_assert_int_eq(joined_replay(), KRC_E_REFUSED);
    check_says(joined.error.message, "TOPIC_AUTHORIZATION_FAILED");
    ck_assert_str_eq(joined.error.topic, "t");
    ck_assert_int_eq(joined.error.partition, 0);
    snprintf(joined.database, sizeof joined.database, "%s", to + strlen("sqlite:"));
    ck_assert_int_eq(joined_query("SELECT count(*) FROM records"
                                  " WHERE topic = 't' AND partition = 0"),
                     0);
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 0);
    (void)is_classic;
}

/* Otherwise the member would keep the partition without reading it. */
BOTH(a_partition_that_cannot_be_read)
{
    joined.p[1].log.data[joined.p[1].log.len - 1] ^= 1;
    joined.options.follow = true;
    ck_assert_int_eq(joined_replay(), KRC_E_CORRUPT);
    ck_assert_int_eq(joined.error.partition, 1);
    ck_assert(!group_m(1)->is_there);
    ck_assert_int_le(joined.p[1].committed, 0);
    (void)is_classic;
}

/* ---- Lost, and assigned again --------------------------------------------------------------- */

static void wait_until(bool (*is_so)(void))
{
    for (int i = 0; i < JOINED_LOOKS; i++) {
        serve_lock();
        bool so = is_so();
        serve_unlock();
        if (so)
            return;
        usleep(10000);
    }
}

static bool the_other_has_it(void)
{
    return group_m(2)->has == group_set("t-0");
}

static bool we_have_it_again(void)
{
    return group_m(1)->has == group_set("t-0 t-1 u-0");
}

/* The first OffsetFetch is answered after another member has had t-0, and lost it. */
static void *give_away_and_back(void *arg)
{
    while (serve_requests(KRC_API_OFFSET_FETCH) == 0)
        usleep(10000);
    serve_lock();
    group_join("t u");
    group_target(2, "t-0");
    group_target(1, "t-1 u-0");
    serve_unlock();
    wait_until(the_other_has_it);
    serve_lock();
    joined.p[0].committed = 3;
    strcpy(joined.p[0].committed_text, "krc1 00000000000000bb@0");
    group_remove(2);
    group_target(1, "t-0 t-1 u-0");
    serve_unlock();
    wait_until(we_have_it_again);
    usleep(100000); /* krc reads the response */
    serve_hold(KRC_API_COUNT);
    return arg;
}

START_TEST(offsets_of_an_earlier_request)
{
    pthread_t thread;
    begin(false);
    serve_hold(KRC_API_OFFSET_FETCH);
    ck_assert_int_eq(pthread_create(&thread, NULL, give_away_and_back, NULL), 0);
    joined_ok(joined_replay());
    pthread_join(thread, NULL);
    joined_expect_file("t-0.00000000000000000000.jsonl", 0, 0);
    joined_expect_file("t-0.00000000000000000003.jsonl", 3, JOINED_RECORDS);
    joined_expect_lineage(0, "krc1 00000000000000bb@0 ");
    end();
}
END_TEST

/* ---- Partitions of others ------------------------------------------------------------------- */

static bool wants_all(void *arg, const struct krc_partition *partition)
{
    (void)arg, (void)partition;
    return true;
}

static void make_another(void)
{
    if (serve_requests(KRC_API_OFFSET_COMMIT) == 0)
        return;
    serve_lock();
    world.topics[0].count = 3;
    put_plain(&joined.p[2], JOINED_RECORDS);
    serve_unlock();
    joined.script = NULL;
}

static bool stop_after_metadata(void *arg)
{
    static int seen;
    if (joined.script != NULL)
        seen = serve_requests(KRC_API_METADATA);
    return joined_look(arg) ||
           (joined.script == NULL && serve_requests(KRC_API_METADATA) > seen + 5);
}

/* A new partition is not read before the group assigns it. */
START_TEST(a_partition_that_is_created_meanwhile)
{
    begin(false);
    joined_set("metadata.max.age.ms", "50");
    joined.options.follow = true;
    joined.options.wants = wants_all;
    joined.options.stop = stop_after_metadata;
    joined.script = make_another;
    joined_ok(joined_replay());
    joined_expect_file("t-2.00000000000000000000.jsonl", 0, 0);
    ck_assert_ptr_null(strstr(joined.notes, "t-2"));
    end();
}
END_TEST

/* ---- An unavailable coordinator ------------------------------------------------------------- */

static bool is_done;
static atomic_uint skipped_ms;

uint64_t test_hrtime(void) __asm__("__wrap_uv_hrtime");

/* The client's clock jumps while the brokers are mute, so long timeouts cost no time. */
uint64_t test_hrtime(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return ((uint64_t)now.tv_sec * 1000 + skipped_ms) * 1000000 + (uint64_t)now.tv_nsec;
}

static void set_mute(bool is_mute)
{
    serve_lock();
    for (int i = 1; i < WORLD_NODES; i++)
        world.nodes[i].is_mute = is_mute;
    serve_unlock();
}

static void note_all_read(void *arg, const struct krc_replay_progress *progress)
{
    (void)arg;
    is_done = progress->records >= 3 * JOINED_RECORDS;
}

static void fall_asleep_in_commit(void)
{
    if (serve_requests(KRC_API_OFFSET_COMMIT) != 1)
        return;
    set_mute(true);
    skipped_ms += 500;
}

static void wake_up_when_missed(void)
{
    if (strstr(joined.notes, "asking again") == NULL) {
        fall_asleep_in_commit();
        return;
    }
    set_mute(false);
    serve_hold(KRC_API_COUNT);
    serve_lock();
    is_done = world_find(krc_bytes_of("u"))->partitions[0].committed == JOINED_RECORDS &&
              joined.p[0].committed == JOINED_RECORDS && joined.p[1].committed == JOINED_RECORDS;
    serve_unlock();
}

static bool stop_when_done(void *arg)
{
    return joined_look(arg) || is_done;
}

static void follow_impatiently(void)
{
    joined_set("default.api.timeout.ms", "2700"); /* less than a stop waits for a commit */
    joined_set("request.timeout.ms", "1800");
    joined.options.follow = true;
    joined.options.stop = stop_when_done;
    is_done = false;
}

/* With `follow`, a coordinator that does not answer for a while does not end the replay. */
BOTH(a_coordinator_that_answers_again)
{
    follow_impatiently();
    serve_hold(KRC_API_OFFSET_COMMIT);
    joined.script = wake_up_when_missed;
    joined_ok(joined_replay());
    check_says(joined.notes, "nothing is written until there is an answer");
    joined_expect_all();
    (void)is_classic;
}

/* The result of one commit is unknown; the others were not sent. */
BOTH(a_coordinator_that_does_not_answer)
{
    follow_impatiently();
    serve_hold(KRC_API_OFFSET_COMMIT);
    joined.script = fall_asleep_in_commit;
    joined.options.progress = note_all_read;
    int rc = joined_replay();
    ck_assert_msg(rc == KRC_E_TIMEOUT || rc == KRC_E_IO, "%d: %s", rc, joined.notes);
    check_says(joined.error.message, "cannot tell whether ");
    check_says(joined.error.message, "the next run, or --recover, asks again");
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 1);
    joined.script = NULL;
    set_mute(false);
    serve_hold(KRC_API_COUNT);
    joined.options.follow = false;
    joined.options.stop = joined_look;
    joined_ok(joined_replay());
    joined_expect_all();
    (void)is_classic;
}

/* We must not take it from the member that has the id now. */
BOTH(another_has_our_instance_id)
{
    joined_set("group.instance.id", "i");
    world_fail(KRC_API_OFFSET_COMMIT, 0, KRC_KAFKA_FENCED_INSTANCE_ID, 1);
    ck_assert_int_eq(joined_replay(), KRC_E_REFUSED);
    check_says(joined.error.message, "FENCED_INSTANCE_ID");
    ck_assert_int_eq(group.next_id, 1);
    (void)is_classic;
}

BOTH(a_missing_topic_beside_a_pattern)
{
    static const char *const topics[] = {"^t", "missing"};
    joined.options.topics = topics;
    joined.options.topic_count = 2;
    ck_assert_int_eq(joined_replay(), KRC_E_INCOMPLETE);
    check_says(joined.error.message, "missing: the topic was not read");
    joined_expect_file("t-0.00000000000000000000.jsonl", 0, JOINED_RECORDS);
    (void)is_classic;
}

START_TEST(a_static_member_does_not_end_before_it_knows_of_unassigned_partitions)
{
    begin(true);
    joined_set("group.instance.id", "i");
    world.topics[0].count = 1;
    joined_ok(joined_replay());
    serve_lock();
    world.topics[0].count = 2;
    world_fail(KRC_API_DESCRIBE_GROUPS, -1, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 4);
    serve_unlock();
    joined_ok(joined_replay());
    ck_assert_int_eq(joined.p[1].committed, JOINED_RECORDS);
    end();
}
END_TEST

/* In a new, empty table, pending commits would be forgotten. */
BOTH(a_table_of_pending_commits_that_is_gone)
{
    joined_ok(joined_replay());
    joined_query("DROP TABLE pending_offsets");
    ck_assert_int_eq(joined_replay(), KRC_E_STORE);
    check_says(joined.error.message, joined.database);
    check_says(joined.error.message, "has no table \"pending_offsets\"");
    (void)is_classic;
}

int main(void)
{
    const TTest *const cases[] = {
        reads_commits_and_leaves,
        an_idle_run_renews_its_offsets_with_their_lineages,
        a_lineage_is_shortened_to_the_brokers_limit,
        a_limit_that_no_lineage_fits,
        a_commit_whose_answer_is_lost,
        a_commit_that_is_lost,
        renewals_that_are_always_lost_do_not_fail_a_run,
        commits_that_are_always_lost,
        a_replay_that_was_killed,
        a_lagging_broker_does_not_make_a_topic_deleted,
        a_replay_that_was_killed_while_it_read,
        a_session_that_has_ended,
        a_table_whose_commit_is_refused,
        a_partition_that_cannot_be_read,
        offsets_of_an_earlier_request,
        a_partition_that_is_created_meanwhile,
        a_coordinator_that_answers_again,
        a_coordinator_that_does_not_answer,
        another_has_our_instance_id,
        a_missing_topic_beside_a_pattern,
        a_static_member_does_not_end_before_it_knows_of_unassigned_partitions,
        a_table_of_pending_commits_that_is_gone};
    return run_tests("replay/member", cases, sizeof cases / sizeof *cases, nothing, nothing);
}
