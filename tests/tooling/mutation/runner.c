/*
 * Takes the place of libcheck's runner in a test program, so that a test costs one fork.
 *
 * It prints the tests' names in one line.  Then it reads lines "TEST CPU_MS FILE NUMBER", runs
 * the test with that mutant, and answers "passed CPU_MS" or "failed CPU_MS".  With the number -1
 * there is no mutant, and "reached FILE NUMBER" comes first for each one that the test reaches.
 */
#include <check.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/tooling/mutation/mutant.h"

enum { TESTS_MAX = 1024, LOOK_MS = 50, LOOKS_AT_DEADLOCK = 40 };

/* Each round of a loop test is a test of its own. */
static struct test {
    const TTest *body;
    int round;
} tests[TESTS_MAX];
static size_t test_count;
static SFun set_up, tear_down;
static char chosen_file[256];
static int chosen = -1;

__typeof__(_tcase_add_test) __wrap__tcase_add_test;
__typeof__(tcase_add_checked_fixture) __wrap_tcase_add_checked_fixture;
__typeof__(_ck_assert_failed) __wrap__ck_assert_failed;
__typeof__(srunner_run_all) __wrap_srunner_run_all;
size_t __sanitizer_get_current_allocated_bytes(void);
void __lsan_do_leak_check(void);

bool mutant_is_chosen(const char *file, int number, _Atomic char *known)
{
    if (*known == 0) {
        *known = number == chosen && strcmp(file, chosen_file) == 0 ? 'y' : 'n';
        if (chosen < 0)
            printf("reached %s %d\n", file, number);
    }
    return *known == 'y';
}

void __wrap__tcase_add_test(TCase *tc, const TTest *test, int signo, int status, int from, int to)
{
    (void)tc;
    if ((size_t)(to - from) > TESTS_MAX - test_count || signo != 0 || status != 0)
        abort(); /* not a test of tests/support/run.h */
    for (int round = from; round < to; round++)
        tests[test_count++] = (struct test){test, round};
}

void __wrap_tcase_add_checked_fixture(TCase *tc, SFun setup, SFun teardown)
{
    (void)tc;
    set_up = setup;
    tear_down = teardown;
}

void __wrap__ck_assert_failed(const char *file, int line, const char *what, const char *format, ...)
{
    (void)format;
    fprintf(stderr, "%s:%d: %s\n", file, line, what);
    _exit(EXIT_FAILURE);
}

static void run(const struct test *test, long cpu_ms)
{
    struct itimerval limit = {.it_value = {cpu_ms / 1000, cpu_ms % 1000 * 1000}};
    size_t allocated = __sanitizer_get_current_allocated_bytes();
    if (chosen >= 0)
        close(STDERR_FILENO);
    setitimer(ITIMER_PROF, &limit, NULL);
    if (set_up != NULL)
        set_up();
    test->body->fn(test->round);
    if (tear_down != NULL)
        tear_down();
    if (__sanitizer_get_current_allocated_bytes() != allocated)
        __lsan_do_leak_check(); /* takes longer than most tests */
    _exit(EXIT_SUCCESS);
}

static bool thread_sleeps(const char *path)
{
    char state;
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return false;
    bool sleeps = fscanf(file, "%*d %*s %c", &state) == 1 && state == 'S';
    fclose(file);
    return sleeps;
}

/* A thread that waits for a processor or a disk does not sleep. */
static bool all_threads_sleep(pid_t pid)
{
    char pattern[64];
    glob_t found = {0};
    snprintf(pattern, sizeof pattern, "/proc/%d/task/*/stat", pid);
    bool sleep = glob(pattern, 0, NULL, &found) == 0;
    for (size_t i = 0; sleep && i < found.gl_pathc; i++)
        sleep = thread_sleeps(found.gl_pathv[i]);
    globfree(&found);
    return sleep;
}

/* `alive` is closed when the process ends. */
static void kill_at_deadlock(pid_t pid, int alive)
{
    for (int looks = 0; poll(&(struct pollfd){.fd = alive}, 1, LOOK_MS) == 0;) {
        looks = all_threads_sleep(pid) ? looks + 1 : 0;
        if (looks == LOOKS_AT_DEADLOCK)
            kill(pid, SIGKILL);
    }
}

static void answer(const struct test *test, long cpu_ms)
{
    int alive[2], status;
    struct rusage used;
    struct timeval cpu;
    pid_t pid = pipe(alive) == 0 ? fork() : -1;
    if (pid < 0)
        abort();
    if (pid == 0)
        run(test, cpu_ms);
    close(alive[1]);
    kill_at_deadlock(pid, alive[0]);
    close(alive[0]);
    if (wait4(pid, &status, 0, &used) != pid)
        abort();
    timeradd(&used.ru_utime, &used.ru_stime, &cpu);
    printf("%s %ld\n", status == 0 ? "passed" : "failed", cpu.tv_sec * 1000 + cpu.tv_usec / 1000);
}

void __wrap_srunner_run_all(SRunner *runner, enum print_output mode)
{
    size_t test;
    long cpu_ms;
    (void)runner, (void)mode;
    setlinebuf(stdout);
    for (size_t i = 0; i < test_count; i++)
        printf("%s:%d ", tests[i].body->name, tests[i].round);
    printf("\n");
    while (scanf("%zu %ld %255s %d", &test, &cpu_ms, chosen_file, &chosen) == 4)
        answer(&tests[test], cpu_ms);
    _exit(EXIT_SUCCESS);
}
