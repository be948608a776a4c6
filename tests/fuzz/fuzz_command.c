/*
 * A command line, up to where the command would start its work.  Each line of the input is one
 * argument.  After a NUL comes the text of any properties file that it names.
 *
 * Rules: a line is accepted, answered, or refused with a message; messages have no control
 * characters; nothing leaks.
 */
/* For its function `run`.  It comes first, because a field is called main, too. */
int command_main(int argc, char **argv);
#define main command_main
#include "cmd/main.c"

#include <stdlib.h>

#include "base/buffer.h"
#include "cmd/common/run.h"
#include "cmd/offsets/migrate.h"
#include "tests/fuzz/fuzz.h"

enum { WORDS = 32 };

static struct krc_bytes file;
static bool is_accepted;

static int accept_line(void *arguments)
{
    (void)arguments;
    is_accepted = true;
    return CMD_DONE;
}

WRAP(int, cmd_run, const struct cmd_command *self, void *arguments, struct cmd_source *source,
     int argc, char **argv)
{
    struct cmd_command idle = *self;
    idle.run = accept_line;
    return __real_cmd_run(&idle, arguments, source, argc, argv);
}

WRAP(int, migrate_run, struct migrate *m)
{
    return accept_line(m);
}

WRAP(int, migrate_undo, struct migrate *m)
{
    return accept_line(m);
}

WRAP(int, krc_read_text, const char *path, struct krc_buffer *text, krc_error *error)
{
    (void)path;
    KRC_TRY(krc_buffer_append(text, file.data, file.len, error));
    return krc_buffer_append(text, "", 1, error);
}

/* Replaces the streams, not their descriptors, to which sanitizers report. */
static void run_and_check(int argc, char **argv)
{
    FILE *real_out = stdout, *real_err = stderr;
    char *out, *err;
    size_t out_len, err_len;
    stdout = open_memstream(&out, &out_len);
    stderr = open_memstream(&err, &err_len);
    is_accepted = false;
    optind = 0; /* getopt starts again */
    int status = run(argc, argv);
    fclose(stdout);
    fclose(stderr);
    stdout = real_out;
    stderr = real_err;
    if (status == CMD_USAGE || status == CMD_FAILED)
        must(!is_accepted && err_len > 0);
    else
        must(is_accepted ? status == CMD_DONE : out_len > 0);
    must(strpbrk(err, "\a\b\r\033\177") == NULL);
    free(out);
    free(err);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_cursor in = krc_cursor(data, size);
    struct krc_bytes line = fuzz_until(&in, '\0');
    char *argv[WORDS + 1] = {strdup("krc")};
    int argc = 1;
    file = fuzz_until(&in, '\0');
    for (in = krc_cursor(line.data, line.len); argc < WORDS && krc_left(&in) > 0;) {
        struct krc_bytes word = fuzz_until(&in, '\n');
        argv[argc++] = strndup((const char *)word.data, word.len);
    }
    cmd_know_commands(cmd_commands);
    run_and_check(argc, argv);
    while (argc > 0)
        free(argv[--argc]);
    return 0;
}
