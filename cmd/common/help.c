/*
 * Prints -h and --help from the tables of a command.
 */
#include "cmd/common/help.h"

#include <krc-bindings.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/findings/findings.h"
#include "cmd/common/report.h"

enum { COLUMN = 24, WIDTH = 80 };

/* ---- Text ------------------------------------------------------------------------------------ */

/* The length of the first line of a text that is wrapped. */
static int line_length(const char *text, size_t most)
{
    size_t len = strcspn(text, "\n");
    if (len > most && text[0] != ' ')
        for (len = most; len > 1 && text[len] != ' ';)
            len--;
    return (int)len;
}

static void print_wrapped(const char *text)
{
    for (int line; *text != '\0'; text += line + (text[line] != '\0')) {
        line = line_length(text, WIDTH);
        printf("%.*s\n", line, text);
    }
}

/* A term, `len` bytes of which are printed, and what it means. */
static void print_meaning(int len, const char *text)
{
    if (len > COLUMN - 2)
        len = printf("\n") - 1;
    for (int line; *text != '\0'; len = 0, text += line + (text[line] != '\0')) {
        line = line_length(text, WIDTH - COLUMN);
        printf("%*s%.*s\n", COLUMN - len, "", line, text);
    }
}

static void print_flag(const struct cmd_flag *flag, const char *help)
{
    int len = flag->letter != 0 ? printf("  -%c", flag->letter) : printf("    ");
    if (flag->name != NULL)
        len += printf("%s--%s", flag->letter != 0 ? ", " : "  ", flag->name);
    if (flag->value != NULL)
        len += printf(" %s", flag->value);
    print_meaning(len, help);
}

/* ---- A command ------------------------------------------------------------------------------- */

static void print_usage(const struct cmd_command *self)
{
    const char *line = self->usage;
    for (size_t len; *line != '\0'; line += len + (line[len] == '\n')) {
        len = strcspn(line, "\n");
        printf("krc %s %.*s\n", self->name, (int)len, line);
    }
}

static void print_actions(const struct cmd_command *self)
{
    const struct cmd_command *action = cmd_next_action(self, NULL);
    if (action != NULL)
        puts("");
    for (; action != NULL; action = cmd_next_action(self, action))
        print_meaning(printf("  krc %s", action->name), action->summary);
}

static void print_sections(const struct cmd_command *self)
{
    const struct cmd_section *section = self->sections;
    for (; section != NULL && section->flags != NULL; section++) {
        if (section->title != NULL)
            printf("\n%s:\n", section->title);
        for (const struct cmd_flag *flag = section->flags; flag->set != NULL; flag++)
            if (cmd_flag_is_used(flag, self->name))
                print_flag(flag, flag->help);
    }
}

static void print_brief_flag(const struct cmd_command *self, const char *typed)
{
    for (const struct cmd_section *section = self->sections; section->flags != NULL; section++)
        for (const struct cmd_flag *flag = section->flags; flag->set != NULL; flag++)
            if (cmd_flag_is(flag, typed) && cmd_flag_is_used(flag, self->name))
                print_flag(flag, flag->brief != NULL ? flag->brief : flag->help);
}

static void print_common_flags(const struct cmd_command *self)
{
    char typed[40];
    size_t len;
    puts("\nCommon flags:");
    for (const char *rest = self->common; *rest != '\0'; rest += len + (rest[len] == '|')) {
        len = strcspn(rest, "|");
        snprintf(typed, sizeof typed, "%.*s", (int)len, rest);
        print_brief_flag(self, typed);
    }
}

static void print_examples(const struct cmd_command *self)
{
    if (self->examples != NULL)
        printf("\nExamples:\n%s\n", self->examples);
}

