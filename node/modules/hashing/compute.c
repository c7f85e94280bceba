#include "node/modules/hashing/compute.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "actors/services/password_job.h"
#include "node/codec/field.h"
#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/core/metrics.h"
#include "node/exec/balancing/balance_metrics.h"
#include "node/exec/balancing/balance_reports.h"
#include "node/exec/call.h"
#include "node/modules/hashing/guesses.h"
#include "node/modules/hashing/hashers.h"
#include "node/modules/hashing/password_policy.h"
#include "node/peers/peers.h"
#include "node/peers/tickets.h"

/* ---- the messages ---- */

/* The body of PEER_HASH. phc is empty if there is no account. */
struct hash_message {
    struct fieldset set;
    int64_t ticket;
    bool verify;
    struct bytes password, phc;
    int64_t left_ms; /* after that nobody waits for it any more */
};
static const struct field hash_message_fields[] = {FIELD_INT(1, hash_message, ticket, 0, INT64_MAX, 0),
                                                   FIELD_BOOL(2, hash_message, verify, 0),
                                                   FIELD_BLOB(3, hash_message, password, 0),
                                                   FIELD_BLOB(4, hash_message, phc, 0),
                                                   FIELD_INT(5, hash_message, left_ms, 0, INT32_MAX, 0),
                                                   FIELDS_END};
FIELDS_FOR_PEERS(hash, hash_message_fields);

/* The body of PEER_HASHED. */
struct hashed_message {
    struct fieldset set;
    int64_t ticket, err;
    struct bytes phc;
    bool matches, rehash;
};
static const struct field hashed_message_fields[] = {FIELD_INT(1, hashed_message, ticket, 0, INT64_MAX, 0),
                                                     FIELD_INT(2, hashed_message, err, 0, INT64_MAX, 0),
                                                     FIELD_BLOB(3, hashed_message, phc, 0),
                                                     FIELD_BOOL(4, hashed_message, matches, 0),
                                                     FIELD_BOOL(5, hashed_message, rehash, 0),
                                                     FIELDS_END};
FIELDS_FOR_PEERS(hashed, hashed_message_fields);

enum { MESSAGE_ROOM = 128 }; /* more than the message adds to password and phc */

/* Called once, on the worker that began the hash, unless the hash was abandoned. result->err says whether the result is
 * good. by: the replica of the node that computed it. */
typedef void compute_done(void *data, const struct hash_job *result, uint64_t by);

/* One hash, for an operation of this node or for another node. */
struct compute {
    struct list link; /* in the worker's `away`, while another node computes it or is looked for */
    struct node_worker *worker;
    compute_done *done;
    void *data;
    uv_work_t work;
    atomic_bool given_up; /* set while it is on the compute pool: nobody waits any more */
    struct hash_job hash;
    int64_t began_ms, until_ms, queued_ns; /* queued_ns: on the compute pool */
    double service_ms;                     /* 0: it was not computed here */
    uint64_t ticket;                       /* this worker's; if `origin` is set, the other node's */
    uint64_t origin;                       /* the node that wants the hash; 0: this one */
    /* The present attempt. */
    uint64_t target; /* 0: no node was found; those that were tried may still answer */
    int64_t sent_ms, retry_ms;
    uint64_t tried[LIMIT_HASH_TRIES];
    unsigned tried_len;
};

struct computes {
    struct tickets tickets;
    struct list away;
};

struct hashing {
    struct hashers *hashers;
    struct balance *balance;
    pthread_mutex_t mutex; /* for `delay` */
    struct queue_delay delay;
    atomic_int computing;            /* password hashes that wait or run */
    char dummy_phc[LIMIT_PHC_BYTES]; /* verified if there is no account, so that the answer takes as long */
};

static struct hashing *hashing_of(const struct node *node)
{
    return module_state(node, &hashing_module);
}

static struct computes *computes_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &hashing_module);
}

static int64_t now_ms(const struct node_worker *worker)
{
    return clock_boot_ms(worker->node->clock);
}

static int64_t bounded(int64_t value, int64_t most)
{
    return value < 0 ? 0 : value > most ? most : value;
}

