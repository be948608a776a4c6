/*
 * An encoder turns batches into the bytes of a format.  It writes to a stream, and knows no file.
 * A new encoder is a file in this directory and a row in output/formats.h.
 */
#ifndef KRC_OUTPUT_ENCODERS_ENCODER_H
#define KRC_OUTPUT_ENCODERS_ENCODER_H

#include "consumer/source/source.h"
#include "output/columns/slice.h"
#include "output/decode/decoded_record.h"
#include "output/fields/column_list.h"
#include "archive/spool.h"
#include "output/targets/stream.h"

/* What a replay needs to know about an output format, including the SQLite table. */
struct krc_format {
    const char *name; /* the value of --format, which is also saved in the store's settings */
    /* The format can hold decoded keys and values. */
    bool decodes;
    bool has_columns; /* decoded keys and values become columns (output/schema/layout.h) */
    /* The format stores batches as they are in the log, including markers, rather than records. */
    bool whole_batches;
    /* The format compresses internally, with zstd by default; otherwise the stream compresses. */
    bool compresses;
    /* Returns why the format cannot be written with these options, or NULL if it can.  The function
     * may be NULL. */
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

/* Where the records of a commit came from, for formats that store this in each file. */
struct krc_origin {
    const char *cluster_id; /* "": unknown */
    struct krc_uuid topic_id;
    /* What became of the offsets since the previous commit. */
    struct krc_account account;
    /* The record filter, as krc_selection_text formats it. */
    const char *filter;
};

/* The encoder of one partition.  It writes one file at a time. */
struct krc_encoder {
    const krc_config *config;
    const krc_replay_options *options;
    /* The decoder of keys and values, or NULL if they are not decoded. */
    struct krc_field_decoder *decoder;
    /* The current thread's buffers for decoded keys and values. */
    struct krc_decoded *decoded;
    struct krc_column_list *columns;            /* NULL: the rows have all their usual columns */
    const struct krc_partitioning *directories; /* whose names no column may have; or NULL */
    struct krc_compression compression;
    /* Temporary space, which is set only if each commit ends the files. */
    struct krc_scratch *scratch;
    /* The topic's column types, which are set during a commit.  It is NULL if the records name no
     * schemas. */
    const char *layout;
    struct krc_stream stream;
    int64_t bytes; /* an appendable format adds what it has encoded, before compression */
    /* The fields that were written in base64 so far: bits of enum krc_json_base64_field. */
    int base64_fields;
    bool has_delimiter_in_value; /* raw: some value so far contains the delimiter */
    void *state;                 /* `state_size` bytes, zero at first */
};

struct krc_encoder_ops {
    struct krc_format format;
    const char *extension;
    /* How files are named.  KRC_STEM becomes KRC_STEM_OFFSET if a partition may have several
     * files. */
    enum krc_name_pattern pattern;
    int64_t file_bytes, file_offsets; /* the most that a file may have; 0: no limit */
    /* More records can be appended to a file after a commit. */
    bool is_appendable;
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
