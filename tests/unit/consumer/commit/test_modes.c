/*
 * Which mode a consumer is in, and the rules that hold for each row of the table of commits.
 */
#include <string.h>

#include "tests/unit/consumer/bare.h"

/*
 * Each letter is a fact about the program: automatic commits, commit.Manual, krc.confluent's store,
 * latest, an attached database, a tool, krc_read, a producer, Staging, a store, a joined group,
 * and automatic commits that are only the default, and so yield to a producer.
 */
static enum krc_commit_mode mode_of(const char *facts)
{
    static const struct krc_reader_hooks hooks;
    static char member_id[] = "m";
    begin_bare();
    config.auto_commit = strchr(facts, 'a') != NULL;
    config.commits_manually = strchr(facts, 'M') != NULL;
    config.asks_group = strchr(facts, 'c') != NULL;
    config.reset_policy = strchr(facts, 'l') ? KRC_RESET_LATEST : KRC_RESET_EARLIEST;
    handle.is_attached = strchr(facts, 'd') != NULL;
    handle.is_of_tool = strchr(facts, 't') != NULL;
    handle.reader.hooks = strchr(facts, 'r') ? &hooks : NULL;
    handle.reader.yields_to_producer = strchr(facts, 'y') != NULL;
    handle.member_id = strchr(facts, 'p') ? member_id : NULL;
    handle.commits.staging = strchr(facts, 'S') ? (void *)&handle : NULL;
    if (strchr(facts, 's'))
        use_store();
    if (strchr(facts, 'g'))
        join_group();
    return krc_commit_mode_of(&handle);
}

static const struct {
    const char *facts;
    enum krc_commit_mode mode;
} programs[] = {
    {"", KRC_MODE_OUTSIDER},    {"l", KRC_MODE_OUTSIDER},       {"cl", KRC_MODE_OUTSIDER},
    {"s", KRC_MODE_STORE},      {"sl", KRC_MODE_STORE},         {"g", KRC_MODE_MEMBER},
    {"gs", KRC_MODE_MEMBER},    {"a", KRC_MODE_AUTOMATIC},      {"arg", KRC_MODE_AUTOMATIC},
    {"agp", KRC_MODE_MIXED},    {"gp", KRC_MODE_TRANSACTIONAL}, {"rgp", KRC_MODE_TRANSACTIONAL},
    {"rg", KRC_MODE_READER},    {"rs", KRC_MODE_READER},        {"r", KRC_MODE_MANUAL},
    {"Mg", KRC_MODE_MANUAL},    {"Ma", KRC_MODE_TIMED},         {"Mar", KRC_MODE_MANUAL},
    {"ts", KRC_MODE_MANUAL},    {"dsar", KRC_MODE_MANUAL},      {"dscl", KRC_MODE_MANUAL},
    {"Sg", KRC_MODE_MANUAL},    {"MSgl", KRC_MODE_CONFLUENT},   {"Mscl", KRC_MODE_CONFLUENT},
    {"MSglp", KRC_MODE_MANUAL}, {"sc", KRC_MODE_MANUAL},        {"argpy", KRC_MODE_TRANSACTIONAL},
};

START_TEST(the_mode_follows_from_properties_and_calls)
{
    ck_assert_msg(mode_of(programs[_i].facts) == programs[_i].mode, "%s", programs[_i].facts);
}
END_TEST

static bool commits(int mode, enum krc_commit_occasion occasion)
{
    return krc_commit_action_of(mode, occasion) != KRC_COMMITS_NOTHING;
}

/* A poll's end uses the timer, and the code that stores positions asks only about losses. */
START_TEST(each_row_keeps_the_rules_that_the_code_relies_on)
{
    ck_assert(commits(_i, KRC_AT_END) == commits(_i, KRC_AT_TIMER));
    ck_assert(commits(_i, KRC_AT_LOSS) || !(commits(_i, KRC_AT_START) || commits(_i, KRC_AT_IDLE)));
    /* A position may include finished records only if krc may commit them anyway. */
    ck_assert(krc_commit_action_of(_i, KRC_AT_LOSS) != KRC_COMMITS_PASS ||
              commits(_i, KRC_AT_REVOCATION));
    ck_assert(commits(_i, KRC_AT_LOSS) == (_i != KRC_MODE_MANUAL && _i != KRC_MODE_TIMED));
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: the modes", NULL, NULL);
    tcase_add_loop_test(tc, the_mode_follows_from_properties_and_calls, 0, COUNT(programs));
    tcase_add_loop_test(tc, each_row_keeps_the_rules_that_the_code_relies_on, 0, KRC_MODE_COUNT);
    return end_tests("commit: the modes", tc);
}
