/*
 * poll and consume of krc.confluent: it walks libkrc's batches, and makes a message of each record.
 * It acknowledges what it has returned when it gives a batch back.  A message is *unfinished* until the
 * next poll begins.  That poll stages its offset, which libkrc's timer then commits.
 *
 * It calls libkrc with the GIL and without a lock, and never lets libkrc wait.  Python sets `users` while
 * it has the handle.  Then, and for events, the cursor calls its method `attend`.
 */
#include "python/extension.h"

#include <math.h>
#include <time.h>

static const double LONGEST_WAIT = 0.1; /* seconds; log directories have nothing that ends a wait */
static const double TURN = 0.0005;      /* seconds for which a loop of polls keeps the GIL */

/* The unfinished messages of a partition. */
struct unfinished {
    int64_t first;
    struct krc_exact_offset end; /* offset -1: there are no such messages */
};

struct cursor {
    PyObject head;
    /* Memory of ctypes objects: */
    krc **handle; /* NULL there: it is closed */
    struct krc_event *event;
    krc_error *commit_result;

    krc_batch *batch;           /* NULL: none */
    struct krc_batch_info info; /* `records`: those that are left */
    PyObject *topic;
    int64_t returned_to; /* in that batch; -1: nothing yet */
    struct unfinished *unfinished;
    size_t unfinished_count, unfinished_capacity;
    /* The end of the newest message, and a dict of the same for the partitions that came before.
     * libkrc forgets a lost partition at once, but the program has it until on_lost. */
    struct {
        const char *topic; /* NULL: the dict is complete */
        int32_t partition, leader_epoch;
        int64_t offset;
    } last;
    PyObject *lasts;
    double turn_ends_at;
    unsigned long exiting_thread; /* the only one that may use the handle; 0: any */
    long ticked;
    unsigned forks;

    int users, waiters; /* _lists.pyi describes these and the rest */
    double due_at;
    bool has_news, has_event, has_failed, has_commit_result, wants_ends, is_slow, stages,
        owes_finishing;
};

/* ---- Offsets --------------------------------------------------------------------------------- */

static struct unfinished *find_unfinished(const struct cursor *c, const char *topic,
                                          int32_t partition)
{
    for (size_t i = c->unfinished_count; i-- > 0;) {
        const struct krc_exact_offset *end = &c->unfinished[i].end;
        if (end->partition == partition && (end->topic == topic || strcmp(end->topic, topic) == 0))
            return &c->unfinished[i];
    }
    return NULL;
}

/* Returns the entry for the current batch; NULL: there is an exception. */
static struct unfinished *unfinished_of_batch(struct cursor *c)
{
    struct unfinished *u = find_unfinished(c, c->info.topic, c->info.partition);
    if (u != NULL)
        return u;
    if (c->unfinished_count == c->unfinished_capacity) {
        size_t capacity = 2 * c->unfinished_capacity + 8;
        struct unfinished *larger = PyMem_Realloc(c->unfinished, capacity * sizeof *larger);
        if (larger == NULL)
            return (void *)PyErr_NoMemory();
        c->unfinished = larger;
        c->unfinished_capacity = capacity;
    }
    u = &c->unfinished[c->unfinished_count++];
    *u = (struct unfinished){.end = {c->info.topic, c->info.partition, .offset = -1}};
    return u;
}

/* Staging fails only if the partition is gone. */
static void stage(const struct cursor *c, const struct unfinished *u, int64_t offset)
{
    struct krc_exact_offset at = u->end;
    at.offset = offset;
    if (c->stages && offset >= 0)
        (void)!lib.stage_offset(*c->handle, &at, NULL);
}

/* A partition without a commit would restart at the log's end, after the unfinished message.  So the
 * message's own offset is staged.  Inside a batch, the previous message has done that. */
static void begin_unfinished(const struct cursor *c, struct unfinished *u, int64_t offset)
{
    u->first = offset;
    if (c->returned_to < 0)
        stage(c, u, offset);
}

static void finish_all(struct cursor *c)
{
    for (size_t i = 0; i < c->unfinished_count; i++)
        stage(c, &c->unfinished[i], c->unfinished[i].end.offset);
    c->unfinished_count = 0;
    c->owes_finishing = false;
}