static void print_terms(void)
{
    static const struct {
        const char *term, *meaning;
    } terms[] = {
        {"account", "what happened to each offset: delivered, aborted, control (transaction "
                    "markers), compacted, lost or skipped"},
        {"IN-OPEN-TXN", "offsets after an open transaction, which are not delivered yet"},
        {"history", "a span in which each offset always means the same record; a new history "
                    "begins if the log "
                    "is truncated below what was read, or the topic is recreated"},
        {"pending", "written by a member of a group, and not yet confirmed by the group"},
    };
    puts("\nTerms in tables and messages:");
    for (size_t i = 0; i < sizeof terms / sizeof *terms; i++)
        print_meaning(printf("  %s", terms[i].term), terms[i].meaning);
}

/* Each group of commands ends with the first example of its first command. */
int cmd_overview(bool has_terms)
{
    const char *example = NULL;
    puts("krc reads Apache Kafka topics exactly as committed.");
    for (const struct cmd_command *c = cmd_next_action(NULL, NULL), *next; c != NULL; c = next) {
        if (c->task != NULL) {
            printf("\n%s:\n", c->task);
            example = c->examples + strspn(c->examples, " ");
        }
        print_meaning(printf("  krc %s", c->name), c->summary);
        next = cmd_next_action(NULL, c);
        if (example != NULL && (next == NULL || next->task != NULL))
            printf("  $ %.*s\n", (int)strcspn(example, "\n"), example);
    }
    puts("\nkrc COMMAND -h shows the common flags, and krc COMMAND --help shows all flags.");
    if (has_terms) {
        puts("krc help findings lists what krc can report, and krc help FINDING explains one.");
        print_terms();
    } else {
        puts("krc help also explains the terms in tables and messages.");
    }
    return cmd_flush_answer();
}

int cmd_help(const struct cmd_command *self)
{
    print_usage(self);
    puts("");
    print_wrapped(self->text);
    print_actions(self);
    print_sections(self);
    for (const struct cmd_note *note = self->notes; note != NULL && note->title != NULL; note++) {
        printf("\n%s:\n", note->title);
        print_wrapped(note->text);
    }
    print_examples(self);
    return cmd_flush_answer();
}

int cmd_short_help(const struct cmd_command *self)
{
    print_usage(self);
    printf("\n%c%s.\n", toupper((unsigned char)self->summary[0]), self->summary + 1);
    print_actions(self);
    if (self->common != NULL)
        print_common_flags(self);
    print_examples(self);
    printf("\nRun krc %s --help for the full help.\n", self->name);
    return cmd_flush_answer();
}

/* ---- Findings -------------------------------------------------------------------------------- */

bool cmd_means_finding(const char *name)
{
    return strcmp(name, "findings") == 0 || krc_found_named(name) < KRC_FOUND_KINDS ||
           (name[0] != '-' && strpbrk(name, "-_") != NULL);
}

int cmd_help_finding(const char *name)
{
    static const char *const statuses[] = {"exit status 0", "exit status 0",
                                           "exit status 0, or 3 with --strict", "exit status 3",
                                           "exit status 1"};
    const struct krc_finding_kind *kind = krc_finding_kind_at(krc_found_named(name));
    if (kind != NULL) {
        printf("%s (%s: %s)\n\n", name, krc_finding_severity_name(kind->severity),
               statuses[kind->severity]);
        print_wrapped(kind->cause);
        puts("");
        print_wrapped(kind->cure);
        return cmd_flush_answer();
    }
    if (strcmp(name, "findings") != 0)
        return cmd_usage("unknown finding \"%s\": krc help findings lists them", name);
    puts("krc help FINDING gives the cause and the fix. The worst finding decides the exit "
         "status.");
    for (size_t i = 0; (kind = krc_finding_kind_at(i)) != NULL; i++) {
        if (i == 0 || krc_finding_kind_at(i - 1)->severity != kind->severity)
            printf("\n%s: %s\n", krc_finding_severity_name(kind->severity),
                   statuses[kind->severity]);
        printf("  %s\n", kind->name);
    }
    return cmd_flush_answer();
}
