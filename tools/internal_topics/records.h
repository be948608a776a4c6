/*
 * Prints the records of Kafka's internal topics, and KRaft's control records, in the form of
 * DumpLogSegments with the decoder for the topic.
 *
 * The form is that of Kafka 4.3.1.  Kafka prints __consumer_offsets in this way from 3.8 on,
 * __transaction_state from 4.1 on, and __cluster_metadata always; earlier releases did not print
 * the first two as JSON.  The only difference is in KRaft's leader changes: Kafka reads version 1
 * as if it was version 0.
 *
 * What krc does not know is printed as it is, with the reason: {"note":"…","base64":"…"}.  These
 * are record types and versions newer than 4.3.1, and bytes that are not valid.  Unknown tagged
 * fields are printed as "unknownTag7":"…", in base64, too. (Kafka's tool leaves all of these out.)
 */
#ifndef KRC_INTERNAL_TOPICS_RECORDS_H
#define KRC_INTERNAL_TOPICS_RECORDS_H

#include <krc.h>
#include <stdio.h>

struct krc_schemas;

/* Returns the schemas of an internal topic, or NULL if the topic is not internal or krc does not
 * decode it. */
const struct krc_schemas *krc_schemas_of(const char *topic);

/* Prints " key: … payload: …". */
void krc_record_print(FILE *out, const struct krc_schemas *schemas,
                      const struct krc_record *record);

/* Prints the value of a control record of KRaft.  For any other type, prints nothing and returns
 * false. */
bool krc_control_print(FILE *out, int16_t type, struct krc_bytes value);

/* Prints text as Java does: invalid UTF-8 becomes U+FFFD. */
void krc_text_print(FILE *out, struct krc_bytes text);

#endif
