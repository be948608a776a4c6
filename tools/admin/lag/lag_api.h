/* Finds the log ranges for a list of offsets.  Plans use it. */
#ifndef KRC_ADMIN_LAG_LAG_API_H
#define KRC_ADMIN_LAG_LAG_API_H

#include "admin/handle.h"
#include "admin/lag/lag.h"

/* As krc_locate_committed, for each row.  The caller frees the list even after an error. */
int krc_locate_offsets(krc *logs, const krc_committed_list *offsets, krc_lag_list **lags,
                       krc_error *error) KRC_MUST_USE;

#endif
