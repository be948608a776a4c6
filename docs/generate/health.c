/*
 * Prints a section of docs/internals/states.md from the table of a partition's health.
 */
#include "docs/generate/transitions.h"
#include "replay/health_table.h"

#define TRANSITION(from, event, to, action) {#from, #event, #to, #action},
static const struct transition table[] = {KRC_HEALTH_TABLE(TRANSITION)};

enum { TRANSITIONS = sizeof table / sizeof *table };

static bool is_common(const struct transition *t)
{
    return strcmp(t->from, "WRITING") != 0 &&
           strstr("BROKEN TAKEN DELETED ENDED", t->event) != NULL;
}

int main(void)
{
    puts("# The health of a partition\n\n"
         "<!-- Generated from replay/health_table.h by `make docs`; do not edit. -->\n\n"
         "A following replay has one of these states for each partition (`tools/replay/health.h`). "
         "An "
         "event that is not in the\ntable for a state changes nothing.\n\n"
         "## States\n\n| state | `krc_sink_health` | meaning |\n|---|---|---|");
#define STATE(name, metric, meaning) \
    printf("| %s | %s | %s |\n", #name, (metric) < 0 ? "" : #metric, meaning);
    KRC_HEALTH_STATES(STATE)
    puts("\n## Events\n\n| event | meaning |\n|---|---|");
#define EVENT(name, meaning) printf("| %s | %s |\n", #name, meaning);
    KRC_HEALTH_EVENTS(EVENT)
    print_table(table, TRANSITIONS);
    puts("\n## Diagram\n\nBROKEN, TAKEN, DELETED and ENDED are drawn only for WRITING.\n\n"
         "```mermaid\nstateDiagram-v2\n    [*] --> OUT");
    print_arrows(table, TRANSITIONS, is_common);
    return 0;
}
