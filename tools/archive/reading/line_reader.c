/*
 * Reads the lines of a plain or compressed file.
 *
 * Decompresses as a stream, unlike kafka/records/: a file may be one frame of any size.
 */
#include "archive/reading/line_reader.h"

#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/crc.h"

#ifdef KRC_WITH_ISAL
#include <isa-l/igzip_lib.h>
#endif

enum { PIECE = 64 << 10, PARKED_PIECE = 2 << 10, PARKED_MEMORY = 8 << 20, MAGIC_BYTES = 4 };

/* Reads and decompresses the input. */
struct line_source {
    krc_line_input_fn *input; /* NULL: it has ended */
    void *arg;
    /* Appends up to a PIECE of text. */
    int (*decode)(struct line_source *s, struct krc_buffer *text, krc_error *error);
    z_stream gzip;
    struct inflate_state *isal;
    ZSTD_DCtx *zstd;
    bool is_in_frame, is_after_header;
    size_t in_at, in_len;
    uint8_t in[PIECE];
};

/* The text that a parked reader has not loaded yet. */
struct parked_text {
    struct krc_spool spool;
    struct krc_spool_cursor cursor;
    int64_t at;
    krc_error *failure; /* comes after the text; or NULL */
};

struct krc_line_reader {
    struct line_source *source; /* NULL: the reader is parked */
    struct parked_text parked;
    struct krc_buffer text;
    size_t text_at;
};

/* ---- Decompressing --------------------------------------------------------------------------- */

static int decode_plain(struct line_source *s, struct krc_buffer *text, krc_error *error)
{
    s->in_at = s->in_len;
    return krc_buffer_append(text, s->in, s->in_len, error);
}

static int inflate_with_zlib(struct line_source *s, struct krc_buffer *text, int flush,
                             krc_error *error)
{
    z_stream *z = &s->gzip;
    z->next_in = s->in + s->in_at;
    z->avail_in = (uInt)(s->in_len - s->in_at);
    z->next_out = text->data + text->len;
    z->avail_out = PIECE;
    int rc = inflate(z, flush);
    s->in_at = s->in_len - z->avail_in;
    text->len += PIECE - z->avail_out;
    s->is_in_frame = rc != Z_STREAM_END;
    if (rc == Z_STREAM_END)
        rc = inflateReset(z);
    if (rc == Z_MEM_ERROR)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for gzip");
    return rc == Z_OK || rc == Z_BUF_ERROR ? KRC_OK
                                           : krc_fail(error, KRC_E_CORRUPT, "corrupt gzip data");
}

#ifdef KRC_WITH_ISAL

/* zlib reads each member's header, because ISA-L 2.30 forgets its flags if it comes in pieces. */
static int pass_gzip_header(struct line_source *s, struct krc_buffer *text, krc_error *error)
{
    enum { BEFORE_BLOCK = 128 };
    KRC_TRY(inflate_with_zlib(s, text, Z_BLOCK, error));
    if (!(s->gzip.data_type & BEFORE_BLOCK))
        return KRC_OK;
    if (s->isal == NULL && (s->isal = malloc(sizeof *s->isal)) == NULL)
        return krc_fail_nomem(error, sizeof *s->isal);
    isal_inflate_init(s->isal);
    s->isal->crc_flag = ISAL_GZIP_NO_HDR_VER;
    s->is_after_header = true;
    inflateReset(&s->gzip);
    return KRC_OK;
}

static int decode_gzip(struct line_source *s, struct krc_buffer *text, krc_error *error)
{
    if (!s->is_after_header)
        return pass_gzip_header(s, text, error);
    struct inflate_state *z = s->isal;
    z->next_in = s->in + s->in_at;
    z->avail_in = (uint32_t)(s->in_len - s->in_at);
    z->next_out = text->data + text->len;
    z->avail_out = PIECE;
    int rc = isal_inflate(z);
    krc_leave_vectors();
    if (rc != ISAL_DECOMP_OK)
        return krc_fail(error, KRC_E_CORRUPT, "corrupt gzip data");
    s->in_at = s->in_len - z->avail_in;
    text->len += PIECE - z->avail_out;
    s->is_in_frame = s->is_after_header = z->block_state != ISAL_BLOCK_FINISH;
    return KRC_OK;
}

#else

static int decode_gzip(struct line_source *s, struct krc_buffer *text, krc_error *error)
{
    return inflate_with_zlib(s, text, Z_NO_FLUSH, error);
}

#endif

static int decode_zstd(struct line_source *s, struct krc_buffer *text, krc_error *error)
{
    ZSTD_inBuffer in = {s->in, s->in_len, s->in_at};
    ZSTD_outBuffer out = {text->data + text->len, PIECE, 0};
    size_t rc = ZSTD_decompressStream(s->zstd, &out, &in);
    s->in_at = in.pos;
    text->len += out.pos;
    s->is_in_frame = rc != 0;
    if (ZSTD_getErrorCode(rc) == ZSTD_error_memory_allocation)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for zstd");
    return ZSTD_isError(rc)
               ? krc_fail(error, KRC_E_CORRUPT, "corrupt zstd data (%s)", ZSTD_getErrorName(rc))
               : KRC_OK;
}

/* Replaces the input with at least `least` bytes, unless the file ends. */
static int read_input(struct line_source *s, size_t least, krc_error *error)
{
    for (s->in_at = s->in_len = 0; s->in_len < least && s->input != NULL;) {
        int got = s->input(s->arg, s->in + s->in_len, PIECE - s->in_len, error);
        KRC_TRY(got);
        if (got == 0)
            s->input = NULL;
        s->in_len += (size_t)got;
    }
    return KRC_OK;
}

