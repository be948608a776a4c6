/*
 * Writes a page of the manual for each command, from the tables that --help prints.
 *
 *     commands DIR        writes DIR/README.md, DIR/shared.md, DIR/read.md, DIR/offsets-reset.md, ...
 *
 * --help shows everything about one command, but the manual says each thing once.  A flag that several
 * commands describe in the same words is in shared.md, and a repeated note links to its first page.
 */
#include <ctype.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/cmd.h"

enum { NAME_MAX_LEN = 60, USES_MAX = 2000 };

/* Each flag of each command. */
static const struct cmd_flag *uses[USES_MAX];
static size_t use_count;

/* Prints a word that has a flag or a placeholder in it as code.  Punctuation stays outside. */
static void put_word(const char *word, int len)
{
    int from = word[0] == '(', to = len;
    while (to > from && strchr(".,;:)", word[to - 1]) != NULL && !(to > 2 && word[to - 2] == '.'))
        to--;
    bool is_code = word[from] == '-' || strcspn(word, "_*[<|\\$%^=") < (size_t)to;
    printf("%.*s%s", from, word, is_code ? "`" : "");
    printf("%.*s%s%.*s", to - from, word + from, is_code ? "`" : "", len - to, word + to);
}

static void put_line(const char *text)
{
    for (size_t len; *text != '\0' && *text != '\n'; text += len) {
        len = text[0] == ' ' ? 1 : strcspn(text, " \n");
        put_word(text, (int)len);
    }
    putchar('\n');
}

/* Lines that begin with a blank become a block of code. */
static void put_paragraphs(const char *text)
{
    bool is_code = false;
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        if (is_code != (text[0] == ' '))
            puts(is_code ? "```" : "```text");
        is_code = text[0] == ' ';
        if (is_code)
            printf("%.*s\n", (int)len - 2, text + 2);
        else
            put_line(text);
    }
    if (is_code)
        puts("```");
}

static const char *name_of_page(const struct cmd_command *command, char name[NAME_MAX_LEN])
{
    snprintf(name, NAME_MAX_LEN, "%s.md", command->name);
    for (char *blank; (blank = strchr(name, ' ')) != NULL;)
        *blank = '-';
    return name;
}

static void put_link(const struct cmd_command *command)
{
    char name[NAME_MAX_LEN];
    printf("- [`krc %s`](%s): ", command->name, name_of_page(command, name));
    put_line(command->summary);
}

static void put_flag(const struct cmd_flag *flag)
{
    fputs("- **`", stdout);
    if (flag->letter != 0)
        printf("-%c%s", flag->letter, flag->name != NULL ? ", " : "");
    if (flag->name != NULL)
        printf("--%s", flag->name);
    if (flag->value != NULL)
        printf(" %s", flag->value);
    fputs("`**: ", stdout);
    put_line(flag->help);
}

static bool same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool same_name(const struct cmd_flag *a, const struct cmd_flag *b)
{
    return same_text(a->name, b->name) && (a->name != NULL || a->letter == b->letter);
}

static bool same_flag(const struct cmd_flag *a, const struct cmd_flag *b)
{
    return same_name(a, b) && a->letter == b->letter && same_text(a->value, b->value) &&
           same_text(a->help, b->help);
}

static void collect_uses(const struct cmd_command *command)
{
    for (const struct cmd_section *s = command->sections; s != NULL && s->flags != NULL; s++)
        for (const struct cmd_flag *flag = s->flags; flag->set != NULL; flag++) {
            if (use_count == USES_MAX)
                errx(1, "there are too many flags: raise USES_MAX");
            if (cmd_flag_is_used(flag, command->name))
                uses[use_count++] = flag;
        }
}

static size_t count_uses(const struct cmd_flag *flag)
{
    size_t count = 0;
    for (size_t i = 0; i < use_count; i++)
        count += same_flag(uses[i], flag);
    return count;
}

/* A name has one entry in shared.md, so only its most frequent description is shared. */
static bool is_shared(const struct cmd_flag *flag)
{
    size_t count = count_uses(flag);
    for (size_t i = 0; i < use_count; i++)
        if (same_name(uses[i], flag) && !same_flag(uses[i], flag) && count_uses(uses[i]) >= count)
            return false;
    return count > 1;
}

/* Flags without a long name come first. */
static int compare_names(const void *left, const void *right)
{
    const struct cmd_flag *a = *(const struct cmd_flag *const *)left;
    const struct cmd_flag *b = *(const struct cmd_flag *const *)right;
    int order = strcmp(a->name != NULL ? a->name : "", b->name != NULL ? b->name : "");
    return order != 0 ? order : a->letter - b->letter;
}

static void put_shared_flags(void)
{
    puts("# Shared flags\n\nSeveral commands take these flags. The page of [each "
         "command](README.md) "
         "names those that it takes.\n");
    qsort(uses, use_count, sizeof(const struct cmd_flag *), compare_names);
    const struct cmd_flag *last = NULL;
    for (size_t i = 0; i < use_count; i++)
        if (is_shared(uses[i]) && (last == NULL || !same_flag(last, uses[i])))
            put_flag(last = uses[i]);
}

