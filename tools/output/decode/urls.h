/*
 * The URLs of a schema registry.  A list of them is separated by commas or blanks.
 */
#ifndef KRC_OUTPUT_DECODE_URLS_H
#define KRC_OUTPUT_DECODE_URLS_H

#include "base/buffer.h"

/* Checks the value of schema.registry.url.  `urls` gets the list without credentials, so that it
 * can be printed and stored; `user_info` gets them as USER:PASSWORD, or "".  Both end with a NUL. */
int krc_urls_parse(const char *text, struct krc_buffer *urls, struct krc_buffer *user_info,
                   krc_error *error) KRC_MUST_USE;

/* Returns the next URL of a list, or NULL after the last. */
const char *krc_urls_next(const char *url);

/* The length of a URL in a list, without slashes at its end. */
size_t krc_url_length(const char *url);

/* Whether a redirect may be followed: to HTTP or HTTPS, and never away from HTTPS. */
bool krc_url_may_lead_to(const char *from, const char *to);

/* Whether scheme, host and port are the same. */
bool krc_url_same_origin(const char *a, const char *b);

/* Appends a segment of a path or a value of a query, and no NUL. */
int krc_url_append_escaped(struct krc_buffer *url, const char *text, size_t len,
                           krc_error *error) KRC_MUST_USE;

#endif
