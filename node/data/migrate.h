/* `belfry migrate`: converts a stopped data directory of the first layout (commit 173472af) in place.
 *
 * The node keeps its identity, its Raft terms and votes, and its position in every log, so each member of a cluster is
 * migrated by itself. The log is not copied: to Raft the node looks as if it had compacted all applied entries. */
#ifndef BELFRY_MIGRATE_H
#define BELFRY_MIGRATE_H

/* Prints what it did. Returns the exit status: 0 if the directory is current now, 1 if not. */
int migrate_directory(const char *data);

#endif