static void put_name(const struct cmd_flag *flag)
{
    if (flag->letter != 0)
        printf("`-%c`%s", flag->letter, flag->name != NULL ? "/" : "");
    if (flag->name != NULL)
        printf("`--%s`", flag->name);
}

/* Prints the sections before `end`, which have one heading, and names their shared flags last. */
static void put_section(const char *command, const struct cmd_section *first,
                        const struct cmd_section *end)
{
    printf("\n## %s\n\n", first->title != NULL ? first->title : "Flags");
    for (const struct cmd_section *s = first; s != end; s++)
        for (const struct cmd_flag *flag = s->flags; flag->set != NULL; flag++)
            if (cmd_flag_is_used(flag, command) && !is_shared(flag))
                put_flag(flag);
    size_t named = 0;
    for (const struct cmd_section *s = first; s != end; s++)
        for (const struct cmd_flag *flag = s->flags; flag->set != NULL; flag++)
            if (cmd_flag_is_used(flag, command) && is_shared(flag)) {
                fputs(named++ == 0 ? "- [Shared](shared.md): " : ", ", stdout);
                put_name(flag);
            }
    if (named > 0)
        putchar('\n');
}

static void put_flags(const struct cmd_command *command)
{
    for (const struct cmd_section *s = command->sections, *end; s != NULL && s->flags != NULL;
         s = end) {
        for (end = s + 1; end->flags != NULL && end->title == NULL;)
            end++;
        put_section(command->name, s, end);
    }
}

static const struct cmd_command *first_with(const struct cmd_note *note)
{
    for (const struct cmd_command *const *command = cmd_commands;; command++)
        for (const struct cmd_note *it = (*command)->notes; it != NULL && it->title != NULL; it++)
            if (same_text(it->title, note->title) && same_text(it->text, note->text))
                return *command;
}

static void put_note(const struct cmd_command *command, const struct cmd_note *note)
{
    const struct cmd_command *first = first_with(note);
    char name[NAME_MAX_LEN];
    printf("\n## %s\n\n", note->title);
    if (first == command) {
        put_paragraphs(note->text);
        return;
    }
    printf("See [`krc %s`](%s#", first->name, name_of_page(first, name));
    for (const char *c = note->title; *c != '\0'; c++)
        if (*c == ' ' || isalnum((unsigned char)*c))
            putchar(*c == ' ' ? '-' : tolower((unsigned char)*c));
    puts(").");
}

static void put_command(const struct cmd_command *command)
{
    printf("# krc %s\n\n", command->name);
    for (const char *line = command->usage; *line != '\0';) {
        size_t len = strcspn(line, "\n");
        printf("    krc %s %.*s\n", command->name, (int)len, line);
        line += len + (line[len] == '\n');
    }
    putchar('\n');
    put_paragraphs(command->text);
    const struct cmd_command *action = cmd_next_action(command, NULL);
    if (action != NULL)
        puts("\n## Actions\n");
    for (; action != NULL; action = cmd_next_action(command, action))
        put_link(action);
    if (command->examples != NULL) {
        puts("\n## Examples\n");
        put_paragraphs(command->examples);
    }
    put_flags(command);
    for (const struct cmd_note *note = command->notes; note != NULL && note->title != NULL; note++)
        put_note(command, note);
}

static void put_index(void)
{
    puts("# Commands and flags\n\n[The command](../command.md) describes what they have in common, "
         "and "
         "[one page](shared.md) lists the flags that several of them take.\n");
    for (size_t i = 0; cmd_commands[i] != NULL; i++)
        put_link(cmd_commands[i]);
}

static void end_page(void)
{
    if (fflush(stdout) != 0 || ferror(stdout))
        err(1, "cannot write a page");
}

/* Sends standard output to a new page. */
static void begin_page(const char *folder, const char *name)
{
    char path[4096];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    if (freopen(path, "w", stdout) == NULL)
        err(1, "%s", path);
    puts("<!-- Generated by `make docs` from the tables of flags in cmd/. -->\n");
}

int main(int argc, char **argv)
{
    if (argc != 2)
        errx(2, "usage: commands DIR");
    cmd_know_commands(cmd_commands);
    for (size_t i = 0; cmd_commands[i] != NULL; i++)
        collect_uses(cmd_commands[i]);

    begin_page(argv[1], "README.md");
    put_index();
    end_page();
    begin_page(argv[1], "shared.md");
    put_shared_flags();
    end_page();
    for (size_t i = 0; cmd_commands[i] != NULL; i++) {
        char name[NAME_MAX_LEN];
        begin_page(argv[1], name_of_page(cmd_commands[i], name));
        put_command(cmd_commands[i]);
        end_page();
    }
    return 0;
}
