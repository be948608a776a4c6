/*
 * Measures texts and terminals.
 */
#include "cmd/common/width.h"

#include <limits.h>
#include <stdbool.h>
#include <string.h>
#include <sys/ioctl.h>
#include <wchar.h>

enum { WIDEST = 300 }; /* a longer cell does not widen the other rows */

size_t cmd_plain_length(const char *text)
{
    size_t len = 0;
    while (text[len] >= ' ' && text[len] <= '~' && text[len] != '\\')
        len++;
    return len;
}

int cmd_text_width(const char *text)
{
    size_t plain = cmd_plain_length(text);
    int columns = plain < WIDEST ? (int)plain : WIDEST;
    text += columns;
    mbstate_t state = {0};
    for (wchar_t c; *text != '\0' && columns < WIDEST;) {
        size_t len = strnlen(text, MB_LEN_MAX), n = mbrtowc(&c, text, len, &state);
        bool is_known = n > 0 && n <= len && wcwidth(c) >= 0;
        columns += is_known ? wcwidth(c) : 1;
        text += is_known ? n : 1;
        if (!is_known)
            state = (mbstate_t){0};
    }
    return columns;
}

int cmd_terminal_width(FILE *out)
{
    enum { USUAL = 80 };
    struct winsize size;
    if (ioctl(fileno(out), TIOCGWINSZ, &size) != 0)
        return 0;
    return size.ws_col > 0 ? size.ws_col : USUAL;
}
