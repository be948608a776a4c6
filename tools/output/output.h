/*
 * The output of a replay: what its sinks share.  docs/internals/archives.md says how it commits and recovers.
 */
#ifndef KRC_OUTPUT_OUTPUT_H
#define KRC_OUTPUT_OUTPUT_H

#include "base/strbuf.h"
#include "consumer/cluster_check.h"
#include "output/fields/column_list.h"
#include "output/journal/journals.h"
#include "output/selection.h"
#include "output/sink.h"
#include "output/time_field.h"

struct krc_output_compression {
    const char *name, *extension;
    int codec, highest_level;
};

/* The rows of output/formats.c that the options select. */
struct krc_output_kind {
    const char *prefix; /* what precedes the path in the option `to` */
    const struct krc_sink_ops *sink;
    const struct krc_format *format;
    const struct krc_encoder_ops *encoder; /* this and `target` are NULL for a SQLite table */
    const struct krc_target_ops *target;
    const struct krc_output_compression *compression;
};
int krc_output_kind_of(struct krc_output_kind *kind, const krc_config *config,
                       const krc_replay_options *options, krc_error *error) KRC_MUST_USE;

static inline bool krc_output_is_shared(const struct krc_output_kind *kind)
{
    return kind->target != NULL && kind->target->is_shared;
}

#define KRC_CLUSTER_SETTING "cluster.id"

struct krc_output {
    krc_config *config;
    /* The replay's options, with defaults filled in for the delimiter and the compression level. */
    krc_replay_options options;
    struct krc_output_kind kind;
    /* The period of rotation by time, or 0 if files do not rotate by time. */
    int64_t period_ms;
    /* How many bytes are written between two commits. */
    int64_t commit_interval;
    /* The longest time that a record waits for its commit, where commits are also triggered by
     * time. */
    int64_t commit_delay_ms;
    /* The id of the source cluster, or "" if it is unknown. */
    char cluster_id[256];
    /* The decoder of keys and values, or NULL if they are not decoded. */
    struct krc_field_decoder *decoder;
    bool has_avro_file; /* see output/first_schemas.c */
    /* The record filter, or NULL to write all records. */
    struct krc_selection *selection;
    /* The levels of directories below that of a topic, or NULL if there are none. */
    struct krc_partitioning *partitioning;
    /* The field that chooses a record's directory, or NULL if the record's timestamp does. */
    struct krc_time_field *time_field;
    /* The fields that are removed, and the only columns that are written.  Each may be NULL. */
    struct krc_drops *drops;
    struct krc_column_list *columns;
    bool began_unchecked; /* some paths of `drops` had met no record and no schema */
    /* The settings that this run may replace: each name and each value, followed by a NUL. */
    struct krc_strbuf changes;
    const char *path; /* `to` without "sqlite:" */
    char store[4200]; /* the store's file */
    struct krc_store *db;
    bool is_store_new;
    /* A note that the output's format was upgraded, or "".  It stays set even if opening fails
     * afterwards. */
    char upgrade_note[KRC_UPGRADE_NOTE_MAX];
    /* The id of the source cluster if the output has not stored it yet, and otherwise "".  The
     * first commit stores it, so that a run that commits nothing leaves no trace. */
    struct {
        char id[64];
        /* The cluster has changed: drop the old cluster's topic ids and leader epochs. */
        bool moved;
    } cluster;
    /*
     * The group of a single replay's offsets, if a member continues that replay's output; else "".
     */
    char single_group[256];
    struct krc_lock lock;
    struct krc_target target;     /* only for an output of files */
    struct krc_naming naming;     /* only for an output of files */
    struct krc_file_guard *guard; /* only for an output to a directory */
    struct krc_whole_output *whole;
    struct krc_table *table;
    /* The journals, if several replays may share the output.  `db` is then only an in-memory
     * copy. */
    struct krc_journals *journals;
};

/*
 * Creates the output if necessary, takes the lock, opens the store, and compares this run's
 * settings and range with the output's.  If `config` does not set isolation.level, it gets the
 * output's level.  Call krc_output_close even after a failure.
 */
int krc_output_open(struct krc_output *out, struct krc_output_kind kind, krc_config *config,
                    const krc_replay_options *options, enum krc_start_kind start_kind,
                    struct krc_field_decoder *decoder, const struct krc_cluster_here *here,
                    krc_error *error) KRC_MUST_USE;

/*
 * Closes the output.  With `discards`, which is for failures, it removes what this run has created
 * without committing anything.
 */
void krc_output_close(struct krc_output *out, bool discards);

/* Calls krc_sink_ops.recover.  Resolve pending commits first, or they would count as confirmed. */
int krc_output_recover(const struct krc_output *out, const struct krc_topic_partition *only,
                       krc_error *error) KRC_MUST_USE;

/* output/settings.c: refuses, with KRC_E_INVALID, an option that the format cannot use. */
int krc_output_check_options(const struct krc_format *format, const krc_config *config,
                             krc_error *error) KRC_MUST_USE;

/* output/settings.c: stores the settings of a new output, or compares them with this run's. */
int krc_output_check_settings(struct krc_output *out, const struct krc_cluster_here *here,
                              krc_error *error) KRC_MUST_USE;

