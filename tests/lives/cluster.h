/*
 * What happens to the cluster.  Each change is made to both the scripted brokers and the model.
 */
#ifndef KRC_TESTS_LIVES_CLUSTER_H
#define KRC_TESTS_LIVES_CLUSTER_H

#include "tests/lives/model.h"

#define TOMBSTONES_KEPT_MS (24 * HOUR_MS)

void cluster_open(void);
void cluster_change(void); /* in any way */
void cluster_change_topics(void);
void cluster_change_setting(void);
void cluster_end_transactions(void);

/* Both leave no topic.  The second also gives it another id and number, and ends all connections. */
void cluster_wipe(void);
void cluster_replace(void);
int cluster_number(void);

/* The model takes over what a restore has written. */
void cluster_adopt_restored(void);

/* In between, the brokers are those of an empty cluster.  No other command may be running. */
void cluster_begin_drill(void);
void cluster_end_drill(void);

int stable_offset(int topic, int partition);

#endif
