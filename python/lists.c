/*
 * The module.
 */
#include "python/extension.h"

#include <dlfcn.h>

struct library lib;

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
                                    {"arrow_stream", arrow_stream, METH_O, NULL},
                                    {0}};
    static PyModuleDef definition = {PyModuleDef_HEAD_INIT, .m_name = "_lists", .m_size = -1,
                                     .m_methods = methods};
    PyObject *module = PyModule_Create(&definition);
    if (module != NULL &&
        (add_batch_type(module) < 0 || add_record_types(module) < 0 || add_reader_type(module) < 0))
        Py_CLEAR(module);
    return module;
}
