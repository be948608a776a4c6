/*
 * The descriptions and the groups of properties.
 */
#include "consumer/config/property_help.h"

#include <krc-bindings.h>

#include "consumer/config/properties.h"
#include "consumer/config/property_list.h"

#define GROUP(name, title) title,
static const char *const titles[] = {KRC_PROPERTY_GROUPS(GROUP)};
#undef GROUP

#define PROPERTY(group, meaning, ...) {P_LISTED_IN(group), meaning}
static const struct {
    int group;
    const char *meaning;
} descriptions[] = {KRC_PROPERTIES};
#undef PROPERTY

bool krc_config_property(size_t i, struct krc_property *property)
{
    if (i >= krc_property_count)
        return false;
    const struct krc_property_row *row = &krc_property_table[i];
    *property = (struct krc_property){row->name, krc_row_text(row, KRC_ROW_TYPE),
                                      krc_row_text(row, KRC_ROW_DEFAULT), descriptions[i].meaning};
    return true;
}

static void list_group(int group, void (*on_property)(const struct krc_property *property))
{
    struct krc_property property;
    for (size_t i = 0; krc_config_property(i, &property); i++)
        if (descriptions[i].group == group)
            on_property(&property);
}

void krc_list_properties(void (*on_group)(const char *title),
                         void (*on_property)(const struct krc_property *property))
{
    on_group(titles[P_ESSENTIALS]);
    for (int rank = 1; rank <= (int)krc_property_count; rank++)
        list_group(P_ESSENTIAL(rank), on_property);
    for (int group = P_ESSENTIALS + 1; group < P_GROUP_COUNT; group++) {
        on_group(titles[group]);
        list_group(group, on_property);
    }
}
