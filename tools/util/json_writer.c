/*
 * Writes lines of JSON.
 */
#include "util/json_writer.h"

#include <inttypes.h>

#include "util/json_string.h"

struct krc_json_line krc_line_begin(FILE *out)
{
    putc('{', out);
    return (struct krc_json_line){out, false};
}

void krc_line_end(struct krc_json_line *line)
{
    fputs("}\n", line->out);
}

FILE *krc_line_next(struct krc_json_line *line)
{
    if (line->needs_comma)
        putc(',', line->out);
    line->needs_comma = true;
    return line->out;
}

static FILE *begin_line_value(struct krc_json_line *line, const char *name)
{
    FILE *out = krc_line_next(line);
    if (name != NULL)
        fprintf(out, "\"%s\":", name);
    return out;
}

void krc_line_text(struct krc_json_line *line, const char *name, const char *text)
{
    krc_write_json_text(name, text, krc_line_next(line));
}

void krc_line_integer(struct krc_json_line *line, const char *name, int64_t number)
{
    fprintf(begin_line_value(line, name), "%" PRId64, number);
}

void krc_line_count(struct krc_json_line *line, const char *name, int64_t number)
{
    if (number < 0)
        fputs("null", begin_line_value(line, name));
    else
        krc_line_integer(line, name, number);
}

void krc_line_truth(struct krc_json_line *line, const char *name, bool truth)
{
    fputs(truth ? "true" : "false", begin_line_value(line, name));
}

void krc_line_open(struct krc_json_line *line, const char *name, char bracket)
{
    putc(bracket, begin_line_value(line, name));
    line->needs_comma = false;
}

void krc_line_close(struct krc_json_line *line, char bracket)
{
    putc(bracket, line->out);
    line->needs_comma = true;
}
