/* Tells a thread's sleep, as on a page fault, from its work and from its wait for a core. */
#ifndef BELFRY_STORAGE_THREAD_USAGE_H
#define BELFRY_STORAGE_THREAD_USAGE_H

#include <stdint.h>

struct thread_usage {
    int64_t cpu_ns;
    int64_t sleeps, preemptions; /* voluntary and involuntary context switches */
};

/* Of the calling thread since its start. All zero if the kernel does not say. */
struct thread_usage thread_usage_now(void);

/* An estimate: the time off the CPU, divided evenly among the context switches. */
static inline int64_t thread_usage_slept_ns(struct thread_usage before, struct thread_usage after, int64_t elapsed_ns)
{
    const int64_t sleeps = after.sleeps - before.sleeps, off_cpu_ns = elapsed_ns - (after.cpu_ns - before.cpu_ns);
    if (sleeps <= 0 || off_cpu_ns <= 0) {
        return 0;
    }
    return off_cpu_ns / (sleeps + after.preemptions - before.preemptions) * sleeps;
}

#endif
