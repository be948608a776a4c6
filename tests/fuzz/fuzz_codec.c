/*
 * Decompression: it never takes more memory than the limit, whatever the bytes are.
 *
 * The first byte is the codec; 16 is added for magic 0.
 */
#include <stdlib.h>

#include "kafka/records/codec.h"
#include "tests/fuzz/fuzz.h"

enum { LIMIT = 1 << 18 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct krc_codecs *codecs; /* reused for all batches, as in a consumer */
    struct krc_buffer out = {0};
    size_t trailing = 0;
    krc_error error;
    if (codecs == NULL)
        codecs = krc_codecs_new();
    if (size == 0 || codecs == NULL)
        return 0;
    struct krc_bytes in = {data + 1, size - 1};
    int magic = data[0] & 16 ? 0 : 2;
    int rc = krc_decompress(codecs, data[0] & 15, magic, in, LIMIT, &out, &trailing, &error);
    if (out.capacity > LIMIT || (rc == KRC_OK && (out.len > LIMIT || trailing > in.len)))
        abort();
    krc_buffer_free(&out);
    return 0;
}