static PyObject *finish_before(const struct cursor *c, PyObject *arguments)
{
    const char *topic;
    int partition;
    long long offset;
    if (!PyArg_ParseTuple(arguments, "(si)L", &topic, &partition, &offset))
        return NULL;
    struct unfinished *u = find_unfinished(c, topic, partition);
    if (u != NULL && u->first < offset)
        u->first = offset;
    return Py_NewRef(Py_None);
}

static PyObject *list_unfinished(const struct cursor *c)
{
    PyObject *firsts = PyDict_New();
    for (size_t i = 0; firsts != NULL && i < c->unfinished_count; i++) {
        struct unfinished u = c->unfinished[i];
        if (u.first >= u.end.offset)
            continue;
        PyObject *item =
            Py_BuildValue("(si)L", u.end.topic, (int)u.end.partition, (long long)u.first);
        if (item == NULL ||
            PyDict_SetItem(firsts, PyTuple_GetItem(item, 0), PyTuple_GetItem(item, 1)) < 0)
            Py_CLEAR(firsts);
        Py_XDECREF(item);
    }
    return firsts;
}

/* The offset that Python gives replaces that of the unfinished messages. */
static PyObject *stage_given(struct cursor *c, PyObject *arguments)
{
    struct krc_exact_offset given;
    long long offset;
    int has_handle;
    if (!PyArg_ParseTuple(arguments, "(si)Lzp", &given.topic, &given.partition, &offset,
                          &given.metadata, &has_handle))
        return NULL;
    if (*c->handle == NULL || c->forks != forks || (c->users > 0 && !has_handle))
        return Py_NewRef(Py_False);
    struct unfinished *u = find_unfinished(c, given.topic, given.partition);
    if (u != NULL && c->stages)
        u->end.offset = -1;
    given.offset = offset;
    given.sends_nul = given.metadata != NULL && given.metadata[0] != '\0';
    int rc = lib.stage_offset(*c->handle, &given, NULL);
    return rc == KRC_E_NOMEM ? PyErr_NoMemory() : Py_NewRef(Py_True);
}

/* Sets at->acknowledged to the offset after the returned messages, or to -1.  It acknowledges nothing,
 * because that would count as a poll, even in a timer's thread.  0: not assigned; -1: an exception. */
static int find_progress(const struct cursor *c, PyObject *place, struct krc_position *at)
{
    const char *topic;
    int partition;
    if (!PyArg_ParseTuple(place, "si", &topic, &partition))
        return -1;
    if (lib.position(*c->handle, topic, partition, at) < 0)
        return 0;
    if (c->batch != NULL && c->returned_to >= 0 && partition == c->info.partition &&
        strcmp(topic, c->info.topic) == 0) {
        at->acknowledged = c->returned_to;
        at->leader_epoch = c->info.leader_epoch;
    } else if (at->account.delivered == 0 && at->account.control == 0) {
        at->acknowledged = -1;
    }
    return 1;
}

static PyObject *progress_of(const struct cursor *c, PyObject *place)
{
    struct krc_position at;
    int rc = find_progress(c, place, &at);
    if (rc <= 0)
        return rc < 0 ? NULL : Py_NewRef(Py_None);
    return Py_BuildValue("LiL", (long long)at.acknowledged, (int)at.leader_epoch,
                         (long long)at.committed);
}

/* Many programs commit after each message, and each such commit looks at all partitions. */
static PyObject *returned_offsets(const struct cursor *c, PyObject *places)
{
    struct krc_position at;
    PyObject *list = PySequence_List(places);
    for (Py_ssize_t i = 0; list != NULL && i < PyList_Size(list); i++) {
        int rc = find_progress(c, PyList_GetItem(list, i), &at);
        PyObject *offset = rc < 0    ? NULL
                           : rc == 0 ? Py_NewRef(Py_None)
                                     : PyLong_FromLongLong(at.acknowledged);
        if (offset == NULL || PyList_SetItem(list, i, offset) < 0)
            Py_CLEAR(list);
    }
    return list;
}

/* Moves `last` into the dict.  -1: there is an exception. */
static int file_last(struct cursor *c)
{
    if (c->last.topic == NULL)
        return 0;
    PyObject *item = Py_BuildValue("(si)(Li)", c->last.topic, (int)c->last.partition,
                                   (long long)c->last.offset, (int)c->last.leader_epoch);
    int rc = item == NULL
                 ? -1
                 : PyDict_SetItem(c->lasts, PyTuple_GetItem(item, 0), PyTuple_GetItem(item, 1));
    Py_XDECREF(item);
    if (rc == 0)
        c->last.topic = NULL;
    return rc;
}

