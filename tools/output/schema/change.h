/*
 * Determines how a query engine can read files together whose columns differ.
 */
#ifndef KRC_OUTPUT_SCHEMA_CHANGE_H
#define KRC_OUTPUT_SCHEMA_CHANGE_H

#include "output/schema/layout.h"

enum krc_layout_change {
    KRC_SAME_COLUMNS,
    KRC_JOINED_BY_NAME,
    /* The files can be joined by column name, but a new field is nested, which DuckDB 2.0.1 may
     * fail on. */
    KRC_JOINED_WITH_NESTING,
    KRC_JOINED_BY_CAST, /* joining by name would fail, or round even short decimals */
};
enum krc_layout_change krc_layout_compare(const struct krc_layout *before,
                                          const struct krc_layout *after);

/* Appends a type of DuckDB that has, as text, just the numbers that either way of joining may round:
 * STRUCT("price" VARCHAR).  It is for a string literal.  Nothing is appended if there are none. */
void krc_build_rounded_type(struct krc_strbuf *sql, const struct krc_type *before,
                            const struct krc_type *after);

#endif
