/*
 * Reads and writes EndTxn requests and responses.
 */
#include "protocol/end_txn.h"

/*
 * EndTxn request:
 *      string  transactional id
 *      int64   producer id
 *      int16   producer epoch
 *      bool    commits
 */
void krc_end_txn_request(struct krc_wire *w, void *request)
{
    struct krc_end_txn_request *m = request;
    krc_wire_string(w, &m->transactional_id);
    krc_wire_i64(w, &m->producer_id);
    krc_wire_i16(w, &m->producer_epoch);
    krc_wire_bool(w, &m->commits);
    krc_wire_tags(w);
}

/*
 * EndTxn response:
 *      int32  throttle time in ms
 *      int16  error code
 */
void krc_end_txn_response(struct krc_wire *w, void *response)
{
    struct krc_end_txn_response *m = response;
    krc_wire_throttle(w, 1, &m->throttle_time_ms);
    krc_wire_error(w, &m->error_code);
    krc_wire_tags(w);
}
