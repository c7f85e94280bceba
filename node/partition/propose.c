#include "node/partition/propose.h"

#include "actors/versions.h"
#include "cluster/raft_group_held.h"
#include "node/core/damage.h"
#include "node/core/upgrade.h"
#include "node/partition/announcements.h"
#include "node/partition/apply_pace.h"
#include "node/partition/backlog.h"
#include "node/partition/command.h"
#include "node/partition/halt.h"
#include "node/partition/pause.h"
#include "node/time/clocks.h"
#include "node/time/stamp.h"

/* If the state meets a full disk, it goes on within this time with the room of the spare file (storage/space.h). */
enum { SPARE_COMES_MS = 1000 };

static enum err storage_refusal(const struct node *node, const struct submission *submission)
{
    if (atomic_load_explicit(&node->log_failed, memory_order_relaxed) || damage_any(node->damage)) {
        return ERR_READ_ONLY;
    }
    const struct state_writer_stats *stats = state_writer_stats(node->state_writer);
    int state = atomic_load(&stats->err);
    bool hopes = state == ERR_DISK_FULL && submission->when_full && atomic_load(&stats->waited_ms) < SPARE_COMES_MS;
    if (state != OK && !hopes) {
        return state == ERR_DISK_FULL ? ERR_DISK_FULL : ERR_READ_ONLY;
    }
    bool full = atomic_load_explicit(&node->state_full, memory_order_relaxed) || node_disk_is_low(node);
    return full && !submission->when_full ? ERR_DISK_FULL : OK;
}

/* The reason why this node may propose nothing now, or OK. */
static enum err refusal(struct node_worker *worker, struct partition *partition, const struct submission *submission)
{
    const struct node *node = worker->node;
    if (atomic_load_explicit(&worker->worker.stopping, memory_order_relaxed)) {
        return ERR_SHUTTING_DOWN;
    }
    if (atomic_load_explicit(&node->gave_way, memory_order_relaxed)) {
        return ERR_OTHER_CLUSTER;
    }
    enum err err = storage_refusal(node, submission);
    if (err != OK) { /* ERR_NOT_LEADER makes the sender retry, until the successor leads */
        return atomic_load(&node->has_successor) ? ERR_NOT_LEADER : err;
    }
    if (halt_index(partition) != 0) {
        return halt_is_down(partition) ? ERR_PARTITION_HALTED : ERR_NOT_LEADER;
    }
    return raft_group_is_leader(partition->group) && !upgrade_is_outdated(node) ? OK : ERR_NOT_LEADER;
}

/* The turn in which it fires proposes what has waited. */
static void end_patience(struct timer *timer)
{
    (void)timer;
}

static void note_mail(struct partition *partition, const struct submission *submission)
{
    const struct op *op = command_op(submission->payload);
    struct worker *home = &partition->home->worker;
    partition->hurries = partition->hurries || (op->flags & OP_PATIENT) == 0;
    if (op->brings == NULL) {
        return;
    }
    struct id id = op->brings(bytes_of(submission->key, submission->key_len));
    if (partition->node->listener->brings(partition, id, actor_unanswered(submission->actor) > 1)) {
        partition->patience.fire = end_patience;
        worker_timer(home, &partition->patience, LIMIT_PATIENCE_MS);
    } else {
        timers_clear(&home->timers, &partition->patience);
    }
}

static void receive(struct worker *base, struct worker_message *message)
{
    struct submission *submission = container_of(message, struct submission, message);
    struct partition *partition = submission->partition;
    struct node_worker *worker = node_worker_of(base);
    enum err err = refusal(worker, partition, submission);
    if (err != OK) {
        submission_answer(submission, err, NULL);
        return;
    }
    if (!backlog_takes_command(partition, submission)) {
        queue_count_refusal(QUEUE_OF_WRITES);
        submission_answer(submission, ERR_OVERLOADED, NULL);
        return;
    }
    submission->actor = actors_get(&worker->actors, partition->number, submission->kind,
                                   bytes_of(submission->key, submission->key_len), base->now_ms);
    worker->actors.mailbox_limit = pause_mailbox_limit(partition);
    if (!actor_push(&worker->actors, submission->actor, &submission->mail, &partition->run_queue)) {
        submission_answer(submission, ERR_OVERLOADED, NULL);
        return;
    }
    partition_activate(partition);
    partition->node->listener->received(submission);
    note_mail(partition, submission);
}

