/*
 * The flags of a command line as tables: what getopt takes, what --help, the manual and the shells'
 * completions list, where each value goes, and which values are valid.
 */
#ifndef KRC_CMD_FLAGS_H
#define KRC_CMD_FLAGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cmd_flag;

/*
 * Stores a value in the target of its section.  `typed` is the flag as the user wrote it.  Returns
 * CMD_DONE or CMD_ANSWERED, or reports an error and returns CMD_USAGE or CMD_FAILED.
 */
typedef int cmd_flag_fn(void *target, const struct cmd_flag *flag, const char *typed, char *value);

/* What happens if a flag is given again with another value.  The same value is always accepted. */
enum cmd_repeat {
    CMD_REPEAT_SETS,    /* the setter gets each value: it adds them up, or the last one wins */
    CMD_REPEAT_WARNS,   /* the last one wins, with a warning */
    CMD_REPEAT_REFUSED, /* an error; for flags that name a group, a cluster, a store or an output */
    CMD_REPEAT_BY_NAME, /* the value is NAME=VALUE, and counts as the flag with that `property` */
};

struct cmd_flag {
    char letter;      /* 0: none */
    const char *name; /* the long option; NULL: none */
    const char
        *value;       /* what --help calls the value, or all that it may be, as "a|b"; NULL: none */
    const char *help; /* wrapped by --help */
    cmd_flag_fn *set;
    size_t at; /* offsetof in the target, for the setters below */
    int64_t least, most;
    const char *property; /* Kafka's name */
    enum cmd_repeat repeat;
    /*
     * A prefix of `name` that newer flags share.  This prefix and all shorter ones keep meaning
     * this flag.  May be NULL.
     */
    const char *abbreviation;
    /*
     * For a new flag of many commands: a prefix that already means another flag keeps that meaning.
     */
    bool yields_abbreviations;

    /*
     * Which of the commands that include this table use the flag, as "read|txns abort": only the
     * commands in `only_in`, or all except those in `not_in`.  The other commands hide the flag.
     * They accept it for compatibility, and say that it has no effect.
     */
    const char *only_in, *not_in;
    bool narrows;       /* the flag selects a subset, so ignoring it changes the result */
    const char *widest; /* the values, as "a|b", with which the flag does not narrow anything */
};

/* Flags of one target, under a heading of --help. */
struct cmd_section {
    const char *title;            /* NULL: the flags continue the previous section */
    const struct cmd_flag *flags; /* the list ends with an empty entry */
    size_t at;                    /* offsetof their target in the arguments of the command */
};

/* Whether `typed` is the flag, "-x" or "--name". */
bool cmd_flag_is(const struct cmd_flag *flag, const char *typed);
bool cmd_flag_is_used(const struct cmd_flag *flag, const char *command);

/* Whether a list "a|b" has the word.  Both may be NULL. */
bool cmd_is_listed(const char *list, const char *word);

/* ---- Setters, of what is `at` in the target --------------------------------------------- */

cmd_flag_fn cmd_set_true;     /* a bool */
cmd_flag_fn cmd_set_text;     /* a const char * */
cmd_flag_fn cmd_set_number;   /* an int64_t from `least` to `most` (0: INT64_MAX) */
cmd_flag_fn cmd_set_period;   /* an int64_t of milliseconds, from "30d" */
cmd_flag_fn cmd_set_choice;   /* an enum: `least` plus the place of the value in "a|b" */
cmd_flag_fn cmd_set_constant; /* a bool: the flag has one value only */

/* Returns the index of a value in the flag's "a|b", or reports an error and returns -1. */
int cmd_choice(const struct cmd_flag *flag, const char *typed, const char *value);

#endif
