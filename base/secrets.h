/*
 * Keeps secrets out of messages.  No message quotes a property that is a secret.  But by a slip, a
 * secret can be part of a path, a URL or another text that a message does quote, so each message
 * passes through here.
 */
#ifndef KRC_BASE_SECRETS_H
#define KRC_BASE_SECRETS_H

#include <stdbool.h>
#include <stddef.h>

#define KRC_HIDDEN "[hidden]"

/* Returns whether the text has a URL's credentials, a setting such as password=, or a private key. */
bool krc_has_secret(const char *text);

/* Replaces them with KRC_HIDDEN, in an array of `size` bytes.  What does not fit is cut off. */
void krc_hide_secrets(char *text, size_t size);

#endif
