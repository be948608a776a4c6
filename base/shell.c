/*
 * Quotes an argument for any POSIX shell.
 */
#include "base/shell.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/names.h"
#include "base/printable.h"
#include "base/secrets.h"

#define PLAIN KRC_NAME_LETTERS ",:/@+="

/* Only printf can write an unprintable character for all shells: dash does not know $'\n'. */
enum quoting { BARE, IN_QUOTES, BY_PRINTF };

static const char opening[][12] = {"", "'", "\"$(printf '"}, closing[][4] = {"", "'", "')\""};

static enum quoting quoting_of(const char *value, size_t len)
{
    if (krc_printable((char[1]){0}, 1, value, len) > len)
        return BY_PRINTF;
    /* zsh expands a leading "=". */
    return len > 0 && *value != '=' && strspn(value, PLAIN) == len ? BARE : IN_QUOTES;
}

/* Writes at most four characters and a NUL, and returns the new end. */
static char *put_byte(char *to, enum quoting quoting, char byte)
{
    /* printf would take a leading dash for an option. */
    if (quoting == BY_PRINTF && (byte == '-' || strchr(PLAIN " ", byte) == NULL))
        return to + snprintf(to, sizeof "\\000", "\\%03o", (unsigned char)byte);
    return stpcpy(to, byte == '\'' ? "'\\''" : (const char[]){byte, '\0'});
}

static const char *separator_of(const char *flag, const char *value)
{
    if (flag == NULL)
        return *value == '-' ? "./" : "";
    return *value != '-' ? " " : flag[1] == '-' ? "=" : "";
}

KRC_COLD struct krc_shell_text krc_shell_argument(const char *flag, const char *value)
{
    struct krc_shell_text out;
    size_t len = strlen(value), i = 0;
    enum quoting quoting = quoting_of(value, len);
    char *start = out.text + snprintf(out.text, sizeof out.text, "%.64s%s",
                                      flag != NULL ? flag : "", separator_of(flag, value));
    char *to = stpcpy(start, opening[quoting]);
    while (i < len && to < out.text + sizeof out.text - sizeof "\\000')\"")
        to = put_byte(to, quoting, value[i++]);
    /* $(...) would drop a final newline. */
    bool is_exact = i == len && (len == 0 || value[len - 1] != '\n') && !krc_has_secret(value);
    stpcpy(is_exact ? to : start, is_exact ? closing[quoting] : "<...>");
    return out;
}
