/*
 * A krc.Consumer's reader.  It keeps libkrc's newest batch, and makes the usual poll, ack, done
 * and checkpoint without Python.  Where a call needs more, such as an event, an error or a commit in the
 * background, its quick form declines, and python/krc/_consumer.py makes it.
 */
#include "python/extension.h"

struct reader {
    PyObject head;
    /* Memory of the consumer's ctypes objects: */
    krc **handle; /* NULL there: it is closed */
    struct krc_event *event;
    const char *interrupt;
    bool *is_busy;

    PyObject *acquire, *release, *batch_class, *builder, *decoders;
    PyObject *collected; /* pointers of batches that Python has freed */
    unsigned forks;
    long ticked;

    krc_batch *fetched;    /* by the last poll; it keeps its records until the next one */
    struct batch *newest;  /* its copy; NULL: there is none, or it was freed */
    PyObject *returned_by; /* _lists.pyi describes this and the rest */
    bool is_quick, is_waiting, is_stopped, has_events, has_peeked, has_timer, has_cluster;
    bool wants_caught_up;
};

static PyObject *backlog_name, *handler_name;

static bool is_set(PyObject *member)
{
    return member != NULL && member != Py_None;
}

/* Frees the result.  -1: there is an exception. */
static int truth_of(PyObject *result)
{
    int truth = result != NULL ? PyObject_IsTrue(result) : -1;
    Py_XDECREF(result);
    return truth;
}

/* ---- Batches: the caller has the lock, and the handle is open --------------------------------- */

static krc_batch *take_fetched(struct reader *r)
{
    krc_batch *fetched = r->fetched;
    if (r->newest != NULL)
        r->newest->newest = NULL;
    r->newest = NULL;
    r->fetched = NULL;
    Py_CLEAR(r->returned_by);
    return fetched;
}

static void retire(struct reader *r)
{
    struct batch *copy = is_set(r->returned_by) ? r->newest : NULL;
    krc_batch *fetched = take_fetched(r);
    if (copy != NULL)
        lib.drop_records(copy->out = fetched);
    else
        lib.release(fetched);
}

/* libkrc may call Python with a note, so the list may grow meanwhile. */
static void release_collected(struct reader *r)
{
    Py_ssize_t count = 0;
    while (count < PyList_Size(r->collected))
        lib.release(PyLong_AsVoidPtr(PyList_GetItem(r->collected, count++)));
    if (count > 0)
        PyList_SetSlice(r->collected, 0, count, NULL); /* emptying needs no memory */
}

/* A batch that no poll has returned is kept, also after stop(), so that no checkpoint passes it. */
static int fetch(struct reader *r)
{
    release_collected(r);
    if (r->is_stopped)
        lib.stop(*r->handle);
    if (is_set(r->returned_by))
        retire(r);
    if (r->fetched != NULL && !r->is_stopped)
        return 1;
    PyThreadState *thread = PyEval_SaveThread();
    krc_batch *none; /* a stopped consumer only serves its group */
    int rc = lib.poll(*r->handle, 0, r->fetched == NULL ? &r->fetched : &none);
    PyEval_RestoreThread(thread);
    return rc;
}

static PyObject *hand_out(struct reader *r, PyObject *poll)
{
    if (r->fetched == NULL || is_set(r->returned_by) || r->is_stopped)
        return Py_NewRef(Py_None);
    struct batch *b = batch_of((PyTypeObject *)r->batch_class, r->fetched);
    if (b == NULL)
        return NULL;
    r->fetched = take_fetched(r); /* forgets a copy that an exception kept from being returned */
    r->returned_by = Py_NewRef(poll);
    b->builder = Py_NewRef(r->builder);
    b->decoders = Py_NewRef(r->decoders);
    b->collected = Py_NewRef(r->collected);
    *(b->newest = &r->newest) = b;
    return &b->head;
}

