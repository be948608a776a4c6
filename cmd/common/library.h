/*
 * What the command uses of the library besides its public headers; other files of cmd/ may only
 * include those of base/.  docs/internals/design.md says why these are not public.
 */
#ifndef KRC_CMD_LIBRARY_H
#define KRC_CMD_LIBRARY_H

#include <krc-admin.h>
#include <stdio.h>

#include "archive/storage.h"
#include "admin/handle.h"
#include "backup/run/status.h" /* krc_last_run_was_mended */
#include "backup/verify/archive.h"
#include "backup/verify/logs.h"
#include "base/json_string.h"
#include "base/metrics/stats.h"
#include "base/names.h"
#include "base/nearest.h"
#include "base/partition_map.h"
#include "base/pattern.h"
#include "base/printable.h"
#include "base/system.h"
#include "base/uuid.h"
#include "consumer/scan.h"
#include "output/decode/decoder.h"
#include "output/formats.h"
#include "output/record_text.h"
#include "output/selection.h"
#include "store/store.h"
#include "store/survey.h"

#endif
