/*
 * Writes and checks JSON files that begin with a checksum.
 *
 * The checksum is the CRC-64/XZ of all that follows its 16 digits.
 */
#include "backup/points/seal.h"

#include "base/bytes.h"
#include "util/crc64.h"

#define SEAL_HEAD "{\"checksum\":\""

enum { DIGITS_AT = sizeof SEAL_HEAD - 1, DIGITS = 16, CHECKED_AT = DIGITS_AT + DIGITS };

static struct krc_checksum_text checksum_of(struct krc_bytes text)
{
    return krc_checksum_text(
        (struct krc_checksum){true, krc_crc64(0, text.data + CHECKED_AT, text.len - CHECKED_AT)});
}

int krc_print_sealed(void (*write)(const void *what, FILE *out), const void *what, char **text,
                     krc_error *error)
{
    size_t len = 0;
    *text = NULL;
    FILE *out = open_memstream(text, &len);
    if (out == NULL)
        return krc_fail_nomem(error, BUFSIZ);
    fprintf(out, SEAL_HEAD "%0*d\",", DIGITS, 0);
    write(what, out);
    bool has_failed = ferror(out);
    if (fclose(out) != 0 || has_failed || *text == NULL)
        return krc_fail_nomem(error, len);
    memcpy(*text + DIGITS_AT, checksum_of(krc_bytes_of(*text)).text, DIGITS);
    return KRC_OK;
}

bool krc_seal_holds(struct krc_bytes text)
{
    return text.len >= CHECKED_AT && memcmp(text.data, SEAL_HEAD, DIGITS_AT) == 0 &&
           memcmp(text.data + DIGITS_AT, checksum_of(text).text, DIGITS) == 0;
}
