/* Receiving, as a sub-procedure. */
#ifndef BELFRY_ACTORS_QUEUE_RECEIVE_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_RECEIVE_PROCEDURE_H

#include "actors/queue/interface/delivered.h"
#include "actors/queue/interface/settle_procedure.h"
#include "actors/queue/interface/topic_sync.h"

enum receive_search {
    SEARCH_FRESH,   /* all shards, behind a barrier before it finds nothing. Only this one waits or acknowledges */
    SEARCH_REPLICA, /* the shards in which this replica shows messages: for a caller that watches the topic */
    SEARCH_SHARD    /* the one that the caller has chosen; the handle needs no settings */
};
enum { VISIBILITY_OF_TOPIC = -1 };

/* What it points to must outlive the procedure. */
struct receive_request {
    const struct topic_handle *handle;
    struct bytes group;
    uint32_t max;
    int64_t visibility_ms; /* or VISIBILITY_OF_TOPIC */
    /* Optional. */
    enum group_start start;
    enum receive_search search;
    unsigned shard;
    bool was_woken; /* by the caller's own watch: the outcome goes to procedure_report_wake */
    int64_t wait_ms;
    struct bytes consumer_name;
    uint64_t subscriber;       /* under which DO_LEFT finds the messages */
    unsigned options;          /* enum receive_option */
    uint16_t retry_wait_ms;    /* as in struct receive_ask */
    uint64_t attempt;          /* RECEIVE_REPEATABLE, RECEIVE_NAMED: a hash that names the request */
    struct queue_settle *acks; /* of the same group, from queue_settle_init: they are settled first */
};

/* A receive's relation to its line of waiting consumers (actors/services/lines.h). queue.md has the transitions. */
enum line_role {
    LINE_ROLE_NONE,
    LINE_ROLE_ENTERING,  /* it joins its line before it checks the shards */
    LINE_ROLE_STANDING,  /* it is in its line, and checks the shards itself */
    LINE_ROLE_TRUSTING,  /* it has checked only what its line names, and nothing behind a barrier */
    LINE_ROLE_LAST_ROUND /* it has trusted its line until the wait was over, and now checks all shards */
};

/* A part of the caller's state. */
struct queue_receive {
    struct queue_lease lease;
    bool has_given_up; /* the lease is empty after many commands, and there is more to look at */
    struct {
        unsigned partition; /* 0: none */
        uint64_t index;
        int64_t at_ms;
    } burial; /* the last command that has reported one (burial_wait.h) */
    /* Private. */
    struct procedure_frame frame;
    struct receive_request request;
    struct topic_sync sync;
    bool has_group;        /* it is known to exist in all shards */
    struct bytes item;     /* of DO_RECEIVE, once one was sent */
    unsigned shard, first; /* the one at hand, and the one at which this round began */
    unsigned tries;
    uint32_t max; /* from shard_choose; 0: the request's */
    int64_t until_ms;
    uint64_t partitions; /* that this round checks (struct line_turn) */
    uint64_t skipped;    /* those that were down when it began */
    enum line_role line;
    bool needs_home; /* it asks the first shard, whatever its line says */
    bool woken;      /* it has waited */
    bool read_all;   /* all shards were read behind one barrier */
};

/* What the receive will do, as far as that is known without the settings. */
struct receive_plan {
    struct bytes group;
    int64_t wait_ms;
    bool acknowledges;
};
/* topic_open for SEARCH_FRESH, which saves round trips if the rows are remote. */
enum err topic_open_to_receive(struct procedure *p, struct topic_handle *handle,
                               const struct receive_plan *plan) MUST_USE;
/* Ends a step (procedure_call). The next one reads the lease with queue_each_delivered. Errors, among others:
 * ERR_LIMIT_REACHED, the topic can have no further group; ERR_CONFLICT, as in group_start.h. */
enum err queue_receive(struct procedure *p, struct queue_receive *receive,
                       const struct receive_request *request) MUST_USE;
/* How many unsettled messages a subscriber has in a shard, as far as this replica knows; 0 if the shard is skipped. */
enum err queue_in_flight(struct procedure *p, const struct topic_handle *handle, unsigned shard, struct bytes group,
                         uint64_t subscriber, uint64_t *out) MUST_USE;
/* For a consumer with a turn in its line: whether the turn's shards may have messages. The empty ones leave the turn.
 * If the others have more than one batch of `max`, further consumers are woken. */
enum err queue_check_turn(struct procedure *p, const struct topic_handle *handle, struct bytes group, uint32_t max,
                          bool *out_has_any) MUST_USE;
/* The partitions of the shards that consumers do without (topic_skips), for struct line_report. */
uint64_t queue_skipped_partitions(struct procedure *p, const struct topic_handle *handle);

#endif
