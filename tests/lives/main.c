/*
 *     lives FIRST COUNT    runs these seeds; shrinks the first that fails, and prints its trace
 *     lives SEED           prints the trace of one seed
 *
 * Names of steps or changes may follow, which then come more often.
 *
 * Each life is a child process, so it starts from the same memory, and may crash.
 */
#include <ctype.h>
#include <err.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/lives/files.h"

enum { CPU_SECONDS_MAX = 60, SEEDS_FOR_ALL_EFFECTS = 40 };

static char directory[PATH_BYTES];
static uint64_t known_names;

/* Killed commands leave their memory behind. */
KRC_API int __lsan_is_turned_off(void);
int __lsan_is_turned_off(void)
{
    return true;
}

static struct plan make_plan(uint64_t seed)
{
    struct plan plan = {.seed = life.random = seed};
    plan.has_bucket = one_in(3);
    plan.begins_as_replay = one_in(4);
    plan.is_compressed = !one_in(4);
    plan.is_old = !one_in(3);
    plan.is_large = one_in(3);
    plan.has_standby = one_in(2);
    plan.restores_as_it_was = one_in(3);
    for (int step = 0; step < STEPS; step++)
        for (int changes = any(CHANGES_PER_STEP_MAX + 1); changes >= 0; changes--)
            plan.actions[plan.count++] = (struct action){changes == 0, (uint64_t)any(INT32_MAX)};
    return plan;
}

static _Noreturn void be_child(const struct plan *plan, bool is_traced)
{
    setrlimit(RLIMIT_CPU, &(struct rlimit){CPU_SECONDS_MAX, CPU_SECONDS_MAX});
    if (mkdir("life", 0700) != 0 || chdir("life") != 0)
        err(2, "cannot create a directory in %s", directory);
    clearenv();
    setenv("TMPDIR", ".", 1);
    life.plan = plan;
    life.is_traced = is_traced;
    live();
    exit(0);
}

static struct outcome try_plan(const struct plan *plan, bool is_traced)
{
    int status;
    *life.outcome = (struct outcome){0};
    pid_t child = fork();
    if (child == 0)
        be_child(plan, is_traced);
    if (child < 0 || waitpid(child, &status, 0) < 0)
        err(2, "cannot run a child process");
    remove_tree("life");
    known_names |= life.outcome->known_names;
    if (status != 0 && life.outcome->violation[0] == '\0')
        snprintf(life.outcome->violation, sizeof life.outcome->violation, "a crash: wait status %d",
                 status);
    return *life.outcome;
}

/* Removes these actions if the same rule is broken without them. */
static void try_without(struct plan *plan, int first, int count, const char *violation)
{
    struct plan less = *plan;
    less.count -= count;
    memcpy(&less.actions[first], &plan->actions[first + count],
           (size_t)(less.count - first) * sizeof *less.actions);
    struct outcome outcome = try_plan(&less, false);
    if (strncmp(outcome.violation, violation, strcspn(violation, ":") + 1) == 0)
        *plan = less;
}

static void shrink(struct plan *plan, const char *violation)
{
    for (int count = plan->count / 2; count > 0; count /= 2)
        for (int first = plan->count - count; first >= 0; first -= count)
            try_without(plan, first, count, violation);
}

static bool show(const struct plan *plan)
{
    printf("seed %" PRIu64 ": %d actions, in a %s%s, %s\n", plan->seed, plan->count,
           plan->is_large ? "large " : "", plan->has_bucket ? "bucket" : "directory",
           plan->is_compressed && !plan->begins_as_replay ? "compressed" : "uncompressed");
    struct outcome outcome = try_plan(plan, true);
    printf("seed %" PRIu64 ": %s\n", plan->seed, *outcome.violation ? outcome.violation : "passed");
    return *outcome.violation == '\0';
}

/* Steps that have no effect prove nothing. */
static bool report_tallies(const int64_t sums[TALLIES], uint64_t seeds)
{
    static const char *const names[TALLIES] = {"commands",          "kills",
                                               "right restores",    "losses",
                                               "repairs",           "moves",
                                               "expired points",    "overdue topics",
                                               "standby updates",   "followed partitions",
                                               "followed settings", "followed copies",
                                               "followed rewinds",  "stuck topics",
                                               "comparisons"};
    bool has_all = true;
    for (int i = 0; i < TALLIES; i++) {
        printf("%" PRId64 " %s%s", sums[i], names[i], i + 1 < TALLIES ? ", " : "\n");
        has_all &= sums[i] > 0;
    }
    return has_all || seeds < SEEDS_FOR_ALL_EFFECTS;
}

static bool try_seeds(uint64_t first, uint64_t count)
{
    int64_t sums[TALLIES] = {0};
    uint64_t failed = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        struct plan plan = make_plan(seed);
        struct outcome outcome = try_plan(&plan, false);
        if (seed == first && try_plan(&plan, false).digest != outcome.digest)
            stpcpy(outcome.violation, "a second life of the seed differs");
        for (int i = 0; i < TALLIES; i++)
            sums[i] += outcome.tallies[i];
        if (*outcome.violation == '\0')
            continue;
        printf("seed %" PRIu64 ": %s\n", seed, outcome.violation);
        if (failed++ == 0) {
            shrink(&plan, outcome.violation);
            show(&plan);
        }
    }
    printf("%" PRIu64 " lives, %" PRIu64 " failed: ", count, failed);
    return report_tallies(sums, count) && failed == 0 && count > 0;
}

static uint64_t number(const char *text)
{
    if (text[0] == '\0' || text[strspn(text, "0123456789")] != '\0')
        errx(2, "\"%s\" is not a number", text);
    return strtoull(text, NULL, 10);
}

/* A life has one real thread, and opens hundreds of small databases. */
static void tune_sqlite(void)
{
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    sqlite3_config(SQLITE_CONFIG_SINGLETHREAD);
    sqlite3_config(SQLITE_CONFIG_PAGECACHE, NULL, 0, 0);
}

int main(int argc, char **argv)
{
    const char *temporary = getenv("TMPDIR");
    int numbers = argc > 2 && isdigit((unsigned char)*argv[2]) ? 2 : 1;
    if (argc < 2 || argc > 64)
        errx(2, "usage: lives FIRST COUNT [NAME...], or lives SEED [NAME...]");
    uint64_t first = number(argv[1]), count = number(argv[numbers]);
    life.frequent = argv + 1 + numbers;
    snprintf(directory, sizeof directory, "%s/krc-lives-XXXXXX",
             temporary != NULL ? temporary : "/tmp");
    life.outcome =
        mmap(NULL, sizeof *life.outcome, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (life.outcome == MAP_FAILED || mkdtemp(directory) == NULL || chdir(directory) != 0)
        err(2, "cannot create a temporary directory");
    setvbuf(stdout, NULL, _IOLBF, 0);
    tune_sqlite();
    krc_use_archives();
    struct plan plan = make_plan(first);
    bool has_passed = numbers == 1 ? show(&plan) : try_seeds(first, count);
    rmdir(directory);
    for (int i = 0; life.frequent[i] != NULL; i++)
        if ((known_names >> i & 1) == 0)
            errx(2, "no life could choose \"%s\": see CHOICE in steps.c and cluster.c",
                 life.frequent[i]);
    return !has_passed;
}
