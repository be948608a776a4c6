/*
 * Refuses the properties of the tools in libkrc-core, which is compiled with KRC_CORE.
 */
#include "consumer/config/tool_properties.h"

#include <string.h>

#include "consumer/config/properties.h"

#ifdef KRC_CORE
enum { HAS_TOOLS = false };
#else
enum { HAS_TOOLS = true };
#endif

static bool is_for_tools(const char *name)
{
    static const char *const prefixes[] = {
        /* Properties of archives. */
        "archive.", "s3.",
        /* Properties of replays. */
        "commit.interval.bytes", "commit.max.delay.ms", "partition.by", "partition.time.field",
        "record.filter", "replay.", "rotate.", "spool.",
        /* Properties of decoding and of the schema registry. */
        "basic.auth.", "bearer.auth.", "columns.", "decode.", "key.subject.", "save.schemas",
        "schema.registry.", "value.subject."};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

static const char *first_tool_property(const krc_config *config)
{
    for (size_t i = 0; i < krc_property_count; i++) {
        const struct krc_property_row *row = &krc_property_table[i];
        if (is_for_tools(row->name) &&
            strcmp(config->settings[i].text, krc_row_text(row, KRC_ROW_DEFAULT)) != 0)
            return row->name;
    }
    return config->registry_tls != NULL ? "schema.registry.ssl.*" : NULL;
}

int krc_config_check_tools(const krc_config *config, krc_error *error)
{
    const char *name = HAS_TOOLS ? NULL : first_tool_property(config);
    if (name == NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "%s needs krc's tools, which libkrc-core does not have: "
                    "remove the property, or link libkrc instead",
                    name);
}
