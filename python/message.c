/*
 * krc.confluent.Message.  It has its own copy of the record, because programs keep single messages.
 */
#include "python/extension.h"

enum { TOPIC, KEY, VALUE, HEADERS, ERROR, OBJECTS };

struct message {
    PyVarObject head;
    PyObject *objects[OBJECTS]; /* NULL: None, or headers that are not decoded yet */
    long long offset, timestamp_ms;
    int partition, leader_epoch, timestamp_type;
    uint8_t encoded_headers[];
};

static PyTypeObject *message_type;
static PyObject *apparent_class; /* confluent_kafka.Message */

/* The collector need not track it until the program puts objects of its own into it. */
PyObject *message_of(PyObject *topic, const struct krc_batch_info *info,
                     const struct krc_record *record)
{
    size_t len = record->header_count > 0 ? record->headers.len : 0;
    struct message *m = PyObject_GC_NewVar(struct message, message_type, (Py_ssize_t)len);
    if (m == NULL)
        return NULL;
    if (len > 0)
        memcpy(m->encoded_headers, record->headers.data, len);
    m->offset = record->offset;
    m->timestamp_ms = record->timestamp_ms;
    m->partition = info->partition;
    m->leader_epoch = record->leader_epoch;
    m->timestamp_type = (int)info->timestamp_type; /* librdkafka has the same numbers */
    m->objects[TOPIC] = Py_NewRef(topic);
    m->objects[VALUE] = m->objects[HEADERS] = m->objects[ERROR] = NULL;
    if ((m->objects[KEY] = bytes_or_none(record->key)) == NULL ||
        (m->objects[VALUE] = bytes_or_none(record->value)) == NULL)
        Py_CLEAR(m);
    return (PyObject *)m;
}

static PyObject *new_message(PyTypeObject *type, PyObject *arguments, PyObject *named)
{
    static char names[][16] = {"topic",   "partition", "offset",    "key",         "value",
                               "headers", "error",     "timestamp", "leader_epoch"};
    static char *keywords[] = {names[0], names[1], names[2], names[3], names[4],
                               names[5], names[6], names[7], names[8], NULL};
    PyObject *given[OBJECTS] = {0};
    struct message *m = (struct message *)PyType_GenericAlloc(type, 0);
    if (m == NULL)
        return NULL;
    m->offset = m->timestamp_ms = m->partition = m->leader_epoch = -1;
    if (!PyArg_ParseTupleAndKeywords(arguments, named, "|OiLOOOO(iL)i", keywords, &given[TOPIC],
                                     &m->partition, &m->offset, &given[KEY], &given[VALUE],
                                     &given[HEADERS], &given[ERROR], &m->timestamp_type,
                                     &m->timestamp_ms, &m->leader_epoch))
        Py_CLEAR(m);
    for (int i = 0; m != NULL && i < OBJECTS; i++)
        m->objects[i] = Py_XNewRef(given[i]);
    return (PyObject *)m;
}

static int visit_message(struct message *m, visitproc visit, void *arg)
{
    for (int i = 0; i < OBJECTS; i++)
        Py_VISIT(m->objects[i]);
    return 0;
}

static int clear_message(struct message *m)
{
    for (int i = 0; i < OBJECTS; i++)
        Py_CLEAR(m->objects[i]);
    return 0;
}

static void free_message(struct message *m)
{
    PyObject_GC_UnTrack(m);
    clear_message(m);
    free_object((PyObject *)m);
}

/* ---- Methods --------------------------------------------------------------------------------- */

static PyObject *get(const struct message *m, int which)
{
    return Py_NewRef(m->objects[which] != NULL ? m->objects[which] : Py_None);
}

static PyObject *set(struct message *m, int which, PyObject *object)
{
    PyObject *former = m->objects[which];
    m->objects[which] = Py_NewRef(object);
    if (!PyObject_GC_IsTracked((PyObject *)m))
        PyObject_GC_Track(m);
    Py_XDECREF(former);
    return Py_NewRef(Py_None);
}

static PyObject *get_headers(struct message *m)
{
    struct krc_bytes encoded = {m->encoded_headers, (size_t)m->head.ob_size};
    if (m->objects[HEADERS] == NULL && encoded.len > 0 &&
        (m->objects[HEADERS] = list_headers(encoded)) == NULL)
        return NULL;
    return get(m, HEADERS);
}

static PyObject *number_or_none(long long number)
{
    return number < 0 ? Py_NewRef(Py_None) : PyLong_FromLongLong(number);
}

static PyObject *reduce_message(struct message *m)
{
    return Py_BuildValue("O(NiLNNNN(iL)i)", message_type, get(m, TOPIC), m->partition, m->offset,
                         get(m, KEY), get(m, VALUE), get_headers(m), get(m, ERROR),
                         m->timestamp_type, m->timestamp_ms, m->leader_epoch);
}

