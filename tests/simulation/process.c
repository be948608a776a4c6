/*
 * Each reader is a coroutine, which runs until it waits.  A crash abandons it where it is, with its
 * memory and open files; the next life begins on a new stack.
 */
#include <stdlib.h>
#include <ucontext.h>

#include "kafka/cluster/cluster.h"
#include "tests/simulation/simulation.h"

enum { STACK_BYTES = 256 << 10, MOST_STEPS_WITHOUT_TIME = 100000 };
enum blow { KILL, POWER_CUT, SUSPEND };

static struct process {
    ucontext_t context;
    bool is_alive, is_waiting, is_interrupted;
    int64_t wake_ms;
    enum blow blow;
    int steps_to_blow; /* 0: none is planned */
} processes[PROCESSES];

int self;
static ucontext_t scheduler;
static void (*process_main)(void), (*on_crash)(bool loses_power);

void processes_open(void (*main_function)(void), void (*crashed)(bool loses_power))
{
    process_main = main_function;
    on_crash = crashed;
}

/* As a service manager would.  After the last fault it waits longer: each start disturbs a group. */
static void restart_for_ever(void)
{
    for (;;) {
        trace("p%d starts", self);
        processes[self].is_interrupted = false;
        process_main();
        process_sleep(1 + any(run.now_ms > run.calm_ms ? 16000 : 2000));
    }
}

static void begin_life(struct process *p)
{
    getcontext(&p->context);
    p->context.uc_stack = (stack_t){.ss_sp = malloc(STACK_BYTES), .ss_size = STACK_BYTES};
    makecontext(&p->context, restart_for_ever, 0);
    p->is_alive = true;
}

static void resume(struct process *p)
{
    if (!p->is_alive)
        begin_life(p);
    swapcontext(&scheduler, &p->context);
}

int64_t processes_tick(void)
{
    int64_t next_ms = NEVER;
    for (self = 0; self < run.plan->processes; self++) {
        bool is_due = processes[self].wake_ms <= run.now_ms;
        if (is_due)
            resume(&processes[self]);
        next_ms = krc_sooner(next_ms, is_due ? run.now_ms : processes[self].wake_ms);
    }
    return next_ms;
}

void process_sleep(int64_t ms)
{
    processes[self].wake_ms = run.now_ms + ms;
    swapcontext(&processes[self].context, &scheduler);
}

void process_wait(int64_t until_ms)
{
    processes[self].is_waiting = true;
    process_sleep(until_ms - run.now_ms);
    processes[self].is_waiting = false;
}

void process_wake(int process, int64_t at_ms)
{
    if (processes[process].is_waiting)
        processes[process].wake_ms = krc_sooner(processes[process].wake_ms, at_ms);
}

/* ---- Blows ---- */

static void count_step(void)
{
    static int64_t last_ms, steps;
    steps = last_ms == run.now_ms ? steps + 1 : 0;
    last_ms = run.now_ms;
    run.outcome->steps++;
    if (steps > MOST_STEPS_WITHOUT_TIME)
        violated("a busy loop: p%d never waits", self);
}

void process_step(void)
{
    static const char *const texts[] = {"is killed", "loses power", "is suspended"};
    struct process *p = &processes[self];
    count_step();
    if (p->steps_to_blow == 0 || --p->steps_to_blow > 0)
        return;
    trace("p%d %s", self, texts[p->blow]);
    if (p->blow != SUSPEND) {
        run.outcome->crashes++;
        p->is_alive = false;
        on_crash(p->blow == POWER_CUT);
    }
    process_sleep(end_of_delay() - run.now_ms);
}

static void plan_blow(enum blow blow)
{
    struct process *p = &processes[any(run.plan->processes)];
    p->blow = blow;
    p->steps_to_blow = 1 + any(100);
}

void kill_process(void)
{
    plan_blow(KILL);
}

void process_kill(void)
{
    processes[self].blow = KILL;
    processes[self].steps_to_blow = 1;
}

void cut_power(void)
{
    plan_blow(POWER_CUT);
}

void suspend_process(void)
{
    plan_blow(SUSPEND);
}

void processes_heal(void)
{
    for (int i = 0; i < PROCESSES; i++)
        processes[i].steps_to_blow = 0;
}

void process_interrupt(void)
{
    trace("p%d is interrupted", self);
    processes[self].is_interrupted = true;
}

void interrupt_process(void)
{
    self = any(run.plan->processes);
    process_interrupt();
}

bool process_is_interrupted(void *unused)
{
    (void)unused;
    return processes[self].is_interrupted;
}
