/*
 * Declares what the source files of krc read share.
 */
#ifndef KRC_CMD_READ_H
#define KRC_CMD_READ_H

#include "cmd/common/account.h"
#include "cmd/common/format.h"
#include "cmd/common/library.h"
#include "cmd/common/source.h"
#include "cmd/metrics/metrics.h"
#include "cmd/read_latest.h"

/* How much output is buffered before it is written. */
enum { READ_OUT_BYTES = 256 << 10 };

enum read_output { READ_DELIMITED, READ_FORMAT, READ_JSON, READ_CSV, READ_DIGEST, READ_COUNT };

struct read_options {
    struct cmd_source source;
    struct metrics_options metrics;
    enum read_output output;
    /* The record format, for READ_DELIMITED and READ_FORMAT. */
    struct cmd_format format;
    /* The flags' values as the user typed them, or NULL for a flag that is not given. */
    const char *format_text, *delimiter, *key_delimiter, *columns;
    bool counts; /* --count, which replaces any other output of records */
    enum krc_json_encoding encoding;
    bool has_short_json; /* -J, as kcat spells it */
    bool unbuffered;
    bool shows_offsets; /* print the offsets when reading ends */
    bool commits, joins;
    bool latest_per_key;
};

/* What was delivered of a partition. */
struct read_tally {
    int64_t records;
    uint32_t digest;
    /* The highest timestamp so far; updated only while `watches_for_late` is set. */
    int64_t newest_ms;
    /* Records dropped by the filter since the partition's current account began. */
    int64_t filtered;
    struct read_latest latest;
};

struct reading {
    const struct read_options *options;
    krc *krc;
    krc_text *out; /* not yet written to stdout */
    struct krc_replay_partition *parts;
    struct krc_partition_map indexes; /* partition -> its index in `parts` */
    /* The final accounts of partitions that were revoked, or whose log was truncated or
     * recreated. */
    struct cmd_account *ended;
    size_t ended_count;
    struct read_tally *tallies; /* one for each of `parts` */
    size_t count;
    size_t at;    /* the partition of the last batch */
    int64_t left; /* records until -c is reached */
    bool commits, selects, drops, decodes;
    /* Values are printed unescaped to a terminal, and no binary value has been seen yet. */
    bool watches_for_binary;
    /* The range starts or ends at a time, and no late record was reported yet. */
    bool watches_for_late;
    int csv_changes;  /* the krc_csv_changes that were reported */
    bool failed;      /* an error was reported: exit status 1 */
    bool was_refused; /* reading was refused, so a count or a digest would be wrong */
    bool is_misused;  /* the error is in the flags: exit status 2 */

    /* Reading has stopped in partition `at`, because -c was reached or a record could not be
     * decoded. */
    bool stopped;
    bool is_group_store; /* commits go to a cluster's group only */
    bool is_committing;  /* an asynchronous commit has not reported its result yet */
    bool is_last_commit; /* wait for this commit to complete */
    /* The error of an asynchronous commit.  Its code is 0 if no commit has failed. */
    krc_error commit_error;
    int64_t commit_at_ms; /* when to commit next */
    int64_t commit_interval_ms;
    int64_t last_data_ms; /* when data last arrived */
    bool gave_up;         /* no data for --timeout-ms */
    bool ending;          /* everything is read and committed */

    bool watches_start;    /* the start is -o N, and was not yet found beyond a log end */
    bool watches_group;    /* it is not yet known whether the group has any offset to start at */
    size_t without_commit; /* how many leading `parts` have no committed offset */
    /* The deadline of a query that is made only to print a hint, or 0 if no such query is in
     * progress. */
    int64_t hint_deadline_ms;
};

/* Prints the selected records of a batch of partition `at`, up to -c, and acknowledges the batch. */
int read_print_batch(struct reading *r, krc_batch *batch, const struct krc_batch_info *info,
                     krc_error *error) KRC_MUST_USE;

/* At the end: prints what --latest-per-key has kept. */
int read_print_latest(struct reading *r, krc_error *error) KRC_MUST_USE;

/* These append the final lines of --count, --digest and -O to `out`. */
int read_print_count(struct reading *r, krc_error *error) KRC_MUST_USE;
int read_print_digests(struct reading *r, krc_error *error) KRC_MUST_USE;
int read_print_offsets(struct reading *r, krc_error *error) KRC_MUST_USE;

/* Writes the buffered output to stdout. */
int read_flush(struct reading *r, krc_error *error) KRC_MUST_USE;

/* Runs krc read with a struct read_options.  Returns an enum cmd_status. */
int read_all(void *options);

enum { READ_HINT_QUERY_MS = 2000 }; /* how long a query for a hint may take */

/* Hints about the consumer group, in read_group.c. */
void read_explain_commits(struct reading *r);
bool read_explain_empty_group(struct reading *r); /* false: the group has not answered yet */

/* Hints about the output, in read_hints.c. */
void read_explain_output(const struct read_options *options);
bool read_shows_bytes_on_terminal(const struct read_options *options);
/* Prints a hint, and returns true, if the value is binary rather than text. */
bool read_explain_binary(const char *topic, struct krc_bytes value);

/* Hints about the start offset, in read_start.c. */
void read_explain_start(const struct read_options *options, size_t partitions);
void read_explain_shortfall(const struct cmd_offset_spec *from, const struct cmd_account *accounts,
                            size_t count);

/*
 * Prints a hint, and returns true, if the record shows that a time range has too many records or
 * too few.
 */
bool read_explain_late(const struct cmd_source *source, struct read_tally *tally,
                       const struct krc_batch_info *batch, const struct krc_record *record);

/* Prints a hint, and returns true, if the event is an offset reset that -o N has caused. */
bool read_explain_beyond_end(const struct cmd_offset_spec *from, const struct krc_event *event);

#endif
