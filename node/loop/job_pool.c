/* The threads of a job pool, and how they choose the next job. One mutex protects a pool and all its queues. */
#include "node/loop/job_pool.h"
#include "node/base/signal_stack.h"

#include <stdlib.h>

struct job_pool {
    pthread_mutex_t mutex;
    pthread_cond_t wake, drained;
    struct list queues; /* the one that was served last is at the end */
    pthread_t *threads;
    unsigned threads_len;
    bool stopping;
};

struct job_queue {
    struct job_pool *pool;
    struct job_kind kind;
    struct list link, waiting;
    unsigned waiting_len, running;
    bool slot_taken[];
};

static void run_done(struct worker *worker, struct worker_message *message)
{
    struct job *job = container_of(message, struct job, message);
    (void)worker;
    job->done(job);
}

void job_complete(struct job *job)
{
    job->message.run = run_done;
    worker_post(job->worker, &job->message);
}

/* Returns the next job of the queue with a slot, or NULL if none may run now. */
static struct job *take(struct job_queue *queue)
{
    if (queue->waiting_len == 0 || queue->running == queue->kind.threads) {
        return NULL;
    }
    struct job *job = queue->kind.pick != NULL ? queue->kind.pick(&queue->waiting)
                                               : container_of(queue->waiting.next, struct job, link);
    if (job != NULL) {
        list_remove(&job->link);
        queue->waiting_len--;
        queue->running++;
        for (job->slot = 0; queue->slot_taken[job->slot]; job->slot++) {
        }
        queue->slot_taken[job->slot] = true;
    }
    return job;
}

/* Releases the mutex meanwhile. The slot stays taken until `done` is posted, which keeps a serial queue in order. */
static void run(struct job_queue *queue, struct job *job)
{
    struct job_pool *pool = queue->pool;
    unsigned slot = job->slot;
    bool has_done = job->done != NULL; /* otherwise `work` may free the job */
    CHECK(pthread_mutex_unlock(&pool->mutex) == 0);
    (void)pthread_setname_np(pthread_self(), queue->kind.name);
    job->work(job);
    if (has_done) {
        job_complete(job);
    }
    CHECK(pthread_mutex_lock(&pool->mutex) == 0);
    queue->slot_taken[slot] = false;
    if (--queue->running == 0 && queue->waiting_len == 0) {
        CHECK(pthread_cond_broadcast(&pool->drained) == 0);
    }
}

/* Returns false if no job may run now. */
static bool run_next(struct job_pool *pool)
{
    list_each(link, &pool->queues)
    {
        struct job_queue *queue = container_of(link, struct job_queue, link);
        struct job *job = take(queue);
        if (job != NULL) {
            list_remove(link);
            list_add_tail(&pool->queues, link);
            run(queue, job);
            return true;
        }
    }
    return false;
}

static void *thread_main(void *arg)
{
    struct job_pool *pool = arg;
    (void)pthread_setname_np(pthread_self(), "jobs");
    void *signal_stack = signal_stack_new();
    CHECK(pthread_mutex_lock(&pool->mutex) == 0);
    while (!pool->stopping) {
        if (!run_next(pool)) {
            CHECK(pthread_cond_wait(&pool->wake, &pool->mutex) == 0);
        }
    }
    CHECK(pthread_mutex_unlock(&pool->mutex) == 0);
    signal_stack_free(signal_stack);
    return NULL;
}

static bool add_thread(struct job_pool *pool)
{
    pool->threads = mem_realloc(pool->threads, (pool->threads_len + 1) * sizeof *pool->threads);
    bool started = pthread_create(&pool->threads[pool->threads_len], NULL, thread_main, pool) == 0;
    pool->threads_len += started;
    return started;
}

/* How many jobs could run at once now. */
static unsigned demand(const struct job_pool *pool)
{
    unsigned sum = 0;
    list_each(link, &pool->queues)
    {
        const struct job_queue *queue = container_of(link, struct job_queue, link);
        unsigned jobs = queue->running + queue->waiting_len;
        sum += jobs < queue->kind.threads ? jobs : queue->kind.threads;
    }
    return sum;
}

bool job_submit(struct job_queue *queue, struct job *job)
{
    struct job_pool *pool = queue->pool;
    const struct job_kind *kind = &queue->kind;
    CHECK(pthread_mutex_lock(&pool->mutex) == 0);
    bool accepted = (kind->waiting_max == 0 || queue->waiting_len < kind->waiting_max) &&
                    (kind->admit == NULL || kind->admit(job, &queue->waiting));
    if (accepted) {
        list_add_tail(&queue->waiting, &job->link);
        queue->waiting_len++;
        if (demand(pool) > pool->threads_len) {
            (void)add_thread(pool);
        }
        if (queue->running < kind->threads) {
            CHECK(pthread_cond_signal(&pool->wake) == 0);
        }
    }
    CHECK(pthread_mutex_unlock(&pool->mutex) == 0);
    return accepted;
}

struct job_queue *job_queue_new(struct job_pool *pool, const struct job_kind *kind)
{
    struct job_queue *queue = mem_zalloc(sizeof *queue + kind->threads * sizeof *queue->slot_taken);
    CHECK(kind->threads > 0);
    queue->pool = pool;
    queue->kind = *kind;
    list_init(&queue->waiting);
    CHECK(pthread_mutex_lock(&pool->mutex) == 0);
    list_add_tail(&pool->queues, &queue->link);
    CHECK(pthread_mutex_unlock(&pool->mutex) == 0);
    return queue;
}

bool job_queue_is_idle(struct job_queue *queue)
{
    CHECK(pthread_mutex_lock(&queue->pool->mutex) == 0);
    bool idle = queue->running + queue->waiting_len == 0;
    CHECK(pthread_mutex_unlock(&queue->pool->mutex) == 0);
    return idle;
}

void job_queue_free(struct job_queue *queue)
{
    struct job_pool *pool = queue->pool;
    CHECK(pthread_mutex_lock(&pool->mutex) == 0);
    while (queue->running + queue->waiting_len > 0) {
        CHECK(pthread_cond_wait(&pool->drained, &pool->mutex) == 0);
    }
    list_remove(&queue->link);
    CHECK(pthread_mutex_unlock(&pool->mutex) == 0);
    free(queue);
}

struct job_pool *job_pool_new(void)
{
    struct job_pool *pool = mem_zalloc(sizeof *pool);
    list_init(&pool->queues);
    CHECK(pthread_mutex_init(&pool->mutex, NULL) == 0);
    CHECK(pthread_cond_init(&pool->wake, NULL) == 0 && pthread_cond_init(&pool->drained, NULL) == 0);
    CHECK(add_thread(pool));
    return pool;
}

void job_pool_free(struct job_pool *pool)
{
    CHECK(pthread_mutex_lock(&pool->mutex) == 0);
    CHECK(list_empty(&pool->queues));
    pool->stopping = true;
    CHECK(pthread_cond_broadcast(&pool->wake) == 0);
    CHECK(pthread_mutex_unlock(&pool->mutex) == 0);
    for (unsigned i = 0; i < pool->threads_len; i++) {
        CHECK(pthread_join(pool->threads[i], NULL) == 0);
    }
    (void)pthread_cond_destroy(&pool->wake);
    (void)pthread_cond_destroy(&pool->drained);
    (void)pthread_mutex_destroy(&pool->mutex);
    free(pool->threads);
    free(pool);
}
