/*
 * Runs a command that reads a source.
 */
#include "cmd/common/run.h"

#include <inttypes.h>
#include <stdio.h>

#include "cmd/common/library.h"
#include "cmd/common/parse.h"
#include "cmd/common/report.h"

#define ENVIRONMENT_NOTE                                                                  \
    {"Environment",                                                                       \
     "KRC_BOOTSTRAP names a cluster (HOST:PORT) if no flag names a source, KRC_CONFIG a " \
     "properties file if -F does not."}

#define EXIT_NOTE                                                                                \
    {"Exit status",                                                                              \
     "0 done, 1 failed, 2 wrong usage, 3 done, but offsets were lost or skipped, or may have "   \
     "been (the offset was after the end, or the topic was truncated or recreated): stderr "     \
     "says which. Ctrl-C, SIGTERM and SIGHUP end krc cleanly. If the reader of standard output " \
     "goes away (krc ... | head), it exits at once with status 1 and no message."}

const struct cmd_note cmd_exit_notes[] = {ENVIRONMENT_NOTE, EXIT_NOTE, {NULL, NULL}};

const struct cmd_note cmd_record_notes[] = {
    {"JSON fields, and what kcat calls them",
     "  topic, partition, offset, key  the same\n"
     "  timestamp                      ts\n"
     "  timestampType                  tstype: create for CreateTime,\n"
     "                                 logappend for LogAppendTime,\n"
     "                                 unknown for NoTimestampType\n"
     "  leaderEpoch                    -\n"
     "  value                          payload\n"
     "  headers [{key, value}, ...]    headers {key: value, ...}\n"
     "  keyBase64, valueBase64         - (for bytes that are not UTF-8)\n"
     "  valueJson                      - (--encoding json)\n"},
    ENVIRONMENT_NOTE,
    EXIT_NOTE,
    {NULL, NULL},
};

int cmd_run(const struct cmd_command *self, void *arguments, struct cmd_source *source, int argc,
            char **argv)
{
    int status = cmd_source_init(source);
    if (status == CMD_DONE)
        status = cmd_parse(self, arguments, argc, argv);
    if (status == CMD_DONE)
        status = self->check(arguments);
    if (status == CMD_DONE)
        status = self->run(arguments);
    cmd_source_free(source);
    return status;
}

void cmd_print_json_number(const char *name, int64_t number)
{
    printf(number < 0 ? ",\"%s\":null" : ",\"%s\":%" PRId64, name, number);
}

void cmd_print_json_text(const char *name, const char *text)
{
    putchar(',');
    krc_write_json_text(name, text, stdout);
}
