/*
 * Computes the definition and repetition levels of columns.
 *
 * Levels are derived from the top down, as runs, so the time depends on how often they change.
 */
#include "output/columns/levels.h"

#include <stdlib.h>

static bool reserve_runs(struct krc_levels *l, size_t count)
{
    *l = (struct krc_levels){.runs = malloc((count + 1) * sizeof *l->runs)};
    return l->runs != NULL;
}

static inline void add_run(struct krc_levels *l, size_t count, int repetition, int definition)
{
    struct krc_level_run run = {(uint32_t)count, {(uint8_t)repetition, (uint8_t)definition}};
    if (l->count > 0 && memcmp(l->runs[l->count - 1].levels, run.levels, sizeof run.levels) == 0)
        l->runs[l->count - 1].count += run.count;
    else if (count > 0)
        l->runs[l->count++] = run;
}

static struct krc_gap gap_at(const struct krc_column *c, size_t index)
{
    return index < c->gap_count ? c->gaps[index] : (struct krc_gap){(uint32_t)c->slots, UINT32_MAX};
}

bool krc_levels_of(const struct krc_column *c, const struct krc_levels *outer, struct krc_levels *l)
{
    struct krc_levels rows = {&(struct krc_level_run){.count = (uint32_t)c->rows}, 1};
    struct krc_gap gap = gap_at(c, 0);
    int null = c->defined - !c->type.is_required;
    outer = outer != NULL ? outer : &rows;
    if (!reserve_runs(l, outer->count + 2 * c->gap_count + 1))
        return false;
    for (size_t i = 0, slot = 0, passed = 0; i < outer->count; i++) {
        struct krc_level_run run = outer->runs[i];
        if (run.levels[KRC_DEFINITION] < null) {
            l->runs[l->count++] = run;
            continue;
        }
        if (slot + run.count <= gap.from) {
            run.levels[KRC_DEFINITION] = c->defined;
            l->runs[l->count++] = run;
            slot += run.count;
            continue;
        }
        for (size_t end = slot + run.count, next; slot < end; slot = next) {
            if (slot == gap.to)
                gap = gap_at(c, ++passed);
            next = slot < gap.from ? gap.from : gap.to;
            next = next < end ? next : end;
            add_run(l, next - slot, run.levels[KRC_REPETITION],
                    slot < gap.from ? c->defined : null);
        }
    }
    return true;
}

/* Only empty lists are ever copies. */
bool krc_levels_of_items(const struct krc_column *list, const struct krc_levels *own,
                         struct krc_levels *l)
{
    if (!reserve_runs(l, own->count + 2 * list->values))
        return false;
    for (size_t i = 0, value = 0; i < own->count; i++) {
        struct krc_level_run run = own->runs[i];
        int repetition = run.levels[KRC_REPETITION], definition = run.levels[KRC_DEFINITION];
        for (; definition == list->defined && run.count > 0 && value < list->values; run.count--) {
            size_t items = (size_t)list->numbers[value++];
            add_run(l, 1, repetition, definition + (items > 0));
            if (items > 1)
                add_run(l, items - 1, list->repeated + 1, definition + 1);
        }
        add_run(l, run.count, repetition, definition);
    }
    return true;
}

size_t krc_count_entries(const struct krc_levels *l, int definition)
{
    size_t count = 0;
    for (size_t i = 0; i < l->count; i++)
        count += l->runs[i].levels[KRC_DEFINITION] >= definition ? l->runs[i].count : 0;
    return count;
}
