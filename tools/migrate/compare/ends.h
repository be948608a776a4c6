/*
 * Finds the offsets between which partitions and their copies are compared.
 */
#ifndef KRC_MIGRATE_COMPARE_ENDS_H
#define KRC_MIGRATE_COMPARE_ENDS_H

#include "migrate/compare/reading.h"

/* Sets the partitions' log offsets.  A partition that fails has the error in its row. */
int krc_compare_measure(struct krc_comparing *c, struct krc_compared *list,
                        size_t count) KRC_MUST_USE;

/* Adds the partitions' offsets to the total that the progress function gets. */
void krc_compare_expect(struct krc_comparing *c, const struct krc_compared *list, size_t count);

#endif
