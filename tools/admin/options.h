/*
 * The options of the calls of krc-admin.h.  A new option needs a constant here, a row in options.c,
 * and a line in the comment of each function that uses it.  All functions accept NULL for no
 * options.
 */
#ifndef KRC_ADMIN_OPTIONS_H
#define KRC_ADMIN_OPTIONS_H

#include <krc-admin.h>

#include "base/names.h"

enum krc_option {
    KRC_OPTION_GROUP,
    KRC_OPTION_PARTIAL,
    KRC_OPTION_PRINTABLE,
    KRC_OPTION_EXACT,
    KRC_OPTION_READ_MAX,
    KRC_OPTION_RESET,
    KRC_OPTION_TO_GROUP,
    KRC_OPTION_MAP_TOPIC,
    KRC_OPTION_TOPIC_PREFIX,
    KRC_OPTION_FORCE,
    KRC_OPTION_SKIP_ACTIVE,
    KRC_OPTION_DROP_METADATA,
    KRC_OPTION_ONLY_GROUP,
    KRC_OPTION_REPORT,
    KRC_OPTION_SAME_OFFSETS,
    KRC_OPTION_COUNT_RECORDS,
    KRC_OPTION_ALLOW_BEYOND_END,
    KRC_OPTION_NO_JSON,
    KRC_OPTION_IGNORE_TIMESTAMPS,
    KRC_OPTION_IGNORE_HEADER,
    KRC_OPTION_IGNORE_HEADERS,
    KRC_OPTION_ALLOW_CLEANUP,
    KRC_OPTION_WINDOW_MS,
    KRC_OPTION_UNREAD_MAX,
    KRC_OPTION_COORDINATORS,
    KRC_OPTION_DRY_RUN,
    KRC_OPTION_INCLUDE_OPEN,
    KRC_OPTION_LOG_DIR,
    KRC_OPTION_JSONL,
    KRC_OPTION_BASE64,
    KRC_OPTION_START,
    KRC_OPTION_START_MS,
    KRC_OPTION_UNTIL,
    KRC_OPTION_UNTIL_MS,
    KRC_OPTION_UNTIL_HWM,
    KRC_OPTION_STORE,
    KRC_OPTION_STANDBY,
    KRC_OPTION_TRANSACTIONAL_ID_PREFIX,
    KRC_OPTION_NO_TRANSACTIONS,
    KRC_OPTION_NO_GROUPS,
    KRC_OPTION_ALLOW_MEMBERS,
    KRC_OPTION_AS_IT_WAS,
    KRC_OPTION_SAVED_RETENTION,
    KRC_OPTION_REPLICATION_FACTOR,
    KRC_OPTION_STAY_CONNECTED,
    KRC_OPTION_HISTORY,
    KRC_OPTION_POINT,
    KRC_OPTION_MISSING_ONLY,
    KRC_OPTION_SHIPPED,
    KRC_OPTION_TOPIC,
    KRC_OPTION_EXCLUDE,
    KRC_OPTION_COMPRESS,
    KRC_OPTION_KEEP_MS,
    KRC_OPTION_FULL_EVERY_MS,
    KRC_OPTION_JOBS,
    KRC_OPTION_FOLLOW,
    KRC_OPTION_JOIN,
    KRC_OPTION_MAX_AGE_MS,
    KRC_OPTION_IGNORE_POINTS,
    KRC_OPTION_NOT_COMPACTED,
    KRC_OPTION_SAVE_RESULT,
    /* The following options are set by their own functions, not by krc_options_set. */
    KRC_OPTION_SELECTION,
    KRC_OPTION_PROGRESS,
    KRC_OPTION_FILTER,
    KRC_OPTION_BITS,
    /* The following options have no bit of their own.  Each is accepted wherever the option in its
     * row's field `goes_with` is. */
    KRC_OPTION_REWIND_ONLY = KRC_OPTION_BITS,
    KRC_OPTION_COUNT
};

#define KRC_USES(name) (UINT64_C(1) << KRC_OPTION_##name)
_Static_assert(KRC_OPTION_BITS <= 64, "KRC_USES needs one bit of a uint64_t for each option");

/* Fails with KRC_E_INVALID if an option is set that is not among `used`, a sum of KRC_USES. */
int krc_options_check(const krc_options *options, uint64_t used, const char *function,
                      krc_error *error) KRC_MUST_USE;

/* Copies `options`, which must not be NULL.  Free the copy even after an error. */
int krc_options_copy(krc_options **copy, const krc_options *options, krc_error *error) KRC_MUST_USE;

/* Replaces the partition filter in `copy` with the filter of `from`, because a filter's argument is
 * valid only during the call that received it.  Returns false if `copy` needs a filter but `from`
 * has no filter. */
bool krc_options_renew_filter(krc_options *copy, const krc_options *from);

/* Returns the value of a numeric option, or 0 or 1 for a boolean option.  Returns the default if
 * the option is not set. */
int64_t krc_option_number(const krc_options *options, enum krc_option option);
const char *krc_option_text(const krc_options *options, enum krc_option option); /* NULL: not set */
const char *const *krc_option_values(const krc_options *options, enum krc_option option,
                                     size_t *count);

/* Returns the name that messages use for the option. */
const char *krc_option_label(const krc_options *options, enum krc_option option);

/*
 * Returns the selection as rows with the group "", whose partition may be KRC_ALL_PARTITIONS; NULL:
 * nothing is selected.
 */
const krc_committed_list *krc_options_selection(const krc_options *options);

/*
 * Whether a call applies to a partition.  The filter decides, or else the selection.  If neither is
 * set, the call applies to all partitions.
 */
typedef bool krc_restore_selects_fn(const void *selection, const char *topic, int32_t partition);
krc_restore_selects_fn krc_options_cover;

/* Whether there is a filter or a selection. */
bool krc_options_have_selection(const krc_options *options);

void krc_options_report(const krc_options *options, const struct krc_progress *progress);

/* Returns what follows "TOPIC=" in a value of "map-topic", or NULL if it maps another topic. */
const char *krc_mapped_name(const char *pair, const char *topic, size_t len);

/*
 * Computes a topic's name in the target from "map-topic" and "topic-prefix".  The buffer is large
 * enough that a truncated name is still too long to be valid.
 */
enum { KRC_TARGET_NAME_SIZE = KRC_TOPIC_NAME_MAX + 2 };
void krc_name_in_target(const krc_options *options, const char *topic,
                        char name[KRC_TARGET_NAME_SIZE]);

#endif
