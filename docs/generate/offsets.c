/*
 * Prints a section of docs/internals/states.md from the table of the offset-tracking state machine.
 */
#include "docs/generate/transitions.h"
#include "offsets/offsets.h"

static const struct transition table[] = {
#define TRANSITION(from, event, to, action) {#from, #event, #to, #action},
    KRC_OFFSET_TABLE(TRANSITION)
#undef TRANSITION
};

enum { TRANSITIONS = sizeof table / sizeof *table };

static void introduction(void)
{
    puts(
        "# The offset-tracking state machine\n\n"
        "<!-- Generated from offsets/table.h by `make docs`; do not edit. -->\n\n"
        "krc has one state machine for each partition that it reads. It decides where to read, and "
        "when to\nreset the position: `krc_offsets_step(machine, event) → update`, without I/O, "
        "clock or allocation\n(`offsets/offsets.h`). An event that the table does not have for a "
        "state fails the partition with\n`KRC_E_STATE`. `make model` checks all reachable states, "
        "over a small log that grows, loses its oldest\nsegments, is truncated, changes its leader "
        "and is recreated.\n");
}

static void states(void)
{
    puts("## States\n\n| state | meaning |\n|---|---|");
#define STATE(name, meaning) printf("| %s | %s |\n", #name, meaning);
    KRC_OFFSET_STATES(STATE)
#undef STATE
}

static void events(void)
{
    puts(
        "\n## Events\n\nAn event that answers a request (`ASK`) has the number of that request. An "
        "event about delivered\noffsets (`SEEK`) has the number of the last seek or new history "
        "before them. If that number is not the\ncurrent one, the event is stale: it is counted "
        "and ignored.\n\n| event | number | meaning |\n|---|---|---|");
#define EVENT(name, match, meaning) \
    printf("| %s | %s | %s |\n", #name, strcmp(#match, "NOTHING") ? #match : "", meaning);
    KRC_OFFSET_EVENTS(EVENT)
#undef EVENT
}

static bool is_common(const struct transition *t)
{
    return strcmp(t->event, "ACK") == 0 || strcmp(t->event, "COMMITTED") == 0 ||
           strcmp(t->event, "UNASSIGN") == 0 ||
           (strncmp(t->event, "ASSIGN_", 7) == 0 && strcmp(t->from, "UNASSIGNED") != 0);
}

static void diagram(void)
{
    puts("\n## Diagram\n\nWithout the events that are possible in every state of an assigned "
         "partition: seeks (`ASSIGN_…`),\n`UNASSIGN`, `ACK` and `COMMITTED`.\n\n"
         "```mermaid\nstateDiagram-v2\n    [*] --> UNASSIGNED");
    print_arrows(table, TRANSITIONS, is_common);
}

int main(void)
{
    introduction();
    states();
    events();
    print_table(table, TRANSITIONS);
    diagram();
    return 0;
}
