/*
 * Loads shared libraries with dlopen.
 */
#include "base/library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

/* Opens the library for the first symbol that is not linked. */
static bool resolve(const struct krc_symbol *symbol, const char *file, void **handle)
{
    if (symbol->linked != NULL) {
        memcpy(symbol->pointer, &symbol->linked, sizeof symbol->linked);
        return true;
    }
    if (*handle == NULL)
        *handle = dlopen(file, RTLD_NOW | RTLD_LOCAL);
    void *address = *handle != NULL ? dlsym(*handle, symbol->name) : NULL;
    memcpy(symbol->pointer, &address, sizeof address); /* in POSIX, all pointers have one size */
    return address != NULL;
}

static int resolve_all(struct krc_library *library, krc_error *error)
{
    void *handle = NULL;
    for (const struct krc_symbol *symbol = library->symbols; symbol->name != NULL; symbol++)
        if (!resolve(symbol, library->file, &handle))
            return krc_fail(error, KRC_E_UNSUPPORTED, "cannot load %s (%s); %s", library->purpose,
                            dlerror(), library->cure);
    atomic_store(&library->is_loaded, true);
    return KRC_OK;
}

int krc_library_load(struct krc_library *library, krc_error *error)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    if (atomic_load(&library->is_loaded))
        return KRC_OK;
    pthread_mutex_lock(&lock);
    int rc = atomic_load(&library->is_loaded) ? KRC_OK : resolve_all(library, error);
    pthread_mutex_unlock(&lock);
    return rc;
}
