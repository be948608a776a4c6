/*
 * Reads and writes InitProducerId requests and responses.
 */
#include "protocol/init_producer_id.h"

/*
 * InitProducerId request:
 *      string  transactional id, nullable
 *      int32   transaction timeout in ms
 *      int64   producer id                 v3+
 *      int16   producer epoch              v3+
 */
void krc_init_producer_id_request(struct krc_wire *w, void *request)
{
    struct krc_init_producer_id_request *m = request;
    krc_wire_nullable_string(w, &m->transactional_id);
    krc_wire_i32(w, &m->transaction_timeout_ms);
    if (w->version >= 3)
        krc_wire_i64(w, &m->producer_id);
    if (w->version >= 3)
        krc_wire_i16(w, &m->producer_epoch);
    krc_wire_tags(w);
}

/*
 * InitProducerId response:
 *      int32  throttle time in ms
 *      int16  error code
 *      int64  producer id
 *      int16  producer epoch
 */
void krc_init_producer_id_response(struct krc_wire *w, void *response)
{
    struct krc_init_producer_id_response *m = response;
    krc_wire_throttle(w, 1, &m->throttle_time_ms);
    krc_wire_error(w, &m->error_code);
    krc_wire_i64(w, &m->producer_id);
    krc_wire_i16(w, &m->producer_epoch);
    krc_wire_tags(w);
}