static struct compute *compute_new(struct node_worker *worker, bool verify, struct bytes password)
{
    struct compute *compute = mem_zalloc(sizeof *compute);
    CHECK(password.len <= sizeof compute->hash.password);
    compute->worker = worker;
    list_init(&compute->link);
    compute->began_ms = now_ms(worker);
    compute->hash.verify = verify;
    compute->hash.password_len = (uint32_t)password.len;
    if (password.len > 0) {
        memcpy(compute->hash.password, password.ptr, password.len);
    }
    return compute;
}

static void compute_free(struct compute *compute)
{
    sodium_memzero(&compute->hash, sizeof compute->hash);
    free(compute);
}

static void finish(struct compute *compute, uint64_t by)
{
    list_remove(&compute->link);
    tickets_give_back(&computes_of(compute->worker)->tickets, compute->ticket);
    compute->done(compute->data, &compute->hash, by);
    compute_free(compute);
}

/* ---- on this node ---- */

static void answer(struct compute *compute, enum err err);

static uint64_t hashes_waiting(void)
{
    return (uint64_t)atomic_load(&queue_stats_of(QUEUE_OF_HASHES)->waiting);
}

/* Runs on the compute pool, and waits for a hashing process. */
static void run(uv_work_t *work)
{
    struct compute *compute = container_of(work, struct compute, work);
    struct node *node = compute->worker->node;
    struct hash_job *hash = &compute->hash;
    bool nobody = hash->verify && hash->phc[0] == 0;
    int64_t began_ns = clock_boot_ns(node->clock);
    queue_count_waiting(QUEUE_OF_HASHES, -1);
    if (atomic_load(&compute->given_up)) {
        return;
    }
    if (compute->origin != 0 && began_ns / 1000000 >= compute->until_ms) {
        hash->err = ERR_TIMEOUT;
        return;
    }
    metrics_took(node->metrics, TIME_HASH_WAIT, began_ns - compute->queued_ns);
    CHECK(pthread_mutex_lock(&hashing_of(node)->mutex) == 0);
    queue_delay_served(&hashing_of(node)->delay, 1, hashes_waiting(), (began_ns - compute->queued_ns) / 1000000,
                       began_ns / 1000000);
    CHECK(pthread_mutex_unlock(&hashing_of(node)->mutex) == 0);
    if (nobody) {
        memcpy(hash->phc, hashing_of(node)->dummy_phc, sizeof hash->phc);
    }
    hashers_run(hashing_of(node)->hashers, hash);
    hash->matches = hash->matches && !nobody;
    hash->rehash = hash->rehash && hash->matches;
    compute->service_ms = (double)(clock_boot_ns(node->clock) - began_ns) / 1e6;
}

static void after(uv_work_t *work, int status)
{
    struct compute *compute = container_of(work, struct compute, work);
    struct node *node = compute->worker->node;
    struct balance *balance = hashing_of(node)->balance;
    int64_t now = now_ms(compute->worker);
    bool given_up = atomic_load(&compute->given_up);
    atomic_fetch_sub(&hashing_of(node)->computing, 1);
    balance_served(balance, compute->origin, compute->service_ms);
    if (compute->origin != 0) {
        answer(compute, status != 0 ? ERR_SHUTTING_DOWN : compute->hash.err);
        compute_free(compute);
        return;
    }
    balance_ended(balance, node->replica, given_up ? BALANCE_DROPPED : BALANCE_DONE, now - compute->sent_ms, now);
    if (given_up) {
        compute_free(compute);
        return;
    }
    if (status != 0) {
        compute->hash.err = ERR_SHUTTING_DOWN;
    }
    finish(compute, node->replica);
}

static bool would_wait_too_long(const struct node *node)
{
    struct hashing *hashing = hashing_of(node);
    CHECK(pthread_mutex_lock(&hashing->mutex) == 0);
    bool refuses = queue_delay_refuses(&hashing->delay, hashes_waiting(), clock_boot_ms(node->clock));
    CHECK(pthread_mutex_unlock(&hashing->mutex) == 0);
    return refuses;
}

