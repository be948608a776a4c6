/*
 * Whose settings a comparison trusts, for each kind of source.
 */
#include "admin/settings/describe.h"
#include "archive/reading/partition.h"
#include "backup/restore/saved.h"
#include "consumer/private.h"
#include "migrate/compare/policy.h"
#include "tests/support/fake.h"

enum kind { CLUSTER, ARCHIVE, LOG_DIRECTORY };

static struct side {
    enum kind kind;
    const char *policy, *limit; /* NULL: none; the setting `limit` is 0 */
} source, copy;
static krc_admin admins[KRC_SIDES];
static krc handle;
static krc_error error;
static struct krc_comparing c = {{&admins[0], &admins[1]}, {&handle, &handle}, .error = &error};
static struct krc_comparison row = {"source", "copy", .is_in_source = true, .is_in_target = true};
static struct krc_manifest manifest;
static struct krc_manifest_history history = {.manifest = &manifest, .topic = "source"};
static struct krc_archived_partition archived = {.history = &history};
static struct krc_log_place place;
static struct krc_cleanup_policy policy;

static struct krc_topic_settings settings_of(const struct side *side)
{
    struct krc_topic_settings s = {.list = calloc(2, sizeof *s.list)};
    if (side->policy != NULL)
        s.list[s.count++] = (struct krc_topic_setting){"cleanup.policy", side->policy, true};
    if (side->limit != NULL)
        s.list[s.count++] = (struct krc_topic_setting){side->limit, "0", true};
    return s;
}

FAKE(bool, krc_admin_has_cluster, const krc_admin *admin)
{
    return (admin == admins ? source : copy).kind == CLUSTER;
}

/* The broker does not know the topic at first. */
FAKE(int, krc_make_calls, struct krc_client *client, struct krc_request *calls, size_t count,
     krc_error *why)
{
    struct krc_describing *d = calls->arg;
    bool is_source = d->body.resources[0].name.data[0] == 's';
    struct krc_description topic = {.error_code = KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION};
    ck_assert(count == 1 && d->body.resource_count == 1 && d->take(d->arg, &topic, why) == 1);
    topic = (struct krc_description){.settings = settings_of(is_source ? &source : &copy)};
    ck_assert(d->take(d->arg, &topic, why) == 0);
    free(topic.settings.list);
    return step(why, is_source ? "ask source" : "ask copy");
}

FAKE(const struct krc_log_place *, krc_log_places_get, const struct krc_log_places *places,
     const char *topic, int32_t partition)
{
    place.provider = source.kind == ARCHIVE ? &archived.provider : NULL;
    return &place;
}

FAKE(int, krc_saved_topic_get, struct krc_saved_topic *saved, struct krc_storage *storage,
     const char *name, krc_error *why)
{
    *saved = (struct krc_saved_topic){.id = {{1}}, .settings = settings_of(&source)};
    KRC_TRY(step(why, "read"));
    return source.policy != NULL;
}

FAKE_VARIADIC(void, krc_admin_note, const krc_config *config, enum krc_kind kind,
              const char *format)
{
    step(NULL, "note");
}

FAKE_VARIADIC(void, krc_admin_report, const krc_config *config, enum krc_found kind,
              struct krc_spot spot, const char *format)
{
    step(NULL, "warn");
}

static int load_again(void)
{
    KRC_TRY(krc_cleanup_policy_load(&policy, &c, &row));
    return (int)policy.origin;
}

static int load(void)
{
    policy = (struct krc_cleanup_policy){0};
    return load_again();
}

static int warn(void)
{
    return krc_warn_if_copy_expires(&c, &row);
}

static bool has_no_limits(void)
{
    return !policy.retention.is_known && policy.retention.ms == -1 && policy.retention.bytes == -1;
}

