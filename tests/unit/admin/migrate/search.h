/*
 * krc_migrate for the tests of the search.
 */
#ifndef KRC_TESTS_MIGRATE_SEARCH_H
#define KRC_TESTS_MIGRATE_SEARCH_H

#include "migrate/match/migrate.h"

/* The evidence stays valid until the test ends, and names options as the command does. */
static inline int search_offsets(krc *from, krc *to, const struct krc_migrate_options *options,
                                 struct krc_migration *migrations, size_t count, krc_error *why)
{
    static struct krc_arena texts;
    struct krc_migrate_options all = *options;
    all.texts = &texts;
    all.labels = (struct krc_migrate_labels){"--map-topic", "--unread-max", "--ignore-timestamps",
                                             "--ignore-header", "--ignore-headers"};
    struct krc_migration **list = calloc(count + 1, sizeof(struct krc_migration *));
    for (size_t i = 0; i < count; i++)
        list[i] = &migrations[i];
    int rc = krc_migrate(from, to, &all, list, count, why);
    free(list);
    return rc;
}

#endif
