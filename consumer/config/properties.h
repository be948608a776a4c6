/*
 * The table of properties, sorted by name.
 */
#ifndef KRC_CONSUMER_CONFIG_PROPERTIES_H
#define KRC_CONSUMER_CONFIG_PROPERTIES_H

#include "consumer/config/values.h"

extern const struct krc_property_row krc_property_table[];
extern const size_t krc_property_count;

/* Returns the table index of the property with this name or alias, or krc_property_count if the
 * name is unknown. */
size_t krc_property_find(const char *name);

#endif
