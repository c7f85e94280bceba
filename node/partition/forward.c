#include "node/partition/forward.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/system/system.h"
#include "actors/versions.h"
#include "node/base/endian.h"
#include "node/codec/field.h"
#include "node/codec/field_parts.h"
#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/core/module.h"
#include "node/core/upgrade.h"
#include "node/partition/announcements.h"
#include "node/partition/command.h"
#include "node/partition/propose.h"
#include "node/partition/receive.h"
#include "node/peers/peers.h"
#include "node/peers/tickets.h"
#include "node/time/round_trips.h"

/* ---- the messages ---- */

enum { TRACE_BYTES = TRACE_ID_BYTES + TRACE_SPAN_BYTES };

/* The body of PEER_COMMAND. The ticket belongs to the sender (node/peers/tickets.h). */
struct command_message {
    struct fieldset set;
    int64_t ticket, partition, kind;
    bool when_full;
    struct bytes key, payload;
    struct bytes trace; /* id and span, if somebody wants to see it */
};
static const struct field command_message_fields[] = {FIELD_INT(1, command_message, ticket, 0, INT64_MAX, 0),
                                                      FIELD_INT(2, command_message, partition, 0, 65535, 0),
                                                      FIELD_INT(3, command_message, kind, 0, 255, 0),
                                                      FIELD_BOOL(4, command_message, when_full, 0),
                                                      FIELD_BLOB(5, command_message, key, 0),
                                                      FIELD_BLOB(6, command_message, payload, 0),
                                                      FIELD_BLOB(7, command_message, trace, TRACE_BYTES),
                                                      FIELDS_END};
FIELDS_FOR_PEERS(command, command_message_fields);

/* The body of PEER_ANSWER. */
struct answer_message {
    struct fieldset set;
    int64_t ticket, err, outcome_err, status, tag;
    bool has_outcome, replayed;
    struct bytes body;
    struct id location;
    struct bytes pointer, code, detail; /* the error in a field */
    int64_t index;
    int64_t leader, term; /* with ERR_NOT_LEADER: the leader that the sender knows, if any */
};
static const struct field answer_message_fields[] = {FIELD_INT(1, answer_message, ticket, 0, INT64_MAX, 0),
                                                     FIELD_INT(2, answer_message, err, 0, INT64_MAX, 0),
                                                     FIELD_INT(3, answer_message, outcome_err, 0, INT64_MAX, 0),
                                                     FIELD_INT(4, answer_message, status, 0, 999, 0),
                                                     FIELD_INT(5, answer_message, tag, 0, INT64_MAX, 0),
                                                     FIELD_BOOL(6, answer_message, has_outcome, 0),
                                                     FIELD_BOOL(7, answer_message, replayed, 0),
                                                     FIELD_BLOB(8, answer_message, body, 0),
                                                     FIELD_ID(9, answer_message, location, 0),
                                                     FIELD_BLOB(10, answer_message, pointer, 0),
                                                     FIELD_BLOB(11, answer_message, code, 0),
                                                     FIELD_BLOB(12, answer_message, detail, 0),
                                                     FIELD_INT(13, answer_message, index, 0, INT64_MAX, 0),
                                                     FIELD_INT(14, answer_message, leader, INT64_MIN, INT64_MAX, 0),
                                                     FIELD_INT(15, answer_message, term, 0, INT64_MAX, 0),
                                                     FIELDS_END};
FIELDS_FOR_PEERS(answer, answer_message_fields);

/* The bodies are rows of numbers, little endian. PEER_ASK: partition (2), number (8). PEER_INDEX: partition (2), number
 * (8), the leader's term (8), and its commit index (8). The number's low byte is the worker that asks. If nodes have
 * different numbers of workers, another worker may get the answer. */
enum { ASK_BYTES = 10, INDEX_BYTES = 26, ASK_AGAIN_MS = 50, WORKER_BITS = 8 };

