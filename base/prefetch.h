/* Asks the processor to load memory into its cache before the program needs it. */
#ifndef KRC_BASE_PREFETCH_H
#define KRC_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

enum { KRC_CACHE_LINE = 64 };

/* Inlining is forced here and in functions that only call this one.  Otherwise GCC finds that such
 * a function has no effect, and removes its calls. */
__attribute__((always_inline)) static inline void krc_prefetch_lines(const uint8_t *bytes,
                                                                     size_t len)
{
    for (size_t at = 0; at < len; at += KRC_CACHE_LINE)
        __builtin_prefetch(bytes + at);
}

#endif
