/*
 * Stores the settings with which an output was created, and refuses a run whose settings would
 * write something else.
 */
#include <stdio.h>

#include "consumer/source/history.h"
#include "output/layout_notes.h"
#include "output/output.h"
#include "output/policy.h"
#include "output/time_field.h"
#include "store_tables/rename_group.h"
#include "store_tables/sinks.h"

struct setting {
    const char *name, *advice, *value;
    const char *once; /* the value for outputs that are older than the setting */
};

/* Only an output that has a time field stores this setting. */
static const char time_setting[] = "partition.time.field";

/* "1024", "24h", "15m", "1024, 1h", "none", "1h by value.time".  Releases before 1.0 ignore the setting of
 * the time field, but refuse another rotation.  They can still read the output, because
 * "partition.by" tells them the names of its files. */
static void describe_rotation(const struct krc_output *out, char *text, size_t size)
{
    enum { MINUTE_MS = 60 * 1000, HOUR_MS = 60 * MINUTE_MS };
    long long bytes = out->options.rotate_bytes, ms = out->period_ms;
    size_t len = bytes > 0 ? (size_t)snprintf(text, size, "%lld%s", bytes, ms > 0 ? ", " : "") : 0;
    if (ms % MINUTE_MS != 0)
        snprintf(text + len, size - len, "%lldms", ms);
    else if (ms % HOUR_MS != 0)
        snprintf(text + len, size - len, "%lldm", ms / MINUTE_MS);
    else if (ms > 0)
        snprintf(text + len, size - len, "%lldh", ms / HOUR_MS);
    else if (len == 0)
        snprintf(text, size, "none");
    len = strlen(text);
    if (out->time_field != NULL)
        snprintf(text + len, size - len, " by %s", krc_time_field_text(out->time_field));
}

static int refuse_other(const struct krc_output *out, const struct setting *now, const char *then,
                        const char *more, krc_error *error)
{
    return krc_fail(
        error, KRC_E_MISMATCH,
        "%s was started with %s \"%.255s\", and this run has \"%.255s\": change %s, or use "
        "another target%s",
        out->path, now->name, then, now->value, now->advice, more);
}

/* An output that was started without a known cluster goes on only if topic ids prove that this
 * is it: another topic of the same name may have the same offsets. */
static int change_cluster(struct krc_output *out, const struct setting *now, const char *then,
                          const struct krc_cluster_here *here, krc_error *error)
{
    const char *hint = krc_policy_of(out->config)->advises_restore
                           ? "; if the cluster was lost, restore it first; then continue with "
                             "--moved-cluster, after which new restore points describe this cluster"
                           : "; --moved-cluster continues at the same offsets, and so skips or "
                             "repeats records unless the topics were moved with their offsets";
    snprintf(out->cluster.id, sizeof out->cluster.id, "%.63s", now->value);
    int rc = then[0] == '\0'
                 ? krc_compare_topic_ids(out->db, krc_store_group(out->config), here, true, error)
                 : refuse_other(out, now, then, hint, error);
    out->cluster.moved = rc == KRC_E_MISMATCH && here->moved;
    return out->cluster.moved ? KRC_OK : rc;
}

/* A member's files have their first offsets in their names. */
static int find_single_group(struct krc_output *out, krc_error *error)
{
    const char *join = "no", *group = "";
    KRC_TRY(krc_store_get_setting(out->db, "join", &join, error));
    if (!out->options.join || out->options.recover || strcmp(join, "no") != 0)
        return KRC_OK;
    if (out->kind.sink == &krc_growing_sink && out->options.rotate_bytes == 0 &&
        out->period_ms == 0)
        return krc_fail(error, KRC_E_MISMATCH,
                        "%s was started with join \"no\", and a group cannot continue files that "
                        "do not rotate: change --join, or use another target",
                        out->path);
    KRC_TRY(krc_store_get_setting(out->db, "group.id", &group, error));
    snprintf(out->single_group, sizeof out->single_group, "%s", group);
    return KRC_OK;
}