/* NULL: it is no batch of this reader, or was given back. */
static krc_batch *pointer_of(const struct reader *r, PyObject *object)
{
    const struct batch *b = (struct batch *)object;
    if (!PyObject_TypeCheck(object, batch_type) || b->collected != r->collected)
        return NULL;
    return b == r->newest ? r->fetched : b->out;
}

static krc_batch *take_pointer(struct reader *r, PyObject *object)
{
    krc_batch *pointer = pointer_of(r, object);
    if (pointer != NULL)
        ((struct batch *)object)->out = NULL;
    return pointer != NULL && pointer == r->fetched ? take_fetched(r) : pointer;
}

/* ---- The lock: as `exclusive` in _handle.py --------------------------------------------------- */

/* Passes on the call's result, which may be NULL. */
static PyObject *leave(struct reader *r, PyObject *result)
{
    PyObject *type = NULL, *value = NULL, *traceback = NULL;
    *r->is_busy = false;
    if (result != NULL && *r->interrupt != '\0' &&
        truth_of(PyObject_CallMethod(&r->head, "_close_if_asked", NULL)) < 0)
        Py_CLEAR(result);
    if (result == NULL)
        PyErr_Fetch(&type, &value, &traceback);
    Py_XDECREF(PyObject_CallNoArgs(r->release));
    if (result == NULL)
        PyErr_Restore(type, value, traceback);
    return result;
}

/* 1: the caller has the lock; 0: the call cannot be quick; -1: there is an exception. */
static int enter(struct reader *r)
{
    if (!r->is_quick || *r->is_busy || r->forks != forks)
        return 0;
    if (truth_of(PyObject_CallNoArgs(r->acquire)) < 0)
        return -1;
    *r->is_busy = true;
    int declines = *r->handle == NULL ? 1 : truth_of(PyObject_GetAttr(&r->head, backlog_name));
    return declines == 0 ? 1 : truth_of(leave(r, declines < 0 ? NULL : Py_NewRef(Py_None)));
}

/* ---- Polling --------------------------------------------------------------------------------- */

/* 1: Python gets an event. */
static int peek_event(struct reader *r)
{
    while (lib.event_next(*r->handle, r->event) == 1) {
        r->has_events = r->has_peeked = r->event->type != KRC_EVENT_CAUGHT_UP || r->wants_caught_up;
        if (r->has_events)
            return 1;
    }
    return 0;
}

/* A batch; False: none is ready; None: it declines. */
static PyObject *step(struct reader *r, PyObject *poll)
{
    int declines =
        r->has_events || r->is_stopped ? 1 : truth_of(PyObject_GetAttr(&r->head, handler_name));
    if (declines == 0 && fetch(r) < 0) {
        r->has_events = true;
        return PyObject_CallMethod(&r->head, "_keep_failure", NULL);
    }
    if (declines != 0 || (declines = peek_event(r)) != 0)
        return declines < 0 ? NULL : Py_NewRef(Py_None);
    if (r->fetched != NULL)
        return hand_out(r, poll);
    return Py_NewRef(r->has_cluster && !lib.ended(*r->handle) ? Py_False : Py_None);
}

static PyObject *quick_poll(struct reader *r, PyObject *const *arguments, Py_ssize_t count)
{
    double seconds = count == 2 ? PyFloat_AsDouble(arguments[1]) : 0, deadline = 0;
    int entered = count == 0 ? 0 : seconds == -1 && PyErr_Occurred() ? -1 : enter(r);
    for (; entered == 1; entered = enter(r)) {
        PyObject *result = step(r, arguments[0]);
        if (result != Py_False || !(seconds > 0))
            return leave(r, result);
        int due_ms, descriptor = lib.descriptor(*r->handle, &due_ms);
        deadline = deadline > 0 ? deadline : now() + seconds;
        r->is_waiting = true;
        if (truth_of(leave(r, result)) < 0)
            return NULL;
        wait_for(descriptor, due_ms, seconds);
        r->is_waiting = false;
        if (PyErr_CheckSignals() < 0)
            return NULL;
        seconds = deadline - now();
    }
    return entered < 0 ? NULL : Py_NewRef(Py_None);
}

