/*
 * What only the command needs of a consumer.
 */
#ifndef KRC_CONSUMER_FOR_COMMAND_H
#define KRC_CONSUMER_FOR_COMMAND_H

#include <krc.h>

/* Lets a handle without assigned partitions count in other metrics; returns the former ones. */
krc_stats *krc_swap_stats(krc *handle, krc_stats *stats);

#endif