void partition_submit(struct submission *submission)
{
    submission->message.run = receive;
    if (submission->from == submission->partition->home) {
        receive(&submission->from->worker, &submission->message);
    } else {
        worker_post(&submission->partition->home->worker, &submission->message);
    }
}

static bool has_ready_mail(const struct actor *actor)
{
    struct mail *mail = actor_peek(actor);
    return mail != NULL && container_of(mail, struct submission, mail)->preload != PRELOAD_PENDING;
}

/* Takes commands out of mailboxes, actor after actor, in the order of each mailbox. So a command that waits for its
 * pages holds up those behind it, but no other actor's. */
static size_t gather(struct partition *partition, struct submission **list, size_t room)
{
    struct actors *actors = &partition->home->actors;
    struct list unfinished;
    size_t count = 0;
    list_init(&unfinished);
    for (struct actor *actor; count < room && (actor = actors_next(&partition->run_queue)) != NULL;) {
        while (count < room && has_ready_mail(actor)) {
            list[count++] = container_of(actor_pop(actors, actor), struct submission, mail);
        }
        if (actor_has_mail(actor)) {
            actor_requeue(actor, &unfinished);
        }
    }
    list_splice(&partition->run_queue, &unfinished);
    return count;
}

static bool is_forwarded_rival(const struct submission *other, const struct submission *local)
{
    return other->origin != 0 && other->actor == local->actor &&
           command_op(other->payload) == command_op(local->payload);
}

/* A follower's receive arrives right behind its publish, before the consumers here have asked. They get its place, so
 * that the follower learns to stop asking (waits_foretell). Otherwise each message would cost a receive in vain. */
static void prefer_local_consumers(struct submission **list, size_t count)
{
    for (size_t i = 2; i < count; i++) {
        struct submission *local = list[i];
        if (local->origin == 0 && is_forwarded_rival(list[i - 1], local) && list[i - 2]->actor == local->actor &&
            command_op(list[i - 2]->payload)->brings != NULL && command_op(local->payload)->brings == NULL) {
            list[i] = list[i - 1];
            list[i - 1] = local;
        }
    }
}

/* The value never falls. After LIMIT_STAMPED commands it moves on, so the numbers within one value stay small. */
static int64_t next_order(struct partition *partition, int64_t now_ms)
{
    bool used_up = partition->ordered == LIMIT_STAMPED;
    if (now_ms > partition->order_ms || used_up) {
        partition->order_ms = now_ms > partition->order_ms ? now_ms : partition->order_ms + 1;
        partition->ordered = 0;
    }
    partition->ordered++;
    return partition->order_ms;
}

/* This value does not fall either, except after a stamp that was wrong: otherwise leases would stand still until that
 * time has come. */
static int64_t next_now(struct partition *partition, int64_t now_ms)
{
    int64_t ahead_ms = partition->now_ms - now_ms;
    if (ahead_ms > LIMIT_STAMP_AHEAD_MS) {
        log_text(partition->node->log, LOG_ERROR, "ignoring the future timestamp of the newest entry",
                 "partition %u: by %lld ms", partition->number, (long long)ahead_ms);
    }
    if (ahead_ms < 0 || ahead_ms > LIMIT_STAMP_AHEAD_MS) {
        partition->now_ms = now_ms;
    }
    return partition->now_ms;
}