/* ---- Finishing ------------------------------------------------------------------------------- */

/* Only a timed commit of log directories waits, for the offset store. */
static PyThreadState *begin_finishing(const struct reader *r)
{
    return r->has_timer && !r->has_cluster ? PyEval_SaveThread() : NULL;
}

static void end_finishing(const struct reader *r, PyThreadState *thread)
{
    if (thread != NULL)
        PyEval_RestoreThread(thread);
    if (r->is_waiting)
        lib.wakeup(*r->handle);
}

/* A program can change the attribute.  -1: it is no offset any more. */
static int64_t next_offset_of(const struct batch *b)
{
    int overflow;
    bool is_number = b->next_offset != NULL && PyLong_CheckExact(b->next_offset);
    return is_number ? PyLong_AsLongLongAndOverflow(b->next_offset, &overflow) : -1;
}

static bool acknowledge(struct reader *r, PyObject *done)
{
    const struct record *record = Py_TYPE(done) == record_type ? (struct record *)done : NULL;
    struct batch *b = record != NULL ? record->batch : (struct batch *)done;
    krc_batch *pointer = pointer_of(r, (PyObject *)b);
    if (pointer == NULL)
        return false;
    bool is_inside = record != NULL && record->spans + 1 < b->end;
    int64_t next_offset = is_inside ? record->spans->offset + 1 : next_offset_of(b);
    PyThreadState *thread = begin_finishing(r);
    int rc = lib.ack_batch(pointer, next_offset, NULL);
    end_finishing(r, thread);
    return rc >= 0;
}

static bool finish(struct reader *r, PyObject *batch)
{
    krc_batch *pointer = take_pointer(r, batch);
    PyThreadState *thread = begin_finishing(r);
    lib.done(pointer);
    if (r->has_timer && has_clock_ticked(&r->ticked))
        (void)!lib.keep_alive(*r->handle, NULL); /* the next poll reports lost partitions */
    end_finishing(r, thread);
    return pointer != NULL;
}

static PyObject *quickly(struct reader *r, bool (*call)(struct reader *, PyObject *),
                         PyObject *argument)
{
    int entered = enter(r);
    if (entered <= 0)
        return entered < 0 ? NULL : Py_NewRef(Py_False);
    return leave(r, PyBool_FromLong(call(r, argument)));
}

/* ---- Checkpoints ----------------------------------------------------------------------------- */

/* It declines if the position must be looked up, or if libkrc has a batch that no poll has returned. */
static PyObject *quick_checkpoint(struct reader *r, PyObject *arguments)
{
    struct krc_position at;
    struct krc_checkpoint found;
    const char *topic;
    int partition;
    if (!PyArg_ParseTuple(arguments, "si", &topic, &partition)) {
        PyErr_Clear(); /* Python's form says what is wrong */
        return Py_NewRef(Py_None);
    }
    int entered = enter(r);
    if (entered <= 0)
        return entered < 0 ? NULL : Py_NewRef(Py_None);
    if (r->fetched != NULL && !is_set(r->returned_by))
        return leave(r, Py_NewRef(Py_None));
    PyThreadState *thread = PyEval_SaveThread();
    bool has_one = lib.position(*r->handle, topic, partition, &at) == 0 && at.position >= 0 &&
                   lib.checkpoint(*r->handle, topic, partition, &found, NULL) >= 0;
    PyEval_RestoreThread(thread);
    return leave(r, has_one ? Py_BuildValue("Ls", (long long)found.next_offset, found.text)
                            : Py_NewRef(Py_None));
}

/* ---- The class ------------------------------------------------------------------------------- */