/* Returns false if the queue is full. */
static bool run_here(struct compute *compute)
{
    struct node *node = compute->worker->node;
    if (would_wait_too_long(node)) {
        return false;
    }
    if (atomic_fetch_add(&hashing_of(node)->computing, 1) >= LIMIT_COMPUTE_QUEUE) {
        atomic_fetch_sub(&hashing_of(node)->computing, 1);
        return false;
    }
    balance_serve(hashing_of(node)->balance, compute->origin);
    queue_count_waiting(QUEUE_OF_HASHES, 1);
    compute->queued_ns = clock_boot_ns(node->clock);
    CHECK(uv_queue_work(&compute->worker->worker.loop, &compute->work, run, after) == 0);
    return true;
}

/* ---- on another node ---- */

static bool send_hash(struct compute *compute, uint64_t target)
{
    struct node_worker *worker = compute->worker;
    int64_t left_ms = compute->until_ms - now_ms(worker);
    struct hash_message message = {.set.has = field_bit(5) - 1,
                                   .ticket = (int64_t)compute->ticket,
                                   .verify = compute->hash.verify,
                                   .password = bytes_of(compute->hash.password, compute->hash.password_len),
                                   .phc = bytes_str(compute->hash.phc),
                                   .left_ms = bounded(left_ms, LIMIT_COMPUTE_MS)};
    struct buf body = {0};
    (void)buf_room(&body, MESSAGE_ROOM + message.password.len + message.phc.len); /* so that it never moves */
    field_pack(&body, hash_message_fields, &message);
    bool sent = peers_send(worker, target, PEER_HASH, buf_bytes(&body));
    sodium_memzero(body.ptr, body.len);
    buf_free(&body);
    list_add_tail(&computes_of(worker)->away, &compute->link);
    return sent;
}

/* Lists the peers that have a link and were not tried yet. After LIMIT_HASH_TRIES only this node is left. */
static size_t list_candidates(struct compute *compute, uint64_t out[LIMIT_PEERS])
{
    size_t up = compute->tried_len < LIMIT_HASH_TRIES ? peers_list_up(compute->worker, out) : 0, len = 0;
    if (up > 0 && compute->ticket == 0) {
        compute->ticket = tickets_take(&computes_of(compute->worker)->tickets, compute->worker->worker.index, compute);
        up = compute->ticket == 0 ? 0 : up;
    }
    for (size_t i = 0; i < up; i++) {
        bool tried = false;
        for (unsigned t = 0; t < compute->tried_len; t++) {
            tried = tried || compute->tried[t] == out[i];
        }
        if (!tried) {
            out[len++] = out[i];
        }
    }
    return len;
}

static void end_try(struct compute *compute, enum balance_end end)
{
    int64_t now = now_ms(compute->worker);
    balance_ended(hashing_of(compute->worker->node)->balance, compute->target, end, now - compute->sent_ms, now);
    list_remove(&compute->link);
    if (compute->tried_len < LIMIT_HASH_TRIES) {
        compute->tried[compute->tried_len++] = compute->target;
    }
    compute->target = 0;
}

/* Sends the hash to the chosen node. Returns false if no node can take it. */
static bool place(struct compute *compute)
{
    struct node_worker *worker = compute->worker;
    struct node *node = worker->node;
    uint64_t candidates[LIMIT_PEERS] = {0};
    unsigned own = (unsigned)atomic_load(&hashing_of(node)->computing);
    for (;;) {
        size_t len = list_candidates(compute, candidates);
        int64_t now = now_ms(worker);
        struct balance_choice choice =
            balance_choose(hashing_of(node)->balance, candidates, len, own, now, &worker->worker.random);
        compute->target = choice.replica;
        compute->sent_ms = now;
        compute->retry_ms = now + choice.patience_ms;
        if (choice.replica == 0) {
            return false;
        }
        if (choice.replica == node->replica) {
            if (run_here(compute)) {
                return true;
            }
            balance_ended(hashing_of(node)->balance, node->replica, BALANCE_DROPPED, 0, now);
            own = LIMIT_COMPUTE_QUEUE; /* a peer may still have room */
            continue;
        }
        if (send_hash(compute, choice.replica)) {
            return true;
        }
        end_try(compute, BALANCE_FAILED);
    }
}

