/*
 * JSON files that begin with the checksum of their rest.
 */
#ifndef KRC_BACKUP_POINTS_SEAL_H
#define KRC_BACKUP_POINTS_SEAL_H

#include <stdio.h>

#include "base/error.h"

/* `write` prints the other members, and closes the object.  Free the text after an error, too. */
int krc_print_sealed(void (*write)(const void *what, FILE *out), const void *what, char **text,
                     krc_error *error) KRC_MUST_USE;

bool krc_seal_holds(struct krc_bytes text);

#endif