static PyObject *bind_reader(struct reader *r, PyObject *arguments)
{
    PyObject *lock, *batch_class, *builder, *decoders;
    if (!PyArg_ParseTuple(arguments, "(O&O&O&O&)OOOO", to_pointer, &r->handle, to_pointer,
                          &r->event, to_pointer, &r->interrupt, to_pointer, &r->is_busy, &lock,
                          &batch_class, &builder, &decoders) ||
        (r->acquire = PyObject_GetAttrString(lock, "acquire")) == NULL ||
        (r->release = PyObject_GetAttrString(lock, "release")) == NULL ||
        (r->collected = PyList_New(0)) == NULL)
        return NULL;
    take_fetched(r);
    r->batch_class = Py_NewRef(batch_class);
    r->builder = Py_NewRef(builder);
    r->decoders = Py_NewRef(decoders);
    r->forks = forks;
    return Py_NewRef(Py_None);
}

static void free_reader(struct reader *r)
{
    take_fetched(r);
    Py_XDECREF(r->acquire);
    Py_XDECREF(r->release);
    Py_XDECREF(r->batch_class);
    Py_XDECREF(r->builder);
    Py_XDECREF(r->decoders);
    Py_XDECREF(r->collected);
    free_object(&r->head);
}

#define READER_METHODS(X)                                                         \
    X(bind, METH_VARARGS, bind_reader(r, argument))                               \
    X(fetch, METH_NOARGS, PyLong_FromLong(fetch(r)))                              \
    X(fetched, METH_NOARGS, PyLong_FromVoidPtr(r->fetched))                       \
    X(hand_out, METH_O, hand_out(r, argument))                                    \
    X(retire, METH_NOARGS, (retire(r), Py_NewRef(Py_None)))                       \
    X(release_collected, METH_NOARGS, (release_collected(r), Py_NewRef(Py_None))) \
    X(pointer_of, METH_O, PyLong_FromVoidPtr(pointer_of(r, argument)))            \
    X(take_pointer, METH_O, PyLong_FromVoidPtr(take_pointer(r, argument)))        \
    X(finish, METH_O, (finish(r, argument), Py_NewRef(Py_None)))                  \
    X(quick_checkpoint, METH_VARARGS, quick_checkpoint(r, argument))              \
    X(quick_ack, METH_O, quickly(r, acknowledge, argument))                       \
    X(quick_done, METH_O, quickly(r, finish, argument))

#define METHOD(name, flags, result)                                  \
    static PyObject *call_##name(PyObject *self, PyObject *argument) \
    {                                                                \
        struct reader *r = (struct reader *)self;                    \
        (void)argument;                                              \
        return result;                                               \
    }
READER_METHODS(METHOD)

#define METHOD_ROW(name, flags, result) {"_" #name, call_##name, flags, NULL},
#define MEMBER(type, name) {"_" #name, type, offsetof(struct reader, name), 0, NULL}

int add_reader_type(PyObject *module)
{
    static PyMethodDef methods[] = {
        {"_quick_poll", (PyCFunction)(void (*)(void))quick_poll, METH_FASTCALL, NULL},
        READER_METHODS(METHOD_ROW){0}};
    static PyMemberDef members[] = {MEMBER(T_OBJECT, returned_by),   MEMBER(T_BOOL, is_quick),
                                    MEMBER(T_BOOL, is_waiting),      MEMBER(T_BOOL, is_stopped),
                                    MEMBER(T_BOOL, has_events),      MEMBER(T_BOOL, has_peeked),
                                    MEMBER(T_BOOL, has_timer),       MEMBER(T_BOOL, has_cluster),
                                    MEMBER(T_BOOL, wants_caught_up), {0}};
    PyType_Slot slots[] = {
        SLOT(tp_dealloc, free_reader), SLOT(tp_methods, methods), SLOT(tp_members, members), {0}};
    PyType_Spec spec = {"krc._lists.ReaderBase", sizeof(struct reader), 0, Py_TPFLAGS_BASETYPE,
                        slots};
    if ((backlog_name = PyUnicode_InternFromString("_backlog")) == NULL ||
        (handler_name = PyUnicode_InternFromString("_handler")) == NULL)
        return -1;
    PyObject *type = PyType_FromSpec(&spec);
    int rc = PyModule_AddObjectRef(module, "ReaderBase", type);
    Py_XDECREF(type);
    return rc;
}
