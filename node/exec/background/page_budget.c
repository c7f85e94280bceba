/* Sizes background commands, and lets them wait for their turn. */
#include "node/exec/background/page_budget.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

#include "actors/services/page_budget.h"
#include "node/core/metrics.h"
#include "node/exec/background/batch_size.h"
#include "node/exec/background/batch_sizes.h"
#include "node/exec/background/cold_replicas.h"
#include "node/exec/reads/leaderless.h"
#include "node/exec/writes/completion.h"
#include "node/partition/forward.h"
#include "node/partition/homes.h"
#include "node/partition/partition.h"

enum {
    BUDGET_COMMANDS = 10,
    BUDGET_PAGES = BUDGET_COMMANDS * COMMAND_PAGES,
    WAIT_MS = 6000, /* less than LIMIT_COMMIT_MS, so that a sender never has two in a queue */
    HOLD_MS = 2000  /* for another node */
};

_Static_assert((int)STEADY_COMMANDS > (int)BUDGET_COMMANDS, "a size must not grow before cold replicas have reported");

struct op_queue {
    struct list waiting;
};

/* A command's part of the budget. It is in its queue, and then in one list of struct page_budget after the other. */
struct claim {
    struct list link;
    struct submission *submission; /* NULL when it has ended */
    void (*done)(struct submission *submission);
    struct node_worker *worker;
    struct op_queue *queue;
    struct batch_key key;
    unsigned pages;
    bool is_held;     /* its pages count */
    int64_t since_ms; /* in this list */
    uint64_t index;   /* of its log entry, when it has ended */
};

struct page_budget {
    atomic_uint claims, waiting, granted_len;
    atomic_uint generation; /* of cold_replicas.h, at the last check of `ended` */
    pthread_mutex_t mutex;
    unsigned capacity, held;   /* pages */
    unsigned turn, turn_pages; /* the queue whose turn it is, and what that has got */
    struct op_queue queues[BACKGROUND_OPS_MAX];
    struct list granted; /* their workers have yet to submit them */
    struct list sent;
    struct list ended; /* a replica has yet to apply them */
};

static struct page_budget *budget_of(const struct node *node)
{
    return module_state(node, &page_budget_module);
}

static void lock(struct page_budget *budget)
{
    CHECK(pthread_mutex_lock(&budget->mutex) == 0);
}

static void unlock(struct page_budget *budget)
{
    CHECK(pthread_mutex_unlock(&budget->mutex) == 0);
}

static struct claim *claim_at(struct list *link)
{
    return container_of(link, struct claim, link);
}

/* ---- sizes ---- */

static void serve_batch_size(struct call *call, void *raw)
{
    struct batch_size_request *request = raw;
    const struct node *node = call->worker->node;
    if (request->partition < node->partitions_len && cold_replicas_exist(node, request->partition)) {
        const unsigned size =
            batch_sizes_next(node, (struct batch_key){request->partition, request->kind, request->op});
        request->limit = MIN(request->limit, size);
    }
}

/* Returns the command's weight in pages; 0: it needs no budget. */
static unsigned size_command(struct call *call, unsigned partition, struct command *command, const void *in)
{
    const struct node *node = call->worker->node;
    const struct op_background *background = &kind_op(kind_find(command->kind), command->op)->background;
    if (LIKELY(background->pages_each == 0) || !(background->includes_requests || call_outermost(call)->is_alarm) ||
        !cold_replicas_exist(node, partition)) {
        return 0;
    }
    const unsigned size = batch_sizes_next(node, (struct batch_key){partition, command->kind, command->op});
    const unsigned items = background->items == NULL ? 0 : background->items(in);
    command->max_items = size;
    if (items > 0) {
        return MAX(1U, MIN(items * COMMAND_PAGES / size, (unsigned)BUDGET_PAGES));
    }
    return COMMAND_PAGES;
}

struct submission *page_budget_make(struct call *call, unsigned partition, struct command *command, const void *in)
{
    const unsigned pages = size_command(call, partition, command, in);
    struct submission *submission = submission_make(call->worker, partition, command, in);
    submission->budget_pages = (uint16_t)pages;
    return submission;
}

/* Whether a command that was carried out has left work for the next one. */
static bool has_left_work(const struct node *node, const struct claim *claim, const struct outcome *outcome)
{
    const struct op_background *background = &kind_op(kind_find(claim->key.kind), claim->key.op)->background;
    if (background->has_more != NULL) {
        return background->has_more(buf_bytes(&outcome->reply.body));
    }
    if (background->items != NULL) {
        return claim->pages >= COMMAND_PAGES;
    }
    return outcome->cost.rows >= 2ULL * batch_sizes_next(node, claim->key); /* each item is found and changed */
}

/* A replica applies the commands of all leaders, so each leader gets the part that it leads. */
static unsigned own_capacity(const struct node *node)
{
    unsigned held = 0, led = 0;
    for (unsigned p = 1; p < node->partitions_len; p++) {
        held += !partition_is_remote(&node->partitions[p]);
        led += atomic_load_explicit(&node->partitions[p].leader, memory_order_relaxed);
    }
    const unsigned commands = held == 0 ? 0 : (BUDGET_COMMANDS * led + held / 2) / held;
    return MAX(commands, 1U) * COMMAND_PAGES;
}

