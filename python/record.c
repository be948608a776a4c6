/*
 * krc.Record.  It points into its batch, and makes a field's object only when that is asked for.
 */
#include <krc-bindings.h>

#include "python/extension.h"

enum { ROW = sizeof(struct krc_record_spans) / sizeof(int64_t) };

PyTypeObject *record_type;
static PyTypeObject *iterator_type;

static void free_record(struct record *r)
{
    Py_DECREF(&r->batch->head);
    free_object(&r->head);
}

static PyObject *point_at(struct record *r, struct batch *batch,
                          const struct krc_record_spans *spans)
{
    if (r == NULL)
        return NULL;
    r->batch = (struct batch *)Py_NewRef(&batch->head);
    r->spans = spans;
    return &r->head;
}

static PyObject *new_record(PyTypeObject *type, PyObject *arguments, PyObject *named)
{
    static char batch_name[] = "batch", row_name[] = "row", *names[] = {batch_name, row_name, NULL};
    struct batch *batch;
    Py_ssize_t row;
    if (!PyArg_ParseTupleAndKeywords(arguments, named, "O!n", names, batch_type, &batch, &row))
        return NULL;
    if (row < 0 || row / ROW >= batch->end - batch->first)
        return PyErr_Format(PyExc_IndexError, "the batch has no such record");
    return point_at((struct record *)PyType_GenericAlloc(type, 0), batch, batch->first + row / ROW);
}

PyObject *records_of(struct batch *batch)
{
    return point_at(PyObject_New(struct record, iterator_type), batch, batch->first);
}

static PyObject *next_record(struct record *next)
{
    if (next->spans == next->batch->end)
        return NULL;
    return point_at(PyObject_New(struct record, record_type), next->batch, next->spans++);
}

/* ---- Fields ---------------------------------------------------------------------------------- */

/* Records usually have the same names at the same places. */
static PyObject *header_name(struct krc_bytes name, size_t index)
{
    static struct known_name {
        PyObject *text;
        size_t len;
        char bytes[48];
    } known[16];
    struct known_name *k = &known[index % 16];
    if (k->text != NULL && k->len == name.len && memcmp(k->bytes, name.data, name.len) == 0)
        return Py_NewRef(k->text);
    PyObject *text =
        PyUnicode_DecodeUTF8((const char *)name.data, (Py_ssize_t)name.len, "surrogateescape");
    if (text != NULL && name.len <= sizeof k->bytes) {
        Py_XDECREF(k->text);
        k->text = Py_NewRef(text);
        memcpy(k->bytes, name.data, k->len = name.len);
    }
    return text;
}

static PyObject *pair_of(const struct krc_header *header, size_t index)
{
    PyObject *name = header_name(header->key, index);
    if (name == NULL)
        return NULL;
    PyObject *value = bytes_or_none(header->value);
    PyObject *pair = value != NULL ? PyTuple_Pack(2, name, value) : NULL;
    Py_DECREF(name);
    Py_XDECREF(value);
    return pair;
}

PyObject *list_headers(struct krc_bytes encoded)
{
    PyObject *list = PyList_New(0);
    struct krc_header header;
    for (size_t i = 0; list != NULL && lib.header_next(&encoded, &header); i++) {
        PyObject *pair = pair_of(&header, i);
        if (pair == NULL || PyList_Append(list, pair) < 0)
            Py_CLEAR(list);
        Py_XDECREF(pair);
    }
    return list;
}

static PyObject *headers_of(const struct record *r)
{
    struct krc_span span = r->spans->headers;
    const uint8_t *bytes = (const uint8_t *)PyBytes_AsString(r->batch->bytes);
    return span.start < 0 ? PyList_New(0)
                          : list_headers((struct krc_bytes){bytes + span.start,
                                                            (size_t)(span.end - span.start)});
}

/* A program can delete a batch's attribute. */
static PyObject *or_none(PyObject *attribute)
{
    return Py_NewRef(attribute != NULL ? attribute : Py_None);
}

static Py_ssize_t row_of(const struct record *r)
{
    return (r->spans - r->batch->first) * ROW;
}

#define RECORD_FIELDS(X)                                                                          \
    X(batch, "The batch that has this record.", Py_NewRef(&r->batch->head))                       \
    X(topic, "The name of its topic.", or_none(r->batch->topic))                                  \
    X(partition, "The number of its partition.", or_none(r->batch->partition))                    \
    X(offset, "Its offset in the partition.", PyLong_FromLongLong(r->spans->offset))              \
    X(next_offset, "The offset to commit when this record is processed.",                         \
      r->spans + 1 == r->batch->end ? or_none(r->batch->next_offset)                              \
                                    : PyLong_FromLongLong(r->spans->offset + 1))                  \
    X(timestamp_ms, "Since 1970 UTC; -1 in formats without timestamps.",                          \
      PyLong_FromLongLong(r->spans->timestamp_ms))                                                \
    X(key, "A view of the key, or None if it is null.", view_of(r->batch, r->spans->key))         \
    X(value, "A view of the value, or None for a tombstone.", view_of(r->batch, r->spans->value)) \
    X(headers,                                                                                    \
      "In their order; names may repeat.  Invalid UTF-8 in a name becomes surrogate escapes.",    \
      headers_of(r))

