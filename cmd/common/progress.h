/*
 * The progress line of a long run on a terminal: records, bytes, rate, and the time left or that it
 * has caught up.
 */
#ifndef KRC_CMD_PROGRESS_H
#define KRC_CMD_PROGRESS_H

#include <krc.h>

struct cmd_progress {
    bool wanted;
    bool is_caught_up;
    struct krc_replay_progress numbers;
    int64_t begun_ms, next_ms;
};

/* Shows the line only if it is `wanted`, -q is not given, and stderr is a terminal. */
void cmd_progress_begin(struct cmd_progress *progress, bool wanted);
void cmd_progress_show(struct cmd_progress *progress, const struct krc_replay_progress *numbers);
void cmd_progress_count(struct cmd_progress *progress, size_t done, size_t total, const char *what);
void cmd_progress_set_caught_up(struct cmd_progress *progress, bool is_caught_up);

/* Formats a size, as in "1.5 GiB". */
void cmd_format_bytes(double bytes, char text[32]);

#endif
