/* Command versions: how nodes of different releases understand each other's log entries.
 *
 * The command version rises with each release that adds an operation, a field of an operation, a table, a new
 * behaviour of reducers, or a type of event or parcel. versions.c has a line for each version. A new operation or
 * field says in `since` which version was the first to have it (struct op, struct field; 0 is 1). The cluster's
 * version is the lowest version of its members. A request that needs more is refused by the node that receives it;
 * alarms and chores that need more wait. So no log holds an entry that a member does not understand
 * (node/core/upgrade.h). A reducer writes a new field of a row, or a new table, only if ctx->known says that all
 * members know it; this is the same on every replica. Bytes without a field table (coalesced items, messages of the
 * queue) change only by a new operation or a new first byte. features.h lists what each version has added. */
#ifndef BELFRY_ACTORS_VERSIONS_H
#define BELFRY_ACTORS_VERSIONS_H

/* The newest that this binary knows. */
unsigned version_own(void);
/* This binary's release, "0.1.0". */
const char *version_release(void);
/* The commit that this binary was built from, or "unknown". tools/lib/cmake/commit-id generates the definition. */
extern const char belfry_commit[];
/* The first release that knows this version; NULL: it is newer than this binary. */
const char *version_first_release(unsigned version);

#endif
