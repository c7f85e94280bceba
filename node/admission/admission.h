/* Admission control of one worker: work begins when there is memory, room in its lane's window (window.h) and time in
 * the loop's turn. Until then it waits in the lane's fair queue (fair_queue.h), which may refuse it.
 *
 * When a window is full of work that waits for a slow partition (slow_partitions.h), that work moves to the partition's
 * bulkhead: a lane with its own window and queue. Later work follows as soon as it is about to wait for that partition.
 *
 * Raft, health checks and the operator's commands take no ticket, and turns stay short, so they go first. */
#ifndef BELFRY_ADMISSION_ADMISSION_H
#define BELFRY_ADMISSION_ADMISSION_H

#include "node/admission/fair_queue.h"
#include "node/admission/memory.h"
#include "node/admission/slow_partitions.h"
#include "node/admission/window.h"
#include "node/base/err.h"
#include "node/loop/worker.h"

/* Uploads and downloads last as long as their clients like, so only memory limits them. */
enum { LANES = QUEUE_OF_DOWNLOADS + 1, LANES_WITH_WINDOW = QUEUE_OF_WRITES + 1 };

enum ticket_state {
    TICKET_NONE,    /* zeroed, refused or ended */
    TICKET_WAITING, /* in the queue */
    TICKET_RUNNING, /* has its memory, and counts in the window */
    TICKET_PARKED   /* admitted, but does not count in the window */
};

/* Takes the place of a ticket's `resume` in the queue of a bulkhead. */
struct bulkhead_waiter {
    void (*resume)(struct bulkhead_waiter *waiter, enum err err);
};

struct ticket {
    /* Called once for a ticket that had to wait, unless it is ended first: with OK, or with ERR_OVERLOADED if it has
     * waited too long. The owner sets it. */
    void (*resume)(struct ticket *ticket, enum err err);
    uint64_t owner;
    struct memory_claim input, output;
    struct admission *admission;
    struct fair_entry entry; /* while it runs, by_age and since_ms serve the lane's list `running` */
    uint32_t turn;           /* in which it began to run */
    uint8_t lane, state;
    uint16_t partition; /* that it waits for since awaits_ms, or has last waited for */
    int64_t awaits_ms;
    bool awaits_command, has_sent_command;
    struct lane *bulkhead; /* NULL: it is in the shared lane */
    struct bulkhead_waiter *waiter;
};

struct lane {
    struct fair_queue queue;
    struct window window;
    struct list running; /* oldest first */
    bool is_backed_up;   /* work waits for the window or for time, not only for its owner's memory */
    struct list link;    /* of a bulkhead: in `queued_bulkheads` */
};

/* Of one shared lane. */
struct bulkheads {
    struct slow_partitions slow;
    struct lane *lanes[AWAITS_COUNT]; /* NULL until the partition is first slow */
    int64_t checked_ms;
};

struct admission {
    struct worker *worker;
    struct lane lanes[LANES];
    struct bulkheads *bulkheads; /* LANES_WITH_WINDOW of them */
    struct list queued_bulkheads;
    unsigned waiting;
    uint32_t turn;
    int64_t turn_began_ns;      /* with its first request; 0: it has had none */
    int64_t throttled_until_ms; /* a CPU quota has paused the worker lately */
};

void admission_init(struct admission *admission, struct worker *worker);
/* All tickets must have ended. */
void admission_close(struct admission *admission);
/* Resumes the tickets that may run now, and those that have waited too long. */
void admission_turn_end(struct admission *admission);
/* Whether the worker must take a turn every few milliseconds: tickets wait, or a CPU quota may pause running ones. */
bool admission_needs_turns(const struct admission *admission);
/* Whether a lane has enough work waiting to keep its window full. */
bool admission_is_busy(const struct admission *admission);
/* Whether a worker with less than a core is busy with writes of under 1 KiB. */
bool admission_is_swamped(const struct admission *admission);

struct admission_work {
    enum queue_kind lane;
    uint64_t owner;                    /* admission_owner */
    size_t body_bytes, response_bytes; /* the latter as far as it is known */
    int64_t now_ns;
};

/* Of an account's id, or else of a client's address. */
static inline uint64_t admission_owner(const void *key, size_t len)
{
    return map_hash(bytes_of(key, len));
}

enum admission_result { ADMISSION_GRANTED, ADMISSION_WAITS, ADMISSION_REFUSED };
enum admission_result admission_enter(struct admission *admission, struct ticket *ticket,
                                      const struct admission_work *work) MUST_USE;
/* The work is about to wait for a partition, or for AWAITS_SEVERAL. Returns false if the partition is slow and its
 * bulkhead is full: then the work must join its queue. Work that has sent a command always goes on. NULL is allowed. */
bool admission_await(struct ticket *ticket, unsigned partition, bool is_command) MUST_USE;
/* Returns false if the work is refused. It keeps its memory either way. */
bool admission_join_bulkhead(struct ticket *ticket, struct bulkhead_waiter *waiter) MUST_USE;
/* If the ticket is in a queue, it leaves it and is not resumed. */
void admission_leave_queue(struct ticket *ticket);
/* The work waits for something that has a queue of its own, so it leaves the window. NULL is allowed. */
void admission_park(struct ticket *ticket);
/* The work waits as long as its client likes, so it also returns its memory. NULL is allowed. */
void admission_sleep(struct ticket *ticket);
/* The response has been built, and is large. Returns false if it may be refused and does not fit. */
bool admission_claim_response(struct ticket *ticket, size_t bytes, bool may_refuse) MUST_USE;
/* In any state. */
void admission_end(struct ticket *ticket);
/* Whether the ticket waits in a standing queue. */
bool admission_is_delayed(const struct ticket *ticket);

#endif
