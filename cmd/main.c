/*
 * krc: runs a subcommand.
 */
#include <fcntl.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/cmd.h"
#include "cmd/common/help.h"
#include "cmd/common/mistyped.h"
#include "cmd/common/parse.h"
#include "cmd/common/report.h"
#include "cmd/common/stop.h"
#include "cmd/common/verdict.h"

/* Opens closed standard streams: the next file or socket would get the number, and be written
 * to. */
static void open_standard_streams(void)
{
    int fd;
    do
        fd = open("/dev/null", O_RDONLY); /* writing there still fails */
    while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd >= 0)
        close(fd);
}

static bool is_one_of(const char *word, const char *words)
{
    char text[16];
    snprintf(text, sizeof text, " %s ", word);
    return strstr(words, text) != NULL;
}

/* krc help [COMMAND [ACTION] | FINDING] */
static int help(int argc, char **argv)
{
    int words;
    if (argc < 3)
        return cmd_overview(strcmp(argv[1], "help") == 0);
    const struct cmd_command *command = cmd_choose(argc - 1, argv + 1, &words);
    if (command == NULL && argc == 3 && cmd_means_finding(argv[2]))
        return cmd_help_finding(argv[2]);
    if (command == NULL)
        return cmd_refuse_word(NULL, argv[2]);
    return argc > 2 + words ? cmd_refuse_word(command, argv[2 + words]) : cmd_help(command);
}

static int run(int argc, char **argv)
{
    int words;
    if (argc < 2)
        return cmd_refuse_word(NULL, "");
    if (is_one_of(argv[1], " help --help -h "))
        return help(argc, argv);
    if (is_one_of(argv[1], " --version -V ")) {
        printf("krc %s\nlibkrc %s\n", KRC_VERSION, krc_version());
#ifdef KRC_STATIC
        puts("static build: no OpenSSL modules, no CA certificates of its own, host "
             "names only from /etc/hosts and DNS");
#endif
        return cmd_flush();
    }
    const struct cmd_command *command = cmd_choose(argc, argv, &words);
    if (command != NULL)
        return command->main(command, argc - words, argv + words);
    return argv[1][0] == '-' ? cmd_refuse_flag(NULL, argv[1]) : cmd_refuse_word(NULL, argv[1]);
}

int main(int argc, char **argv)
{
    open_standard_streams();
    setvbuf(stderr, NULL, _IOLBF, BUFSIZ); /* one write for a row of a table, not two for a cell */
    setlocale(LC_CTYPE, "C.UTF-8");        /* for the width of wide characters */
    signal(SIGPIPE, SIG_IGN); /* a closed pipe is reported and cleaned up after like any error */
    cmd_stop_init();
    krc_use_aws();
    krc_use_work_between_polls();
    cmd_know_commands(cmd_commands);
    int status = cmd_end(run(argc, argv));
    cmd_print_last_line();
    return status;
}