static int store_group(const struct krc_output *out, krc_error *error)
{
    char group[sizeof out->single_group];
    snprintf(group, sizeof group, "%s", out->config->group_id);
    KRC_TRY(krc_store_rename_group(out->db, out->single_group, out->config->group_id, error));
    KRC_TRY(krc_store_set_setting(out->db, "group.id", group, error));
    return krc_store_set_setting(out->db, "join", "yes", error);
}

int krc_output_become_group(struct krc_output *out, krc_error *error)
{
    KRC_TRY(krc_store_begin(out->db, error));
    KRC_TRY(krc_store_end(out->db, store_group(out, error), error));
    out->single_group[0] = '\0';
    return out->journals != NULL ? krc_journals_change_setting(out->journals, "join", "yes", error)
                                 : KRC_OK;
}

static int change_schema(struct krc_output *out, const struct setting *now, const char *then,
                         krc_error *error)
{
    if (!out->config->accepts_new_schema)
        return krc_fail(error, KRC_E_MISMATCH,
                        "%s was started with decode \"%.255s\", and this run has \"%.255s\": a "
                        "schema file has changed; to continue with the new schema, add "
                        "--new-schema (replay.new.schema) once",
                        out->path, then, now->value);
    snprintf(out->new_decode, sizeof out->new_decode, "%s", now->value);
    return KRC_OK;
}

static int change_setting(struct krc_output *out, const char *name, const char *value,
                          krc_error *error)
{
    if (out->journals != NULL)
        return krc_journals_change_setting(out->journals, name, value, error);
    KRC_TRY(krc_store_begin(out->db, error));
    return krc_store_end(out->db, krc_store_set_setting(out->db, name, value, error), error);
}

int krc_output_accept_changes(struct krc_output *out, krc_error *error)
{
    if (out->adds_time_paths)
        KRC_TRY(change_setting(out, time_setting, krc_time_field_text(out->time_field), error));
    if (out->new_decode[0] == '\0')
        return KRC_OK;
    KRC_TRY(change_setting(out, "decode", out->new_decode, error));
    return out->kind.format->has_columns ? krc_note_new_schema_file(out, error) : KRC_OK;
}

/* A rotation keeps naming the first time field. */
static bool is_same_but_for_paths(struct krc_output *out, const struct setting *now,
                                  const char *then)
{
    if (out->time_field == NULL)
        return false;
    if (now->name == time_setting)
        return out->adds_time_paths = krc_time_field_extends(out->time_field, then);
    const char *by = strcmp(now->name, "rotation") == 0 ? strstr(now->value, " by ") : NULL;
    return by != NULL && strncmp(then, now->value, (size_t)(by - now->value) + strlen(" by ")) == 0;
}

static int compare(struct krc_output *out, const struct setting *now,
                   const struct krc_cluster_here *here, krc_error *error)
{
    const char *then = now->once, *assumed = "";
    KRC_TRY(krc_store_get_setting(out->db, "assumed", &assumed, error));
    if (strcmp(assumed, now->name) == 0) /* by a repair, after the settings were lost */
        return KRC_OK;
    KRC_TRY(krc_store_get_setting(out->db, now->name, &then, error));
    if (strcmp(then, now->value) == 0 || is_same_but_for_paths(out, now, then))
        return KRC_OK;
    if (strcmp(now->name, "decode") == 0 && krc_differ_only_in_schemas(then, now->value))
        return change_schema(out, now, then, error);
    bool is_cluster = strcmp(now->name, KRC_CLUSTER_SETTING) == 0;
    bool learns_cluster = is_cluster && *then == '\0' && krc_policy_of(out->config)->learns_ids;
    if (out->single_group[0] != '\0' && !learns_cluster)
        return strcmp(now->name, "join") == 0 || strcmp(now->name, "group.id") == 0
                   ? KRC_OK
                   : refuse_other(out, now, then, "", error);
    if (!is_cluster)
        return refuse_other(out, now, then, "", error);
    return now->value[0] == '\0' ? KRC_OK : change_cluster(out, now, then, here, error);
}

