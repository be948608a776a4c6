/* Finds a consumer's mode, and looks up the table of mode_table.h. */
#include "consumer/private.h"

enum krc_commit_mode krc_commit_mode_of(const krc *handle)
{
    const krc_config *config = handle->config;
    bool is_reader = handle->reader.hooks != NULL, has_producer = krc_has_producer(handle);
    bool is_member = krc_is_in_group(handle), has_store = handle->store != NULL;
    bool is_confluent = krc_is_staging(handle) || (has_store && config->asks_group);
    if (handle->is_attached)
        return KRC_MODE_MANUAL;
    /* librdkafka's programs expect no commit unless it saves records. */
    if (is_confluent && config->reset_policy == KRC_RESET_LATEST && !has_producer)
        return KRC_MODE_CONFLUENT;
    if (is_confluent || config->commits_manually || handle->is_of_tool)
        return config->auto_commit && !is_reader ? KRC_MODE_TIMED : KRC_MODE_MANUAL;
    if (config->auto_commit && !handle->reader.yields_to_producer)
        return has_producer ? KRC_MODE_MIXED : KRC_MODE_AUTOMATIC;
    if (has_producer)
        return KRC_MODE_TRANSACTIONAL;
    if (is_reader)
        return is_member || has_store ? KRC_MODE_READER : KRC_MODE_MANUAL;
    return is_member ? KRC_MODE_MEMBER : has_store ? KRC_MODE_STORE : KRC_MODE_OUTSIDER;
}

enum krc_commit_action krc_commit_action_of(enum krc_commit_mode mode,
                                            enum krc_commit_occasion occasion)
{
#define ROW(mode, timer, end, close, revocation, leave, start, idle, loss)                   \
    [KRC_MODE_##mode] = {KRC_COMMITS_##timer,      KRC_COMMITS_##end,   KRC_COMMITS_##close, \
                         KRC_COMMITS_##revocation, KRC_COMMITS_##leave, KRC_COMMITS_##start, \
                         KRC_COMMITS_##idle,       KRC_COMMITS_##loss},
    static const uint8_t actions[KRC_MODE_COUNT][KRC_OCCASION_COUNT] = {KRC_COMMIT_TABLE(ROW)};
#undef ROW
    return (enum krc_commit_action)actions[mode][occasion];
}
