/*
 * Finds elements in the responses of S3 and STS.  The elements that krc reads have no attributes,
 * and do not contain an element of the same name.
 */
#ifndef KRC_KAFKA_SECURITY_AWS_XML_H
#define KRC_KAFKA_SECURITY_AWS_XML_H

#include <krc.h>

/* Finds the content of the next element with this name, and advances `rest` past the element. */
bool krc_xml_next(struct krc_bytes *rest, const char *name, struct krc_bytes *content);

/* Copies the text of the first element with this name, and decodes its entities.  Returns false if
 * there is no such element, or the text was truncated. */
bool krc_xml_text(struct krc_bytes xml, const char *name, char *text, size_t size);

#endif
