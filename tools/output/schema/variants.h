/*
 * Adds extra columns (*variants*, see holding.h) for the values of a writer's schema that the usual
 * columns cannot hold.
 */
#ifndef KRC_OUTPUT_SCHEMA_VARIANTS_H
#define KRC_OUTPUT_SCHEMA_VARIANTS_H

#include "output/decode/type.h"

/*
 * Adds the variants for `from`, which must have been merged into `type` before.  A later merge may
 * widen a column, which may then need more variants for the same writer.
 */
void krc_add_variants(struct krc_types *types, struct krc_type *type, const struct krc_type *from,
                      bool is_portable);

/* Returns whether the type has an extra column (variant) at any depth. */
bool krc_has_variants(const struct krc_type *type);

#endif
