/* Rewrites the offsets in a text, and keeps all other bytes. */
#ifndef KRC_MIGRATE_TRANSLATE_DOCUMENT_H
#define KRC_MIGRATE_TRANSLATE_DOCUMENT_H

#include "admin/groups/text/committed_fields.h"
#include "base/arena.h"

enum { KRC_DOCUMENT_MAX = 64 << 20, KRC_SITES_MAX = 1000000 };

enum krc_site_role {
    KRC_SITE_POSITION, /* the consumer resumes there */
    KRC_SITE_FALLBACK, /* before the position; some triggers of Spark resume there instead */
    KRC_SITE_END,      /* the end of a batch that Spark has planned, and will run again */
    KRC_SITE_HISTORY,  /* the end of a batch that Spark has already finished */
};

struct krc_site_value {
    const char *topic;
    int64_t offset;
    int32_t epoch;
    struct krc_uuid topic_id;
};

/* A position in a text that holds an offset to translate; the stored form of a krc_mention. */
struct krc_site {
    const char *place;  /* for messages; unique among the sites that have an offset */
    const char *source; /* its name in a checkpoint; else "" */
    enum krc_site_role role;
    int32_t partition;
    bool is_json;
    struct krc_site_value from, to; /* equal at first */
    struct krc_bytes topic, offset, epoch, topic_id, last_record;
};

struct krc_document {
    const char *name; /* its path in a checkpoint; else NULL */
    struct krc_buffer text, output;
    size_t first_site, site_count;
    bool has_length; /* its first byte is the length of the rest, modulo 256 */
};

/* All that is read: a file, or those of a checkpoint. */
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

/* Finds the sites in the text of the last document, which is in any form of a single file. */
int krc_documents_parse(struct krc_documents *all, krc_error *error) KRC_MUST_USE;

/* Fills each `output`, and puts a NUL after it. */
int krc_documents_rewrite(struct krc_documents *all, krc_error *error) KRC_MUST_USE;

void krc_documents_free(struct krc_documents *all);

#endif
