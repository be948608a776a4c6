/*
 * Allocations.  SQLite's come through its own hooks; the others are sorted by the calling library.
 */
#include <link.h>
#include <sqlite3.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "shim.h"

static const struct {
    const char *name;
    enum kind kind;
} libraries[] = {
    {"/libsqlite3.", OTHER}, {"/libz.", CODEC},  {"/libzstd.", CODEC},  {"/liblz4.", CODEC},
    {"/libisal.", CODEC},    {"/libuv.", LIBUV}, {"/libssl.", OPENSSL}, {"/libcrypto.", OPENSSL},
};

static enum kind kind_of_library(const char *path)
{
    for (size_t i = 0; i < sizeof libraries / sizeof *libraries; i++)
        if (strstr(path, libraries[i].name) != NULL)
            return libraries[i].kind;
    return MALLOC;
}

/* Returns the kind if the library has the address; 0 continues the search. */
static int search(struct dl_phdr_info *library, size_t size, void *address)
{
    uintptr_t at = (uintptr_t)address - library->dlpi_addr;
    (void)size;
    for (int i = 0; i < library->dlpi_phnum; i++)
        if (at - library->dlpi_phdr[i].p_vaddr < library->dlpi_phdr[i].p_memsz)
            return (int)kind_of_library(library->dlpi_name);
    return 0;
}

static bool allows(void *caller)
{
    static _Thread_local void *last_caller;
    static _Thread_local enum kind kind;
    if (!shim_watches(MALLOC, OPENSSL))
        return true;
    if (caller != last_caller)
        kind = (enum kind)dl_iterate_phdr(search, caller);
    last_caller = caller;
    return shim_allows(kind, NULL);
}

void *malloc(size_t size)
{
    return allows(__builtin_return_address(0)) ? REAL(malloc)(size) : NULL;
}

void *calloc(size_t count, size_t size)
{
    return allows(__builtin_return_address(0)) ? REAL(calloc)(count, size) : NULL;
}

void *realloc(void *old, size_t size)
{
    return allows(__builtin_return_address(0)) ? REAL(realloc)(old, size) : NULL;
}

/* ---- SQLite --------------------------------------------------------------------------------- */

static sqlite3_mem_methods sqlite;

static void *sqlite_malloc(int size)
{
    return shim_allows(SQLITE, NULL) ? sqlite.xMalloc(size) : NULL;
}

static void *sqlite_realloc(void *old, int size)
{
    return shim_allows(SQLITE, NULL) ? sqlite.xRealloc(old, size) : NULL;
}

/* Without lookaside memory, small allocations reach the hooks, too. */
__attribute__((constructor(101))) static void hook_sqlite(void)
{
    sqlite3_config(SQLITE_CONFIG_GETMALLOC, &sqlite);
    sqlite3_mem_methods hooks = sqlite;
    hooks.xMalloc = sqlite_malloc;
    hooks.xRealloc = sqlite_realloc;
    if (sqlite3_config(SQLITE_CONFIG_MALLOC, &hooks) != SQLITE_OK ||
        sqlite3_config(SQLITE_CONFIG_LOOKASIDE, 0, 0) != SQLITE_OK)
        abort();
    sqlite3_test_control(SQLITE_TESTCTRL_PRNG_SEED, 1, NULL); /* equal runs write equal bytes */
}
