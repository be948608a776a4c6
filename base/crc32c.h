/*
 * krc's own ways to compute krc_crc32c.  Only crc.c and the tests call them.
 */
#ifndef KRC_BASE_CRC32C_H
#define KRC_BASE_CRC32C_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Uses the processor's instructions if it has them, and else the table. */
uint32_t krc_crc32c_own(uint32_t crc, const void *data, size_t len);
bool krc_crc32c_has_instructions(void);

uint32_t krc_crc32c_by_table(uint32_t crc, const void *data, size_t len);

#endif
