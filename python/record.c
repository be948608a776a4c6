/*
 * krc.Record.  It points into its batch, and makes a field's object only when that is asked for.
 */
#include "python/extension.h"

#include <krc.h>

/* An iterator is a record, too: the next one. */
struct record {
    PyObject head;
    PyObject *batch, *data, *rows; /* with its `_data`, and its `_rows`, which these point into: */
    const struct krc_record_spans *first, *spans, *end;
};

enum { ROW = sizeof(struct krc_record_spans) / sizeof(int64_t) };

static PyTypeObject *record_type, *iterator_type;

static void free_record(struct record *r)
{
    PyTypeObject *type = Py_TYPE(&r->head);
    Py_XDECREF(r->batch);
    Py_XDECREF(r->data);
    Py_XDECREF(r->rows);
    (__extension__(freefunc) PyType_GetSlot(type, Py_tp_free))(r);
    Py_DECREF(type);
}

static struct record *first_of(PyTypeObject *type, PyObject *batch)
{
    struct record *r = (struct record *)PyType_GenericAlloc(type, 0);
    PyObject *info = NULL, *address;
    Py_ssize_t numbers;
    if (r != NULL && (r->data = PyObject_GetAttrString(batch, "_data")) != NULL &&
        (r->rows = PyObject_GetAttrString(batch, "_rows")) != NULL &&
        (info = PyObject_CallMethod(r->rows, "buffer_info", NULL)) != NULL &&
        PyArg_ParseTuple(info, "On", &address, &numbers)) {
        r->batch = Py_NewRef(batch);
        r->first = r->spans = PyLong_AsVoidPtr(address);
        r->end = r->first + numbers / ROW;
    } else {
        Py_CLEAR(r);
    }
    Py_XDECREF(info);
    return r;
}

static PyObject *new_record(PyTypeObject *type, PyObject *arguments, PyObject *named)
{
    static char batch_name[] = "batch", row_name[] = "row", *names[] = {batch_name, row_name, NULL};
    PyObject *batch;
    Py_ssize_t row;
    struct record *r;
    if (!PyArg_ParseTupleAndKeywords(arguments, named, "On", names, &batch, &row) ||
        (r = first_of(type, batch)) == NULL)
        return NULL;
    if (row < 0 || row / ROW >= r->end - r->first) {
        Py_DECREF(&r->head);
        return PyErr_Format(PyExc_IndexError, "the batch has no such record");
    }
    r->spans += row / ROW;
    return &r->head;
}

PyObject *records(PyObject *Py_UNUSED(module), PyObject *batch)
{
    return (PyObject *)first_of(iterator_type, batch);
}

static PyObject *next_record(struct record *next)
{
    struct record *r = next->spans < next->end ? PyObject_New(struct record, record_type) : NULL;
    if (r == NULL)
        return NULL;
    *r = (struct record){r->head,     next->batch,   next->data, next->rows,
                         next->first, next->spans++, next->end};
    Py_INCREF(r->batch);
    Py_INCREF(r->data);
    Py_INCREF(r->rows);
    return &r->head;
}

/* ---- Fields ---------------------------------------------------------------------------------- */

static PyObject *view_of(const struct record *r, struct krc_span span)
{
    return span.start < 0
               ? Py_NewRef(Py_None)
               : PySequence_GetSlice(r->data, (Py_ssize_t)span.start, (Py_ssize_t)span.end);
}

static Py_ssize_t row_of(const struct record *r)
{
    return (r->spans - r->first) * ROW;
}

#define RECORD_FIELDS(X)                                                                       \
    X(batch, NULL, Py_NewRef(r->batch))                                                        \
    X(topic, NULL, PyObject_GetAttrString(r->batch, "topic"))                                  \
    X(partition, NULL, PyObject_GetAttrString(r->batch, "partition"))                          \
    X(offset, NULL, PyLong_FromLongLong(r->spans->offset))                                     \
    X(next_offset, "The offset to commit when this record is processed.",                      \
      r->spans + 1 == r->end ? PyObject_GetAttrString(r->batch, "next_offset")                 \
                             : PyLong_FromLongLong(r->spans->offset + 1))                      \
    X(timestamp_ms, "Since 1970 UTC; -1 in formats without timestamps.",                       \
      PyLong_FromLongLong(r->spans->timestamp_ms))                                             \
    X(key, NULL, view_of(r, r->spans->key))                                                    \
    X(value, NULL, view_of(r, r->spans->value))                                                \
    X(headers,                                                                                 \
      "In their order; names may repeat.  Invalid UTF-8 in a name becomes surrogate escapes.", \
      r->spans->headers.end > r->spans->headers.start                                          \
          ? PyObject_CallMethod(r->batch, "_headers", "n", row_of(r))                          \
          : PyList_New(0))

#define GETTER(name, doc, result)                                         \
    static PyObject *get_##name(PyObject *self, void *Py_UNUSED(closure)) \
    {                                                                     \
        const struct record *r = (struct record *)self;                   \
        return result;                                                    \
    }
RECORD_FIELDS(GETTER)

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

/* For copy.copy. */
static PyObject *reduce_record(PyObject *self, PyObject *Py_UNUSED(none))
{
    const struct record *r = (struct record *)self;
    return Py_BuildValue("O(On)", Py_TYPE(self), r->batch, row_of(r));
}

#define FIELD_ROW(name, doc, result) {#name, get_##name, NULL, doc, NULL},
#define SLOT(name, function) {Py_tp_##name, __extension__(void *)(function)}

int add_record_types(PyObject *module)
{
    static char doc[] = "A record.  A null key or value is None.  A view keeps its whole batch in "
                        "memory; bytes(view) is a copy that does not.";
    static PyGetSetDef fields[] = {RECORD_FIELDS(FIELD_ROW){0}};
    static PyMethodDef methods[] = {{"__reduce__", reduce_record, METH_NOARGS, NULL}, {0}};
    PyType_Slot of_record[] = {SLOT(new, new_record),
                               SLOT(dealloc, free_record),
                               SLOT(repr, show_record),
                               SLOT(getset, fields),
                               SLOT(methods, methods),
                               SLOT(doc, doc),
                               {0}};
    PyType_Slot of_iterator[] = {SLOT(iter, PyObject_SelfIter),
                                 SLOT(iternext, next_record),
                                 SLOT(dealloc, free_record),
                                 {0}};
    PyType_Spec record = {"krc.Record", sizeof(struct record), 0, Py_TPFLAGS_BASETYPE, of_record};
    PyType_Spec iterator = {"krc.Records", sizeof(struct record), 0,
                            Py_TPFLAGS_DISALLOW_INSTANTIATION, of_iterator};
    if ((record_type = (PyTypeObject *)PyType_FromSpec(&record)) == NULL ||
        (iterator_type = (PyTypeObject *)PyType_FromSpec(&iterator)) == NULL)
        return -1;
    return PyModule_AddType(module, record_type);
}
