/*
 * Searches the values that a decoder visits, such as those of Avro and Protobuf.
 */
#ifndef KRC_OUTPUT_DECODE_VALUE_SEARCH_H
#define KRC_OUTPUT_DECODE_VALUE_SEARCH_H

#include "output/decode/field_search.h"
#include "output/decode/json_printer.h"

/* A container that paths lead into. */
struct krc_search_level {
    uint64_t inner;    /* the paths that continue in it */
    uint64_t any_item; /* those of them that still look for an item of a [] */
    uint64_t ending;   /* the paths that end at it */
    uint64_t unnamed;  /* the paths that leave out its member's name, which is a union's branch */
    int64_t index;     /* of a list's next item */
    enum krc_value_type type;
    bool is_union;
};

/* Only krc_value_search_begin initialises it, because it is large. */
struct krc_value_search {
    struct krc_visitor visitor;
    struct krc_field_search *search;
    uint64_t next;    /* the paths that lead to the next value */
    int depth, aside; /* the containers around the next value, on the paths and off them */
    /* A container that a path ends at is printed as JSON. */
    uint64_t printing;
    struct krc_json_printer printer;
    size_t begins[KRC_PATHS_MAX];
    struct krc_search_level levels[2 * KRC_PATH_STEPS_MAX + 2];
};

/* Afterwards, pass the visitor to a decoder. */
void krc_value_search_begin(struct krc_value_search *v, struct krc_field_search *search);

#endif
