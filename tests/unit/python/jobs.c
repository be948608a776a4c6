/*
 * The C side of test_findings.py: does one job through the public headers, prints the name of each
 * finding, and exits with the verdict.
 *
 *     jobs VERB FIRST SECOND PROPERTY=VALUE...
 */
#include <krc-bindings.h>
#include <krc-admin.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static krc_config *config;
static krc_findings *findings;
static krc_error error;

#define TRY(call)       \
    do {                \
        if ((call) < 0) \
            return -1;  \
    } while (0)

static bool is_of_topic(void *name, const char *topic, int32_t partition)
{
    (void)partition;
    return strcmp(name, topic) == 0;
}

static struct krc_replay_partition partitions[8];
static size_t partition_count;
static krc *consumer;

static int list_partitions(char *topic)
{
    struct krc_partition p;
    TRY(krc_open(&consumer, config, &error));
    TRY(krc_load_topics(consumer, (const char *[]){topic}, 1, &error));
    krc_findings_add_absent(findings, consumer, is_of_topic, topic, KRC_NO_END);
    for (size_t i = 0; partition_count < 8 && krc_source_partition(consumer, i, &p); i++)
        if (strcmp(p.topic, topic) == 0)
            partitions[partition_count++] =
                (struct krc_replay_partition){topic, p.partition, KRC_EARLIEST, KRC_NO_END};
    return 0;
}

static int read_topic(char *topic, const char *start)
{
    struct krc_event event;
    krc_batch *batch;
    TRY(list_partitions(topic));
    for (size_t i = 0; i < partition_count; i++)
        TRY(krc_assign(consumer, topic, partitions[i].partition, strtoll(start, NULL, 10),
                       KRC_PRESENT_END, &error));
    while (!krc_ended(consumer)) {
        if (krc_poll(consumer, 100, &batch) < 0)
            krc_findings_add_error(findings, krc_last_error(consumer));
        krc_release(batch);
        while (krc_event_next(consumer, &event) == 1)
            krc_findings_add_event(findings, &event);
    }
    return 0;
}

static int find_start(char *topic, const char *since_ms)
{
    struct krc_offset_query query = {topic, 0, KRC_OFFSET_FOR_TIME,
                                     .timestamp_ms = strtoll(since_ms, NULL, 10)};
    TRY(list_partitions(topic));
    return krc_list_window_starts(consumer, &query, 1, KRC_UNTIL_TIME(query.timestamp_ms + 1),
                                  &error);
}

static int replay_as(enum krc_replay_format format, char *topic, const char *to)
{
    TRY(list_partitions(topic));
    const krc_replay_options options = {.to = to,
                                        .format = format,
                                        .jobs = 1,
                                        .partitions = partitions,
                                        .partition_count = partition_count};
    return krc_replay(config, &options, &error);
}

static int look_at_archive(const char *verb, const char *archive, const char *before_ms)
{
    krc_verification *verification = NULL;
    krc_archive_file_list *files = NULL;
    krc_restore_point_list *points = NULL;
    krc_pruning *pruning = NULL;
    int rc = strcmp(verb, "verify") == 0
                 ? krc_verify_archive(config, archive, NULL, &verification, &error)
             : strcmp(verb, "files") == 0 ? krc_list_files(config, archive, NULL, &files, &error)
             : strcmp(verb, "points") == 0
                 ? krc_list_points(config, archive, NULL, &points, &error)
                 : krc_prune(config, archive, strtoll(before_ms, NULL, 10), NULL, &pruning, &error);
    krc_verification_free(verification);
    krc_archive_file_list_free(files);
    krc_restore_point_list_free(points);
    krc_pruning_free(pruning);
    return rc;
}

static krc_admin *admin, *other;
static krc_options *options;

