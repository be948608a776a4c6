/*
 * Reads JKS stores.
 */
#ifndef KRC_KAFKA_SECURITY_OPENSSL_JKS_H
#define KRC_KAFKA_SECURITY_OPENSSL_JKS_H

#include "kafka/security/openssl_entries.h"

int krc_store_read_jks(struct krc_store_reader *r) KRC_MUST_USE;

#endif