/* Refuses a store with offsets of a reader: going on from them would leave records out. */
static int store(const struct krc_output *out, const struct setting *settings, krc_error *error)
{
    int has_offsets = krc_store_has_offsets(out->db, error);
    KRC_TRY(has_offsets);
    if (has_offsets)
        return krc_fail(error, KRC_E_MISMATCH,
                        "%s has offsets that no replay committed: use another store", out->store);
    for (; settings->name != NULL; settings++)
        if (settings->name != time_setting || out->time_field != NULL)
            KRC_TRY(krc_store_set_setting(out->db, settings->name, settings->value, error));
    return krc_policy_of(out->config)->marks_as_backup
               ? krc_store_set_setting(out->db, "backup", "yes", error)
               : KRC_OK;
}

/* A new output has to be empty, because krc removes files there that no commit refers to. */
static int store_or_compare(struct krc_output *out, const struct setting *settings,
                            const struct krc_cluster_here *here, krc_error *error)
{
    const char *then;
    int is_begun = krc_store_get_setting(out->db, settings->name, &then, error);
    KRC_TRY(is_begun);
    if (!is_begun) {
        KRC_TRY(KRC_OPTIONAL(out->kind.sink->check_empty, out, error));
        KRC_TRY(krc_output_check_paths(out, error));
        KRC_TRY(krc_store_begin(out->db, error));
        return krc_store_end(out->db, store(out, settings, error), error);
    }
    KRC_TRY(krc_store_flush(out->db, error));
    KRC_TRY(find_single_group(out, error));
    for (; settings->name != NULL; settings++)
        KRC_TRY(compare(out, settings, here, error));
    return KRC_OK;
}

/* An output keeps its level, unless the run asks for another one, which is then refused. */
static int adopt_isolation(struct krc_output *out, krc_error *error)
{
    static const char name[] = "isolation.level";
    const char *level = "";
    if (krc_config_given(out->config, name) != NULL)
        return KRC_OK;
    KRC_TRY(krc_store_get_setting(out->db, name, &level, error));
    return strcmp(level, "read_uncommitted") == 0 ? krc_config_set(out->config, name, level, error)
                                                  : KRC_OK;
}

int krc_output_check_settings(struct krc_output *out, const struct krc_cluster_here *here,
                              krc_error *error)
{
    static const char *const periods[] = {"none", "day", "hour"};
    const krc_replay_options *o = &out->options;
    KRC_TRY(adopt_isolation(out, error));
    const char *isolation = out->config->read_uncommitted ? "read_uncommitted" : "read_committed";
    const char *begun = "";
    char rotation[64 + KRC_TIME_FIELD_MAX], delimiter[80] = "", group[256], decode[256];
    describe_rotation(out, rotation, sizeof rotation);
    for (size_t i = 0; i < o->delimiter.len; i++)
        snprintf(delimiter + 2 * i, 3, "%02x", o->delimiter.data[i]);
    snprintf(group, sizeof group, "%s", krc_store_group(out->config)); /* as releases stored it */
    KRC_TRY(krc_store_get_setting(out->db, "decode", &begun, error));
    krc_field_decoder_continue(out->decoder, begun);
    krc_field_decoder_describe(out->decoder, decode, sizeof decode);
    const struct setting settings[] = {
        {"format", "--format", out->kind.format->name, ""},
        {"compression", "--compress", out->kind.compression->name, ""},
        {time_setting, "--time-field", krc_time_field_text(out->time_field), "none"},
        {"rotation", "--rotate", rotation, ""},
        {"isolation.level", "--isolation-level", isolation, ""},
        {"encoding", "--encoding", o->base64 ? "base64" : "text", ""},
        {"delimiter", "-D", delimiter, ""},
        {"group.id", "--group", group, ""},
        {KRC_CLUSTER_SETTING, "the source", out->cluster_id, ""},
        {"join", "--join", o->join ? "yes" : "no", "no"},
        {"decode", "--decode", decode, "none"},
        {"partition.by", "--partition-by", periods[out->config->partition_by], "none"},
        {"filter", "--key, --header, --grep and --where", krc_selection_text(out->selection),
         "none"},
        {out->kind.format->has_columns ? "columns.portable" : NULL, "--portable",
         out->config->portable_columns ? "true" : "false", "false"},
        {0}};
    return store_or_compare(out, settings, here, error);
}
