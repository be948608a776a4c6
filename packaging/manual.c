/*
 * Writes the manual's pages of the command from the tables that --help prints.
 *
 *     manual DIR        writes DIR/krc.1, DIR/krc-read.1, DIR/krc-offsets-reset.1, ...
 */
#include <ctype.h>
#include <krc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/cmd.h"

static FILE *page;

/* ---- Text as roff ---------------------------------------------------------------------------- */

static void put_text(const char *text, size_t len)
{
    if (len > 0 && (text[0] == '.' || text[0] == '\''))
        fputs("\\&", page);
    for (size_t i = 0; i < len; i++)
        if (text[i] == '\\')
            fputs("\\e", page);
        else if (text[i] == '-')
            fputs("\\-", page);
        else
            putc(text[i], page);
}

static void put(const char *text)
{
    put_text(text, strlen(text));
}

/* In bold or italics. */
static void put_in(char font, const char *before, const char *text)
{
    fprintf(page, "\\f%c", font);
    put(before);
    put(text);
    fputs("\\fR", page);
}

/* Paragraphs; lines that begin with a blank stay as they are. */
static void put_paragraphs(const char *text)
{
    bool is_literal = false;
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        if (is_literal != (text[0] == ' '))
            fputs(is_literal ? ".fi\n" : ".nf\n", page);
        is_literal = text[0] == ' ';
        if (len == 0)
            fputs(".PP", page);
        put_text(text, len);
        putc('\n', page);
    }
    if (is_literal)
        fputs(".fi\n", page);
}

static void begin_section(const char *kind, const char *title)
{
    fprintf(page, "%s ", kind);
    for (; *title != '\0'; title++)
        putc(strcmp(kind, ".SH") == 0 ? toupper((unsigned char)*title) : *title, page);
    putc('\n', page);
}

/* ---- Pages ----------------------------------------------------------------------------------- */

/* "krc-offsets-reset" */
static void page_name(const struct cmd_command *command, char name[60])
{
    snprintf(name, 60, command == NULL ? "krc" : "krc-%s", command == NULL ? "" : command->name);
    for (char *c = name; *c != '\0'; c++)
        if (*c == ' ')
            *c = '-';
}

static void begin_page(const char *folder, const struct cmd_command *command, const char *summary)
{
    char name[60], path[4096];
    page_name(command, name);
    snprintf(path, sizeof path, "%s/%s.1", folder, name);
    page = fopen(path, "w");
    if (page == NULL) {
        perror(path);
        exit(1);
    }
    fputs(".TH \"", page);
    for (const char *c = name; *c != '\0'; c++)
        putc(toupper((unsigned char)*c), page);
    fprintf(page, "\" 1 \"\" \"krc %s\" \"User Commands\"\n", KRC_VERSION);
    begin_section(".SH", "Name");
    put(name);
    fputs(" \\- ", page);
    put(summary);
    putc('\n', page);
}

static void end_page(const char *path)
{
    if (ferror(page) || fclose(page) != 0) {
        perror(path);
        exit(1);
    }
}

static void put_synopsis(const struct cmd_command *command)
{
    begin_section(".SH", "Synopsis");
    fputs(".nf\n", page);
    for (const char *line = command->usage; *line != '\0';) {
        size_t len = strcspn(line, "\n");
        put_in('B', "krc ", command->name);
        putc(' ', page);
        put_text(line, len);
        putc('\n', page);
        line += len + (line[len] == '\n');
    }
    fputs(".fi\n", page);
}

static void put_flag(const struct cmd_flag *flag)
{
    char letter[2] = {flag->letter, '\0'};
    fputs(".TP\n", page);
    if (flag->letter != 0)
        put_in('B', "-", letter);
    if (flag->letter != 0 && flag->name != NULL)
        fputs(", ", page);
    if (flag->name != NULL)
        put_in('B', "--", flag->name);
    if (flag->value != NULL)
        put_in('I', " ", flag->value);
    putc('\n', page);
    put(flag->help);
    putc('\n', page);
}

static void put_flags(const struct cmd_command *command)
{
    const struct cmd_section *section = command->sections;
    if (section != NULL)
        begin_section(".SH", "Options");
    for (; section != NULL && section->flags != NULL; section++) {
        if (section->title != NULL)
            begin_section(".SS", section->title);
        for (const struct cmd_flag *flag = section->flags; flag->set != NULL; flag++)
            if (cmd_flag_is_used(flag, command->name))
                put_flag(flag);
    }
}

/* A command's actions; NULL: all commands. */
static void put_actions(const struct cmd_command *command)
{
    const struct cmd_command *action = cmd_next_action(command, NULL);
    if (action != NULL)
        begin_section(".SH", command == NULL ? "Commands" : "Actions");
    for (; action != NULL; action = cmd_next_action(command, action)) {
        char name[60];
        page_name(action, name);
        fputs(".TP\n", page);
        put_in('B', "", name);
        fputs("(1)\n", page);
        put(action->summary);
        putc('\n', page);
    }
}

static void write_command(const char *folder, const struct cmd_command *command)
{
    begin_page(folder, command, command->summary);
    put_synopsis(command);
    begin_section(".SH", "Description");
    put_paragraphs(command->text);
    put_actions(command);
    put_flags(command);
    for (const struct cmd_note *note = command->notes; note != NULL && note->title != NULL;
         note++) {
        begin_section(".SH", note->title);
        put_paragraphs(note->text);
        putc('\n', page);
    }
    if (command->examples != NULL) {
        begin_section(".SH", "Examples");
        put_paragraphs(command->examples);
    }
    begin_section(".SH", "See also");
    fputs("\\fBkrc\\fR(1), \\fBlibkrc\\fR(3)\n", page);
    end_page(command->name);
}

static void write_krc(const char *folder)
{
    begin_page(folder, NULL, "read Apache Kafka topics exactly as committed");
    begin_section(".SH", "Synopsis");
    fputs("\\fBkrc\\fR \\fICOMMAND\\fR [\\fIflags\\fR]\n", page);
    begin_section(".SH", "Description");
    put_paragraphs(
        "Reads topics from a cluster, or straight from a broker's log directory: without "
        "aborted transactions, without duplicates, and with an account of every offset.\n"
        "\n"
        "krc COMMAND --help lists the flags of a command.\n");
    put_actions(NULL);
    begin_section(".SH", "See also");
    fputs("\\fBlibkrc\\fR(3)\n", page);
    end_page("krc");
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fputs("usage: manual DIR\n", stderr);
        return 2;
    }
    cmd_know_commands(cmd_commands);
    write_krc(argv[1]);
    for (size_t i = 0; cmd_commands[i] != NULL; i++)
        write_command(argv[1], cmd_commands[i]);
    return 0;
}
