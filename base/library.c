/*
 * Loads shared libraries with dlopen.
 */
#include "base/library.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

/* Returns the file from which a new library would get a function, or NULL if no file has it. */
static const char *provider_of(const char *function)
{
    Dl_info info;
    void *address = dlsym(RTLD_DEFAULT, function);
    (void)dlerror(); /* the application must not find a failure of krc's there */
    return address != NULL && dladdr(address, &info) != 0 ? info.dli_fname : NULL;
}

static int fail_missing(const struct krc_library *library, krc_error *error)
{
    char why[sizeof error->message];
    const char *text = dlerror();
    snprintf(why, sizeof why, "%s", text != NULL ? text : "unknown reason");
    if (provider_of("malloc") != NULL)
        return krc_fail(error, KRC_E_UNSUPPORTED, "cannot load %s (%s); %s", library->purpose, why,
                        library->cure);
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot load %s: the program is linked statically; %s", library->purpose,
                    library->how_to_link != NULL ? library->how_to_link : "link it dynamically");
}

#ifdef __linux__

static bool is_replaced(const char *function, const char *usual_file)
{
    const char *file = provider_of(function);
    return file != NULL && strstr(file, usual_file) == NULL;
}

/*
 * Returns further flags for dlopen.  If the program exports a static copy of OpenSSL, as -rdynamic
 * does, a new library would take some functions from each copy, and crash.  glibc can make the
 * library prefer its own dependencies, but the library then also bypasses a replaced malloc.  Only
 * OpenSSL itself is safe then, because it frees nothing that others have allocated.  The sanitizers
 * refuse the flag.
 */
static int keep_copies_apart(const struct krc_library *library, krc_error *error)
{
    if (!library->uses_openssl ||
        (!is_replaced("ERR_clear_error", "libcrypto") && !is_replaced("SSL_new", "libssl")))
        return 0;
    bool is_openssl = library->how_to_link != NULL;
#ifdef RTLD_DEEPBIND
    if (is_openssl ? provider_of("__sanitizer_set_report_path") == NULL
                   : !is_replaced("malloc_usable_size", "libc.so"))
        return RTLD_DEEPBIND;
#endif
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "cannot load %s: the program exports its own copy of OpenSSL; link it with "
                    "-Wl,--exclude-libs,ALL%s%s",
                    library->purpose, is_openssl ? ", or " : "",
                    is_openssl ? library->how_to_link : "");
}

#endif

static int open_library(const struct krc_library *library, void **handle, krc_error *error)
{
    int flags = 0;
#ifdef __linux__
    KRC_TRY(flags = keep_copies_apart(library, error));
#endif
    *handle = dlopen(library->file, RTLD_NOW | RTLD_LOCAL | flags);
    return *handle != NULL ? KRC_OK : fail_missing(library, error);
}

static int resolve_all(struct krc_library *library, krc_error *error)
{
    void *handle = NULL;
    if (library->linked == NULL)
        KRC_TRY(open_library(library, &handle, error));
    size_t i = 0;
    for (const char *name = library->names; *name != '\0'; name += strlen(name) + 1, i++) {
        void *address = handle != NULL ? dlsym(handle, name) : NULL;
        if (library->linked != NULL) /* in POSIX, all pointers have one size */
            memcpy(&address, &library->linked[i], sizeof address);
        if (address == NULL)
            return fail_missing(library, error);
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
