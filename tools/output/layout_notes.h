/*
 * Tells the user how to read a topic whose columns have changed.
 */
#ifndef KRC_OUTPUT_LAYOUT_NOTES_H
#define KRC_OUTPUT_LAYOUT_NOTES_H

#include "output/output.h"
#include "output/schema/change.h"

/* What a new layout means for the files before it.  Starts zeroed. */
struct krc_layout_news {
    enum krc_layout_change change;
    struct krc_strbuf rounded[2]; /* from krc_build_rounded_type, for keys and values */
};

void krc_layout_news_add(struct krc_layout_news *news, const struct krc_layout *earlier,
                         const struct krc_layout *layout);
void krc_layout_news_free(struct krc_layout_news *news);

int krc_note_layout_news(const struct krc_output *out, const char *topic,
                         const struct krc_layout *layout, const struct krc_layout_news *news,
                         krc_error *error) KRC_MUST_USE;
void krc_note_foreign_type(const struct krc_output *out, const char *topic,
                           enum krc_record_field which);

#endif