static PyObject *take_last(struct cursor *c, PyObject *place)
{
    return file_last(c) < 0 ? NULL : PyObject_CallMethod(c->lasts, "pop", "OO", place, Py_None);
}

/* ---- The batch ------------------------------------------------------------------------------- */

/* Records that are left are read again, unless a seek follows. */
static void give_back(struct cursor *c)
{
    if (c->batch == NULL)
        return;
    if (c->returned_to >= 0) /* it fails only if the partition is gone, and its position with it */
        (void)!lib.ack_batch(c->batch, c->returned_to, NULL);
    (c->info.records > 0 ? lib.retry : lib.release)(c->batch);
    c->batch = NULL;
    c->info.records = 0;
}

static void look_for_news(struct cursor *c, int rc)
{
    c->has_failed = rc < 0;
    while (!c->has_event && lib.event_next(*c->handle, c->event) == 1)
        c->has_event = c->wants_ends || c->event->type != KRC_EVENT_CAUGHT_UP;
    c->has_news |= c->has_event || c->has_failed || (c->due_at > 0 && now() >= c->due_at) ||
                   lib.next_staged_commit(*c->handle, NULL);
}

static void fetch(struct cursor *c)
{
    krc_batch *batch;
    const char *topic = c->info.topic;
    give_back(c);
    PyThreadState *thread = c->is_slow ? PyEval_SaveThread() : NULL;
    int rc = lib.poll(*c->handle, 0, &batch);
    if (thread != NULL)
        PyEval_RestoreThread(thread);
    look_for_news(c, rc);
    c->returned_to = -1;
    if ((c->batch = batch) != NULL)
        lib.batch_info(batch, &c->info);
    if (c->info.topic != topic)
        Py_CLEAR(c->topic);
}

/* A program may take long for one batch, and its group must not wait for that. */
static void serve_group(struct cursor *c)
{
    if (has_clock_ticked(&c->ticked))
        look_for_news(c, lib.poll_events(*c->handle));
}

/* Making an object can run the collector, and with it any other thread. */
static PyObject *take_record(struct cursor *c)
{
    struct krc_record record;
    PyObject *message = NULL;
    if (c->owes_finishing)
        finish_all(c);
    struct unfinished *u = unfinished_of_batch(c);
    if (u == NULL)
        return NULL;
    int collects = PyGC_Disable();
    if (c->topic == NULL)
        c->topic = name_of(c->info.topic);
    bool continues = c->last.topic == c->info.topic && c->last.partition == c->info.partition;
    if (c->topic != NULL && (continues || file_last(c) == 0) && lib.next(c->batch, &record) == 1)
        message = message_of(c->topic, &c->info, &record);
    if (message == NULL) {
        give_back(c);
    } else {
        if (u->end.offset < 0 || record.offset < u->first)
            begin_unfinished(c, u, record.offset);
        u->end.offset = c->last.offset = c->returned_to =
            --c->info.records > 0 ? record.offset + 1 : c->info.next_offset;
        c->last.topic = c->info.topic;
        c->last.partition = c->info.partition;
        c->last.leader_epoch = c->info.leader_epoch;
    }
    if (collects)
        PyGC_Enable();
    return message;
}

/* ---- Polling --------------------------------------------------------------------------------- */

struct patience {
    double seconds, deadline; /* the deadline is set at the first wait */
};

/* 1: look again; 0: the time is over; -1: there is an exception. */
static int await_records(struct cursor *c, struct patience *patience)
{
    if (patience->deadline == 0)
        patience->deadline = patience->seconds < 0 ? HUGE_VAL : now() + patience->seconds;
    double left = patience->deadline - now();
    if (!(left > 0))
        return 0;
    int due_ms, descriptor = lib.descriptor(*c->handle, &due_ms);
    if (descriptor < 0 && lib.ended(*c->handle))
        due_ms = -1;
    else if (descriptor < 0)
        due_ms = 1; /* paused, or in a rebalance */
    c->waiters++;
    wait_for(descriptor, due_ms, left < LONGEST_WAIT ? left : LONGEST_WAIT);
    c->waiters--;
    c->turn_ends_at = now() + TURN;
    return PyErr_CheckSignals() < 0 ? -1 : 1;
}