/* ---- with the mutex held ---- */

static void release(struct page_budget *budget, struct claim *claim)
{
    if (claim->is_held) {
        budget->held -= claim->pages;
    }
    claim->is_held = false;
}

static void claim_free(struct page_budget *budget, struct claim *claim)
{
    release(budget, claim);
    list_remove(&claim->link);
    atomic_fetch_sub(&budget->claims, 1);
    free(claim);
}

static void move_claim(struct claim *claim, struct list *to)
{
    list_remove(&claim->link);
    list_add_tail(to, &claim->link);
    claim->since_ms = clock_boot_ms(claim->worker->node->clock);
}

static void grant(struct page_budget *budget, struct claim *claim)
{
    claim->is_held = !leaderless_now(claim->worker->node, claim->key.partition);
    if (claim->is_held) {
        budget->held += claim->pages;
        budget->turn_pages += claim->pages;
    }
    move_claim(claim, &budget->granted);
    atomic_fetch_sub(&budget->waiting, 1);
    atomic_fetch_add(&budget->granted_len, 1);
    worker_wake(&claim->worker->worker);
}

/* Round robin: each operation gets COMMAND_PAGES in a turn, and its commands go in the order of their arrival. */
static void grant_waiting(struct page_budget *budget)
{
    for (unsigned passed = 0; passed <= BACKGROUND_OPS_MAX && atomic_load(&budget->waiting) > 0;) {
        struct op_queue *queue = &budget->queues[budget->turn];
        struct claim *claim = list_empty(&queue->waiting) ? NULL : claim_at(queue->waiting.next);
        if (claim == NULL || budget->turn_pages >= COMMAND_PAGES) {
            budget->turn = (budget->turn + 1) % BACKGROUND_OPS_MAX;
            budget->turn_pages = 0;
            passed++;
        } else if (budget->held == 0 || budget->held + claim->pages <= budget->capacity) {
            grant(budget, claim);
            passed = 0;
        } else {
            return;
        }
    }
}

static void release_applied(const struct node *node, struct page_budget *budget)
{
    const int64_t now_ms = clock_boot_ms(node->clock);
    for (struct list *link = budget->ended.next, *next = NULL; link != &budget->ended; link = next) {
        struct claim *claim = claim_at(link);
        const struct log_position entry = {claim->key.partition, claim->index};
        next = link->next;
        if (now_ms - claim->since_ms >= HOLD_MS) {
            cold_replicas_give_up(node, entry);
        }
        if (cold_replicas_have_applied(node, entry)) {
            claim_free(budget, claim);
        }
    }
}

static void release_stalled(const struct node *node, struct page_budget *budget)
{
    const int64_t now_ms = clock_boot_ms(node->clock);
    list_each(link, &budget->sent)
    {
        struct claim *claim = claim_at(link);
        const bool is_led_here = atomic_load(&node->partitions[claim->key.partition].leader);
        const int64_t hold_ms = is_led_here ? LIMIT_COMMIT_MS : HOLD_MS;
        if (leaderless_now(node, claim->key.partition) || now_ms - claim->since_ms >= hold_ms) {
            release(budget, claim);
        }
    }
}

/* ---- the way of a command ---- */

static struct claim *find_sent(struct page_budget *budget, const struct submission *submission)
{
    struct list *link = budget->sent.next;
    while (link != &budget->sent && claim_at(link)->submission != submission) {
        link = link->next;
    }
    CHECK(link != &budget->sent);
    return claim_at(link);
}

/* A command that has caught up, on pages in memory, waits for no follower: that would only make timers late. */
static void on_done(struct submission *submission)
{
    const struct node *node = submission->partition->node;
    struct page_budget *budget = budget_of(node);
    lock(budget);
    struct claim *claim = find_sent(budget, submission);
    submission->done = claim->done;
    claim->submission = NULL;
    if (submission->err == OK && submission->outcome->err == OK) {
        const bool has_more = has_left_work(node, claim, submission->outcome);
        const bool is_cold = batch_sizes_note_end(node, claim->key, has_more && claim->pages >= COMMAND_PAGES);
        claim->index = has_more || is_cold ? submission->outcome->reply.index : 0;
    }
    move_claim(claim, &budget->ended);
    release_applied(node, budget);
    grant_waiting(budget);
    unlock(budget);
    submission->done(submission);
}

void page_budget_submit(struct submission *submission)
{
    struct node_worker *worker = submission->from;
    if (LIKELY(submission->budget_pages == 0) || !worker->is_ticking) {
        homes_submit(submission);
        return;
    }
    struct page_budget *budget = budget_of(worker->node);
    const struct batch_key key = {submission->partition->number, submission->kind,
                                  command_op(submission->payload)->tag};
    struct claim *claim = mem_alloc(sizeof *claim);
    *claim = (struct claim){.submission = submission,
                            .done = submission->done,
                            .worker = worker,
                            .queue = &budget->queues[batch_sizes_op_number(worker->node, key)],
                            .key = key,
                            .pages = submission->budget_pages,
                            .since_ms = clock_boot_ms(worker->node->clock)};
    submission->done = on_done;
    lock(budget);
    list_add_tail(&claim->queue->waiting, &claim->link);
    if (atomic_fetch_add(&budget->claims, 1) == 0) {
        budget->capacity = own_capacity(worker->node);
    }
    atomic_fetch_add(&budget->waiting, 1);
    grant_waiting(budget);
    unlock(budget);
}

