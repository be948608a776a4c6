/*
 * Removes fields from the bytes of a key or a value, which stay valid in their format.  So whatever
 * handles the record afterwards cannot leak those fields.
 */
#ifndef KRC_OUTPUT_DECODE_DROPPING_H
#define KRC_OUTPUT_DECODE_DROPPING_H

#include "output/decode/avro_schema.h"
#include "output/decode/decoding.h"
#include "output/decode/drop_paths.h"
#include "output/decode/json_search.h"

/* The removal of fields from one key or value. */
struct krc_dropping {
    struct krc_drop_cursor cursor;
    struct krc_buffer *out; /* gets the new bytes at its end */
    const char *topic;
    struct krc_envelopes *envelopes;
    struct krc_writer_schema schema; /* a result, for Avro and Protobuf */
    bool has_seen_envelope;          /* a result: paths could name the members of an envelope */
};

/* These functions read the rest of `d`, which needs no visitor, and fail it if the data is not valid. */
void krc_drop_from_json(struct krc_decoding *d, struct krc_dropping *x,
                        enum krc_envelope_root root);

/* Avro cannot leave a field out, so the field becomes null if it may be, and otherwise zero or empty. */
void krc_drop_from_avro(struct krc_decoding *d, struct krc_dropping *x,
                        const struct krc_avro_type *type);

/* Like krc_drop_enter, for a field with other names. */
static inline uint64_t krc_drop_enter_aliases(struct krc_drop_cursor *c, uint64_t set,
                                              const struct krc_type_alias *alias)
{
    uint64_t entered = 0;
    for (; alias != NULL; alias = alias->next)
        entered |= krc_drop_enter(c, set & ~entered, krc_bytes_of(alias->name));
    return entered;
}

/* Like krc_drop_enter, for the branch of a union.  A path need not name it, so the whole set continues. */
static inline uint64_t krc_drop_enter_branch(struct krc_drop_cursor *c, uint64_t set,
                                             const char *name)
{
    uint64_t entered = krc_drop_enter(c, set, krc_bytes_of(name));
    return entered | krc_drop_enter(c, set & ~entered, krc_bytes_of(krc_short_name(name)));
}

/* Like krc_drop_enter, for a member of a record or of a union. */
static inline uint64_t krc_drop_enter_type(struct krc_drop_cursor *c, uint64_t set,
                                           const struct krc_type *member)
{
    const char *name = member->renamed_from != NULL ? member->renamed_from : member->name;
    if (member->is_branch)
        return krc_drop_enter_branch(c, set, name);
    uint64_t entered = krc_drop_enter(c, set, krc_bytes_of(name));
    return entered | krc_drop_enter_aliases(c, set & ~entered, member->aliases);
}

/* ---- Data that cannot be decoded ------------------------------------------------------------- */

/* Such data is replaced by this mark and the reason, which a decoder then reports.  No format begins
 * like this: it is neither a frame, nor JSON, nor a varint. */
#define KRC_WITHHELD_MARK "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff withheld: "

static inline bool krc_has_withheld_mark(struct krc_bytes data)
{
    return data.len >= strlen(KRC_WITHHELD_MARK) &&
           memcmp(data.data, KRC_WITHHELD_MARK, strlen(KRC_WITHHELD_MARK)) == 0;
}

/* ---- Hiding what is left of the fields ------------------------------------------------------- */

/* A visitor that passes on all values but those of dropped fields, which Avro and Protobuf would show
 * as zeros.  Only krc_drop_filter_begin initialises it, because it is large. */
struct krc_drop_filter {
    struct krc_visitor visitor, *inner;
    struct krc_drop_cursor cursor;
    uint64_t next; /* the paths that continue in the next value */
    bool skips_next;
    int depth, skipped; /* the open containers that are passed on, and those that are not */
    struct krc_drop_level {
        uint64_t set, entered;
        bool is_union;
    } levels[KRC_VALUE_DEPTH_MAX + 1];
};

/* Returns the filter's visitor.  `inner` must not count fields. */
struct krc_visitor *krc_drop_filter_begin(struct krc_drop_filter *filter,
                                          const struct krc_drop_paths *paths,
                                          struct krc_visitor *inner);

#endif
