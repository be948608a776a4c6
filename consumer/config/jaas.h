/*
 * The value of "sasl.jaas.config", as Kafka's clients read it:
 *
 *     MODULE FLAG NAME=VALUE NAME="VALUE" NAME='VALUE' ... ;
 *
 * MODULE is a Java class; FLAG is required, requisite, sufficient or optional.  A word ends before
 * a blank or one of = ; " ' / (Kafka's clients allow fewer characters without quotes).  A quoted
 * text ends at the same quote, in the same line.  In it, \a \b \f \n \r \t \v are as in C, \0 to
 * \377 (octal) are Latin-1 characters, and \c is c for any other c.  Between words, // and / begin
 * a comment to the end of the line, and slash-star one to star-slash.
 */
#ifndef KRC_CONSUMER_CONFIG_JAAS_H
#define KRC_CONSUMER_CONFIG_JAAS_H

#include "base/buffer.h"

enum { KRC_JAAS_MAX = 16 };

struct krc_jaas {
    const char *module;
    struct {
        const char *name, *value;
    } options[KRC_JAAS_MAX]; /* if a name is repeated, the last one applies */
    size_t count;
    /* Holds all the parsed strings.  Free it with krc_buffer_wipe. */
    struct krc_buffer text;
};

/* Parses sasl.jaas.config.  Returns KRC_E_INVALID for a syntax error.  The message does not quote
 * the text, which contains a secret. */
int krc_jaas_parse(struct krc_jaas *jaas, const char *text, krc_error *error) KRC_MUST_USE;

#endif
