/* Puts threads on the schedule, and makes locks, condition variables and semaphores wait in virtual time. */
#include <limits.h>
#include <semaphore.h>

#include "tests/simulation/world.h"

enum { LOCKS_PER_PREEMPTION = 128 };
#define PREEMPTION_NS_MAX (500 * MICROSECOND)
#define MUTEX_RETRY_NS (20 * MILLISECOND) /* LMDB shares mutexes with other processes, which wake nobody here */

struct waiter {
    const void *object; /* NULL once it was notified */
    int thread;
    struct waiter *next;
};

struct start {
    void *(*function)(void *);
    void *argument;
    pthread_t id;
    int destructor_rounds;
};

/* A function of pthread_once() that has not returned yet. */
struct initializer {
    const pthread_once_t *once;
    struct initializer *next;
};

static struct waiter *waiters;
static struct start starts[THREADS_MAX];
static pthread_key_t exit_key;
static struct initializer *initializers;

/* Returns false if the deadline came first. */
static bool wait_for(const void *object, int64_t deadline_ns)
{
    static struct waiter records[THREADS_MAX];
    struct waiter *self = &records[this_thread], **link = &waiters;
    *self = (struct waiter){.object = object, .thread = this_thread, .next = waiters};
    waiters = self;
    block(WAIT_LOCK, deadline_ns);
    while (*link != self) {
        link = &(*link)->next;
    }
    *link = self->next;
    return self->object == NULL;
}

static void notify(const void *object, int count)
{
    if (this_thread == 0) {
        return;
    }
    for (struct waiter *waiter = waiters; waiter != NULL && count > 0; waiter = waiter->next) {
        if (waiter->object == object) {
            waiter->object = NULL;
            wake_at(waiter->thread, world->now_ns);
            count--;
        }
    }
}

/* ---- threads ---- */

/* Leaves the schedule in the last round of thread-local destructors, since the other ones may take locks. */
static void on_thread_exit(void *argument)
{
    struct start *start = argument;
    if (++start->destructor_rounds < PTHREAD_DESTRUCTOR_ITERATIONS) {
        (void)pthread_setspecific(exit_key, start);
        return;
    }
    notify(start, INT_MAX);
    start->function = NULL;
    world->threads[this_thread].process = 0;
    this_thread = 0;
    pass_turn();
}

__attribute__((constructor)) static void create_exit_key(void)
{
    (void)pthread_key_create(&exit_key, on_thread_exit);
}

static void *run_thread(void *argument)
{
    struct start *start = argument;
    this_thread = (int)(start - starts);
    flag_await(&world->threads[this_thread].has_turn);
    (void)pthread_setspecific(exit_key, start);
    return start->function(start->argument);
}

EXPORT int pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*function)(void *), void *argument)
{
    if (this_thread == 0) {
        die("a process outside the schedule starts a thread");
    }
    struct start *start = &starts[thread_new(this_process)];
    *start = (struct start){.function = function, .argument = argument};
    if (REAL(pthread_create)(id, attributes, run_thread, start) != 0) {
        die("the system refuses another thread");
    }
    start->id = *id;
    return 0;
}

EXPORT int pthread_join(pthread_t id, void **result)
{
    for (int i = 1; i < THREADS_MAX; i++) {
        if (starts[i].function != NULL && pthread_equal(starts[i].id, id)) {
            (void)wait_for(&starts[i], NEVER);
            break;
        }
    }
    return REAL(pthread_join)(id, result);
}

static struct initializer **find_initializer(const pthread_once_t *once)
{
    struct initializer **link = &initializers;
    while (*link != NULL && (*link)->once != once) {
        link = &(*link)->next;
    }
    return link;
}

/* The function may wait, as libuv's does for its thread pool. A second caller must then give up the turn, which it
 * would keep while it waits inside the C library. */
EXPORT int pthread_once(pthread_once_t *once, void (*function)(void))
{
    if (this_thread == 0) {
        return REAL(pthread_once)(once, function);
    }
    while (*find_initializer(once) != NULL) {
        (void)wait_for(once, NEVER);
    }
    struct initializer self = {.once = once, .next = initializers};
    initializers = &self;
    int error = REAL(pthread_once)(once, function);
    *find_initializer(once) = self.next;
    notify(once, INT_MAX);
    return error;
}

/* ---- locks ---- */

EXPORT int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    if (this_thread == 0) {
        return REAL(pthread_mutex_lock)(mutex);
    }
    if (this_process != DRIVER_PROCESS && random_below(LOCKS_PER_PREEMPTION) == 0) {
        block(WAIT_TIME, world->now_ns + scaled_ns(random_below(PREEMPTION_NS_MAX)));
    }
    int error;
    while ((error = pthread_mutex_trylock(mutex)) == EBUSY) {
        (void)wait_for(mutex, world->now_ns + MUTEX_RETRY_NS);
    }
    return error;
}

EXPORT int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    notify(mutex, INT_MAX);
    return REAL(pthread_mutex_unlock)(mutex);
}

static int acquire(pthread_rwlock_t *lock, int (*attempt)(pthread_rwlock_t *))
{
    int error;
    while ((error = attempt(lock)) == EBUSY) {
        (void)wait_for(lock, NEVER);
    }
    return error;
}

EXPORT int pthread_rwlock_rdlock(pthread_rwlock_t *lock)
{
    return acquire(lock, pthread_rwlock_tryrdlock);
}

EXPORT int pthread_rwlock_wrlock(pthread_rwlock_t *lock)
{
    return acquire(lock, pthread_rwlock_trywrlock);
}

EXPORT int pthread_rwlock_unlock(pthread_rwlock_t *lock)
{
    notify(lock, INT_MAX);
    return REAL(pthread_rwlock_unlock)(lock);
}

/* ---- condition variables ---- */

static int wait_for_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t deadline_ns)
{
    (void)pthread_mutex_unlock(mutex);
    bool was_notified = wait_for(condition, deadline_ns);
    (void)pthread_mutex_lock(mutex);
    return was_notified ? 0 : ETIMEDOUT;
}

EXPORT int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    return wait_for_condition(condition, mutex, NEVER);
}

EXPORT int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *until)
{
    return wait_for_condition(condition, mutex, deadline_at(until));
}

EXPORT int pthread_cond_signal(pthread_cond_t *condition)
{
    notify(condition, 1);
    return 0;
}

EXPORT int pthread_cond_broadcast(pthread_cond_t *condition)
{
    notify(condition, INT_MAX);
    return 0;
}

/* ---- semaphores, of which Python makes its locks ---- */

static int decrement(sem_t *semaphore, int64_t deadline_ns)
{
    while (sem_trywait(semaphore) != 0) {
        if (!wait_for(semaphore, deadline_ns)) {
            return fail_with(ETIMEDOUT);
        }
    }
    return 0;
}

EXPORT int sem_wait(sem_t *semaphore)
{
    return decrement(semaphore, NEVER);
}

EXPORT int sem_timedwait(sem_t *semaphore, const struct timespec *until)
{
    return decrement(semaphore, deadline_at(until));
}

EXPORT int sem_clockwait(sem_t *semaphore, clockid_t clock, const struct timespec *until)
{
    (void)clock;
    return decrement(semaphore, deadline_at(until));
}

EXPORT int sem_post(sem_t *semaphore)
{
    notify(semaphore, INT_MAX);
    return REAL(sem_post)(semaphore);
}
