/*
 * Computes a file's checksum, and the intermediate checksums (marks) after each stretch of bytes.
 *
 * When a file outgrows its marks, the stretch doubles and every other mark goes.  So the marks depend
 * only on the bytes, however many runs have written them.
 */
#include "archive/proof.h"

#include "base/bytes.h"

int64_t krc_stretch_of(int64_t bytes)
{
    int64_t stretch = 1 << 20;
    while (bytes / stretch > KRC_MARKS_MAX)
        stretch *= 2;
    return stretch;
}

bool krc_are_marks_of(const char *marks, int64_t bytes)
{
    size_t len = (size_t)(bytes / krc_stretch_of(bytes)) * KRC_MARK_DIGITS;
    return marks == NULL ? len == 0
                         : strspn(marks, "0123456789abcdef") == len && marks[len] == '\0';
}

uint64_t krc_mark_at(const char *marks, size_t index)
{
    char digits[KRC_MARK_DIGITS + 1] = "";
    memcpy(digits, marks + index * KRC_MARK_DIGITS, KRC_MARK_DIGITS);
    return strtoull(digits, NULL, 16);
}

static void halve_marks(char *marks)
{
    size_t kept = 0;
    for (size_t i = 1; i < KRC_MARKS_MAX; i += 2, kept += KRC_MARK_DIGITS)
        memcpy(marks + kept, marks + i * KRC_MARK_DIGITS, KRC_MARK_DIGITS);
    marks[kept] = '\0';
}

static int end_stretch(struct krc_proof *p, size_t count, krc_error *error)
{
    if (count > KRC_MARKS_MAX) {
        halve_marks(p->marks);
        return KRC_OK;
    }
    char *marks = realloc(p->marks, count * KRC_MARK_DIGITS + 1);
    if (marks == NULL)
        return krc_fail_nomem(error, count * KRC_MARK_DIGITS + 1);
    p->marks = marks;
    stpcpy(marks + (count - 1) * KRC_MARK_DIGITS, krc_checksum_text(p->checksum).text);
    return KRC_OK;
}

int krc_proof_extend(struct krc_proof *p, struct krc_bytes bytes, krc_error *error)
{
    for (size_t done = 0, len; p->checksum.is_known && done < bytes.len; done += len) {
        int64_t stretch = krc_stretch_of(p->bytes);
        len = (size_t)krc_least((int64_t)(bytes.len - done), stretch - p->bytes % stretch);
        p->checksum.value = krc_crc64(p->checksum.value, bytes.data + done, len);
        p->bytes += (int64_t)len;
        if (p->bytes % stretch == 0)
            KRC_TRY(end_stretch(p, (size_t)(p->bytes / stretch), error));
    }
    return KRC_OK;
}

int krc_compute_checksum(struct krc_storage *s, const char *name, int64_t bytes, uint64_t *value,
                         krc_error *error)
{
    enum { PIECE_BYTES = 1 << 20 };
    struct krc_buffer piece = {0};
    int rc = 1;
    *value = 0;
    for (int64_t at = 0; rc == 1 && at < bytes; at += PIECE_BYTES) {
        piece.len = 0;
        rc =
            s->ops->read_at(s, name, at, (size_t)krc_least(bytes - at, PIECE_BYTES), &piece, error);
        *value = piece.len > 0 ? krc_crc64(*value, piece.data, piece.len) : *value;
    }
    krc_buffer_free(&piece);
    return rc;
}

int krc_has_checksum(struct krc_storage *s, const char *name, int64_t bytes,
                     struct krc_checksum checksum, krc_error *error)
{
    uint64_t value;
    if (!checksum.is_known)
        return 1;
    int rc = krc_compute_checksum(s, name, bytes, &value, error);
    return rc != 1 ? rc : value == checksum.value;
}
