/*
 * The distinct values of a column chunk.  A dictionary that saves too little is closed: it keeps
 * the values of the pages before, and takes no more.
 */
#ifndef KRC_OUTPUT_PARQUET_DICTIONARY_H
#define KRC_OUTPUT_PARQUET_DICTIONARY_H

#include "output/columns/column.h"

/* The dictionary of a column chunk.  Zero the struct before use. */
struct krc_pq_dictionary {
    struct krc_buffer page; /* the values in their PLAIN form */
    uint32_t count;
    bool is_closed;
    struct krc_pq_slot *slots;
    uint32_t capacity; /* a power of two, or 0 */
};

/* When a page of strings gets a dictionary. */
enum krc_pq_demand {
    KRC_PQ_ALWAYS,
    KRC_PQ_IF_SOME_REPEAT, /* more pages follow, which will have more repeats than the first */
    KRC_PQ_IF_MOST_REPEAT,
};

/* These look up the values of a page.  1: `indexes` has a number for each; 0: the page needs another
 * encoding.  Numbers have `size` bytes. */
int krc_pq_look_up_strings(struct krc_pq_dictionary *d, const struct krc_column *leaf,
                           enum krc_pq_demand demand, uint32_t *indexes,
                           krc_error *error) KRC_MUST_USE;
int krc_pq_look_up_numbers(struct krc_pq_dictionary *d, const struct krc_column *leaf, size_t size,
                           uint32_t *indexes, krc_error *error) KRC_MUST_USE;

/* Returns the next string of the dictionary page.  `*at` starts at 0. */
struct krc_bytes krc_pq_next_string(const struct krc_pq_dictionary *d, size_t *at);

size_t krc_pq_dictionary_memory(const struct krc_pq_dictionary *d);

/* Empties the dictionary for reuse. */
void krc_pq_dictionary_clear(struct krc_pq_dictionary *d);

#endif
