#include "node/partition/install_receive.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/versions.h"
#include "cluster/raft_group_held.h"
#include "node/core/damage.h"
#include "node/loop/job_pool.h"
#include "node/partition/halt.h"
#include "node/partition/holding.h"
#include "node/partition/install_room.h"
#include "node/peers/peers.h"

enum { CLEAR_ROWS = 2000, JOBS_MAX = 16 /* more than a sender's window */, GIVE_UP_MS = 20000 };

enum phase {
    PHASE_CLEARS,   /* erases what an earlier attempt left */
    PHASE_STAGES,   /* stages the rows that come */
    PHASE_CHECKED,  /* all rows are there and right; waits until the group is at rest */
    PHASE_SWITCHES, /* switches engine, state, durable point and log */
    PHASE_TIDIES    /* erases the old rows */
};

struct install_receiver {
    struct partition *partition;
    uint64_t from, id;
    struct install_head head;
    struct buf configuration;
    enum phase phase;
    uint64_t next; /* number of the next chunk */
    bool all_came;
    unsigned jobs; /* jobs under way */
    bool given_up; /* freed when the jobs are done */
    int64_t heard_ms;
};

/* A job in a transaction of the state writer. */
struct stage_job {
    struct state_job job;
    struct worker_message message;
    struct install_receiver *receiver;
    enum err (*work)(struct stage_job *job, struct state *state);
    void (*done)(struct stage_job *job);
    struct buf rows;
    bool cleared;
};

static bool is_repair(const struct install_head *head)
{
    return head->term == INSTALL_REPAIR_TERM;
}

static void receiver_free(struct install_receiver *receiver)
{
    install_room_release(receiver->partition);
    receiver->partition->receiver = NULL;
    buf_free(&receiver->configuration);
    free(receiver);
}

static void give_up(struct install_receiver *receiver)
{
    receiver->given_up = true;
    if (receiver->jobs == 0) {
        receiver_free(receiver);
    }
}

static enum err run_job(void *ctx, struct state *state)
{
    struct stage_job *job = ctx;
    return job->work(job, state);
}

static void job_done_here(struct worker *worker, struct worker_message *message)
{
    struct stage_job *job = container_of(message, struct stage_job, message);
    struct install_receiver *receiver = job->receiver;
    receiver->jobs--;
    if (atomic_load(&node_worker_of(worker)->node->stopping)) {
        /* the next start continues with what is on disk */
    } else if (receiver->given_up) {
        give_up(receiver);
    } else {
        job->done(job);
    }
    buf_free(&job->rows);
    free(job);
}

static void job_done(struct state_job *state_job)
{
    struct stage_job *job = container_of(state_job, struct stage_job, job);
    worker_post(&job->receiver->partition->home->worker, &job->message);
}

static struct stage_job *start_job(struct install_receiver *receiver,
                                   enum err (*work)(struct stage_job *job, struct state *state),
                                   void (*done)(struct stage_job *job), struct bytes rows)
{
    struct stage_job *job = mem_zalloc(sizeof *job);
    job->job = (struct state_job){.run = run_job, .done = job_done, .ctx = job};
    job->message.run = job_done_here;
    job->receiver = receiver;
    job->work = work;
    job->done = done;
    buf_add_bytes(&job->rows, rows);
    receiver->jobs++;
    state_writer_run(receiver->partition->node->state_writer, &job->job);
    return job;
}

static void say_next(struct partition *partition, uint64_t to, uint64_t id, uint64_t next)
{
    struct install_chunk message = {.partition = partition->number, .id = (int64_t)id, .number = (int64_t)next};
    struct buf body = {0};
    install_chunk_pack(&body, &message, NULL);
    (void)peers_send(partition->home, to, PEER_STAGED, buf_bytes(&body));
    buf_free(&body);
}

/* A chunk that still waits for the state writer is not acknowledged, so the sender's window bounds the jobs. */
static void say_staged(struct install_receiver *receiver)
{
    say_next(receiver->partition, receiver->from, receiver->id, receiver->next - receiver->jobs);
}

