/* Sends the parts of one upload request to their holders, one part at a time, and counts the confirmations. */
#include "node/modules/files/file_keep.h"

#include <stdlib.h>

#include "actors/services/file_part.h"
#include "node/core/disk_reserve.h"
#include "node/exec/call.h"
#include "node/modules/files/file_holders.h"
#include "node/modules/files/file_jobs.h"
#include "node/modules/files/file_message.h"
#include "node/peers/peers.h"
#include "node/peers/tickets.h"

enum {
    POLL_MS = 100,                        /* for changes of the members */
    SEND_AGAIN_MS = 1000,                 /* if the part was refused, or may have been lost */
    LATE_COPY_MS = LIMIT_FILE_KEEP_MS / 2 /* so much later otherwise, in case a busy node has dropped its reply */
};

/* One node's copy of a part. */
struct part_copy {
    uint64_t replica; /* 0: the slot is free */
    int64_t resend_ms;
    uint64_t link_changes;      /* peer_net_changes when it was sent; 0: no direct connection holds it */
    bool is_synced, is_refused; /* refused: that node's disk is full */
};

struct kept_part {
    struct file_part *request; /* it still needs the digest; else NULL */
    struct id file;
    uint64_t at;
    struct bytes bytes;
    struct part_copy copies[2 * RAFT_GROUP_MEMBERS_MAX]; /* of past and present members */
};

/* It lasts from the first part until the end of the call. */
struct file_keep {
    struct call *call;
    struct buf parts;          /* of struct kept_part */
    struct kept_part *current; /* the part that is being stored; NULL: none */
    struct file_job *job;      /* this node writes or hashes it */
    struct file_slot slot;     /* for the current part; `job` has it meanwhile */
    int64_t slot_until_ms;     /* a partition without a quorum must not keep the uploads of others waiting */
    uint64_t ticket;
    int64_t until_ms, queued_ms; /* the wait for a slot postpones the deadline */
    struct timer timer;
};

static struct tickets *tickets_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &file_keep_module);
}

/* ---- counting copies ---- */

/* Adds the node if it is new. When all slots are taken the last one is reused, which only costs another send. */
static struct part_copy *copy_at(struct kept_part *part, uint64_t replica)
{
    struct part_copy *copy = part->copies, *last = &part->copies[ARRAY_LEN(part->copies) - 1];
    while (copy < last && copy->replica != replica && copy->replica != 0) {
        copy++;
    }
    if (copy->replica != replica) {
        *copy = (struct part_copy){.replica = replica};
    }
    return copy;
}

/* Returns OK if a majority of the present voters has the part, ERR_DISK_FULL if too many have no room for it, and
 * otherwise ERR_NO_QUORUM. */
static enum err count_copies(struct node *node, struct kept_part *part)
{
    struct holders holders;
    unsigned voters = 0, synced = 0, refused = 0;
    file_holders_list(node, part->file, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        if (holders.roles[i] == RAFT_GROUP_VOTER) {
            const struct part_copy *copy = copy_at(part, holders.replicas[i]);
            voters++;
            synced += copy->is_synced;
            refused += copy->is_refused;
        }
    }
    unsigned majority = voters / 2 + 1;
    TRY(refused == 0 || voters - refused >= majority ? OK : ERR_DISK_FULL);
    return synced >= majority ? OK : ERR_NO_QUORUM;
}

/* Returns the first part that no majority has, or NULL. */
static struct kept_part *find_unsafe(const struct file_keep *keep)
{
    struct kept_part *parts = (struct kept_part *)(void *)keep->parts.ptr;
    for (size_t i = 0; i < keep->parts.len / sizeof *parts; i++) {
        if (count_copies(keep->call->worker->node, &parts[i]) != OK) {
            return &parts[i];
        }
    }
    return NULL;
}

/* ---- storing a part ---- */

static bool is_send_due(struct node_worker *worker, const struct part_copy *copy, int64_t now_ms)
{
    bool is_under_way = copy->link_changes == peer_net_changes() && peers_reach_straight(worker, copy->replica);
    return now_ms >= copy->resend_ms + (is_under_way ? LATE_COPY_MS : 0);
}

