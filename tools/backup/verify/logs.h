/*
 * Verifies and dumps the partitions of a log directory, for krc verify.
 */
#ifndef KRC_BACKUP_VERIFY_LOGS_H
#define KRC_BACKUP_VERIFY_LOGS_H

#include <krc.h>
#include <stdio.h>

/* What to print of each batch, as Kafka's DumpLogSegments does. */
enum krc_dump {
    KRC_DUMP_NOTHING,
    KRC_DUMP_BATCHES,
    /* Batches and their records, as with --print-data-log or an internal topic's decoder. */
    KRC_DUMP_RECORDS,
};

struct krc_verify_options {
    enum krc_dump dump;
    /* The stream for the dump.  The caller checks it for write errors. */
    FILE *out;
    /* Receives the findings.  If it is NULL, findings are only counted in the summary. */
    krc_findings *findings;
};

struct krc_verify_summary {
    int64_t segments, bytes, batches, records;
    int64_t markers; /* the number of transaction markers */
    int64_t log_start_offset, log_end_offset;
    int64_t faults, notes;
};

/*
 * The archives among a handle's log directories (backup/verify/archive.h); NULL: it has a cluster.
 */
struct krc_archives *krc_archives_of(const krc *krc);

enum krc_log_kind {
    KRC_LOG_OF_BROKER,
    KRC_LOG_OF_ARCHIVE,
    /* Segments that a replay wrote, but that no manifest lists. */
    KRC_LOG_WITHOUT_MANIFEST,
};
enum krc_log_kind krc_log_kind(const krc *krc, const char *topic, int32_t partition);

/*
 * Reads a whole partition of log directories, and checks batches and records, and against them the
 * indexes, producer snapshots, leader epochs and checkpoints. Faults are findings; an error means
 * that not everything could be read. KRC_E_NOT_FOUND: no such partition. KRC_E_TOO_LARGE: a batch
 * beyond "receive.message.max.bytes".
 */
int krc_verify(const krc *krc, const char *topic, int32_t partition,
               const struct krc_verify_options *options, struct krc_verify_summary *summary,
               krc_error *error) KRC_MUST_USE;

#endif
