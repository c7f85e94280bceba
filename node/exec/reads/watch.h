/* Wakes those who wait for a commit that changes something, for example an account's event log or a topic.
 *
 * A reducer touches ids (context_touch). The state writer marks the hashes of these ids. When readers can see the
 * changes, it gives the marks to the workers that watch an id with such a hash. If two hashes of one slot meet there,
 * all watches of the slot are woken, so a watch may wake because of another id. Look at the state to find out what
 * happened.
 *
 * A watch belongs to a worker. Add the watch first, and look at the state after that; then you miss nothing. */
#ifndef BELFRY_WATCH_H
#define BELFRY_WATCH_H

#include "node/core/module.h"

struct watches; /* each worker has one */

struct watch {
    struct list link;
    uint32_t hash;   /* of the id (watch_hash) */
    unsigned number; /* the owner's, for example which of its watches it is */
    /* Called at the end of a turn. Must not add or remove watches. */
    void (*woken)(struct watch *watch);
};

/* The caller has set `woken`. */
void watch_add(struct node_worker *worker, struct watch *watch, struct id id);
void watch_remove(struct node_worker *worker, struct watch *watch);
/* An idle watch only collects touches, so watch_other_worker passes it over. It must not be removed while idle. */
void watch_set_idle(struct node_worker *worker, const struct watch *watch, bool is_idle);

/* Within `woken`: the partitions in which the id may have been touched (stream_partition_bit). */
uint64_t watch_touched_partitions(const struct node_worker *worker);

/* The back-off of the line with this hash. Another line may replace it with the next call. */
struct line_backoff *watch_line_backoff(struct node_worker *worker, uint32_t hash);
/* A procedure that was woken for the id has sent a command, and got something or not. */
void watch_report_wake(struct node_worker *worker, struct id id, bool got);
/* Whether this worker's last procedure that was woken for the id got nothing. */
bool watch_asked_in_vain(const struct node_worker *worker, struct id id);

/* The worker's watches of this id and of those with the same hash, the oldest first. */
struct list *watches_of(struct node_worker *worker, struct id id);
/* Another worker that has such watches; NULL: none. */
struct node_worker *watch_other_worker(struct node_worker *worker, struct id id);

/* ---- for a worker ---- */
struct watches *watches_new(void);
void watches_free(struct watches *watches);
/* Wakes watches, at the end of a turn. */
void watches_turn_end(struct node_worker *worker);

/* On the state writer's thread. watch_notice: a reducer has touched these ids (NOTICE_TOUCHED). watch_shown: their
 * changes can be read now. */
void watch_notice(struct node *node, unsigned partition, struct bytes ids);
void watch_shown(struct node *node);
/* Any thread: something has changed that no commit brings. */
void watch_touch(struct node *node, struct id id);
/* Any thread: the rows of a partition were replaced. */
void watch_wake_all(struct node *node);

/* ---- for remote_watch.h ---- */
enum { WATCH_SLOTS = 4096 };
struct watch_slots {
    uint8_t bits[WATCH_SLOTS / 8];
};
/* The same on all nodes of a cluster. An id's slot is its hash modulo WATCH_SLOTS. */
uint32_t watch_hash(const struct node *node, struct bytes id);
/* Any thread. They add to the set: the slots that have watches now; those that got one since the last call. */
void watch_list_slots(struct node *node, struct watch_slots *out);
void watch_take_new_slots(struct node *node, struct watch_slots *out);
/* Wakes, on all workers, the watches with these hashes (4 bytes each, little endian) and those in these slots. NULL: in
 * all slots. `partitions` has a byte for each hash, its partition modulo 64, or is empty. */
void watch_wake_remote(struct node_worker *worker, struct bytes hashes, struct bytes partitions,
                       const struct watch_slots *slots);
/* How often that has happened on this worker. */
uint64_t watch_remote_wakes(const struct node_worker *worker);

extern struct module watch_module;

#endif
