/* Asks a partition's leader for rows, or for the reply to a query. A fetch only reads, so it is sent again whenever the
 * leader changes or a link breaks. Everything here belongs to one worker. */
#ifndef BELFRY_FETCH_H
#define BELFRY_FETCH_H

#include "node/core/module.h"

/* The body of PEER_FETCH. It has questions (view.h) or a query (query_wire.h). */
struct fetch_request {
    struct fieldset set;
    int64_t ticket, partition;
    bool stale;   /* any holder may answer, from the state that it has */
    int64_t have; /* the index of the view that the answer is to extend; 0: there is none */
    bool pin;     /* keep the snapshot for a moment, because more questions may follow */
    struct bytes questions;
    struct bytes earlier; /* the questions of that view: to be answered too if its snapshot is gone */
    struct bytes query;
};
extern const struct field fetch_request_fields[];

/* The body of PEER_FETCHED. */
struct fetch_response {
    struct fieldset set;
    int64_t ticket;
    bool refused; /* ask again, or another node */
    int64_t index;
    bool pinned;
    struct bytes answer; /* records (view.h), or a query's reply; empty for a query that cannot travel */
    bool was_long;       /* a reader thread has computed it */
    bool is_pending;     /* no answer yet: the fetch has moved to a reader thread, and another response follows */
};
extern const struct field fetch_response_fields[];

struct fetch {
    /* Set by the owner. The request's strings must live until `done`. */
    struct fetch_request request;
    bool is_long; /* a query that may wait for a reader thread */
    /* Called once, and never within fetch_start. `response` is NULL if no leader has answered in time. */
    void (*done)(struct fetch *fetch, const struct fetch_response *response);
    /* For fetch.c only. */
    struct node_worker *worker; /* NULL: it is not under way */
    struct list link;
    uint64_t target; /* the node that has it, or has answered */
    bool straight;
    uint64_t link_changes; /* peer_net_changes when it was sent */
    unsigned attempts;
    int64_t resend_ms, give_up_ms;
};

void fetch_start(struct node_worker *worker, struct fetch *fetch);
/* `done` is not called any more. Does nothing if the fetch is not under way. */
void fetch_cancel(struct fetch *fetch);
static inline bool fetch_is_under_way(const struct fetch *fetch)
{
    return fetch->worker != NULL;
}
/* In `done`, without a response: whether the leader was there, but its reader threads took too long. */
bool fetch_was_too_slow(const struct fetch *fetch, int64_t now_ms);

/* Whether this worker may have to read any partition remotely. Ask after snapshot_renew: if it is false, the snapshot
 * has all partitions. */
bool fetches_are_possible(struct node_worker *worker);

/* For /metrics. */
void fetches_count_round_trip(struct node *node);
void fetches_count_rows(struct node *node, size_t rows);

/* Sends PEER_FETCH or PEER_FETCHED, also to this node itself: it may have become the leader meanwhile. */
bool fetch_send(struct node_worker *worker, uint64_t to, uint8_t type, const struct field *fields, void *body);

extern struct module fetch_module;

#endif
