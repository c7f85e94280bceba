/* PEER_ABSENCE: a node that is about to restart says for how long it may be silent. Until then, or until
 * it is back, its partitions are not moved to other nodes, even if that is longer than --move-after-s. */
#ifndef BELFRY_MEMBERSHIP_ABSENCES_H
#define BELFRY_MEMBERSHIP_ABSENCES_H

#include "node/base/restart_time.h"
#include "node/core/module.h"

enum { ABSENCE_MAX_S = 6 * 3600 };

/* Restarts this node, and tells all nodes how long that may take, up to ABSENCE_MAX_S. */
void absences_restart(struct node_worker *worker, enum restart_kind kind, const char *reason);
/* Whether that node has announced an absence that still lasts. `started_ms` is of its latest status. Any thread. */
bool absences_excuse(struct node *node, uint64_t replica, int64_t started_ms);

extern struct module absences_module;

#endif