START_TEST(a_cluster_is_asked_once_for_each_topic)
{
    RETURNS(load(), KRC_SETTINGS_UNKNOWN, "ask source");
    RETURNS(load_again(), KRC_SETTINGS_UNKNOWN, "");
    ck_assert(has_no_limits());
    row.topic = "second";
    source.policy = "delete";
    RETURNS(load_again(), KRC_SETTINGS_OF_SOURCE, "ask source");
    ck_assert(policy.retention.is_known && policy.retention.deletes);
}
END_TEST

START_TEST(saved_settings_count_if_they_are_whole_and_not_a_namesakes)
{
    source = (struct side){ARCHIVE, "delete", "retention.ms"};
    fail_at("read", KRC_E_CORRUPT);
    RETURNS(load(), KRC_E_CORRUPT, "read");
    ck_assert(has_no_limits());
    history.topic_id.bytes[0] = 2;
    RETURNS(load(), KRC_SETTINGS_UNKNOWN, "read; ask copy");
    history.topic_id.bytes[0] = 1;
    RETURNS(load_again(), KRC_SETTINGS_OF_SOURCE, "read");
    RETURNS(load_again(), KRC_SETTINGS_OF_SOURCE, "");
}
END_TEST

START_TEST(the_copy_lends_its_policy_but_never_its_limits)
{
    source.kind = LOG_DIRECTORY;
    copy = (struct side){CLUSTER, "compact,delete", "retention.ms"};
    RETURNS(load(), KRC_SETTINGS_INFERRED, "ask copy; note");
    ck_assert(has_no_limits() && policy.retention.compacts && policy.retention.deletes);
}
END_TEST

START_TEST(the_sources_traces_outrank_the_copy)
{
    source.kind = LOG_DIRECTORY;
    place.cleaned_to = 1;
    RETURNS(load(), KRC_SETTINGS_INFERRED, "ask copy");
    ck_assert(policy.retention.compacts && !policy.retention.deletes);
    place.high_watermark = -1;
    RETURNS(load(), KRC_SETTINGS_UNKNOWN, "ask copy");
    source.kind = ARCHIVE;
    history.policy = KRC_POLICY_DELETE;
    copy.policy = "compact";
    RETURNS(load(), KRC_SETTINGS_INFERRED, "read; ask copy");
    ck_assert(!policy.retention.compacts && policy.retention.deletes);
}
END_TEST

START_TEST(only_a_copy_that_deletes_lasting_keys_gets_a_warning)
{
    RETURNS(warn(), KRC_OK, "ask source");
    source.policy = "compact,delete";
    RETURNS(warn(), KRC_OK, "ask source");
    source.policy = "compact";
    copy.policy = "delete";
    RETURNS(warn(), KRC_OK, "ask source; ask copy");
    copy.limit = _i == 0 ? "retention.ms" : "retention.bytes";
    RETURNS(warn(), KRC_OK, "ask source; ask copy; warn");
    fail_at("ask", KRC_E_REFUSED);
    RETURNS(warn(), KRC_OK, "ask source");
    fail_at("ask", _i == 0 ? KRC_E_NOMEM : KRC_E_INTERRUPTED);
    RETURNS(warn(), failing_code, "ask source");
    copy.kind = LOG_DIRECTORY;
    RETURNS(warn(), KRC_OK, "");
    copy.kind = CLUSTER;
    *(_i == 0 ? &row.is_in_source : &row.is_in_target) = false;
    RETURNS(warn(), KRC_OK, "");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("compare: policies", NULL, NULL);
    tcase_add_test(tc, a_cluster_is_asked_once_for_each_topic);
    tcase_add_test(tc, saved_settings_count_if_they_are_whole_and_not_a_namesakes);
    tcase_add_test(tc, the_copy_lends_its_policy_but_never_its_limits);
    tcase_add_test(tc, the_sources_traces_outrank_the_copy);
    tcase_add_loop_test(tc, only_a_copy_that_deletes_lasting_keys_gets_a_warning, 0, 2);
    return end_tests("compare: policies", tc);
}