static void failed(struct install_receiver *receiver, enum err err)
{
    log_text(receiver->partition->node->log, LOG_WARN, "snapshot installation failed", "partition %u: %s",
             receiver->partition->number, err_code(err));
    give_up(receiver);
}

/* ---- erasing staged rows ---- */

static enum err clear_some(struct stage_job *job, struct state *state)
{
    return state_stage_clear(state, job->receiver->partition->number, CLEAR_ROWS, &job->cleared);
}

static void some_cleared(struct stage_job *job)
{
    struct install_receiver *receiver = job->receiver;
    if (job->job.err != OK) {
        failed(receiver, job->job.err);
    } else if (!job->cleared) {
        (void)start_job(receiver, clear_some, some_cleared, BYTES_NONE);
    } else if (receiver->phase == PHASE_CLEARS) {
        receiver->phase = PHASE_STAGES;
        receiver->next = 1;
        receiver->heard_ms = clock_boot_ms(receiver->partition->node->clock); /* erasing may have taken long */
        say_staged(receiver);
    } else {
        receiver->partition->holding->has_staged_rows = false;
        receiver_free(receiver);
    }
}

/* ---- switching ---- */

struct point_job {
    struct job job;
    struct install_receiver *receiver;
    enum err err;
};

static void take_point(struct job *job)
{
    struct point_job *point = container_of(job, struct point_job, job);
    point->err = durable_point(point->receiver->partition->node->durable);
}

static void start_point(struct install_receiver *receiver);

static void resume_group(const struct install_receiver *receiver)
{
    struct partition *partition = receiver->partition;
    if (is_repair(&receiver->head)) {
        partition->halt.is_repairing = false;
        raft_group_jump(partition->group, receiver->head.metadata.applied_index);
        partition_publish(partition);
    } else {
        raft_group_switched(partition->group, clock_boot_ns(partition->node->clock));
    }
}

/* The new state is live and on disk, so the log may forget the entries before it. */
static void point_taken(struct job *job)
{
    struct point_job *point = container_of(job, struct point_job, job);
    struct install_receiver *receiver = point->receiver;
    struct partition *partition = receiver->partition;
    receiver->jobs--;
    if (atomic_load(&partition->node->stopping)) {
        free(point);
        return;
    }
    if (durable_is_postponed(point->err)) {
        start_point(receiver); /* waits for room, like all writes */
    } else if (point->err == OK) {
        resume_group(receiver);
        receiver->phase = PHASE_TIDIES;
        (void)start_job(receiver, clear_some, some_cleared, BYTES_NONE);
    } /* else the node is read-only, and the next start continues */
    free(point);
}

static void start_point(struct install_receiver *receiver)
{
    struct point_job *point = mem_zalloc(sizeof *point);
    point->job = (struct job){.worker = &receiver->partition->home->worker, .work = take_point, .done = point_taken};
    point->receiver = receiver;
    receiver->jobs++;
    CHECK(job_submit(receiver->partition->node->io_thread, &point->job));
}

static enum err switch_state(struct stage_job *job, struct state *state)
{
    return state_stage_switch(state, job->receiver->partition->number, &job->receiver->head.metadata);
}

static void switched(struct stage_job *job)
{
    struct install_receiver *receiver = job->receiver;
    struct partition *partition = receiver->partition;
    if (job->job.err != OK) {
        /* The engine has given up its old log already. So only a start can continue, as after a failed write. */
        partition_log_damaged(partition);
        return;
    }
    partition->holding->is_dropped = false;
    if (!is_repair(&receiver->head)) { /* else the log has later stamps */
        partition_note_stamp(partition, receiver->head.metadata.now_ms, receiver->head.metadata.order_ms);
    }
    log_text(partition->node->log, LOG_INFO, "snapshot installed", "partition %u: as of entry %llu", partition->number,
             (unsigned long long)receiver->head.metadata.applied_index);
    partition->node->listener->replaced(partition);
    start_point(receiver);
}

