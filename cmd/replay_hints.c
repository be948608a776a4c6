/*
 * Says why the output of krc replay may not be what the user has expected.
 */
#include "cmd/replay_hints.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/common/flags.h"
#include "cmd/common/library.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"

static bool is_address(const char *to)
{
    return fnmatch("?*:[0-9][0-9][0-9]*", to, FNM_PATHNAME) == 0;
}

/* How to get what the name suggests; NULL: it suggests a directory. */
static const char *cure_for(const struct krc_replay_options *options, const char *extension)
{
    if (cmd_is_listed("-|stdout", options->to))
        return "to print the records, use krc read";
    if (is_address(options->to))
        return "to copy topics into a cluster, use krc backup and then krc restore";
    if (cmd_is_listed(".csv|.CSV|.tsv|.xls|.xlsx", extension))
        return "for a CSV file, use krc read -e --csv > FILE";
    if (cmd_is_listed(".parquet|.pq|.orc|.arrow|.avro|.duckdb", extension))
        return options->format == KRC_REPLAY_PARQUET
                   ? NULL
                   : "for Parquet files, use --format parquet and a new directory";
    if (cmd_is_listed(".json|.jsonl|.ndjson|.txt|.log", extension))
        return "for a single file, use krc read -e -J > FILE";
    if (cmd_is_listed(".gz|.tgz|.zst|.zip|.tar", extension))
        return "--compress compresses the files in it";
    return NULL;
}

bool replay_explain_url(const char *to)
{
    const char *slash = strchr(to, '/');
    if (slash == NULL || slash == to || slash[-1] != ':' || !krc_location_has(to, KRC_HAS_PATHS) ||
        access(to, F_OK) == 0)
        return false;
    cmd_say("%s is taken as a local path; for a bucket use --to s3://BUCKET/PREFIX", to);
    return true;
}

/* Any --to that is neither sqlite:FILE nor a bucket names a directory, even out.csv or HOST:PORT. */
void replay_explain_target(const struct krc_replay_options *options)
{
    const char *to = options->to, *dot = strrchr(to, '.');
    if (strncmp(to, "sqlite:", 7) == 0 || !krc_location_has(to, KRC_HAS_PATHS) ||
        access(to, F_OK) == 0)
        return;
    const char *cure = cure_for(options, dot);
    if (replay_explain_url(to))
        return;
    if (dot != NULL && (strcmp(dot, ".db") == 0 || strncmp(dot, ".sqlite", 7) == 0))
        cmd_say("%s will be a directory; for a SQLite table use --to sqlite:%s", to, to);
    else if (cure != NULL)
        CMD_FIND(NOTE, KRC_NOWHERE, "\"%s\" will be a directory%s; %s", to,
                 options->format == KRC_REPLAY_JSONL ? " of JSON lines" : "", cure);
}

/* The offset of --until for each account; the caller frees them.  NULL: not known. */
static struct krc_offset_query *find_ends(const struct cmd_offset_spec *until, krc *handle,
                                          const struct replay_accounts *accounts)
{
    struct krc_offset_query *ends = calloc(accounts->count + 1, sizeof *ends);
    if (ends == NULL)
        return NULL;
    for (size_t i = 0; i < accounts->count; i++)
        ends[i] = (struct krc_offset_query){.topic = accounts->rows[i].topic,
                                            .partition = accounts->rows[i].partition,
                                            .kind = KRC_OFFSET_FOR_TIME,
                                            .timestamp_ms = until->number,
                                            .offset = until->number};
    if (until->kind == CMD_OFFSET || krc_list_offsets(handle, ends, accounts->count, NULL) >= 0)
        return ends;
    free(ends);
    return NULL;
}

void replay_explain_passed_end(const struct cmd_source *source, krc *handle,
                               const struct replay_accounts *accounts)
{
    const struct cmd_offset_spec *until = &source->until;
    if (until->kind != CMD_OFFSET && until->kind != CMD_TIME)
        return;
    struct krc_offset_query *ends = find_ends(until, handle, accounts);
    for (size_t i = 0; ends != NULL && i < accounts->count; i++) {
        const struct krc_account *account = &accounts->rows[i].account;
        if (ends[i].error.code < 0 || ends[i].offset < 0 || account->to <= ends[i].offset ||
            account->delivered == 0)
            continue;
        CMD_FIND(WARNING, KRC_NOWHERE,
                 "the output already goes beyond --until: %s-%" PRId32
                 " continues at offset %" PRId64 "; to end at %" PRId64
                 ", replay into a new output",
                 ends[i].topic, ends[i].partition, account->to, ends[i].offset);
        break;
    }
    free(ends);
}
