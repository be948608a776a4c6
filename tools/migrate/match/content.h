/*
 * What identifies a record in a copy of its log: a digest of its key, value and headers, and its
 * timestamp.
 */
#ifndef KRC_MIGRATE_MATCH_CONTENT_H
#define KRC_MIGRATE_MATCH_CONTENT_H

#include "migrate/match/hash.h"
#include "migrate/match/settings.h"
#include "base/buffer.h"

enum { KRC_NO_WRITER };

/* A record's digest, offset and timestamp, without its bytes. */
struct krc_mark {
    /* The digest of the key, the value and the headers. */
    struct krc_content content;
    int64_t offset, timestamp_ms;
    /* Identifies the producer id of the record's batch, or is KRC_NO_WRITER if the batch has no
     * producer id. */
    uint32_t writer;
    bool is_appended; /* the broker has set the timestamp */
    bool is_transactional;
};

enum { KRC_SCHEMA_ID_END = 5 };

/* Whether a key or value may be framed for a schema registry. */
static inline bool krc_has_schema_id(struct krc_bytes bytes)
{
    return bytes.len >= KRC_SCHEMA_ID_END && bytes.data[0] == 0;
}

int krc_content_of(const struct krc_record *record, const struct krc_migrate_options *options,
                   struct krc_buffer *scratch, struct krc_content *content,
                   krc_error *error) KRC_MUST_USE;

/* Like krc_header_next, but skips the headers that are not compared: those that `options` name,
 * and those that known copiers add. */
bool krc_content_next_header(const struct krc_migrate_options *options, struct krc_bytes *rest,
                             struct krc_header *header);

/* The content to compare; `timed`: include the timestamp. */
static inline struct krc_content krc_mark_content(const struct krc_mark *mark, bool timed)
{
    return (struct krc_content){mark->content.low,
                                mark->content.high ^ (timed ? (uint64_t)mark->timestamp_ms : 0)};
}

static inline bool krc_same_content(const struct krc_content *a, const struct krc_content *b)
{
    return a->low == b->low && a->high == b->high;
}

#endif
