/* Which replicas are partly on disk, how far they have applied their logs, and what background commands cost them.
 *
 * A leader may have pages in memory that a follower lacks. So a node whose state is partly on disk reports to all
 * others: twice a second, and whenever it has applied a background command. Once it is in memory again, it sends one
 * empty report, or leaders would wait for it until its last report has expired. Any other node is silent. */
#ifndef BELFRY_BACKGROUND_COLD_REPLICAS_H
#define BELFRY_BACKGROUND_COLD_REPLICAS_H

#include "node/core/module.h"

struct log_position {
    unsigned partition;
    uint64_t index;
};

/* ---- any thread ---- */

/* Whether a replica of the partition is partly on disk, here or on another node. Never true of the system partition. */
bool cold_replicas_exist(const struct node *node, unsigned partition);
/* Whether all of those have applied the entry, except for the nodes that are given up. */
bool cold_replicas_have_applied(const struct node *node, struct log_position entry);
/* Gives up the nodes that have not applied the entry, until they have. So one hung disk delays work only once. */
void cold_replicas_give_up(const struct node *node, struct log_position entry);
/* Changes whenever the result of cold_replicas_have_applied may have. A worker takes a turn then. */
unsigned cold_replicas_generation(const struct node *node);

/* ---- measuring ---- */

/* The pages that the calling thread has read from the disk since it began. */
uint64_t cold_replicas_thread_pages(void);
/* Whether this is a background command whose pages may be on this node's disk. */
bool cold_replicas_measures(const struct node *node, struct bytes payload);
/* A rehearsal has read so many pages for such a command. Any thread. */
void cold_replicas_note_rehearsal(const struct node *node, unsigned partition, uint64_t pages);
/* On the state writer: it has applied such a command; and readers see what it has applied. */
void cold_replicas_note_applied(const struct node *node, unsigned partition, struct bytes payload, uint64_t pages);
void cold_replicas_note_shown(const struct node *node);

extern struct module cold_replicas_module;

#endif
