/*
 * Linked in the place of krc_crc64, this gives the baseline of bench/checksums.py.
 */
#include "util/crc64.h"

uint64_t no_checksum(uint64_t crc, const void *data, size_t len) __asm__("__wrap_krc_crc64");

uint64_t no_checksum(uint64_t crc, const void *data, size_t len)
{
    (void)data, (void)len;
    return crc;
}
