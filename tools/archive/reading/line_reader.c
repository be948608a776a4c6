/*
 * Reads the lines of a plain or compressed file.
 *
 * Decompresses as a stream, unlike kafka/records/: a file may be one frame of any size.
 */
#include "archive/reading/line_reader.h"

#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/buffer.h"

enum { PIECE = 64 << 10, MAGIC_BYTES = 4 };

struct krc_line_reader {
    krc_line_input_fn *input; /* NULL: it has ended */
    void *arg;
    int (*decode)(struct krc_line_reader *r, krc_error *error); /* appends up to a PIECE of text */
    z_stream gzip;
    ZSTD_DCtx *zstd;
    bool is_in_frame;
    struct krc_buffer text;
    size_t text_at, in_at, in_len;
    uint8_t in[PIECE];
};

static int decode_plain(struct krc_line_reader *r, krc_error *error)
{
    r->in_at = r->in_len;
    return krc_buffer_append(&r->text, r->in, r->in_len, error);
}

static int decode_gzip(struct krc_line_reader *r, krc_error *error)
{
    z_stream *z = &r->gzip;
    z->next_in = r->in + r->in_at;
    z->avail_in = (uInt)(r->in_len - r->in_at);
    z->next_out = r->text.data + r->text.len;
    z->avail_out = PIECE;
    int rc = inflate(z, Z_NO_FLUSH);
    r->in_at = r->in_len - z->avail_in;
    r->text.len += PIECE - z->avail_out;
    r->is_in_frame = rc != Z_STREAM_END;
    if (rc == Z_STREAM_END)
        rc = inflateReset(z);
    if (rc == Z_MEM_ERROR)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for gzip");
    return rc == Z_OK || rc == Z_BUF_ERROR ? KRC_OK
                                           : krc_fail(error, KRC_E_CORRUPT, "corrupt gzip data");
}

static int decode_zstd(struct krc_line_reader *r, krc_error *error)
{
    ZSTD_inBuffer in = {r->in, r->in_len, r->in_at};
    ZSTD_outBuffer out = {r->text.data + r->text.len, PIECE, 0};
    size_t rc = ZSTD_decompressStream(r->zstd, &out, &in);
    r->in_at = in.pos;
    r->text.len += out.pos;
    r->is_in_frame = rc != 0;
    if (ZSTD_getErrorCode(rc) == ZSTD_error_memory_allocation)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for zstd");
    return ZSTD_isError(rc)
               ? krc_fail(error, KRC_E_CORRUPT, "corrupt zstd data (%s)", ZSTD_getErrorName(rc))
               : KRC_OK;
}

/* Replaces the input with at least `least` bytes, unless the file ends. */
static int read_input(struct krc_line_reader *r, size_t least, krc_error *error)
{
    for (r->in_at = r->in_len = 0; r->in_len < least && r->input != NULL;) {
        int got = r->input(r->arg, r->in + r->in_len, PIECE - r->in_len, error);
        KRC_TRY(got);
        if (got == 0)
            r->input = NULL;
        r->in_len += (size_t)got;
    }
    return KRC_OK;
}

static int choose_decoder(struct krc_line_reader *r, krc_error *error)
{
    bool is_ready = true;
    r->decode = decode_plain;
    if (memcmp(r->in, "PAR1", 4) == 0)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "Parquet is not a backup; restore segments or JSON lines");
    if (memcmp(r->in, "\xff\xfe", 2) == 0 || memcmp(r->in, "\xfe\xff", 2) == 0)
        return krc_fail(error, KRC_E_CORRUPT,
                        "the text is UTF-16: convert it with iconv -f UTF-16 -t UTF-8");
    if (memcmp(r->in, "\x1f\x8b", 2) == 0) {
        r->decode = decode_gzip;
        is_ready = inflateInit2(&r->gzip, 16 + MAX_WBITS) == Z_OK;
    } else if (memcmp(r->in, "\x28\xb5\x2f\xfd", 4) == 0) {
        r->decode = decode_zstd;
        r->zstd = ZSTD_createDCtx();
        is_ready = r->zstd != NULL;
    }
    return is_ready ? KRC_OK : krc_fail(error, KRC_E_NOMEM, "out of memory for decompression");
}

int krc_line_reader_open(struct krc_line_reader **reader, krc_line_input_fn *input, void *arg,
                         krc_error *error)
{
    struct krc_line_reader *r = *reader = calloc(1, sizeof *r);
    if (r == NULL)
        return krc_fail_nomem(error, sizeof *r);
    r->input = input;
    r->arg = arg;
    KRC_TRY(krc_buffer_reserve(&r->text, PIECE, error));
    KRC_TRY(read_input(r, MAGIC_BYTES, error));
    return choose_decoder(r, error);
}

void krc_line_reader_close(struct krc_line_reader *r)
{
    if (r == NULL)
        return;
    if (r->decode == decode_gzip)
        inflateEnd(&r->gzip);
    ZSTD_freeDCtx(r->zstd);
    krc_buffer_free(&r->text);
    free(r);
}

/* Drops the lines that were returned.  1: there is more text; 0: the end. */
static int add_text(struct krc_line_reader *r, krc_error *error)
{
    size_t kept = r->text.len -= r->text_at;
    if (r->text_at > 0)
        memmove(r->text.data, r->text.data + r->text_at, kept);
    r->text_at = 0;
    if (kept > KRC_LINE_BYTES_MAX - PIECE)
        return krc_fail(error, KRC_E_TOO_LARGE, "the line is longer than 1 GiB");
    KRC_TRY(krc_buffer_reserve(&r->text, kept + PIECE, error));
    while (r->text.len == kept) {
        if (r->in_at == r->in_len)
            KRC_TRY(read_input(r, 1, error));
        if (r->in_len == 0 && !r->is_in_frame)
            return 0;
        KRC_TRY(r->decode(r, error));
        if (r->in_len == 0 && r->is_in_frame && r->text.len == kept)
            return krc_fail(error, KRC_E_CORRUPT, "the compressed data is truncated");
    }
    return 1;
}

int krc_line_reader_next(struct krc_line_reader *r, struct krc_bytes *line, krc_error *error)
{
    size_t searched = 0;
    for (int more = 1;; more = add_text(r, error)) {
        KRC_TRY(more);
        const uint8_t *first = r->text.data + r->text_at;
        size_t len = r->text.len - r->text_at;
        const uint8_t *newline = memchr(first + searched, '\n', len - searched);
        if (newline != NULL || !more) {
            *line = (struct krc_bytes){first, newline != NULL ? (size_t)(newline - first) : len};
            r->text_at += line->len + (newline != NULL);
            return len > 0;
        }
        searched = len;
    }
}
