/*
 * The table by which properties are found and read.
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
