/*
 * An encoder turns batches into the bytes of a format.  It writes to a stream, and knows no file.
 * A new encoder is a file in this directory and a row in output/formats.h.
 */
#ifndef KRC_OUTPUT_ENCODERS_ENCODER_H
#define KRC_OUTPUT_ENCODERS_ENCODER_H

#include "consumer/source/source.h"
#include "output/columns/slice.h"
#include "output/decode/json_printer.h"
#include "archive/spool.h"
#include "output/targets/stream.h"

/* What a replay has to know of a format, also of the SQLite table's. */
struct krc_format {
    const char *name; /* the value of --format, which is also saved in the store's settings */
    bool decodes;     /* it can have decoded keys and values */
    bool has_columns; /* decoded keys and values become columns (output/schema/layout.h) */
    /* It stores batches as they are in the log, including markers, rather than records. */
    bool whole_batches;
    /* The format compresses internally, with zstd by default; otherwise the stream compresses. */
    bool compresses;
    /* Why it cannot be written with these options; NULL: it can.  The function may be NULL. */
    const char *(*objection)(const krc_config *config, const krc_replay_options *options);
};

static inline bool krc_asks_for_compression(const krc_replay_options *options)
{
    return options->compression != KRC_REPLAY_PLAIN &&
           options->compression != KRC_REPLAY_UNCOMPRESSED;
}

/* Returns the size that decides where whole files end.  It is known before anything is encoded. */
static inline size_t krc_record_size(const struct krc_record *record)
{
    return 2 * sizeof(int64_t) + record->key.len + record->value.len + record->headers.len;
}

/* What a file can say about the commit that ends it. */
struct krc_origin {
    const char *cluster_id; /* "": unknown */
    struct krc_uuid topic_id;
    struct krc_account account; /* since the commit before */
    const char *filter;         /* krc_selection_text */
};

/* The encoder of one partition.  It writes one file at a time. */
struct krc_encoder {
    const krc_config *config;
    const krc_replay_options *options;
    struct krc_decoder *decoder; /* NULL: none */
    struct krc_decoded *decoded; /* the thread's */
    struct krc_compression compression;
    struct krc_scratch *scratch; /* only if commits end the files */
    const char *layout;          /* the topic's, during a commit; NULL: records name no schemas */
    struct krc_stream stream;
    int64_t bytes; /* an appendable format adds what it has encoded, before compression */
    /* The fields that were written in base64 so far: bits of enum krc_json_base64_field. */
    int base64_fields;
    void *state; /* `state_size` bytes, zero at first */
};

struct krc_encoder_ops {
    struct krc_format format;
    const char *extension;
    enum krc_name_pattern pattern;    /* KRC_STEM gets an offset if there may be several files */
    int64_t file_bytes, file_offsets; /* the most that a file may have; 0: no limit */
    bool is_appendable;               /* a file can go on after a commit */
    size_t state_size;

    /* Appends a record; or, with `whole_batches`, an item that is RECORDS or PASSED. */
    int (*write_record)(struct krc_encoder *e, const struct krc_record *record,
                        enum krc_timestamp_type type, krc_error *error);
    int (*write_batch)(struct krc_encoder *e, struct krc_item *item, krc_error *error);
    /*
     * A format that is not appendable may have this instead of `write_record`.  The slice is not
     * empty.
     */
    int (*write_slice)(struct krc_encoder *e, const struct krc_slice *slice, krc_error *error);

    /*
     * This and the following functions may be NULL.  Completes a file that is not appendable, for
     * example with a footer.
     */
    int (*seal)(struct krc_encoder *e, const struct krc_origin *origin, krc_error *error);
    /* Truncates the stream of an earlier run, for a format that keeps some of the uncommitted tail. */
    int (*resume)(struct krc_encoder *e, krc_error *error);
    void (*close)(struct krc_encoder *e); /* frees what the state points to */
};

#endif
