/*
 * Refuses topics whose names differ only in case.  Kafka tells the topics "Orders" and "orders"
 * apart, but many disks do not.  On such a disk they would share their files, so an output admits
 * only the first of them.
 */
#ifndef KRC_OUTPUT_LETTER_CASE_H
#define KRC_OUTPUT_LETTER_CASE_H

#include "output/output.h"

/* Whether the output is on a disk that ignores letter case: 1 or 0.  Its settings must exist. */
int krc_disk_ignores_case(const struct krc_output *out, krc_error *error) KRC_MUST_USE;

/* The topic names that an output already uses.  A zeroed struct admits all topics. */
struct krc_topic_spellings {
    const char *location; /* NULL: the output's file names are case-sensitive */
    /* A search tree of the topic names, which ignores case. */
    void *tree;
};

/* Examines the disk, and learns the topics that the output has.  Free it even after a failure. */
int krc_spellings_load(struct krc_topic_spellings *spellings, const struct krc_output *out,
                       krc_error *error) KRC_MUST_USE;
void krc_spellings_free(struct krc_topic_spellings *spellings);

/*
 * Admits a topic.  KRC_E_MISMATCH: its files would be those of another topic.  One thread at a time
 * calls this.
 */
int krc_spellings_admit(struct krc_topic_spellings *spellings, const char *topic,
                        krc_error *error) KRC_MUST_USE;

#endif
