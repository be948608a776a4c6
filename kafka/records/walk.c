/*
 * Used by all formats: decompresses a batch, and counts its records.
 */
#include "kafka/records/walk.h"

int krc_records_unpack(struct krc_records *records, struct krc_bytes in,
                       const struct krc_unpack *to, krc_error *error)
{
    const struct krc_batch_header *header = &records->header;
    if (header->codec != KRC_NONE) {
        krc_error why;
        int rc = krc_decompress(to->codecs, header->codec, header->magic, in, to->limit,
                                to->scratch, &records->trailing, &why);
        if (rc < 0)
            return krc_batch_fail(header, error, rc, "%s", why.message);
        in = (struct krc_bytes){to->scratch->data, to->scratch->len};
    }
    records->start = in.data;
    records->end = in.data + in.len;
    return KRC_OK;
}

void krc_records_count(struct krc_records *records, int64_t offset, int64_t timestamp)
{
    if (records->count == 0)
        records->first_offset = offset;
    records->last_offset = offset;
    records->count++;
    if (timestamp > records->max_timestamp)
        records->max_timestamp = timestamp;
}
