/*
 * The module, and what its classes share.
 */
#include "python/extension.h"

#include <dlfcn.h>
#include <poll.h>
#include <pthread.h>
#include <time.h>

struct library lib;
unsigned forks;

static void count_fork(void)
{
    forks++;
}

double now(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

/* The package uses this in place of time.monotonic, which the tests of programs freeze. */
static PyObject *monotonic(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(argument))
{
    return PyFloat_FromDouble(now());
}

#ifdef __APPLE__
#define CLOCK_MONOTONIC_COARSE CLOCK_MONOTONIC_RAW_APPROX
#endif

bool has_clock_ticked(long *ticked)
{
    struct timespec time;
    long before = *ticked;
    clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
    *ticked = time.tv_nsec ^ (long)time.tv_sec;
    return *ticked != before;
}

/* If another thread closes the descriptor meanwhile, this only ends early, or at its timeout. */
void wait_for(int descriptor, int due_ms, double seconds)
{
    int ms = (int)(seconds * 1000) + 1;
    PyThreadState *thread = PyEval_SaveThread();
    if (due_ms != 0)
        poll(&(struct pollfd){descriptor, POLLIN, 0}, 1, due_ms > 0 && due_ms < ms ? due_ms : ms);
    PyEval_RestoreThread(thread);
}

int to_pointer(PyObject *address, void **pointer)
{
    return (*pointer = PyLong_AsVoidPtr(address)) != NULL;
}

void free_object(PyObject *object)
{
    PyTypeObject *type = Py_TYPE(object);
    (__extension__(freefunc) PyType_GetSlot(type, Py_tp_free))(object);
    Py_DECREF(type);
}

static PyObject *use_library(PyObject *Py_UNUSED(module), PyObject *handle)
{
    void *library = PyLong_AsVoidPtr(handle);
#define FIND(name)                                                                             \
    if ((lib.name = __extension__(__typeof__(lib.name)) dlsym(library, "krc_" #name)) == NULL) \
        return PyErr_Format(PyExc_ImportError, "libkrc lacks krc_" #name);
    LIBRARY_FUNCTIONS(FIND)
    return Py_NewRef(Py_None);
}

PyMODINIT_FUNC PyInit__lists(void)
{
    static PyMethodDef methods[] = {{"use_library", use_library, METH_O, NULL},
                                    {"monotonic", monotonic, METH_NOARGS, NULL},
                                    {"disguise_messages", disguise_messages, METH_O, NULL},
                                    {"arrow_stream", arrow_stream, METH_O, NULL},
                                    {"prepare_decoding", prepare_decoding, METH_O, NULL},
                                    {0}};
    static PyModuleDef definition = {PyModuleDef_HEAD_INIT, .m_name = "_lists", .m_size = -1,
                                     .m_methods = methods};
    if (pthread_atfork(NULL, NULL, count_fork) != 0)
        return PyErr_NoMemory();
    PyObject *module = PyModule_Create(&definition);
    if (module != NULL && (add_batch_type(module) < 0 || add_record_types(module) < 0 ||
                           add_reader_type(module) < 0 || add_message_type(module) < 0 ||
                           add_cursor_type(module) < 0 || add_owner_types(module) < 0 ||
                           add_decoder_type(module) < 0))
        Py_CLEAR(module);
    return module;
}
