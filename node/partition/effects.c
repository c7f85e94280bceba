#include "node/partition/effects.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/core/damage.h"
#include "node/core/metrics.h"
#include "node/core/tracer.h"
#include "node/core/upgrade.h"
#include "node/partition/backlog.h"
#include "node/partition/command.h"
#include "node/partition/drop.h"
#include "node/partition/halt.h"
#include "node/partition/install.h"
#include "node/partition/install_send.h"
#include "node/partition/log_loader.h"
#include "node/partition/turn_log.h"
#include "node/peers/peers.h"
#include "node/time/round_trips.h"

/* ---- the log ---- */

static void on_hard_state(void *ctx, struct raft_group *group, uint64_t term, uint64_t vote)
{
    struct partition *partition = ctx;
    struct segment_record record = {
        .type = RECORD_HARD_STATE, .group = (uint16_t)partition->number, .term = term, .index = vote};
    turn_log_add(partition, &record, raft_group_writes(group));
}

static void on_append(void *ctx, struct raft_group *group, const struct raft_group_entry *entry)
{
    struct partition *partition = ctx;
    partition_note_entry(partition, entry);
    upgrade_learn(partition->node, command_entry_version(entry));
    struct segment_record record = {.type = RECORD_ENTRY,
                                    .kind = entry->kind,
                                    .group = (uint16_t)partition->number,
                                    .index = entry->index,
                                    .term = entry->term,
                                    .payload = entry->payload};
    turn_log_add(partition, &record, raft_group_writes(group));
}

static void on_restart(void *ctx, struct raft_group *group, uint64_t index, uint64_t term)
{
    struct partition *partition = ctx;
    struct segment_record record = {
        .type = RECORD_LAST, .group = (uint16_t)partition->number, .index = index, .term = term};
    pending_skips_close(&partition->halt.skips);
    turn_log_add(partition, &record, raft_group_writes(group));
}

/* ---- committed entries ---- */

struct node_apply {
    struct apply_batch batch;
    struct worker_message deliver_outcomes, done; /* messages to the home worker, in this order */
    struct partition *partition;
    struct outcome **outcomes; /* by entry; NULL if nobody awaits them, or the batch failed before */
    bool is_awaited;           /* this node leads, or has proposed one of the entries */
};

static void add_span(struct partition *partition, const struct submission *submission, const struct outcome *outcome)
{
    const struct kind *kind = kind_find(outcome->kind);
    const struct op *op = kind == NULL ? NULL : kind_op(kind, outcome->op);
    struct trace trace = trace_part(&submission->trace, random_u64(&partition->home->worker.random) | 1);
    const struct span_fact facts[] = {{"belfry.partition", BYTES_NONE, partition->number},
                                      {"belfry.result", bytes_str(err_code(outcome->err)), 0},
                                      {0}};
    tracer_add(partition->node, &(struct span){.trace = &trace,
                                               .kind = SPAN_INTERNAL,
                                               .name = "command",
                                               .more = op == NULL ? NULL : op->name,
                                               .began_ns = submission->proposed_ns,
                                               .facts = facts});
}

/* Delivers the outcomes of the entries. On the home worker. */
static void deliver_outcomes(struct worker *base, struct worker_message *message)
{
    struct node_apply *apply = container_of(message, struct node_apply, deliver_outcomes);
    struct node *node = apply->partition->node;
    int64_t now_ns = clock_boot_ns(node->clock);
    (void)base;
    for (size_t i = 0; i < apply->batch.len; i++) {
        struct submission *submission = partition_take_proposal(apply->partition, apply->batch.entries[i].index);
        if (submission == NULL) {
            outcome_free(apply->outcomes[i]); /* another node proposed it, or this one before its start */
        } else {
            metrics_took(node->metrics, TIME_COMMIT, now_ns - submission->proposed_ns);
            if (UNLIKELY(submission->trace.sampled)) {
                add_span(apply->partition, submission, apply->outcomes[i]);
            }
            submission_answer(submission, OK, apply->outcomes[i]);
        }
    }
    free(apply->outcomes);
}

