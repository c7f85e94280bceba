/* A worker: one thread with one libuv loop. Only this thread uses the worker's connections, actors, partitions and
 * calls; other threads send it messages.
 *
 * A turn of the loop runs I/O callbacks, then messages and timers, then the hooks of the turn's end. These send off
 * together what the turn gathered: proposals, log batches, response bytes. */
#ifndef BELFRY_LOOP_WORKER_H
#define BELFRY_LOOP_WORKER_H

#include <pthread.h>
#include <stdatomic.h>
#include <uv.h>

#include "node/base/arena.h"
#include "node/base/clock.h"
#include "node/base/list.h"
#include "node/base/log.h"
#include "node/base/random.h"
#include "node/base/timers.h"
#include "node/base/when.h"

struct worker;

/* A message to a worker. The worker calls `run` once; `run` owns the message. */
struct worker_message {
    struct list link;
    void (*run)(struct worker *worker, struct worker_message *message);
};

/* The worker calls all hooks at the end of every turn, in the order in which they were added. */
struct turn_hook {
    struct list link;
    void (*run)(struct worker *worker, struct turn_hook *hook);
};

enum { WORKER_READ_BYTES = 64 * 1024 };

struct worker {
    unsigned index;
    struct clock *clock;
    struct log *log;
    uv_loop_t loop;
    uv_async_t wake;
    uv_prepare_t turn_end;
    uv_timer_t alarm;
    int64_t alarm_ms;
    int64_t alarm_due_ms; /* as alarm_ms, but not before it was set, and kept until the end of its turn */
    struct timers timers;
    struct random random;
    struct list hooks;
    pthread_mutex_t inbox_mutex;
    struct list inbox;
    pthread_t thread;
    bool running;
    atomic_bool stopping;
    atomic_bool asleep;  /* the loop sleeps, or will in a moment, and nobody has woken it yet */
    int64_t now_ms;      /* boot clock at the turn's start: for deadlines, never for leases */
    int64_t date_second; /* the second for which `date` is right */
    char date[WHEN_HTTP_BYTES];
    uint8_t read_buffer[WORKER_READ_BYTES];
};

void worker_init(struct worker *worker, unsigned index, struct clock *clock, struct log *log);
void worker_start(struct worker *worker);
/* Asks the loop to end when all handles of other owners are closed. Any thread. */
void worker_stop(struct worker *worker);
void worker_join(struct worker *worker);
/* After worker_join: runs the remaining messages on the caller's thread. Returns false if there were none. */
bool worker_drain(struct worker *worker);
void worker_close(struct worker *worker);

/* Any thread. */
void worker_post(struct worker *worker, struct worker_message *message);
/* Any thread: makes the loop take another turn. */
void worker_wake(struct worker *worker);
void worker_add_hook(struct worker *worker, struct turn_hook *hook);
/* Sets the timer to fire in_ms from now, on this loop. */
void worker_timer(struct worker *worker, struct timer *timer, int64_t in_ms);
/* The value of the Date header, 29 characters. */
const char *worker_date(struct worker *worker);

#endif
