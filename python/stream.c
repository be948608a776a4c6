/*
 * An ArrowArrayStream that calls the methods `schema` and `next` of a Python object, with the address of
 * the struct to fill.  Any thread may read it.  An exception fails that call and all later ones, so a
 * reader never takes a part for the whole.
 */
#include "python/extension.h"

#include <errno.h>

#include "output/arrow/abi.h"

#define CAPSULE "arrow_array_stream"

struct source {
    PyObject *object;
    char error[1400]; /* "": none */
};

/* Ctrl-C cannot pass through the reader, so it is raised again afterwards. */
static void keep_exception(struct source *source)
{
    PyObject *type, *value, *traceback;
    PyErr_Fetch(&type, &value, &traceback);
    PyErr_NormalizeException(&type, &value, &traceback);
    PyObject *text = PyObject_Repr(value);
    const char *bytes = text != NULL ? PyUnicode_AsUTF8AndSize(text, NULL) : NULL;
    snprintf(source->error, sizeof source->error, "krc: %s",
             bytes != NULL ? bytes : "an exception");
    int is_interrupt = PyErr_GivenExceptionMatches(type, PyExc_KeyboardInterrupt);
    PyErr_Clear();
    Py_XDECREF(text);
    Py_XDECREF(type);
    Py_XDECREF(value);
    Py_XDECREF(traceback);
    if (is_interrupt)
        PyErr_SetInterrupt();
}

static int call(struct ArrowArrayStream *stream, const char *method, void *out)
{
    struct source *source = stream->private_data;
    if (source->error[0] != '\0' || !Py_IsInitialized())
        return EIO;
    PyGILState_STATE state = PyGILState_Ensure();
    PyObject *result = PyObject_CallMethod(source->object, method, "N", PyLong_FromVoidPtr(out));
    if (result == NULL)
        keep_exception(source);
    Py_XDECREF(result);
    PyGILState_Release(state);
    return source->error[0] != '\0' ? EIO : 0;
}

static int get_schema(struct ArrowArrayStream *stream, struct ArrowSchema *out)
{
    return call(stream, "schema", out);
}

static int get_next(struct ArrowArrayStream *stream, struct ArrowArray *out)
{
    out->release = NULL; /* the end, unless it is filled */
    return call(stream, "next", out);
}

static const char *get_last_error(struct ArrowArrayStream *stream)
{
    return ((struct source *)stream->private_data)->error;
}

static void release_stream(struct ArrowArrayStream *stream)
{
    struct source *source = stream->private_data;
    if (Py_IsInitialized()) {
        PyGILState_STATE state = PyGILState_Ensure();
        Py_DECREF(source->object);
        PyGILState_Release(state);
    }
    free(source);
    stream->release = NULL;
}

static void free_capsule(PyObject *capsule)
{
    struct ArrowArrayStream *stream = PyCapsule_GetPointer(capsule, CAPSULE);
    if (stream->release != NULL)
        stream->release(stream);
    free(stream);
}

PyObject *arrow_stream(PyObject *Py_UNUSED(module), PyObject *object)
{
    struct ArrowArrayStream *stream = malloc(sizeof *stream);
    struct source *source = calloc(1, sizeof *source);
    PyObject *capsule =
        stream != NULL && source != NULL ? PyCapsule_New(stream, CAPSULE, free_capsule) : NULL;
    if (capsule == NULL) {
        free(stream);
        free(source);
        return PyErr_NoMemory();
    }
    source->object = Py_NewRef(object);
    *stream =
        (struct ArrowArrayStream){get_schema, get_next, get_last_error, release_stream, source};
    return capsule;
}
