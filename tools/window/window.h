/* What the library's own tools need for windows of time, besides krc_list_window_starts. */
#ifndef KRC_WINDOW_WINDOW_H
#define KRC_WINDOW_WINDOW_H

#include "scan/scan.h"

struct krc_window_end {
    int64_t until;
    /* A bound is relative, such as "an hour ago".  Nobody expects a backup to reach the present, so
     * what it lacks of such a window is only a note. */
    bool is_relative;
    bool
        is_replayed; /* a replay reports deleted records by itself, unless it continues its output */
};

/* Does the work of krc_list_window_starts. */
int krc_find_window_starts(krc *handle, struct krc_offset_query *queries, size_t count,
                           struct krc_window_end end, krc_error *error) KRC_MUST_USE;

/* Reports a note about what the handle is going to read.  If the note says that records are left out,
 * the handle's run ends with KRC_E_INCOMPLETE. */
void krc_tell_of_range(void *handle, const struct krc_event *note);

/* Like krc_scan_run, but deducts its time from the handle's window.wait.ms, and leaves the warning
 * about a transaction that stays open to the reader. */
int krc_scan_before_window(struct krc_scan *scan, krc_error *error) KRC_MUST_USE;

#endif
