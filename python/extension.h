/*
 * The extension module has what runs for each batch or record, and what other libraries call from C.
 * All other calls of libkrc go through ctypes.
 */
#ifndef KRC_PYTHON_EXTENSION_H
#define KRC_PYTHON_EXTENSION_H

#define PY_SSIZE_T_CLEAN
#define Py_LIMITED_API 0x030E0000
#include <Python.h>

#include <stdio.h>
#include <string.h>
#include <krc-bindings.h>
#include <structmember.h>

#include "output/decode/binding.h"

#define SLOT(name, function) {Py_##name, __extension__(void *)(function)}

/* ---- lists.c: the module --------------------------------------------------------------------- */

/* clang-format off */
#define LIBRARY_FUNCTIONS(X)                                                                       \
    X(poll) X(ended) X(descriptor) X(wakeup) X(stop) X(event_next) X(batch_info) X(batch_topic_id) \
    X(batch_spans) X(header_next) X(release) X(drop_records) X(done) X(ack_batch) X(keep_alive)   \
    X(next) X(retry) X(poll_events) X(position) X(stage_offset) X(next_staged_commit)             \
    X(close) X(config_set_trace) X(config_set_token) X(checkpoint) X(private_decoder_binding)
/* clang-format on */

/* Of the libkrc that ctypes has loaded. */
extern struct library {
#define LIBRARY_FIELD(name) __typeof__(krc_##name) *name; /* NOLINT(bugprone-macro-parentheses) */
    LIBRARY_FUNCTIONS(LIBRARY_FIELD)
} lib;

/* The end of each tp_dealloc. */
void free_object(PyObject *object);

extern unsigned forks; /* that have led to this process */

/* Seconds of the monotonic clock. */
double now(void);

/* True at most every few milliseconds.  `ticked` remembers the last time. */
bool has_clock_ticked(long *ticked);

/* Waits for what krc_descriptor has returned, but at most that many seconds, without the GIL. */
void wait_for(int descriptor, int due_ms, double seconds);

/* For the format O& of PyArg_ParseTuple. */
int to_pointer(PyObject *address, void **pointer);

static inline PyObject *bytes_or_none(struct krc_bytes bytes)
{
    return bytes.data == NULL
               ? Py_NewRef(Py_None)
               : PyBytes_FromStringAndSize((const char *)bytes.data, (Py_ssize_t)bytes.len);
}

/* ---- batch.c --------------------------------------------------------------------------------- */

struct batch {
    PyObject head;
    PyObject *topic, *partition, *leader_epoch, *next_offset, *timestamp_type, *builder;
    PyObject *decoders;     /* two _batch.Decoders: for values, and for keys */
    PyObject *bytes, *view; /* a memoryview of them; NULL: none was needed yet */
    PyObject *rows;         /* bytes, which these point into: */
    const struct krc_record_spans *first, *end;
    struct krc_batch_info info;
    struct krc_uuid topic_id;

    /* libkrc's batch stays out, so that libkrc knows which work is unfinished. */
    struct batch **newest; /* its reader's, which has libkrc's batch; NULL: it is an earlier one */
    krc_batch *out;        /* of an earlier one; NULL: it was given back */
    PyObject *collected;   /* its reader's list, which gets `out` when this is freed */
};

extern PyTypeObject *batch_type;
int add_batch_type(PyObject *module);

/* Copies the records.  `type`: krc.Batch. */
struct batch *batch_of(PyTypeObject *type, const krc_batch *from);
PyObject *view_of(struct batch *batch, struct krc_span span);
PyObject *copy_of(const struct batch *batch, struct krc_span span);
PyObject *name_of(const char *topic);

/* ---- record.c -------------------------------------------------------------------------------- */

/* An iterator is a record, too: the next one. */
struct record {
    PyObject head;
    struct batch *batch;
    const struct krc_record_spans *spans;
};

extern PyTypeObject *record_type;
int add_record_types(PyObject *module);
PyObject *records_of(struct batch *batch);
PyObject *list_headers(struct krc_bytes encoded);

/* ---- objects.c, decoder.c -------------------------------------------------------------------- */

extern const struct krc_decoder_binding *binding; /* prepare_decoding sets it */
PyObject *prepare_decoding(PyObject *module, PyObject *by_name);

/* NULL: there is an exception, or else `error` is filled. */
PyObject *decode_object(krc_decoder *decoder, const struct krc_encoded_field *field,
                        krc_error *error);

int add_decoder_type(PyObject *module);

/* Returns the key or value of the record `only`.  If that is NULL, returns a list for the whole batch. */
PyObject *decode_fields(struct batch *batch, const struct krc_record_spans *only, bool is_key,
                        PyObject *arguments, PyObject *named);

#define DECODING_METHOD(name, property)                                                         \
    {#name, (PyCFunction)(void (*)(void))(name), METH_VARARGS | METH_KEYWORDS,                  \
     #name                                                                                      \
     "($self, /, type=None)\n--\n\nDecodes by `type`, such as \"json\", or else by " property   \
     ".  Null is None.\nA bad record raises DecodeError.  After SchemaError and other errors, " \
     "the record may be sound."}

/* ---- message.c, cursor.c, owner.c: for krc.confluent ----------------------------------------- */

int add_message_type(PyObject *module);
PyObject *message_of(PyObject *topic, const struct krc_batch_info *info,
                     const struct krc_record *record);
PyObject *disguise_messages(PyObject *module, PyObject *as_class);
int add_cursor_type(PyObject *module);
int add_owner_types(PyObject *module);

/* ---- reader.c, stream.c ---------------------------------------------------------------------- */

int add_reader_type(PyObject *module);

/* arrow_stream(source) is a capsule of an ArrowArrayStream. */
PyObject *arrow_stream(PyObject *module, PyObject *source);

#endif
