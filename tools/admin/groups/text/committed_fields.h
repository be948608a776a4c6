/*
 * What CSV and JSON files of offsets have in common: the names of fields, numbers, and the checks
 * of a row.
 */
#ifndef KRC_ADMIN_GROUPS_TEXT_COMMITTED_FIELDS_H
#define KRC_ADMIN_GROUPS_TEXT_COMMITTED_FIELDS_H

#include "admin/committed.h"
#include "base/buffer.h"

enum krc_file_field {
    KRC_FIELD_GROUP,
    KRC_FIELD_TOPIC,
    KRC_FIELD_PARTITION,
    KRC_FIELD_OFFSET,
    KRC_FIELD_EPOCH,
    KRC_FIELD_METADATA,
    KRC_FIELD_TOPIC_ID,
    KRC_FIELD_OTHER,
};

/* Returns the field for the name of a column or JSON member.  It knows other tools' names, too. */
enum krc_file_field krc_field_named(const char *name);

/* Like krc_field_named, for a name with Kafka Connect's prefix, such as kafka_partition.  Such a
 * name is used only if no other column or member supplies the field. */
enum krc_file_field krc_field_prefixed(const char *name);

/* The same for the offset's name in krc_checkpoints, which is the last resort. */
enum krc_file_field krc_field_of_checkpoint(const char *name);

/* Whether spreadsheets give this name to a row of totals. */
bool krc_is_total_label(const char *text);

/* Returns the field's name as krc writes it in JSON. */
const char *krc_field_name(enum krc_file_field field);

/*
 * Parses a whole number as spreadsheets format it: 1234, 1234.0, 1 234, 1.234.567.  A single '.' or
 * ',' before three digits may be a decimal mark, so it must be `thousands_mark` (0: none).  Returns
 * NULL on success; otherwise "", or advice that begins with ": ".
 */
const char *krc_parse_whole(const char *text, char thousands_mark, int64_t most, int64_t *number);

enum { KRC_SPARK_LATEST = -1, KRC_SPARK_EARLIEST = -2, KRC_NO_OFFSET = -3 };

/* A place where a text names a partition, or only a topic (partition -1). */
struct krc_mention {
    /* The row's offset may also be KRC_SPARK_LATEST, KRC_SPARK_EARLIEST or KRC_NO_OFFSET. */
    struct krc_committed row;
    /* The position of the offset in the text. */
    size_t line, column;
    bool is_json;
    /* The ranges of the text that hold these values, including quotes.  A range is empty if the
     * value is absent. */
    struct krc_bytes topic, offset, epoch, topic_id;
    /*
     * If this is not empty, the text stores the offset of the last record, which is one less than
     * the offset in `row`.  A null at this position means "no record".
     */
    struct krc_bytes last_record;
};

typedef int krc_mention_fn(void *arg, const struct krc_mention *mention, krc_error *error);

struct krc_offsets_file {
    struct krc_bytes text;
    krc_committed_list *list;
    const char *group; /* the group that the caller has named; NULL: none */
    char *named;       /* group in the text that is renamed to `group`; NULL: none yet */
    bool has_group;    /* the text has `group`, so its other groups are skipped, not renamed */
    bool is_saved;     /* a backup wrote the text, so an empty group name is no slip */
    enum {
        KRC_GROUPS_NEEDED,
        KRC_GROUPS_UNUSED, /* the caller ignores groups, so an ambiguous group is not an error */
        /* Like KRC_GROUPS_UNUSED, but an ambiguous group was found, so a partition may have several
         * rows. */
        KRC_GROUPS_UNKNOWN
    } groups;
    /* How many mentions of a partition or topic have been read so far. */
    size_t mentions;
    /* Called for each mention of a partition or topic.  May be NULL. */
    krc_mention_fn *mentioned;
    void *arg;
    krc_error *error;
};

/* Converts `file` to UTF-8, sets `in->text` to the result, and parses the offsets in it.  The list
 * also gets rows with Spark's special offsets -1 (latest) and -2 (earliest). */
int krc_offsets_file_read(struct krc_offsets_file *in, struct krc_buffer *file) KRC_MUST_USE;

/* Whether the text itself must leave no doubt about the group. */
bool krc_offsets_file_needs_group(const struct krc_offsets_file *in);

/* Adds a row whose `group` may be NULL.  `place` locates the row in error messages, such as "line
 * 3, column 1" or "entry 3". */
int krc_offsets_file_add(struct krc_offsets_file *in, struct krc_mention *mention,
                         const char *place) KRC_MUST_USE;

/* Refuses a group that is not UTF-8, unless it is replaced. */
int krc_offsets_file_check_group(const struct krc_offsets_file *in, const char *group,
                                 const char *place) KRC_MUST_USE;

/*
 * Refuses a row that has no group, but has a field `name` that may be meant as the group.  Accepts
 * the row if the caller has named the group.
 */
int krc_offsets_file_doubt_group(struct krc_offsets_file *in, const char *name,
                                 const char *place) KRC_MUST_USE;

/* Parses a topic id.  `text` may be NULL. */
int krc_offsets_file_topic_id(const struct krc_offsets_file *in, const char *text,
                              struct krc_uuid *id, const char *place) KRC_MUST_USE;

#endif
