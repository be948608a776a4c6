/*
 * Tells the user how to query the output files of a topic whose columns have changed.
 */
#ifndef KRC_OUTPUT_LAYOUT_NOTES_H
#define KRC_OUTPUT_LAYOUT_NOTES_H

#include "output/output.h"
#include "output/schema/change.h"

/* How a change of the columns affects queries that include earlier files.  Zero the struct before
 * use. */
struct krc_layout_news {
    enum krc_layout_change change;
    /* For keys and for values, the DuckDB type of the numbers that may be rounded
     * (krc_build_rounded_type). */
    struct krc_strbuf rounded[2];
};

void krc_layout_news_add(struct krc_layout_news *news, const struct krc_layout *earlier,
                         const struct krc_layout *layout);
void krc_layout_news_free(struct krc_layout_news *news);

int krc_note_layout_news(const struct krc_output *out, const char *topic,
                         const struct krc_layout *layout, const struct krc_layout_news *news,
                         krc_error *error) KRC_MUST_USE;
void krc_note_foreign_type(const struct krc_output *out, const char *topic,
                           enum krc_record_field which);

/* Warns that a schema file has changed, unless the stored layouts show what that changes. */
int krc_note_new_schema_file(const struct krc_output *out, krc_error *error) KRC_MUST_USE;

#endif
