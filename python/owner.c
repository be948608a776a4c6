/*
 * Owns the handle of a krc.confluent consumer, and is the only code that closes it: on request, when
 * Python frees the owner, or after the interpreter has ended.
 *
 * The collector clears weak references and runs their callbacks before it calls __del__, and a
 * program's __del__ may still commit.  So the two classes here act when they are deallocated, which
 * comes after every __del__.  The collector does not see what they refer to, and so keeps that whole.
 */
#include "python/extension.h"

#include <stdatomic.h>

struct owner {
    PyObject head;
    krc **handle;    /* memory of a ctypes object; NULL there: it is closed */
    PyObject *needs; /* that object, and all else that the handle uses */
    krc_trace_fn *trace;
    krc_token_fn *token;
    unsigned forks;
    atomic_bool is_exiting; /* Python may now stop any other thread that calls it */
    struct owner *next_at_end;
};

static struct owner *closed_at_end;
static bool has_ended;

/* ---- Callbacks, which must not enter an interpreter that has gone ---------------------------- */

static void pass_trace(void *arg, const char *line)
{
    const struct owner *o = arg;
    if (!has_ended) /* _trace.py explains the argument */
        o->trace((void *)PY_SSIZE_T_MAX, line);
}

static bool ask_for_token(void *arg, char *text, size_t size, int64_t *expires_ms)
{
    const struct owner *o = arg;
    if (!atomic_load(&o->is_exiting))
        return o->token(NULL, text, size, expires_ms);
    snprintf(text, size, "the program is exiting");
    return false;
}

/* ---- Closing --------------------------------------------------------------------------------- */

/* A forked child shares its parent's connections, so it only forgets the handle. */
static void close_handle(struct owner *o)
{
    krc *handle = *o->handle;
    *o->handle = NULL;
    if (handle == NULL || o->forks != forks)
        return;
    PyThreadState *thread = has_ended ? NULL : PyEval_SaveThread();
    lib.close(handle);
    if (thread != NULL)
        PyEval_RestoreThread(thread);
}

/* A heartbeat thread must not use OpenSSL while that library cleans up, which comes next. */
static void close_remaining(void)
{
    has_ended = true;
    for (; closed_at_end != NULL; closed_at_end = closed_at_end->next_at_end)
        close_handle(closed_at_end);
}

static PyObject *close_now(PyObject *self, PyObject *Py_UNUSED(argument))
{
    close_handle((struct owner *)self);
    return Py_NewRef(Py_None);
}

/* Python has room for only 32 functions at its end.  Without a place, the handles stay open. */
static PyObject *close_at_end(PyObject *self, PyObject *Py_UNUSED(argument))
{
    struct owner *o = (struct owner *)Py_NewRef(self);
    atomic_store(&o->is_exiting, true);
    if (closed_at_end == NULL)
        Py_AtExit(close_remaining);
    o->next_at_end = closed_at_end;
    closed_at_end = o;
    return Py_NewRef(Py_None);
}

static void free_owner(struct owner *o)
{
    PyObject *type, *value, *traceback; /* the trace runs in Python */
    PyErr_Fetch(&type, &value, &traceback);
    close_handle(o);
    PyErr_Restore(type, value, traceback);
    Py_DECREF(o->needs);
    free_object(&o->head);
}

static PyObject *new_owner(PyTypeObject *type, PyObject *arguments, PyObject *Py_UNUSED(named))
{
    void *handle, *config;
    unsigned long long trace, token;
    PyObject *needs;
    if (!PyArg_ParseTuple(arguments, "O&O&KKO", to_pointer, &handle, to_pointer, &config, &trace,
                          &token, &needs))
        return NULL;
    struct owner *o = (struct owner *)PyType_GenericAlloc(type, 0);
    if (o == NULL)
        return NULL;
    o->handle = handle;
    o->needs = Py_NewRef(needs);
    o->forks = forks;
    if ((o->trace = (krc_trace_fn *)(uintptr_t)trace) != NULL)
        lib.config_set_trace(config, pass_trace, o);
    if ((o->token = (krc_token_fn *)(uintptr_t)token) != NULL)
        lib.config_set_token(config, ask_for_token, o);
    return &o->head;
}

/* ---- An object that calls a function when it is deallocated ---------------------------------- */

struct on_release {
    PyObject head;
    PyObject *function;
    unsigned forks;
};

static PyObject *new_on_release(PyTypeObject *type, PyObject *arguments, PyObject *Py_UNUSED(named))
{
    PyObject *function;
    if (!PyArg_ParseTuple(arguments, "O", &function))
        return NULL;
    struct on_release *r = (struct on_release *)PyType_GenericAlloc(type, 0);
    if (r == NULL)
        return NULL;
    r->function = Py_NewRef(function);
    r->forks = forks;
    return (PyObject *)r;
}

static void free_on_release(struct on_release *r)
{
    PyObject *type, *value, *traceback;
    PyErr_Fetch(&type, &value, &traceback);
    if (r->forks == forks) /* a forked child shares its parent's connections */
        Py_XDECREF(PyObject_CallNoArgs(r->function));
    PyErr_Restore(type, value, traceback);
    Py_DECREF(r->function);
    free_object(&r->head);
}

static int add_type(PyObject *module, const char *name, int size, PyType_Slot *slots)
{
    PyObject *type = PyType_FromSpec(&(PyType_Spec){name, size, 0, 0, slots});
    int rc = type != NULL ? PyModule_AddType(module, (PyTypeObject *)type) : -1;
    Py_XDECREF(type);
    return rc;
}

int add_owner_types(PyObject *module)
{
    static PyMethodDef methods[] = {{"close", close_now, METH_NOARGS, NULL},
                                    {"close_at_end", close_at_end, METH_NOARGS, NULL},
                                    {0}};
    PyType_Slot owner[] = {
        SLOT(tp_new, new_owner), SLOT(tp_dealloc, free_owner), SLOT(tp_methods, methods), {0}};
    PyType_Slot on_release[] = {
        SLOT(tp_new, new_on_release), SLOT(tp_dealloc, free_on_release), {0}};
    if (add_type(module, "krc._lists.Owner", sizeof(struct owner), owner) < 0)
        return -1;
    return add_type(module, "krc._lists.OnRelease", sizeof(struct on_release), on_release);
}