static struct compute *compute_start(struct node_worker *worker, bool verify, const struct password_job *job,
                                     compute_done *done, void *data)
{
    struct compute *compute = compute_new(worker, verify, job->password);
    memcpy(compute->hash.phc, job->phc, sizeof compute->hash.phc);
    compute->until_ms = compute->began_ms + LIMIT_COMPUTE_MS;
    compute->done = done;
    compute->data = data;
    if (!place(compute)) {
        tickets_give_back(&computes_of(worker)->tickets, compute->ticket);
        compute_free(compute);
        return NULL;
    }
    return compute;
}

static void compute_abandon(void *job)
{
    struct compute *compute = job;
    struct node *node = compute->worker->node;
    tickets_give_back(&computes_of(compute->worker)->tickets, compute->ticket);
    if (compute->target == node->replica) {
        compute->ticket = 0;
        atomic_store(&compute->given_up, true);
    } else {
        end_try(compute, BALANCE_DROPPED);
        compute_free(compute);
    }
}

static void take_hashed(struct node_worker *worker, uint64_t by, struct bytes body)
{
    struct hashed_message message = {0};
    if (field_unpack(hashed_message_fields, body, &message) != OK || message.err >= ERR_COUNT ||
        message.phc.len >= LIMIT_PHC_BYTES) {
        return;
    }
    struct compute *compute = tickets_find(&computes_of(worker)->tickets, (uint64_t)message.ticket);
    /* Nobody waits for it any more; or this node has begun to compute it; or a node that was given up refuses it. */
    if (compute == NULL || list_empty(&compute->link) || (message.err != OK && by != compute->target)) {
        return;
    }
    if (message.err != OK) {
        end_try(compute, BALANCE_REFUSED);
        if (!place(compute)) {
            compute->hash.err = ERR_OVERLOADED;
            finish(compute, worker->node->replica);
        }
        return;
    }
    end_try(compute, by == compute->target ? BALANCE_DONE : BALANCE_DROPPED);
    memset(compute->hash.phc, 0, sizeof compute->hash.phc);
    memcpy(compute->hash.phc, message.phc.ptr, message.phc.len);
    compute->hash.matches = message.matches;
    compute->hash.rehash = message.rehash;
    compute->hash.err = OK;
    finish(compute, by);
}

static void compute_on_hashed(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct hashed_message message = {0};
    if (field_unpack(hashed_message_fields, body, &message) == OK) {
        tickets_route(worker, (uint64_t)message.ticket, replica_of(from->node), body, take_hashed);
    }
}

/* ---- for another node ---- */

static void answer(struct compute *compute, enum err err)
{
    struct hashed_message message = {.set.has = field_bit(5) - 1,
                                     .ticket = (int64_t)compute->ticket,
                                     .err = (int64_t)err,
                                     .phc = err == OK ? bytes_str(compute->hash.phc) : BYTES_NONE,
                                     .matches = compute->hash.matches,
                                     .rehash = compute->hash.rehash};
    struct buf body = {0};
    field_pack(&body, hashed_message_fields, &message);
    (void)peers_send(compute->worker, compute->origin, PEER_HASHED, buf_bytes(&body)); /* else that node asks another */
    buf_free(&body);
}

static void compute_on_hash(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct hash_message message = {0};
    if (field_unpack(hash_message_fields, body, &message) != OK || message.password.len > LIMIT_PASSWORD_BYTES ||
        message.phc.len >= LIMIT_PHC_BYTES) {
        return;
    }
    struct compute *compute = compute_new(worker, message.verify, message.password);
    if (message.phc.len > 0) {
        memcpy(compute->hash.phc, message.phc.ptr, message.phc.len);
    }
    compute->ticket = (uint64_t)message.ticket;
    compute->origin = replica_of(from->node);
    compute->until_ms = compute->began_ms + bounded(message.left_ms, LIMIT_COMPUTE_MS);
    if (worker->server.draining || !run_here(compute)) {
        answer(compute, ERR_OVERLOADED);
        compute_free(compute);
    }
}

/* ---- reports ---- */

