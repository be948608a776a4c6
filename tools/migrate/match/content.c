/*
 * Digests records.
 */
#include "migrate/match/content.h"

#include "base/bytes.h"

/* ---- Headers --------------------------------------------------------------------------------- */

#define NAME(text) {(const uint8_t *)(text), sizeof(text) - 1}

/* MirrorMaker 2 adds none. */
static const struct krc_bytes added_by_copiers[] = {
    /* Redpanda Migrator: the defaults of provenance_header and offset_header */
    NAME("redpanda-migrator-provenance"),
    NAME("redpanda-migrator-offset"),
    /* OSO's kafka-backup */
    NAME("x-original-offset"),
    NAME("x-original-timestamp"),
    NAME("x-source-cluster"),
    NAME("x-source-partition"),
    /* Confluent Replicator, with provenance.header.enable */
    NAME("__replicator_id"),
};

static bool is_ignored(const struct krc_migrate_options *options, struct krc_bytes name)
{
    for (size_t i = 0; i < sizeof added_by_copiers / sizeof *added_by_copiers; i++)
        if (name.len == added_by_copiers[i].len && krc_begins_with(name.data, added_by_copiers[i]))
            return true;
    for (size_t i = 0; i < options->ignored_header_count; i++)
        if (krc_bytes_are(name, options->ignored_headers[i]))
            return true;
    return false;
}

bool krc_content_next_header(const struct krc_migrate_options *options, struct krc_bytes *rest,
                             struct krc_header *header)
{
    while (!options->ignores_headers && krc_header_next(rest, header))
        if (!is_ignored(options, header->key))
            return true;
    return false;
}

/* ---- Records --------------------------------------------------------------------------------- */

static int add_bytes(struct krc_buffer *out, struct krc_bytes bytes, krc_error *error)
{
    uint8_t length[4];
    krc_put_be32(length, bytes.data == NULL ? UINT32_MAX : (uint32_t)bytes.len);
    KRC_TRY(krc_buffer_append(out, length, sizeof length, error));
    return bytes.data == NULL ? KRC_OK : krc_buffer_append(out, bytes.data, bytes.len, error);
}

static int add_field(struct krc_buffer *out, struct krc_bytes bytes,
                     const struct krc_migrate_options *options, krc_error *error)
{
    KRC_TRY(add_bytes(out, bytes, error));
    if (options->ignores_schema_ids && krc_has_schema_id(bytes))
        memset(out->data + out->len - bytes.len, 0, KRC_SCHEMA_ID_END);
    return KRC_OK;
}

/* The digest is of the key, the value, and each header's name and value in their order.  Each
 * follows its length, an int32; -1: null. */
int krc_content_of(const struct krc_record *record, const struct krc_migrate_options *options,
                   struct krc_buffer *scratch, struct krc_content *content, krc_error *error)
{
    struct krc_bytes rest = record->headers;
    struct krc_header header;
    scratch->len = 0;
    KRC_TRY(add_field(scratch, record->key, options, error));
    KRC_TRY(add_field(scratch, record->value, options, error));
    while (krc_content_next_header(options, &rest, &header)) {
        KRC_TRY(add_bytes(scratch, header.key, error));
        KRC_TRY(add_bytes(scratch, header.value, error));
    }
    *content = krc_content_digest((struct krc_bytes){scratch->data, scratch->len});
    return KRC_OK;
}
