/*
 * Reads PKCS12 stores.
 */
#ifndef KRC_KAFKA_SECURITY_OPENSSL_PKCS12_H
#define KRC_KAFKA_SECURITY_OPENSSL_PKCS12_H

#include "kafka/security/openssl_entries.h"

int krc_store_read_pkcs12(struct krc_store_reader *r) KRC_MUST_USE;

#endif
