/*
 * Variables that are released at the end of their scope, so that KRC_TRY and early returns are safe:
 *
 *     KRC_AUTO(krc_buffer_free) struct krc_buffer text = {0};
 *     KRC_AUTO_PTR(krc_json_free) struct krc_json *root = NULL;
 *
 * They are released in the reverse order of their declarations, after the function's result has been
 * computed.  Each must be valid before the first return that follows its declaration, and no goto or
 * case label may jump past it.  docs/internals/design.md says when to release by hand instead.
 */
#ifndef KRC_UTIL_CLEANUP_H
#define KRC_UTIL_CLEANUP_H

#include <krc-admin.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"

/* For a struct.  `release` gets its address. */
#define KRC_AUTO(release) [[gnu::cleanup(release)]]

/* For a pointer.  `release` gets its value, unless that is NULL.  So to hand the object over to a new
 * owner, set the variable to NULL. */
#define KRC_AUTO_PTR(release) [[gnu::cleanup(krc_auto_##release)]]

/* Lets KRC_AUTO_PTR use a function.  Put it after the function's declaration. */
#define KRC_DEFINE_AUTO_PTR(release_fn, pointer_type)                     \
    static inline void krc_auto_##release_fn(pointer_type *auto_variable) \
    {                                                                     \
        if (*auto_variable != NULL)                                       \
            release_fn(*auto_variable);                                   \
    }

/* For KRC_AUTO_PTR(free), which takes a pointer of any type. */
static inline void krc_auto_free(void *variable)
{
    void *memory;
    memcpy(&memory, variable, sizeof memory);
    free(memory);
}

/* The headers of the core are C11, and the public ones have no private macros. */
KRC_DEFINE_AUTO_PTR(krc_json_free, struct krc_json *)
KRC_DEFINE_AUTO_PTR(krc_close, krc *)
KRC_DEFINE_AUTO_PTR(krc_config_free, krc_config *)
KRC_DEFINE_AUTO_PTR(krc_admin_close, krc_admin *)
KRC_DEFINE_AUTO_PTR(krc_options_free, krc_options *)
KRC_DEFINE_AUTO_PTR(krc_committed_list_free, krc_committed_list *)
KRC_DEFINE_AUTO_PTR(krc_group_list_free, krc_group_list *)
KRC_DEFINE_AUTO_PTR(krc_lag_list_free, krc_lag_list *)
KRC_DEFINE_AUTO_PTR(krc_transaction_list_free, krc_transaction_list *)

#endif
