/*
 * Refuses or explains a --to that is probably not meant as a directory.
 */
#include "cmd/replay_hints.h"

#include <fnmatch.h>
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

static bool is_new_path(const char *to)
{
    return strncmp(to, "sqlite:", 7) != 0 && krc_location_has(to, KRC_HAS_PATHS) &&
           access(to, F_OK) != 0;
}

static bool is_url(const char *to)
{
    const char *slash = strchr(to, '/');
    return slash != NULL && slash != to && slash[-1] == ':';
}

/* Returns what to do about a name that is not meant as a directory, or NULL. */
static const char *cure_for_mistake(const char *to, const char *extension)
{
    if (is_url(to))
        return "for a bucket, use --to s3://BUCKET/PREFIX";
    if (cmd_is_listed("-|stdout", to))
        return "to print the records, use krc read";
    if (is_address(to))
        return "to copy topics into a cluster, use krc backup and then krc restore";
    if (cmd_is_listed(".db|.sqlite|.sqlite3", extension))
        return "for a SQLite table, use --to sqlite:FILE";
    return NULL;
}

int replay_check_directory(const char *command, const char *to, const char *extension)
{
    const char *cure = is_new_path(to) ? cure_for_mistake(to, extension) : NULL;
    return cure == NULL ? CMD_DONE
                        : cmd_usage("%s: \"%s\" would be a local directory; %s; if you mean a "
                                    "directory, create it first",
                                    command, to, cure);
}

/* Any --to that is neither sqlite:FILE nor a bucket names a directory, even out.csv or HOST:PORT. */
int replay_check_target(const struct krc_replay_options *options)
{
    const char *to = options->to, *dot = strrchr(to, '.');
    int status = replay_check_directory("replay", to, dot);
    const char *cure = status == CMD_DONE && is_new_path(to) ? cure_for(options, dot) : NULL;
    if (cure != NULL)
        CMD_FIND(NOTE, KRC_NOWHERE, "\"%s\" will be a directory%s; %s", to,
                 options->format == KRC_REPLAY_JSONL ? " of JSON lines" : "", cure);
    return status;
}
