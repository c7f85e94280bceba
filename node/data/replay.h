/* Rebuilds the overlays that a node had when it ended, for a process that only reads its directory: an offline command,
 * or a node with corrupt data. It applies the entries that are known to be committed, in memory, and changes no file.
 *
 * All entries in a sole voter's log are committed, however its last run ended. Only a member with peers depends on the
 * hint of storage/applied_file.h, which a power cut or a full disk can lose. */
#ifndef BELFRY_DATA_REPLAY_H
#define BELFRY_DATA_REPLAY_H

#include "node/data/recovery.h"

enum { REPLAY_REASON_BYTES = 400 };

/* Begins zeroed. */
struct replay_report {
    /* Why the state may still lack writes that a sole voter has acknowledged. Empty if it has them all, if the node has
     * peers, and for a halted partition. */
    char shortfall[REPLAY_REASON_BYTES];
};

/* Leaves out corrupt partitions, and those with entries of a later release, and stops before an entry that has crashed
 * the node. After an error the state's readers see none of the entries. */
enum err replay_committed(const struct recovery *recovery, struct state *state, struct replay_report *report) MUST_USE;
/* The same, and reads the log first. It does not verify the state. */
enum err replay_directory(const char *data, unsigned partitions, struct state *state,
                          struct replay_report *report) MUST_USE;

#endif
