/*
 * Lists the properties by group, for `-X list` and the manual.
 */
#ifndef KRC_CONSUMER_CONFIG_PROPERTY_HELP_H
#define KRC_CONSUMER_CONFIG_PROPERTY_HELP_H

#include <krc-bindings.h>

/* Calls `on_group` with the title of each group, and then `on_property` for each of its
 * properties. */
void krc_list_properties(void (*on_group)(const char *title),
                         void (*on_property)(const struct krc_property *property));

#endif
