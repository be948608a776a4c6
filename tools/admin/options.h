/*
 * Reads the options of the calls of krc-admin.h, which option_table.h declares.  All functions accept
 * NULL for no options.
 */
#ifndef KRC_ADMIN_OPTIONS_H
#define KRC_ADMIN_OPTIONS_H

#include <krc-admin.h>

#include "admin/option_table.h"
#include "base/names.h"

#define KRC_OPTION_CONSTANT(constant, ...) KRC_OPTION_##constant,
enum krc_option { KRC_ADMIN_OPTIONS(KRC_OPTION_CONSTANT) KRC_OPTION_COUNT };

struct krc_option_value;

struct krc_option_row {
    const char *name, *label; /* the label is for messages */
    enum { KRC_BY_SETTER, KRC_SWITCH, KRC_NUMBER, KRC_TEXT, KRC_REPEATABLE } type;
    const char *calls; /* separated by ", " */
    int64_t least, most, default_value;
    /* Returns what is wrong with a text, given the earlier ones, or NULL.  The function may be
     * NULL. */
    const char *(*check)(const struct krc_option_value *earlier, const char *text);
};

extern const struct krc_option_row krc_option_rows[KRC_OPTION_COUNT];

/* Fails with KRC_E_INVALID if an option is set whose row does not list `call`. */
int krc_options_check(const krc_options *options, const char *call, krc_error *error) KRC_MUST_USE;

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
