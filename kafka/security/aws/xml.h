/*
 * Finds elements in the responses of S3 and STS.  Those that krc reads have no attributes, and do
 * not contain an element of the same name.
 */
#ifndef KRC_KAFKA_SECURITY_AWS_XML_H
#define KRC_KAFKA_SECURITY_AWS_XML_H

#include <krc.h>

/* The content of the next element with this name; `rest` moves behind it. */
bool krc_xml_next(struct krc_bytes *rest, const char *name, struct krc_bytes *content);

/* The text of the first one, without entities.  False: there is none, or it was truncated. */
bool krc_xml_text(struct krc_bytes xml, const char *name, char *text, size_t size);

#endif
