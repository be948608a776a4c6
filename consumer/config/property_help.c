/*
 * The descriptions of properties.
 */
#include "consumer/config/properties.h"
#include "consumer/config/property_list.h"

#define PROPERTY(meaning, ...) meaning
static const char *const meanings[] = {KRC_PROPERTIES};
#undef PROPERTY

bool krc_config_property(size_t i, struct krc_property *property)
{
    if (i >= krc_property_count)
        return false;
    const struct krc_property_row *row = &krc_property_table[i];
    *property = (struct krc_property){row->name, krc_row_text(row, KRC_ROW_TYPE),
                                      krc_row_text(row, KRC_ROW_DEFAULT), meanings[i]};
    return true;
}
