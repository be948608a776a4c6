/*
 * The steps of a search for a time.
 */
#include "kafka/cluster/metadata/time_search.h"

#include <stdio.h>

void krc_time_search_ask(const struct krc_time_search *search, struct krc_partition_query *query)
{
    query->type = KRC_QUERY_OFFSET;
    query->read_committed = search->read_committed && search->step <= KRC_SEARCH_END;
    query->timestamp = search->step == KRC_SEARCH_END      ? KRC_TIMESTAMP_LATEST
                       : search->step == KRC_SEARCH_NEWEST ? KRC_TIMESTAMP_MAX
                       : search->step == KRC_SEARCH_START  ? KRC_TIMESTAMP_EARLIEST
                       : search->time_ms >= 0              ? search->time_ms
                                                           : 0;
}

static void use_log_start(struct krc_time_search *search, const struct krc_partition_query *query,
                          struct krc_link *link)
{
    char text[240];
    search->offset = query->offset;
    snprintf(text, sizeof text,
             "partition %d: the broker finds no offset for the time, although it reports a later "
             "timestamp, of a record or a marker; using the log start offset %lld, so older "
             "records may be included",
             (int)query->partition, (long long)query->offset);
    krc_note(link, KRC_KIND_OTHER, query->topic->name, text);
}

int krc_time_search_take(struct krc_time_search *search, const struct krc_partition_query *query,
                         struct krc_link *link)
{
    bool is_done = false;
    bool is_too_old = query->rc == KRC_E_UNSUPPORTED && search->step == KRC_SEARCH_NEWEST;
    if (query->rc < 0 && !is_too_old)
        return query->rc;
    switch (search->step) {
    case KRC_SEARCH_TIME:
    case KRC_SEARCH_END:
        search->offset = query->offset;
        is_done = search->step == KRC_SEARCH_TIME && query->offset >= 0;
        break;
    case KRC_SEARCH_NEWEST:
        search->newest =
            query->rc >= 0 && query->found_timestamp >= search->time_ms ? query->offset : -1;
        break;
    case KRC_SEARCH_AGAIN:
        if (query->offset >= 0 && query->offset < search->offset)
            search->offset = query->offset;
        is_done = query->offset >= 0 || search->newest < 0;
        break;
    case KRC_SEARCH_START:
        if (query->offset <= search->newest && query->offset < search->offset)
            use_log_start(search, query, link);
        break;
    case KRC_SEARCH_DONE:
        return KRC_OK;
    }
    search->step = is_done ? KRC_SEARCH_DONE : search->step + 1;
    return KRC_OK;
}
