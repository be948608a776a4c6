/*
 * The commit metadata of a service that keeps its positions in the table krc_checkpoints.  The tools
 * never open its database, so this metadata is all that they and the service know of each other.
 * docs/reference/services.md has the three forms.
 */
#ifndef KRC_ADMIN_GROUPS_SERVICE_MARK_H
#define KRC_ADMIN_GROUPS_SERVICE_MARK_H

#include "admin/groups/plan.h"

/* Returns whether the metadata, which may be NULL, has any of the forms. */
bool krc_is_service_mark(const char *metadata);

struct krc_service_move {
    const char *from_topic;
    struct krc_uuid from_id, to_id;
    int64_t from_offset, to_offset;
    bool is_exact; /* the service gets nothing again, and misses nothing */
};

/* Returns NULL if out of memory. */
const char *krc_format_service_move(struct krc_arena *texts, const struct krc_service_move *move);

/* What a migration or a restore does to a service, from the best to the worst. */
enum krc_service_outcome {
    KRC_SERVICE_NONE,
    KRC_SERVICE_FOLLOWS,
    KRC_SERVICE_REFUSES,
    KRC_SERVICE_UNMARKED,
};

/* The arguments are the group, and krc_service_outcome_text. */
#define KRC_SERVICE_MESSAGE "group %s keeps its positions in a database (krc.sql), %s"

const char *krc_service_outcome_text(enum krc_service_outcome outcome);

/* For a reset or an import: marks each change of a service's group as an operator's choice, and
 * warns that the table decides. */
void krc_plan_unmark_services(const krc_admin *admin, krc_plan *plan);

/* Warns if the handle's offset store is the database of such a service. */
void krc_warn_of_service_store(const krc_admin *admin);

#endif