static void send_to_members(struct file_keep *keep)
{
    struct node_worker *worker = keep->call->worker;
    struct kept_part *part = keep->current;
    struct buf body = {0};
    struct holders holders;
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    file_holders_list(worker->node, part->file, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        struct part_copy *copy = copy_at(part, holders.replicas[i]);
        if (copy->replica == worker->node->replica || copy->is_synced || !is_send_due(worker, copy, now_ms)) {
            continue;
        }
        if (body.len == 0) {
            part_message_pack(&body, (struct part_message){.ticket = (int64_t)keep->ticket,
                                                           .file = part->file,
                                                           .at = (int64_t)part->at,
                                                           .bytes = part->bytes,
                                                           .relayed = !file_is_stored_here(worker->node, part->file)});
        }
        copy->resend_ms = now_ms + SEND_AGAIN_MS;
        copy->link_changes = peer_net_changes();
        if (!peers_send(worker, copy->replica, PEER_FILE_KEEP, buf_bytes(&body)) ||
            !peers_reach_straight(worker, copy->replica)) {
            copy->link_changes = 0;
        }
    }
    buf_free(&body);
    worker_timer(&worker->worker, &keep->timer, POLL_MS);
}

/* Late confirmations are dropped from here on, so they must be asked for again if they are needed. */
static void end_part(struct file_keep *keep)
{
    struct node_worker *worker = keep->call->worker;
    for (size_t i = 0; keep->current != NULL && i < ARRAY_LEN(keep->current->copies); i++) {
        keep->current->copies[i].resend_ms = 0;
        keep->current->copies[i].link_changes = 0;
    }
    if (keep->job != NULL) {
        keep->job->then = NULL;
    }
    timers_clear(&worker->worker.timers, &keep->timer);
    tickets_give_back(tickets_of(worker), keep->ticket);
    file_slot_release(&keep->slot);
    keep->current = NULL;
    keep->job = NULL;
    keep->ticket = 0;
}

static void on_written(struct file_job *job);

static void store_part(struct file_keep *keep)
{
    struct node_worker *worker = keep->call->worker;
    struct kept_part *part = keep->current;
    bool writes = file_is_stored_here(worker->node, part->file) && !copy_at(part, worker->node->replica)->is_synced;
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    keep->until_ms += now_ms - keep->queued_ms;
    keep->slot_until_ms = now_ms + SEND_AGAIN_MS;
    if (writes || part->request != NULL) {
        struct file_job job = {.worker = worker,
                               .work = writes ? FILE_WRITE : FILE_HASH,
                               .file = part->file,
                               .at = part->at,
                               .slot = file_slot_move(&keep->slot),
                               .then = on_written,
                               .data = keep};
        buf_add_bytes(&job.bytes, part->bytes);
        keep->job = file_jobs_start(&job);
    }
    send_to_members(keep);
}

/* The call, and with it `keep`, may be gone afterwards. */
static void resume(struct file_keep *keep, enum err err)
{
    end_part(keep);
    call_resume(keep->call, err);
}

static void on_slot(struct file_slot *slot, enum err err)
{
    struct file_keep *keep = container_of(slot, struct file_keep, slot);
    if (err == OK) {
        store_part(keep);
    } else {
        resume(keep, err);
    }
}

/* Errors: ERR_OVERLOADED. */
static enum err begin_part(struct file_keep *keep, struct kept_part *part)
{
    struct node_worker *worker = keep->call->worker;
    keep->ticket = tickets_take(tickets_of(worker), worker->worker.index, keep);
    TRY(keep->ticket != 0 ? OK : ERR_OVERLOADED);
    keep->current = part;
    keep->queued_ms = clock_boot_ms(worker->node->clock);
    if (file_slot_take(&keep->slot, worker, FILE_SLOT_WRITE, part->bytes.len, on_slot)) {
        store_part(keep);
    }
    return OK;
}

/* Returns false if the current part must wait for more copies. Otherwise `keep` may be gone. */
static bool advance(struct file_keep *keep)
{
    enum err err = count_copies(keep->call->worker->node, keep->current);
    if (keep->job != NULL || err == ERR_NO_QUORUM) {
        return false;
    }
    end_part(keep);
    struct kept_part *next = err == OK ? find_unsafe(keep) : NULL;
    if (next != NULL) {
        err = begin_part(keep, next);
    }
    if (next == NULL || err != OK) {
        resume(keep, err);
    }
    return true;
}

