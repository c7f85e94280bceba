/* Moves tickets from their lanes' queues into their windows. */
#include "node/admission/admission.h"

#include <stdlib.h>

#include "node/admission/flood.h"

enum { TURN_NS = 3000000, TURN_NS_MAX = 20000000 };
enum { WAIT_TARGETS = 25 }; /* no ticket waits longer than so many times the queues' target */
/* Work that takes this long waits for an election or a lost node, and must not keep other work out. */
enum { STALLED_MS = 1000 };
enum { TICKET_BYTES = 6 << 10 }; /* a request's state and the first block of its arena */
enum { BODY_COPIES = 2, COST_BYTES = 1024, COST_MAX = WINDOW_MIN / 4 };
enum { SKIPS_MAX = 64 }; /* owners without memory that a lane passes over in one turn */
enum { ISOLATE_EVERY_MS = 5 };
enum { THROTTLED_MS = 2000 }; /* a pause may show in the latency of work that ends so much later */

static void lane_init(struct lane *lane, enum queue_kind kind)
{
    *lane = (struct lane){.window = window_new()};
    fair_queue_init(&lane->queue, kind);
    list_init(&lane->running);
    list_init(&lane->link);
}

void admission_init(struct admission *admission, struct worker *worker)
{
    *admission = (struct admission){.worker = worker};
    for (unsigned i = 0; i < LANES; i++) {
        lane_init(&admission->lanes[i], (enum queue_kind)i);
    }
    admission->bulkheads = mem_zalloc(LANES_WITH_WINDOW * sizeof *admission->bulkheads);
    list_init(&admission->queued_bulkheads);
}

static void bulkheads_close(struct bulkheads *bulkheads)
{
    for (unsigned p = 0; p < AWAITS_COUNT; p++) {
        if (bulkheads->lanes[p] != NULL) {
            fair_queue_close(&bulkheads->lanes[p]->queue);
            free(bulkheads->lanes[p]);
        }
    }
}

void admission_close(struct admission *admission)
{
    for (unsigned i = 0; i < LANES; i++) {
        fair_queue_close(&admission->lanes[i].queue);
    }
    for (unsigned i = 0; i < LANES_WITH_WINDOW; i++) {
        bulkheads_close(&admission->bulkheads[i]);
    }
    free(admission->bulkheads);
}

bool admission_needs_turns(const struct admission *admission)
{
    uint64_t running = 0;
    for (unsigned i = 0; i < LANES_WITH_WINDOW; i++) {
        running += admission->lanes[i].window.running;
    }
    return admission->waiting > 0 || (running > 0 && !flood_worker_has_whole_core());
}

static bool is_busy(const struct lane *lane)
{
    return lane->is_backed_up && lane->queue.cost > WINDOW_MIN;
}

bool admission_is_busy(const struct admission *admission)
{
    for (unsigned i = 0; i < LANES_WITH_WINDOW; i++) {
        if (is_busy(&admission->lanes[i])) {
            return true;
        }
    }
    return false;
}

/* Only writes count, because a read's size does not tell its cost. The oldest that waits stands for the others. */
bool admission_is_swamped(const struct admission *admission)
{
    const struct lane *writes = &admission->lanes[QUEUE_OF_WRITES];
    return is_busy(writes) && fair_queue_oldest(&writes->queue)->cost == 1 && !flood_worker_has_whole_core();
}

static bool lacks_cpu(const struct admission *admission)
{
    return admission->worker->now_ms < admission->throttled_until_ms;
}

static struct lane *lane_of(const struct ticket *ticket)
{
    return ticket->bulkhead != NULL ? ticket->bulkhead : &ticket->admission->lanes[ticket->lane];
}

static bool has_claims(const struct ticket *ticket)
{
    return (ticket->input.bytes | ticket->output.bytes) != 0;
}

/* Work in a bulkhead has its memory already. */
static bool has_memory(const struct ticket *ticket)
{
    return !has_claims(ticket) || ticket->bulkhead != NULL ||
           (memory_claim_fits(&ticket->input) && memory_claim_fits(&ticket->output));
}

static void release_memory(struct ticket *ticket)
{
    if (has_claims(ticket)) {
        memory_claim_release(&ticket->input);
        memory_claim_release(&ticket->output);
    }
}

static void enter_window(struct ticket *ticket)
{
    struct lane *lane = lane_of(ticket);
    ticket->state = TICKET_RUNNING;
    lane->window.running += ticket->entry.cost;
    list_add_tail(&lane->running, &ticket->entry.by_age);
}

static void run(struct ticket *ticket)
{
    if (has_claims(ticket)) {
        memory_claim_take(&ticket->input);
        memory_claim_take(&ticket->output);
    }
    ticket->state = TICKET_PARKED;
    if (ticket->lane < LANES_WITH_WINDOW) {
        ticket->turn = ticket->admission->turn;
        ticket->awaits_ms = ticket->entry.since_ms = ticket->admission->worker->now_ms;
        enter_window(ticket);
    }
}