/* Questions about one partition have numbers, because many may be under way. */
struct ask {
    uint64_t sent, answered; /* numbers of questions */
    uint64_t index;          /* the newest answer */
    uint64_t target;         /* the node that got the last question */
    int64_t sent_ms;
    bool is_pending; /* the newest one may have to be repeated */
    bool wanted;     /* send one more at the turn's end */
};

struct forwards {
    struct list waiting;     /* commands that wait for a leader or for its answer */
    struct tickets tickets;  /* of the commands that were sent */
    struct ask *asks;        /* by partition */
    unsigned unanswered;     /* partitions whose newest question is pending */
    unsigned leader_changes; /* of the node, in the turn before */
    bool asking;
    struct list open_asks; /* questions of other nodes that are not answered yet */
    int64_t open_asks_ms;  /* when they were looked at last */
    unsigned open_asks_len;
};

/* ---- commands, on the node that received the request ---- */

static bool is_worth_a_retry(enum err err)
{
    return err == ERR_NOT_LEADER || err == ERR_SHUTTING_DOWN;
}

static void finish(struct submission *submission, enum err err)
{
    list_remove(&submission->waiting);
    tickets_give_back(&submission->from->forwards->tickets, submission->ticket);
    submission->err = err;
    submission->on_answer(submission);
}

static void wait_for_leader(struct submission *submission)
{
    submission->target = 0;
    list_remove(&submission->waiting);
    list_add_tail(&submission->from->forwards->waiting, &submission->waiting);
}

/* How long a partition may be without a leader although a majority is up. */
static int64_t failover_ms(struct node_worker *worker)
{
    enum { FAILOVER_MS_MIN = 1000, FAILOVER_MS_MAX = 5000, FAILOVER_ROUND_TRIPS = 10 };
    uint64_t up[LIMIT_PEERS];
    int64_t longest_ms = 0;
    for (size_t i = peers_list_up(worker, up); i > 0; i--) {
        int64_t ms = round_trips_ms(worker->node, up[i - 1]);
        longest_ms = MAX(longest_ms, ms);
    }
    return MIN(FAILOVER_MS_MIN + FAILOVER_ROUND_TRIPS * longest_ms, FAILOVER_MS_MAX);
}

/* For a command without a leader. However long it has waited at the last one, it outlasts one change of the leader. */
static bool may_await_leader(struct submission *submission, int64_t now_ms)
{
    if (!submission->is_extended) {
        int64_t until_ms = now_ms + failover_ms(submission->from);
        submission->give_up_ms = MAX(submission->give_up_ms, until_ms);
        submission->is_extended = true;
    }
    return now_ms < submission->give_up_ms;
}

static void local_done(struct submission *submission)
{
    struct node_worker *worker = submission->from;
    if (is_worth_a_retry(submission->err) && !atomic_load(&worker->node->stopping) &&
        may_await_leader(submission, clock_boot_ms(worker->node->clock))) {
        wait_for_leader(submission);
    } else {
        finish(submission, submission->err == ERR_NOT_LEADER ? ERR_NO_QUORUM : submission->err);
    }
}

static bool send_command(struct submission *submission, uint64_t leader)
{
    struct node_worker *worker = submission->from;
    struct command_message message = {.set.has = field_bit(6) - 1};
    struct parts body = {0};
    if (submission->ticket == 0) {
        submission->ticket = tickets_take(&worker->forwards->tickets, worker->worker.index, submission);
        if (submission->ticket == 0) {
            return false;
        }
    }
    message.ticket = (int64_t)submission->ticket;
    message.partition = submission->partition->number;
    message.kind = submission->kind;
    message.when_full = submission->when_full;
    message.key = bytes_of(submission->key, submission->key_len);
    message.payload = submission->payload;
    uint8_t trace[TRACE_BYTES];
    if (UNLIKELY(submission->trace.sampled)) {
        memcpy(trace, submission->trace.id, TRACE_ID_BYTES);
        memcpy(trace + TRACE_ID_BYTES, submission->trace.span, TRACE_SPAN_BYTES);
        FIELD_SET(command_message_fields, &message, struct command_message, trace, bytes_of(trace, sizeof trace));
    }
    field_pack_parts(&body, command_message_fields, &message, NULL, NULL);
    bool sent = peers_send_parts(worker, leader, PEER_COMMAND, &body);
    parts_close(&body);
    return sent;
}