static int choose_decoder(struct line_source *s, krc_error *error)
{
    bool is_ready = true;
    s->decode = decode_plain;
    if (memcmp(s->in, "PAR1", 4) == 0)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "Parquet is not a backup; restore segments or JSON lines");
    if (memcmp(s->in, "\xff\xfe", 2) == 0 || memcmp(s->in, "\xfe\xff", 2) == 0)
        return krc_fail(error, KRC_E_CORRUPT,
                        "the text is UTF-16: convert it with iconv -f UTF-16 -t UTF-8");
    if (memcmp(s->in, "\x1f\x8b", 2) == 0) {
        s->decode = decode_gzip;
        is_ready = inflateInit2(&s->gzip, 16 + MAX_WBITS) == Z_OK;
    } else if (memcmp(s->in, "\x28\xb5\x2f\xfd", 4) == 0) {
        s->decode = decode_zstd;
        s->zstd = ZSTD_createDCtx();
        is_ready = s->zstd != NULL;
    }
    return is_ready ? KRC_OK : krc_fail(error, KRC_E_NOMEM, "out of memory for decompression");
}

/* 1: it has appended text; 0: the end. */
static int decode_more(struct line_source *s, struct krc_buffer *text, krc_error *error)
{
    size_t kept = text->len;
    KRC_TRY(krc_buffer_reserve(text, kept + PIECE, error));
    while (text->len == kept) {
        if (s->in_at == s->in_len)
            KRC_TRY(read_input(s, 1, error));
        if (s->in_len == 0 && !s->is_in_frame)
            return 0;
        KRC_TRY(s->decode(s, text, error));
        if (s->in_len == 0 && s->is_in_frame && text->len == kept)
            return krc_fail(error, KRC_E_CORRUPT, "the compressed data is truncated");
    }
    return 1;
}

static void close_source(struct krc_line_reader *r)
{
    struct line_source *s = r->source;
    if (s == NULL)
        return;
    if (s->decode == decode_gzip)
        inflateEnd(&s->gzip);
    ZSTD_freeDCtx(s->zstd);
    free(s->isal);
    free(s);
    r->source = NULL;
}

/* ---- Parking --------------------------------------------------------------------------------- */

/* The lines before the damage are still to be returned. */
static int spool_rest(struct krc_line_reader *r, krc_error *error)
{
    krc_error failure;
    int more = 1;
    for (; more == 1; more = decode_more(r->source, &r->text, &failure)) {
        KRC_TRY(krc_spool_append(&r->parked.spool, r->text.data + r->text_at,
                                 r->text.len - r->text_at, error));
        r->text.len = r->text_at = 0;
    }
    if (more != KRC_E_CORRUPT)
        return krc_return(more, &failure, error);
    if ((r->parked.failure = malloc(sizeof failure)) == NULL)
        return krc_fail_nomem(error, sizeof failure);
    *r->parked.failure = failure;
    return KRC_OK;
}

int krc_line_reader_park(struct krc_line_reader *r, struct krc_scratch **scratch, krc_error *error)
{
    if (*scratch == NULL &&
        (*scratch = krc_scratch_new(krc_scratch_directory(), PARKED_MEMORY)) == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for overlapping files");
    r->parked.spool.scratch = *scratch;
    KRC_TRY(spool_rest(r, error));
    KRC_TRY(krc_spool_seal(&r->parked.spool, error));
    close_source(r);
    krc_buffer_free(&r->text);
    return krc_buffer_reserve(&r->text, PARKED_PIECE, error);
}

/* Returns as decode_more.  It fills the buffer, which grows only for a long line. */
static int load_more(struct parked_text *p, struct krc_buffer *text, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(text, text->len + PARKED_PIECE / 4, error));
    size_t room = text->capacity - text->len;
    int got = krc_spool_read(&p->spool, &p->cursor, p->at, text->data + text->len,
                             room < PIECE ? room : PIECE, error);
    KRC_TRY(got);
    p->at += got;
    text->len += (size_t)got;
    return got == 0 && p->failure != NULL ? krc_return(KRC_E_CORRUPT, p->failure, error) : got > 0;
}

/* ---- Lines ----------------------------------------------------------------------------------- */

int krc_line_reader_open(struct krc_line_reader **reader, krc_line_input_fn *input, void *arg,
                         krc_error *error)
{
    struct krc_line_reader *r = *reader = calloc(1, sizeof *r);
    if (r == NULL || (r->source = calloc(1, sizeof *r->source)) == NULL)
        return krc_fail_nomem(error, sizeof *r->source);
    r->source->input = input;
    r->source->arg = arg;
    KRC_TRY(krc_buffer_reserve(&r->text, PIECE, error));
    KRC_TRY(read_input(r->source, MAGIC_BYTES, error));
    return choose_decoder(r->source, error);
}

void krc_line_reader_close(struct krc_line_reader *r)
{
    if (r == NULL)
        return;
    close_source(r);
    krc_spool_clear(&r->parked.spool);
    free(r->parked.failure);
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
    return r->source != NULL ? decode_more(r->source, &r->text, error)
                             : load_more(&r->parked, &r->text, error);
}

int64_t krc_line_reader_unused(const struct krc_line_reader *r)
{
    const struct line_source *s = r->source;
    size_t text = r->text.len - r->text_at;
    if (s == NULL || (s->decode != decode_plain && (s->is_in_frame || text > 0)))
        return -1;
    return (int64_t)(text + s->in_len - s->in_at);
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
