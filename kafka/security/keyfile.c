/*
 * Reads certificates and keys, and finds out their format.
 */
#include "kafka/security/keyfile.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/files.h"
#include "base/shell.h"

/* ---- Files ---------------------------------------------------------------------------------- */

static int read_file(struct krc_keyfile *file, const char *path, krc_error *error)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return krc_fail_errno(error, "%s: cannot open %s", file->property, path);
    int rc = KRC_OK;
    if (krc_read_to_end(fd, &file->bytes, KRC_KEYFILE_MAX) != 0)
        rc = krc_fail_errno(error, "%s: cannot read %s", file->property, path);
    else if (file->bytes.len > KRC_KEYFILE_MAX)
        rc = krc_fail(error, KRC_E_TOO_LARGE,
                      "%s: too large for certificates: over %d bytes, up to %s", file->property,
                      KRC_KEYFILE_MAX, path);
    close(fd);
    return rc;
}

/* Reads all files of a directory, one after the other. */
static int read_folder(struct krc_keyfile *file, DIR *folder, const char *path, krc_error *error)
{
    for (struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        char name[PATH_MAX];
        struct stat st;
        if (snprintf(name, sizeof name, "%s/%s", path, entry->d_name) >= (int)sizeof name ||
            stat(name, &st) != 0 || !S_ISREG(st.st_mode))
            continue;
        KRC_TRY(read_file(file, name, error));
        KRC_TRY(krc_buffer_append(&file->bytes, "\n", 1, error));
    }
    return KRC_OK;
}

/* Detects the file's format: JKS has a magic number, and PKCS12 is a DER sequence.  As in Java,
 * either format is accepted when the configured type names the other. */
static int find_type(struct krc_keyfile *file, const char *path, const char *type, krc_error *error)
{
    enum { DER_SEQUENCE = 0x30 };
    uint32_t magic = file->bytes.len >= 4 ? krc_be32(file->bytes.data) : 0;
    if (magic == 0xcececece)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "%s is a JCEKS store; convert it with: keytool -importkeystore "
                        "-srckeystore %s -destkeystore %s.p12 -deststoretype PKCS12",
                        file->name, KRC_SHELL(NULL, path), KRC_SHELL(NULL, path));
    if (magic == 0xfeedfeed)
        file->format = KRC_FILE_JKS;
    else if (strcmp(type, "PKCS12") == 0 ||
             (strcmp(type, "PEM") != 0 && magic >> 24 == DER_SEQUENCE))
        file->format = KRC_FILE_PKCS12;
    return KRC_OK;
}

int krc_keyfile_read(struct krc_keyfile *file, const char *property, const char *path,
                     const char *type, krc_error *error)
{
    file->property = property;
    snprintf(file->name, sizeof file->name, "%s: %s", property, path);
    /* Allocate all at once: growing the buffer would leave copies of a key in freed memory. */
    KRC_TRY(krc_buffer_reserve(&file->bytes, KRC_KEYFILE_MAX + 2, error));
    DIR *folder = opendir(path);
    if (folder != NULL) {
        int rc = read_folder(file, folder, path, error);
        closedir(folder);
        return rc;
    }
    KRC_TRY(read_file(file, path, error));
    return find_type(file, path, type, error);
}

/* ---- Texts ---------------------------------------------------------------------------------- */

/* Returns the length of "-----BEGIN A LABEL-----"; 0: `at` is not at a label. */
static size_t label_length(const char *at)
{
    if (strncmp(at, "-----", 5) != 0)
        return 0;
    const char *end = strstr(at + 5, "-----");
    return end != NULL ? (size_t)(end + 5 - at) : 0;
}

/*
 * A property may have the PEM text on one line, with or without blanks instead of line ends:
 *
 *     -----BEGIN CERTIFICATE----- MIIB... ... -----END CERTIFICATE-----
 *
 * Puts labels on lines of their own, and the text between them on lines of up to 64 characters.
 * Text with line ends is unchanged.
 */
static int append_lines(struct krc_buffer *to, const char *text, krc_error *error)
{
    enum { LINE = 64 };
    if (strchr(text, '\n') != NULL)
        KRC_TRY(krc_buffer_append(to, text, strlen(text), error));
    else
        for (const char *at = text + strspn(text, " \t"); *at != '\0'; at += strspn(at, " \t")) {
            size_t len = label_length(at);
            if (len == 0)
                len = 1 + strcspn(at + 1, " \t-");
            if (*at != '-' && len > LINE)
                len = LINE;
            KRC_TRY(krc_buffer_append(to, at, len, error));
            KRC_TRY(krc_buffer_append(to, "\n", 1, error));
            at += len;
        }
    return krc_buffer_append(to, "\n", 1, error);
}

int krc_keyfile_text(struct krc_keyfile *file, const char *property, const char *first,
                     const char *second, krc_error *error)
{
    file->property = property;
    snprintf(file->name, sizeof file->name, "%s", property);
    /* Each line has at least one character, so line ends at most double the size. */
    KRC_TRY(krc_buffer_reserve(&file->bytes, 2 * (strlen(first) + strlen(second) + 1), error));
    KRC_TRY(append_lines(&file->bytes, first, error));
    return append_lines(&file->bytes, second, error);
}

/* Nothing was ever written beyond `len`, and wiping those megabytes would make them resident. */
void krc_keyfile_wipe(struct krc_keyfile *file)
{
    file->bytes.capacity = file->bytes.len;
    krc_buffer_wipe(&file->bytes);
}
