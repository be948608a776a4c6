/*
 * How the files of two finished layouts can be read together.
 */
#ifndef KRC_OUTPUT_SCHEMA_CHANGE_H
#define KRC_OUTPUT_SCHEMA_CHANGE_H

#include "output/schema/layout.h"

enum krc_layout_change {
    KRC_SAME_COLUMNS,
    KRC_JOINED_BY_NAME,
    KRC_JOINED_WITH_NESTING, /* by name, but a new field has members, which DuckDB 2.0.1 may fail on */
    KRC_JOINED_BY_CAST,      /* joining by name would fail, or round even short decimals */
};
enum krc_layout_change krc_layout_compare(const struct krc_layout *before,
                                          const struct krc_layout *after);

/* Appends a type of DuckDB that has, as text, just the numbers that either way of joining may round:
 * STRUCT("price" VARCHAR).  It is for a string literal.  Nothing is appended if there are none. */
void krc_build_rounded_type(struct krc_strbuf *sql, const struct krc_type *before,
                            const struct krc_type *after);

#endif
