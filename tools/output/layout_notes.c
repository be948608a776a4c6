/*
 * Tells the user how to query the files of a topic whose columns have changed.
 *
 * With the argument "schema", DuckDB converts each file's columns on their own, and reads no others.
 */
#include "output/layout_notes.h"

#include <stdio.h>

#include "output/decode/decoder.h"

#define CAST(name, type) "'" name "':{name:'" name "',type:'" type "',default_value:NULL}"
#define CASTS(more) \
    "schema = MAP {" CAST("partition", "INT") ", " CAST("offset", "BIGINT") ", " more "}"

static const char *const side_names[] = {[KRC_RECORD_KEY] = "key", [KRC_RECORD_VALUE] = "value"};

void krc_layout_news_add(struct krc_layout_news *news, const struct krc_layout *earlier,
                         const struct krc_layout *layout)
{
    enum krc_layout_change change = krc_layout_compare(earlier, layout);
    news->change = change > news->change ? change : news->change;
    KRC_KEY_AND_VALUE (which)
        if (news->rounded[which].buffer.len == 0)
            krc_build_rounded_type(&news->rounded[which], &earlier->sides[which].type,
                                   &layout->sides[which].type);
}

void krc_layout_news_free(struct krc_layout_news *news)
{
    KRC_KEY_AND_VALUE (which)
        krc_strbuf_free(&news->rounded[which]);
}

static void build_casts_to_json(struct krc_strbuf *text, const struct krc_field_decoder *decoder)
{
    krc_build(text, CASTS("%s" CAST("value", "%s")),
              krc_field_decoder_decodes(decoder, KRC_RECORD_KEY, NULL) ? CAST("key", "JSON") ", "
                                                                       : "",
              krc_field_decoder_decodes(decoder, KRC_RECORD_VALUE, NULL) ? "JSON" : "BLOB");
}

/* Empties the text.  Half a query is of no use, so one that is too long for a note is left out. */
static int send_news(const struct krc_output *out, const char *topic, struct krc_strbuf *text,
                     krc_error *error)
{
    const struct krc_field_decoder_owner *owner = krc_field_decoder_owner_of(out->decoder);
    int rc = krc_strbuf_check(text, error);
    bool fits = text->buffer.len < sizeof((struct krc_event *)NULL)->message;
    if (rc >= 0)
        owner->note(
            owner->arg, KRC_KIND_COLUMNS_CHANGED, topic,
            fits ? krc_built(text)
                 : "columns have changed, so a query of old and new files may fail or round: see "
                   "docs/reference/tables.md, or replay the topic into a new archive");
    krc_strbuf_free(text);
    return rc;
}

int krc_note_new_schema_file(const struct krc_output *out, krc_error *error)
{
    struct krc_strbuf text = {0};
    if (!krc_field_decoder_has_fixed_schema(out->decoder, KRC_RECORD_KEY) &&
        !krc_field_decoder_has_fixed_schema(out->decoder, KRC_RECORD_VALUE))
        return KRC_OK;
    krc_build(&text,
              "new files get the columns of the new schema; read old and new files together with "
              "FROM read_parquet('%s/TOPIC/%s*.parquet', union_by_name = true) in DuckDB",
              out->path, krc_partitioning_glob(out->partitioning));
    KRC_TRY(send_news(out, "", &text, error));
    if (out->columns != NULL) /* the other queries are for the usual columns */
        return KRC_OK;
    krc_build(&text, "if a field has changed its type, that query may fail or round numbers; then "
                     "replace its last argument with ");
    build_casts_to_json(&text, out->decoder);
    return send_news(out, "", &text, error);
}

struct variant_list {
    struct krc_strbuf names;
    size_t unnamed;
};

static void list_new_variants(struct variant_list *list, const struct krc_type *type,
                              const char *path)
{
    enum { NAMES_BYTES = 150 };
    const struct krc_type *member;
    char inner[160];
    if (type->use == KRC_UNUSED)
        return;
    if (type->variant_of != 0 && !type->is_stored && list->names.buffer.len > NAMES_BYTES)
        list->unnamed++;
    else if (type->variant_of != 0 && !type->is_stored)
        krc_build(&list->names, "%s%s", list->names.buffer.len > 0 ? ", " : "", path);
    KRC_EACH_TYPE (member, type) {
        bool has_name = type->kind == KRC_TYPE_RECORD;
        snprintf(inner, sizeof inner, "%s%s%s", path, has_name ? "." : "",
                 has_name ? member->name : "");
        list_new_variants(list, member, inner);
    }
}

