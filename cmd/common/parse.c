/*
 * Hands the flags of a command to getopt_long, and says what is wrong with a command line.
 */
#include "cmd/common/parse.h"

#include <assert.h>
#include <ctype.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/secrets.h"
#include "base/shell.h"
#include "cmd/common/help.h"
#include "cmd/common/mistyped.h"
#include "cmd/common/report.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

enum { FLAGS_MAX = 72 };

/* What getopt_long needs, and what its numbers mean. */
struct parser {
    struct option options[FLAGS_MAX + 2]; /* and --help, and an empty end */
    int option_count;
    char letters[2 * FLAGS_MAX + 3];
    const struct cmd_flag *flags[FLAGS_MAX];
    void *targets[FLAGS_MAX];
    const char *given[FLAGS_MAX]; /* the last value of each; NULL: none yet */
    int count;
};

/* The codes that getopt_long returns for --help, and for the first flag that has a long name. */
enum { LONG_HELP = 256, LONG };

static void add_flag(struct parser *parser, const struct cmd_flag *flag, void *target)
{
    assert(parser->count < FLAGS_MAX);
    if (flag->letter != 0) {
        size_t len = strlen(parser->letters);
        parser->letters[len++] = flag->letter;
        parser->letters[len] = flag->value != NULL ? ':' : '\0';
    }
    if (flag->name != NULL)
        parser->options[parser->option_count++] =
            (struct option){flag->name, flag->value != NULL ? required_argument : no_argument, NULL,
                            LONG + parser->count};
    parser->flags[parser->count] = flag;
    parser->targets[parser->count++] = target;
}

static void begin(struct parser *parser, const struct cmd_command *self, void *arguments)
{
    *parser = (struct parser){.letters = ":h"}; /* ':': a value that is missing has a code */
    for (const struct cmd_section *s = self->sections; s != NULL && s->flags != NULL; s++)
        for (const struct cmd_flag *flag = s->flags; flag->set != NULL; flag++)
            if (cmd_flag_is_used(flag, self->name))
                add_flag(parser, flag, (char *)arguments + s->at);
    parser->options[parser->option_count++] = (struct option){"help", no_argument, NULL, LONG_HELP};
}

/* The flag of getopt's number, and how the user may have typed it. */
static int flag_of(const struct parser *parser, int option, char typed[40])
{
    int i = option - LONG;
    if (option < LONG)
        for (i = 0; parser->flags[i]->letter != option;)
            i++;
    if (option < LONG)
        snprintf(typed, 40, "-%c", option);
    else
        snprintf(typed, 40, "--%s", parser->flags[i]->name);
    return i;
}

/* Reports what getopt_long did not take, `word`. */
static int refuse(const struct parser *parser, const struct cmd_command *self, int option,
                  const char *word)
{
    char typed[40];
    const char *name = strncmp(word, "--", 2) == 0 ? word + 2 : NULL;
    size_t len = name == NULL ? 0 : strcspn(name, "="), matches = 0;
    if (option == ':') {
        const struct cmd_flag *flag = parser->flags[flag_of(parser, optopt, typed)];
        return cmd_usage("%s: %s needs a value: %s", self->name, typed, flag->value);
    }
    if (optopt == LONG_HELP)
        return cmd_usage("%s: --help takes no value", self->name);
    if (optopt >= LONG) {
        flag_of(parser, optopt, typed);
        return cmd_usage("%s: %s takes no value", self->name, typed);
    }
    if (optopt != 0) {
        snprintf(typed, sizeof typed, "-%c", optopt);
        return cmd_refuse_flag(self, typed);
    }
    char names[120] = "";
    for (int i = 0; len > 0 && i < parser->option_count; i++)
        if (strncmp(parser->options[i].name, name, len) == 0) {
            size_t at = strlen(names);
            snprintf(names + at, sizeof names - at, at == 0 ? "--%s" : ", --%s",
                     parser->options[i].name);
            matches++;
        }
    if (matches > 1)
        return cmd_usage("%s: --%.*s is ambiguous: it could mean %s", self->name, (int)len, name,
                         names);
    snprintf(typed, sizeof typed, "--%.*s", (int)len, name == NULL ? "" : name);
    return cmd_refuse_flag(self, typed);
}

