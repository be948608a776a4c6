/*
 * What happens to the cluster.  Each change is made to both the scripted brokers and the model.
 */
#ifndef KRC_TESTS_LIVES_CLUSTER_H
#define KRC_TESTS_LIVES_CLUSTER_H

#include "tests/lives/model.h"

#define TOMBSTONES_KEPT_MS (24 * HOUR_MS)

void cluster_open(void);
void cluster_change(void);           /* in any way */
void cluster_change_routinely(void); /* several times, in ways that a standby must follow */
void cluster_change_topics(void);
void cluster_change_setting(void);
void cluster_compact(void);
void cluster_end_transactions(void);

/* One record in each partition, outside a transaction.  False: some log is full. */
bool cluster_produce_everywhere(void);

/* What keeps a backup from a part of the cluster.  The first three concern one topic. */
enum obstacle {
    NO_READ,
    NO_DESCRIBE_CONFIGS,
    NO_DESCRIBE,
    NO_CLUSTER_RIGHT,
    NO_COORDINATOR,
    OBSTACLES
};
void cluster_obstruct(enum obstacle obstacle, int topic);
void cluster_remove_obstacle(void);
bool cluster_has_gaps(int topic); /* that the cleaner has made */

/* Both leave no topic.  The second also gives it another id and number, and ends all connections. */
void cluster_wipe(void);
void cluster_replace(void);

void cluster_roll_back(void); /* a partition, with all connections broken */
int cluster_number(void);     /* it grows when they break */

/* The model takes over what a restore has written. */
void cluster_adopt_restored(void);

/*
 * Until cluster_return, the brokers are those of another cluster, which is empty if `other` is NULL
 * or all zero.  No other command may be running.
 */
struct world;
void cluster_visit(const struct world *other);
void cluster_return(struct world *other); /* NULL: that cluster is discarded */

/* These change only the brokers, and not the model. */
void brokers_create_topic(int topic, const struct topic *like);
void brokers_delete_topic(int topic);

int stable_offset(int topic, int partition);

#endif
