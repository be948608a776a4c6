/*
 * Libraries that are loaded at run time.
 */
#include <pthread.h>

#include "base/library.h"
#include "tests/support/run.h"

static const char *(*version)(void);
static double (*root)(double);
static krc_error error;

static void *load_and_call(void *library)
{
    return krc_library_load(library, NULL) == KRC_OK && root(9) == 3 ? library : NULL;
}

START_TEST(threads_load_at_the_same_time)
{
    struct krc_library library = {.file = "libm.so.6", .names = "sqrt\0", .pointers = &root};
    pthread_t threads[8];
    for (int i = 0; i < 8; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, load_and_call, &library), 0);
    for (int i = 0; i < 8; i++) {
        void *result;
        pthread_join(threads[i], &result);
        ck_assert_ptr_nonnull(result);
    }
}
END_TEST

static void expect_missing(const char *file, const char *missing)
{
    struct krc_library library = {.file = file,
                                  .purpose = "X",
                                  .cure = "install X",
                                  .names = "no_function\0",
                                  .pointers = &version};
    for (int again = 0; again < 2; again++) {
        ck_assert_int_eq(krc_library_load(&library, &error), KRC_E_UNSUPPORTED);
        ck_assert_ptr_nonnull(strstr(error.message, "cannot load X ("));
        ck_assert_ptr_nonnull(strstr(error.message, missing));
        ck_assert_ptr_nonnull(strstr(error.message, "); install X"));
    }
}

START_TEST(the_error_names_what_is_missing)
{
    expect_missing("libnone.so.1", "libnone.so.1");
    expect_missing("libm.so.6", "no_function");
}
END_TEST

START_TEST(linked_functions_need_no_file)
{
    void (*const linked[])(void) = {(void (*)(void))krc_version};
    struct krc_library library = {
        .file = "libnone.so.1", .names = "krc_version\0", .pointers = &version, .linked = linked};
    ck_assert_int_eq(krc_library_load(&library, &error), KRC_OK);
    ck_assert(version == krc_version);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {threads_load_at_the_same_time, the_error_names_what_is_missing,
                                  linked_functions_need_no_file};
    return run_tests("library", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
