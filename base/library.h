/*
 * Loads a shared library when it is first needed, so that other processes do not pay for it.
 */
#ifndef KRC_BASE_LIBRARY_H
#define KRC_BASE_LIBRARY_H

#include <stdatomic.h>

#include "base/error.h"

/* The advice that an error message gives if krc was built without a library. */
#ifdef KRC_STATIC
#define KRC_BUILD_WITH(package) "use the ordinary build instead of the static one"
#else
#define KRC_BUILD_WITH(package) "install " package " and build krc again"
#endif

struct krc_library {
    const char *file;
    /* What the library is needed for, and how to get it.  Error messages quote both texts. */
    const char *purpose, *cure;
    const char *how_to_link; /* the cure for a program that cannot load it; NULL: there is none */
    bool uses_openssl;       /* it is OpenSSL, or may depend on it */
    const char *names;       /* the functions' names, each with a NUL; then an empty name */
    /* A struct that begins with one function pointer for each of `names`, in the same order. */
    void *pointers;
    void (*const *linked)(void); /* the functions, if the program is linked with them; else NULL */
    atomic_bool is_loaded;
};

/* Sets the pointers of all functions.  Any thread may call it, as often as it likes; the library is
 * never unloaded.  KRC_E_UNSUPPORTED: the library or a function is missing, or this program cannot
 * load it. */
int krc_library_load(struct krc_library *library, krc_error *error) KRC_MUST_USE;

#endif