static void leave_window(struct ticket *ticket)
{
    ticket->state = TICKET_PARKED;
    lane_of(ticket)->window.running -= ticket->entry.cost;
    list_remove(&ticket->entry.by_age);
}

/* Returns false if the ticket is refused. Waiting work must leave room for the connections and messages of others. */
static bool enqueue(struct ticket *ticket)
{
    struct admission *admission = ticket->admission;
    bool is_crowded = memory_pool_used(MEMORY_BUFFERS) > memory_pool_limit(MEMORY_BUFFERS) / 2 ||
                      (size_t)admission->waiting * TICKET_BYTES > memory_budget() / 16;
    if (!fair_queue_add(&lane_of(ticket)->queue, &ticket->entry, is_crowded, admission->worker->now_ms)) {
        return false;
    }
    ticket->state = TICKET_WAITING;
    if (admission->waiting++ == 0) {
        worker_wake(admission->worker);
    }
    return true;
}

static void describe(struct ticket *ticket, const struct admission_work *work)
{
    size_t cost = 1 + work->body_bytes / COST_BYTES;
    ticket->lane = (uint8_t)work->lane;
    ticket->bulkhead = NULL;
    ticket->partition = AWAITS_NOTHING;
    ticket->awaits_command = ticket->has_sent_command = false;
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
    if (!enqueue(ticket)) {
        return ADMISSION_REFUSED;
    }
    memory_count(MEMORY_CONNECTIONS, 0, TICKET_BYTES);
    lane->is_backed_up = !may_run;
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

/* ---- slow partitions ---- */

static struct bulkheads *bulkheads_of(const struct ticket *ticket)
{
    return &ticket->admission->bulkheads[ticket->lane];
}

/* A write that has only read from a partition says nothing about how fast commands are. */
static void end_wait(const struct ticket *ticket)
{
    int64_t now_ms = ticket->admission->worker->now_ms;
    slow_partitions_add_wait(&bulkheads_of(ticket)->slow, ticket->partition, now_ms - ticket->awaits_ms,
                             ticket->awaits_command || ticket->lane == QUEUE_OF_READS, now_ms);
}

/* Leaves the ticket parked. */
static void move_to_bulkhead(struct ticket *ticket)
{
    struct lane **bulkhead = &bulkheads_of(ticket)->lanes[ticket->partition];
    if (*bulkhead == NULL) {
        *bulkhead = mem_alloc(sizeof **bulkhead);
        lane_init(*bulkhead, ticket->lane);
    }
    window_expect_slow(&(*bulkhead)->window, ticket->admission->worker->now_ms);
    leave_window(ticket);
    ticket->bulkhead = *bulkhead;
    queue_count_isolated(ticket->lane);
}

bool admission_await(struct ticket *ticket, unsigned partition, bool is_command)
{
    if (ticket == NULL || ticket->state != TICKET_RUNNING) {
        return true;
    }
    int64_t now_ms = ticket->admission->worker->now_ms;
    if (ticket->partition != partition) {
        if (ticket->partition != AWAITS_NOTHING) {
            end_wait(ticket);
        }
        ticket->partition = (uint16_t)partition;
        ticket->awaits_ms = now_ms;
        ticket->awaits_command = false;
    }
    if (UNLIKELY(slow_partitions_has(&bulkheads_of(ticket)->slow, partition, now_ms)) && ticket->bulkhead == NULL) {
        move_to_bulkhead(ticket);
        const struct lane *lane = ticket->bulkhead;
        if (!ticket->has_sent_command && (lane->queue.owners > 0 || lane->window.running >= lane->window.limit)) {
            return false;
        }
        run(ticket);
    }
    ticket->awaits_command |= is_command;
    ticket->has_sent_command |= is_command;
    return true;
}

bool admission_join_bulkhead(struct ticket *ticket, struct bulkhead_waiter *waiter)
{
    ticket->waiter = waiter;
    if (list_empty(&ticket->bulkhead->link)) {
        list_add_tail(&ticket->admission->queued_bulkheads, &ticket->bulkhead->link);
    }
    return enqueue(ticket);
}

/* Only a full window is searched, so nothing changes while no work is held back. */
static void isolate_slow_work(struct lane *shared, struct bulkheads *bulkheads, int64_t now_ms)
{
    if (shared->window.running < shared->window.limit || now_ms - bulkheads->checked_ms < ISOLATE_EVERY_MS) {
        return;
    }
    bulkheads->checked_ms = now_ms;
    struct list *next;
    for (struct list *link = shared->running.next; link != &shared->running; link = next) {
        struct ticket *ticket = container_of(link, struct ticket, entry.by_age);
        if (now_ms - ticket->entry.since_ms < SLOW_WAIT_MS_MIN) {
            break;
        }
        next = link->next;
        slow_partitions_check(&bulkheads->slow, ticket->partition, now_ms - ticket->awaits_ms, now_ms);
        if (slow_partitions_has(&bulkheads->slow, ticket->partition, now_ms)) {
            move_to_bulkhead(ticket);
            enter_window(ticket);
        }
    }
}

/* ---- leaving ---- */

void admission_park(struct ticket *ticket)
{
    if (ticket == NULL || ticket->state < TICKET_RUNNING) {
        return;
    }
    if (ticket->state == TICKET_RUNNING) {
        end_wait(ticket);
        leave_window(ticket);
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
        window_completed(&lane_of(ticket)->window, ticket->entry.cost, now_ms - ticket->entry.since_ms,
                         lacks_cpu(ticket->admission), now_ms);
    }
    admission_park(ticket);
}

void admission_leave_queue(struct ticket *ticket)
{
    if (ticket->state == TICKET_WAITING) {
        fair_queue_remove(&lane_of(ticket)->queue, &ticket->entry);
        ticket->admission->waiting--;
        ticket->state = TICKET_PARKED;
    }
}

void admission_end(struct ticket *ticket)
{
    if (ticket->state == TICKET_NONE) {
        return;
    }
    if (ticket->state == TICKET_WAITING) {
        admission_leave_queue(ticket);
    } else {
        complete(ticket);
    }
    release_memory(ticket);
    memory_count(MEMORY_CONNECTIONS, TICKET_BYTES, 0);
    ticket->state = TICKET_NONE;
}

bool admission_is_delayed(const struct ticket *ticket)
{
    return ticket->state == TICKET_WAITING &&
           queue_delay_stands(&lane_of(ticket)->queue.delay, ticket->admission->worker->now_ms);
}

/* ---- the end of a turn ---- */

static void resume(struct ticket *ticket, enum err err)
{
    if (ticket->bulkhead != NULL) {
        ticket->waiter->resume(ticket->waiter, err);
    } else {
        ticket->resume(ticket, err);
    }
}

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
        resume(ticket, ERR_OVERLOADED);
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
            resume(ticket, OK);
            return true;
        }
        fair_queue_skip(&lane->queue, &ticket->entry);
    }
    lane->is_backed_up = false;
    return false;
}

