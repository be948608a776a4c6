/*
 * Tests of krc-admin.h alone.  The scripted cluster has topic t with two partitions of 10 records,
 * and one group, g.  Each call that is expected to succeed must leave `error` untouched.
 */
#ifndef KRC_TESTS_ADMIN_API_H
#define KRC_TESTS_ADMIN_API_H

#include <krc-admin.h>
#include <stdarg.h>
#include <stdio.h>

#include "tests/support/coordinator.h"
#include "tests/support/online.h"

#define LOGS "tests/data/fixtures/kafka-4.3.1"

static krc_admin *admin, *other;
static krc_options *options;
static krc_committed_list *offsets;
static krc_group_list *groups;
static krc_plan *plan;

#define OK(call)                                                                                 \
    do {                                                                                         \
        error = (krc_error){.message = "untouched"};                                             \
        int result = (call);                                                                     \
        ck_assert_msg(result == KRC_OK && strcmp(error.message, "untouched") == 0, "%s: %d: %s", \
                      #call, result, error.message);                                             \
    } while (0)

#define FAILS(call, wanted, says)                                                              \
    do {                                                                                       \
        int result = (call);                                                                   \
        ck_assert_msg(result == (wanted) && error.code == result, "%s: %d: %s", #call, result, \
                      error.message);                                                          \
        check_says(error.message, says);                                                       \
    } while (0)

static inline void setup(void)
{
    begin();
    serve_lock();
    group_open(false);
    put_plain(p0, 10);
    put_plain(p1, 10);
    serve_unlock();
    set("retry.backoff.ms", "1");
    options = krc_options_new();
}

static inline void teardown(void)
{
    krc_plan_free(plan);
    krc_group_list_free(groups);
    krc_committed_list_free(offsets);
    krc_options_free(options);
    krc_admin_close(admin);
    krc_admin_close(other);
    end();
    group_close();
}

enum place { CLUSTER = 1, LOG_DIR = 2, STORE = 4 };

/* Replaces a handle by one of these places. */
static inline void open_admin(krc_admin **handle_of_places, unsigned places)
{
    krc_admin_close(*handle_of_places);
    set("bootstrap.servers", places & CLUSTER ? serve_address() : "");
    set("log.dirs", places & LOG_DIR ? LOGS : "");
    set("offset.store.file", places & STORE ? tempdir_path("offsets.db") : "");
    OK(krc_admin_open(handle_of_places, config, &error));
}

/* Replaces `offsets` by the rows of a text. */
static inline void parse(const char *text)
{
    krc_committed_list_free(offsets);
    OK(krc_committed_from_text(&offsets, text, strlen(text), NULL, &error));
}

/* Replaces `offsets` by those of a group, and returns them as CSV. */
static inline const char *fetch(krc_admin *from, const char *id)
{
    const char *text;
    krc_committed_list_free(offsets);
    OK(krc_admin_fetch_offsets(from, id, NULL, &offsets, NULL, &error));
    OK(krc_committed_to_text(offsets, id == NULL ? KRC_TEXT_CSV : KRC_TEXT_CSV_ONE_GROUP, NULL,
                             &text, &error));
    return text;
}

static inline void commit(krc_admin *to, const char *text)
{
    parse(text);
    OK(krc_admin_set_offsets(to, offsets, NULL, &error));
}

/* Replaces `options`: names and values, then NULL. */
static inline krc_options *with(const char *name, ...)
{
    va_list more;
    krc_options_free(options);
    options = krc_options_new();
    va_start(more, name);
    for (; name != NULL; name = va_arg(more, const char *))
        OK(krc_options_set(options, name, va_arg(more, const char *), &error));
    va_end(more);
    return options;
}

/* For the next plan. */
static inline krc_plan **new_plan(void)
{
    krc_plan_free(plan);
    plan = NULL;
    return &plan;
}

/* "t-0 3>7 planned; " */
static inline const char *changes(void)
{
    static const char *const names[] = {"planned",   "applied", "earlier",
                                        "not found", "ahead",   "skipped"};
    static char text[400];
    const struct krc_change *c;
    text[0] = '\0';
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        ck_assert_ptr_eq(krc_plan_find(plan, c->group, c->topic, c->partition), c);
        group_say(text, sizeof text, "%s-%d %d>%d %s; ", c->topic, (int)c->partition,
                  (int)c->old_offset, (int)c->new_offset, names[c->status]);
    }
    return text;
}

static inline void join_group(void)
{
    serve_lock();
    group_target(group_join("t"), "t-1");
    group_m(1)->has = group_set("t-1");
    serve_unlock();
}

#endif
