/* Chooses the size of the state's memory map, which is also the most that the state file can hold. */
#ifndef BELFRY_STORAGE_MAP_SIZE_H
#define BELFRY_STORAGE_MAP_SIZE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A reduced map leaves room for two more of its size: one for the copy of a compaction, and one for all other memory.
 */
enum { MAP_SIZE_SHARES = 3 };
#define MAP_SIZE_MIN_BYTES (4ULL << 30)
#define MAP_SIZE_REMEDY "ulimit -v unlimited (systemd: LimitAS=infinity), or a kernel with 48-bit addresses"

/* LIMIT_MAP_BYTES if this process has the address space, and otherwise the largest power of two that fits: arm64
 * kernels with 39-bit addresses have 512 GiB, and `ulimit -v` may allow less. 0: not even MAP_SIZE_MIN_BYTES fits.
 * The first call decides, so make it before a state is open. */
uint64_t map_size_bytes(void);

/* Returns whether any map fits. If none does, out_why says what to do. */
bool map_size_is_available(char *out_why, size_t cap);

/* The size of the state from which new data is refused: the configured one (0: none), but below a reduced map. A full
 * map would stop committed entries, deletions among them. */
uint64_t map_size_quota(uint64_t map_bytes, uint64_t configured_bytes);

#endif