/* output/range.c: refuses, with KRC_E_MISMATCH, a start or an end that contradicts the output.
 * `start_kind` says how the start offsets in the options were found. */
int krc_output_check_range(const struct krc_output *out, enum krc_start_kind start_kind,
                           const struct krc_cluster_here *here, krc_error *error) KRC_MUST_USE;

/* output/path_check.c: refuses, with KRC_E_INVALID, paths that the source's records do not have. */
int krc_output_check_paths(const struct krc_output *out, krc_error *error) KRC_MUST_USE;

/* The same for a set of the paths of record.drop.  Those that nothing can prove yet stay unchecked. */
int krc_output_check_drops(const struct krc_output *out, uint64_t paths,
                           krc_error *error) KRC_MUST_USE;

/* Returns `rc`.  If that is the refusal of a path which the output has stored, it adds the way out. */
int krc_output_advise_new_target(int rc, krc_error *error) KRC_MUST_USE;

/* At the end of a run, stores that records have proven the paths of record.drop meanwhile. */
int krc_output_store_checked_drops(struct krc_output *out, krc_error *error) KRC_MUST_USE;

/* Stores a setting of the output, in a transaction of its own. */
int krc_output_store_setting(const struct krc_output *out, const char *name, const char *value,
                             krc_error *error) KRC_MUST_USE;

/* Stores `changes`.  Call it when nothing can refuse the run any more. */
int krc_output_accept_changes(struct krc_output *out, krc_error *error) KRC_MUST_USE;

/* Transfers the store from `single_group`, the group of an earlier single replay, to this run's
 * group. */
int krc_output_become_group(struct krc_output *out, krc_error *error) KRC_MUST_USE;

/* output/checkpoint.c: beside segments, writes the checkpoints that say where logs start, and that
 * missing offsets were left out, not lost, so that the directory reads like a broker's. */
int krc_output_checkpoint(const struct krc_output *out, bool has_failed,
                          krc_error *error) KRC_MUST_USE;

/* ---- Its sinks ------------------------------------------------------------------------------- */

/* Loads the partition's last commit: 1 found, 0 none.  No other thread may use the store. */
int krc_sink_load(struct krc_sink *sink, const struct krc_output *out,
                  krc_error *error) KRC_MUST_USE;

/*
 * Opens the sink at the loaded commit, if the commit belongs to this history.  It is always safe to
 * call krc_sink_close, even twice.
 */
int krc_sink_open(struct krc_sink *sink, const struct krc_output *out, int32_t history,
                  krc_error *error) KRC_MUST_USE;
void krc_sink_close(struct krc_sink *sink);

/* Writes an item: RECORDS or PASSED. */
int krc_sink_write(struct krc_sink *sink, struct krc_item *item, krc_error *error) KRC_MUST_USE;
int krc_sink_free_buffers(struct krc_sink *sink, krc_error *error) KRC_MUST_USE;

/* For krc_sink_ops.write: takes the item's next record that is to be written.  Returns 1 or 0. */
static inline int krc_sink_next_record(struct krc_sink *sink, struct krc_item *item,
                                       struct krc_record *record, krc_error *error)
{
    const struct krc_output *out = sink->output;
    for (; krc_item_next_record(item, record); sink->filtered++) {
        int rc = out->selection == NULL ? 1
                                        : krc_select_record(out->selection, out->decoder,
                                                            sink->place, record, false, error);
        if (rc != 0)
            return rc;
    }
    return 0;
}

/* An output that has begun without records checks its paths before it writes the first ones. */
int krc_sink_check_drops(const struct krc_sink *sink, const struct krc_record *records,
                         size_t count, krc_error *error) KRC_MUST_USE;

/* Removes the dropped fields from records that are about to be written.  Their new bytes are valid until
 * the thread's next call. */
[[nodiscard]] static inline int krc_sink_drop_fields(const struct krc_sink *sink,
                                                     struct krc_record *records, size_t count,
                                                     krc_error *error)
{
    static_assert((int)KRC_SLICE_RECORDS <= (int)KRC_DROPS_RECORDS_MAX);
    struct krc_drops *drops = sink->output->drops;
    if (drops == NULL)
        return KRC_OK;
    KRC_TRY(krc_sink_check_drops(sink, records, count, error));
    return krc_drops_apply(drops, sink->place, records, count, &sink->decoded->kept, error);
}

/* Returns why a commit is due before the item `next` is written.  If `next` is NULL, returns why a
 * commit is due after the last item. */
enum krc_commit_reason krc_sink_due(const struct krc_sink *sink, const struct krc_item *next);

/* ---- First schema ids ------------------------------------------------------------------------ */

/* Returns whether the output decodes keys or values as avro:FILE. */
bool krc_output_has_avro_file(const struct krc_output *out);

/* Fills the sink's `first_schemas` from the store. */
int krc_first_schemas_load(struct krc_sink *sink, const struct krc_output *out,
                           krc_error *error) KRC_MUST_USE;

/* Call it before the item's records are written. */
void krc_first_schemas_take(struct krc_sink *sink, const struct krc_item *item);

#endif
