/*
 * Writes the fields of records as rows of CSV.
 */
#include "output/csv_columns.h"

#include "output/encoders/csv.h"

static int add_cell(struct krc_buffer *out, int column, struct krc_bytes text, krc_error *error)
{
    KRC_TRY(krc_buffer_append(out, ",", column > 0, error));
    return krc_csv_field(out, text, error);
}

int krc_csv_columns_begin(struct krc_csv_columns *c, struct krc_paths *paths, const char *list,
                          struct krc_buffer *out, krc_error *error)
{
    paths->takes_stars = true;
    do {
        struct krc_bytes name;
        if (c->count == KRC_PATHS_MAX)
            return krc_fail(error, KRC_E_INVALID, "too many paths with --columns: use at most %d",
                            KRC_PATHS_MAX);
        KRC_TRY(krc_take_column_name(paths, &list, &name, "--columns", error));
        int index = krc_paths_take_listed(paths, &list, "--columns", error);
        KRC_TRY(index);
        const struct krc_path *path = &paths->list[index];
        if (path->has_star)
            return krc_fail(error, KRC_E_INVALID,
                            "the header of CSV comes before the records, so it cannot have %.200s: "
                            "list the fields, or use krc replay --columns",
                            path->text);
        KRC_TRY(
            add_cell(out, c->count, name.data != NULL ? name : krc_bytes_of(path->text), error));
        c->paths[c->count++] = (uint8_t)index;
    } while (*list++ == ',');
    return krc_buffer_append(out, "\r\n", 2, error);
}

/* Readers skip an empty line, so a row of one missing field has an empty text. */
int krc_csv_columns_add_row(struct krc_csv_columns *c, struct krc_field_finder *finder,
                            struct krc_buffer *out, krc_error *error)
{
    int changes = 0;
    for (int i = 0; i < c->count; i++) {
        struct krc_bytes text;
        krc_sightings_add(&c->sightings, finder, c->paths[i]);
        KRC_TRY(krc_finder_text(finder, c->paths[i], &text, error));
        int change =
            add_cell(out, i, c->count == 1 && text.data == NULL ? krc_bytes_of("") : text, error);
        KRC_TRY(change);
        changes |= change;
    }
    KRC_TRY(krc_buffer_append(out, "\r\n", 2, error));
    return changes;
}
