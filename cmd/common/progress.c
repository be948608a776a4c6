/*
 * Draws the progress line.
 */
#include "cmd/common/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/common/report.h"
#include "cmd/common/times.h"

enum { EVERY_MS = 200, LINE_SIZE = 160 };

void cmd_progress_begin(struct cmd_progress *progress, bool wanted)
{
    int64_t now = cmd_clock_ms();
    *progress = (struct cmd_progress){.wanted = wanted && !cmd_is_quiet() && !cmd_log_is_json() &&
                                                isatty(STDERR_FILENO),
                                      .begun_ms = now,
                                      .next_ms = now + EVERY_MS};
}

void cmd_format_bytes(double bytes, char text[32])
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    size_t unit = 0;
    for (; bytes >= 1024 && unit + 1 < sizeof units / sizeof *units; unit++)
        bytes /= 1024;
    snprintf(text, 32, unit == 0 ? "%.0f %s" : "%.1f %s", bytes, units[unit]);
}

/* Estimated from the share of offsets that are done. */
static void format_left(const struct krc_replay_progress *n, int64_t elapsed_ms, char text[32])
{
    double rest = (double)(n->total_offsets - n->offsets);
    int64_t seconds = rest <= 0 || n->offsets <= 0
                          ? 0
                          : (int64_t)(rest / (double)n->offsets * (double)elapsed_ms / 1000);
    if (seconds > 999 * 3600)
        seconds = 999 * 3600;
    snprintf(text, 32, "%" PRId64 ":%02d:%02d", seconds / 3600, (int)(seconds / 60 % 60),
             (int)(seconds % 60));
}

static void put_line(struct cmd_progress *progress, const char *line, int64_t now)
{
    progress->next_ms = now + EVERY_MS;
    cmd_draw_progress(line);
}

static void draw(struct cmd_progress *progress)
{
    const struct krc_replay_progress *numbers = &progress->numbers;
    char bytes[32], rate[32], left[32], line[LINE_SIZE];
    int64_t now = cmd_clock_ms(), elapsed = now - progress->begun_ms;
    if (now < progress->next_ms)
        return;
    cmd_format_bytes((double)numbers->bytes, bytes);
    cmd_format_bytes((double)numbers->bytes * 1000 / (double)elapsed, rate);
    format_left(numbers, elapsed, left);
    const char *noun = numbers->records == 1 ? "record" : "records";
    if (progress->is_caught_up)
        snprintf(line, sizeof line, "%" PRId64 " %s, %s, caught up", numbers->records, noun, bytes);
    else
        snprintf(line, sizeof line, "%" PRId64 " %s, %s, %s/s, %s left", numbers->records, noun,
                 bytes, rate, left);
    put_line(progress, line, now);
}

void cmd_progress_count(struct cmd_progress *progress, size_t done, size_t total, const char *what)
{
    char line[LINE_SIZE];
    int64_t now = cmd_clock_ms();
    snprintf(line, sizeof line, "%zu of %zu %s", done, total, what);
    if (progress->wanted && now >= progress->next_ms)
        put_line(progress, line, now);
}

void cmd_progress_show(struct cmd_progress *progress, const struct krc_replay_progress *numbers)
{
    progress->numbers = *numbers;
    if (progress->wanted)
        draw(progress);
}

/* Before the first record there is no rate to show. */
void cmd_progress_set_caught_up(struct cmd_progress *progress, bool is_caught_up)
{
    progress->is_caught_up = is_caught_up;
    if (progress->wanted && (is_caught_up || progress->numbers.offsets > 0))
        draw(progress);
    else
        cmd_wipe_progress();
}
