/* The one thing that a call waits for. A step asks for it, and call.c begins it when the step has returned. It ends in
 * the `resume` of struct call_engine, or is cancelled when the call ends or the step is undone. */
#ifndef BELFRY_EXEC_CALL_WAIT_H
#define BELFRY_EXEC_CALL_WAIT_H

#include "node/exec/writes/coalescer.h"

enum call_wait_type {
    CALL_WAIT_NONE,
    CALL_WAIT_READ,       /* this replica has applied what call->read must see */
    CALL_WAIT_COMMAND,    /* procedure_command */
    CALL_WAIT_COALESCED,  /* procedure_coalesce */
    CALL_WAIT_LONG_QUERY, /* a reader thread */
    CALL_WAIT_OPERATION,  /* an inner call */
    CALL_WAIT_JOB,        /* a module's call_resume */
    CALL_WAIT_CHANGE,     /* procedure_wait; its watches outlast it, in call->wait */
    CALL_WAIT_MEMORY,     /* call_memory.h */
    CALL_WAIT_PAGES,      /* cold_reads.h */
    CALL_WAIT_REMOTE      /* rows, or a query's reply, from another node (call_remote.h) */
};

struct call_wait {
    enum call_wait_type type;
    bool is_queued; /* it is held back before it begins (call_bulkhead.h) */
    union {
        struct list reader; /* READ: in worker->read_waiters, once it has begun */
        struct {
            struct submission *submission; /* belongs to the call until it is sent */
            bool is_sent;
        } command;
        struct {
            struct coalesced_ask ask; /* in its coalescer, unless the call is queued */
            unsigned partition;
        } coalesced;
        struct long_query *long_query;
        struct call *inner;     /* OPERATION; arena memory */
        int64_t job_ms;         /* JOB: the time limit; 0: the job ends in time by itself */
        unsigned contact_polls; /* CHANGE: how often it was extended, because the node had no contact */
    };
};

/* A step asks for one thing. Only a request that holds nothing may be repeated, and then the last one counts. */
static inline void call_wait_ask(struct call_wait *wait, enum call_wait_type type)
{
    CHECK(wait->type == CALL_WAIT_NONE ||
          (wait->type == type && (type == CALL_WAIT_READ || type == CALL_WAIT_JOB || type == CALL_WAIT_CHANGE)));
    wait->type = type;
}

#endif