static void compute_on_load(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    balance_reports_receive(worker, hashing_of(worker->node)->balance, from, body);
}

/* ---- a worker's part ---- */

static bool may_answer(const struct compute *compute, int64_t now)
{
    struct node_worker *worker = compute->worker;
    return compute->target != 0 && now < compute->retry_ms && peers_reach(worker, compute->target) &&
           !balance_is_silent(hashing_of(worker->node)->balance, compute->target, now);
}

/* A hash that was begun is not refused any more. If no node can take it, it waits until its deadline. */
static void retry(struct node_worker *worker)
{
    struct list again;
    int64_t now = now_ms(worker);
    list_init(&again);
    list_splice(&again, &computes_of(worker)->away);
    for (struct list *link = list_pop(&again); link != NULL; link = list_pop(&again)) {
        struct compute *compute = container_of(link, struct compute, link);
        if (!may_answer(compute, now)) {
            if (compute->target != 0) {
                end_try(compute, BALANCE_FAILED);
            }
            if (place(compute)) {
                continue;
            }
        }
        list_add_tail(&computes_of(worker)->away, link);
    }
}

static void computes_tick(struct node_worker *worker)
{
    retry(worker);
    if (worker->worker.index == 0) {
        struct hashing *hashing = hashing_of(worker->node);
        balance_reports_send(worker, hashing->balance, PEER_LOAD, (unsigned)atomic_load(&hashing->computing));
    }
}

/* ---- for procedures ---- */

struct password_call {
    struct call *call;
    struct password_job *job;
    bool guesses; /* the call compares a password, and wrong ones are counted */
    /* Wrong passwords are counted for the account's present hash, so a new password ends a lockout. Wrong codes of a
     * second factor are also counted for the account, or whoever reads its email could reset the password for more
     * guesses. */
    struct guess guess, code_guess;
};

static bool may_guess(struct password_call *asked)
{
    struct call *call = asked->call;
    return guesses_may(call->worker->node, &asked->guess, &call->retry_after_s) &&
           guesses_may(call->worker->node, &asked->code_guess, &call->retry_after_s);
}

/* The password was compared: may the procedure learn what came of it? */
static enum err judge_guess(struct password_call *asked, const struct hash_job *result)
{
    struct call *call = asked->call;
    if (!asked->guesses || result->err != OK) {
        return result->err;
    }
    bool right = result->matches && asked->job->barred != ERR_INVALID_CODE;
    bool may = may_guess(asked) && (right || guesses_wrong(call->worker, &asked->guess, &call->retry_after_s));
    if (may && !right && result->matches) {
        may = guesses_wrong(call->worker, &asked->code_guess, &call->retry_after_s);
    }
    return may ? OK : ERR_RATE_LIMITED;
}

static void password_done(void *data, const struct hash_job *result, uint64_t by)
{
    struct password_call *asked = data;
    struct call *call = asked->call;
    struct password_job *job = asked->job;
    call_release(call, compute_abandon);
    memcpy(job->phc, result->phc, sizeof job->phc);
    job->barred = result->matches ? job->barred : OK;
    job->matches = result->matches && job->barred == OK;
    job->rehash = result->rehash;
    call->by = by;
    call->hashed = true;
    call_resume(call, judge_guess(asked, result));
}

static void hash_accepted(struct call *call, struct password_job *job)
{
    struct password_call *asked = arena_alloc(call->arena, sizeof *asked);
    *asked = (struct password_call){.call = call, .job = job};
    struct compute *compute = compute_start(call->worker, false, job, password_done, asked);
    if (compute == NULL) {
        call_resume(call, ERR_OVERLOADED);
        return;
    }
    call_hold(call, compute, compute_abandon);
}

