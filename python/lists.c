/*
 * The module, and lists of the keys or values of a batch.
 */
#include "python/extension.h"

static PyObject *copy_of(const char *data, Py_ssize_t len, const char *span)
{
    int64_t ends[2];
    memcpy(ends, span, sizeof ends);
    if (ends[0] < 0)
        return Py_NewRef(Py_None);
    if (ends[0] > ends[1] || ends[1] > len)
        return PyErr_Format(PyExc_ValueError, "a span is outside the data");
    return PyBytes_FromStringAndSize(data + ends[0], (Py_ssize_t)(ends[1] - ends[0]));
}

static PyObject *copies(PyObject *Py_UNUSED(module), PyObject *arguments)
{
    const char *data, *rows;
    Py_ssize_t len, rows_len;
    unsigned char field, width;
    if (!PyArg_ParseTuple(arguments, "y#y#bb", &data, &len, &rows, &rows_len, &field, &width))
        return NULL;
    if (field + 2 > width)
        return PyErr_Format(PyExc_ValueError, "the field is outside the row");
    Py_ssize_t count = rows_len / 8 / width;
    PyObject *list = PyList_New(count);
    for (Py_ssize_t i = 0; list != NULL && i < count; i++) {
        PyObject *item = copy_of(data, len, rows + 8 * (i * width + field));
        if (item == NULL || PyList_SetItem(list, i, item) < 0)
            Py_CLEAR(list);
    }
    return list;
}

PyMODINIT_FUNC PyInit__lists(void)
{
    static PyMethodDef methods[] = {{"copies", copies, METH_VARARGS, NULL},
                                    {"records", records, METH_O, NULL},
                                    {"arrow_stream", arrow_stream, METH_O, NULL},
                                    {0}};
    static PyModuleDef definition = {PyModuleDef_HEAD_INIT, .m_name = "_lists", .m_size = -1,
                                     .m_methods = methods};
    PyObject *module = PyModule_Create(&definition);
    if (module != NULL && add_record_types(module) < 0)
        Py_CLEAR(module);
    return module;
}
