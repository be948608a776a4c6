/*
 * Draws a snapshot as lines of a terminal, and applies keys.  It reads no clock and no terminal.
 */
#ifndef KRC_CMD_VIEWS_SCREEN_H
#define KRC_CMD_VIEWS_SCREEN_H

#include "cmd/views/snapshot.h"

struct screen {
    /* The terminal's size.  A height of 0 prints all rows, and omits the help for keys. */
    int width, height;
    bool may_widen; /* exceed `width` rather than truncate names */
    bool has_colour, has_utf8;
    const char *title;
    /* The snapshot to draw, or NULL before the first snapshot is taken. */
    const struct snapshot *snapshot;
    int64_t stale_s;     /* the snapshot's age; 0: it is fresh */
    const char *problem; /* why there is no newer snapshot; NULL: unknown */

    enum view_kind kind;
    enum view_order order;
    bool is_reversed, is_typing;
    char filter[256];
    int wrapped_lines; /* the lines that the message takes beyond its first */
    int64_t top;       /* the first visible row */

    struct view_rows rows; /* filtered and sorted; the caller frees the list */
    int name_widths[2];
};

/* Filters and sorts the rows; needed after a new snapshot or a key.  False: out of memory. */
bool screen_arrange(struct screen *screen);
void screen_draw(struct screen *screen, FILE *out);

/* Handles the keys that the user has pressed.  Returns false if the user wants to quit. */
bool screen_press(struct screen *screen, const char *keys);

#endif
