/* Prints the tables of docs/reference/commits.md, from the table of commits. */
#include <stdio.h>

#include "consumer/commit/commits.h"

struct term {
    const char *title, *meaning;
};

#define TERM(name, title, meaning) {title, meaning},
static const struct term modes[] = {KRC_COMMIT_MODES(TERM)},
                         occasions[] = {KRC_COMMIT_OCCASIONS(TERM)},
                         actions[] = {KRC_COMMIT_ACTIONS(TERM)};

static void print_terms(const char *head, const struct term *terms, size_t count)
{
    printf("\n| %s |\n|---|---|\n", head);
    for (size_t i = 0; i < count; i++)
        printf("| %s | %s |\n", terms[i].title, terms[i].meaning);
}

static void print_table(void)
{
    printf("\n| mode |");
    for (int at = 0; at < KRC_OCCASION_COUNT; at++)
        printf(" %s |", occasions[at].title);
    printf("\n|---|");
    for (int at = 0; at < KRC_OCCASION_COUNT; at++)
        printf("---|");
    for (int mode = 0; mode < KRC_MODE_COUNT; mode++) {
        printf("\n| %s |", modes[mode].title);
        for (int at = 0; at < KRC_OCCASION_COUNT; at++)
            printf(" %s |", actions[krc_commit_action_of(mode, at)].title);
    }
    puts("");
}

int main(void)
{
    print_terms("mode | your program", modes, KRC_MODE_COUNT);
    print_table();
    print_terms("occasion | what has happened", occasions, KRC_OCCASION_COUNT);
    print_terms("entry | what krc commits", actions + 1, sizeof actions / sizeof *actions - 1);
    puts("");
    return 0;
}
