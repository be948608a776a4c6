/*
 *     simulate FIRST COUNT    runs these seeds; shrinks the first that fails, and prints its trace
 *     simulate SEED           prints the trace of one seed
 *
 * Each run is a child process, so it starts from the same memory, and may crash.
 */
#include <err.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/simulation/simulation.h"

enum { MOST_CPU_SECONDS = 20 };

/* Crashed readers leave their memory behind. */
KRC_API int __lsan_is_turned_off(void);
int __lsan_is_turned_off(void)
{
    return true;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status, (void)type;
    return place->level > 0 ? remove(path) : 0;
}

static void empty_folder(void)
{
    nftw(".", remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

static _Noreturn void be_child(const struct plan *plan, bool is_traced)
{
    setrlimit(RLIMIT_CPU, &(struct rlimit){MOST_CPU_SECONDS, MOST_CPU_SECONDS});
    if (!is_traced && freopen("/dev/null", "w", stderr) == NULL)
        exit(2);
    run.plan = plan;
    run.is_traced = is_traced;
    plan_run();
    exit(0);
}

static struct outcome try_plan(const struct plan *plan, bool is_traced)
{
    int status;
    *run.outcome = (struct outcome){0};
    pid_t child = fork();
    if (child == 0)
        be_child(plan, is_traced);
    if (child < 0 || waitpid(child, &status, 0) < 0)
        err(2, "cannot run a child process");
    empty_folder();
    if (status != 0 && run.outcome->violation[0] == '\0')
        snprintf(run.outcome->violation, sizeof run.outcome->violation, "a crash: wait status %d",
                 status);
    return *run.outcome;
}

/* Removes these actions if the same law is broken without them. */
static bool try_without(struct plan *plan, int first, int count, const char *violation)
{
    struct plan less = *plan;
    less.count -= count;
    memcpy(&less.actions[first], &plan->actions[first + count],
           (size_t)(less.count - first) * sizeof *less.actions);
    struct outcome outcome = try_plan(&less, false);
    if (strncmp(outcome.violation, violation, strcspn(violation, ":") + 1) != 0)
        return false;
    *plan = less;
    return true;
}

static void shrink(struct plan *plan, const char *violation)
{
    for (int before = ACTIONS + 1; plan->count < before;) {
        before = plan->count;
        for (int count = plan->count; count > 0; count /= 2)
            for (int first = plan->count - count; first >= 0; first -= count)
                try_without(plan, first, count, violation);
    }
}

static bool show(const struct plan *plan)
{
    static const char *const readers[] = {"replay", "consumer", "joined replay", "joined consumer",
                                          "restore"};
    printf("seed %" PRIu64 ": %d x %s, %d partitions, %d actions\n", plan->seed, plan->processes,
           readers[plan->reader], plan->partitions, plan->count);
    struct outcome outcome = try_plan(plan, true);
    printf("seed %" PRIu64 ": %s\n", plan->seed,
           outcome.violation[0] != '\0' ? outcome.violation : "passed");
    return outcome.violation[0] == '\0';
}

static void add(struct outcome *sum, const struct outcome *one)
{
    sum->steps += one->steps;
    sum->ms += one->ms;
    sum->crashes += one->crashes;
    sum->delivered += one->delivered;
    sum->restored += one->restored;
    sum->lost += one->lost;
    sum->objects += one->objects;
    sum->damaged_uploads += one->damaged_uploads;
    sum->histories += one->histories;
    sum->fourth_histories += one->fourth_histories;
    sum->extra_fetches += one->extra_fetches;
    sum->jobs += one->jobs;
    sum->passed_losses += one->passed_losses;
    sum->stuck_ends += one->stuck_ends;
    sum->misjudged += one->misjudged;
    sum->missing_lost += one->missing_lost;
    sum->missing_warned += one->missing_warned;
}

/* Faults that have no effect prove nothing. */
static bool has_effects(const struct outcome *sum, uint64_t seeds)
{
    if (seeds < 200 || (sum->crashes > 0 && sum->fourth_histories > 0 && sum->delivered > 0 &&
                        sum->misjudged > 0 && sum->lost > 0 && sum->objects > 0 &&
                        sum->damaged_uploads > 0 && sum->restored > 0 && sum->extra_fetches > 0 &&
                        sum->jobs > 0 && sum->stuck_ends > 0 && sum->passed_losses > 0 &&
                        sum->missing_lost > 0 && (seeds < 1000 || sum->missing_warned > 0)))
        return true;
    puts("some kind of fault had no effect: a count is 0");
    return false;
}

static bool try_seeds(uint64_t first, uint64_t count)
{
    struct outcome sum = {0};
    struct plan plan;
    uint64_t failed = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        plan_make(&plan, seed);
        struct outcome outcome = try_plan(&plan, false);
        add(&sum, &outcome);
        if (outcome.violation[0] == '\0')
            continue;
        printf("seed %" PRIu64 ": %s\n", seed, outcome.violation);
        if (failed++ == 0) {
            shrink(&plan, outcome.violation);
            show(&plan);
        }
    }
    printf(
        "%" PRIu64 " seeds, %" PRIu64 " failed: %" PRId64 " steps in %" PRId64
        " virtual minutes, %" PRId64 " crashes, %" PRId64 " new histories (%" PRId64
        " after three divergences); %" PRId64 " records delivered, %" PRId64 " misjudged, %" PRId64
        " offsets lost; %" PRId64 " complete restores; %" PRId64 " fetches on extra connections\n",
        count, failed, sum.steps, sum.ms / 60000, sum.crashes, sum.histories, sum.fourth_histories,
        sum.delivered, sum.misjudged, sum.lost, sum.restored, sum.extra_fetches);
    printf("of the offsets in lost segments, %" PRId64 " were reported as lost, and %" PRId64
           " with a warning\n",
           sum.missing_lost, sum.missing_warned);
    printf("%" PRId64 " short jobs have succeeded, and %" PRId64
           " have failed for a loss; runs have reported %" PRId64 " stuck transactions\n",
           sum.jobs, sum.passed_losses, sum.stuck_ends);
    return failed == 0 && count > 0 && has_effects(&sum, count);
}

static uint64_t number(const char *text)
{
    if (text[0] == '\0' || text[strspn(text, "0123456789")] != '\0')
        errx(2, "\"%s\" is not a number", text);
    return strtoull(text, NULL, 10);
}

int main(int argc, char **argv)
{
    char folder[] = "krc-simulation-XXXXXX";
    const char *temp = getenv("TMPDIR");
    struct plan plan;
    if (argc != 2 && argc != 3)
        errx(2, "usage: simulate FIRST COUNT, or simulate SEED");
    uint64_t first = number(argv[1]), count = number(argv[argc - 1]);
    run.outcome =
        mmap(NULL, sizeof *run.outcome, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (run.outcome == MAP_FAILED || chdir(temp != NULL ? temp : "/tmp") != 0 ||
        mkdtemp(folder) == NULL || chdir(folder) != 0)
        err(2, "cannot create a temporary folder");
    setvbuf(stdout, NULL, _IOLBF, 0);
    disk_open();
    plan_make(&plan, first);
    bool has_passed = argc == 2 ? show(&plan) : try_seeds(first, count);
    if (chdir("..") != 0 || rmdir(folder) != 0)
        err(2, "cannot remove %s", folder);
    return !has_passed;
}
