/*
 * Writes the shells' completions from the tables of commands and flags.
 *
 *     completions bash|zsh|fish
 *
 * What is the same for all commands is in packaging/krc.bash and packaging/krc.fish; zsh uses that
 * of bash.
 */
#include <krc.h>
#include <stdio.h>
#include <string.h>

#include "cmd/cmd.h"

typedef void put_flag_fn(const struct cmd_command *command, const struct cmd_flag *flag);

static void each_flag(const struct cmd_command *command, put_flag_fn *put)
{
    for (const struct cmd_section *s = command->sections; s != NULL && s->flags != NULL; s++)
        for (const struct cmd_flag *flag = s->flags; flag->set != NULL; flag++)
            if (cmd_flag_is_used(flag, command->name))
                put(command, flag);
}

/* Whether --help lists all values: "a|b". */
static bool is_list(const struct cmd_flag *flag)
{
    return flag->value != NULL && strchr(flag->value, '|') != NULL &&
           strpbrk(flag->value, "ABCDEFGHIJKLMNOPQRSTUVWXYZ:") == NULL;
}

/* ---- bash ------------------------------------------------------------------------------------ */

static void put_bash_names(const struct cmd_command *command, const struct cmd_flag *flag)
{
    (void)command;
    if (flag->letter != 0)
        printf(" -%c", flag->letter);
    if (flag->name != NULL)
        printf(" --%s", flag->name);
}

/* Values that a flag lists: "a|b". */
static void put_bash_values(const struct cmd_command *command, const struct cmd_flag *flag)
{
    if (flag->name == NULL || !is_list(flag))
        return;
    printf("    '%s --%s') echo '", command->name, flag->name);
    for (const char *c = flag->value; *c != '\0'; c++)
        putchar(*c == '|' ? ' ' : *c);
    puts("' ;;");
}

static void put_bash(void)
{
    puts("# What follows a command, and a flag of one.\n_krc_words() {\n    case $1 in");
    printf("    '') echo 'help");
    for (const struct cmd_command *c = NULL; (c = cmd_next_action(NULL, c)) != NULL;)
        printf(" %s", c->name);
    puts("' ;;");
    for (size_t i = 0; cmd_commands[i] != NULL; i++) {
        const struct cmd_command *command = cmd_commands[i];
        printf("    '%s') echo '--help", command->name);
        for (const struct cmd_command *c = NULL; (c = cmd_next_action(command, c)) != NULL;)
            printf(" %s", c->name + strlen(command->name) + 1);
        each_flag(command, put_bash_names);
        puts("' ;;");
        each_flag(command, put_bash_values);
    }
    puts("    esac\n}");
}

/* ---- zsh ------------------------------------------------------------------------------------- */

/* Text inside '...[text]'. */
static void put_zsh_text(const char *text)
{
    for (; *text != '\0' && *text != ';'; text++) {
        if (*text == '\'')
            fputs("'\\'", stdout);
        if (strchr("[]:\\", *text) != NULL)
            putchar('\\');
        putchar(*text);
    }
}

static void put_zsh_name(const struct cmd_flag *flag, const char *name)
{
    printf(" \\\n        '*%s[", name);
    put_zsh_text(flag->help);
    putchar(']');
    if (flag->value != NULL && is_list(flag)) {
        printf(":value:(");
        for (const char *c = flag->value; *c != '\0'; c++)
            putchar(*c == '|' ? ' ' : *c);
        putchar(')');
    } else if (flag->value != NULL) {
        printf(":value: _krc_values %s", flag->name != NULL ? flag->name : "-");
    }
    putchar('\'');
}

static void put_zsh_flag(const struct cmd_command *command, const struct cmd_flag *flag)
{
    char letter[3] = {'-', flag->letter, '\0'}, name[44];
    (void)command;
    if (flag->letter != 0)
        put_zsh_name(flag, letter);
    snprintf(name, sizeof name, "--%s", flag->name == NULL ? "" : flag->name);
    if (flag->name != NULL)
        put_zsh_name(flag, name);
}

static void put_zsh(void)
{
    puts("_krc_commands() {\n    case $1 in");
    for (size_t i = 0; i == 0 || cmd_commands[i - 1] != NULL; i++) {
        const struct cmd_command *of = i == 0 ? NULL : cmd_commands[i - 1];
        if (cmd_next_action(of, NULL) == NULL)
            continue;
        printf("    ('%s') reply=(", of == NULL ? "" : of->name);
        for (const struct cmd_command *c = NULL; (c = cmd_next_action(of, c)) != NULL;) {
            printf("\n        '%s:", of == NULL ? c->name : c->name + strlen(of->name) + 1);
            put_zsh_text(c->summary);
            putchar('\'');
        }
        puts(") ;;");
    }
    puts("    esac\n}\n\n_krc_flags() {\n    case $1 in");
    for (size_t i = 0; cmd_commands[i] != NULL; i++) {
        printf("    ('%s') _arguments '--help[list the flags]'", cmd_commands[i]->name);
        each_flag(cmd_commands[i], put_zsh_flag);
        puts(" ;;");
    }
    puts("    esac\n}\n\n_krc \"$@\"");
}

/* ---- fish ------------------------------------------------------------------------------------ */

static void put_fish_text(const char *text)
{
    putchar('\'');
    for (; *text != '\0' && *text != ';'; text++) {
        if (*text == '\'' || *text == '\\')
            putchar('\\');
        putchar(*text);
    }
    putchar('\'');
}

static void put_fish_flag(const struct cmd_command *command, const struct cmd_flag *flag)
{
    printf("complete -c krc -n '__krc_is \"%s\"'", command->name);
    if (flag->letter != 0)
        printf(" -s %c", flag->letter);
    if (flag->name != NULL)
        printf(" -l %s", flag->name);
    if (is_list(flag)) {
        printf(" -x -a '");
        for (const char *c = flag->value; *c != '\0'; c++)
            putchar(*c == '|' ? ' ' : *c);
        putchar('\'');
    } else if (flag->value != NULL) {
        printf(" -x -a '(__krc_values %s)'", flag->name != NULL ? flag->name : "-");
    }
    printf(" -d ");
    put_fish_text(flag->help);
    puts("");
}

static void put_fish(void)
{
    for (size_t i = 0; cmd_commands[i] != NULL; i++) {
        const struct cmd_command *command = cmd_commands[i];
        const char *action = strchr(command->name, ' ');
        printf("complete -c krc -f -n '__krc_is \"%.*s\"' -a %s -d ",
               action == NULL ? 0 : (int)(action - command->name), command->name,
               action == NULL ? command->name : action + 1);
        put_fish_text(command->summary);
        puts("");
        each_flag(command, put_fish_flag);
    }
}

int main(int argc, char **argv)
{
    const char *shell = argc == 2 ? argv[1] : "";
    cmd_know_commands(cmd_commands);
    if (strcmp(shell, "bash") == 0)
        put_bash();
    else if (strcmp(shell, "zsh") == 0)
        put_zsh();
    else if (strcmp(shell, "fish") == 0)
        put_fish();
    else
        fputs("usage: completions bash|zsh|fish\n", stderr);
    return shell[0] == '\0' ? 2 : 0;
}
