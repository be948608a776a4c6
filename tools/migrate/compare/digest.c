/*
 * Hashes records for a comparison.
 *
 * Each field has a hash of its own, so that a comparison can say which one has changed.
 */
#include "migrate/compare/digest.h"

#include "base/hash.h"
#include "migrate/match/content.h"

static uint64_t hash_field(const struct krc_digester *d, struct krc_bytes bytes)
{
    return bytes.data == NULL ? 0 : krc_content_hash(bytes, d->seed);
}

static uint64_t hash_numbers(const uint64_t *numbers, size_t count)
{
    return krc_content_hash((struct krc_bytes){(const uint8_t *)numbers, count * sizeof *numbers},
                            0);
}

/* The seed makes the hashes of the fields unpredictable, so a quick mix is enough to join them. */
static uint64_t hash_headers(const struct krc_digester *d, struct krc_bytes rest)
{
    struct krc_header header;
    uint64_t hash = 0;
    while (krc_content_next_header(&d->options, &rest, &header))
        hash = krc_hash_mix(krc_hash_mix(hash, hash_field(d, header.key)),
                            hash_field(d, header.value));
    return hash;
}

void krc_digest_fields(const struct krc_digester *d, const struct krc_record *record,
                       struct krc_record_digest *digest)
{
    digest->key = hash_field(d, record->key);
    digest->value = hash_field(d, record->value);
    digest->time = d->options.timeless ? 0 : (uint64_t)record->timestamp_ms;
    digest->offset = record->offset;
    digest->headers = record->header_count == 0 ? 0 : hash_headers(d, record->headers);
}

uint64_t krc_digest_identity(const struct krc_record_digest *digest, unsigned fields)
{
    uint64_t parts[] = {digest->key, digest->value, digest->headers, digest->time};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        parts[i] *= fields >> i & 1;
    uint64_t identity = hash_numbers(parts, sizeof parts / sizeof *parts);
    return identity + (identity == 0);
}

uint64_t krc_digest_chain(uint64_t hash, const struct krc_record_digest *digest)
{
    return hash_numbers((uint64_t[]){hash, krc_digest_identity(digest, KRC_BY_ALL)}, 2);
}
