/*
 * The state of a migration's plan, and the steps that planning and applying share.
 */
#ifndef KRC_MIGRATE_APPLYING_H
#define KRC_MIGRATE_APPLYING_H

#include "admin/groups/plan.h"
#include "migrate/match/report.h"
#include "migrate/suggestions.h"
#include "migrate/summary.h"

struct krc_migration_state {
    struct krc_report report;
    struct krc_advice advice;
    struct krc_target_flags target;
    /* The reasons why a consumer may skip work although its offset was found. */
    krc_findings doubts;
    bool forces, skips_active;
    bool is_of_file;     /* the offsets belong to no group: each "group" is a place in a file */
    bool stays_in_store; /* source and target are the same rows: only their cluster changes */
    struct krc_report_entry entries[]; /* one for each change */
};

extern const struct krc_plan_kind krc_migration_kind;

/* The warning of a change whose group has members in the source.  It is compared by its address. */
extern const char krc_active_in_source[];

/* Sets `*kept` to what the report's line for the i-th change says about the target. */
int krc_migration_note_context(krc_plan *plan, size_t i, struct krc_uuid source_id,
                               const struct krc_line_context **kept, krc_error *error) KRC_MUST_USE;

/* Reads the target's groups, and decides which changes may be committed. */
int krc_migration_read_target(krc_admin *target, krc_plan *plan, krc_error *error) KRC_MUST_USE;

void krc_migration_add_doubts(const krc_plan *plan, krc_findings *findings);

#endif
