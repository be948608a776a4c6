/*
 * Works on numbered items in several threads, and lets each report as if one thread did them in order.
 *
 * An item's *turn* begins when all items before it are finished.  Work that has nothing to report never
 * waits for it.
 */
#ifndef KRC_UTIL_TURNS_H
#define KRC_UTIL_TURNS_H

#include "base/error.h"

/* A thread's present item. */
struct krc_turn {
    struct krc_turns *all;
    size_t thread, item; /* thread 0 is the caller's, and has item 0 */
};

struct krc_work_in_turns {
    size_t items, threads;
    /* Before it changes anything that threads share, it calls krc_await_turn. */
    int (*work)(void *arg, const struct krc_turn *turn, krc_error *error);
    /* Runs in the item's turn, after its work, in any of the threads.  It may be NULL. */
    int (*finish)(void *arg, size_t item, krc_error *error);
    void *arg;
};

/* Returns the error of the first item that fails; later items then get no turn.  If the system gives fewer
 * threads, those do all the work. */
int krc_work_in_turns(const struct krc_work_in_turns *work, krc_error *error) KRC_MUST_USE;

/* Waits for the turn, which lasts until the item is finished.  Returns false if an earlier item has failed. */
bool krc_await_turn(const struct krc_turn *turn);

#endif
