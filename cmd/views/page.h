/*
 * Draws a snapshot and its past as one HTML page of limited size.  It reads no clock and no file.
 */
#ifndef KRC_CMD_VIEWS_PAGE_H
#define KRC_CMD_VIEWS_PAGE_H

#include "cmd/views/past.h"

/* Writes the page, and reorders the snapshot's rows.  Write errors stay in the stream. */
void page_write(const char *title, struct snapshot *snapshot, const struct past *past, FILE *out);

#endif
