/*
 * The base of krc.Batch: a copy of the records, and where each field is in it.
 */
#include <krc-bindings.h>

#include "python/extension.h"

PyTypeObject *batch_type;
static PyObject *timestamp_types;

/* Any thread may free a batch at any time, so its reader releases it later. */
static void free_batch(struct batch *b)
{
    if (b->newest != NULL)
        *b->newest = NULL;
    if (b->out != NULL) {
        PyObject *type, *value, *traceback;
        PyErr_Fetch(&type, &value, &traceback);
        PyObject *pointer = PyLong_FromVoidPtr(b->out);
        if (pointer == NULL || PyList_Append(b->collected, pointer) < 0)
            PyErr_WriteUnraisable(NULL);
        Py_XDECREF(pointer);
        PyErr_Restore(type, value, traceback);
    }
    PyObject *owned[] = {b->topic,          b->partition, b->leader_epoch, b->next_offset,
                         b->timestamp_type, b->builder,   b->view,         b->bytes,
                         b->rows,           b->collected, b->decoders};
    for (size_t i = 0; i < sizeof owned / sizeof(PyObject *); i++)
        Py_XDECREF(owned[i]);
    free_object(&b->head);
}

/* Batches of one topic usually follow each other. */
PyObject *name_of(const char *topic)
{
    static PyObject *last;
    if (last == NULL || PyUnicode_CompareWithASCIIString(last, topic) != 0) {
        Py_XDECREF(last);
        last = PyUnicode_FromString(topic);
    }
    return Py_XNewRef(last);
}

static bool copy_records(struct batch *b, const krc_batch *from)
{
    b->rows = PyBytes_FromStringAndSize(NULL, b->info.records * (Py_ssize_t)sizeof *b->first);
    if (b->rows == NULL)
        return false;
    struct krc_record_spans *spans = (void *)PyBytes_AsString(b->rows);
    struct krc_bytes bytes = lib.batch_spans(from, spans);
    b->first = spans;
    b->end = spans + b->info.records;
    b->bytes = PyBytes_FromStringAndSize((const char *)bytes.data, (Py_ssize_t)bytes.len);
    return b->bytes != NULL;
}

struct batch *batch_of(PyTypeObject *type, const krc_batch *from)
{
    struct batch *b = (struct batch *)PyType_GenericAlloc(type, 0);
    if (b == NULL)
        return NULL;
    const struct krc_batch_info *info = &b->info;
    lib.batch_info(from, &b->info);
    b->topic_id = *lib.batch_topic_id(from);
    b->timestamp_type = Py_NewRef(PyTuple_GetItem(timestamp_types, info->timestamp_type));
    b->leader_epoch =
        info->leader_epoch < 0 ? Py_NewRef(Py_None) : PyLong_FromLong(info->leader_epoch);
    if (b->leader_epoch == NULL || (b->topic = name_of(info->topic)) == NULL ||
        (b->partition = PyLong_FromLong(info->partition)) == NULL ||
        (b->next_offset = PyLong_FromLongLong(info->next_offset)) == NULL || !copy_records(b, from))
        Py_CLEAR(b);
    return b;
}

