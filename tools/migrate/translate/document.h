/* Rewrites the offsets in a text, and keeps all other bytes. */
#ifndef KRC_MIGRATE_TRANSLATE_DOCUMENT_H
#define KRC_MIGRATE_TRANSLATE_DOCUMENT_H

#include "admin/groups/text/committed_fields.h"
#include "base/arena.h"

enum { KRC_DOCUMENT_MAX = 64 << 20, KRC_SITES_MAX = 1000000 };

enum krc_site_role {
    /* The consumer resumes at this offset. */
    KRC_SITE_POSITION,
    /* An earlier offset, at which some of Spark's triggers resume instead. */
    KRC_SITE_FALLBACK,
    KRC_SITE_END,     /* the end of a batch that Spark has planned, and will run again */
    KRC_SITE_HISTORY, /* the end of a batch that Spark has already finished */
};

struct krc_site_value {
    const char *topic;
    int64_t offset;
    int32_t epoch;
    struct krc_uuid topic_id;
};

/* A position in a text that holds an offset to translate; the stored form of a krc_mention. */
struct krc_site {
    /* Describes the position for messages.  The text is unique among the positions that hold an
     * offset. */
    const char *place;
    /* The name of the Spark source, or "" outside a checkpoint. */
    const char *source;
    const char *metadata; /* of an exported commit, or NULL */
    enum krc_site_role role;
    int32_t partition;
    bool is_json;
    /* The original and the translated value, which are initially equal. */
    struct krc_site_value from, to;
    struct krc_bytes topic, offset, epoch, topic_id, last_record;
};

struct krc_document {
    /* The file's path within a Spark checkpoint, or NULL outside a checkpoint. */
    const char *name;
    struct krc_buffer text, output;
    size_t first_site, site_count;
    bool has_length; /* its first byte is the length of the rest, modulo 256 */
};

/* The whole input: a single file, or the files of a Spark checkpoint. */
struct krc_documents {
    struct krc_document *list;
    size_t count;
    struct krc_site *sites;
    size_t site_count;
    struct krc_arena texts;
};

/* Appends an empty document, which is valid until the next call.  The name is copied. */
int krc_documents_add(struct krc_documents *all, const char *name, struct krc_document **added,
                      krc_error *error) KRC_MUST_USE;

/* Adds a position to the last document; a krc_mention_fn. */
int krc_documents_mention(void *documents, const struct krc_mention *mention,
                          krc_error *error) KRC_MUST_USE;

/* Finds the offsets in the text of the last document, which may have any of the single-file
 * formats. */
int krc_documents_parse(struct krc_documents *all, krc_error *error) KRC_MUST_USE;

/* Fills each `output`, and puts a NUL after it. */
int krc_documents_rewrite(struct krc_documents *all, krc_error *error) KRC_MUST_USE;

void krc_documents_free(struct krc_documents *all);

#endif
