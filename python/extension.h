/*
 * The extension module has what is too slow in Python, and what other libraries call from C.  All calls
 * of libkrc go through ctypes.
 */
#ifndef KRC_PYTHON_EXTENSION_H
#define KRC_PYTHON_EXTENSION_H

#define PY_SSIZE_T_CLEAN
#define Py_LIMITED_API 0x030A0000
#include <Python.h>

/* record.c: adds the class Record; records(batch) iterates over a batch. */
int add_record_types(PyObject *module);
PyObject *records(PyObject *module, PyObject *batch);

/* stream.c: arrow_stream(source) is a capsule of an ArrowArrayStream. */
PyObject *arrow_stream(PyObject *module, PyObject *source);

#endif
