/* Ending or extending leases, as a sub-procedure. */
#ifndef BELFRY_ACTORS_QUEUE_SETTLE_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_SETTLE_PROCEDURE_H

#include "actors/queue/interface/operations.h"
#include "actors/queue/interface/topic_handle.h"

/* What it points to must last until the sub-procedure ends. */
struct settle_request {
    /* Settings are not needed for receipts of one partition that this node has kept from a receive. */
    const struct topic_handle *handle;
    struct bytes group;
    enum settle_verb verb;
    const struct receipt *receipts;
    size_t len;
    int64_t ms; /* as in struct settle_ask */
    /* Optional. */
    bool changes_priority;
    uint32_t priority;
    const struct ack_one *acks; /* for each receipt: its result as a job's note, and how the message goes on */
    struct bytes reason;        /* of a nack or a failure */
    struct bytes destinations;  /* packed names that replace the rest of each message's routing slip */
    struct bytes progress;      /* of an extension, as a job's note */
};

/* A part of the caller's state. All members are private. */
struct queue_settle {
    struct procedure_frame frame;
    struct settle_request request;
    unsigned shard, shards_end, rounds;
    uint8_t *results, *sent; /* of each receipt: enum settle_result; whether it went in the last round */
    size_t slips;            /* receipts whose messages go on, and are not settled yet */
    uint8_t *room;           /* for what such a round sends */
    size_t room_len;
    unsigned down;            /* a partition that is down, whose receipts were left out; 0: none */
    bool omits_notes;         /* the topic's account was refused storage for results or progress */
    struct bytes lost_result; /* then replaces each result */
};

/* Ends a step (procedure_call). Acknowledged messages with destinations go on to their next topics. */
enum err queue_settle(struct procedure *p, struct queue_settle *settle, const struct settle_request *request) MUST_USE;
/* Afterwards: whether that receipt's lease was extended for a job that is cancelled. */
static inline bool queue_settled_is_cancelled(const struct queue_settle *settle, size_t at)
{
    return settle->results[at] == SETTLED_CANCELLED;
}
/* Afterwards: false if that receipt's lease was lost. */
static inline bool queue_settled(const struct queue_settle *settle, size_t at)
{
    return settle->results[at] == SETTLED_OK || queue_settled_is_cancelled(settle, at);
}

/* Prepares acknowledgements for receive_request.acks. */
void queue_settle_init(struct procedure *p, struct queue_settle *settle, const struct settle_request *request);

/* ---- for queue_receive, which may send them in its own command ---- */

/* Appends an item of DO_SETTLE with the receipts of that partition. Returns false if there are none. */
bool settle_add_item(const struct queue_settle *st, unsigned partition, struct buf *item);
enum err settle_take_results(struct queue_settle *st, unsigned partition, struct bytes answer) MUST_USE;
/* Ends a step: settles what is not settled yet. */
enum err settle_rest(struct procedure *p, struct queue_settle *st) MUST_USE;

#endif