static void serve_password(struct call *call, struct password_job *job, bool verify)
{
    if (!call_is_met(call)) {
        return;
    }
    if (job->password.len > LIMIT_PASSWORD_BYTES) {
        call->refused = reply_limit(&call->reply, call->arena, ERR_LIMIT_REACHED,
                                    "A password can have at most %d bytes", LIMIT_PASSWORD_BYTES);
        return;
    }
    if (!verify && password_policy_applies(call, job)) {
        password_policy_judge(call, job, hash_accepted);
        return;
    }
    struct password_call *asked = arena_alloc(call->arena, sizeof *asked);
    *asked = (struct password_call){.call = call, .job = job, .guesses = verify && call->worker->bounds_guesses};
    if (asked->guesses) {
        struct digest by_hash = digest_of(job->whose, bytes_str(job->phc));
        asked->code_guess = guess_of(job->whose, job->from, call->remote, job->known);
        asked->guess = guess_of(digest_bytes(&by_hash), job->from, call->remote, job->known);
        if (!may_guess(asked)) {
            call->refused = ERR_RATE_LIMITED;
            return;
        }
    }
    call_await_job(call, compute_start(call->worker, verify, job, password_done, asked), compute_abandon,
                   LIMIT_COMPUTE_MS);
}

static void serve_hash(struct call *call, void *job)
{
    serve_password(call, job, false);
}

static void serve_verify(struct call *call, void *job)
{
    serve_password(call, job, true);
}

/* ---- the module ---- */

static enum err start(struct node *node, char *why, size_t why_cap)
{
    struct hashing *hashing = hashing_of(node);
    struct password_cost cost = {(uint64_t)node->config.argon2_passes, (size_t)node->config.argon2_memory_kib * 1024};
    struct hash_job job = {.password_len = 6, .password = "nobody"};
    enum balance_policy policy;
    hashing->delay.kind = QUEUE_OF_HASHES;
    CHECK(pthread_mutex_init(&hashing->mutex, NULL) == 0);
    CHECK(balance_policy_find(node->config.balance, &policy));
    hashing->balance = balance_new(policy, node->replica, config_cores());
    (void)snprintf(why, why_cap, "the password hashing processes cannot be started, or have too little memory");
    hashing->hashers = hashers_new(config_cores(), &cost);
    int64_t began_ns = clock_boot_ns(node->clock);
    hashers_run(hashing->hashers, &job);
    balance_served(hashing->balance, 0, (double)(clock_boot_ns(node->clock) - began_ns) / 1e6);
    memcpy(hashing->dummy_phc, job.phc, sizeof hashing->dummy_phc);
    return job.err;
}

static void destroy(void *state)
{
    struct hashing *hashing = state;
    hashers_free(hashing->hashers);
    balance_free(hashing->balance);
    free(hashing);
}

static void *worker_create(struct node_worker *worker)
{
    struct computes *computes = mem_zalloc(sizeof *computes);
    (void)worker;
    list_init(&computes->away);
    return computes;
}

/* Nobody waits for these hashes any more. */
static void worker_destroy(void *state)
{
    struct computes *computes = state;
    for (struct list *link = list_pop(&computes->away); link != NULL; link = list_pop(&computes->away)) {
        compute_free(container_of(link, struct compute, link));
    }
    free(computes);
}

static bool is_busy(struct node *node)
{
    return atomic_load(&hashing_of(node)->computing) != 0;
}

static void metrics(struct node *node, struct buf *out)
{
    unsigned computing = (unsigned)atomic_load(&hashing_of(node)->computing);
    metrics_single(out, "belfry_compute_jobs", "gauge", "Password hashes queued or running.", computing);
    balance_metrics_write(node, hashing_of(node)->balance, "belfry_balance", "Password hashes", computing, out);
}

void hashing_reap(struct node *node)
{
    hashers_reap(hashing_of(node)->hashers);
}

static const struct module_message messages[] = {
    {PEER_HASH, compute_on_hash}, {PEER_HASHED, compute_on_hashed}, {PEER_LOAD, compute_on_load}, {0}};
static const struct module_service services[] = {{SERVICE_HASH, serve_hash}, {SERVICE_VERIFY, serve_verify}, {0}};

struct module hashing_module = {.size = sizeof(struct hashing),
                                .destroy = destroy,
                                .worker_create = worker_create,
                                .worker_destroy = worker_destroy,
                                .start = start,
                                .is_busy = is_busy,
                                .worker_tick = computes_tick,
                                .metrics = metrics,
                                .messages = messages,
                                .services = services};
