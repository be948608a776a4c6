/*
 * Checksums: CRC-32C (Castagnoli; magic 2 batches, producer snapshots, --digest) and CRC-32 (IEEE
 * 802.3; magic 0 and 1, Kafka 0.7).  Both start at 0; pass the previous result to continue.
 */
#ifndef KRC_BASE_CRC_H
#define KRC_BASE_CRC_H

#include <stddef.h>
#include <stdint.h>

uint32_t krc_crc32c(uint32_t crc, const void *data, size_t len);
uint32_t krc_crc32(uint32_t crc, const void *data, size_t len);

/* Clears the upper halves of the vector registers.  Call it after ISA-L has computed a checksum. */
void krc_leave_vectors(void);

/* Powers of x modulo the checksum's polynomial: x^(8 * n), for each hexadecimal digit of n. */
enum { KRC_CRC_DIGITS = 12 };
struct krc_crc_powers {
    uint32_t polynomial; /* 0: the table is not filled yet */
    uint32_t list[KRC_CRC_DIGITS][16];
};
void krc_crc32c_powers(struct krc_crc_powers *powers);
void krc_crc32_powers(struct krc_crc_powers *powers);

/* The checksum of the last `len` bytes alone (`len` below 2^48), from the checksum `before` them
 * and the checksum of `both` parts. */
uint32_t krc_crc_of_rest(const struct krc_crc_powers *powers, uint32_t before, uint32_t both,
                         uint64_t len);

/* Continues a checksum over `len` zero bytes. */
uint32_t krc_crc_of_zeros(const struct krc_crc_powers *powers, uint32_t crc, uint64_t len);

#endif
