/* Moves tickets from their lanes' queues into their windows. */
#include "node/admission/admission.h"

enum { TURN_NS = 3000000, TURN_NS_MAX = 20000000 };
enum { WAIT_TARGETS = 25 }; /* no ticket waits longer than so many times the queues' target */
/* Work that takes this long waits for an election or a lost node, and must not keep other work out. */
enum { STALLED_MS = 1000 };
enum { TICKET_BYTES = 6 << 10 }; /* a request's state and the first block of its arena */
enum { BODY_COPIES = 2, COST_BYTES = 1024, COST_MAX = WINDOW_MIN / 4 };
enum { SKIPS_MAX = 64 }; /* owners without memory that a lane passes over in one turn */

void admission_init(struct admission *admission, struct worker *worker)
{
    *admission = (struct admission){.worker = worker};
    for (unsigned i = 0; i < LANES; i++) {
        fair_queue_init(&admission->lanes[i].queue, (enum queue_kind)i);
        admission->lanes[i].window = window_new();
        list_init(&admission->lanes[i].running);
    }
}

void admission_close(struct admission *admission)
{
    for (unsigned i = 0; i < LANES; i++) {
        fair_queue_close(&admission->lanes[i].queue);
    }
}

bool admission_is_busy(const struct admission *admission)
{
    for (unsigned i = 0; i < LANES_WITH_WINDOW; i++) {
        if (admission->lanes[i].is_backed_up && admission->lanes[i].queue.cost > WINDOW_MIN) {
            return true;
        }
    }
    return false;
}

static struct lane *lane_of(const struct ticket *ticket)
{
    return &ticket->admission->lanes[ticket->lane];
}

static bool has_claims(const struct ticket *ticket)
{
    return (ticket->input.bytes | ticket->output.bytes) != 0;
}

static bool has_memory(const struct ticket *ticket)
{
    return !has_claims(ticket) || (memory_claim_fits(&ticket->input) && memory_claim_fits(&ticket->output));
}

static void release_memory(struct ticket *ticket)
{
    if (has_claims(ticket)) {
        memory_claim_release(&ticket->input);
        memory_claim_release(&ticket->output);
    }
}

static void run(struct ticket *ticket)
{
    struct lane *lane = lane_of(ticket);
    if (has_claims(ticket)) {
        memory_claim_take(&ticket->input);
        memory_claim_take(&ticket->output);
    }
    ticket->state = TICKET_PARKED;
    if (ticket->lane < LANES_WITH_WINDOW) {
        ticket->state = TICKET_RUNNING;
        ticket->turn = ticket->admission->turn;
        ticket->entry.since_ms = ticket->admission->worker->now_ms;
        lane->window.running += ticket->entry.cost;
        list_add_tail(&lane->running, &ticket->entry.by_age);
    }
}

static void describe(struct ticket *ticket, const struct admission_work *work)
{
    size_t cost = 1 + work->body_bytes / COST_BYTES;
    ticket->lane = (uint8_t)work->lane;
    ticket->owner = ticket->entry.owner = work->owner;
    ticket->entry.cost = cost < COST_MAX ? (unsigned)cost : COST_MAX;
    ticket->input = ticket->output = (struct memory_claim){0};
    if (work->lane == QUEUE_OF_UPLOADS) {
        ticket->input = memory_claim_of(MEMORY_BODIES, work->owner, work->body_bytes);
    } else if (BODY_COPIES * work->body_bytes > TICKET_BYTES) {
        ticket->input = memory_claim_of(MEMORY_REQUESTS, work->owner, BODY_COPIES * work->body_bytes);
    }
    if (work->response_bytes > MEMORY_SMALL_BYTES) {
        ticket->output = memory_claim_of(MEMORY_RESPONSES, work->owner, work->response_bytes);
        ticket->entry.owner++; /* the owner's small reads do not wait behind it */
    }
}

static bool has_capacity(struct admission *admission, const struct admission_work *work)
{
    const struct lane *lane = &admission->lanes[work->lane];
    if ((unsigned)work->lane >= LANES_WITH_WINDOW) {
        return true;
    }
    if (admission->turn_began_ns == 0) {
        admission->turn_began_ns = work->now_ns;
    }
    return (!lane->is_backed_up || lane->queue.owners == 0) && lane->window.running < lane->window.limit &&
           work->now_ns - admission->turn_began_ns < TURN_NS;
}

enum admission_result admission_enter(struct admission *admission, struct ticket *ticket,
                                      const struct admission_work *work)
{
    struct lane *lane = &admission->lanes[work->lane];
    if (UNLIKELY(memory_is_full(MEMORY_CONNECTIONS))) {
        queue_count_refusal(work->lane);
        return ADMISSION_REFUSED;
    }
    ticket->admission = admission;
    describe(ticket, work);
    bool may_run = has_capacity(admission, work);
    if (may_run && has_memory(ticket) &&
        (lane->queue.owners == 0 || !fair_queue_has_owner(&lane->queue, ticket->entry.owner))) {
        memory_count(MEMORY_CONNECTIONS, 0, TICKET_BYTES);
        run(ticket);
        return ADMISSION_GRANTED;
    }
    /* Waiting work must leave room for the connections and messages of others. */
    bool is_crowded = memory_pool_used(MEMORY_BUFFERS) > memory_pool_limit(MEMORY_BUFFERS) / 2 ||
                      (size_t)admission->waiting * TICKET_BYTES > memory_budget() / 16;
    if (!fair_queue_add(&lane->queue, &ticket->entry, is_crowded, admission->worker->now_ms)) {
        return ADMISSION_REFUSED;
    }
    memory_count(MEMORY_CONNECTIONS, 0, TICKET_BYTES);
    lane->is_backed_up = !may_run;
    ticket->state = TICKET_WAITING;
    if (admission->waiting++ == 0) {
        worker_wake(admission->worker);
    }
    return ADMISSION_WAITS;
}

