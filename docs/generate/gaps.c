/*
 * Prints docs/reference/gaps.md from the table of gaps.
 */
#include <stdio.h>

#include "offsets/gaps.h"

static const char *const facts[] = {
#define FACT(name, meaning) meaning,
    KRC_GAP_FACTS(FACT)
#undef FACT
};

static const char *const verdicts[] = {
    [KRC_GAP_COMPACTED] = "compacted",
    [KRC_GAP_HIDDEN] = "control",
    [KRC_GAP_LOST] = "**lost**",
    [KRC_GAP_EXPIRED] = "deleted by retention: the log starts at the first segment",
    [KRC_GAP_ASK] = "krc asks, and begins at the top again",
    [KRC_GAP_WAIT] = "krc waits",
    [KRC_GAP_UNKNOWN] = "**unknown**: the position stays",
};

static void print_rules(enum krc_gap_place place)
{
    puts("\n| if | then |\n|---|---|");
    for (const struct krc_gap_rule *r = krc_gap_rules; r < krc_gap_rules + krc_gap_rule_count;
         r++) {
        const char *separator = "| ";
        if (r->place != place)
            continue;
        for (int bit = 0; bit < KRC_GAP_FACT_COUNT; bit++)
            if (r->facts & 1u << bit) {
                printf("%s%s", separator, facts[bit]);
                separator = ", and ";
            }
        printf("%s | %s |\n", r->facts == 0 ? "| otherwise" : "", verdicts[r->verdict]);
    }
}

static const char introduction[] =
    "# Missing offsets\n"
    "\n"
    "<!-- Generated from offsets/gaps.c by `make docs`; do not edit. -->\n"
    "\n"
    "A log may lack offsets because compaction removed their records, because the broker hides\n"
    "them, or because records were lost. Kafka's protocol does not say which. krc decides by the\n"
    "tables below, for clusters and log directories alike; the first row that applies wins. What\n"
    "it cannot explain is reported, and the exit status is 3. Two things settle such a case:\n"
    "\n"
    "- The right `DescribeConfigs` on the topic, with which krc reads `cleanup.policy`.\n"
    "  `kafka-acls --consumer` does not grant it.\n"
    "- `-X log.gaps=compacted` or `-X log.gaps=lost`, which says what missing offsets are where\n"
    "  krc cannot know. It applies to all topics that are read, and the rows above it come first.\n"
    "\n"
    "Both affect only what is read afterwards: a stored account keeps its counts. In a topic that\n"
    "is compacted, a cluster's client cannot tell a lost segment from compaction.\n"
    "\n"
    "## Between batches\n"
    "\n"
    "*Traces of compaction* are a batch that has fewer records than offsets, or a delete horizon.\n"
    "From a cluster, krc sees those in the responses so far; after a restart, compacted offsets "
    "in\n"
    "the stored account count as earlier traces. In a log directory, a trace anywhere in the log\n"
    "counts, and so does an entry in `cleaner-offset-checkpoint`.\n"
    "\n"
    "Batches of one record leave no traces. So if a topic's policy was changed from `compact` to\n"
    "`delete`, its old gaps may count as lost when read from the cluster, and as compacted when\n"
    "read from the directory. With `log.gaps=compacted`, both agree.\n"
    "\n"
    "Redpanda, which krc recognises by its cluster id, begins each transaction with a batch that\n"
    "takes an offset and is never sent to clients. So a gap of N offsets counts as control there,\n"
    "if krc has seen at least N transactional producers in the partition.";

static const char head[] =
    "\n"
    "## Before the first segment of a log directory\n"
    "\n"
    "The checkpointed log start offset may be lower than the first segment's base offset, because\n"
    "a broker deletes segments before it writes the checkpoint. The broker uses remote storage if\n"
    "one of the given directories has `remote-log-index-cache` or a partition of\n"
    "`__remote_log_metadata`. Only the first of its `log.dirs` has the former, so give all of "
    "them.\n"
    "A checkpointed start of 0 shows it, too.\n"
    "If the checkpoint does not list the partition, the log starts at its first segment or index,\n"
    "and a missing first segment goes unnoticed.";

static const char archive[] =
    "\n"
    "## In an archive\n"
    "\n"
    "A replay leaves out aborted records, and JSON lines have no markers. Such offsets count as\n"
    "compacted; the replay's own account says what they were. The manifest shows which other\n"
    "offsets should have records.";

static const char tail[] =
    "\n"
    "## At the end of a cluster's partition\n"
    "\n"
    "The broker returns no records, although its log ends later. An empty response proves "
    "nothing,\n"
    "so krc probes the partition: it requests it alone, then twice with a wait of at least half a\n"
    "second, and once more after five seconds. A throttled response starts the probe again. krc\n"
    "also asks for `cleanup.policy`, and for the start of the local log (Kafka 3.5 and later).";

static const char end[] =
    "\n"
    "If the position moves, a note or a loss reports it. If the cause is unknown, a reader that\n"
    "has an end (`-e`, `--until`, a replay without `--follow`) gives the partition up: the "
    "library\n"
    "returns `KRC_E_INCOMPLETE`, and the command reads the other partitions, commits, and exits\n"
    "with status 3. The next run tries the same offsets again. A reader without an end waits "
    "until\n"
    "a later batch arrives or the right is granted, and [says "
    "so](../operate/troubleshoot.md#what-krc-waits-for) unless `-q` is "
    "given.";

int main(void)
{
    puts(introduction);
    print_rules(KRC_GAP_INSIDE);
    puts(head);
    print_rules(KRC_GAP_HEAD);
    puts(archive);
    print_rules(KRC_GAP_ARCHIVE);
    puts(tail);
    print_rules(KRC_GAP_TAIL);
    puts(end);
    return 0;
}
