/*
 * An encoder turns batches into the bytes of a format.  It writes to a stream, and knows no file.  A
 * new one is a file in this directory and a row in output/formats.h.
 */
#ifndef KRC_OUTPUT_ENCODERS_ENCODER_H
#define KRC_OUTPUT_ENCODERS_ENCODER_H

#include "consumer/source/source.h"
#include "output/decode/json_printer.h"
#include "output/targets/stream.h"

/* What a replay has to know of a format, also of the SQLite table's. */
struct krc_format {
    const char *name;   /* as --format has it, and the store's settings */
    bool decodes;       /* it can have decoded keys and values */
    bool whole_batches; /* as they are in the log, markers too; else records */
    /* Why it cannot be written with these options; NULL: it can.  The function may be NULL. */
    const char *(*objection)(const krc_config *config, const krc_replay_options *options);
};

/* One partition's.  It writes one file at a time. */
struct krc_encoder {
    const krc_config *config;
    const krc_replay_options *options;
    struct krc_decoder *decoder; /* NULL: none */
    struct krc_decoded *decoded; /* the thread's */
    struct krc_stream stream;
    int64_t bytes;     /* `write` adds what it has encoded, before compression */
    int base64_fields; /* that its lines have had: enum krc_json_base64_field */
    void *state;       /* `state_size` bytes, zero at first */
};

struct krc_encoder_ops {
    struct krc_format format;
    const char *extension;
    enum krc_name_pattern pattern;    /* KRC_STEM gets an offset if there may be several files */
    int64_t file_bytes, file_offsets; /* the most that a file may have; 0: no limit */
    bool is_appendable;               /* a file can go on after `seal`; else a commit ends it */
    size_t state_size;

    /* Appends an item of RECORDS; with `whole_batches` also a PASSED one. */
    int (*write)(struct krc_encoder *e, struct krc_item *item, krc_error *error);

    /* The others may be NULL.  Before a commit: appends what completes the data, such as a footer. */
    int (*seal)(struct krc_encoder *e, krc_error *error);
    /* Truncates the stream of an earlier run, for a format that keeps some of the uncommitted tail. */
    int (*resume)(struct krc_encoder *e, krc_error *error);
    void (*close)(struct krc_encoder *e); /* frees what the state points to */
};

#endif
