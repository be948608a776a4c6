/*
 * Implements the binary heap.  The children of member i are 2 i + 1 and 2 i + 2.
 */
#include "util/heap.h"

int krc_heap_add(struct krc_heap *heap, void *member, krc_error *error)
{
    KRC_TRY(KRC_GROW(heap->members, heap->count, error));
    size_t at = heap->count++;
    for (; at > 0 && heap->order(member, heap->members[(at - 1) / 2]) <= 0; at = (at - 1) / 2)
        heap->members[at] = heap->members[(at - 1) / 2];
    heap->members[at] = member;
    return KRC_OK;
}

void krc_heap_reorder(struct krc_heap *heap)
{
    void **members = heap->members, *first = members[0];
    size_t at = 0;
    for (size_t child; (child = 2 * at + 1) < heap->count; at = child) {
        child += child + 1 < heap->count && heap->order(members[child + 1], members[child]) < 0;
        if (heap->order(members[child], first) >= 0)
            break;
        members[at] = members[child];
    }
    members[at] = first;
}

void *krc_heap_take(struct krc_heap *heap)
{
    void *first = heap->members[0];
    heap->members[0] = heap->members[--heap->count];
    krc_heap_reorder(heap);
    return first;
}