bool admission_claim_response(struct ticket *ticket, size_t bytes, bool may_refuse)
{
    bool is_expected = ticket->output.is_held && bytes / 2 <= ticket->output.bytes;
    memory_claim_release(&ticket->output);
    ticket->output = memory_claim_of(MEMORY_RESPONSES, ticket->owner, bytes);
    if (may_refuse && !is_expected && !memory_claim_fits(&ticket->output)) {
        queue_count_refusal(QUEUE_OF_READS);
        return false;
    }
    memory_claim_take(&ticket->output);
    return true;
}

/* ---- leaving ---- */

void admission_park(struct ticket *ticket)
{
    if (ticket == NULL || ticket->state < TICKET_RUNNING) {
        return;
    }
    if (ticket->state == TICKET_RUNNING) {
        ticket->state = TICKET_PARKED;
        lane_of(ticket)->window.running -= ticket->entry.cost;
        list_remove(&ticket->entry.by_age);
    }
    if (ticket->admission->waiting > 0) {
        worker_wake(ticket->admission->worker);
    }
}

void admission_sleep(struct ticket *ticket)
{
    if (ticket != NULL) {
        admission_park(ticket);
        release_memory(ticket);
    }
}

/* Work that ends in the turn in which it began has passed no queue, and says nothing about them. */
static void complete(struct ticket *ticket)
{
    int64_t now_ms = ticket->admission->worker->now_ms;
    if (ticket->state == TICKET_RUNNING && ticket->turn != ticket->admission->turn) {
        window_completed(&lane_of(ticket)->window, ticket->entry.cost, now_ms - ticket->entry.since_ms, now_ms);
    }
    admission_park(ticket);
}

void admission_end(struct ticket *ticket)
{
    if (ticket->state == TICKET_NONE) {
        return;
    }
    if (ticket->state == TICKET_WAITING) {
        fair_queue_remove(&lane_of(ticket)->queue, &ticket->entry);
        ticket->admission->waiting--;
    } else {
        complete(ticket);
        release_memory(ticket);
    }
    memory_count(MEMORY_CONNECTIONS, TICKET_BYTES, 0);
    ticket->state = TICKET_NONE;
}

bool admission_is_delayed(const struct ticket *ticket)
{
    return ticket->state == TICKET_WAITING &&
           queue_delay_stands(&lane_of(ticket)->queue.delay, ticket->admission->worker->now_ms);
}

/* ---- the end of a turn ---- */

static void expire(struct lane *lane, int64_t now_ms)
{
    while (!list_empty(&lane->running)) {
        struct ticket *ticket = container_of(lane->running.next, struct ticket, entry.by_age);
        if (now_ms - ticket->entry.since_ms < STALLED_MS) {
            break;
        }
        complete(ticket);
    }
    for (;;) {
        struct fair_entry *oldest = fair_queue_oldest(&lane->queue);
        if (oldest == NULL || now_ms - oldest->since_ms < WAIT_TARGETS * queue_target_ms()) {
            break;
        }
        struct ticket *ticket = container_of(oldest, struct ticket, entry);
        queue_count_refusal(ticket->lane);
        admission_end(ticket);
        ticket->resume(ticket, ERR_OVERLOADED);
    }
}

/* Returns false if nothing in the lane may run now. Light owners need not wait until a heavy one's work ends. */
static bool resume_next(struct admission *admission, struct lane *lane)
{
    for (unsigned skips = 0; skips < lane->queue.owners && skips < SKIPS_MAX; skips++) {
        struct ticket *ticket = container_of(fair_queue_next(&lane->queue), struct ticket, entry);
        lane->is_backed_up = true;
        if (lane->window.running >= (ticket->entry.is_light ? 2 : 1) * lane->window.limit) {
            return false;
        }
        if (has_memory(ticket)) {
            fair_queue_take(&lane->queue, &ticket->entry, admission->worker->now_ms);
            admission->waiting--;
            run(ticket);
            ticket->resume(ticket, OK);
            return true;
        }
        fair_queue_skip(&lane->queue, &ticket->entry);
    }
    lane->is_backed_up = false;
    return false;
}

/* Serving gets as much time as reading and refusing took in this turn, so a flood cannot displace it. */
static void resume_waiting(struct admission *admission)
{
    struct worker *worker = admission->worker;
    int64_t now_ns = clock_boot_ns(worker->clock);
    int64_t intake_ns = admission->turn_began_ns == 0 ? 0 : now_ns - admission->turn_began_ns;
    int64_t until_ns = now_ns + TURN_NS + (intake_ns < TURN_NS_MAX ? intake_ns : TURN_NS_MAX);
    worker->now_ms = now_ns / 1000000;
    for (unsigned i = 0; i < LANES; i++) {
        expire(&admission->lanes[i], worker->now_ms);
    }
    for (bool has_resumed = true; has_resumed;) {
        has_resumed = false;
        for (unsigned i = 0; i < LANES; i++) {
            has_resumed |= resume_next(admission, &admission->lanes[i]);
        }
        if (has_resumed && clock_boot_ns(worker->clock) >= until_ns) {
            worker_wake(worker);
            return;
        }
    }
}

void admission_turn_end(struct admission *admission)
{
    if (UNLIKELY(admission->waiting > 0)) {
        resume_waiting(admission);
    }
    admission->turn++;
    admission->turn_began_ns = 0;
}
