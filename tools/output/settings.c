/*
 * Stores the settings with which an output was created, and refuses a run whose settings would
 * write something else.
 */
#include <stdio.h>

#include "base/arena.h"
#include "consumer/config/output_option_list.h"
#include "consumer/config/properties.h"
#include "consumer/source/history.h"
#include "output/layout_notes.h"
#include "output/output.h"
#include "output/policy.h"
#include "store_tables/rename_group.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

/* ---- Options --------------------------------------------------------------------------------- */

/* A row of KRC_OUTPUT_OPTIONS. */
struct output_option {
    const char *name, *flag;
    bool is_remembered;
    /* The names of the formats that can use the option, as "jsonl parquet", and the end of the
     * message with which the others refuse it.  NULL: all formats can. */
    const char *formats, *refusal;
    /*
     * If the option is set, its mark and its value are added to this setting, which all releases
     * compare.  So a release that does not know the option refuses the output.  Such an option is
     * stored only if it is set.  Only replays read the setting "delimiter", so a mark there does not
     * change how an archive is read.
     */
    const char *repeated_in, *mark;
    /* Returns 1 if a run's value may replace the stored one, which is "none" for an option that was
     * not set, and otherwise 0.  NULL: the value never changes. */
    int (*may_replace)(const char *now, const char *then, krc_error *error);
    /* Returns the value as it is stored.  NULL: it is stored as it was given. */
    const char *(*spell)(const struct krc_output *out);
};

static const char *spell_levels(const struct krc_output *out)
{
    return out->partitioning != NULL ? out->partitioning->text : "none";
}

static const char *spell_columns(const struct krc_output *out)
{
    return out->columns != NULL ? krc_built(&out->columns->text) : "";
}

/* A property's texts begin with its name. */
#define PROPERTY(group, meaning, texts, ...) texts
#define OPTION(property, flag, value, commands, help, ...) \
    {property, "--" flag, .is_remembered = __VA_ARGS__},
static const struct output_option output_options[] = {KRC_OUTPUT_OPTIONS(OPTION)};
#undef OPTION
#undef PROPERTY

enum { OUTPUT_OPTION_COUNT = sizeof output_options / sizeof *output_options };

static const char *default_of_option(const struct output_option *option)
{
    return krc_row_text(&krc_property_table[krc_property_find(option->name)], KRC_ROW_DEFAULT);
}

/* A choice is returned in the table's spelling, because it may have been given in any case. */
static struct krc_bytes value_of_option(const struct output_option *option,
                                        const krc_config *config)
{
    const struct krc_property_row *row = &krc_property_table[krc_property_find(option->name)];
    const char *word = krc_row_text(row, KRC_ROW_CHOICES);
    if (*word == '\0')
        return krc_bytes_of(krc_config_text(config, option->name));
    for (int64_t i = *(const int64_t *)((const char *)config + row->field); i > 0; i--)
        word += strcspn(word, " ") + 1;
    return (struct krc_bytes){(const uint8_t *)word, strcspn(word, " ")};
}

static bool is_option_set(const struct output_option *option, const krc_config *config)
{
    return !krc_bytes_are(value_of_option(option, config), default_of_option(option));
}

static bool suits_format(const struct output_option *option, const struct krc_format *format)
{
    return option->formats == NULL || strstr(option->formats, format->name) != NULL;
}

static bool is_repeated_in(const struct output_option *option, const char *setting)
{
    return option->repeated_in != NULL && strcmp(option->repeated_in, setting) == 0;
}

int krc_output_check_options(const struct krc_format *format, const krc_config *config,
                             krc_error *error)
{
    for (const struct output_option *o = output_options; o < output_options + OUTPUT_OPTION_COUNT;
         o++)
        if (!suits_format(o, format) && is_option_set(o, config))
            return krc_fail(error, KRC_E_INVALID, "%s (%s) %s", o->flag, o->name, o->refusal);
    return KRC_OK;
}

/* ---- The settings of a run ------------------------------------------------------------------- */

struct setting {
    const char *name, *advice, *value;
    const char *once;                   /* the value for outputs that do not have the setting */
    const struct output_option *option; /* NULL unless the setting is a row of that table */
    size_t own_len;                     /* of the value, without the options that it repeats */
};

/* The list ends with an empty entry. */
struct setting_list {
    struct setting *all;
    size_t count;
    struct krc_arena *arena;
};

/* "1024", "24h", "15m", "1024, 1h" or "none". */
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
}

static int list_option(struct setting_list *list, const struct krc_output *out,
                       const struct output_option *option, krc_error *error)
{
    if (!option->is_remembered || !suits_format(option, out->kind.format))
        return KRC_OK;
    struct krc_bytes value = option->spell != NULL ? krc_bytes_of(option->spell(out))
                                                   : value_of_option(option, out->config);
    const char *unset = default_of_option(option);
    struct setting *setting = &list->all[list->count++];
    *setting = (struct setting){option->name, option->flag, "none",
                                .once = *unset != '\0' ? unset : "none", .option = option};
    if (value.len > 0 && (setting->value = krc_arena_text(list->arena, value)) == NULL)
        return krc_fail_nomem(error, value.len);
    return KRC_OK;
}

