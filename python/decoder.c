/*
 * decoded_values() and its relatives.  They hold the GIL and never wait.  If a schema is missing or a record
 * is bad, they ask python/krc/_decoding.py, which fetches the schema or raises the exception.
 */
#include <krc-bindings.h>

#include "python/extension.h"

/* The base of _decoding.Decoder, which owns the pointer. */
struct decoder {
    PyObject head;
    krc_decoder *pointer;
    int is_for_keys;
};

static PyTypeObject *decoder_type;

static struct krc_bytes bytes_at(const char *batch_bytes, struct krc_span span)
{
    return span.start < 0 ? (struct krc_bytes){0}
                          : (struct krc_bytes){(const uint8_t *)batch_bytes + span.start,
                                               (size_t)(span.end - span.start)};
}

static struct krc_record record_at(const struct batch *b, const struct krc_record_spans *spans)
{
    const char *bytes = PyBytes_AsString(b->bytes);
    return (struct krc_record){
        spans->offset, spans->timestamp_ms, .key = bytes_at(bytes, spans->key),
        .value = bytes_at(bytes, spans->value), .headers = bytes_at(bytes, spans->headers)};
}

/* ---- Decoding -------------------------------------------------------------------------------- */

/* One call of a method.  It owns `topic`, because another thread can replace a batch's attribute. */
struct call {
    struct batch *batch;
    struct decoder *decoder;
    PyObject *topic;
    const char *topic_text;
};

/* Takes the exception if Python has refused a value, such as text that is not UTF-8.  Other exceptions
 * say nothing about the record, and stay. */
static PyObject *take_refusal(void)
{
    PyObject *type, *value, *traceback;
    if (!PyErr_ExceptionMatches(PyExc_ValueError) && !PyErr_ExceptionMatches(PyExc_OverflowError))
        return NULL;
    PyErr_Fetch(&type, &value, &traceback);
    PyErr_NormalizeException(&type, &value, &traceback);
    Py_XDECREF(type);
    Py_XDECREF(traceback);
    return value;
}

/* True: the schema has arrived.  False: there is an exception. */
static bool recover(const struct call *call, const struct krc_record_spans *spans,
                    const krc_error *error)
{
    bool is_of_python = PyErr_Occurred() != NULL;
    PyObject *why = is_of_python ? take_refusal() : PyUnicode_FromString(error->message);
    if (why == NULL)
        return false;
    PyObject *result = PyObject_CallMethod(&call->decoder->head, "recover", "OOn(iiN)", call->batch,
                                           call->topic, (Py_ssize_t)(spans - call->batch->first),
                                           is_of_python ? KRC_E_CORRUPT : error->code,
                                           is_of_python ? KRC_KIND_OTHER : error->kind, why);
    Py_XDECREF(result);
    return result != NULL;
}

static PyObject *decode_one(const struct call *call, const struct krc_record_spans *spans)
{
    const struct krc_record record = record_at(call->batch, spans);
    const struct krc_encoded_field field = {call->topic_text, &record, call->decoder->is_for_keys};
    PyObject *object;
    krc_error error;
    if (krc_encoded_bytes(&field).data == NULL)
        return Py_NewRef(Py_None);
    do
        object = decode_object(call->decoder->pointer, &field, &error);
    while (object == NULL && recover(call, spans, &error));
    return object;
}

/* Python's code may run meanwhile, so the list never has empty places. */
static PyObject *decode_all(const struct call *call)
{
    PyObject *list = PyList_New(0);
    for (const struct krc_record_spans *r = call->batch->first;
         list != NULL && r < call->batch->end; r++) {
        PyObject *object = decode_one(call, r);
        if (object == NULL || PyList_Append(list, object) < 0)
            Py_CLEAR(list);
        Py_XDECREF(object);
    }
    return list;
}

static struct decoder *decoder_for(struct batch *b, bool is_key, PyObject *type)
{
    PyObject *by_type = PySequence_GetItem(b->decoders, is_key);
    PyObject *decoder = by_type != NULL ? PyObject_GetItem(by_type, type) : NULL;
    Py_XDECREF(by_type);
    if (decoder != NULL && !PyObject_TypeCheck(decoder, decoder_type)) {
        Py_CLEAR(decoder);
        PyErr_BadInternalCall();
    }
    return (struct decoder *)decoder;
}

PyObject *decode_fields(struct batch *b, const struct krc_record_spans *only, bool is_key,
                        PyObject *arguments, PyObject *named)
{
    static char type_name[] = "type", *names[] = {type_name, NULL};
    PyObject *type = Py_None, *result = NULL;
    if (!PyArg_ParseTupleAndKeywords(arguments, named, "|O", names, &type))
        return NULL;
    if (b->topic == NULL || b->decoders == NULL)
        return PyErr_Format(PyExc_TypeError,
                            "only a batch that a consumer has returned can be decoded");
    struct call call = {b, .topic = Py_NewRef(b->topic)};
    if ((call.topic_text = PyUnicode_AsUTF8AndSize(call.topic, NULL)) != NULL &&
        (call.decoder = decoder_for(b, is_key, type)) != NULL)
        result = only != NULL ? decode_one(&call, only) : decode_all(&call);
    Py_XDECREF((PyObject *)call.decoder);
    Py_DECREF(call.topic);
    return result;
}

/* ---- The class ------------------------------------------------------------------------------- */

static PyObject *bind_decoder(PyObject *self, PyObject *arguments)
{
    struct decoder *d = (struct decoder *)self;
    return PyArg_ParseTuple(arguments, "O&p", to_pointer, &d->pointer, &d->is_for_keys)
               ? Py_NewRef(Py_None)
               : NULL;
}

static PyObject *fetch_schema(PyObject *self, PyObject *arguments)
{
    const struct decoder *d = (struct decoder *)self;
    const struct record *r;
    const char *topic;
    krc_error error;
    if (!PyArg_ParseTuple(arguments, "sO!", &topic, record_type, &r))
        return NULL;
    const struct krc_record record = record_at(r->batch, r->spans);
    PyThreadState *thread = PyEval_SaveThread();
    int rc = binding->fetch(d->pointer, &(struct krc_encoded_field){topic, &record, d->is_for_keys},
                            &error);
    PyEval_RestoreThread(thread);
    return rc < 0 ? Py_BuildValue("iis", rc, error.kind, error.message)
                  : Py_BuildValue("iis", KRC_OK, KRC_KIND_OTHER, "");
}

static PyObject *copy_config(PyObject *Py_UNUSED(self), PyObject *address)
{
    void *config;
    if (!to_pointer(address, &config))
        return NULL;
    krc_config *copy = binding->copy_config(config);
    return copy != NULL ? PyLong_FromVoidPtr(copy) : PyErr_NoMemory();
}

int add_decoder_type(PyObject *module)
{
    static PyMethodDef methods[] = {{"_bind", bind_decoder, METH_VARARGS, NULL},
                                    {"_fetch_schema", fetch_schema, METH_VARARGS, NULL},
                                    {"_copy_config", copy_config, METH_O, NULL},
                                    {0}};
    PyType_Slot slots[] = {SLOT(tp_dealloc, free_object), SLOT(tp_methods, methods), {0}};
    PyType_Spec spec = {"krc._lists.DecoderBase", sizeof(struct decoder), 0, Py_TPFLAGS_BASETYPE,
                        slots};
    if ((decoder_type = (PyTypeObject *)PyType_FromSpec(&spec)) == NULL)
        return -1;
    return PyModule_AddType(module, decoder_type);
}