/* A loop over a backlog never waits, so other threads would get the GIL only at Python's switch
 * interval.  Releasing it is not enough: this thread would have it back before another has woken up.
 * -1: there is an exception. */
static int share_gil(struct cursor *c)
{
    double left_at = now();
    if (left_at < c->turn_ends_at)
        return 0;
    PyObject *has_others = PyObject_CallMethod(&c->head, "has_other_threads", NULL);
    if (has_others == NULL)
        return -1;
    if (has_others == Py_True) {
        PyThreadState *thread = PyEval_SaveThread();
        nanosleep(&(struct timespec){.tv_nsec = 5000}, NULL);
        PyEval_RestoreThread(thread);
    }
    Py_DECREF(has_others);
    double back_at =
        now(); /* a longer turn follows a busy thread's, so that the loop does not starve */
    c->turn_ends_at = back_at + TURN + (back_at - left_at) / 8;
    return 0;
}

static bool is_shut_out(const struct cursor *c)
{
    return c->exiting_thread != 0 && c->exiting_thread != PyThread_get_thread_ident();
}

static bool needs_python(const struct cursor *c)
{
    return c->has_news || c->users > 0 || c->forks != forks || is_shut_out(c);
}

/* None: there is none in time; or the caller has messages, and must return them before a rebalance. */
static PyObject *next_message(struct cursor *c, struct patience *patience, bool has_messages)
{
    if (share_gil(c) < 0)
        return NULL;
    for (bool has_fetched = false, has_polled = false; *c->handle != NULL;) {
        PyObject *result = NULL;
        if (needs_python(c)) {
            result = PyObject_CallMethod(&c->head, "attend", "i", has_messages);
        } else if (c->info.records > 0 && !has_polled) {
            has_polled = true;
            serve_group(c);
            continue;
        } else if (c->info.records > 0) {
            return take_record(c);
        } else if (has_fetched) {
            int rc = await_records(c, patience);
            if (rc <= 0)
                return rc < 0 ? NULL : Py_NewRef(Py_None);
            has_fetched = false;
            continue;
        } else {
            result = c->is_slow ? PyObject_CallMethod(&c->head, "fetch_slowly", NULL)
                                : (fetch(c), Py_NewRef(Py_True));
            has_polled = has_fetched = !c->has_event || c->has_failed; /* records may follow one */
        }
        if (result != Py_True)
            return result;
        Py_DECREF(result);
    }
    return Py_NewRef(Py_None);
}

/* false: there is an exception. */
static bool begin_poll(struct cursor *c)
{
    if (*c->handle == NULL) {
        Py_XDECREF(PyObject_CallMethod(&c->head, "refuse_closed", NULL));
        return false;
    }
    if (c->users == 0 && c->forks == forks && !is_shut_out(c))
        finish_all(c);
    else /* the thread that has the handle does it, at the end of its call */
        c->owes_finishing = true;
    return true;
}

/* Passes on the result of a poll.  After an exception, the program does not get the messages. */
static PyObject *end_poll(struct cursor *c, PyObject *result)
{
    if (result == NULL && !c->owes_finishing)
        c->unfinished_count = 0;
    return result;
}

static PyObject *poll_one(struct cursor *c, PyObject *timeout)
{
    struct patience patience = {.seconds = PyFloat_AsDouble(timeout)};
    if ((patience.seconds == -1 && PyErr_Occurred()) || !begin_poll(c))
        return NULL;
    return next_message(c, &patience, false);
}

static PyObject *poll_into(struct cursor *c, PyObject *arguments)
{
    struct patience patience = {0};
    PyObject *list;
    Py_ssize_t most;
    if (!PyArg_ParseTuple(arguments, "O!nd", &PyList_Type, &list, &most, &patience.seconds) ||
        !begin_poll(c))
        return NULL;
    for (Py_ssize_t count = 0; count < most; count++) {
        PyObject *message = next_message(c, &patience, count > 0);
        if (message == NULL || message == Py_None)
            return message;
        int rc = PyList_Append(list, message);
        Py_DECREF(message);
        if (rc < 0)
            return NULL;
    }
    return Py_NewRef(Py_None);
}

/* ---- The class ------------------------------------------------------------------------------- */

