#include "tests/lives/scheduler.h"

#include <ucontext.h>

#include "base/bytes.h"

enum { THREADS_MAX = 128, STACK_BYTES = 1 << 20 };

static struct thread {
    struct process *process; /* NULL: the slot is free */
    bool has_ended;
    const void *event;
    int64_t wake_ms;
    void *(*main)(void *arg);
    void *arg;
    ucontext_t context;
} threads[THREADS_MAX], *running;

static int used_slots;
static ucontext_t scheduler;

/* ---- Threads ---- */

static void enter_thread(void)
{
    running->main(running->arg);
    running->has_ended = true;
    thread_wake(running);
    if (--running->process->threads == 0)
        process_kill(running->process);
}

static void prepare_context(int slot)
{
    static char stacks[THREADS_MAX][STACK_BYTES];
    ucontext_t *volatile context = &threads[slot].context;
    char *volatile stack = stacks[slot];
    getcontext(context);
    context->uc_stack = (stack_t){.ss_sp = stack, .ss_size = STACK_BYTES};
    context->uc_link = &scheduler;
    makecontext(context, enter_thread, 0);
}

static int add_thread(struct process *process, void *(*main)(void *arg), void *arg)
{
    int slot = 0;
    while (threads[slot].process != NULL)
        if (++slot == THREADS_MAX)
            violated("too many threads: %d", slot);
    used_slots += slot == used_slots;
    threads[slot] = (struct thread){process, .main = main, .arg = arg};
    prepare_context(slot);
    process->threads++;
    return slot;
}

int thread_self(void)
{
    return (int)(running - threads);
}

int thread_start(void *(*main)(void *arg), void *arg)
{
    return add_thread(running->process, main, arg);
}

void thread_join(int thread)
{
    if (!threads[thread].has_ended)
        thread_wait(&threads[thread], NEVER);
    threads[thread].process = NULL;
}

void thread_wake(const void *event)
{
    for (int i = 0; i < used_slots; i++)
        if (threads[i].event == event)
            threads[i].wake_ms = 0;
}

void thread_sleep(int64_t ms)
{
    thread_wait(NULL, life.now_ms + ms);
}

void thread_before_effect(void)
{
    running->process->effects++;
    thread_sleep(any(3));
}

/* ---- Processes ---- */

struct process *this_process(void)
{
    return running != NULL ? running->process : NULL;
}

bool process_exists(int id)
{
    for (int i = 0; i < used_slots; i++)
        if (threads[i].process != NULL && threads[i].process->id == id)
            return true;
    return false;
}

void process_start(struct process *process, void *(*main)(void *arg), void *arg)
{
    static int last_id = 100;
    *process = (struct process){.id = ++last_id};
    add_thread(process, main, arg);
}

void process_kill(struct process *process)
{
    for (int i = 0; i < used_slots; i++)
        if (threads[i].process == process)
            threads[i].process = NULL;
    process->threads = 0;
    release_locks_of(process);
}

/* ---- Taking turns ---- */

/* One of those that are due first; NULL: none is by that time. */
static struct thread *choose_thread(int64_t *by_ms)
{
    struct thread *chosen = NULL;
    int equals = 0;
    for (struct thread *t = threads; t < threads + used_slots; t++) {
        if (t->process == NULL || t->has_ended)
            continue;
        int64_t due_ms =
            krc_greatest(krc_greatest(t->wake_ms, t->process->resumes_ms), life.now_ms);
        if (due_ms > *by_ms)
            continue;
        equals = due_ms < *by_ms ? 1 : equals + 1;
        *by_ms = due_ms;
        chosen = one_in(equals) ? t : chosen;
    }
    return chosen;
}

/* Threads run until that time, or until the process has ended or reached that effect. */
static struct goal {
    int64_t ms;
    const struct process *process; /* NULL: none */
    int effect;
} goal;

static bool is_process_at_goal(void)
{
    return goal.process != NULL &&
           (goal.process->threads == 0 || goal.process->effects >= goal.effect);
}

/* A switch costs a system call, so one thread hands over to the next directly. */
static void pass_turn(ucontext_t *from)
{
    running = NULL;
    if (!is_process_at_goal()) {
        int64_t due_ms = goal.ms;
        running = choose_thread(&due_ms);
        life.now_ms = due_ms;
    }
    ucontext_t *to = running != NULL ? &running->context : &scheduler;
    if (to != from)
        swapcontext(from, to);
}

void thread_wait(const void *event, int64_t until_ms)
{
    running->event = event;
    running->wake_ms = until_ms;
    pass_turn(&running->context);
}

/* A thread that ends comes back here, too. */
static void run_to(struct goal next)
{
    goal = next;
    do
        pass_turn(&scheduler);
    while (running != NULL);
}

void run_for(int64_t ms)
{
    run_to((struct goal){.ms = life.now_ms + ms});
}

void run_until_effect(const struct process *process, int effect)
{
    run_to((struct goal){life.now_ms + HOUR_MS / 4, process, effect});
    if (!is_process_at_goal())
        violated("a command never ends: process %d", process->id);
}
