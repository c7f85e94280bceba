/* LMDB's table of readers in lock.mdb, which all processes of a data directory share. Each snapshot takes a slot.
 *
 * Size. The first process to open the file fixes the number of slots, so it cannot follow the settings. Invariant: the
 * table holds the readers of the largest settings. Each user that grows with a setting has a share here.
 *
 * Identity. LMDB marks a slot with the process id, and locks the byte of lock.mdb at that offset to show that the
 * process lives. But containers repeat ids: a node and a sidecar are both 1, and so is the node's next run. The second
 * could then not read, and the slots of a dead one would pass for the new one's, and keep pages from reuse for ever.
 * Invariant: each environment has a random id of its own, above all process ids. */
#ifndef BELFRY_STORAGE_READER_TABLE_H
#define BELFRY_STORAGE_READER_TABLE_H

#include "storage/state.h"

enum {
    READER_SLOTS = 2048,

    READERS_PER_WORKER = 2,    /* its own, and that of a thread for long queries */
    READERS_PER_PARTITION = 2, /* snapshots that are being sent */
    READERS_FOR_FETCHES = 64,
    READERS_FOR_REHEARSALS = 8,
    READERS_FOR_PRELOADS = 8,
    READERS_FOR_PEER_BACKUPS = 64,
    READERS_FOR_OTHERS = 32 /* checkpoints, the scrub, short reads, and the processes of backups */
};

/* `partitions` includes the system partition. */
static inline unsigned reader_table_need(unsigned workers, unsigned partitions)
{
    return workers * READERS_PER_WORKER + partitions * READERS_PER_PARTITION + READERS_FOR_FETCHES +
           READERS_FOR_REHEARSALS + READERS_FOR_PRELOADS + READERS_FOR_PEER_BACKUPS + READERS_FOR_OTHERS;
}

/* Fewer than READER_SLOTS if a process of a release up to 0.7.0 had the file open first. */
unsigned reader_table_slots(const struct state *state);

#endif
