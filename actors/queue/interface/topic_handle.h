/* A procedure's view of one topic: its settings, and the partitions of its shards. Publishing, receiving and settling
 * each take one (queue.md, "The interface"). */
#ifndef BELFRY_ACTORS_QUEUE_TOPIC_HANDLE_H
#define BELFRY_ACTORS_QUEUE_TOPIC_HANDLE_H

#include "actors/queue/rows/topic.h"

/* A part of the procedure's state. */
struct topic_handle {
    struct bytes name;
    unsigned home;   /* the partition of the settings and of shard 0; the other shards are its neighbours */
    unsigned shards; /* 0 until the settings are loaded */
    struct topic topic;
    /* Optional: whether the request means the topic that was loaded. If not, the topic counts as missing. */
    bool (*is_meant)(const struct procedure *p, const struct topic_handle *handle);
    bool is_fresh; /* the home partition was read behind a barrier */
    /* Private to the queue. */
    bool is_watched;   /* topic_open_to_receive has watched it before that */
    bool has_accepted; /* the request has accepted the topic, which this replica may not show yet */
};

/* Names the topic, without reading. `name` must outlive the procedure. Errors: ERR_NOT_FOUND, no topic can have it. */
enum err topic_locate(const struct procedure *p, struct topic_handle *handle, struct bytes name) MUST_USE;
/* Loads the settings as this replica has them. Errors: ERR_NOT_FOUND. */
enum err topic_load(struct procedure *p, struct topic_handle *handle) MUST_USE;
/* Ends a step: loads the settings, or if they are missing reads the home partition. The next step calls topic_found. */
enum err topic_look_up(struct procedure *p, struct topic_handle *handle) MUST_USE;
/* Loads the settings unless they are loaded. Errors: ERR_NOT_FOUND. */
enum err topic_found(struct procedure *p, struct topic_handle *handle) MUST_USE;

/* The owner accepts a given topic by publishing or consuming (ownership.h). Cleaning it up needs no quota. */
enum topic_acceptance { TOPIC_AS_IT_IS, TOPIC_ACCEPT };
/* Ends a step: loads the settings, and checks the caller's permission. Before a refusal the step runs once more, behind
 * a barrier. Errors: ERR_NOT_FOUND, ERR_FORBIDDEN. */
enum err topic_open(struct procedure *p, struct topic_handle *handle, enum topic_use use,
                    enum topic_acceptance acceptance) MUST_USE;
/* For a step that is about to refuse a request by settings that may be old. Unless they were read behind a barrier, it
 * discards the refusal, and returns true: the step must then return OK, and `open_step` loads them again. */
bool topic_refresh(struct procedure *p, struct topic_handle *handle, unsigned open_step) MUST_USE;
/* Returns ERR_FORBIDDEN, with a detail that names the missing permission. */
enum err topic_refuse(struct procedure *p, enum topic_use use) MUST_USE;
/* The same unless the caller has the permission. */
enum err topic_authorize(struct procedure *p, const struct topic_handle *handle, enum topic_use use) MUST_USE;
/* Returns ERR_LIMIT_REACHED, with a detail that says how many groups the topic can have. */
enum err topic_refuse_group(struct procedure *p, const struct topic_handle *handle) MUST_USE;

static inline unsigned topic_partition(const struct procedure *p, const struct topic_handle *handle, unsigned shard)
{
    return (handle->home - 1 + shard) % p->partitions + 1;
}
static inline struct address topic_address(const struct procedure *p, const struct topic_handle *handle, unsigned shard)
{
    return (struct address){topic_partition(p, handle, shard), handle->name};
}
/* procedure_read for all its shards. */
void topic_read_shards(struct procedure *p, const struct topic_handle *handle);
/* Whether the topic has several shards, and another node holds one of them. */
bool topic_is_spread(struct procedure *p, const struct topic_handle *handle);
/* A random shard, if possible one that has a leader. */
unsigned topic_some_shard(struct procedure *p, const struct topic_handle *handle);
/* Whether the shard's partition is down, so that consumers do without it. They never do without the home partition. */
bool topic_skips(struct procedure *p, const struct topic_handle *handle, unsigned shard);
/* Refuses a request that needs such a shard. Errors: ERR_NO_QUORUM. */
enum err topic_require(struct procedure *p, const struct topic_handle *handle, unsigned shard) MUST_USE;

#endif