#define GETTER(name, doc, result)                                         \
    static PyObject *get_##name(PyObject *self, void *Py_UNUSED(closure)) \
    {                                                                     \
        const struct record *r = (struct record *)self;                   \
        return result;                                                    \
    }
RECORD_FIELDS(GETTER)

static PyObject *key_bytes(PyObject *self, PyObject *Py_UNUSED(none))
{
    const struct record *r = (struct record *)self;
    return copy_of(r->batch, r->spans->key);
}

static PyObject *value_bytes(PyObject *self, PyObject *Py_UNUSED(none))
{
    const struct record *r = (struct record *)self;
    return copy_of(r->batch, r->spans->value);
}

static PyObject *decoded_key(PyObject *self, PyObject *arguments, PyObject *named)
{
    const struct record *r = (struct record *)self;
    return decode_fields(r->batch, r->spans, true, arguments, named);
}

static PyObject *decoded_value(PyObject *self, PyObject *arguments, PyObject *named)
{
    const struct record *r = (struct record *)self;
    return decode_fields(r->batch, r->spans, false, arguments, named);
}

static PyObject *show_record(struct record *r)
{
    PyObject *topic = get_topic(&r->head, NULL), *text = NULL;
    PyObject *partition = topic != NULL ? get_partition(&r->head, NULL) : NULL;
    if (partition != NULL)
        text = PyUnicode_FromFormat("<krc.Record %S-%S at offset %lld>", topic, partition,
                                    (long long)r->spans->offset);
    Py_XDECREF(topic);
    Py_XDECREF(partition);
    return text;
}

static PyObject *copy_record(PyObject *self, PyObject *Py_UNUSED(none))
{
    const struct record *r = (struct record *)self;
    return PyObject_CallFunction((PyObject *)Py_TYPE(self), "On", r->batch, row_of(r));
}

/* A pickle contains only this record of its batch. */
static PyObject *reduce_record(PyObject *self, PyObject *Py_UNUSED(none))
{
    const struct record *r = (struct record *)self;
    Py_ssize_t index = r->spans - r->batch->first;
    return Py_BuildValue("O(Ni)", Py_TYPE(self),
                         PySequence_GetSlice(&r->batch->head, index, index + 1), 0);
}

#define FIELD_ROW(name, doc, result) {#name, get_##name, NULL, doc, NULL},
#define BYTES_METHOD(field)                       \
    {#field "_bytes", field##_bytes, METH_NOARGS, \
     #field "_bytes($self, /)\n--\n\nReturns a copy of the " #field ", or None if it is null."}

int add_record_types(PyObject *module)
{
    static char doc[] = "A record.  A null key or value is None.  A view keeps its whole batch in "
                        "memory; bytes(view) is a copy that does not.";
    static PyGetSetDef fields[] = {RECORD_FIELDS(FIELD_ROW){0}};
    static PyMethodDef methods[] = {{"__reduce__", reduce_record, METH_NOARGS, NULL},
                                    {"__copy__", copy_record, METH_NOARGS, NULL},
                                    BYTES_METHOD(key),
                                    BYTES_METHOD(value),
                                    DECODING_METHOD(decoded_key, "decode.key"),
                                    DECODING_METHOD(decoded_value, "decode.value"),
                                    {0}};
    PyType_Slot of_record[] = {SLOT(tp_new, new_record),
                               SLOT(tp_dealloc, free_record),
                               SLOT(tp_repr, show_record),
                               SLOT(tp_getset, fields),
                               SLOT(tp_methods, methods),
                               SLOT(tp_doc, doc),
                               {0}};
    PyType_Slot of_iterator[] = {SLOT(tp_iter, PyObject_SelfIter),
                                 SLOT(tp_iternext, next_record),
                                 SLOT(tp_dealloc, free_record),
                                 {0}};
    PyType_Spec record = {"krc.Record", sizeof(struct record), 0, Py_TPFLAGS_BASETYPE, of_record};
    PyType_Spec iterator = {"krc.Records", sizeof(struct record), 0,
                            Py_TPFLAGS_DISALLOW_INSTANTIATION, of_iterator};
    if ((record_type = (PyTypeObject *)PyType_FromSpec(&record)) == NULL ||
        (iterator_type = (PyTypeObject *)PyType_FromSpec(&iterator)) == NULL)
        return -1;
    return PyModule_AddType(module, record_type);
}