/* Returns the index of the flag "-x" or "--name", or -1. */
static int find_flag(const struct parser *parser, const char *typed)
{
    for (int i = 0; i < parser->count; i++)
        if (cmd_flag_is(parser->flags[i], typed))
            return i;
    return -1;
}

/* Whether a value is the next flag: "-b -t orders", where a shell's variable was empty. */
static bool is_flag(const struct parser *parser, const char *value)
{
    return find_flag(parser, value) >= 0;
}

/* Whether a word is a long flag with one dash, which getopt reads as letters. */
static bool lacks_dash(const struct parser *parser, const char *word)
{
    char doubled[40];
    snprintf(doubled, sizeof doubled, "-%s", word);
    return word[0] == '-' && is_flag(parser, doubled);
}

/* The flag that sets the same property as NAME=VALUE; -1: none. */
static int flag_of_property(const struct parser *parser, const char *setting)
{
    size_t len = strcspn(setting, "=");
    for (int i = 0; i < parser->count && setting[len] == '='; i++) {
        const char *name = parser->flags[i]->property;
        if (name != NULL && strlen(name) == len && strncmp(name, setting, len) == 0)
            return i;
    }
    return -1;
}

/* The messages quote no URL, because it may have a password. */
static int check_repeat(struct parser *parser, const struct cmd_command *self, int i,
                        const char *value)
{
    if (parser->flags[i]->repeat == CMD_REPEAT_BY_NAME) {
        i = flag_of_property(parser, value);
        if (i < 0)
            return CMD_DONE;
        value = strchr(value, '=') + 1;
    }
    const struct cmd_flag *flag = parser->flags[i];
    const char *before = parser->given[i];
    parser->given[i] = value != NULL ? value : "";
    if (flag->repeat == CMD_REPEAT_SETS || before == NULL || *before == '\0' ||
        strcmp(before, parser->given[i]) == 0)
        return CMD_DONE;
    if (flag->repeat == CMD_REPEAT_REFUSED && strcmp(flag->value, "URL") == 0)
        return cmd_usage("%s: --%s is given twice: give one URL", self->name, flag->name);
    if (flag->repeat == CMD_REPEAT_REFUSED)
        return cmd_usage("%s: --%s is given twice, as \"%s\" and \"%s\": give one %s", self->name,
                         flag->name, before, value, flag->value);
    cmd_say("warning: --%s is given more than once; only the last one is used", flag->name);
    return CMD_DONE;
}

static int set_flag(struct parser *parser, const struct cmd_command *self, int i, const char *typed,
                    char *value)
{
    int status = check_repeat(parser, self, i, value);
    const struct cmd_flag *flag = parser->flags[i];
    return status == CMD_DONE ? flag->set(parser->targets[i], flag, typed, value) : status;
}

static bool is_given(const struct parser *parser, const char *flag)
{
    int i = find_flag(parser, flag);
    return i >= 0 && parser->given[i] != NULL;
}

static int refuse_one_dash(const struct cmd_command *self, const char *word)
{
    return cmd_usage("%s: unknown flag %s; did you mean -%s?", self->name, word, word);
}

/* Returns the value that was meant for --from, which only abbreviates a flag without one; NULL: none.
 * Call it before getopt reorders the words. */
static const char *value_of_from(const struct parser *parser, int argc, char **argv)
{
    bool is_used = is_flag(parser, "--from-beginning");
    for (int i = 1; is_used && i < argc; i++) {
        const char *next = i + 1 < argc ? argv[i + 1] : "-";
        if (strncmp(argv[i], "--from=", 7) == 0)
            return argv[i] + 7;
        if (strcmp(argv[i], "--from") == 0 && (next[0] != '-' || isdigit((unsigned char)next[1])))
            return next;
    }
    return NULL;
}