static void on_written(struct file_job *job)
{
    struct file_keep *keep = job->data;
    struct kept_part *part = keep->current;
    keep->job = NULL;
    keep->slot = file_slot_move(&job->slot);
    if (job->err != OK) {
        resume(keep, job->err);
        return;
    }
    if (part->request != NULL) {
        part->request->digest = job->digest;
        part->request = NULL;
    }
    if (job->work == FILE_WRITE) {
        copy_at(part, job->worker->node->replica)->is_synced = true;
    }
    (void)advance(keep);
}

static void on_poll(struct timer *timer)
{
    struct file_keep *keep = container_of(timer, struct file_keep, timer);
    if (advance(keep)) {
        return;
    }
    int64_t now_ms = clock_boot_ms(keep->call->worker->node->clock);
    if (now_ms >= keep->slot_until_ms) {
        file_slot_release(&keep->slot);
    }
    if (now_ms >= keep->until_ms) {
        resume(keep, ERR_NO_QUORUM);
    } else {
        send_to_members(keep);
    }
}

static void take_kept(struct node_worker *worker, uint64_t by, struct bytes body)
{
    struct part_message message;
    if (!part_message_unpack(body, &message)) {
        return;
    }
    struct file_keep *keep = tickets_find(tickets_of(worker), (uint64_t)message.ticket);
    if (keep == NULL) {
        return;
    }
    struct part_copy *copy = copy_at(keep->current, by);
    copy->link_changes = 0;
    if (message.voters != 0 && message.voters != file_holders_digest(worker->node, keep->current->file)) {
        /* This node's list may be outdated, and a majority of it too few. One of the two will learn soon. */
        copy->resend_ms = clock_boot_ms(worker->node->clock) + POLL_MS;
        return;
    }
    copy->is_synced = copy->is_synced || !message.failed;
    copy->is_refused = !copy->is_synced && message.full;
    (void)advance(keep);
}

static void on_kept(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct part_message message;
    if (part_message_unpack(body, &message)) {
        tickets_route(worker, (uint64_t)message.ticket, replica_of(from->node), body, take_kept);
    }
}

/* ---- the services ---- */

static void keep_free(void *job)
{
    struct file_keep *keep = job;
    end_part(keep);
    buf_free(&keep->parts);
    free(keep);
}

/* Has the next step wait until a majority has every part. */
static void await_majority(struct file_keep *keep)
{
    struct call *call = keep->call;
    struct kept_part *part = find_unsafe(keep);
    if (part == NULL) {
        return;
    }
    keep->until_ms = clock_boot_ms(call->worker->node->clock) + LIMIT_FILE_KEEP_MS;
    call->refused = begin_part(keep, part);
    if (call->refused == OK) {
        call_await(call, 0);
    }
}

static void serve_keep(struct call *call, void *request)
{
    struct file_part *part = request;
    struct node *node = call->worker->node;
    CHECK(part->bytes.len <= LIMIT_FILE_PART_BYTES);
    if (!call_is_met(call)) {
        return;
    }
    if (file_is_stored_here(node, part->file) && !disk_reserve_admits_upload(node)) {
        call->refused = ERR_DISK_FULL;
        return;
    }
    struct file_keep *keep = call_held(call, keep_free);
    if (keep == NULL) {
        keep = mem_zalloc(sizeof *keep);
        keep->call = call;
        keep->timer.fire = on_poll;
        call_hold(call, keep, keep_free);
    }
    struct kept_part kept = {.request = part, .file = part->file, .at = part->at, .bytes = part->bytes};
    buf_add(&keep->parts, &kept, sizeof kept);
    await_majority(keep);
}

static void serve_confirm(struct call *call, void *request)
{
    struct file_keep *keep = call_held(call, keep_free);
    (void)request;
    if (keep != NULL) {
        await_majority(keep);
    }
}

static const struct module_message messages[] = {{PEER_FILE_KEPT, on_kept}, {0}};
static const struct module_service services[] = {
    {SERVICE_KEEP, serve_keep}, {SERVICE_CONFIRM_KEPT, serve_confirm}, {0}};

struct module file_keep_module = {.worker_size = sizeof(struct tickets), .messages = messages, .services = services};
