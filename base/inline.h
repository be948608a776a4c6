#ifndef KRC_BASE_INLINE_H
#define KRC_BASE_INLINE_H

/* Inlines a function that runs for each batch into its callers in the same file.  With one record in a
 * batch, saving and restoring registers would take longer than such a function's work. */
#ifdef __clang__ /* it warns if an inline function that is not static calls one that is */
#define KRC_INLINE __attribute__((always_inline))
#else
#define KRC_INLINE __attribute__((always_inline)) inline
#endif

#endif