/* Waits until the snapshot's entry is committed in this replica's own log. */
static void try_repair(struct install_receiver *receiver)
{
    struct partition *partition = receiver->partition;
    bool is_wanted = halt_accepts_snapshot(partition, receiver->head.metadata.applied_index);
    if (is_wanted && raft_group_can_jump(partition->group, receiver->head.metadata.applied_index)) {
        partition->halt.is_repairing = true;
        receiver->phase = PHASE_SWITCHES;
        (void)start_job(receiver, switch_state, switched, BYTES_NONE);
    } else if (!is_wanted || clock_boot_ms(partition->node->clock) - receiver->heard_ms > GIVE_UP_MS) {
        receiver->phase = PHASE_TIDIES;
        (void)start_job(receiver, clear_some, some_cleared, BYTES_NONE);
    }
}

static void try_install(struct install_receiver *receiver)
{
    if (is_repair(&receiver->head)) {
        try_repair(receiver);
        return;
    }
    struct partition *partition = receiver->partition;
    const struct install_head *head = &receiver->head;
    struct raft_group_message message = {.type = RAFT_GROUP_INSTALL,
                                         .from = receiver->from,
                                         .to = partition->node->replica,
                                         .term = head->term,
                                         .index = head->metadata.applied_index,
                                         .index_term = head->metadata.applied_term,
                                         .configuration = head->configuration,
                                         .configuration_index = head->configuration_index};
    bool begun;
    enum err err = raft_group_install(partition->group, &message, clock_boot_ns(partition->node->clock), &begun);
    partition_publish(partition);
    if (err == ERR_CONFLICT) {
        return; /* the next tick tries again */
    }
    if (err != OK || !begun) {
        receiver->phase = PHASE_TIDIES; /* nobody needs the rows any more */
        (void)start_job(receiver, clear_some, some_cleared, BYTES_NONE);
        return;
    }
    receiver->phase = PHASE_SWITCHES;
    (void)start_job(receiver, switch_state, switched, BYTES_NONE);
}

/* ---- staging ---- */