static void make_room(struct admission *admission, int64_t now_ms)
{
    for (unsigned i = 0; i < LANES_WITH_WINDOW && !lacks_cpu(admission); i++) {
        isolate_slow_work(&admission->lanes[i], &admission->bulkheads[i], now_ms);
    }
    for (unsigned i = 0; i < LANES; i++) {
        expire(&admission->lanes[i], now_ms);
    }
    struct list *next;
    for (struct list *link = admission->queued_bulkheads.next; link != &admission->queued_bulkheads; link = next) {
        struct lane *bulkhead = container_of(link, struct lane, link);
        expire(bulkhead, now_ms);
        next = link->next;
        if (bulkhead->queue.owners == 0) {
            list_remove(link);
        }
    }
}

/* Returns false if no lane has work that may run now. */
static bool resume_one_of_each(struct admission *admission)
{
    bool has_resumed = false;
    for (unsigned i = 0; i < LANES; i++) {
        has_resumed |= resume_next(admission, &admission->lanes[i]);
    }
    list_each(link, &admission->queued_bulkheads)
    {
        has_resumed |= resume_next(admission, container_of(link, struct lane, link));
    }
    return has_resumed;
}

static void add_turn(struct admission *admission, int64_t turn_ms)
{
    for (unsigned i = 0; i < LANES_WITH_WINDOW; i++) {
        slow_partitions_add_turn(&admission->bulkheads[i].slow, turn_ms, admission->worker->now_ms);
    }
}

/* A CPU quota also pauses a worker between its turns, which only its late timers show. */
static void add_throttling(struct admission *admission)
{
    int64_t late_ms = admission->worker->now_ms - admission->worker->alarm_due_ms;
    if (UNLIKELY(late_ms >= SLOW_WAIT_MS_MIN / 2) && !flood_worker_has_whole_core()) {
        add_turn(admission, late_ms);
        admission->throttled_until_ms = admission->worker->now_ms + THROTTLED_MS;
    }
}

/* Serving gets as much time as reading and refusing took in this turn, so a flood cannot displace it. */
static void resume_waiting(struct admission *admission)
{
    struct worker *worker = admission->worker;
    int64_t now_ns = clock_boot_ns(worker->clock);
    int64_t intake_ns = admission->turn_began_ns == 0 ? 0 : now_ns - admission->turn_began_ns;
    int64_t until_ns = now_ns + TURN_NS + (intake_ns < TURN_NS_MAX ? intake_ns : TURN_NS_MAX);
    int64_t began_ns = now_ns - intake_ns;
    worker->now_ms = now_ns / 1000000;
    add_throttling(admission);
    make_room(admission, worker->now_ms);
    while (now_ns < until_ns && resume_one_of_each(admission)) {
        now_ns = clock_boot_ns(worker->clock);
    }
    if (now_ns >= until_ns) {
        worker_wake(worker);
    }
    add_turn(admission, (now_ns - began_ns) / 1000000);
}

void admission_turn_end(struct admission *admission)
{
    add_throttling(admission);
    if (UNLIKELY(admission->waiting > 0)) {
        resume_waiting(admission);
    }
    admission->turn++;
    admission->turn_began_ns = 0;
}
