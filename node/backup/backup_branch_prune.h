/* Deletes a branch that an operator names (backup_branches.h). Calls block. */
#ifndef BELFRY_BACKUP_BRANCH_PRUNE_H
#define BELFRY_BACKUP_BRANCH_PRUNE_H

#include "node/backup/backup_catalog.h"

/* `name` is what --chain takes. A base stands for all chains of its timeline, and BASE:ID for the increments of that
 * branch of a fork. It refuses to delete a cluster's only branch, and prints what it has deleted. */
enum err backup_branch_prune(struct backup_catalog *catalog, struct backup_place *place, const char *name,
                             char *out_why) MUST_USE;

#endif
