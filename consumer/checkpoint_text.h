/*
 * Converts between a checkpoint's text and the facts in it.  Applications store these texts, so every
 * later release must read them.  This is version 1:
 *
 *     krc1 offset=70 topic=ID cluster=ID epoch=5 epochs=3@0,5@42, end=70 incomplete=0 compacted=0;
 *
 * `epochs`, `end` and `incomplete` are a struct krc_epochs.  A cluster's id can be any string, so it
 * is percent-encoded.  The epoch of a group's offset is written as an incomplete list that begins one
 * offset earlier.
 */
#ifndef KRC_CONSUMER_CHECKPOINT_TEXT_H
#define KRC_CONSUMER_CHECKPOINT_TEXT_H

#include "consumer/source/source.h"

struct krc_checkpoint_facts {
    struct krc_start start;
    char cluster_id[64]; /* "": unknown */
};

void krc_checkpoint_format(const struct krc_checkpoint_facts *facts,
                           struct krc_checkpoint *checkpoint);

/*
 * Reads a checkpoint whose text is not empty.  If its offset is not the one in its text, the leader
 * epochs are left out.  Returns KRC_E_UNSUPPORTED for a later version, and KRC_E_INVALID for any other
 * text that krc_checkpoint_format cannot have written.
 */
int krc_checkpoint_parse(const struct krc_checkpoint *checkpoint,
                         struct krc_checkpoint_facts *facts) KRC_MUST_USE;

#endif