static int refuse_from(const struct cmd_command *self, const char *value)
{
    bool is_offset = *value != '\0' && value[strspn(value, "0123456789")] == '\0';
    bool is_time = !is_offset && cmd_parse_moment(value, &(int64_t){0});
    char start[80];
    snprintf(start, sizeof start, "%s%s", is_time ? "@" : "", value);
    return cmd_usage(
        "%s: --from is short for --from-beginning, which takes no value; use %s instead",
        self->name, is_offset || *start == '@' ? KRC_SHELL("-o", start) : "-o N or -o @TIME");
}

/* An operand too many: what may have been meant. */
static int refuse_operand(const struct parser *parser, const struct cmd_command *self,
                          const char *word)
{
    if (strstr(word, "\u2013") == word || strstr(word, "\u2014") == word)
        return cmd_usage("%s: \"%s\" begins with a typographic dash: type - or --", self->name,
                         word);
    if (is_flag(parser, "--count") && *word != '\0' && word[strspn(word, "0123456789")] == '\0')
        return cmd_usage(
            "%s: unexpected argument \"%s\"; to stop after that many records, use -c %s",
            self->name, word, word);
    const char *instead = cmd_instead_of_word(self, word);
    if (instead != NULL)
        return cmd_usage("%s: unexpected argument \"%s\": %s", self->name, word, instead);
    bool is_about_groups = cmd_is_listed(
        "offsets lag|offsets groups|offsets export|offsets reset|offsets delete", self->name);
    bool is_path = strchr(word, '/') != NULL || access(word, F_OK) == 0;
    const char *flag = is_path ? "-d" : is_about_groups && !is_given(parser, "-g") ? "-g" : "-t";
    return is_flag(parser, flag) ? cmd_usage("%s: unexpected argument \"%s\"; did you mean %s?",
                                             self->name, word, KRC_SHELL(flag, word))
                                 : cmd_usage("%s: unexpected argument \"%s\"", self->name, word);
}

/* Returns whether a word begins with the name of a secret, which ends at "=", ":" or a blank. */
static bool names_secret(const char *word)
{
    char setting[128];
    snprintf(setting, sizeof setting, "%.*s=x", (int)strcspn(word, "=: "), word);
    return strpbrk(setting, "._") != NULL && krc_has_secret(setting);
}

static bool may_be_secret(const char *word)
{
    const char *at = strrchr(word, '@'); /* as in USER:PASSWORD@HOST */
    return names_secret(word) || krc_has_secret(word) ||
           (at != NULL && strcspn(word, ":") < (size_t)(at - word));
}

/* Returns the first word after the setting of a secret, unless it is a flag.  If quotes were
 * forgotten, that word is a part of the secret.  Call it before getopt reorders the words. */
static const char *word_after_secret(int argc, char **argv)
{
    for (int i = 2; i < argc; i++)
        if (argv[i][0] != '-' && names_secret(argv[i - 1]))
            return argv[i];
    return NULL;
}

static int refuse_secret(const struct cmd_command *self)
{
    return cmd_usage("%s: unexpected argument, which may contain a secret: give a property as -X "
                     "NAME=VALUE, and put quotes around a value with blanks",
                     self->name);
}

/* Gives operands to the command's `operand_flag`.  Once that flag has a value, it only gets those that
 * name a place, because the others are more likely topics.  `rest` is that of word_after_secret. */
static int set_operands(struct parser *parser, const struct cmd_command *self, char **words,
                        const char *rest)
{
    const char *flag = self->operand_flag;
    int status = CMD_DONE;
    for (char *word; status == CMD_DONE && (word = words[optind]) != NULL; optind++) {
        bool is_place = access(word, F_OK) == 0 || strncmp(word, "s3://", 5) == 0;
        if (!is_place && (is_given(parser, flag) || word == rest || may_be_secret(word)))
            break;
        status = set_flag(parser, self, find_flag(parser, flag), flag, word);
    }
    return status;
}

