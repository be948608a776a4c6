/*
 * Describes command-line flags as tables, which say where each value is stored and which values are
 * valid.  The parser, --help, the manual and the shell completions all use these tables.
 */
#ifndef KRC_CMD_FLAGS_H
#define KRC_CMD_FLAGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cmd_flag;

/* Stores a flag's value in `target`, the struct that the flag's section fills.  `typed` is the flag
 * as the user wrote it.  Returns CMD_DONE or CMD_ANSWERED, or reports an error and returns
 * CMD_USAGE or CMD_FAILED. */
typedef int cmd_flag_fn(void *target, const struct cmd_flag *flag, const char *typed, char *value);

/* What happens if a flag is given again with another value.  The same value is always accepted. */
enum cmd_repeat {
    /* The setter is called for each value, and either collects the values or keeps the last. */
    CMD_REPEAT_SETS,
    /* The last value is used, and a warning is printed.  The flag must not change any record. */
    CMD_REPEAT_WARNS,
    /* Repeating the flag is an error.  This is for flags that name a group, a cluster, a store or
     * an output, or that select records. */
    CMD_REPEAT_REFUSED,
    /* The value is NAME=VALUE, and counts as a use of the flag whose `property` is NAME. */
    CMD_REPEAT_BY_NAME,
};

struct cmd_flag {
    /* The short option, or 0 if the flag has no short form. */
    char letter;
    /* The long option, or NULL if the flag has no long form. */
    const char *name;
    /* The value's placeholder in --help, or the allowed values as "a|b".  It is NULL if the flag
     * takes no value. */
    const char *value;
    /* The flag's description, which --help word-wraps. */
    const char *help;
    cmd_flag_fn *set;
    /* The offset of the field in the target struct that the generic setters write to. */
    size_t at;
    int64_t least, most;
    /* The name of the Kafka property that the flag sets. */
    const char *property;
    enum cmd_repeat repeat;
    /* A shorter description for -h, if `help` is long.  May be NULL. */
    const char *brief;

    /*
     * Which of the commands that include this table use the flag, as "read|txns abort": only the
     * commands in `only_in`, or all except those in `not_in`.  The other commands refuse the flag.
     */
    const char *only_in, *not_in;
};

/* A group of flags that fill the same struct, and appear under one heading of --help. */
struct cmd_section {
    const char *title;            /* NULL: the flags continue the previous section */
    const struct cmd_flag *flags; /* the list ends with an empty entry */
    /* The offset, in the command's arguments, of the struct that these flags fill. */
    size_t at;
};

/* Whether `typed` is the flag, "-x" or "--name". */
bool cmd_flag_is(const struct cmd_flag *flag, const char *typed);
bool cmd_flag_is_used(const struct cmd_flag *flag, const char *command);

/* Whether a list "a|b" has the word.  Both may be NULL. */
bool cmd_is_listed(const char *list, const char *word);

/* ---- Setters, of what is `at` in the target --------------------------------------------- */

/* Sets a bool to true. */
cmd_flag_fn cmd_set_true;
/* Stores the value as a string pointer. */
cmd_flag_fn cmd_set_text;
/* Parses an int64_t between the flag's `least` and `most`.  A `most` of 0 means INT64_MAX. */
cmd_flag_fn cmd_set_number;
/* Parses a positive duration such as "30d" into an int64_t of milliseconds. */
cmd_flag_fn cmd_set_duration;
/* The same for a period that may be months long, so it refuses the unit m. */
cmd_flag_fn cmd_set_period;
/* Sets an enum to the flag's `least` plus the index of the value in the flag's "a|b" list. */
cmd_flag_fn cmd_set_choice;
/* Sets a bool, for a flag that accepts only one value. */
cmd_flag_fn cmd_set_constant;

/* Returns the index of a value in the flag's "a|b", or reports an error and returns -1. */
int cmd_choice(const struct cmd_flag *flag, const char *typed, const char *value);

#endif