/* Returns a batch with the records from `start` to before `stop`.  It shares their bytes. */
static PyObject *slice(PyObject *self, PyObject *arguments)
{
    const struct batch *whole = (struct batch *)self;
    Py_ssize_t start, stop, count = whole->end - whole->first;
    if (!PyArg_ParseTuple(arguments, "nn", &start, &stop))
        return NULL;
    if (whole->rows == NULL || start < 0 || start > stop || stop > count)
        return PyErr_Format(PyExc_IndexError, "the batch has no such records");
    struct batch *b = (struct batch *)PyType_GenericAlloc(Py_TYPE(self), 0);
    if (b == NULL)
        return NULL;
    b->topic = Py_XNewRef(whole->topic);
    b->partition = Py_XNewRef(whole->partition);
    b->leader_epoch = Py_XNewRef(whole->leader_epoch);
    b->timestamp_type = Py_XNewRef(whole->timestamp_type);
    b->decoders = Py_XNewRef(whole->decoders);
    b->bytes = Py_NewRef(whole->bytes);
    b->topic_id = whole->topic_id;
    b->info = whole->info;
    b->info.records = (int32_t)(stop - start);
    if (stop < count)
        b->info.next_offset = stop > 0 ? whole->first[stop - 1].offset + 1 : whole->first->offset;
    b->next_offset = stop < count ? PyLong_FromLongLong(b->info.next_offset)
                                  : PyObject_GetAttrString(self, "next_offset");
    if (b->next_offset != NULL)
        b->rows = PyBytes_FromStringAndSize((const char *)(whole->first + start),
                                            (stop - start) * (Py_ssize_t)sizeof *b->first);
    if (b->rows == NULL) {
        Py_DECREF(&b->head);
        return NULL;
    }
    b->first = (void *)PyBytes_AsString(b->rows);
    b->end = b->first + (stop - start);
    return &b->head;
}

/* ---- Pickles --------------------------------------------------------------------------------- */

static bool is_inside(struct krc_span span, Py_ssize_t len)
{
    return span.start < 0 || (span.start <= span.end && span.end <= len);
}

static PyObject *restore(PyObject *self, PyObject *arguments)
{
    struct batch *b = (struct batch *)self;
    PyObject *bytes, *rows, *id, *decoders;
    if (!PyArg_ParseTuple(arguments, "SSSO", &bytes, &rows, &id, &decoders))
        return NULL;
    const struct krc_record_spans *first = (void *)PyBytes_AsString(rows);
    const struct krc_record_spans *end = first + (size_t)PyBytes_Size(rows) / sizeof *first;
    Py_ssize_t len = PyBytes_Size(bytes);
    bool is_valid = b->bytes == NULL && PyBytes_Size(id) == sizeof b->topic_id;
    for (const struct krc_record_spans *r = first; r < end; r++)
        is_valid &=
            is_inside(r->key, len) && is_inside(r->value, len) && is_inside(r->headers, len);
    if (!is_valid)
        return PyErr_Format(PyExc_ValueError, "not the state of a batch");
    memcpy(&b->topic_id, PyBytes_AsString(id), sizeof b->topic_id);
    b->bytes = Py_NewRef(bytes);
    b->rows = Py_NewRef(rows);
    b->decoders = Py_NewRef(decoders);
    b->first = first;
    b->end = end;
    return Py_NewRef(Py_None);
}

static PyObject *get_topic_id(PyObject *self, void *Py_UNUSED(closure))
{
    const struct krc_uuid *id = &((struct batch *)self)->topic_id;
    return PyBytes_FromStringAndSize((const char *)id, sizeof *id);
}

static PyObject *get_info(PyObject *self, void *Py_UNUSED(closure))
{
    const struct krc_batch_info *info = &((struct batch *)self)->info;
    return PyBytes_FromStringAndSize((const char *)info, sizeof *info);
}

/* ---- Lists ----------------------------------------------------------------------------------- */

PyObject *view_of(struct batch *b, struct krc_span span)
{
    if (span.start < 0)
        return Py_NewRef(Py_None);
    if (b->view == NULL && (b->view = PyMemoryView_FromObject(b->bytes)) == NULL)
        return NULL;
    return PySequence_GetSlice(b->view, (Py_ssize_t)span.start, (Py_ssize_t)span.end);
}

PyObject *copy_of(const struct batch *b, struct krc_span span)
{
    return span.start < 0 ? Py_NewRef(Py_None)
                          : PyBytes_FromStringAndSize(PyBytes_AsString(b->bytes) + span.start,
                                                      (Py_ssize_t)(span.end - span.start));
}

static Py_ssize_t count_of(const struct batch *b)
{
    return b->end - b->first;
}