/* Moves the worker's first claim of a list to `sent`, if it has been there since that time. NULL: there is none. */
static struct submission *take(struct node_worker *worker, struct list *from, atomic_uint *len, int64_t since_ms)
{
    struct page_budget *budget = budget_of(worker->node);
    struct submission *submission = NULL;
    lock(budget);
    for (struct list *link = from->next; link != from && claim_at(link)->since_ms <= since_ms; link = link->next) {
        if (claim_at(link)->worker == worker) {
            submission = claim_at(link)->submission;
            move_claim(claim_at(link), &budget->sent);
            atomic_fetch_sub(len, 1);
            break;
        }
    }
    unlock(budget);
    return submission;
}

static void submit_all(struct node_worker *worker, struct list *from, atomic_uint *len)
{
    for (struct submission *next; (next = take(worker, from, len, INT64_MAX)) != NULL;) {
        homes_submit(next);
    }
}

/* ---- the module ---- */

static void turn_end(struct node_worker *worker)
{
    struct page_budget *budget = budget_of(worker->node);
    if (LIKELY(atomic_load_explicit(&budget->claims, memory_order_relaxed) == 0)) {
        return;
    }
    const unsigned generation = cold_replicas_generation(worker->node);
    if (atomic_exchange(&budget->generation, generation) != generation) {
        lock(budget);
        release_applied(worker->node, budget);
        grant_waiting(budget);
        unlock(budget);
    }
    if (atomic_load(&budget->granted_len) > 0) {
        submit_all(worker, &budget->granted, &budget->granted_len);
    }
}

static void tick(struct node_worker *worker)
{
    struct page_budget *budget = budget_of(worker->node);
    if (atomic_load(&budget->claims) == 0) {
        return;
    }
    lock(budget);
    budget->capacity = own_capacity(worker->node);
    release_stalled(worker->node, budget);
    release_applied(worker->node, budget);
    grant_waiting(budget);
    unlock(budget);
}

static void refuse_overdue(struct node_worker *worker)
{
    struct page_budget *budget = budget_of(worker->node);
    const int64_t since_ms = worker->worker.now_ms - WAIT_MS;
    for (size_t i = 0; i < BACKGROUND_OPS_MAX && atomic_load(&budget->waiting) > 0; i++) {
        for (struct submission *next;
             (next = take(worker, &budget->queues[i].waiting, &budget->waiting, since_ms)) != NULL;) {
            submission_answer(next, ERR_OVERLOADED, NULL);
        }
    }
}

/* Nothing would grant them any more. The queues come first, because another worker may grant meanwhile. */
static void submit_remaining(struct node_worker *worker)
{
    struct page_budget *budget = budget_of(worker->node);
    for (size_t i = 0; i < BACKGROUND_OPS_MAX; i++) {
        submit_all(worker, &budget->queues[i].waiting, &budget->waiting);
    }
    submit_all(worker, &budget->granted, &budget->granted_len);
}

static void write_metrics(struct node *node, struct buf *out)
{
    metrics_single(out, "belfry_background_commands_waiting", "gauge",
                   "Background commands that wait for their turn, because a replica is partly on disk.",
                   atomic_load(&budget_of(node)->waiting));
}

static void *create(struct node *node)
{
    struct page_budget *budget = mem_zalloc(sizeof *budget);
    (void)node;
    CHECK(pthread_mutex_init(&budget->mutex, NULL) == 0);
    for (size_t i = 0; i < BACKGROUND_OPS_MAX; i++) {
        list_init(&budget->queues[i].waiting);
    }
    list_init(&budget->granted);
    list_init(&budget->sent);
    list_init(&budget->ended);
    return budget;
}

/* A stopping node drops submissions that are not yet applied, without a callback. */
static void destroy(void *state)
{
    struct page_budget *budget = state;
    list_splice(&budget->ended, &budget->sent);
    for (struct list *link = budget->ended.next, *next = NULL; link != &budget->ended; link = next) {
        next = link->next;
        free(claim_at(link));
    }
    (void)pthread_mutex_destroy(&budget->mutex);
    free(budget);
}

static const struct module_service services[] = {{SERVICE_BATCH_SIZE, serve_batch_size, true}, {0}};

struct module page_budget_module = {.create = create,
                                    .destroy = destroy,
                                    .ticks_ended = submit_remaining,
                                    .tick = tick,
                                    .worker_tick = refuse_overdue,
                                    .needs_storage = true,
                                    .turn_end = {[TURN_BEFORE_COMMANDS] = turn_end},
                                    .metrics = write_metrics,
                                    .services = services};