/*
 * Lists a setting after the options that it repeats, so that a refusal names the option.  The marks
 * of newer options come first, because a release ignores what follows a mark that it knows.
 */
static int list_setting(struct setting_list *list, const struct krc_output *out,
                        struct setting setting, krc_error *error)
{
    setting.own_len = strlen(setting.value);
    for (size_t i = OUTPUT_OPTION_COUNT; i-- > 0;) {
        const struct output_option *option = &output_options[i];
        if (!is_repeated_in(option, setting.name))
            continue;
        KRC_TRY(list_option(list, out, option, error));
        if (is_option_set(option, out->config))
            KRC_TRY(krc_arena_format(list->arena, &setting.value, error, "%s%s%s", setting.value,
                                     option->mark, list->all[list->count - 1].value));
    }
    list->all[list->count++] = setting;
    return KRC_OK;
}

/* Release 1.0.0 gives many conditions another meaning.  It refuses a filter that ends with this mark. */
#define CONDITIONS_MARK " (version 2)"

static bool lacks_only_conditions_mark(const struct setting *now, const char *then)
{
    return strcmp(now->name, "filter") == 0 && krc_has_prefix(now->value, then) &&
           strcmp(now->value + strlen(then), CONDITIONS_MARK) == 0;
}

static void note_new_conditions(const struct krc_output *out)
{
    char text[600];
    snprintf(
        text, sizeof text,
        "%.300s continues with its conditions in their new meaning, so krc 1.0.0 can no longer "
        "continue it",
        out->path);
    const struct krc_event note = krc_note_event(KRC_KIND_REMARK, "", text);
    out->config->note(out->config->note_arg, &note);
}

/* ---- Comparing and storing ------------------------------------------------------------------- */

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

/* Notes that the run's value replaces the stored one. */
static int plan_change(struct krc_output *out, const struct setting *now, krc_error *error)
{
    krc_build_bytes(&out->changes, now->name, strlen(now->name) + 1);
    krc_build_bytes(&out->changes, now->value, strlen(now->value) + 1);
    return krc_strbuf_check(&out->changes, error);
}

int krc_output_store_setting(const struct krc_output *out, const char *name, const char *value,
                             krc_error *error)
{
    if (out->journals != NULL)
        return krc_journals_change_setting(out->journals, name, value, error);
    KRC_TRY(krc_store_begin(out->db, error));
    return krc_store_end(out->db, krc_store_set_setting(out->db, name, value, error), error);
}

int krc_output_accept_changes(struct krc_output *out, krc_error *error)
{
    const char *name = krc_built(&out->changes), *end = name + out->changes.buffer.len;
    for (const char *value; name < end; name = value + strlen(value) + 1) {
        value = name + strlen(name) + 1;
        KRC_TRY(krc_output_store_setting(out, name, value, error));
        if (strcmp(name, "decode") == 0 && out->kind.format->has_columns)
            KRC_TRY(krc_note_new_schema_file(out, error));
        if (strcmp(name, "filter") == 0)
            note_new_conditions(out);
    }
    return KRC_OK;
}

static int change_schema(struct krc_output *out, const struct setting *now, const char *then,
                         krc_error *error)
{
    if (out->config->accepts_new_schema)
        return plan_change(out, now, error);
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s was started with decode \"%.255s\", and this run has \"%.255s\": a "
                    "schema file has changed; to continue with the new schema, add "
                    "--new-schema (replay.new.schema) once",
                    out->path, then, now->value);
}

/* Returns whether a setting differs only in the options that it repeats, which have already been
 * compared.  It keeps their first values, unless it lacks the mark of one of them. */
static bool is_same_but_for_options(const struct krc_output *out, const struct setting *now,
                                    const char *then, bool *lacks_mark)
{
    if (now->option != NULL || strncmp(then, now->value, now->own_len) != 0)
        return false;
    const char *marks = then + now->own_len;
    bool is_known = *marks == '\0';
    for (size_t i = 0; i < OUTPUT_OPTION_COUNT; i++) {
        const struct output_option *option = &output_options[i];
        if (is_repeated_in(option, now->name) && is_option_set(option, out->config)) {
            is_known |= krc_has_prefix(marks, option->mark);
            *lacks_mark |= strstr(marks, option->mark) == NULL;
        }
    }
    return is_known;
}