/* The entries are applied. On the home worker. */
static void entries_applied(struct worker *base, struct worker_message *message)
{
    struct node_apply *apply = container_of(message, struct node_apply, done);
    struct apply_batch *batch = &apply->batch;
    (void)base;
    for (size_t i = 0; i < batch->len && !batch->told; i++) {
        struct submission *submission = partition_take_proposal(apply->partition, batch->entries[i].index);
        if (submission != NULL) {
            submission_answer(submission, ERR_TIMEOUT, NULL); /* the next start applies it, so nobody knows yet */
        }
    }
    if (batch->err == OK && batch->len > 0) {
        raft_group_applied(apply->partition->group, batch->entries[batch->len - 1].index);
        backlog_update(apply->partition);
    }
    free(batch->entries);
    free(apply);
}

/* Frees on the thread that allocated: a free on another one takes a lock, and leaves the memory out of its cache. Only
 * notices and the texts of an error point into the arena. */
static struct outcome *keep_outcome(const struct node_apply *apply, struct outcome *outcome)
{
    if (!apply->is_awaited) {
        outcome_free(outcome);
        return NULL;
    }
    if (outcome->err == OK && outcome->reply.code == NULL) {
        outcome->notices_len = 0;
        arena_close(&outcome->arena);
    }
    return outcome;
}

/* On the state writer's thread. A follower's worker is not woken. */
static void on_outcomes(struct apply_batch *batch)
{
    struct node_apply *apply = container_of(batch, struct node_apply, batch);
    struct node *node = apply->partition->node;
    apply->outcomes = apply->is_awaited ? mem_alloc(batch->len * sizeof(struct outcome *)) : NULL;
    for (size_t i = 0; i < batch->len; i++) {
        struct outcome *outcome = batch->entries[i].outcome;
        batch->entries[i].outcome = NULL;
        if (outcome != NULL) {
            node->listener->carried_out(apply->partition, outcome);
            outcome = keep_outcome(apply, outcome);
        }
        if (apply->is_awaited) {
            apply->outcomes[i] = outcome;
        }
    }
    atomic_store_explicit(&apply->partition->answered, batch->entries[batch->len - 1].index, memory_order_release);
    if (apply->is_awaited) {
        worker_post(&apply->partition->home->worker, &apply->deliver_outcomes);
    }
}

/* On the state writer's thread. */
static void apply_done(struct apply_batch *batch)
{
    struct node_apply *apply = container_of(batch, struct node_apply, batch);
    struct node *node = apply->partition->node;
    if (batch->err == ERR_CORRUPT && atomic_load(&state_writer_stats(node->state_writer)->failed_in) == batch->group) {
        char text[64];
        (void)snprintf(text, sizeof text, "partition %u: a command read a corrupt row", batch->group);
        damage_add(node->damage, DAMAGE_STATE, batch->group, text);
        node->listener->damaged(node);
    }
    worker_post(&apply->partition->home->worker, &apply->done);
}

/* Whether the entry is the first command of a term that this process leads as the only member. */
static bool begins_sole_term(struct partition *partition, const struct raft_group *group,
                             const struct raft_group_entry *entry)
{
    struct raft_group_members members;
    if (entry->kind != ENTRY_COMMAND) {
        return false;
    }
    partition->commanded_term = entry->term;
    raft_group_members(group, &members);
    return members.len == 1 && raft_group_is_leader(group) && raft_group_term(group) == entry->term;
}

static void on_apply(void *ctx, struct raft_group *group, const struct raft_group_entry *entry)
{
    struct partition *partition = ctx;
    if (partition->stopped) {
        return; /* a sole voter commits at once whatever its log holds at the start */
    }
    if (partition->building == NULL) {
        struct node_apply *apply = mem_zalloc(sizeof *apply);
        apply->partition = partition;
        apply->deliver_outcomes.run = deliver_outcomes;
        apply->done.run = entries_applied;
        apply->batch.group = (uint16_t)partition->number;
        apply->batch.outcomes = on_outcomes;
        apply->batch.done = apply_done;
        partition->building = &apply->batch;
        partition_activate(partition);
        partition->building_cap = partition->building_bytes = 0;
    }
    struct apply_batch *batch = partition->building;
    if (raft_group_is_leader(group) || partition->proposals[entry->index % PARTITION_PROPOSALS] != NULL) {
        container_of(batch, struct node_apply, batch)->is_awaited = true;
    }
    if (batch->len == partition->building_cap) {
        partition->building_cap = partition->building_cap == 0 ? 16 : partition->building_cap * 2;
        batch->entries = mem_realloc(batch->entries, partition->building_cap * sizeof *batch->entries);
    }
    if (entry->index > raft_group_appliable_index(group)) {
        batch->write_number = raft_group_writes(group);
    }
    partition->building_bytes += entry->payload.len;
    bool is_skipped = UNLIKELY(partition->halt.skips.len > 0) && halt_take_skip(partition, entry);
    bool is_sole = UNLIKELY(entry->term != partition->commanded_term) && begins_sole_term(partition, group, entry);
    batch->entries[batch->len++] =
        (struct apply_entry){entry->kind, entry->index, entry->term, entry->payload, NULL, is_skipped, is_sole};
}

