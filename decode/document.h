/*
 * A JSON document as a tree.
 */
#ifndef KRC_DECODE_DOCUMENT_H
#define KRC_DECODE_DOCUMENT_H

#include "base/error.h"

typedef struct krc_doc krc_doc;

/* `*root` is NULL; free it also after an error.  KRC_E_CORRUPT: not valid JSON. */
int krc_doc_parse(krc_doc **root, const char *text, krc_error *error) KRC_MUST_USE;
void krc_doc_free(krc_doc *root);

/* These accept NULL and nodes of another type; then they return NULL or -1. */
const krc_doc *krc_doc_member(const krc_doc *object, const char *name);
const krc_doc *krc_doc_item(const krc_doc *array, int i);
int krc_doc_count(const krc_doc *array);
const char *krc_doc_text(const krc_doc *string);
int32_t krc_doc_natural(const krc_doc *number); /* 0 to INT32_MAX */

static inline const char *krc_doc_text_of(const krc_doc *object, const char *name)
{
    return krc_doc_text(krc_doc_member(object, name));
}

#endif
