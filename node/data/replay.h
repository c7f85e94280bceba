/* Rebuilds the overlays that a node had when it was killed, for a process that only reads its directory: an offline
 * command, or a node with corrupt data. It applies the entries that are known to be committed
 * (storage/applied_file.h), in memory, and changes no file. */
#ifndef BELFRY_DATA_REPLAY_H
#define BELFRY_DATA_REPLAY_H

#include "node/data/recovery.h"

/* Leaves out corrupt partitions, and those with entries of a later release. After an error the state's readers see
 * none of the entries. */
enum err replay_committed(const struct recovery *recovery, struct state *state) MUST_USE;
/* The same, and reads the directory first if it has unflushed entries. */
enum err replay_directory(const char *data, unsigned partitions, struct state *state) MUST_USE;

#endif
