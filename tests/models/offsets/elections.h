#ifndef KRC_TESTS_MODELS_OFFSETS_ELECTIONS_H
#define KRC_TESTS_MODELS_OFFSETS_ELECTIONS_H

#include "offsets/offsets.h"

/* Runs this model, marks the rows of the table that were used, and prints a summary. */
void model_elections(bool row_seen[KRC_OFFSET_STATE_COUNT][KRC_OFFSET_EVENT_COUNT]);

#endif
