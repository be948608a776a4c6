/* Lets a search and the reading that follows it share one wait for open transactions. */
#ifndef KRC_REPLAY_WINDOW_H
#define KRC_REPLAY_WINDOW_H

#include "consumer/scan.h"

/* Like krc_scan_run, but deducts its time from the handle's window.wait.ms, and leaves the warning
 * about a transaction that stays open to the reader. */
int krc_scan_before_window(struct krc_scan *scan, krc_error *error) KRC_MUST_USE;

#endif
