/*
 * The members in C for these tests: member [--batches | --scripts] URL TOPIC NAME=VALUE...
 *
 * By default, and with --batches for `handle`, it has the handler that test_faults.py describes, and
 * checks no result.  With --scripts, each record's key says what to do with it: see run_line.  The
 * environment can set RECORDS, MAX_BAD, MAX_SHARE and CONNECTED, which is SQL for that function; with SETUP, the
 * program opens the connection itself, and runs that SQL on it.
 */
#include <stdlib.h>

#include "examples/saver/saver.h"
#include "examples/service.h"

static enum saver_result save_record(saver *s, const struct krc_batch_info *info,
                                     const struct krc_record *record, void *unused)
{
    saver_execute(s, "INSERT INTO saved (at, part) VALUES ($2, $1)",
                  SAVER_VALUES(saver_integer(info->partition), saver_integer(record->offset)));
    saver_execute(s, "UPDATE counters SET n = n + 1 WHERE id = 1", NULL);
    saver_execute(s, "UPDATE counters SET n = n + 1 WHERE id = 2", NULL);
    saver_execute(s, "UPDATE counters SET n = n + 1 WHERE id = 3", NULL);
    (void)unused;
    return SAVER_DONE;
}

/* The key "retry" makes it call krc_retry once, and "return" makes it leave the rest unread. */
static void save_batch(saver *s, krc_batch *batch, void *unused)
{
    static int retries;
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    for (struct krc_record record; krc_next(batch, &record) == 1;) {
        if (record.key.len == 5 && memcmp(record.key.data, "retry", 5) == 0 && retries++ == 0) {
            krc_retry(batch);
            return;
        }
        if (record.key.len == 6 && memcmp(record.key.data, "return", 6) == 0)
            return;
        save_record(s, &info, &record, unused);
    }
}

static void insert_row(saver *s, const char *const *columns, void *unused)
{
    saver_execute(s, "INSERT INTO saved VALUES ($1, 'a row')",
                  SAVER_VALUES(saver_string(columns[0])));
    (void)unused;
}

/* A line is "bad", or SQL, in which $1 is the offset, and $2 the value as text.  After a leading "?", the
 * count is printed, and each row is inserted into `saved`. */
static void run_line(saver *s, const char *line, const struct krc_record *record)
{
    struct saver_value values[3] = {saver_integer(record->offset), saver_text(record->value)};
    values[(strstr(line, "$1") != NULL) + (strstr(line, "$2") != NULL)].type = SAVER_END;
    if (strcmp(line, "bad") == 0)
        saver_bad(s, "the caf\xe9 is closed");
    else if (line[0] == '?')
        printf("%ld\n", saver_query(s, line + 1, values, insert_row, NULL));
    else if (saver_execute(s, line, values) != SAVER_QUEUED)
        abort();
}

static enum saver_result run_script(saver *s, const struct krc_batch_info *info,
                                    const struct krc_record *record, void *unused)
{
    char *script = strndup((const char *)record->key.data, record->key.len);
    for (char *rest = script; rest != NULL;)
        run_line(s, strsep(&rest, "\n"), record);
    free(script);
    (void)info, (void)unused;
    return SAVER_DONE;
}

static void set_aside(saver *s, const struct krc_batch_info *info, const struct krc_record *record,
                      const char *why, void *unused)
{
    saver_execute(s, "INSERT INTO other VALUES ($1, $2)",
                  SAVER_VALUES(saver_integer(record->offset), saver_string(why)));
    (void)info, (void)unused;
}

static void set_aside_or_wait(saver *s, const struct krc_batch_info *info,
                              const struct krc_record *record, const char *why, void *unused)
{
    if (strstr(why, "foreign key") != NULL)
        saver_retry(s, why);
    saver_execute(s, "INSERT INTO aside VALUES ($1, $2)",
                  SAVER_VALUES(saver_integer(info->partition), saver_integer(record->offset)));
    (void)unused;
}

static const char *variable(const char *name)
{
    return getenv(name) != NULL ? getenv(name) : "";
}

static void set_up_session(saver *s, void *unused)
{
    saver_execute(s, variable("CONNECTED"), NULL);
    (void)unused;
}

static void open_own_connection(struct saver_options *options)
{
#ifdef SAVER_SQLITE
    sqlite3_open(options->database, &options->db);
    sqlite3_exec(options->db, variable("SETUP"), NULL, NULL, NULL);
#else
    options->db = PQconnectdb(options->database);
    PQclear(PQexec(options->db, variable("SETUP")));
#endif
    options->database = NULL;
}

int main(int argc, char **argv)
{
    static struct saver_options options; /* so that nothing leaks */
    krc_error error;
    if (argc < 4)
        return 2;
    bool has_batches = strcmp(argv[1], "--batches") == 0,
         has_scripts = strcmp(argv[1], "--scripts") == 0;
    argv += has_batches || has_scripts;
    options = (struct saver_options){
        .database = argv[1] + (strstr(argv[1], "sqlite:///") != NULL ? strlen("sqlite:///") : 0),
        .config = krc_config_new(),
        .topics = (const char *[]){argv[2], NULL},
        .handle = has_batches ? save_batch : NULL,
        .save = has_batches   ? NULL
                : has_scripts ? run_script
                              : save_record,
        .bad = has_batches   ? NULL
               : has_scripts ? set_aside
                             : set_aside_or_wait,
        .connected = set_up_session,
        .records = atoi(variable("RECORDS")),
        .max_bad_in_a_row = atoi(variable("MAX_BAD")),
        .max_bad_share = atof(variable("MAX_SHARE")),
        .stop = &stopped};
    if (has_batches || getenv("SETUP") != NULL)
        open_own_connection(&options);
    signal(SIGTERM, on_signal);
    if (set_all(options.config, (const char *const *)argv + 3, &error) < 0)
        return 2;
    return saver_run(&options);
}
