/*
 * Doubly linked lists.  Each member has a pointer to the next one, and one to the pointer that
 * leads to itself:
 *
 *     struct thing { struct thing *next, **back; } *first;
 *
 * So a member can be removed without the list.  The macros take the names of both fields, because a
 * member can be in several lists.
 */
#ifndef KRC_BASE_LIST_H
#define KRC_BASE_LIST_H

/* Inserts a member at the pointer `at`: &first, or the `next` of another member. */
#define KRC_LIST_INSERT(at, member, next, back)     \
    do {                                            \
        (member)->next = *(at);                     \
        (member)->back = (at);                      \
        if ((member)->next != NULL)                 \
            (member)->next->back = &(member)->next; \
        *(at) = (member);                           \
    } while (0)

/* Removes a member, and sets its `back` pointer to NULL to show that it is in no list. */
#define KRC_LIST_REMOVE(member, next, back)        \
    do {                                           \
        *(member)->back = (member)->next;          \
        if ((member)->next != NULL)                \
            (member)->next->back = (member)->back; \
        (member)->back = NULL;                     \
    } while (0)

#endif