/* The commands of consumers that wait here can follow this one to the leader, and share its sync (propose.h). */
static void foretell(const struct submission *submission)
{
    struct partition *partition = submission->partition;
    const struct op *op = command_op(submission->payload);
    if (op != NULL && op->brings != NULL && submission->from == partition->home) {
        const struct id id = op->brings(bytes_of(submission->key, submission->key_len));
        (void)partition->node->listener->brings(partition, id, false);
    }
}

/* Sends the command to the present leader. If there is none, the command waits. */
static void attempt(struct submission *submission)
{
    struct node_worker *worker = submission->from;
    uint64_t leader = atomic_load_explicit(&submission->partition->leader_replica, memory_order_relaxed);
    list_remove(&submission->waiting);
    if (leader == worker->node->replica) {
        submission->target = leader;
        submission->done = local_done;
        partition_submit(submission);
        return;
    }
    submission->is_repeated = submission->ticket != 0;
    submission->link_changes = peer_net_changes();
    bool sent = leader != 0 && send_command(submission, leader);
    submission->target = sent ? leader : 0;
    submission->straight = peers_reach_straight(worker, leader);
    submission->resend_ms = clock_boot_ms(worker->node->clock) + LIMIT_RESEND_MS;
    list_add_tail(&worker->forwards->waiting, &submission->waiting);
    if (sent && !submission->is_repeated) {
        foretell(submission);
    }
}

struct submission *submission_make(struct node_worker *from, unsigned number, struct command *command, const void *in)
{
    struct partition *partition = &from->node->partitions[number];
    const struct op *op = kind_op(kind_find(command->kind), command->op);
    struct parts params = {0};
    CHECK(number < from->node->partitions_len && op != NULL && op->type == OP_COMMAND);
    if (op->in != NULL) {
        field_pack_parts(&params, op->in, in, NULL, NULL);
    }
    command->version = (uint8_t)version_needed(op, in);
    command->request_id = partition_request_id(partition, random_u64(&from->worker.random));
    command->seed = random_u64(&from->worker.random);
    struct bytes payload = command_encode_with(command, &params);
    struct submission *submission = submission_new(partition, command->kind, command->key, payload);
    parts_close(&params);
    submission->from = from;
    submission->when_full = (op->flags & OP_WHEN_FULL) != 0;
    return submission;
}

void forward_submit(struct submission *submission)
{
    if (submission->payload.len > LIMIT_COMMAND_BYTES) {
        submission_answer(submission, ERR_TOO_LARGE, NULL);
        return;
    }
    submission->on_answer = submission->done;
    command_raise(submission->payload, upgrade_version(submission->from->node));
    submission->give_up_ms = clock_boot_ms(submission->from->node->clock) + LIMIT_RETRY_MS;
    submission->is_extended = false;
    list_init(&submission->waiting);
    attempt(submission);
}

void forward_system(struct node_worker *worker, uint8_t op, const void *in)
{
    struct command command = {.kind = KIND_SYSTEM, .op = op, .key = system_address.key};
    const struct op *definition = kind_op(&system_kind, op);
    if (upgrade_check_op(worker->node, definition, version_needed(definition, in)) == OK) {
        struct submission *submission = submission_make(worker, 0, &command, in);
        submission->done = submission_free;
        forward_submit(submission);
    } /* else the caller asks again */
}

/* While no connection has changed, the command or its answer is still on its way, however slow that is. Only an
 * overloaded leader drops an answer, so one late copy is sent all the same. */
static bool is_resend_due(const struct submission *submission, int64_t now_ms)
{
    bool may_be_lost = !submission->straight || submission->link_changes != peer_net_changes();
    return now_ms >= submission->resend_ms + (may_be_lost ? 0 : LIMIT_COMMIT_MS / 2);
}

