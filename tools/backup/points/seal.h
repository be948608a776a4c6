/* Writes and checks JSON files that begin with a checksum of their remaining content. */
#ifndef KRC_BACKUP_POINTS_SEAL_H
#define KRC_BACKUP_POINTS_SEAL_H

#include <stdio.h>

#include "base/error.h"

/*
 * Formats a sealed file.  `write` prints the other members, and closes the object.  Free the text
 * after an error, too.
 */
int krc_print_sealed(void (*write)(const void *what, FILE *out), const void *what, char **text,
                     krc_error *error) KRC_MUST_USE;

bool krc_seal_holds(struct krc_bytes text);

#endif
