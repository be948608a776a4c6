/*
 * Reads a key store or a trust store.
 */
#ifndef KRC_KAFKA_SECURITY_OPENSSL_STORE_H
#define KRC_KAFKA_SECURITY_OPENSSL_STORE_H

#include "kafka/security/openssl_entries.h"

/* The limit on key derivation iterations for a whole store.  Java allows 5 million for each
 * password. */
enum { KRC_STORE_ITERATIONS_MAX = 20000000 };

/* Reads the file into r->store, which the caller frees even after an error. */
int krc_store_read(struct krc_store_reader *r) KRC_MUST_USE;

#endif