static int compare(struct krc_output *out, const struct setting *now,
                   const struct krc_cluster_here *here, krc_error *error)
{
    const char *then = now->once, *assumed = "";
    KRC_TRY(krc_store_get_setting(out->db, "assumed", &assumed, error));
    if (strcmp(assumed, now->name) == 0) /* by a repair, after the settings were lost */
        return KRC_OK;
    KRC_TRY(krc_store_get_setting(out->db, now->name, &then, error));
    if (strcmp(then, now->value) == 0)
        return KRC_OK;
    if (lacks_only_conditions_mark(now, then))
        return plan_change(out, now, error);
    bool lacks_mark = false;
    if (is_same_but_for_options(out, now, then, &lacks_mark))
        return lacks_mark ? plan_change(out, now, error) : KRC_OK;
    if (now->option != NULL) {
        int may_replace = KRC_OPTIONAL(now->option->may_replace, now->value, then, error);
        KRC_TRY(may_replace);
        if (may_replace)
            return plan_change(out, now, error);
    }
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

/* "yes" while some paths of record.drop have met no record and no schema. */
#define UNCHECKED_DROPS "record.drop.unchecked"

static bool has_unchecked_drops(const struct krc_output *out)
{
    return out->drops != NULL && krc_drops_unchecked(out->drops) != 0;
}

/* Checks the paths that this run adds, or all if an earlier run could not. */
static int check_drops(struct krc_output *out, krc_error *error)
{
    const char *text = "no";
    uint64_t added;
    KRC_TRY(krc_store_get_setting(out->db, UNCHECKED_DROPS, &text, error));
    bool was_unchecked = strcmp(text, "yes") == 0;
    text = "none";
    KRC_TRY(krc_store_get_setting(out->db, "record.drop", &text, error));
    KRC_TRY(krc_drops_added(out->drops, text, &added, error));
    krc_drops_set_checked(out->drops, was_unchecked ? 0 : ~added);
    int rc = krc_output_check_drops(out, krc_drops_unchecked(out->drops), error);
    KRC_TRY(was_unchecked && added == 0 ? krc_output_advise_new_target(rc, error) : rc);
    const struct setting now = {UNCHECKED_DROPS, .value = was_unchecked ? "no" : "yes"};
    return has_unchecked_drops(out) != was_unchecked ? plan_change(out, &now, error) : KRC_OK;
}

int krc_output_store_checked_drops(struct krc_output *out, krc_error *error)
{
    return out->began_unchecked && !has_unchecked_drops(out)
               ? krc_output_store_setting(out, UNCHECKED_DROPS, "no", error)
               : KRC_OK;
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
        if (settings->option == NULL || settings->option->repeated_in == NULL ||
            is_option_set(settings->option, out->config))
            KRC_TRY(krc_store_set_setting(out->db, settings->name, settings->value, error));
    if (has_unchecked_drops(out))
        KRC_TRY(krc_store_set_setting(out->db, UNCHECKED_DROPS, "yes", error));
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
    return out->drops != NULL ? check_drops(out, error) : KRC_OK;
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
    const krc_replay_options *o = &out->options;
    KRC_TRY(adopt_isolation(out, error));
    const char *isolation = out->config->read_uncommitted ? "read_uncommitted" : "read_committed";
    const char *begun = "";
    char rotation[64], delimiter[80] = "", group[256], decode[256];
    describe_rotation(out, rotation, sizeof rotation);
    for (size_t i = 0; i < o->delimiter.len; i++)
        snprintf(delimiter + 2 * i, 3, "%02x", o->delimiter.data[i]);
    snprintf(group, sizeof group, "%s", krc_store_group(out->config)); /* as releases stored it */
    KRC_TRY(krc_store_get_setting(out->db, "decode", &begun, error));
    krc_field_decoder_continue(out->decoder, begun);
    krc_field_decoder_describe(out->decoder, decode, sizeof decode);
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf filter = {0};
    krc_build(&filter, "%s%s", krc_selection_text(out->selection),
              krc_selection_has_conditions(out->selection) ? CONDITIONS_MARK : "");
    KRC_TRY(krc_strbuf_check(&filter, error));
    /* These settings come from krc_replay_options, or from several properties.  A new one is a row
     * of KRC_OUTPUT_OPTIONS instead. */
    const struct setting computed[] = {
        {"format", "--format", out->kind.format->name, .once = ""},
        {"compression", "--compress", out->kind.compression->name, .once = ""},
        {"rotation", "--rotate", rotation, .once = ""},
        {"isolation.level", "--isolation-level", isolation, .once = ""},
        {"encoding", "--encoding", o->base64 ? "base64" : "text", .once = ""},
        {"delimiter", "-D", delimiter, .once = ""},
        {"group.id", "--group", group, .once = ""},
        {KRC_CLUSTER_SETTING, "the source", out->cluster_id, .once = ""},
        {"join", "--join", o->join ? "yes" : "no", .once = "no"},
        {"decode", "--decode", decode, .once = "none"},
        {"filter", "--key, --header, --grep and --where", krc_built(&filter), .once = "none"},
    };
    struct setting all[sizeof computed / sizeof *computed + OUTPUT_OPTION_COUNT + 1] = {};
    KRC_AUTO(krc_arena_free) struct krc_arena arena = {};
    struct setting_list list = {all, .arena = &arena};
    for (size_t i = 0; i < sizeof computed / sizeof *computed; i++)
        KRC_TRY(list_setting(&list, out, computed[i], error));
    for (size_t i = 0; i < OUTPUT_OPTION_COUNT; i++)
        if (output_options[i].repeated_in == NULL)
            KRC_TRY(list_option(&list, out, &output_options[i], error));
    KRC_TRY(store_or_compare(out, all, here, error));
    out->began_unchecked = has_unchecked_drops(out);
    return KRC_OK;
}
