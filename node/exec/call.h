/* Carries out one operation: a query, or a procedure with its reads, commands and hashes. The call runs on the worker
 * that began it, and all answers come back there. `done` is called exactly once, at the latest when the deadline
 * passes. Later answers are dropped. */
#ifndef BELFRY_CALL_H
#define BELFRY_CALL_H

#include "node/core/node.h"
#include "node/exec/coalescer.h"
#include "node/exec/read.h"
#include "node/exec/wait.h"
#include "node/http/etag.h"

struct call_remote;
struct long_query;

/* Work that a module does for a call. */
struct call_job {
    void *job;
    void (*abandon)(void *job); /* the call has ended first */
};
enum { CALL_JOBS = 2 }; /* one that the step awaits, and one that lasts over several steps */

struct call {
    /* Set by the owner before call_start. The memory that these fields name must live until `done`. */
    struct node_worker *worker;
    const struct kind *kind;
    const struct op *op;
    struct caller caller;
    struct arena *arena;
    const void *in;
    struct bytes remote;
    const struct own_page *page;      /* NULL: none */
    struct bytes request_text;        /* for the audit */
    const char *facade;               /* whose client asks; NULL: one of /v1 */
    const struct claims *claims;      /* of the caller's token, if a facade's client asks and has one; else NULL */
    const struct trace *trace;        /* NULL: the call is in no trace */
    struct bytes tracestate;          /* goes with it */
    struct preconditions sent;        /* conditions of a change; the owner itself checks those of a read */
    bool local;                       /* read this replica as it is, without asking whether it is up to date */
    bool stays;                       /* a query that another node has sent here: it travels no further */
    struct bytes idem_key, idem_body; /* digests; empty: no Idempotency-Key */
    void (*done)(struct call *call);
    /* The result. */
    enum err err;
    struct reply reply; /* of a stream: reply.cursor is the operation's own place (struct stream_memory) */
    uint64_t cursor;    /* of a stream: the place behind the events in `reply` */
    bool replayed;
    unsigned retry_after_s; /* ERR_RATE_LIMITED: the client may try again after this time */
    uint64_t by;            /* the replica that did the work; 0: this one */
    const struct op *newer; /* ERR_UPGRADING: the operation that not all members know, and the version that it needs */
    unsigned needed;
    bool mail_given; /* a mail server was given a text: only this call learns what became of it */
    /* For call.c only. */
    bool under_way;
    struct procedure procedure;
    struct timer deadline;
    struct read read;
    bool reading;
    struct list waiting; /* in worker->read_waiters */
    struct wait wait;
    int64_t wait_ms;
    bool waits_next; /* the step asked for a wait */
    bool left;       /* the client has closed its side; the owner may set this before */
    struct coalesced_ask coalesced;
    unsigned coalesced_partition;
    bool coalescing;
    struct submission *submission;
    struct call_job jobs[CALL_JOBS];
    bool awaits;                   /* the next step waits for call_resume */
    int64_t await_ms;              /* at most so long; 0: the job ends in time by itself */
    struct long_query *long_query; /* the query, while it is with a reader thread */
    struct call *inner;            /* an operation that the step asked for; of arena memory */
    struct procedure *outer;       /* of an inner one: who asked */
    bool hashed;                   /* `by` is the node that computed the hash */
    bool unmet;                    /* `sent` is not met, so the call may change nothing */
    enum err refused;              /* why the step cannot have what it asked for */
    /* For partitions that other nodes hold (call_remote.h). */
    struct call_remote *remote_reads; /* NULL: there were none so far */
    void *state, *state_copy;
    bool may_miss;    /* this step can be undone */
    bool has_acted;   /* it has done something that cannot be */
    bool has_barrier; /* a read, a watch or a command has asked for fresh rows */
    bool uncached;    /* all its remote rows must be fresh */
};

void call_start(struct call *call);
/* Gives up the call: `done` is not called any more. Does nothing if the call is not under way. */
void call_abandon(struct call *call);
/* Continues the calls whose reads are up to date now. */
void call_run_readers(struct node_worker *worker);
/* The node stops: no procedure waits any more (procedure_wait). */
void calls_drain(struct node_worker *worker);
/* The client has closed its side. Returns true if the call is in procedure_wait; then the client need not get an
 * answer. If the procedure begins to wait later, it answers at once. */
bool call_leave(struct call *call);
/* The same, but a procedure that waits goes on at the turn's end, and answers with what it has. */
void call_finish_early(struct call *call);

/* ---- for the services of modules ---- */

/* Whether what the client's preconditions say of a thing without a tag lets the call go on: asked before anything that
 * changes something, costs something or lasts. */
bool call_is_met(struct call *call);
/* Attaches a job until call_release. `abandon` also tells jobs apart. */
void call_hold(struct call *call, void *job, void (*abandon)(void *job));
/* NULL: the call holds no such job. */
void *call_held(const struct call *call, void (*abandon)(void *job));
void call_release(struct call *call, void (*abandon)(void *job));
/* The next step waits for call_resume; after `ms`, unless 0, the call fails with ERR_TIMEOUT. */
void call_await(struct call *call, int64_t ms);
/* call_hold and call_await. A job that is NULL could not be started: the next step gets ERR_OVERLOADED. */
void call_await_job(struct call *call, void *job, void (*abandon)(void *job), int64_t ms);
/* Runs the next step, with this error. The call may have ended when this returns. */
void call_resume(struct call *call, enum err err);

static inline struct call *call_of(struct procedure *procedure)
{
    return container_of(procedure, struct call, procedure);
}

#endif