/* Takes the words that getopt has left.  `from` is that of value_of_from. */
static int take_operands(struct parser *parser, const struct cmd_command *self, void *arguments,
                         char **words, const char *from, const char *rest)
{
    bool has_surplus = self->operand == 0 || words[optind + 1] != NULL;
    for (int i = 1; has_surplus && i < optind; i++)
        if (lacks_dash(parser, words[i])) /* "-to DIR" was read as "-t o DIR" */
            return refuse_one_dash(self, words[i]);
    int status = self->operand_flag != NULL ? set_operands(parser, self, words, rest) : CMD_DONE;
    for (int i = optind; status == CMD_DONE && has_surplus && words[i] != NULL; i++)
        if (words[i] == rest || may_be_secret(words[i]))
            return refuse_secret(self);
    if (self->operand != 0)
        *(const char **)((char *)arguments + self->operand) = words[optind++];
    if (status != CMD_DONE || words[optind] == NULL)
        return status;
    return from != NULL ? refuse_from(self, from) : refuse_operand(parser, self, words[optind]);
}

/* Messages about the flags before --log-format have that format, too. */
static bool wants_json_log(int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--log-format=json") == 0 ||
            (strcmp(argv[i - 1], "--log-format") == 0 && strcmp(argv[i], "json") == 0))
            return true;
    return false;
}

int cmd_parse(const struct cmd_command *self, void *arguments, int argc, char **argv)
{
    struct parser parser;
    char typed[40];
    int option, status = CMD_DONE;
    begin(&parser, self, arguments);
    cmd_set_json_log(wants_json_log(argc, argv));
    const char *from = value_of_from(&parser, argc, argv), *rest = word_after_secret(argc, argv);
    while (status == CMD_DONE &&
           (option = getopt_long(argc, argv, parser.letters, parser.options, NULL)) != -1) {
        if (option == '?' && from != NULL)
            return refuse_from(self, from);
        if (option == '?' && optind < argc && lacks_dash(&parser, argv[optind]))
            return refuse_one_dash(self, argv[optind]);
        if (option == '?' || option == ':')
            return refuse(&parser, self, option, argv[optind - 1]);
        if (option == 'h' || option == LONG_HELP)
            return option == 'h' ? cmd_short_help(self) : cmd_help(self);
        int i = flag_of(&parser, option, typed);
        if (optarg != NULL && optarg == argv[optind - 1] && is_flag(&parser, optarg))
            return cmd_usage("%s: %s needs a value, not the flag %s", self->name, typed, optarg);
        status = set_flag(&parser, self, i, typed, optarg);
    }
    if (status != CMD_DONE || optind == argc)
        return status;
    return take_operands(&parser, self, arguments, argv, from, rest);
}

/* ---- Actions --------------------------------------------------------------------------------- */

bool cmd_takes_next(const struct cmd_command *command, const char *word)
{
    for (const struct cmd_command *c = NULL; (c = cmd_next_action(command, c)) != NULL;)
        for (const struct cmd_section *s = c->sections; s != NULL && s->flags != NULL; s++)
            for (const struct cmd_flag *flag = s->flags; flag->set != NULL; flag++)
                if (cmd_flag_is(flag, word))
                    return flag->value != NULL;
    return false;
}

const struct cmd_command *cmd_choose(int argc, char **argv, int *words)
{
    char name[40];
    const struct cmd_command *command = cmd_named(argv[1]);
    int at = 2;
    *words = 1;
    if (command == NULL)
        return NULL;
    while (at < argc && argv[at][0] == '-')
        at += cmd_takes_next(command, argv[at]) ? 2 : 1;
    if (at >= argc)
        return command;
    snprintf(name, sizeof name, "%s %s", command->name, argv[at]);
    const struct cmd_command *action = cmd_named(name);
    if (action == NULL)
        return command;
    char *word = argv[at];
    memmove(&argv[3], &argv[2], (size_t)(at - 2) * sizeof *argv);
    argv[2] = word;
    *words = 2;
    return action;
}
