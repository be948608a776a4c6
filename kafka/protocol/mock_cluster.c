/* Repairs the faults of the mock cluster, from librdkafka 2.0 to 2.16 (rdkafka_mock_handlers.c). */
#include "kafka/protocol/mock_cluster.h"

#include "base/crc.h"

#define FAULT(api, at, sent, meant) \
    {KRC_API_##api, at, sizeof(sent) - 1, sizeof(meant) - 1, sent, meant}

/* The mock's malformed byte sequences, with their corrections.  Each is compared with the end of a
 * response, and the first match is used. */
static const struct mock_fault {
    uint8_t api;
    uint8_t at; /* the position of the malformed bytes in the response, or 0 for any */
    uint8_t sent_len, meant_len;
    char sent[14], meant[14];
} mock_faults[] = {
    /* The mock's UNSUPPORTED_VERSION response wrongly has a one-byte array length and a throttle
     * time. */
    FAULT(API_VERSIONS, 4, "\0\x23\1\0\x12\0\0\0\2\0\0\0\0", "\0\x23\0\0\0\1\0\x12\0\0\0\2"),
    /* The mock sends INVALID_REQUEST to a member that syncs after the leader.  The code is replaced
     * with REBALANCE_IN_PROGRESS, so that the member joins again. */
    FAULT(SYNC_GROUP, 8, "\0\x2a\xff\xff\xff\xff", "\0\x1b\0\0\0\0"),
    /* After an error, the mock sends null instead of an empty value for SyncGroup's assignment,
     * three strings of JoinGroup, and FindCoordinator's host. */
    FAULT(SYNC_GROUP, 10, "\xff\xff\xff\xff", "\0\0\0\0"),
    FAULT(JOIN_GROUP, 14, "\xff\xff\xff\xff\xff\xff\0\0\0\0", "\0\0\0\0\0\0\0\0\0\0"),
    FAULT(FIND_COORDINATOR, 0, "\xff\xff\xff\xff\xff\xff", "\0\0\xff\xff\xff\xff"),
};

#undef FAULT

bool krc_mock_mend(enum krc_api_name api, uint8_t *frame, size_t *len)
{
    for (size_t i = 0; i < sizeof mock_faults / sizeof *mock_faults; i++) {
        const struct mock_fault *fault = &mock_faults[i];
        if (fault->api != api || *len < fault->sent_len)
            continue;
        size_t at = *len - fault->sent_len;
        if ((fault->at == 0 || fault->at == at) &&
            memcmp(frame + at, fault->sent, fault->sent_len) == 0) {
            memcpy(frame + at, fault->meant, fault->meant_len);
            *len = at + fault->meant_len;
            return true;
        }
    }
    return false;
}

/* Sets the checksum if the records are a marker.  The mock returns one batch for a partition. */
static void seal_marker(struct krc_bytes records, uint8_t *frame)
{
    enum { MARKER_BYTES = 78, MAGIC_BYTE = 16, CRC_BYTE = 17, FIRST_CHECKED = 21 };
    static const uint8_t unsealed[] = {2, 0, 0, 0, 0, 0, 0x30}; /* magic, checksum, attributes */
    if (records.len != MARKER_BYTES ||
        memcmp(records.data + MAGIC_BYTE, unsealed, sizeof unsealed) != 0)
        return;
    uint8_t *batch = frame + (records.data - frame);
    krc_put_be32(batch + CRC_BYTE,
                 krc_crc32c(0, batch + FIRST_CHECKED, MARKER_BYTES - FIRST_CHECKED));
}

void krc_mock_seal_markers(const struct krc_fetch_response *response, uint8_t *frame)
{
    for (int32_t t = 0; t < response->topic_count; t++)
        for (int32_t p = 0; p < response->topics[t].partition_count; p++)
            seal_marker(response->topics[t].partitions[p].records, frame);
}

static int16_t highest_implemented(const struct krc_api *api)
{
    switch (api->id) {
    case KRC_API_LIST_OFFSETS: /* older mocks write a leader epoch of eight bytes */
        return 3;
    case KRC_API_LEAVE_GROUP: /* the mock does not support a list of members */
        return 2;
    /* Avoid flexible versions, in which the mock ends Metadata with two counts of tags, and does
     * not use the compact encoding for JoinGroup and SyncGroup. */
    default:
        return (int16_t)(api->first_flexible - 1);
    }
}

int16_t krc_mock_version(const struct krc_api *api, int16_t mock_lowest, int16_t mock_highest)
{
    if (api->id == KRC_API_METADATA && mock_highest == 2)
        /* The mock of librdkafka 2.0 has no newer version.  With a real broker, version 2 would
         * create missing topics. */
        return mock_highest;
    int16_t highest = highest_implemented(api);
    return krc_api_version(api, mock_lowest, highest < mock_highest ? highest : mock_highest);
}
