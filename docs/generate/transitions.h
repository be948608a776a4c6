/*
 * Shared by the pages of state machines: prints the table of transitions, and a diagram.
 */
#ifndef KRC_DOCS_TRANSITIONS_H
#define KRC_DOCS_TRANSITIONS_H

#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

struct transition {
    const char *from, *event, *to, *action;
};

/* Whether to leave a transition out of the diagram, because nearly every state has it. */
typedef bool is_common_fn(const struct transition *transition);

static inline bool same_reaction(const struct transition *a, const struct transition *b)
{
    return strcmp(a->event, b->event) == 0 && strcmp(a->action, b->action) == 0;
}

static inline void print_row(const struct transition *table, int count, int first, bool *is_printed)
{
    const char *to = table[first].to;
    bool all_stay = true, all_meet = true;
    printf("| %s | ", table[first].event);
    for (int k = first; k < count; k++) {
        bool stays = all_stay && strcmp(table[k].from, table[k].to) == 0;
        bool meets = all_meet && strcmp(table[k].to, to) == 0;
        if (is_printed[k] || !same_reaction(&table[first], &table[k]) || !(stays || meets))
            continue;
        printf("%s%s", k == first ? "" : ", ", table[k].from);
        is_printed[k] = true;
        all_stay = stays;
        all_meet = meets;
    }
    printf(" | %s | `%s` |\n", all_stay ? "unchanged" : to, table[first].action);
}

/* By event.  States share a row if they take the same action, and all stay or go to one state. */
static inline void print_table(const struct transition *table, int count)
{
    bool is_printed[512] = {false};
    assert((size_t)count <= sizeof is_printed);
    puts("\n## Transitions\n\n| event | states | next state | action |\n|---|---|---|---|");
    for (int i = 0; i < count; i++)
        for (int k = i; k < count; k++)
            if (!is_printed[k] && strcmp(table[k].event, table[i].event) == 0)
                print_row(table, count, k, is_printed);
}

static inline bool same_arrow(const struct transition *a, const struct transition *b,
                              is_common_fn *is_common)
{
    return strcmp(a->from, b->from) == 0 && strcmp(a->to, b->to) == 0 && !is_common(a) &&
           !is_common(b);
}

static inline bool drawn_before(const struct transition *table, int i, is_common_fn *is_common)
{
    for (int k = 0; k < i; k++)
        if (same_arrow(&table[k], &table[i], is_common))
            return true;
    return false;
}

/* One arrow from a state to another, with all events that lead there.  Ends the diagram. */
static inline void print_arrows(const struct transition *table, int count, is_common_fn *is_common)
{
    for (int i = 0; i < count; i++) {
        if (is_common(&table[i]) || drawn_before(table, i, is_common))
            continue;
        printf("    %s --> %s: ", table[i].from, table[i].to);
        for (int k = i; k < count; k++)
            if (same_arrow(&table[k], &table[i], is_common))
                printf("%s%s", k == i ? "" : "<br/>", table[k].event);
        puts("");
    }
    puts("```");
}

#endif
