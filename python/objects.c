/*
 * The visitor that turns decoded values into Python's objects, as fastavro and json.loads make them.
 */
#include "python/extension.h"

enum { SECONDS_PER_DAY = 86400, MICROS = 1000000, NANOSECOND_SCALE = 9 };

/* python/krc/_decoding.py supplies these, so that a plain consumer imports none of their modules. */
#define OBJECT_PARTS(X) \
    X(date)             \
    X(time) X(datetime) X(utc) X(decimal) X(uuid) X(unknown_safety) X(duration) X(parse_json)
static struct {
#define PART_FIELD(name) PyObject *name; /* NOLINT(bugprone-macro-parentheses) */
    OBJECT_PARTS(PART_FIELD)
    PyObject *int_name, *safety_name;
} parts;

const struct krc_decoder_binding *binding;

PyObject *prepare_decoding(PyObject *Py_UNUSED(module), PyObject *by_name)
{
#define TAKE_PART(name)                                                 \
    if ((parts.name = PyMapping_GetItemString(by_name, #name)) == NULL) \
        return NULL;
    OBJECT_PARTS(TAKE_PART)
    if ((parts.int_name = PyUnicode_InternFromString("int")) == NULL ||
        (parts.safety_name = PyUnicode_InternFromString("is_safe")) == NULL)
        return NULL;
    binding = lib.private_decoder_binding();
    return Py_NewRef(Py_None);
}

/* Frees `first`, which is NULL after an exception.  `second` is optional. */
static PyObject *call_with(PyObject *function, PyObject *first, PyObject *second)
{
    PyObject *result =
        first != NULL ? PyObject_CallFunctionObjArgs(function, first, second, NULL) : NULL;
    Py_XDECREF(first);
    return result;
}

/* ---- Text ------------------------------------------------------------------------------------ */

static PyObject *string_of(struct krc_bytes text)
{
    return PyUnicode_DecodeUTF8((const char *)text.data, (Py_ssize_t)text.len, NULL);
}

static uint64_t hash_of(struct krc_bytes text)
{
    const uint64_t golden_ratio = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t hash = text.len, word = 0;
    for (size_t i = 0; i + sizeof word < text.len; i += sizeof word) {
        memcpy(&word, text.data + i, sizeof word);
        hash = (hash ^ word) * golden_ratio;
        hash ^= hash >> 32;
    }
    if (text.len >= sizeof word)
        memcpy(&word, text.data + text.len - sizeof word, sizeof word);
    else
        for (size_t i = 0; i < text.len; i++)
            word = word << 8 | text.data[i];
    hash = (hash ^ word) * golden_ratio;
    return (hash ^ hash >> 32) * golden_ratio;
}

/* The names of fields repeat, so all records share one string for each, whose hash Python then knows. */
static PyObject *field_name_of(struct krc_bytes name)
{
    enum { SLOT_BITS = 12, NAME_BYTES_MAX = 256 };
    static struct shared_name {
        PyObject *text;
        const char *bytes; /* owned by `text` */
        Py_ssize_t len;
    } shared[1 << SLOT_BITS];
    struct shared_name *slot = &shared[hash_of(name) >> (64 - SLOT_BITS)];
    if (slot->bytes != NULL && (size_t)slot->len == name.len &&
        memcmp(slot->bytes, name.data, name.len) == 0)
        return Py_NewRef(slot->text);
    PyObject *text = string_of(name);
    if (text == NULL || name.len > NAME_BYTES_MAX)
        return text;
    Py_XDECREF(slot->text);
    slot->text = text;
    slot->bytes = PyUnicode_AsUTF8AndSize(text, &slot->len);
    return slot->bytes != NULL ? Py_NewRef(text) : NULL;
}

static PyObject *document_of(struct krc_bytes json)
{
    PyObject *value_and_end = call_with(parts.parse_json, string_of(json), NULL);
    PyObject *value = value_and_end != NULL ? PySequence_GetItem(value_and_end, 0) : NULL;
    Py_XDECREF(value_and_end);
    return value;
}

static PyObject *decimal_of(const struct krc_value *value)
{
    char text[KRC_DECIMAL_TEXT_SIZE];
    const char *end = binding->put_decimal(text, value);
    return call_with(parts.decimal, PyUnicode_FromStringAndSize(text, end - text), NULL);
}

enum { UUID_BYTES = 16, UUID_DIGITS = 32 };
static const char HEX_DIGITS[] = "0123456789abcdefABCDEF";

/* UUID's constructor takes as long as a whole record, so this sets the two attributes that unpickling sets. */
static PyObject *uuid_of_digits(const char *digits)
{
    PyObject *number = PyLong_FromString(digits, NULL, 16);
    PyObject *uuid = number != NULL ? PyType_GenericAlloc((PyTypeObject *)parts.uuid, 0) : NULL;
    if (uuid != NULL &&
        (PyObject_GenericSetAttr(uuid, parts.int_name, number) < 0 ||
         PyObject_GenericSetAttr(uuid, parts.safety_name, parts.unknown_safety) < 0))
        Py_CLEAR(uuid);
    Py_XDECREF(number);
    return uuid;
}

static PyObject *uuid_of_bytes(const uint8_t bytes[UUID_BYTES])
{
    char digits[UUID_DIGITS + 1] = "";
    for (size_t i = 0; i < UUID_BYTES; i++) {
        digits[2 * i] = HEX_DIGITS[bytes[i] >> 4];
        digits[2 * i + 1] = HEX_DIGITS[bytes[i] & 15];
    }
    return uuid_of_digits(digits);
}

/* The constructor accepts or refuses an unusual text. */
static PyObject *uuid_of_text(struct krc_bytes text)
{
    enum { USUAL_LENGTH = 36 };
    char digits[USUAL_LENGTH + 1] = "";
    size_t count = 0;
    for (size_t i = 0; text.len == USUAL_LENGTH && i < text.len; i++)
        if (text.data[i] != '-')
            digits[count++] = (char)text.data[i];
    if (count != UUID_DIGITS || strspn(digits, HEX_DIGITS) != UUID_DIGITS)
        return call_with(parts.uuid, string_of(text), NULL);
    return uuid_of_digits(digits);
}

/* ---- Dates and times ------------------------------------------------------------------------- */

/*
 * The stable ABI has no functions for these classes.  Their fastest constructors take the bytes of their
 * pickles, whose layout cannot change.  A datetime has both parts, and numbers are big-endian:
 *
 *   date   year (2), month, day          time   hour, minute, second, microsecond (3)
 */
static uint8_t *put_date(uint8_t *out, int day)
{
    struct krc_date date = binding->date_of(day);
    *out++ = (uint8_t)(date.year >> 8);
    *out++ = (uint8_t)date.year;
    *out++ = (uint8_t)date.month;
    *out++ = (uint8_t)date.day;
    return out;
}

static uint8_t *put_time(uint8_t *out, int64_t micros_of_day)
{
    int64_t seconds = micros_of_day / MICROS, micros = micros_of_day % MICROS;
    *out++ = (uint8_t)(seconds / 3600);
    *out++ = (uint8_t)(seconds / 60 % 60);
    *out++ = (uint8_t)(seconds % 60);
    *out++ = (uint8_t)(micros >> 16);
    *out++ = (uint8_t)(micros >> 8);
    *out++ = (uint8_t)micros;
    return out;
}

/* Python's classes cannot hold nanoseconds, so those stay a number. */
static PyObject *moment_of(const struct krc_value *value, PyObject *class, PyObject *zone)
{
    if (value->scale == NANOSECOND_SCALE)
        return PyLong_FromLongLong(value->integer);
    bool has_date = value->type != KRC_VALUE_TIME, has_time = value->type != KRC_VALUE_DATE;
    int64_t per_second = value->scale == 3 ? 1000 : MICROS;
    int64_t per_day = has_time ? SECONDS_PER_DAY * per_second : 1;
    int64_t rest = value->integer % per_day, day = value->integer / per_day - (rest < 0);
    if (has_date ? day < KRC_FIRST_DAY || day > KRC_LAST_DAY : day != 0)
        return PyErr_Format(PyExc_ValueError, "the date or time %lld is outside %s",
                            (long long)value->integer,
                            has_date ? "the years 1 to 9999" : "the day");
    uint8_t state[10], *end = has_date ? put_date(state, (int)day) : state;
    if (has_time)
        end = put_time(end, (rest < 0 ? rest + per_day : rest) * (MICROS / per_second));
    return call_with(class, PyBytes_FromStringAndSize((const char *)state, end - state), zone);
}

/* ---- The visitor ----------------------------------------------------------------------------- */

static PyObject *object_of(const struct krc_value *value)
{
    switch (value->type) {
    case KRC_VALUE_LIST:
        return PyList_New(0);
    case KRC_VALUE_MAP:
    case KRC_VALUE_RECORD:
        return PyDict_New();
    case KRC_VALUE_NULL:
        return Py_NewRef(Py_None);
    case KRC_VALUE_FLOAT:
    case KRC_VALUE_DOUBLE:
        return PyFloat_FromDouble(value->real);
    case KRC_VALUE_INTEGER:
        return PyLong_FromLongLong(value->integer);
    case KRC_VALUE_UNSIGNED:
        return PyLong_FromUnsignedLongLong((uint64_t)value->integer);
    case KRC_VALUE_BOOLEAN:
        return Py_NewRef(value->integer != 0 ? Py_True : Py_False);
    case KRC_VALUE_DATE:
        return moment_of(value, parts.date, NULL);
    case KRC_VALUE_TIME:
        return moment_of(value, parts.time, NULL);
    case KRC_VALUE_TIMESTAMP:
        return moment_of(value, parts.datetime, parts.utc);
    case KRC_VALUE_LOCAL_TIMESTAMP:
        return moment_of(value, parts.datetime, NULL);
    case KRC_VALUE_STRING:
        return string_of(value->bytes);
    case KRC_VALUE_BYTES:
        return bytes_or_none(value->bytes);
    case KRC_VALUE_JSON:
        return document_of(value->bytes);
    case KRC_VALUE_DECIMAL:
        return decimal_of(value);
    case KRC_VALUE_UUID:
        return value->bytes.len == UUID_BYTES ? uuid_of_bytes(value->bytes.data)
                                              : uuid_of_text(value->bytes);
    case KRC_VALUE_UUID_TEXT:
        return uuid_of_text(value->bytes);
    case KRC_VALUE_DURATION:
        return call_with(parts.duration, bytes_or_none(value->bytes), NULL);
    case KRC_VALUE_INVALID: /* a consumer's reasons are string literals */
        return PyErr_Format(PyExc_ValueError, "%s", (const char *)value->bytes.data);
    default:
        return PyErr_Format(PyExc_SystemError, "unexpected type of value: %d", (int)value->type);
    }
}

/* A container is put into its parent when it begins, so `root` owns all objects. */
struct object_builder {
    struct krc_visitor visitor;
    PyObject *root;
    PyObject *key; /* of the next value, if that goes into a dict */
    /* One byte can stand for a long symbol of an enum, so text has the limit of its JSON. */
    size_t text_left;
    int depth;
    struct {
        PyObject *object;
        bool is_record;
    } open[KRC_VALUE_DEPTH_MAX];
};

/* Takes over the reference. */
static bool attach(struct object_builder *b, PyObject *object)
{
    if (b->depth == 0) {
        b->root = object;
        return true;
    }
    if (b->key == NULL && b->open[b->depth - 1].is_record) { /* JSON in place of a FIELD */
        b->key = object;
        return true;
    }
    PyObject *parent = b->open[b->depth - 1].object;
    int rc =
        b->key != NULL ? PyDict_SetItem(parent, b->key, object) : PyList_Append(parent, object);
    Py_CLEAR(b->key);
    Py_DECREF(object);
    return rc == 0;
}

/* False: there is an exception. */
static bool add_value(struct object_builder *b, const struct krc_value *value)
{
    enum krc_value_type type = value->type;
    if (type >= KRC_VALUE_STRING &&
        __builtin_sub_overflow(b->text_left, value->bytes.len, &b->text_left)) {
        PyErr_SetString(PyExc_ValueError, "the result would be too large");
        return false;
    }
    if (type == KRC_VALUE_FIELD) {
        b->key =
            b->open[b->depth - 1].is_record ? field_name_of(value->bytes) : string_of(value->bytes);
        return b->key != NULL;
    }
    if (type >= KRC_VALUE_END_LIST && type <= KRC_VALUE_END_RECORD) {
        b->depth--;
        return true;
    }
    PyObject *object = object_of(value);
    if (object == NULL || !attach(b, object))
        return false;
    if (type <= KRC_VALUE_RECORD) {
        b->open[b->depth].object = object;
        b->open[b->depth++].is_record = type == KRC_VALUE_RECORD;
    }
    return true;
}

/* libkrc passes KRC_E_INTERRUPTED on.  Python has the exception, so the message is empty. */
static int visit(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error)
{
    if (add_value((struct object_builder *)visitor, value))
        return KRC_OK;
    error->message[0] = '\0';
    return KRC_E_INTERRUPTED;
}

PyObject *decode_object(krc_decoder *decoder, const struct krc_encoded_field *field,
                        krc_error *error)
{
    struct object_builder b; /* `open` is too large to be zeroed for each record */
    b.visitor = (struct krc_visitor){visit, .dialect = KRC_DIALECT_PYTHON};
    b.root = b.key = NULL;
    b.text_left = binding->text_max(decoder, field);
    b.depth = 0;
    if (binding->visit(decoder, field, &b.visitor, error) < 0)
        Py_CLEAR(b.root);
    Py_XDECREF(b.key);
    return b.root;
}
