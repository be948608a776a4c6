/*
 * Looks up the action for an error code.
 */
#include "kafka/cluster/metadata/error_action.h"

#include "kafka/protocol/errors.h"

enum { KRC_KAFKA_OTHERS = INT16_MAX };

static const struct {
    int16_t error_code;
    uint8_t fetch, list_offsets, epoch;
} rows[] = {
#define ROW(code, fetch, list_offsets, epoch) \
    {KRC_KAFKA_##code, KRC_DO_##fetch, KRC_DO_##list_offsets, KRC_DO_##epoch},
    KRC_ERROR_ACTIONS(ROW)
#undef ROW
};

static int row_of(int16_t error_code)
{
    int last = sizeof rows / sizeof *rows - 1, i = 0;
    while (i < last && rows[i].error_code != error_code)
        i++;
    return i;
}

enum krc_error_action krc_fetch_error_action(int16_t error_code)
{
    return (enum krc_error_action)rows[row_of(error_code)].fetch;
}

enum krc_error_action krc_list_offsets_error_action(int16_t error_code)
{
    return (enum krc_error_action)rows[row_of(error_code)].list_offsets;
}

enum krc_error_action krc_epoch_error_action(int16_t error_code)
{
    return (enum krc_error_action)rows[row_of(error_code)].epoch;
}
