/*
 * Loads shared libraries with dlopen.
 */
#include "base/library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <string.h>

static int resolve_all(struct krc_library *library, krc_error *error)
{
    void *handle = library->linked == NULL ? dlopen(library->file, RTLD_NOW | RTLD_LOCAL) : NULL;
    size_t i = 0;
    for (const char *name = library->names; *name != '\0'; name += strlen(name) + 1, i++) {
        void *address = handle != NULL ? dlsym(handle, name) : NULL;
        if (library->linked != NULL) /* in POSIX, all pointers have one size */
            memcpy(&address, &library->linked[i], sizeof address);
        if (address == NULL)
            return krc_fail(error, KRC_E_UNSUPPORTED, "cannot load %s (%s); %s", library->purpose,
                            dlerror(), library->cure);
        memcpy((char *)library->pointers + i * sizeof address, &address, sizeof address);
    }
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
