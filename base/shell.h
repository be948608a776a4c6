/*
 * Quotes the arguments of the commands that messages suggest.  A user pastes such a command into a
 * shell, so it must either act on exactly the name that krc means, or not run at all.
 * python/krc/sql/_shell.py and the saver have their own functions.
 */
#ifndef KRC_BASE_SHELL_H
#define KRC_BASE_SHELL_H

struct krc_shell_text {
    char text[512];
};

/*
 * Returns a flag with its value, as in `-g 'billing team'`.  If `flag` is NULL, the value is a path
 * that stands alone.  The result is printable, so a message does not change it.
 *
 * A value that begins with a dash is joined to its flag, and such a path gets "./".  A value that
 * is too long, ends with a newline or has a secret becomes `<...>`, which a shell refuses to run.
 */
struct krc_shell_text krc_shell_argument(const char *flag, const char *value);

/* For a "%s" in a message.  The text is valid until the end of the statement. */
#define KRC_SHELL(flag, value) (krc_shell_argument(flag, value).text)

#endif
