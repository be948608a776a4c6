/*
 * The names of staged files.  A file is staged at the top of a directory, so that the
 * subdirectories hold only complete files: as LAST-PART.tmp, or if it is shared, as NAME~UPLOAD.tmp
 * with "+" for each "/".  If that is too long for one name, it keeps its slashes, below
 * KRC_LONG_STAGED.
 */
#ifndef KRC_ARCHIVE_STAGED_NAME_H
#define KRC_ARCHIVE_STAGED_NAME_H

#include "archive/storage.h"

#define KRC_LONG_STAGED "_krc/staged/"
enum { KRC_UPLOAD_DIGITS = 16 };
struct krc_staged_name {
    char text[KRC_FILE_NAME_MAX + KRC_UPLOAD_DIGITS + sizeof KRC_LONG_STAGED "~" KRC_STAGED];
};
struct krc_staged_name krc_staged_name_of(const char *name, const char *upload);

/* Reverses krc_staged_name_of, and overwrites `text` to do so. */
struct krc_entry krc_parse_staged_name(char *text);

#endif
