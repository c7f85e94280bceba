/* Decides which chains of the cluster's id a writer of increments may extend: those that its cluster descends from.
 * It asks the nodes' logs, which know even an increment that has no record (backup_ledger.h).
 *
 * The writer takes the timeline of the newest chain that it descends from. If a chain of that timeline turns out to be
 * foreign, two histories would share a name, so the writer draws a new timeline, and needs a new base. Calls block. */
#ifndef BELFRY_BACKUP_CHAIN_OWNER_H
#define BELFRY_BACKUP_CHAIN_OWNER_H

#include "node/backup/backup_branches.h"
#include "node/backup/gather_options.h"

struct chain_owner {
    /* Set by the caller. */
    struct backup_place *place;
    const struct secrets *keys;
    const struct gather_options *options;
    struct id cluster;
    char *why;
    bool has_rival;   /* a process outside the cluster holds the directory's lock */
    bool is_trusting; /* `belfry recover` has changed the log, so no chain is compared with it */

    bool has_timeline;
    uint32_t timeline;
    size_t foreign; /* chains that it may not extend; when that changes, the nodes judge the place again */

    /* For chain_owner.c only. */
    struct buf chains;      /* of struct owned_chain, in the order of the catalog */
    int64_t drawn_after_ms; /* no base up to this time belongs to the timeline */
    int64_t compared_ms;    /* the ends of forks up to this cut are compared */
};

/* Compares the catalog's new chains with the log. `extended_ms` is the base of the writer's head, or 0. is_announced:
 * a node of this cluster has made a base since the last call. */
enum err chain_owner_update(struct chain_owner *owner, const struct backup_catalog *catalog, int64_t extended_ms,
                            bool is_announced) MUST_USE;
/* After an update: whether the writer may extend that base, or counts its period. */
bool chain_owner_owns(const struct chain_owner *owner, int64_t base_ms);
/* Finds a new end of the chain that does not lead to the head, and that the cluster does not descend from; or NULL. */
enum err chain_owner_find_fork(struct chain_owner *owner, const struct backup_chain *chain,
                               const struct increment *head, const struct increment **out) MUST_USE;
/* Leaves the timeline to the other writer. */
void chain_owner_draw_timeline(struct chain_owner *owner);
/* Another writer of the cluster may have changed the timeline. */
void chain_owner_forget(struct chain_owner *owner);
void chain_owner_close(struct chain_owner *owner);

#endif
