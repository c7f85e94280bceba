/* Heals a node that deletions alone do not heal: it cannot apply its log, a snapshot does not fit beside its outdated
 * replica, or free pages fill its disk. It restarts and compacts if that suffices. Otherwise it rebuilds: it deletes
 * its state and log, and joins as a new member, as after corruption (rejoin.h). So no member ever forgets an entry or a
 * vote. Either needs the consent of every partition's leader (shortage_reports.h).
 *
 * A rebuild is committed by renaming the identity file, which needs no free block. A crash before that leaves the old
 * member intact; after it, every start continues the deletion. */
#ifndef BELFRY_SHORTAGE_H
#define BELFRY_SHORTAGE_H

#include "node/core/module.h"

/* Whether a replica of this node stays behind, because the snapshot that it needs does not fit. Any thread. */
bool shortage_blocks_replica(const struct node *node);
/* Deletes the data that the last run has given up, if any. Call it before the identity is read. Errors: ERR_IO. */
enum err shortage_finish_rebuild(const char *data) MUST_USE;

#endif
