/* A queue in which owners take turns, bounded by waiting time (queue_delay.h). Each owner's work stays in order.
 *
 * An owner is light if it has lately queued less than half as much as the owners that are being served. Light owners go
 * first, as sparse flows do in FQ-CoDel (RFC 8290), and are refused only if they alone overload the queue. The measure
 * is relative, so they cannot starve the others: when only they are served, they stop being light. Not thread-safe. */
#ifndef BELFRY_ADMISSION_FAIR_QUEUE_H
#define BELFRY_ADMISSION_FAIR_QUEUE_H

#include "node/admission/queue_delay.h"
#include "node/base/list.h"
#include "node/base/map.h"

struct fair_entry {
    uint64_t owner; /* a hash; the caller sets it, and the cost */
    unsigned cost;
    bool is_light;
    int64_t since_ms;
    struct fair_share *share;
    struct list by_owner, by_age;
};

struct fair_queue {
    struct queue_delay delay;
    struct map shares;
    struct list light, heavy, idle; /* the shares */
    struct list entries;            /* oldest first */
    uint64_t cost, light_cost;      /* of the entries */
    unsigned owners;                /* that have entries */
    double typical_usage;
};

void fair_queue_init(struct fair_queue *queue, enum queue_kind kind);
/* The queue must be empty. */
void fair_queue_close(struct fair_queue *queue);

/* Returns false if the entry is refused. is_crowded: there is little room, so only light owners may wait. */
bool fair_queue_add(struct fair_queue *queue, struct fair_entry *entry, bool is_crowded, int64_t now_ms) MUST_USE;
bool fair_queue_has_owner(const struct fair_queue *queue, uint64_t owner);
/* The entry whose turn it is, and the one that has waited longest. NULL: the queue is empty. */
struct fair_entry *fair_queue_next(const struct fair_queue *queue);
struct fair_entry *fair_queue_oldest(const struct fair_queue *queue);
/* Removes the entry to serve it. */
void fair_queue_take(struct fair_queue *queue, struct fair_entry *entry, int64_t now_ms);
/* The entry cannot be served now: its owner goes behind all others. */
void fair_queue_skip(struct fair_queue *queue, struct fair_entry *entry);
/* Removes an entry that will not be served. */
void fair_queue_remove(struct fair_queue *queue, struct fair_entry *entry);

#endif
