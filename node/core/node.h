/* The process. Everything that several parts share is in struct node, which callers pass on. struct
 * node_worker has what belongs to one worker. For the rest a comment says who may use it. */
#ifndef BELFRY_NODE_H
#define BELFRY_NODE_H

#include "actors/kind.h"
#include "actors/shared/quota.h"
#include "node/actor/actor.h"
#include "node/core/config.h"
#include "node/core/rate_policies.h"
#include "node/http/server.h"
#include "node/loop/worker.h"
#include "storage/durable.h"
#include "storage/log_writer.h"
#include "storage/segments.h"
#include "storage/state_writer.h"

struct coalescers;
struct damage;
struct detours;
struct forwards;
struct job_pool;
struct job_queue;
struct keyring;
struct members;
struct metrics;
struct partition;
struct partition_listener;
struct peer_net;
struct peers;
struct present;
struct request;
struct revocations;
struct runs;
struct statuses;
struct streams;
struct watches;

enum { SPARE_REQUESTS = 64, NODE_MODULES_MAX = 160 };

/* How a listener handles its requests (node/api/routing/hosts.h). */
struct http_listener {
    char host[HOST_BYTES];            /* it has only requests for this name; "": those for names that no other has */
    bool certified;                   /* the name has a certificate of its own */
    const struct http_listener *next; /* for another name on the same port; NULL: none */
    const struct facade *facade;      /* NULL: none */
    const struct listener_api *api;   /* node/api/routing/listener_api.h */
    struct rate_policies policies;    /* may change while the node runs */
    char redirect[CONFIG_LISTEN];     /* where all requests are sent on to, for example https://belfry.example.org; "":
                                         nowhere */
    bool operators;                   /* administrators have their rights here, and operators' pages are shown */
    unsigned port;                    /* of the first worker's: the port that was bound */
};
/* In the order of config_listens; the last one is the Unix socket. */
enum { HTTP_LISTENERS = CONFIG_LISTENS + 2 };

struct node_worker {
    struct worker worker;
    struct node *node;
    struct server server;
    struct http_handler handler; /* handles HTTP requests */
    struct actors actors;
    struct list partitions;  /* partitions that this worker owns */
    struct list active;      /* those of them that the end of this turn must visit (partition_activate) */
    struct log_batch *batch; /* what this turn writes to the log */
    struct turn_hook turn_hook;
    struct timer tick, slow_tick;
    bool is_ticking;       /* between ticks_start and ticks_stop, on a node with Raft groups */
    bool wants_fast_tick;  /* set it for one fast tick, and so another turn, within 10 ms (node/ticks.h) */
    uint64_t link_changes; /* peer_net_changes, since links_changed_ms */
    int64_t links_changed_ms;
    int64_t ticked_ms; /* worker.now_ms at the last tick */
    unsigned slow_ticks;
    int64_t admin_due_ms; /* when the first worker looks next whether there is an administrator */
    int64_t actor_idle_ms;
    char cors_origins[CONFIG_TEXT];
    struct http_listener listeners[HTTP_LISTENERS];
    struct quotas quotas;        /* of accounts */
    bool bounds_guesses;         /* false with --limits off */
    enum signup_mode signup;     /* --signup */
    struct state_reader *reader; /* node/core/snapshot.h */
    uint64_t reader_seq;         /* shown_seq of the open snapshot; 0: none is open */
    struct list read_waiters;
    atomic_bool reads_wait; /* a read waits until more is applied */
    struct list resumed;    /* flows that run at the turn's end */
    struct token_cache *tokens;
    struct request *spare[SPARE_REQUESTS]; /* memory of earlier requests, for new ones */
    unsigned spare_len;
    struct peer_net *peers;  /* this worker's links to other nodes */
    struct detours *detours; /* ways round broken links */
    unsigned runs_seen;      /* runs_changes when the worker last looked */
    struct forwards *forwards;
    struct coalescers *coalescers; /* they collect commands for coalesced ones */
    struct watches *watches;
    struct list waits, woken; /* procedures that wait (node/exec/reads/wait.h); woken: their wait is over */
    int64_t commit_notices_said_ms;
    bool draining; /* procedures must not wait any more */
    struct streams *streams;
    const struct present *present;  /* who is online, for streams */
    void *states[NODE_MODULES_MAX]; /* private to modules (module.h) */
    atomic_uint_fast64_t actors_live, mails, activated, passivated, overloaded;
};

/* What every feature needs. Whatever only one needs is the private state of its module (module.h). */
struct node {
    struct config config;
    struct clock *clock;
    struct log *log;
    char name[37]; /* the node's id as text */
    struct id id, cluster_id;
    uint64_t replica; /* this node's replica number in every group */
    int64_t started_ms;
    int64_t boot_ms;                /* the boot clock at the start */
    void *states[NODE_MODULES_MAX]; /* private to modules */

    struct peers *peers;       /* the address book of the other nodes; its own lock */
    struct runs *runs;         /* makes sure that one process is one node; its own lock */
    struct members *members;   /* the members of the cluster; its own lock */
    struct statuses *statuses; /* what nodes say of themselves; its own lock */

    struct node_worker *workers;
    unsigned workers_len;
    struct job_pool *jobs;        /* threads for blocking work; its own lock */
    struct partition *partitions; /* 0: the system partition; from 1 on: data */
    unsigned partitions_len, data_partitions;
    atomic_uint leader_changes; /* rises when a partition gets a leader or a term, or becomes remote or local */
    const struct partition_listener *listener; /* gets the reports of partitions */

    struct damage *damage; /* findings; its own lock. With damage at the start the threads below are NULL */
    struct segments *segments;
    struct log_writer *log_writer;
    struct state *state;
    struct state_writer *state_writer;
    struct durable *durable;
    struct job_queue *io_thread;    /* disk I/O for Raft, in order; not in `jobs`, so it never waits behind those */
    atomic_uint_fast64_t shown_seq; /* rises whenever readers can see more of the state; never 0 */
    uint64_t unshown[(ID_PARTITION_MAX + 1) / 64]; /* for the state writer: partitions with entries since then */

    struct revocations *revocations; /* revoked tokens; its own lock */
    struct keyring *keyring;         /* signing keys; its own lock */
    struct metrics *metrics;         /* atomics */

    atomic_bool has_new_watches; /* which the leaders of remote partitions may not know yet */

    atomic_bool stopping;
    atomic_bool ready;      /* no check of /readyz fails; renewed ten times a second */
    atomic_bool draining;   /* the node hands over its leaderships */
    atomic_bool leaving;    /* it also stops, or is outdated, and takes over no leadership */
    atomic_bool gave_way;   /* the cluster gave way to another one: this node takes nothing */
    atomic_bool log_failed; /* a write or sync of the log failed: read-only until a restart */
    atomic_bool disk_low;   /* less free than --disk-reserve-mib: only commands that free space are admitted */
    atomic_bool state_full; /* the state has reached its quota */

    /* The verdict on this node's health (node/membership/health_judge.h). */
    atomic_bool is_excluded, is_lagging, has_successor;
};

/* The port of the first address in --listen. */
static inline unsigned node_http_port(const struct node *node)
{
    return node->workers[0].listeners[0].port;
}

/* Whether the disk has too little room for anything except deletions. */
static inline bool node_disk_is_low(const struct node *node)
{
    return atomic_load_explicit(&node->disk_low, memory_order_relaxed) ||
           atomic_load_explicit(&log_writer_stats(node->log_writer)->low, memory_order_relaxed);
}

static inline struct node_worker *node_worker_of(struct worker *worker)
{
    return container_of(worker, struct node_worker, worker);
}

#endif
