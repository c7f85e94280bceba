/* CRC32C (Castagnoli, RFC 3720 appendix B.4). Uses the instructions of SSE4.2 or ARMv8 if the CPU has them. */
#ifndef BELFRY_BASE_CRC32C_H
#define BELFRY_BASE_CRC32C_H

#include "node/base/bytes.h"

/* Continues crc over more bytes; start with 0. */
uint32_t crc32c(uint32_t crc, const void *ptr, size_t len);
/* The same without the instruction, for comparison in tests. */
uint32_t crc32c_table(uint32_t crc, const void *ptr, size_t len);

#endif
