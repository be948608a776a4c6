/*
 * Prints docs/reference/metrics.md from the table of metrics.
 */
#include <krc-bindings.h>
#include <stdio.h>

static void print_table(const char *title, bool has_partitions)
{
    struct krc_metric m;
    printf("\n## %s\n\n| metric | type | meaning |\n|---|---|---|\n", title);
    for (size_t i = 0; krc_stats_metric(i, &m); i++)
        if (m.has_partitions == has_partitions)
            printf("| `%s` | %s | %s |\n", m.name, m.is_counter ? "counter" : "gauge", m.help);
}

int main(void)
{
    puts("# Metrics\n\n"
         "<!-- Generated from base/metrics/table.h by `make docs`; do not edit. -->\n\n"
         "[The guide](../operate/monitor.md#monitor-a-reader-or-a-replay) shows how to get them. "
         "Counters begin at 0 in each "
         "run. An unknown value\nhas no sample. A partition appears when krc begins to "
         "read it. Its ages disappear when reading ends, and\nits offsets and lag disappear when "
         "it is unassigned "
         "or revoked.");
    print_table("Totals", false);
    print_table("With the labels `topic` and `partition`", true);
    puts("\n## With the labels `finding` and `severity`\n\n"
         "The counter `krc_findings_total` has a sample for each kind of [finding](findings.md). A "
         "program gets it\n"
         "with `krc_stats_set_findings`, and only as text.");
    return 0;
}
