/*
 * Reports on stderr what happened while partitions were read: events as they occur, and at the end
 * each partition's account, which counts its delivered, aborted and lost offsets.
 */
#ifndef KRC_CMD_ACCOUNT_H
#define KRC_CMD_ACCOUNT_H

#include <krc.h>

/* Which messages the user wants. */
struct cmd_messages {
    bool quiet;   /* print neither notes nor the table of accounts */
    bool verbose; /* also print where each partition ends */
    /* Print the accounts of offsets as JSON, on the last line of stderr. */
    bool account_json;
    bool shows_filtered; /* a filter is set, so accounts show the filtered records */
};

struct cmd_account {
    const char *topic;
    int32_t partition;
    struct krc_account account;
    int64_t undecided;
    int64_t filtered; /* how many of the delivered records the filter has dropped */
};

/*
 * Prints that a partition has caught up, if the user asked for such messages; it is not a finding.
 * Ignores other events.
 */
void cmd_report_caught_up(const struct cmd_messages *messages, const struct krc_event *event);

/* Remembers a transaction that was decided wrongly, for the accounts.  Ignores other events, and NULL. */
void cmd_note_misjudged(const struct krc_event *event);

/* Discards a consumer's pending events.  Use it after an offset lookup, whose reads must not be
 * reported as part of the command's result. */
void cmd_drop_events(krc *handle);

/* Prints the partitions' accounts of offsets, in the form that `messages` selects. */
int cmd_report_accounts(const struct cmd_messages *messages, const struct cmd_account *accounts,
                        size_t count, krc_error *error) KRC_MUST_USE;

/* Prints the accounts if they were reported as JSON.  Nothing may be printed afterwards. */
void cmd_print_last_line(void);

#endif