/* `option` is NAME=VALUE. */
static int plan_restore(const char *archive, char *option)
{
    krc_restore *restore;
    char *value = strchr(option, '=');
    *value++ = '\0';
    TRY(krc_admin_open(&admin, config, &error));
    TRY(krc_options_set(options, "log-dir", archive, &error));
    TRY(krc_options_set(options, option, value, &error));
    TRY(krc_admin_plan_restore(admin, options, &restore, &error));
    krc_restore_free(restore);
    return 0;
}

/* What is wrong is a finding already. */
static int back_up(const char *topic, const char *to)
{
    TRY(krc_options_set(options, "topic", topic, &error));
    return krc_run_backup(config, to, options, &error) < 0 && !krc_findings_verdict(findings, true)
               ? -1
               : 0;
}

static int check_backup(const char *archive, const char *max_age_ms)
{
    struct krc_backup_status *status;
    TRY(krc_options_set(options, "max-age-ms", max_age_ms, &error));
    TRY(krc_check_backup(config, archive, options, &status, &error));
    krc_backup_status_free(status);
    return 0;
}

static int plan_repair(const char *archive)
{
    TRY(krc_options_set(options, "dry-run", "true", &error));
    return krc_repair(config, archive, options, &error) < 0 && !krc_findings_verdict(findings, true)
               ? -1
               : 0;
}

static int open_both(const char *copy)
{
    TRY(krc_admin_open(&admin, config, &error));
    TRY(krc_config_set(config, "log.dirs", copy, &error));
    return krc_admin_open(&other, config, &error);
}

static int compare(const char *topic, const char *copy)
{
    krc_comparison_list *list;
    TRY(open_both(copy));
    TRY(krc_options_select(options, topic, KRC_ALL_PARTITIONS, &error));
    TRY(krc_admin_compare(admin, other, options, &list, &error));
    krc_comparison_list_free(list);
    return 0;
}

static int translate(const char *file, const char *copy)
{
    krc_translation *translation;
    TRY(open_both(copy));
    TRY(krc_admin_translate_file(admin, other, file, NULL, NULL, &translation, &error));
    krc_findings_add_translation(findings, translation);
    krc_translation_free(translation);
    return 0;
}

static int run(const char *verb, char *first, char *second, char **properties)
{
    for (char *value; *properties != NULL && (value = strchr(*properties, '=')) != NULL;
         properties++) {
        *value = '\0';
        TRY(krc_config_set(config, *properties, value + 1, &error));
    }
    return strcmp(verb, "read") == 0        ? read_topic(first, second)
           : strcmp(verb, "moment") == 0    ? find_start(first, second)
           : strcmp(verb, "jsonl") == 0     ? replay_as(KRC_REPLAY_JSONL, first, second)
           : strcmp(verb, "parquet") == 0   ? replay_as(KRC_REPLAY_PARQUET, first, second)
           : strcmp(verb, "backup") == 0    ? back_up(first, second)
           : strcmp(verb, "status") == 0    ? check_backup(first, second)
           : strcmp(verb, "repair") == 0    ? plan_repair(first)
           : strcmp(verb, "restore") == 0   ? plan_restore(first, second)
           : strcmp(verb, "compare") == 0   ? compare(first, second)
           : strcmp(verb, "translate") == 0 ? translate(first, second)
                                            : look_at_archive(verb, first, second);
}

int main(int argc, char **argv)
{
    const struct krc_finding *finding;
    config = krc_config_new();
    findings = krc_findings_new();
    options = krc_options_new();
    if (argc < 4 || config == NULL || findings == NULL || options == NULL)
        return 2;
    krc_config_set_findings(config, findings);
    if (run(argv[1], argv[2], argv[3], argv + 4) < 0)
        krc_findings_add_error(findings, &error);
    for (size_t i = 0; (finding = krc_finding_at(findings, i)) != NULL; i++)
        puts(finding->name);
    int verdict =
        krc_findings_verdict(findings, strcmp(krc_config_get(config, "strict"), "true") == 0);
    krc_close(consumer);
    krc_admin_close(admin);
    krc_admin_close(other);
    krc_options_free(options);
    krc_config_free(config);
    krc_findings_free(findings);
    return verdict;
}