static void retry_commands(struct node_worker *worker, int64_t now_ms)
{
    struct list again;
    list_init(&again);
    list_splice(&again, &worker->forwards->waiting);
    for (struct list *link = list_pop(&again); link != NULL; link = list_pop(&again)) {
        struct submission *submission = container_of(link, struct submission, waiting);
        uint64_t leader = atomic_load_explicit(&submission->partition->leader_replica, memory_order_relaxed);
        bool hopeless = leader == 0 || submission->target == 0;
        if (hopeless ? !may_await_leader(submission, now_ms) : now_ms >= submission->give_up_ms + LIMIT_COMMIT_MS) {
            finish(submission, hopeless ? ERR_NO_QUORUM : ERR_TIMEOUT);
        } else if (submission->target == 0 || (leader != 0 && leader != submission->target) ||
                   is_resend_due(submission, now_ms) || !peers_reach(worker, submission->target) ||
                   (submission->straight && !peers_reach_straight(worker, submission->target))) {
            attempt(submission);
        } else {
            list_add_tail(&worker->forwards->waiting, link);
        }
    }
}

static char *text_of(struct arena *arena, struct bytes text)
{
    char *out = arena_zalloc(arena, text.len + 1);
    if (text.len > 0) {
        memcpy(out, text.ptr, text.len);
    }
    return out;
}

static struct outcome *outcome_of(const struct answer_message *answer, const struct op *op)
{
    struct outcome *outcome = mem_zalloc(sizeof *outcome);
    struct reply *reply = &outcome->reply;
    outcome->err = (enum err)answer->outcome_err;
    outcome->replayed = answer->replayed;
    reply->status = (uint16_t)answer->status;
    reply->tag = (uint64_t)answer->tag;
    reply->index = (uint64_t)answer->index;
    reply->location = answer->location;
    reply->fields = answer->body.len > 0 ? op->out : NULL;
    buf_add_bytes(&reply->body, answer->body);
    if (answer->code.len > 0) {
        reply->pointer = text_of(&outcome->arena, answer->pointer);
        reply->code = text_of(&outcome->arena, answer->code);
        reply->detail = text_of(&outcome->arena, answer->detail);
    }
    return outcome;
}

static void take_answer(struct node_worker *worker, uint64_t by, struct bytes body)
{
    struct answer_message answer = {0};
    if (field_unpack(answer_message_fields, body, &answer) != OK) {
        return;
    }
    /* A later release may send an error that this one does not know. */
    answer.err = answer.err >= ERR_COUNT ? ERR_UPGRADING : answer.err;
    answer.outcome_err = answer.outcome_err >= ERR_COUNT ? ERR_UPGRADING : answer.outcome_err;
    struct submission *submission = tickets_find(&worker->forwards->tickets, (uint64_t)answer.ticket);
    if (submission == NULL || list_empty(&submission->waiting)) {
        return; /* answered already, or given up */
    }
    if (is_worth_a_retry((enum err)answer.err)) {
        submission->target = 0; /* the next tick tries again */
        announcements_hint(submission->partition, worker, (uint64_t)answer.leader, (uint64_t)answer.term);
        return;
    }
    if (answer.err == ERR_OVERLOADED && submission->is_repeated) {
        submission->link_changes = 0; /* this copy is gone, so the next one is due at resend_ms */
        return;                       /* an earlier copy may be on its way through the log */
    }
    if (answer.err == OK && answer.has_outcome) {
        submission->outcome = outcome_of(&answer, command_op(submission->payload));
    }
    submission->by = by;
    finish(submission, (enum err)answer.err);
}

void forward_on_answer(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct answer_message answer = {0};
    if (field_unpack(answer_message_fields, body, &answer) == OK) {
        tickets_route(worker, (uint64_t)answer.ticket, replica_of(from->node), body, take_answer);
    }
}

/* ---- commands, on the leader ---- */

