/*
 * Gives fields names that engines accept and can tell apart.
 */
#ifndef KRC_OUTPUT_SCHEMA_NAMES_H
#define KRC_OUTPUT_SCHEMA_NAMES_H

#include "output/decode/type.h"

/*
 * Names the columns.  SQL engines ignore case, so of the fields "e" and "E", the second becomes
 * "E_1", unless only "E" is stored already.  Doing this again changes nothing.
 */
void krc_name_columns(struct krc_types *types, struct krc_type *type, bool is_portable);

#endif
