/*
 * Parquet: joins records as rows (output/columns/) to the writer (output/parquet/), and says in each
 * file's metadata where its records are from.  docs/reference/tables.md describes the files.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/uuid.h"
#include "output/columns/flat_rows.h"
#include "output/encoders/encoder.h"
#include "output/parquet/writer.h"

#define FORMAT_VERSION "1" /* of the columns and the metadata */

enum { ROWS_AT_ONCE = 512, BYTES_AT_ONCE = 64 << 10 };

/* Between files it is small, because there may be thousands of partitions. */
struct parquet {
    struct krc_rows *rows;
    struct krc_flat_rows *flat; /* NULL unless the columns are listed */
    struct krc_pq_writer *writer;
    int64_t last_offset;
    size_t new_rows, new_bytes; /* that the writer does not know of */
};

static const char *type_that_spark_refuses(const struct krc_type *type)
{
    bool is_timestamp = type->kind == KRC_TYPE_TIMESTAMP || type->kind == KRC_TYPE_LOCAL_TIMESTAMP;
    if (is_timestamp && type->scale == 9)
        return "a timestamp in nanoseconds";
    return type->kind == KRC_TYPE_TIME   ? "a time of day"
           : type->kind == KRC_TYPE_UUID ? "a UUID"
                                         : NULL;
}

static void advise_portable(const struct krc_encoder *e, const struct krc_column *row)
{
    char path[200], text[400];
    for (const struct krc_column *c = row; c < row + row->span; c++) {
        const char *type = type_that_spark_refuses(&c->type);
        if (type == NULL)
            continue;
        krc_column_path(c, path, sizeof path);
        snprintf(text, sizeof text,
                 "the column %s is %s, which Spark cannot read; for files that all engines read, "
                 "replay to a new target with --portable",
                 path, type);
        krc_field_decoder_note_once(e->decoder, KRC_NOTE_NOT_PORTABLE, text);
        return;
    }
}

static int begin_file(struct krc_encoder *e, int64_t offset, krc_error *error)
{
    struct parquet *p = e->state;
    if ((p->rows = malloc(sizeof *p->rows)) == NULL)
        return krc_fail_nomem(error, sizeof *p->rows);
    *p->rows = (struct krc_rows){{e->decoder, e->config->portable_columns,
                                  .listed = e->columns != NULL ? &e->columns->paths : NULL},
                                 .directories = e->columns != NULL ? NULL : e->directories};
    if (e->layout != NULL)
        KRC_TRY(krc_layout_add_text(&p->rows->layout, e->layout, error));
    KRC_TRY(krc_rows_open(p->rows, error));
    if (e->columns != NULL) {
        if ((p->flat = malloc(sizeof *p->flat)) == NULL)
            return krc_fail_nomem(error, sizeof *p->flat);
        *p->flat = (struct krc_flat_rows){e->columns, .nested = p->rows};
        KRC_TRY(krc_flat_rows_open(p->flat, e->stream.place->topic, error));
    }
    struct krc_column *columns = p->flat != NULL ? p->flat->columns : p->rows->columns;
    advise_portable(e, columns);
    KRC_TRY(krc_stream_begin(&e->stream, offset, error));
    return krc_pq_writer_new(&p->writer, columns, &e->compression, e->scratch, &e->stream, error);
}

static int pass_rows(struct parquet *p, krc_error *error)
{
    if (p->flat != NULL)
        KRC_TRY(krc_flat_rows_gather(p->flat, error));
    KRC_TRY(krc_pq_add_rows(p->writer, p->new_rows, p->new_bytes, error));
    p->new_rows = p->new_bytes = 0;
    return KRC_OK;
}

static bool is_enough(size_t rows, size_t bytes)
{
    return rows >= ROWS_AT_ONCE || bytes >= BYTES_AT_ONCE;
}

/* Pages end where the writer gets rows, so that must not depend on where slices end. */
static int write_rows(struct krc_encoder *e, const struct krc_slice *all, krc_error *error)
{
    struct parquet *p = e->state;
    if (p->rows == NULL)
        KRC_TRY(begin_file(e, all->begin->offset, error));
    p->last_offset = all->end[-1].offset;
    for (struct krc_slice part = *all; part.begin < all->end; part.begin = part.end) {
        size_t rows = p->new_rows, bytes = p->new_bytes;
        for (part.end = part.begin; part.end < all->end && !is_enough(rows, bytes); rows++)
            bytes += krc_record_size(part.end++);
        p->new_rows = rows;
        p->new_bytes = bytes;
        KRC_TRY(p->flat != NULL ? krc_flat_rows_add(p->flat, e->stream.place, &part, error)
                                : krc_rows_add(p->rows, e->stream.place, &part, error));
        if (is_enough(rows, bytes))
            KRC_TRY(pass_rows(p, error));
    }
    return KRC_OK;
}

static void close_file(struct krc_encoder *e)
{
    struct parquet *p = e->state;
    krc_pq_writer_free(p->writer);
    if (p->flat != NULL)
        krc_flat_rows_close(p->flat);
    free(p->flat);
    if (p->rows != NULL)
        krc_rows_close(p->rows);
    free(p->rows);
    *p = (struct parquet){0};
}

static const char *decimal(char text[24], int64_t number)
{
    snprintf(text, 24, "%" PRId64, number);
    return text;
}

static int seal(struct krc_encoder *e, const struct krc_origin *origin, krc_error *error)
{
    struct parquet *p = e->state;
    const struct krc_account *a = &origin->account;
    char topic_id[KRC_UUID_LETTERS + 1] = "", numbers[4][24], account[300];
    if (!krc_uuid_is_zero(&origin->topic_id))
        krc_uuid_format(&origin->topic_id, topic_id);
    snprintf(account, sizeof account,
             "{\"from\":%" PRId64 ",\"to\":%" PRId64 ",\"delivered\":%" PRId64
             ",\"aborted\":%" PRId64 ",\"control\":%" PRId64 ",\"absent\":%" PRId64
             ",\"lost\":%" PRId64 ",\"skipped\":%" PRId64 "}",
             a->from, a->to, a->delivered, a->aborted, a->control, a->absent, a->lost, a->skipped);
    const struct krc_pq_property properties[] = {
        {"krc.format.version", FORMAT_VERSION},
        {"krc.cluster.id", origin->cluster_id},
        {"krc.topic", e->stream.place->topic},
        {"krc.topic.id", topic_id},
        {"krc.partition", decimal(numbers[0], e->stream.place->partition)},
        {"krc.history", decimal(numbers[1], e->stream.at->history)},
        {"krc.first.offset", decimal(numbers[2], e->stream.at->file_offset)},
        {"krc.last.offset", decimal(numbers[3], p->last_offset)},
        {"krc.account", account},
        {"krc.filter", origin->filter},
        /* Only portable.  It says that the calendar is Gregorian throughout; otherwise Spark 3 fails
         * a query for one time before 1900. */
        {"org.apache.spark.version", "3.0.0"},
    };
    size_t count = sizeof properties / sizeof *properties - !e->config->portable_columns;
    KRC_TRY(pass_rows(p, error));
    KRC_TRY(krc_pq_end_file(p->writer, properties, count, error));
    close_file(e);
    return KRC_OK;
}

const struct krc_encoder_ops krc_parquet_encoder = {
    .format = {.name = "parquet", .decodes = true, .has_columns = true, .compresses = true},
    .extension = ".parquet",
    .pattern = KRC_TOPIC_DIRECTORY,
    .state_size = sizeof(struct parquet),
    .write_slice = write_rows,
    .seal = seal,
    .close = close_file,
};