static enum err stage_rows(struct stage_job *job, struct state *state)
{
    struct bytes rows = buf_bytes(&job->rows), key, value;
    if (!install_room_fits(job->receiver->partition, rows.len)) {
        return ERR_LIMIT_REACHED; /* after ERR_DISK_FULL the writer would wait, and apply nothing meanwhile */
    }
    struct rows *stage = state_stage_rows(state, job->receiver->partition->number);
    for (;;) {
        uint8_t table;
        enum err err = install_row_next(&rows, &table, &key, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(rows_put(stage, table, key, value));
    }
}

static enum err check_stage(struct stage_job *job, struct state *state)
{
    return state_stage_check(state, job->receiver->partition->number, &job->receiver->head.metadata);
}

static void checked(struct stage_job *job)
{
    struct install_receiver *receiver = job->receiver;
    if (job->job.err != OK) {
        failed(receiver, job->job.err);
        return;
    }
    receiver->phase = PHASE_CHECKED;
    install_room_complete(receiver->partition);
    try_install(receiver);
}

static void staged(struct stage_job *job)
{
    struct install_receiver *receiver = job->receiver;
    if (job->job.err == ERR_LIMIT_REACHED) {
        install_room_back_off(receiver->partition);
        say_next(receiver->partition, receiver->from, receiver->id, INSTALL_NO_ROOM);
        failed(receiver, ERR_DISK_FULL);
        return;
    }
    if (job->job.err != OK) {
        failed(receiver, job->job.err);
        return;
    }
    say_staged(receiver);
    if (receiver->all_came && receiver->jobs == 0) {
        (void)start_job(receiver, check_stage, checked, BYTES_NONE);
    }
}

static void begin(struct partition *partition, uint64_t from, const struct install_chunk *chunk)
{
    struct install_head head;
    if (install_head_unpack(chunk->head, &head) != OK ||
        (!is_repair(&head) && head.term < raft_group_term(partition->group))) {
        return;
    }
    if (head.metadata.version > version_own()) {
        partition_stop(partition, (unsigned)head.metadata.version, head.metadata.applied_index);
        return;
    }
    if (!install_room_claim(partition, head.bytes)) {
        say_next(partition, from, (uint64_t)chunk->id, INSTALL_NO_ROOM);
        return;
    }
    struct install_receiver *receiver = mem_zalloc(sizeof *receiver);
    *receiver = (struct install_receiver){.partition = partition,
                                          .from = from,
                                          .id = (uint64_t)chunk->id,
                                          .head = head,
                                          .heard_ms = clock_boot_ms(partition->node->clock)};
    buf_add_bytes(&receiver->configuration, head.configuration);
    receiver->head.configuration = buf_bytes(&receiver->configuration);
    partition->receiver = receiver;
    partition->holding->has_staged_rows = true;
    (void)start_job(receiver, clear_some, some_cleared, BYTES_NONE);
}

/* A repair never interrupts another snapshot. */
static bool is_needless_repair(const struct partition *partition, const struct install_chunk *chunk)
{
    struct install_head head;
    return install_head_unpack(chunk->head, &head) == OK && is_repair(&head) &&
           (partition->receiver != NULL || !halt_accepts_snapshot(partition, head.metadata.applied_index));
}

void install_take_rows(struct partition *partition, uint64_t from, const struct install_chunk *chunk)
{
    struct install_receiver *receiver = partition->receiver;
    if (partition->stopped || partition->holding->drop != NULL) {
        return;
    }
    bool same = receiver != NULL && receiver->from == from && receiver->id == (uint64_t)chunk->id;
    if (!same && chunk->number == 0) {
        if (is_needless_repair(partition, chunk)) {
            say_next(partition, from, (uint64_t)chunk->id, 0);
        } else if (receiver == NULL) {
            begin(partition, from, chunk);
        } else if (receiver->phase <= PHASE_CHECKED && !receiver->given_up) {
            give_up(receiver); /* the sender has a newer snapshot now, and sends it from the begin */
        }
        return;
    }
    if (!same && receiver == NULL) {
        say_next(partition, from, (uint64_t)chunk->id, 0);
    }
    if (!same || receiver->given_up || receiver->phase != PHASE_STAGES) {
        return;
    }
    receiver->heard_ms = clock_boot_ms(partition->node->clock);
    if ((uint64_t)chunk->number < receiver->next && receiver->jobs == 0) {
        say_staged(receiver); /* the acknowledgement was lost */
    }
    if ((uint64_t)chunk->number != receiver->next || receiver->jobs >= JOBS_MAX || receiver->all_came) {
        return; /* a chunk that came already or too early; the sender repeats what is missing */
    }
    receiver->next++;
    receiver->all_came = chunk->last;
    (void)start_job(receiver, stage_rows, staged, chunk->rows);
}

/* Erases the stage of an install that was given up, or that a crash has interrupted. drop.c erases that of a replica
 * outside its group. */
static void erase_abandoned(struct partition *partition)
{
    const struct node *node = partition->node;
    if (!partition->holding->has_staged_rows || partition->holding->drop != NULL || partition->stopped ||
        partition_is_outside(partition) || state_writer_has_failed(node->state_writer) || damage_any(node->damage) ||
        atomic_load(&node->leaving)) {
        return;
    }
    partition->receiver = mem_zalloc(sizeof *partition->receiver);
    *partition->receiver = (struct install_receiver){.partition = partition, .phase = PHASE_TIDIES};
    (void)start_job(partition->receiver, clear_some, some_cleared, BYTES_NONE);
}

void install_tend_receiver(struct partition *partition)
{
    struct install_receiver *receiver = partition->receiver;
    if (receiver == NULL) {
        erase_abandoned(partition);
        return;
    }
    if (receiver->given_up) {
        return;
    }
    int64_t now_ms = clock_boot_ms(partition->node->clock);
    if (receiver->phase == PHASE_CHECKED) {
        try_install(receiver);
    } else if (receiver->phase == PHASE_STAGES && now_ms - receiver->heard_ms > GIVE_UP_MS) {
        give_up(receiver);
    }
}

void install_close_receiver(struct partition *partition)
{
    if (partition->receiver != NULL) {
        receiver_free(partition->receiver);
    }
}
