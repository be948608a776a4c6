/* A consumer with two partitions that is built by hand, for the tests that judge krc_read's mutants. */
#ifndef KRC_TESTS_BY_HAND_H
#define KRC_TESTS_BY_HAND_H

#include "consumer/read/private.h"
#include "tests/support/fake.h"

static krc handle;
static krc_config config;
static struct krc_client client;
static struct krc_assigned_partition parts[2];
static krc_batch batches[2];
static krc_error error __attribute__((unused));

static inline void build_consumer(void)
{
    static char group[] = "g", rack[] = "";
    config = (krc_config){.group_id = group, .client_rack = rack, .auto_commit = true};
    client = (struct krc_client){0};
    handle = (krc){.config = &config,
                   .client = &client,
                   .assigned = parts,
                   .changed = parts,
                   .assigned_count = 2};
    for (int i = 0; i < 2; i++) {
        parts[i] = (struct krc_assigned_partition){
            .krc = &handle,
            .place = {"t", .partition = i},
            .state = KRC_ASSIGNED_OPEN,
            .resumes = true,
            .reading = {.finished_to = -1, .last_offset = -1, .first_end = -1}};
        batches[i] = (krc_batch){.krc = &handle, .assigned = &parts[i]};
    }
    parts[0].next = parts[0].next_changed = &parts[1];
    steps[0] = '\0';
}

#endif
