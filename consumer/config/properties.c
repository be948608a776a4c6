/*
 * The table by which properties are found and read.  libkrc-core, which is compiled with KRC_CORE,
 * refuses those that only the tools use.
 */
#include "consumer/config/properties.h"

#include <string.h>

#include "consumer/config/aliases.h"
#include "consumer/config/property_list.h"

#define PROPERTY(group, meaning, ...) {__VA_ARGS__}
const struct krc_property_row krc_property_table[] = {KRC_PROPERTIES};
#undef PROPERTY

const size_t krc_property_count = sizeof krc_property_table / sizeof *krc_property_table;

size_t krc_property_find(const char *name)
{
    size_t i = 0;
    name = krc_alias_find(name).property;
    while (i < krc_property_count && strcmp(krc_property_table[i].name, name) != 0)
        i++;
    return i;
}

bool krc_config_has(const char *name)
{
    return krc_property_find(name) < krc_property_count;
}

#ifdef KRC_CORE
enum { HAS_TOOLS = false };
#else
enum { HAS_TOOLS = true };
#endif

static const char *first_tool_property(const krc_config *config)
{
#define PROPERTY(group, ...) P_IS_FOR_TOOLS((int)(group))
    static const bool is_for_tools[] = {KRC_PROPERTIES};
#undef PROPERTY
    for (size_t i = 0; i < krc_property_count; i++) {
        const struct krc_property_row *row = &krc_property_table[i];
        if (is_for_tools[i] &&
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
