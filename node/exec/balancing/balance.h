/* Chooses the node that computes the next password hash, by policy and by what is known of each node. No I/O, and no
 * clock or random numbers of its own. All workers of the process share it; they hold its one lock only for a look at
 * the table. A second instance places long queries (handover.h): there a hash stands for a query, and a process for a
 * reader thread.
 *
 * A peer gets hashes if a worker has a link to it, its report is fresh, it does not stop, its queue has room, and its
 * circuit breaker is closed. The breaker opens after LIMIT_BREAKER_FAILURES failures in a row, for a pause that doubles
 * each time. Then it is half open, and lets one hash through. This node gets hashes while its queue has room. */
#ifndef BELFRY_BALANCE_H
#define BELFRY_BALANCE_H

#include "node/base/bytes.h"
#include "node/base/random.h"
#include "node/core/balance_policy.h"

enum balance_breaker { BREAKER_CLOSED, BREAKER_HALF_OPEN, BREAKER_OPEN };

/* What a node reports about itself. */
struct balance_load {
    unsigned hashes;    /* hashes that wait or run there */
    unsigned yours;     /* those of them that the receiver of this report sent */
    unsigned processes; /* processes that compute hashes */
    double service_ms;  /* time of one hash without waiting, as a moving average; 0: not known */
    bool stopping;
};

struct balance_choice {
    uint64_t replica;    /* 0: no node can take the hash */
    int64_t patience_ms; /* if there is no answer by then, try another node */
};

enum balance_end {
    BALANCE_DONE,
    BALANCE_REFUSED, /* the node is full or stops; it gets nothing until its next report */
    BALANCE_FAILED,  /* no answer in time, or the link was lost */
    BALANCE_DROPPED  /* nobody waits for the hash any more */
};

/* A node as the metrics show it. */
struct balance_view {
    uint64_t replica;
    uint64_t sent, failed, served; /* hashes sent there, failed there, and computed here for it */
    unsigned outstanding;          /* sent there and not answered */
    double response_ms;            /* moving average; 0: not known */
    enum balance_breaker breaker;
    struct balance_load load;
};

struct balance;
struct balance *balance_new(enum balance_policy policy, uint64_t self, unsigned processes);
void balance_free(struct balance *balance);

/* Chooses among the peers in `reached` and this node, where own_hashes wait or run. Counts the hash as sent. The caller
 * must report later how it ended. */
struct balance_choice balance_choose(struct balance *balance, const uint64_t *reached, size_t reached_len,
                                     unsigned own_hashes, int64_t now_ms, struct random *random);
/* took_ms: from the choice until the answer, or until the caller gave up. */
void balance_ended(struct balance *balance, uint64_t replica, enum balance_end end, int64_t took_ms, int64_t now_ms);

/* A peer's report has come. */
void balance_report(struct balance *balance, uint64_t replica, const struct balance_load *load, int64_t now_ms);
/* Whether the last report is so old that hashes on that node should go to others. */
bool balance_is_silent(struct balance *balance, uint64_t replica, int64_t now_ms);
/* Whether the peer's work for others, per process, is at most half of this node's. Nodes that are about equally busy
 * gain nothing by exchanging work. */
bool balance_is_less_busy(struct balance *balance, uint64_t replica, unsigned own_hashes);

/* This node begins (balance_serve) and ends (balance_served) a hash for another node; 0: for itself. service_ms: how
 * long it took. */
void balance_serve(struct balance *balance, uint64_t replica);
void balance_served(struct balance *balance, uint64_t replica, double service_ms);
/* Whether this node has work, or its report has changed since the last call. */
bool balance_take_news(struct balance *balance, unsigned own_hashes, bool stopping);
/* This node's report for that peer. */
struct balance_load balance_load_for(struct balance *balance, uint64_t replica, unsigned own_hashes, bool stopping);

/* Fills `out`, this node first. Returns the number of nodes. */
size_t balance_views(struct balance *balance, int64_t now_ms, struct balance_view *out, size_t cap);

#endif
