/* What the command needs for windows of time, besides krc_list_window_starts. */
#ifndef KRC_WINDOW_WINDOW_H
#define KRC_WINDOW_WINDOW_H

#include "scan/scan.h"

/* Like krc_list_window_starts, for bounds such as "an hour ago".  Nobody expects a backup to reach the
 * present, so what it lacks of such a window is only a note. */
int krc_list_relative_window_starts(krc *handle, struct krc_offset_query *queries, size_t count,
                                    int64_t until, krc_error *error) KRC_MUST_USE;

/* Like krc_scan_run, but deducts its time from the handle's window.wait.ms, and leaves the warning
 * about a transaction that stays open to the reader. */
int krc_scan_before_window(struct krc_scan *scan, krc_error *error) KRC_MUST_USE;

#endif
