/*
 * Calls that differ between Linux, macOS and FreeBSD.  `make check-arch` compiles for all three.
 */
#ifndef KRC_BASE_SYSTEM_H
#define KRC_BASE_SYSTEM_H

#include <stddef.h>

/* Return when a power cut can no longer undo the changes.  0, or -1 and errno. */
int krc_sync_file(int fd);
int krc_sync_folder(int fd);

/* A hint that the file is read from its begin to its end. */
void krc_advise_sequential(int fd);

/* A pipe whose ends other programs do not inherit.  0, or -1 and errno. */
int krc_pipe(int ends[2]);

/* Overwrites a secret, even if the memory is not read again. */
void krc_wipe(void *secret, size_t len);

/* Empties a tree of tsearch.  `free_key` may be NULL. */
void krc_tree_free(void **tree, void (*free_key)(void *key));

#endif