static void pack_outcome(struct answer_message *answer, const struct outcome *outcome)
{
    const struct reply *reply = &outcome->reply;
    answer->has_outcome = true;
    answer->outcome_err = (int64_t)outcome->err;
    answer->replayed = outcome->replayed;
    answer->status = reply->status;
    answer->tag = (int64_t)reply->tag;
    answer->index = (int64_t)reply->index;
    answer->body = buf_bytes(&reply->body);
    answer->location = reply->location;
    answer->pointer = bytes_str(reply->pointer);
    answer->code = bytes_str(reply->code);
    answer->detail = bytes_str(reply->detail);
}

static void name_leader(struct answer_message *answer, const struct partition *partition)
{
    uint64_t term = atomic_load(&partition->term), leader = atomic_load(&partition->leader_replica);
    if (leader != 0 && leader != partition->node->replica) {
        FIELD_SET(answer_message_fields, answer, struct answer_message, leader, (int64_t)leader);
        FIELD_SET(answer_message_fields, answer, struct answer_message, term, (int64_t)term);
    }
}

static void send_answer(struct submission *submission)
{
    struct answer_message answer = {
        .set.has = field_bit(13) - 1, .ticket = (int64_t)submission->ticket, .err = (int64_t)submission->err};
    struct buf body = {0};
    if (submission->outcome != NULL) {
        pack_outcome(&answer, submission->outcome);
    } else if (submission->err == ERR_NOT_LEADER) {
        name_leader(&answer, submission->partition);
    }
    field_pack(&body, answer_message_fields, &answer);
    (void)peers_send(submission->from, submission->origin, PEER_ANSWER, buf_bytes(&body));
    buf_free(&body);
    submission_free(submission);
}

/* The command was written for a leader with a newer binary; this node does not lead any more. */
static void refuse_command(struct node_worker *worker, const struct link_hello *from, int64_t ticket, enum err err)
{
    struct answer_message answer = {.set.has = field_bit(13) - 1, .ticket = ticket, .err = err};
    struct buf body = {0};
    field_pack(&body, answer_message_fields, &answer);
    (void)peers_send(worker, replica_of(from->node), PEER_ANSWER, buf_bytes(&body));
    buf_free(&body);
}

void forward_on_command(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct command_message message = {0};
    struct node *node = worker->node;
    if (field_unpack(command_message_fields, body, &message) != OK || message.partition < 0 ||
        message.partition >= node->partitions_len || message.key.len > LIMIT_ACTOR_KEY_BYTES) {
        return;
    }
    if (message.payload.len > LIMIT_COMMAND_BYTES) {
        refuse_command(worker, from, message.ticket, ERR_TOO_LARGE);
        return;
    }
    if (command_version(message.payload) > version_own()) {
        upgrade_outdated(node, command_version(message.payload), -1, 0);
        refuse_command(worker, from, message.ticket, ERR_NOT_LEADER);
        return;
    }
    if (command_check(message.payload) != OK) {
        return;
    }
    struct bytes payload = bytes_of(mem_copy(message.payload.ptr, message.payload.len), message.payload.len);
    struct submission *submission =
        submission_new(&node->partitions[message.partition], (uint8_t)message.kind, message.key, payload);
    submission->from = worker;
    submission->when_full = message.when_full;
    submission->ticket = (uint64_t)message.ticket;
    submission->origin = replica_of(from->node);
    if (UNLIKELY(message.trace.len == TRACE_BYTES)) {
        memcpy(submission->trace.id, message.trace.ptr, TRACE_ID_BYTES);
        memcpy(submission->trace.span, message.trace.ptr + TRACE_ID_BYTES, TRACE_SPAN_BYTES);
        submission->trace.sampled = true;
    }
    submission->done = send_answer;
    partition_submit(submission);
}

/* ---- reads, on the node that reads ---- */

uint64_t forward_ask(struct node_worker *worker, unsigned partition)
{
    struct ask *ask = &worker->forwards->asks[partition];
    ask->wanted = true;
    worker->forwards->asking = true;
    return ask->sent + 1;
}

