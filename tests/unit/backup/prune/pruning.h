/*
 * What the tests of prune share: a request, and points.
 */
#ifndef KRC_TESTS_BACKUP_PRUNING_H
#define KRC_TESTS_BACKUP_PRUNING_H

#include "backup/prune/request.h"
#include "tests/unit/archive/made_up.h"

static krc_config *config;
static krc_options *options;
static struct krc_retention retention;
static struct krc_prune_request request;

static inline void begin_request(void)
{
    open_watched();
    begin_manifest();
    config = krc_config_new();
    options = krc_options_new();
    request = (struct krc_prune_request){config, .options = options};
}

static inline void end_request(void)
{
    krc_retention_free(&retention);
    krc_options_free(options);
    krc_config_free(config);
    end_manifest();
}

static inline bool always_interrupts(void *arg)
{
    (void)arg;
    return true;
}

/* A log of topic t. */
static inline void add_log(struct krc_saved_point *point, int32_t partition, int32_t history,
                           uint8_t id, int64_t start)
{
    const struct krc_point_log log = {"t",     partition,     id_of(id),
                                      history, .until = 1000, .start = start};
    SUCCEEDS(krc_point_add_log(point, log, &error));
}

/* Its only log is the first history of t-0.  The point is of no use unless the name is its own. */
static inline void put_point_as(const char *name, int64_t id, int64_t time_ms, int64_t start,
                                const char *doubt)
{
    struct krc_saved_point point = {id, .time_ms = time_ms};
    char *text;
    add_log(&point, 0, 1, 1, start);
    if (doubt != NULL)
        krc_point_doubt(&point, "%s", doubt);
    SUCCEEDS(krc_point_print(&point, &text, &error));
    put_text(name, text);
    free(text);
    krc_saved_point_free(&point);
}

#endif
