/*
 * Kafka's names of the types of timestamps.
 */
#ifndef KRC_BASE_TIMESTAMP_TYPE_H
#define KRC_BASE_TIMESTAMP_TYPE_H

#include <krc.h>

static inline const char *krc_timestamp_type_name(enum krc_timestamp_type type)
{
    static const char *const names[] = {[KRC_NO_TIMESTAMP] = "NoTimestampType",
                                        [KRC_CREATE_TIME] = "CreateTime",
                                        [KRC_LOG_APPEND_TIME] = "LogAppendTime"};
    return names[type];
}

#endif
