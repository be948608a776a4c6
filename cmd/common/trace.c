/*
 * Sets the property "trace" for --trace.
 */
#include "cmd/common/trace.h"

#include <assert.h>

#include "cmd/common/report.h"
#include "cmd/common/verdict.h"

static krc_config *traced[2]; /* of a source and a target */
static size_t traced_count;

void cmd_trace_config(krc_config *config)
{
    assert(traced_count < sizeof traced / sizeof(krc_config *));
    traced[traced_count++] = config;
    krc_config_set_trace(config, cmd_print_trace, NULL);
}

void cmd_untrace_config(const krc_config *config)
{
    for (size_t i = 0; i < traced_count; i++)
        if (traced[i] == config)
            traced[i] = traced[--traced_count];
}

int cmd_set_trace(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    krc_error error;
    (void)target;
    (void)flag;
    (void)typed;
    for (size_t i = 0; i < traced_count; i++)
        if (krc_config_set(traced[i], "trace", value, &error) < 0)
            return error.code == KRC_E_INVALID ? cmd_usage("%s", error.message) : cmd_fail(&error);
    return CMD_DONE;
}
