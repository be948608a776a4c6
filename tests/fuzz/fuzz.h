/*
 * What fuzz targets share: assertions, reading the input, and a folder for files.
 */
#ifndef KRC_TESTS_FUZZ_H
#define KRC_TESTS_FUZZ_H

#include "base/bytes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define COUNT(array) (sizeof(array) / sizeof *(array))

/* Replaces a function that is listed in fuzz.mk; the original is __real_NAME. */
#define WRAP(type, name, ...)        \
    type __real_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__)

#define must(rule) ((rule) ? (void)0 : fuzz_broken(__FILE__, __LINE__, #rule))
_Noreturn void fuzz_broken(const char *file, int line, const char *rule);

/* Returns rc >= 0.  An error must have its code, and a message without control characters. */
bool fuzz_succeeded(int rc, const krc_error *error);

struct krc_bytes fuzz_text(const char *text);

/* ---- The input; after its end, bytes are empty and numbers are 0 ----------------------------- */

struct krc_bytes fuzz_take(struct krc_cursor *in, size_t len);
struct krc_bytes fuzz_until(struct krc_cursor *in, char separator); /* which is dropped */
uint64_t fuzz_number(struct krc_cursor *in, size_t bytes);          /* big-endian */

/* In place of a signed number of this size: a small one, one near it or near a limit, or any. */
int64_t fuzz_other_number(struct krc_cursor *in, int64_t number, size_t bytes);

/* ---- One temporary folder for all inputs ----------------------------------------------------- */

const char *fuzz_path(const char *name); /* valid until the next call of one of these */
void fuzz_write(const char *name, struct krc_bytes content); /* data NULL: removes the file */
void fuzz_mkdir(const char *name);

#endif
