/*
 * Prints a section of docs/internals/states.md from the table of the state machine of commits.
 */
#include "consumer/commit/table.h"
#include "docs/generate/transitions.h"

static const struct transition table[] = {
#define TRANSITION(from, event, to, action) {#from, #event, #to, #action},
    KRC_JOB_TABLE(TRANSITION)
#undef TRANSITION
};

enum { TRANSITIONS = sizeof table / sizeof *table };

static bool is_common(const struct transition *t)
{
    return strcmp(t->event, "DROP") == 0 && strcmp(t->from, "REPORTING") != 0;
}

#define ROW(name, meaning) printf("| %s | %s |\n", #name, meaning);

int main(void)
{
    puts("# Commits\n\n<!-- Generated from consumer/commit/table.h by `make docs`; do not edit. -->"
         "\n\nEach commit of a consumer passes through these states, whoever has asked for it "
         "(`consumer/commit/machine.h`).\nAt any time, at most one commit is QUEUED, one is "
         "WRITING, and one is CHECKING or SENDING. With an offset store,\nthe group gets only "
         "copies of durable offsets, which are commits of their own, so a slow coordinator never\n"
         "delays the store.");
    puts("\n## States\n\n| state | meaning |\n|---|---|");
    KRC_JOB_STATES(ROW)
    puts("\n## Events\n\n| event | meaning |\n|---|---|");
    KRC_JOB_EVENTS(ROW)
    print_table(table, TRANSITIONS);
    puts("\n## Diagram\n\nDROP is possible in every state, and is shown only once.\n\n```mermaid\n"
         "stateDiagram-v2\n    [*] --> CHOOSING");
    print_arrows(table, TRANSITIONS, is_common);
    return 0;
}
