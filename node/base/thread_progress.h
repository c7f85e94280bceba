/* Lets one thread see that another is stalled: blocked within one step of its work. Time in which that thread runs or
 * waits for a CPU does not count, so an overloaded machine causes no stall. */
#ifndef BELFRY_BASE_THREAD_PROGRESS_H
#define BELFRY_BASE_THREAD_PROGRESS_H

#include <stdatomic.h>
#include <stdint.h>

/* One thread at a time writes it. All zero: idle. */
struct thread_progress {
    atomic_uint step; /* odd while a step is in progress */
    atomic_int thread_id;
};

/* Begins a step, and ends the one before. */
void thread_progress_step(struct thread_progress *progress);
void thread_progress_idle(struct thread_progress *progress);

enum thread_state { THREAD_IDLE, THREAD_RUNNABLE, THREAD_BLOCKED };
/* What the thread does at this moment. */
enum thread_state thread_progress_state(const struct thread_progress *progress);

/* The observer's state for one thread. */
struct stall_timer {
    unsigned step;
    int64_t stall_ms;
};

/* Returns for how long the present step has been blocked. elapsed_ms: since the last call. */
int64_t stall_timer_poll(struct stall_timer *timer, const struct thread_progress *progress, int64_t elapsed_ms);

#endif
