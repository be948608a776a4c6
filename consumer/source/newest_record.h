/* Finds the record with the largest timestamp in a log directory. */
#ifndef KRC_CONSUMER_SOURCE_NEWEST_RECORD_H
#define KRC_CONSUMER_SOURCE_NEWEST_RECORD_H

#include "consumer/source/folder_source.h"

/*
 * Finds the offset of the first record with the largest timestamp, as a broker reports it: markers
 * and records of aborted transactions count, too.  -1: the log has no records, or they have no
 * timestamps.  Reads the headers of the whole log.
 */
int krc_folder_source_find_newest(struct krc_folder_source *source, int64_t *offset,
                                  krc_error *error) KRC_MUST_USE;

#endif
