/*
 * Calls that differ between Linux, macOS and FreeBSD.  `make check-arch` compiles for all three.
 */
#ifndef KRC_BASE_SYSTEM_H
#define KRC_BASE_SYSTEM_H

#include <stddef.h>

/* These make changes durable against a power failure.  They return 0, or -1 with errno set. */
int krc_sync_file(int fd);
int krc_sync_folder(int fd);

/* Tells the kernel that the file will be read sequentially. */
void krc_advise_sequential(int fd);

/* Saves page faults in a block from malloc that is about to be filled, if the system can. */
void krc_advise_huge_pages(void *block, size_t len);

/* Creates a pipe whose ends are closed on exec.  Returns 0, or -1 with errno set. */
int krc_pipe(int ends[2]);

/* Overwrites a secret, even if the memory is not read again. */
void krc_wipe(void *secret, size_t len);

/* Empties a tree of tsearch.  `free_key` may be NULL. */
void krc_tree_free(void **tree, void (*free_key)(void *key));

#endif
