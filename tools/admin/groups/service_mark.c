/*
 * Writes the marks of a service's offsets, and says what a command means for the service.
 */
#include "admin/groups/service_mark.h"

#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/uuid.h"
#include "store/host.h"

#define SERVICE_MARK "krc.sql"
#define RESET_MARK "krc-reset"
#define TABLE_DECIDES                                                                            \
    "so the table krc_checkpoints decides where the service continues, and these offsets count " \
    "only for a topic without rows: to move the service, update next_offset there"
#define MOVE_ERASED                                                                                \
    ". This also erases what a restore or a migration has left for the service, so unless it has " \
    "run since, translate its rows first (krc offsets translate), or it may save its records "     \
    "again"

bool krc_is_service_mark(const char *metadata)
{
    return metadata != NULL &&
           (strstr(metadata, SERVICE_MARK) != NULL || strstr(metadata, RESET_MARK) != NULL);
}

const char *krc_format_service_move(struct krc_arena *texts, const struct krc_service_move *move)
{
    char text[400];
    snprintf(text, sizeof text, SERVICE_MARK " moved topic=%s from=%s@%lld to=%s@%lld exact=%d",
             move->from_topic, krc_letters_of(&move->from_id).text, (long long)move->from_offset,
             krc_letters_of(&move->to_id).text, (long long)move->to_offset, move->is_exact);
    return krc_arena_text(texts, krc_bytes_of(text));
}

const char *krc_service_outcome_text(enum krc_service_outcome outcome)
{
    static const char *const texts[] = {
        [KRC_SERVICE_FOLLOWS] =
            "and takes the new offsets over at its next start if its rows equal the old ones: keep "
            "it stopped until the offsets are committed",
        [KRC_SERVICE_REFUSES] = "and may refuse to start, because not all of its new offsets are "
                                "proven to repeat and skip "
                                "nothing: follow the advice in its refusal then",
        [KRC_SERVICE_UNMARKED] =
            "and may save its records again, because its metadata is dropped: run this again for "
            "that group, and keep the metadata",
    };
    return texts[outcome];
}

void krc_warn_of_service_store(const krc_admin *admin)
{
    if (admin->store != NULL && krc_file_has_checkpoints(admin->store))
        krc_admin_warn(admin,
                       "%s has the table krc_checkpoints, which decides where a service on krc.sql "
                       "continues, and which this does not change: to move the service, update "
                       "next_offset there",
                       admin->store);
}

/* Returns whether the group has a marked offset in any topic.  The list is sorted by group, and
 * `*next` is the first row that an earlier call has not passed. */
static bool has_marked_offset(const krc_committed_list *offsets, const char *group, size_t *next)
{
    const struct krc_committed *row;
    for (; (row = krc_committed_at(offsets, *next)) != NULL && strcmp(row->group, group) <= 0;
         ++*next)
        if (strcmp(row->group, group) == 0 && krc_is_service_mark(row->metadata))
            return true;
    return false;
}

static void unmark_group(const krc_admin *admin, const krc_plan *plan, struct krc_planned *first,
                         const struct krc_planned *end)
{
    bool was_moved = false;
    for (struct krc_planned *p = first; p < end; p++) {
        const struct krc_change *c = &p->change;
        const struct krc_committed *old =
            krc_committed_find(plan->old_offsets, c->group, c->topic, c->partition);
        was_moved |= old != NULL && old->metadata != NULL &&
                     strstr(old->metadata, SERVICE_MARK " moved") != NULL;
        p->metadata = RESET_MARK;
    }
    krc_admin_warn(admin, KRC_SERVICE_MESSAGE, first->change.group,
                   was_moved ? TABLE_DECIDES MOVE_ERASED : TABLE_DECIDES);
}

void krc_plan_unmark_services(const krc_admin *admin, krc_plan *plan)
{
    size_t next_old = 0;
    krc_warn_of_service_store(admin);
    for (size_t i = 0; admin->store == NULL && i < plan->count;) {
        struct krc_planned *first = &plan->list[i];
        bool is_service = has_marked_offset(plan->old_offsets, first->change.group, &next_old);
        for (; i < plan->count && strcmp(plan->list[i].change.group, first->change.group) == 0; i++)
            is_service |= krc_is_service_mark(plan->list[i].metadata);
        if (is_service)
            unmark_group(admin, plan, first, plan->list + i);
    }
}
