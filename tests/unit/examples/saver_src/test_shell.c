/*
 * A real shell reads a quoted name, of the saver or of the library, as that name.
 */
#define SAVER_SQLITE
#include "examples/saver_src/support.c" /* NOLINT(bugprone-suspicious-include) */

#include "base/shell.h"
#include "tests/support/run.h"

static void expect_words(const char *quoted, const char *name)
{
    char command[600], expected[100], printed[100] = "";
    snprintf(command, sizeof command, "printf '[%%s]' %s", quoted);
    snprintf(expected, sizeof expected, *name == '-' ? "[-g%s]" : "[-g][%s]", name);
    FILE *shell = popen(command, "r");
    ck_assert_uint_gt(fread(printed, 1, sizeof printed - 1, shell), 0);
    ck_assert_int_eq(pclose(shell), 0);
    ck_assert_str_eq(printed, expected);
}

START_TEST(a_name_is_one_word)
{
    static const char letters[] = "-a '\"$\\*;#~%";
    unsigned seed = 1;
    for (int i = 0; i < 50; i++) {
        char name[6] = "";
        for (size_t at = 0; at < sizeof name - 1; at++)
            name[at] = letters[(size_t)rand_r(&seed) % strlen(letters)];
        expect_words(shell_argument("-g", name).text, name);
        expect_words(KRC_SHELL("-g", name), name);
    }
}
END_TEST

START_TEST(a_name_is_exact_or_left_out)
{
    char quotes[200] = "";
    memset(quotes, '\'', sizeof quotes - 1);
    expect_words(KRC_SHELL("-g", "a\nb"), "a\nb");
    ck_assert_int_eq(strcmp(KRC_SHELL("-g", quotes), "-g <...>"), 0);
    ck_assert_int_eq(strcmp(shell_argument("-g", "a\nb").text, "-g <...>"), 0);
    ck_assert_int_eq(strcmp(shell_argument("-g", quotes).text, "-g <...>"), 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_name_is_one_word, a_name_is_exact_or_left_out};
    return run_tests("shell", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
