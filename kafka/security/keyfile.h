/* Loads certificates and keys from a file, a directory, or the text of a property. */
#ifndef KRC_KAFKA_SECURITY_KEYFILE_H
#define KRC_KAFKA_SECURITY_KEYFILE_H

#include "base/buffer.h"

enum { KRC_KEYFILE_MAX = 4 << 20 };

struct krc_keyfile {
    const char *property; /* the property that names the file, or has the text */
    char name[320];       /* describes the file or text in error messages */
    struct krc_buffer bytes;
    enum { KRC_FILE_PEM, KRC_FILE_PKCS12, KRC_FILE_JKS } format;
};

struct krc_password {
    const char *property, *text;
    bool was_requested;
};

/* Reads a file, or all files of a directory, which must be PEM.  If `type` is "", the format is
 * detected from the content.  KRC_E_NOT_FOUND, KRC_E_IO; KRC_E_TOO_LARGE: over KRC_KEYFILE_MAX;
 * KRC_E_UNSUPPORTED: a JCEKS store. */
int krc_keyfile_read(struct krc_keyfile *file, const char *property, const char *path,
                     const char *type, krc_error *error) KRC_MUST_USE;

/* Loads two PEM texts; `second` may be "".  Each may be on a single line. */
int krc_keyfile_text(struct krc_keyfile *file, const char *property, const char *first,
                     const char *second, krc_error *error) KRC_MUST_USE;

/* Overwrites the bytes, and frees them. */
void krc_keyfile_wipe(struct krc_keyfile *file);

#endif
