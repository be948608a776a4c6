/*
 * Includes the private headers of the library that the command uses.  Other files of cmd/ may
 * include only the public headers and the headers of base/. docs/internals/design.md says why these
 * headers are not public.
 */
#ifndef KRC_CMD_LIBRARY_H
#define KRC_CMD_LIBRARY_H

#include <krc-admin.h>
#include <stdio.h>

#include "archive/storage.h"
#include "admin/handle.h"
#include "admin/histories.h"
#include "backup/back_up.h"    /* replay --with-groups */
#include "backup/run/status.h" /* krc_last_run_was_mended */
#include "backup/verify/archive.h"
#include "backup/verify/logs.h"
#include "util/json_string.h"
#include "base/metrics/stats.h"
#include "base/names.h"
#include "base/nearest.h"
#include "base/partition_map.h"
#include "base/pattern.h"
#include "base/printable.h"
#include "base/system.h"
#include "base/uuid.h"
#include "consumer/config/output_option_list.h"
#include "consumer/config/property_help.h"
#include "consumer/subscription.h"
#include "replay/replay.h"
#include "scan/scan.h"
#include "scope/missing.h"
#include "scope/scope.h"
#include "kafka/protocol/rights.h"
#include "migrate/match/hash.h"
#include "output/decode/decoder.h"
#include "output/formats.h"
#include "output/read_ahead.h"
#include "output/record_text.h"
#include "output/selection.h"
#include "store/store.h"
#include "store_tables/survey.h"

#endif
