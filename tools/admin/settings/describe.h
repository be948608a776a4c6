/* The DescribeConfigs request of all tools. */
#ifndef KRC_ADMIN_SETTINGS_DESCRIBE_H
#define KRC_ADMIN_SETTINGS_DESCRIBE_H

#include "admin/calls.h"
#include "admin/settings/topic_settings.h"

/* What a broker says about one topic, or about itself. */
struct krc_description {
    const char *name;
    struct krc_topic_settings settings; /* empty after an error */
    int16_t error_code;                 /* 0, a refusal, or UNKNOWN_TOPIC_OR_PARTITION */
    struct krc_bytes error_message;
};

struct krc_describing {
    struct krc_describe_configs_request body;
    /* Gets each description, which is valid during the call, and gets it again if the request is
     * retried.  Returns 1 to retry, because a broker may not know a new topic yet. */
    int (*take)(void *arg, struct krc_description *description, krc_error *error);
    void *arg;
    krc_error failure; /* of `take`, or for lack of memory */
};

/* Stands for all settings of the topic in `body`. */
static inline struct krc_describe_configs_resource krc_topic_resource(const char *topic)
{
    return (struct krc_describe_configs_resource){KRC_RESOURCE_TOPIC, krc_bytes_of(topic), NULL,
                                                  -1};
}

/* Returns a request to any broker, for the caller to send.  It retries temporary errors. */
struct krc_request krc_describe_request(struct krc_describing *describing);

/* Returns the result of that request.  A broker without the API describes nothing, which is no error. */
int krc_describe_result(const struct krc_request *request, krc_error *error) KRC_MUST_USE;

#endif
