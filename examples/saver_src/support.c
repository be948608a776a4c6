/*
 * The clock, memory, the log, and the first failure of a round.
 */
#include "private.h"

int64_t monotonic_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Without memory the program ends, which is as safe as any other crash. */
void *resized(void *array, size_t count, size_t size)
{
    void *larger = realloc(array, count * size + 1);
    if (larger == NULL) {
        fputs("out of memory\n", stderr);
        exit(1);
    }
    return larger;
}

char *copy_of(const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(resized(NULL, size, 1), text, size);
}

const char *property(const saver *s, const char *name, const char *otherwise)
{
    const char *value = krc_config_get(s->options.config, name);
    return value != NULL && value[0] != '\0' ? value : otherwise;
}

/* Returns the length of the UTF-8 character at `c`, or 0 if it is invalid or a control character. */
static size_t printable_length(const unsigned char *c)
{
    static const uint32_t lowest[] = {[2] = 0xa0, 0x800, 0x10000};
    if (c[0] < 0xc0 || c[0] > 0xf4)
        return c[0] >= ' ' && c[0] <= '~';
    size_t len = c[0] < 0xe0 ? 2 : c[0] < 0xf0 ? 3 : 4, i = 1;
    uint32_t code = c[0] & (0x7fU >> len);
    for (; i < len && (c[i] & 0xc0) == 0x80; i++)
        code = code << 6 | (c[i] & 0x3fU);
    bool is_surrogate = code >= 0xd800 && code <= 0xdfff;
    return i == len && code >= lowest[len] && code <= 0x10ffff && !is_surrogate ? len : 0;
}

/* Quotes a short flag's value for a suggested command.  A value that a message cannot show exactly
 * becomes <...>, which a shell refuses to run. */
struct shell_text shell_argument(const char *flag, const char *value)
{
    struct shell_text out = {""};
    append_text(out.text, sizeof out.text, "%s%s'", flag, *value == '-' ? "" : " ");
    for (size_t len; *value != '\0'; value += len) {
        len = printable_length((const unsigned char *)value);
        if (len == 0 ||
            strlen(out.text) + 6 > sizeof out.text) { /* an escape, a quote and the NUL */
            snprintf(out.text, sizeof out.text, "%s <...>", flag);
            return out;
        }
        append_text(out.text, sizeof out.text, *value == '\'' ? "'\\''" : "%.*s", (int)len, value);
    }
    append_text(out.text, sizeof out.text, "'");
    return out;
}

/* A message may quote a bad record, and must still be fit for a log and for a column of text. */
KRC_PRINTF(3, 0) static void format_line(char *line, size_t size, const char *format, va_list args)
{
    vsnprintf(line, size, format, args);
    line[strcspn(line, "\n")] = '\0';
    for (size_t len; *line != '\0'; line += len)
        if ((len = printable_length((const unsigned char *)line)) == 0)
            *line = '?';
}

void append_text(char *text, size_t size, const char *format, ...)
{
    size_t len = strlen(text);
    va_list args;
    va_start(args, format);
    format_line(text + len, size - len, format, args);
    va_end(args);
}

void write_log(saver *s, enum krc_level level, const char *format, ...)
{
    char line[sizeof s->why];
    void *arg;
    va_list args;
    va_start(args, format);
    format_line(line, sizeof line, format, args);
    va_end(args);
    krc_log_fn *log = krc_config_get_log(s->options.config, &arg);
    if (s->options.save != NULL && log != NULL)
        log(arg, level, line);
    else
        fprintf(stderr, "%s\n", line);
}

void set_failure(saver *s, enum failure failure, const char *format, ...)
{
    if (s->failure != NO_FAILURE)
        return;
    va_list args;
    va_start(args, format);
    /* The rest of `why` is for the record's place, and for advice. */
    format_line(s->why, sizeof s->error.message, format, args);
    va_end(args);
    s->failure = failure;
}

void saver_fail(saver *s, const char *why)
{
    set_failure(s, FINAL, "%s", why);
}

void saver_retry(saver *s, const char *why)
{
    s->must_shrink |= s->failure == NO_FAILURE; /* the records before this one may succeed */
    set_failure(s, TEMPORARY, "%s", why);
}

/* A partition is not found if the group has just taken it away. */
bool check_kafka(saver *s, int rc)
{
    bool may_pass = s->has_cluster &&
                    (rc == KRC_E_NOT_FOUND || krc_error_level(&s->error) == KRC_LEVEL_WARNING);
    if (rc < 0)
        set_failure(s, may_pass ? TEMPORARY : FINAL, "%s: %s", krc_code_name(rc), s->error.message);
    return rc >= 0;
}
