/*
 * Loads a shared library when it is first needed, so that other processes do not pay for it.
 */
#ifndef KRC_BASE_LIBRARY_H
#define KRC_BASE_LIBRARY_H

#include <stdatomic.h>

#include "base/error.h"

struct krc_symbol {
    const char *name;
    void *pointer;        /* the address of the function pointer that is set */
    void (*linked)(void); /* the function, if the program is linked with it; else NULL */
};

struct krc_library {
    const char *file;
    const char *purpose, *cure;       /* for the error message */
    const struct krc_symbol *symbols; /* ends with one that has no name */
    atomic_bool is_loaded;
};

/* Sets the pointers of all symbols.  Any thread may call it, as often as it likes; the library is
 * never unloaded.  KRC_E_UNSUPPORTED: the library or a symbol is missing. */
int krc_library_load(struct krc_library *library, krc_error *error) KRC_MUST_USE;

#endif
