/*
 * Collects and indexes the records around a committed offset.
 */
#include "migrate/match/window.h"

#include <stdlib.h>

/* ---- The window ---------------------------------------------------------------------------- */

int krc_window_init(struct krc_window *window, size_t most, krc_error *error)
{
    *window = (struct krc_window){.most = most};
    window->marks = calloc(2 * most, sizeof *window->marks);
    return window->marks == NULL ? krc_fail_nomem(error, 2 * most * sizeof *window->marks) : KRC_OK;
}

void krc_window_free(struct krc_window *window)
{
    free(window->marks);
    free(window->slots);
    *window = (struct krc_window){0};
}

void krc_window_add_done(struct krc_window *window, const struct krc_mark *mark)
{
    window->marks[window->next] = *mark;
    window->next = (window->next + 1) % window->most;
    if (window->split < window->most)
        window->split++;
    window->count = window->split;
}

static void reverse(struct krc_mark *marks, size_t count)
{
    for (size_t i = 0; i < count / 2; i++) {
        struct krc_mark mark = marks[i];
        marks[i] = marks[count - 1 - i];
        marks[count - 1 - i] = mark;
    }
}

/* Turns a full ring, which begins at `next`, into an array. */
void krc_window_unroll(struct krc_window *window)
{
    if (window->split < window->most)
        return;
    reverse(window->marks, window->next);
    reverse(window->marks + window->next, window->most - window->next);
    reverse(window->marks, window->most);
    window->next = 0;
}

bool krc_window_add_left(struct krc_window *window, const struct krc_mark *mark)
{
    if (window->count - window->split == window->most)
        return false;
    window->marks[window->count++] = *mark;
    return true;
}

/* ---- Slots --------------------------------------------------------------------------------- */

static int compare(const struct krc_content *a, const struct krc_content *b)
{
    if (a->low != b->low)
        return a->low < b->low ? -1 : 1;
    return (a->high > b->high) - (a->high < b->high);
}

static size_t filter_bit(const struct krc_window *window, const struct krc_content *content)
{
    return (size_t)((content->low ^ content->high) % (8 * sizeof window->filter));
}

static int by_content(const void *left, const void *right)
{
    const struct krc_slot *a = left, *b = right;
    int order = compare(&a->content, &b->content);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

int krc_window_index(struct krc_window *window, krc_error *error)
{
    window->slots = calloc(window->count + 1, sizeof *window->slots);
    if (window->slots == NULL)
        return krc_fail_nomem(error, window->count * sizeof *window->slots);
    for (size_t i = 0; i < window->count; i++)
        window->slots[i] = (struct krc_slot){
            .content = window->marks[i].content, .index = i, .left_here = i >= window->split};
    qsort(window->slots, window->count, sizeof *window->slots, by_content);
    for (size_t i = 0; i < window->count; i++) {
        struct krc_slot *slot = &window->slots[i];
        size_t bit = filter_bit(window, &slot->content);
        window->filter[bit / 64] |= (uint64_t)1 << bit % 64;
        struct krc_slot *last = &window->slots[window->slot_count - (window->slot_count > 0)];
        if (window->slot_count > 0 && krc_same_content(&last->content, &slot->content))
            last->left_here += slot->left_here;
        else
            window->slots[window->slot_count++] = *slot;
    }
    return KRC_OK;
}

struct krc_slot *krc_window_find(const struct krc_window *window, const struct krc_content *content)
{
    size_t low = 0, high = window->slot_count, bit = filter_bit(window, content);
    if ((window->filter[bit / 64] >> bit % 64 & 1) == 0)
        return NULL;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = compare(&window->slots[middle].content, content);
        if (order == 0)
            return &window->slots[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}