bool forward_answered(const struct node_worker *worker, unsigned partition, uint64_t number, uint64_t *out_index)
{
    const struct ask *ask = &worker->forwards->asks[partition];
    *out_index = ask->index;
    return ask->answered >= number;
}

void forward_add_ask(struct buf *out, unsigned partition, uint64_t number, unsigned worker)
{
    buf_add_le(out, 2, partition);
    buf_add_le(out, 8, number << WORKER_BITS | worker);
}

static void set_pending(struct forwards *forwards, struct ask *ask, bool is_pending)
{
    forwards->unanswered += (unsigned)is_pending - (unsigned)ask->is_pending;
    ask->is_pending = is_pending;
}

/* All questions to one leader go in one message. */
static void send_asks(struct node_worker *worker, uint64_t leader, const bool *due, int64_t now_ms)
{
    struct buf body = {0};
    for (unsigned p = 0; p < worker->node->partitions_len; p++) {
        struct ask *ask = &worker->forwards->asks[p];
        if (due[p] && ask->target == leader) {
            forward_add_ask(&body, p, ask->sent, worker->worker.index);
            ask->sent_ms = now_ms;
        }
    }
    if (body.len > 0) {
        (void)peers_send(worker, leader, PEER_ASK, buf_bytes(&body));
    }
    buf_free(&body);
}

static void send_due(struct node_worker *worker, bool *due)
{
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    for (unsigned p = 0; p < worker->node->partitions_len; p++) {
        if (due[p]) {
            set_pending(worker->forwards, &worker->forwards->asks[p], true);
            worker->forwards->asks[p].target =
                atomic_load_explicit(&worker->node->partitions[p].leader_replica, memory_order_relaxed);
        }
    }
    for (unsigned p = 0; p < worker->node->partitions_len; p++) {
        uint64_t leader = worker->forwards->asks[p].target;
        if (due[p] && worker->forwards->asks[p].sent_ms != now_ms && leader != 0 && leader != worker->node->replica) {
            send_asks(worker, leader, due, now_ms);
        }
    }
}

/* Sends the questions. */
static void forward_turn_end(struct node_worker *worker)
{
    if (!worker->forwards->asking) {
        return;
    }
    bool due[ID_PARTITION_MAX + 1] = {false};
    worker->forwards->asking = false;
    for (unsigned p = 0; p < worker->node->partitions_len; p++) {
        struct ask *ask = &worker->forwards->asks[p];
        due[p] = ask->wanted;
        ask->sent += ask->wanted;
        ask->sent_ms = ask->wanted ? 0 : ask->sent_ms;
        ask->wanted = false;
    }
    send_due(worker, due);
}

/* Repeats questions without an answer: the answer was lost, or another node leads now. */
static void ask_again(struct node_worker *worker, int64_t now_ms)
{
    bool due[ID_PARTITION_MAX + 1] = {false}, any = false;
    for (unsigned p = 0; p < worker->node->partitions_len; p++) {
        struct ask *ask = &worker->forwards->asks[p];
        if (ask->answered == ask->sent) {
            continue;
        }
        uint64_t leader = atomic_load_explicit(&worker->node->partitions[p].leader_replica, memory_order_relaxed);
        set_pending(worker->forwards, ask, leader != worker->node->replica);
        due[p] = ask->is_pending && (ask->target != leader || now_ms - ask->sent_ms >= ASK_AGAIN_MS);
        any = any || due[p];
    }
    if (any) {
        send_due(worker, due);
    }
}

static void take_index(struct node_worker *worker, uint64_t partition, uint64_t number, uint64_t index)
{
    struct ask *ask = &worker->forwards->asks[partition];
    if (number > ask->answered && number <= ask->sent) {
        ask->answered = number;
        set_pending(worker->forwards, ask, number < ask->sent);
        ask->index = index > ask->index ? index : ask->index;
    }
}

struct passed_index {
    struct worker_message message;
    uint64_t partition, number, index;
};