/* A krc_committed_fn.  One in Python would let other threads in during a poll. */
static void keep_commit_result(void *arg, const krc_error *error)
{
    struct cursor *c = arg;
    *c->commit_result = *error;
    c->has_commit_result = c->has_news = true;
}

static PyObject *bind_cursor(struct cursor *c, PyObject *arguments)
{
    if (!PyArg_ParseTuple(arguments, "O&O&O&", to_pointer, &c->handle, to_pointer, &c->event,
                          to_pointer, &c->commit_result) ||
        (c->lasts = PyDict_New()) == NULL)
        return NULL;
    c->forks = forks;
    return Py_BuildValue("NN", PyLong_FromVoidPtr(__extension__(void *) keep_commit_result),
                         PyLong_FromVoidPtr(c));
}

static PyObject *place_of(const struct cursor *c)
{
    return c->batch == NULL ? Py_NewRef(Py_None)
                            : Py_BuildValue("si", c->info.topic, (int)c->info.partition);
}

static void free_cursor(struct cursor *c)
{
    Py_XDECREF(c->topic);
    Py_XDECREF(c->lasts);
    PyMem_Free(c->unfinished);
    free_object(&c->head);
}

#define CURSOR_METHODS(X)                                                            \
    X(bind, METH_VARARGS, bind_cursor(c, argument))                                  \
    X(take_last, METH_O, take_last(c, argument))                                     \
    X(poll, METH_O, end_poll(c, poll_one(c, argument)))                              \
    X(poll_into, METH_VARARGS, end_poll(c, poll_into(c, argument)))                  \
    X(shut_out_others, METH_NOARGS,                                                  \
      (c->exiting_thread = PyThread_get_thread_ident(), Py_NewRef(Py_None)))         \
    X(is_shut_out, METH_NOARGS, PyBool_FromLong(is_shut_out(c)))                     \
    X(place, METH_NOARGS, place_of(c))                                               \
    X(fetch, METH_NOARGS,                                                            \
      (c->info.records > 0 || c->has_news ? (void)0 : fetch(c), Py_NewRef(Py_None))) \
    X(returned_offsets, METH_O, returned_offsets(c, argument))                       \
    X(progress, METH_O, progress_of(c, argument))                                    \
    X(stage, METH_VARARGS, stage_given(c, argument))                                 \
    X(unfinished, METH_NOARGS, list_unfinished(c))                                   \
    X(finish_before, METH_VARARGS, finish_before(c, argument))                       \
    X(finish_all, METH_NOARGS, (finish_all(c), Py_NewRef(Py_None)))                  \
    X(give_back, METH_NOARGS, (give_back(c), Py_NewRef(Py_None)))

#define METHOD(name, flags, result)                                  \
    static PyObject *call_##name(PyObject *self, PyObject *argument) \
    {                                                                \
        struct cursor *c = (struct cursor *)self;                    \
        (void)argument;                                              \
        return result;                                               \
    }
CURSOR_METHODS(METHOD)

#define METHOD_ROW(name, flags, result) {#name, call_##name, flags, NULL},
#define MEMBER(type, name) {#name, type, offsetof(struct cursor, name), 0, NULL}

int add_cursor_type(PyObject *module)
{
    static PyMethodDef methods[] = {CURSOR_METHODS(METHOD_ROW){0}};
    static PyMemberDef members[] = {MEMBER(T_DOUBLE, due_at),
                                    MEMBER(T_INT, users),
                                    MEMBER(T_BOOL, stages),
                                    MEMBER(T_BOOL, owes_finishing),
                                    MEMBER(T_INT, waiters),
                                    MEMBER(T_BOOL, has_news),
                                    MEMBER(T_BOOL, has_event),
                                    MEMBER(T_BOOL, has_failed),
                                    MEMBER(T_BOOL, has_commit_result),
                                    MEMBER(T_BOOL, wants_ends),
                                    MEMBER(T_BOOL, is_slow),
                                    {0}};
    PyType_Slot slots[] = {
        SLOT(tp_dealloc, free_cursor), SLOT(tp_methods, methods), SLOT(tp_members, members), {0}};
    PyType_Spec spec = {"krc._lists.Cursor", sizeof(struct cursor), 0, Py_TPFLAGS_BASETYPE, slots};
    PyObject *type = PyType_FromSpec(&spec);
    int rc = PyModule_AddObjectRef(module, "Cursor", type);
    Py_XDECREF(type);
    return rc;
}
