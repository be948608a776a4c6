/*
 * The topics and partitions that a user selects: names, regular expressions with a leading ^, and
 * lists of partitions such as "0,2-4".  Only one thread may match at a time.
 */
#ifndef KRC_UTIL_TOPIC_SET_H
#define KRC_UTIL_TOPIC_SET_H

#include "base/partition_map.h"

struct krc_topic_entry;

/* Initialise it to zero. */
struct krc_topic_set {
    struct krc_topic_entry *topics;
    /* The number of entries in `topics`.  If it is 0, every topic is selected. */
    size_t count;
    /* The index in `topics` of the first entry with each name, and of the first regular expression. */
    struct krc_partition_map chains;
    /* The list of partitions for all entries, or NULL to select every partition. */
    const char *partitions;
    char why[400]; /* what is wrong with a regular expression */
};

/* Adds names and regular expressions, with all their partitions. */
int krc_topic_set_add_whole(struct krc_topic_set *set, const char *const *topics, size_t count,
                            krc_error *error) KRC_MUST_USE;

/* These functions add what a user has typed: TOPIC, TOPIC:LIST or ^REGEX, and a list for all entries.
 * They return NULL, or what is wrong with the text, which must outlive the set. */
const char *krc_topic_set_add(struct krc_topic_set *set, const char *text);
const char *krc_topic_set_limit(struct krc_topic_set *set, const char *list);

void krc_topic_set_free(struct krc_topic_set *set);

/* ---- Matching: these fail if a regular expression reaches its match limit ---------------------- */

/* Returns 1 if the set selects the partition, or else 0. */
int krc_topic_set_has(const struct krc_topic_set *set, const char *topic, int32_t partition,
                      krc_error *error) KRC_MUST_USE;

/* Returns 1 if a run with this set reads the partition, or else 0.  An empty set leaves out the topics
 * named __*, and with `hides_internal`, a regular expression leaves out Kafka's internal topics. */
int krc_topic_set_reads(const struct krc_topic_set *set, const struct krc_partition *partition,
                        bool hides_internal, krc_error *error) KRC_MUST_USE;

/* Returns 1 if the name or regular expression of the i-th entry matches the topic, or else 0. */
int krc_topic_set_match_at(const struct krc_topic_set *set, size_t i, const char *topic,
                           krc_error *error) KRC_MUST_USE;

/* Returns 1 if an entry matches the topic, or else 0.  So an empty set of exclusions excludes nothing. */
static inline int krc_topic_set_lists(const struct krc_topic_set *set, const char *topic,
                                      krc_error *error)
{
    return set->count > 0 ? krc_topic_set_has(set, topic, 0, error) : 0;
}

/* Sets found[i] if the i-th entry selects the partition. */
int krc_topic_set_mark(const struct krc_topic_set *set, const char *topic, int32_t partition,
                       bool *found, krc_error *error) KRC_MUST_USE;

/* ---- The entries ------------------------------------------------------------------------------ */

/* Returns the name or regular expression of the i-th entry. */
const char *krc_topic_set_name(const struct krc_topic_set *set, size_t i);

/* Returns the list of partitions that applies to the i-th entry, or NULL for all partitions. */
const char *krc_topic_set_partitions(const struct krc_topic_set *set, size_t i);

/* Returns the names and regular expressions of all entries; the caller frees the list.  NULL: out of
 * memory. */
const char **krc_topic_set_names(const struct krc_topic_set *set);

/* Whether a topic is selected by its name, not by a regular expression. */
bool krc_topic_set_has_name(const struct krc_topic_set *set, const char *topic);

/* The first function returns whether the i-th entry selects all partitions of its topic, including
 * partitions that are added later.  The second returns whether any entry does. */
bool krc_topic_set_is_whole(const struct krc_topic_set *set, size_t i);
bool krc_topic_set_has_whole(const struct krc_topic_set *set);

/* Whether the set may select partitions or topics that are created later. */
bool krc_topic_set_may_grow(const struct krc_topic_set *set);

/*
 * Calls `each` for every partition that is given by name and number.  Stops at the first nonzero
 * result, and returns it.
 */
int krc_topic_set_each_named(const struct krc_topic_set *set,
                             int (*each)(void *arg, const char *topic, int32_t partition),
                             void *arg);

#endif
