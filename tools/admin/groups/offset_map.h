/*
 * Recognises the *offset map* of Confluent's Parallel Consumer, and tells whether it fits a copy.
 *
 * That consumer finishes records out of order.  It commits the first unfinished offset, and lists the
 * later finished records in the commit's metadata, by their distance from that offset.  So the map is
 * valid in a copy only if each record that it covers has the same distance there.
 */
#ifndef KRC_ADMIN_GROUPS_OFFSET_MAP_H
#define KRC_ADMIN_GROUPS_OFFSET_MAP_H

#include <krc.h>

/* The arguments are the group, the topic, the partition, and the label of "drop-metadata". */
#define KRC_OFFSET_MAP_WARNING                                                                \
    "group %s may skip records of %s-%d: its commit metadata is Parallel Consumer's map of "  \
    "finished "                                                                               \
    "offsets, and the offsets are spaced differently in the target; before the group starts " \
    "there, "                                                                                 \
    "run again with %s, so that it repeats the finished records instead"

/* Sets `*span` to the number of offsets that the map covers, or to 0 if the metadata is NULL or not an
 * offset map.  Fails only if out of memory. */
int krc_offset_map_span(const char *metadata, int64_t *span, krc_error *error) KRC_MUST_USE;

/* A summary of which records a range of a log has, and at which distances from its start. */
struct krc_spacing {
    int64_t from, span;
    int64_t copied; /* how many offsets of the range the copy has reached */

    /* The number and the checksum of the records in the first `copied` offsets. */
    int64_t records;
    uint64_t digest;
    /* The copy is expected to give the remaining records consecutive offsets. */
    int64_t remaining;
    bool has_remaining_gap;
};

/* Adds the next record of the range. */
void krc_spacing_add(struct krc_spacing *spacing, const struct krc_record *record);

/* These add the range's records from a consumer that has no assignment.  The second also sets `copied`. */
int krc_spacing_read(struct krc_spacing *spacing, krc *logs, const char *topic, int32_t partition,
                     krc_error *error) KRC_MUST_USE;
int krc_spacing_read_copy(struct krc_spacing *spacing, krc *logs, const char *topic,
                          int32_t partition, krc_error *error) KRC_MUST_USE;

static inline bool krc_spacing_differs(const struct krc_spacing *original,
                                       const struct krc_spacing *copy)
{
    return original->digest != copy->digest || original->has_remaining_gap;
}

#endif