static void propose(struct partition *partition)
{
    struct node *node = partition->node;
    struct submission *list[LIMIT_APPLY_BATCH];
    struct bytes payloads[LIMIT_APPLY_BATCH];
    uint64_t first;
    /* The node may have learnt that it is too old while these commands waited. It could not apply its own entries. */
    unsigned version = upgrade_version(node);
    bool refuses = partition->stopped || halt_index(partition) != 0 || version > version_own();
    size_t room = refuses ? LIMIT_APPLY_BATCH : raft_group_room(partition->group);
    size_t count = gather(partition, list, room < LIMIT_APPLY_BATCH ? room : LIMIT_APPLY_BATCH);
    for (size_t i = 0; i < count && refuses; i++) {
        actor_answered(&partition->home->actors, list[i]->actor, partition->home->worker.now_ms);
        submission_answer(list[i], ERR_NOT_LEADER, NULL);
    }
    if (count == 0 || refuses) {
        return;
    }
    prefer_local_consumers(list, count);
    struct stamp stamp = stamp_now(node);
    stamp.now_ms = next_now(partition, stamp.now_ms);
    for (size_t i = 0; i < count; i++) {
        command_stamp(list[i]->payload, stamp, next_order(partition, stamp.now_ms));
        command_raise(list[i]->payload, version);
        /* A copy, because if this node stops leading before the command is applied, the command goes to the next
         * leader. */
        payloads[i] = bytes_of(mem_copy(list[i]->payload.ptr, list[i]->payload.len), list[i]->payload.len);
    }
    int64_t now_ns = clock_boot_ns(node->clock);
    enum err err = raft_group_submit(partition->group, payloads, count, now_ns, &first);
    for (size_t i = 0; i < count; i++) {
        list[i]->proposed_ns = now_ns;
        if (err == OK) {
            partition->proposals[(first + i) % PARTITION_PROPOSALS] = list[i];
        } else {
            actor_answered(&partition->home->actors, list[i]->actor, partition->home->worker.now_ms);
            submission_answer(list[i], err, NULL);
        }
    }
}

enum err partition_propose_forced(struct partition *partition, struct bytes command)
{
    struct node *node = partition->node;
    unsigned version = upgrade_version(node);
    if (!partition_is_led_here(partition) || !clocks_are_agreed(node) || version > version_own()) {
        return ERR_NOT_LEADER;
    }
    struct bytes payload = bytes_of(mem_copy(command.ptr, command.len), command.len);
    struct stamp stamp = stamp_now(node);
    stamp.now_ms = next_now(partition, stamp.now_ms);
    command_stamp(payload, stamp, next_order(partition, stamp.now_ms));
    command_raise(payload, version);
    enum err err = raft_group_submit_forced(partition->group, payload, clock_boot_ns(node->clock));
    partition_publish(partition);
    return err;
}

static bool is_replication_blocked(const struct partition *partition)
{
    return atomic_load_explicit(&partition->leader, memory_order_relaxed) && raft_group_is_blocked(partition->group);
}

bool partition_has_work(const struct partition *partition)
{
    return !list_empty(&partition->run_queue) || partition->building != NULL || is_replication_blocked(partition);
}

void partition_turn_end(struct partition *partition, struct list *batches)
{
    bool waits = partition->patience.slot != 0 && !partition->hurries && !partition->home->draining;
    if (UNLIKELY(halt_index(partition) != 0)) {
        halt_update(partition);
    }
    /* A leader that does not know the time yet lets commands wait for a moment. */
    if (!list_empty(&partition->run_queue) && !waits && !pause_is_active(partition) &&
        (!raft_group_is_leader(partition->group) || clocks_are_agreed(partition->node))) {
        propose(partition);
        backlog_update(partition);
        partition->hurries = !list_empty(&partition->run_queue);
        partition_publish(partition);
    }
    if (partition->building != NULL && apply_pace_release(partition)) {
        list_add_tail(batches, &partition->building->link);
        partition->building = NULL;
    }
    if (is_replication_blocked(partition)) {
        raft_group_replicate(partition->group, clock_boot_ns(partition->node->clock));
    }
    announcements_turn_end(partition);
}
