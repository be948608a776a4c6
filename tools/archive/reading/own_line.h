/*
 * The fast way to read a JSON line: in one pass and without a tree, if it has exactly the members
 * and the layout that krc writes.  It never rejects a line: json_record.c handles any other line.
 */
#ifndef KRC_ARCHIVE_READING_OWN_LINE_H
#define KRC_ARCHIVE_READING_OWN_LINE_H

#include "base/buffer.h"

struct krc_line_fields {
    /* The topic's name, which the parser does not validate. */
    const char *topic;
    int32_t partition;
    enum krc_timestamp_type timestamp_type;
    struct krc_record record;
};

/*
 * Parses a line.  The bytes of the fields go to `texts`, which has room for the line, and to
 * `headers`, which is empty.  Returns 1, or 0 if the line is not in krc's own layout.
 */
int krc_parse_own_line(struct krc_line_fields *fields, struct krc_bytes line, bool is_base64,
                       uint8_t *texts, struct krc_buffer *headers, krc_error *error) KRC_MUST_USE;

/* Reads only the offset and the timestamp of such a line, and does not check the rest.  Returns false if
 * the line is not in krc's own layout. */
bool krc_peek_at_own_line(struct krc_bytes line, int64_t *offset, int64_t *timestamp_ms);

#endif