static void run_passed(struct worker *base, struct worker_message *message)
{
    struct passed_index *passed = container_of(message, struct passed_index, message);
    take_index(node_worker_of(base), passed->partition, passed->number, passed->index);
    free(passed);
}

/* number: as in the question; 0: nobody asked. */
static void bring_index(struct node_worker *worker, uint64_t partition, uint64_t number, uint64_t index)
{
    struct node *node = worker->node;
    uint64_t asker = number & ((1U << WORKER_BITS) - 1);
    if (asker == worker->worker.index) {
        take_index(worker, partition, number >> WORKER_BITS, index);
    } else if (number != 0 && asker < node->workers_len) {
        struct passed_index *passed = mem_zalloc(sizeof *passed);
        *passed = (struct passed_index){{.run = run_passed}, partition, number >> WORKER_BITS, index};
        worker_post(&node->workers[asker].worker, &passed->message);
    }
}

void forward_on_index(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    (void)from;
    for (size_t at = 0; at + INDEX_BYTES <= body.len; at += INDEX_BYTES) {
        uint64_t partition = get_le(body.ptr + at, 2), index = get_le(body.ptr + at + 18, 8);
        if (partition < worker->node->partitions_len) {
            partition_note_commit(&worker->node->partitions[partition], worker, get_le(body.ptr + at + 10, 8), index);
            bring_index(worker, partition, get_le(body.ptr + at + 2, 8), index);
        }
    }
}

/* ---- reads, on the leader ---- */

/* A question that came while the leader had no lease, or did not know yet what is committed, as just after its
 * election. It waits until a majority has confirmed the leader. */
struct open_ask {
    struct list link;
    uint64_t origin, number, term;
    uint64_t index; /* UINT64_MAX: not known yet; one of a later moment is good too */
    unsigned partition;
    int64_t began_ns;
};

static void add_index(struct buf *out, const struct partition *partition, uint64_t number, uint64_t term,
                      uint64_t index)
{
    buf_add_le(out, 2, partition->number);
    buf_add_le(out, 8, number);
    buf_add_le(out, 8, term);
    buf_add_le(out, 8, index);
}

void forward_add_index(struct buf *out, const struct partition *partition, uint64_t commit)
{
    add_index(out, partition, 0, atomic_load_explicit(&partition->term, memory_order_relaxed), commit);
}

void forward_on_ask(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct node *node = worker->node;
    struct buf answer = {0};
    for (size_t at = 0; at + ASK_BYTES <= body.len; at += ASK_BYTES) {
        uint64_t number = get_le(body.ptr + at + 2, 8), p = get_le(body.ptr + at, 2);
        if (p >= node->partitions_len || !atomic_load(&node->partitions[p].leader)) {
            continue;
        }
        struct partition *partition = &node->partitions[p];
        uint64_t term = atomic_load_explicit(&partition->term, memory_order_acquire);
        uint64_t index = partition_read_index(partition);
        int64_t now_ns = clock_boot_ns(node->clock);
        bool confirmed = partition_is_confirmed(partition, now_ns);
        if (atomic_load_explicit(&partition->term, memory_order_acquire) != term) {
            continue; /* the other node asks again */
        }
        if (confirmed && index != UINT64_MAX) {
            add_index(&answer, partition, number, term, index);
        } else if (worker->forwards->open_asks_len < LIMIT_OPEN_ASKS) {
            struct open_ask *open = mem_zalloc(sizeof *open);
            *open = (struct open_ask){.origin = replica_of(from->node),
                                      .number = number,
                                      .term = term,
                                      .index = index,
                                      .partition = partition->number,
                                      .began_ns = now_ns};
            list_add_tail(&worker->forwards->open_asks, &open->link);
            worker->forwards->open_asks_len++;
        }
    }
    if (answer.len > 0) {
        (void)peers_send(worker, replica_of(from->node), PEER_INDEX, buf_bytes(&answer));
    }
    buf_free(&answer);
}

