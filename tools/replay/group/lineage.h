/*
 * A *lineage* says which output has which offsets of a partition that several members of a group
 * replay, each into its own. It is the metadata of each committed offset:
 *
 *     krc1 SINK@OFFSET SINK@OFFSET ...
 *
 * Each entry is an ownership: the sink (16 hexadecimal digits) that took the partition over at that
 * offset, and had it until the next entry's; the last one has it up to the committed offset. So a
 * sink that crashed before it got the response to its last commit can find out later, however many
 * others have committed since. If the first entry is not where the group began, "..." precedes it.
 */
#ifndef KRC_REPLAY_GROUP_LINEAGE_H
#define KRC_REPLAY_GROUP_LINEAGE_H

#include <krc.h>

enum { KRC_SINK_ID = 16, KRC_LINEAGE_MAX = 64 }; /* the newest entries are kept */

struct krc_lineage {
    struct krc_ownership {
        char sink[KRC_SINK_ID + 1];
        int64_t from;
    } ownerships[KRC_LINEAGE_MAX];
    int count;
    bool is_cut; /* older entries were dropped, or somebody committed without a lineage */
};

/* Parses a committed offset's metadata; empty if it has no lineage. */
void krc_lineage_read(struct krc_lineage *lineage, const char *text);

/* Formats the lineage as text; the caller frees it.  NULL: out of memory. */
char *krc_lineage_write(const struct krc_lineage *lineage);

/* Records that the sink takes over at `from`, unless the last ownership already says so. */
void krc_lineage_add(struct krc_lineage *lineage, const char *sink, int64_t from);

/* Drops the oldest quarter, for a broker that limits the size of metadata.  False: only the last
 * ownership is left. */
bool krc_lineage_shorten(struct krc_lineage *lineage);

/* The last ownership; NULL: nobody has the partition. */
const struct krc_ownership *krc_lineage_last(const struct krc_lineage *lineage);

/* Returns the offset at which the sink's latest ownership of the partition ends, or -1 if the
 * lineage does not list the sink.  `committed` is the group's committed offset. */
int64_t krc_lineage_reach(const struct krc_lineage *lineage, const char *sink, int64_t committed);

/* Returns the entry that says which output has this offset, or NULL if no output is known to have
 * it. */
const struct krc_ownership *krc_lineage_owner(const struct krc_lineage *lineage, int64_t offset,
                                              int64_t committed);

/*
 * Whether the group has accepted a commit of `to`, by a sink that has owned the partition from
 * `owned_from` on, and whose last known commit was `from` (-1: none).  `committed` is the group's
 * offset now, -1: none.
 */
enum krc_verdict_on_commit { KRC_TAKEN, KRC_NOT_TAKEN, KRC_UNDECIDABLE };
enum krc_verdict_on_commit krc_lineage_judge(const struct krc_lineage *lineage, int64_t committed,
                                             const char *sink, int64_t owned_from, int64_t from,
                                             int64_t to);

#endif