static PyObject *compare_messages(PyObject *left, PyObject *right, int operation)
{
    if ((operation != Py_EQ && operation != Py_NE) || !Py_IS_TYPE(right, message_type))
        return Py_NewRef(Py_NotImplemented);
    PyObject *a = reduce_message((struct message *)left);
    PyObject *b = a == NULL ? NULL : reduce_message((struct message *)right);
    PyObject *result = b == NULL ? NULL : PyObject_RichCompare(a, b, operation);
    Py_XDECREF(a);
    Py_XDECREF(b);
    return result;
}

static Py_ssize_t length_of(const struct message *m)
{
    PyObject *value = m->objects[VALUE];
    return value == NULL || value == Py_None ? 0 : PyObject_Size(value);
}

/* isinstance() believes the attribute __class__.  If confluent-kafka's class were a real base, its C
 * code would accept these messages, and read fields that they do not have. */
static PyObject *get_class(PyObject *Py_UNUSED(self), void *Py_UNUSED(closure))
{
    return Py_NewRef(apparent_class != NULL ? apparent_class : (PyObject *)message_type);
}

PyObject *disguise_messages(PyObject *Py_UNUSED(module), PyObject *as_class)
{
    Py_XDECREF(apparent_class);
    apparent_class = Py_NewRef(as_class);
    return Py_NewRef(Py_None);
}

#define MESSAGE_METHODS(X)                                                                         \
    X(topic, METH_NOARGS, "The topic's name; None for some errors.", get(m, TOPIC))                \
    X(partition, METH_NOARGS, "The partition's number; None for some errors.",                     \
      number_or_none(m->partition))                                                                \
    X(offset, METH_NOARGS, "The record's offset; None for some errors.",                           \
      number_or_none(m->offset))                                                                   \
    X(key, METH_NOARGS, "The key, or None if it is null.", get(m, KEY))                            \
    X(value, METH_NOARGS, "The value, or None for a tombstone.", get(m, VALUE))                    \
    X(deserialized_key, METH_NOARGS, "The same as key().", get(m, KEY))                            \
    X(deserialized_value, METH_NOARGS, "The same as value().", get(m, VALUE))                      \
    X(headers, METH_NOARGS, "Pairs of name and value, or None without headers.", get_headers(m))   \
    X(error, METH_NOARGS, "A KafkaError, or None if this is a record.", get(m, ERROR))             \
    X(timestamp, METH_NOARGS, "The type of the timestamp, and its milliseconds since 1970.",       \
      Py_BuildValue("iL", m->timestamp_type, m->timestamp_ms))                                     \
    X(leader_epoch, METH_NOARGS, "The record's leader epoch, or None if it is unknown.",           \
      number_or_none(m->leader_epoch))                                                             \
    X(latency, METH_NOARGS, "Always None, because only producers measure it.", Py_NewRef(Py_None)) \
    X(delivery_count, METH_NOARGS, "Always None, because only share groups count deliveries.",     \
      Py_NewRef(Py_None))                                                                          \
    X(set_topic, METH_O, "Replaces the result of topic().", set(m, TOPIC, argument))               \
    X(set_key, METH_O, "Replaces the result of key().", set(m, KEY, argument))                     \
    X(set_value, METH_O, "Replaces the result of value().", set(m, VALUE, argument))               \
    X(set_headers, METH_O, "Replaces the result of headers().", set(m, HEADERS, argument))         \
    X(set_error, METH_O, "Replaces the result of error().", set(m, ERROR, argument))               \
    X(__reduce__, METH_NOARGS, "Supports pickle.", reduce_message(m))

#define METHOD(name, flags, doc, result)                             \
    static PyObject *call_##name(PyObject *self, PyObject *argument) \
    {                                                                \
        struct message *m = (struct message *)self;                  \
        (void)m, (void)argument;                                     \
        return result;                                               \
    }
MESSAGE_METHODS(METHOD)

#define METHOD_ROW(name, flags, doc, result) {#name, call_##name, flags, doc},

int add_message_type(PyObject *module)
{
    static char doc[] = "A record or an error, with the methods of confluent_kafka.Message.";
    static PyMethodDef methods[] = {MESSAGE_METHODS(METHOD_ROW){0}};
    static PyGetSetDef fields[] = {{"__class__", .get = get_class}, {0}};
    PyType_Slot slots[] = {SLOT(tp_new, new_message),
                           SLOT(tp_dealloc, free_message),
                           SLOT(tp_traverse, visit_message),
                           SLOT(tp_clear, clear_message),
                           SLOT(tp_richcompare, compare_messages),
                           SLOT(sq_length, length_of),
                           SLOT(tp_methods, methods),
                           SLOT(tp_getset, fields),
                           SLOT(tp_doc, doc),
                           {0}};
    PyType_Spec spec = {"krc.confluent.Message", sizeof(struct message), 1, Py_TPFLAGS_HAVE_GC,
                        slots};
    message_type = (PyTypeObject *)PyType_FromSpec(&spec);
    return message_type == NULL ? -1 : PyModule_AddType(module, message_type);
}
