/* The two steps of a backup, for tests that need an archive without a backup's other files. */
#ifndef KRC_TESTS_SAVING_H
#define KRC_TESTS_SAVING_H

#include "backup/back_up.h"
#include "backup/save_topics.h"

static inline int save_groups_once(krc_admin *source, const char *directory,
                                   const krc_options *selection, krc_error *why)
{
    struct krc_save_memory memory = {0};
    int rc = krc_save_groups(source, directory, selection, &memory, why);
    krc_save_memory_free(&memory);
    return rc;
}

#endif