/* It is a warning if earlier files lack them, because then there may be queries that do. */
static int note_variants(const struct krc_output *out, const char *topic,
                         const struct krc_layout *layout, enum krc_kind kind, krc_error *error)
{
    const struct krc_field_decoder_owner *owner = krc_field_decoder_owner_of(out->decoder);
    struct variant_list list = {0};
    krc_error text;
    KRC_KEY_AND_VALUE (which)
        list_new_variants(&list, &layout->sides[which].type, side_names[which]);
    if (list.unnamed > 0)
        krc_build(&list.names, " and %zu more", list.unnamed);
    int rc = krc_strbuf_check(&list.names, error);
    (void)krc_fail(&text, KRC_E_MISMATCH,
                   "fields have changed their types; the values that their original columns cannot "
                   "hold are in %s",
                   krc_built(&list.names));
    if (rc >= 0 && list.names.buffer.len > 0)
        owner->note(owner->arg, kind, topic, text.message);
    krc_strbuf_free(&list.names);
    return rc;
}

/* The queries for these cases name the usual columns, so the manual has to do. */
static int note_flat_risks(const struct krc_output *out, const char *topic,
                           const struct krc_layout_news *news, krc_error *error)
{
    struct krc_strbuf text = {0};
    if (news->change == KRC_JOINED_BY_NAME && news->rounded[KRC_RECORD_KEY].buffer.len == 0 &&
        news->rounded[KRC_RECORD_VALUE].buffer.len == 0)
        return KRC_OK;
    krc_build(&text, "a column has changed its type or gained a struct, so that query may fail or "
                     "round numbers; docs/reference/tables.md shows how to give DuckDB the types");
    return send_news(out, topic, &text, error);
}

int krc_note_layout_news(const struct krc_output *out, const char *topic,
                         const struct krc_layout *layout, const struct krc_layout_news *news,
                         krc_error *error)
{
    struct krc_strbuf text = {0};
    KRC_TRY(note_variants(
        out, topic, layout,
        news->change == KRC_SAME_COLUMNS ? KRC_KIND_REMARK : KRC_KIND_COLUMNS_CHANGED, error));
    if (news->change == KRC_SAME_COLUMNS)
        return KRC_OK;
    krc_build(&text,
              "a new version of the schema of \"%s\" has changed its columns; read old and new "
              "files together with FROM read_parquet('%s/%s/%s*.parquet', ",
              topic, out->path, topic, krc_partitioning_glob(out->partitioning));
    if (news->change == KRC_JOINED_BY_CAST && out->columns == NULL)
        build_casts_to_json(&text, out->decoder);
    else
        krc_build(&text, "union_by_name = true");
    krc_build(&text,
              ") in DuckDB, or replay into a new archive, whose files all get the same columns");
    KRC_TRY(send_news(out, topic, &text, error));
    if (out->columns != NULL)
        return note_flat_risks(out, topic, news, error);
    if (news->change == KRC_JOINED_WITH_NESTING) {
        krc_build(&text, "if that query fails with an internal error, as it may in DuckDB 2.0.1, "
                         "replace its last argument with ");
        build_casts_to_json(&text, out->decoder);
        KRC_TRY(send_news(out, topic, &text, error));
    }
    KRC_KEY_AND_VALUE (which) {
        KRC_TRY(krc_strbuf_check(&news->rounded[which], error));
        if (news->rounded[which].buffer.len == 0)
            continue;
        krc_build(&text,
                  "that query may round numbers of more than 15 digits; to read the changed ones "
                  "exactly, as text, replace its last argument with " CASTS(CAST("%s", "%s")),
                  side_names[which], side_names[which], krc_built(&news->rounded[which]));
        KRC_TRY(send_news(out, topic, &text, error));
    }
    return KRC_OK;
}

void krc_note_foreign_type(const struct krc_output *out, const char *topic,
                           enum krc_record_field which)
{
    const struct krc_field_decoder_owner *owner = krc_field_decoder_owner_of(out->decoder);
    char text[512];
    snprintf(text, sizeof text,
             "most %ss in a commit of \"%s\" get no columns, because the archive began with "
             "another type; if the topic's type has changed for good, replay it into a new archive",
             side_names[which], topic);
    owner->note(owner->arg, KRC_KIND_REMARK, topic, text);
}
