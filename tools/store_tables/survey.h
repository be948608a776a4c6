/*
 * Reads the accounts, resets and throughput in an offset store, for krc report.
 */
#ifndef KRC_STORE_TABLES_SURVEY_H
#define KRC_STORE_TABLES_SURVEY_H

#include <krc.h>

struct krc_survey_key {
    const char *group, *topic; /* not validated, and valid only during the callback */
    int32_t partition, history;
};

struct krc_past_reset {
    int64_t time_ms, from, to, lost; /* negative if unknown */
};

struct krc_throughput {
    int64_t from_ms, to_ms, records; /* all are at least 0, and from_ms <= to_ms */
};

struct krc_survey {
    void (*account)(void *arg, struct krc_survey_key key, const struct krc_account *account);
    void (*reset)(void *arg, struct krc_survey_key key, const struct krc_past_reset *reset,
                  const char *reason);
    void (*sample)(void *arg, const struct krc_throughput *sample);
    void *arg;
};

/* Reads, in one transaction, all accounts (also of earlier histories and assignments), all resets,
 * and a replay's throughput. */
int krc_survey_store(const char *store, const struct krc_survey *survey,
                     krc_error *error) KRC_MUST_USE;

#endif