#define BATCH_LISTS(X)                                                                   \
    X(offsets, "The offset of each record.", PyLong_FromLongLong(r->offset))             \
    X(timestamps_ms, "Since 1970 UTC; -1 in formats without timestamps.",                \
      PyLong_FromLongLong(r->timestamp_ms))                                              \
    X(keys, "A view of each key, or None if it is null.", view_of(b, r->key))            \
    X(values, "A view of each value, or None for a tombstone.", view_of(b, r->value))    \
    X(key_bytes, "A copy of each key, or None if it is null.", copy_of(b, r->key))       \
    X(value_bytes, "A copy of each value, or None.  Small copies cost less than views.", \
      copy_of(b, r->value))

#define LISTER(name, doc, result)                                                          \
    static PyObject *list_##name(PyObject *self, PyObject *Py_UNUSED(none))                \
    {                                                                                      \
        struct batch *b = (struct batch *)self;                                            \
        PyObject *list = PyList_New(count_of(b)), *item;                                   \
        for (const struct krc_record_spans *r = b->first; list != NULL && r < b->end; r++) \
            if ((item = (result)) == NULL || PyList_SetItem(list, r - b->first, item) < 0) \
                Py_CLEAR(list);                                                            \
        return list;                                                                       \
    }
BATCH_LISTS(LISTER)

static PyObject *decoded_keys(PyObject *self, PyObject *arguments, PyObject *named)
{
    return decode_fields((struct batch *)self, NULL, true, arguments, named);
}

static PyObject *decoded_values(PyObject *self, PyObject *arguments, PyObject *named)
{
    return decode_fields((struct batch *)self, NULL, false, arguments, named);
}

#define LIST_ROW(name, doc, result) \
    {#name, list_##name, METH_NOARGS, #name "($self, /)\n--\n\n" doc},
/* A deleted attribute must be missing, not None: only then does unittest.mock restore it. */
#define ATTRIBUTE(name) {#name, T_OBJECT_EX, offsetof(struct batch, name), 0, NULL}
#define MEMBER(name) {"_" #name, T_OBJECT, offsetof(struct batch, name), READONLY, NULL}

int add_batch_type(PyObject *module)
{
    static PyMethodDef methods[] = {BATCH_LISTS(LIST_ROW){"_restore", restore, METH_VARARGS, NULL},
                                    {"_slice", slice, METH_VARARGS, NULL},
                                    DECODING_METHOD(decoded_keys, "decode.key"),
                                    DECODING_METHOD(decoded_values, "decode.value"),
                                    {0}};
    static PyGetSetDef fields[] = {
        {"_topic_id", .get = get_topic_id}, {"_info", .get = get_info}, {0}};
    static PyMemberDef members[] = {ATTRIBUTE(topic),
                                    ATTRIBUTE(partition),
                                    ATTRIBUTE(leader_epoch),
                                    ATTRIBUTE(next_offset),
                                    ATTRIBUTE(timestamp_type),
                                    MEMBER(builder),
                                    MEMBER(bytes),
                                    MEMBER(rows),
                                    {0}};
    PyType_Slot slots[] = {SLOT(tp_dealloc, free_batch),
                           SLOT(tp_iter, records_of),
                           SLOT(sq_length, count_of),
                           SLOT(tp_methods, methods),
                           SLOT(tp_getset, fields),
                           SLOT(tp_members, members),
                           {0}};
    PyType_Spec spec = {"krc._lists.BatchBase", sizeof(struct batch), 0, Py_TPFLAGS_BASETYPE,
                        slots};
    timestamp_types = Py_BuildValue("sss", "NoTimestampType", "CreateTime", "LogAppendTime");
    if (timestamp_types == NULL || (batch_type = (PyTypeObject *)PyType_FromSpec(&spec)) == NULL)
        return -1;
    return PyModule_AddType(module, batch_type);
}