static void answer_open_asks(struct node_worker *worker, int64_t now_ns)
{
    struct list again;
    list_init(&again);
    list_splice(&again, &worker->forwards->open_asks);
    worker->forwards->open_asks_len = 0;
    for (struct list *link = list_pop(&again); link != NULL; link = list_pop(&again)) {
        struct open_ask *open = container_of(link, struct open_ask, link);
        struct partition *partition = &worker->node->partitions[open->partition];
        open->index = open->index == UINT64_MAX ? partition_read_index(partition) : open->index;
        bool confirmed = open->index != UINT64_MAX && partition_is_confirmed(partition, open->began_ns);
        bool same = atomic_load_explicit(&partition->term, memory_order_acquire) == open->term;
        if (confirmed && same) {
            struct buf answer = {0};
            add_index(&answer, partition, open->number, open->term, open->index);
            (void)peers_send(worker, open->origin, PEER_INDEX, buf_bytes(&answer));
            buf_free(&answer);
            free(open);
        } else if (!same || !atomic_load(&partition->leader) || now_ns - open->began_ns > LIMIT_READ_MS * 1000000LL) {
            free(open); /* the other node asks again */
        } else {
            list_add_tail(&worker->forwards->open_asks, link);
            worker->forwards->open_asks_len++;
        }
    }
}

/* ---- a worker's part ---- */

void forward_init(struct node_worker *worker)
{
    worker->forwards = mem_zalloc(sizeof *worker->forwards);
    worker->forwards->asks = mem_zalloc(worker->node->partitions_len * sizeof *worker->forwards->asks);
    list_init(&worker->forwards->waiting);
    list_init(&worker->forwards->open_asks);
}

void forward_close(struct node_worker *worker)
{
    for (struct list *link = list_pop(&worker->forwards->waiting); link != NULL;
         link = list_pop(&worker->forwards->waiting)) {
        finish(container_of(link, struct submission, waiting), ERR_SHUTTING_DOWN);
    }
    for (struct list *link = list_pop(&worker->forwards->open_asks); link != NULL;
         link = list_pop(&worker->forwards->open_asks)) {
        free(container_of(link, struct open_ask, link));
    }
    free(worker->forwards->asks);
    free(worker->forwards);
}

/* Lets commands and questions go on that have waited for a leader which is known now. */
static void forward_turn_begin(struct node_worker *worker)
{
    unsigned leader_changes = atomic_load(&worker->node->leader_changes);
    if (leader_changes != worker->forwards->leader_changes) {
        worker->forwards->leader_changes = leader_changes;
        int64_t now_ms = clock_boot_ms(worker->node->clock);
        retry_commands(worker, now_ms);
        ask_again(worker, now_ms);
    }
    /* Once a millisecond at most: there may be many, and turns are short. */
    if (!list_empty(&worker->forwards->open_asks) && worker->forwards->open_asks_ms != worker->worker.now_ms) {
        worker->forwards->open_asks_ms = worker->worker.now_ms;
        answer_open_asks(worker, clock_boot_ns(worker->node->clock));
    }
}

/* Repeats commands and questions that found no leader or got no answer. */
static void forward_tick(struct node_worker *worker)
{
    int64_t now_ns = clock_boot_ns(worker->node->clock);
    retry_commands(worker, now_ns / 1000000);
    if (worker->forwards->unanswered > 0) {
        ask_again(worker, now_ns / 1000000);
    }
    answer_open_asks(worker, now_ns);
}

static bool needs_fast_tick(struct node_worker *worker)
{
    const struct forwards *forwards = worker->forwards;
    return !list_empty(&forwards->waiting) || forwards->asking || forwards->unanswered > 0 ||
           forwards->open_asks_len > 0;
}

struct module forward_module = {
    .needs_fast_tick = needs_fast_tick,
    .fast_tick = forward_tick,
    .turn_end = {[TURN_BEFORE_COMMANDS] = forward_turn_begin, [TURN_BEFORE_FLUSH] = forward_turn_end}};
