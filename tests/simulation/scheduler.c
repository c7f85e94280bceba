/* Runs one thread at a time: the one with the earliest deadline, to which virtual time then jumps. */
#include <fcntl.h>
#include <inttypes.h>
#include <linux/futex.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/simulation/world.h"

#define WAKE_DELAY_NS_MAX (50 * MICROSECOND)
#define LOCKSTEP_SPEEDUP 1000

struct world *world;
int this_process, this_machine;
_Thread_local int this_thread;
bool is_helper;

void die(const char *reason)
{
    (void)fprintf(stderr, "simulation: %s\n", reason);
    abort();
}

/* SplitMix64. */
uint64_t random_next(uint64_t *state)
{
    *state += 0x9e3779b97f4a7c15;
    uint64_t z = *state;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return z ^ z >> 31;
}

int64_t random_below(int64_t bound)
{
    return (int64_t)(random_next(&world->random) % (uint64_t)bound);
}

/* Two nodes that get the same request usually handle it in different milliseconds, so their timestamps differ, and a
 * lease may have ended at only one. In lockstep a request takes microseconds, and event loops fire their timers at the
 * start of a millisecond. So requests that are sent together in the middle of one see the same time and timers. */
EXPORT void simulation_begin_lockstep(void)
{
    world->is_lockstep = true;
}

int64_t scaled_ns(int64_t ns)
{
    return world->is_lockstep ? howmany(ns, LOCKSTEP_SPEEDUP) : ns;
}

/* FNV-1a, on words. */
void digest_add(uint64_t value)
{
    world->digest = (world->digest ^ value) * 0x100000001b3;
}

EXPORT uint64_t simulation_digest(void)
{
    return world->digest;
}

void trace(const char *event, uint64_t value)
{
    if (!world->is_tracing) {
        return;
    }
    char name[16] = "";
    (void)prctl(PR_GET_NAME, name);
    int fd = REAL(open)("trace.log", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    (void)dprintf(fd, "%" PRId64 " ns, machine %d, thread %d (%s) %s %" PRIu64 ", digest %016" PRIx64 "\n",
                  world->now_ns, this_machine, this_thread, name, event, value, world->digest);
    (void)REAL(close)(fd);
}

void flag_raise(atomic_int *flag)
{
    atomic_store(flag, 1);
    (void)REAL(syscall)(SYS_futex, flag, FUTEX_WAKE, 1, NULL, NULL, 0);
}

void flag_await(atomic_int *flag)
{
    while (atomic_exchange(flag, 0) == 0) {
        (void)REAL(syscall)(SYS_futex, flag, FUTEX_WAIT, 0, NULL, NULL, 0);
    }
}

int thread_new(int process)
{
    for (int i = 1; i < THREADS_MAX; i++) {
        if (world->threads[i].process == 0) {
            world->threads[i] = (struct thread){.process = process, .wake_ns = NEVER};
            world->threads_end = MAX(world->threads_end, i + 1);
            wake_at(i, world->now_ns);
            return i;
        }
    }
    die("too many threads");
}

static int advance_to_next_thread(void)
{
    int next = 0;
    int64_t next_ns = NEVER;
    for (int i = 1; i < world->threads_end; i++) {
        const struct thread *thread = &world->threads[i];
        if (thread->wake_ns < next_ns && thread->process != 0 && !thread->is_paused) {
            next = i;
            next_ns = thread->wake_ns;
        }
    }
    if (next == 0) {
        die("deadlock: all threads wait without a deadline");
    }
    trace("yields to thread", (uint64_t)next);
    world->now_ns = MAX(world->now_ns, next_ns);
    world->switches++;
    world->threads[next].reason = WAIT_TIME;
    digest_add((uint64_t)world->now_ns * THREADS_MAX + (uint64_t)next);
    return next;
}

void pass_turn(void)
{
    flag_raise(&world->threads[advance_to_next_thread()].has_turn);
}

void block(enum wait_reason reason, int64_t deadline_ns)
{
    if (this_thread == 0) {
        die("a thread outside the schedule waits for another one");
    }
    int saved_errno = errno;
    struct thread *self = &world->threads[this_thread];
    self->reason = reason;
    self->wake_ns = NEVER;
    wake_at(this_thread, deadline_ns);
    int next = advance_to_next_thread();
    if (next != this_thread) {
        flag_raise(&world->threads[next].has_turn);
        flag_await(&self->has_turn);
    }
    errno = saved_errno;
}

/* The seeded delay orders threads that are due at about the same time. */
void wake_at(int thread, int64_t at_ns)
{
    int64_t *wake_ns = &world->threads[thread].wake_ns;
    if (at_ns < *wake_ns) {
        int64_t delayed_ns = MAX(at_ns, world->now_ns) + scaled_ns(random_below(WAKE_DELAY_NS_MAX));
        *wake_ns = MIN(*wake_ns, delayed_ns);
    }
}

void wake_all(int process, enum wait_reason reason)
{
    for (int i = 1; i < world->threads_end; i++) {
        if (world->threads[i].process == process && world->threads[i].reason == reason) {
            wake_at(i, world->now_ns);
        }
    }
}