/* The system partition's applied index tells peers what this disk holds (node/peers/runs.h), and a start must find
 * halts and skips in the log. A log that runs out of room needs flushes, so these must not depend on it. */
static bool applies_unsynced(void *ctx)
{
    const struct partition *partition = ctx;
    const struct node *node = partition->node;
    if (atomic_load(&node->stopping)) { /* the writers may be gone */
        return false;
    }
    const struct log_writer_stats *log = log_writer_stats(node->log_writer);
    return partition->number != 0 && partition->halt.skips.len == 0 && halt_index(partition) == 0 &&
           partition->halt.record.index <= atomic_load(&partition->applied) && atomic_load(&log->err) == OK &&
           !atomic_load(&log->low) && !node_disk_is_low(node) &&
           state_writer_takes_unsynced(node->state_writer, partition->number);
}

static void on_role(void *ctx, struct raft_group *group, bool leader)
{
    (void)group;
    partition_lead(ctx, leader);
}

/* ---- messages ---- */

/* G18: a restored backup begins with a snapshot at entry 1, and the engine believes that it has the entry itself. Then
 * it would never send anything to a replica that has nothing. */
static bool lacks_the_first(const struct partition *partition, const struct raft_group_message *message)
{
    return message->type == RAFT_GROUP_APPEND && message->index == 0 &&
           segments_first(partition->node->segments, (uint16_t)partition->number) > 1;
}

static void on_send(void *ctx, struct raft_group *group, const struct raft_group_message *message)
{
    struct partition *partition = ctx;
    if (!peers_reach(partition->home, message->to)) {
        return;
    }
    if (message->type == RAFT_GROUP_INSTALL) {
        install_send(partition, message);
        return;
    }
    if (message->type != RAFT_GROUP_APPEND || message->entries_len == 0) {
        partition_send(partition, message, NULL);
        if (lacks_the_first(partition, message)) {
            install_send(partition, message);
        }
        return;
    }
    struct raft_group_entry *entries = mem_alloc(message->entries_len * sizeof *entries);
    CHECK(raft_group_entries(group, message->index + 1, message->entries_len, entries));
    partition_send(partition, message, entries);
    free(entries);
}

static void on_load(void *ctx, struct raft_group *group, const struct raft_group_message *message)
{
    (void)group;
    log_loader_send(ctx, message);
}

static bool has_room(void *ctx, uint64_t replica, bool is_catching_up)
{
    struct node_worker *worker = ((struct partition *)ctx)->home;
    if (is_catching_up && log_loader_is_busy(worker)) {
        return false;
    }
    return peers_have_room(worker, replica, is_catching_up ? PEERS_BACKGROUND : PEERS_FOREGROUND);
}

static unsigned round_trip_ms(void *ctx, uint64_t replica)
{
    return round_trips_ms(((const struct partition *)ctx)->node, replica);
}

const struct raft_group_ops partition_effects = {on_hard_state, on_append,  on_apply,        on_role,
                                                 on_restart,    on_send,    on_load,         has_room,
                                                 round_trip_ms, halt_holds, applies_unsynced};

void effects_close(struct partition *partition)
{
    if (partition->building != NULL) {
        free(partition->building->entries);
        free(container_of(partition->building, struct node_apply, batch));
    }
    install_close(partition);
    drop_close(partition);
}
