/* Reads parts of files from the disk or from other nodes, and serves those nodes. */
#include "node/modules/files/files.h"

#include <stdlib.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "node/core/disk_reserve.h"
#include "node/membership/statuses.h"
#include "node/modules/files/file_holders.h"
#include "node/modules/files/file_jobs.h"
#include "node/modules/files/file_losses.h"
#include "node/modules/files/file_message.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"
#include "node/peers/tickets.h"

enum { SILENT_NODES = 4, SILENT_MS = 30000 };

struct files_worker {
    struct tickets tickets;
    /* Nodes that lately did not answer in time. They are asked last, or each read would hold its slot for that long. */
    struct {
        uint64_t replica;
        int64_t until_ms;
    } silent[SILENT_NODES];
};

static struct files_worker *state_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &files_module);
}

static struct tickets *tickets_of(const struct node_worker *worker)
{
    return &state_of(worker)->tickets;
}

static bool is_silent(const struct node_worker *worker, uint64_t replica)
{
    const struct files_worker *state = state_of(worker);
    for (size_t i = 0; i < SILENT_NODES; i++) {
        if (state->silent[i].replica == replica && worker->worker.now_ms < state->silent[i].until_ms) {
            return true;
        }
    }
    return false;
}

static void note_silence(const struct node_worker *worker, uint64_t replica)
{
    struct files_worker *state = state_of(worker);
    if (!is_silent(worker, replica)) {
        memmove(&state->silent[1], &state->silent[0], sizeof state->silent - sizeof state->silent[0]);
        state->silent[0].replica = replica;
        state->silent[0].until_ms = worker->worker.now_ms + SILENT_MS;
    }
}

uint64_t files_checksum(struct bytes bytes)
{
    return XXH3_64bits(bytes.ptr, bytes.len);
}

/* ---- a part is read ---- */

struct file_read {
    struct node_worker *worker;
    struct id file;
    uint64_t at;
    struct stored_part part;
    bool is_slice; /* then `checksum` replaces the part's digest */
    uint64_t checksum;
    struct file_slot slot; /* `job` has it while there is one */
    void (*done)(void *data, enum err err, struct bytes bytes);
    void *data;
    struct file_job *job; /* NULL: another node is asked */
    uint64_t ticket, asked;
    uint64_t tried[LIMIT_PEERS];
    bool lacks[LIMIT_PEERS]; /* that node of `tried` has answered that it has no good copy */
    unsigned tried_len;
    bool must_store; /* files_fetch */
    bool is_local;   /* files_read_local */
    bool unsure;     /* this node's disk failed, so it may have the part */
    bool said_lost;  /* by another node */
    struct timer timer;
};

static void read_free(struct file_read *read)
{
    if (read->job != NULL) {
        read->job->then = NULL;
    }
    timers_clear(&read->worker->worker.timers, &read->timer);
    tickets_give_back(tickets_of(read->worker), read->ticket);
    file_slot_release(&read->slot);
    free(read);
}

void files_read_abandon(struct file_read *read)
{
    read_free(read);
}

static void read_end(struct file_read *read, enum err err, struct bytes bytes)
{
    void (*done)(void *, enum err, struct bytes) = read->done;
    void *data = read->data;
    read_free(read);
    done(data, err, bytes);
}

static bool was_tried(const struct file_read *read, uint64_t replica)
{
    for (unsigned i = 0; i < read->tried_len; i++) {
        if (read->tried[i] == replica) {
            return true;
        }
    }
    return false;
}

static bool has_said_no(const struct file_read *read, uint64_t replica)
{
    for (unsigned i = 0; i < read->tried_len; i++) {
        if (read->tried[i] == replica) {
            return read->lacks[i];
        }
    }
    return replica == read->worker->node->replica;
}

/* Silence proves nothing: every holder must have said that it lacks the part, now or to an earlier inquiry. A node that
 * has the rows and is not among the holders has an outdated list. */
static bool is_lost(const struct file_read *read)
{
    struct node *node = read->worker->node;
    struct holders holders;
    file_holders_list(node, read->file, &holders);
    bool all = holders.len > 0 && partition_is_in_contact(node) &&
               file_holders_include(&holders, node->replica) == file_is_stored_here(node, read->file);
    for (unsigned i = 0; i < holders.len && all; i++) {
        all = has_said_no(read, holders.replicas[i]);
    }
    return !read->unsure && (all || read->said_lost || file_losses_has(files_losses(node), read->file));
}

static void read_fail(struct file_read *read)
{
    if (!read->must_store && file_is_stored_here(read->worker->node, read->file)) {
        file_losses_report(files_losses(read->worker->node), read->file);
    }
    read_end(read, is_lost(read) ? ERR_FILE_LOST : ERR_FILE_UNAVAILABLE, BYTES_NONE);
}

/* Returns the next node to ask, or 0. Voters come first, then learners, then all others: a former holder keeps its
 * copies for a while. Files begin at different nodes, which spreads the load. */
static uint64_t next_source(const struct file_read *read)
{
    uint64_t up[LIMIT_PEERS], best = 0;
    size_t len = peers_list_up(read->worker, up);
    struct holders holders;
    int best_rank = -1;
    file_holders_list(read->worker->node, read->file, &holders);
    for (size_t i = 0; i < len && read->tried_len < LIMIT_PEERS; i++) {
        uint64_t peer = up[(i + read->file.b[sizeof read->file.b - 1]) % len];
        int rank = is_silent(read->worker, peer) || statuses_is_excluded(read->worker->node, peer)
                       ? 0
                       : 1 + file_holders_include(&holders, peer) + file_holders_has_voter(&holders, peer);
        if (peer != 0 && rank > best_rank && !was_tried(read, peer)) {
            best = peer;
            best_rank = rank;
        }
    }
    return best;
}

static void read_ask(struct file_read *read)
{
    struct buf body = {0};
    part_message_pack(&body, (struct part_message){.ticket = (int64_t)read->ticket,
                                                   .file = read->file,
                                                   .at = (int64_t)read->at,
                                                   .len = read->part.len});
    read->asked = 0;
    while (read->asked == 0) {
        uint64_t peer = next_source(read);
        if (peer == 0) {
            break;
        }
        read->tried[read->tried_len++] = peer;
        read->asked = peers_send(read->worker, peer, PEER_FILE_ASK, buf_bytes(&body)) ? peer : 0;
    }
    buf_free(&body);
    if (read->asked == 0) {
        read_fail(read);
    } else {
        worker_timer(&read->worker->worker, &read->timer, LIMIT_FILE_ASK_MS);
    }
}

static void read_late(struct timer *timer)
{
    struct file_read *read = container_of(timer, struct file_read, timer);
    note_silence(read->worker, read->asked);
    read_ask(read);
}

static void on_fetch_slot(struct file_slot *slot, enum err err)
{
    struct file_read *read = container_of(slot, struct file_read, slot);
    if (err == OK) {
        read_ask(read);
    } else {
        read_end(read, err, BYTES_NONE);
    }
}

static bool is_the_slice(const struct file_read *read, struct bytes bytes)
{
    return bytes.len == read->part.len && files_checksum(bytes) == read->checksum;
}

/* A part that came from another node is good, even if there is no room for it here. */
static void read_done(struct file_job *job)
{
    struct file_read *read = job->data;
    read->job = NULL;
    bool good = read->is_slice ? is_the_slice(read, buf_bytes(&job->bytes))
                               : job->bytes.len == read->part.len &&
                                     memcmp(&job->digest, &read->part.digest, sizeof job->digest) == 0;
    if (good && (job->err == OK || job->work == FILE_WRITE) && job->err != ERR_CORRUPT) {
        read_end(read, read->must_store ? job->err : OK, buf_bytes(&job->bytes));
        return;
    }
    if (read->is_local) {
        read_end(read, ERR_NOT_FOUND, BYTES_NONE);
        return;
    }
    if (read->tried_len > 0) { /* the other node's copy is corrupt */
        read->lacks[read->tried_len - 1] = true;
    } else {
        read->unsure = job->err != OK && job->err != ERR_NOT_FOUND;
    }
    read->asked = 0;
    if (file_slot_take(&read->slot, read->worker, FILE_SLOT_FETCH, read->part.len, on_fetch_slot)) {
        read_ask(read);
    }
}

static void read_disk(struct file_read *read)
{
    read->job = file_jobs_start(&(struct file_job){.worker = read->worker,
                                                   .work = read->is_slice ? FILE_COPY : FILE_READ,
                                                   .file = read->file,
                                                   .at = read->at,
                                                   .len = read->part.len,
                                                   .slot = file_slot_move(&read->slot),
                                                   .then = read_done,
                                                   .data = read});
}

static void on_read_slot(struct file_slot *slot, enum err err)
{
    struct file_read *read = container_of(slot, struct file_read, slot);
    if (err == OK) {
        read_disk(read);
    } else {
        read_end(read, err, BYTES_NONE);
    }
}

static struct file_read *read_start(const struct file_read *what)
{
    struct file_read *read = mem_copy(what, sizeof *what);
    read->timer.fire = read_late;
    read->ticket = tickets_take(tickets_of(read->worker), read->worker->worker.index, read);
    if (read->ticket == 0) {
        read_free(read);
        return NULL;
    }
    if (file_slot_take(&read->slot, read->worker, FILE_SLOT_READ, read->part.len, on_read_slot)) {
        read_disk(read);
    }
    return read;
}

struct file_read *files_read(struct node_worker *worker, const struct stored_file *file, size_t part,
                             void (*done)(void *data, enum err err, struct bytes bytes), void *data)
{
    struct file_read read = {.worker = worker, .file = file->id, .done = done, .data = data};
    CHECK((part + 1) * sizeof read.part <= file->parts.len);
    for (size_t i = 0; i <= part; i++) {
        read.at += read.part.len;
        memcpy(&read.part, file->parts.ptr + i * sizeof read.part, sizeof read.part);
    }
    return read_start(&read);
}

struct file_read *files_read_slice(struct node_worker *worker, const struct file_slice *slice,
                                   void (*done)(void *data, enum err err, struct bytes bytes), void *data)
{
    return read_start(&(struct file_read){.worker = worker,
                                          .file = slice->file,
                                          .at = slice->at,
                                          .part.len = slice->len,
                                          .is_slice = true,
                                          .checksum = slice->checksum,
                                          .done = done,
                                          .data = data});
}

struct file_read *files_fetch(struct node_worker *worker, const struct stored_file *file, size_t part,
                              void (*done)(void *data, enum err err, struct bytes bytes), void *data)
{
    struct file_read *read = files_read(worker, file, part, done, data);
    if (read != NULL) {
        read->must_store = true;
    }
    return read;
}

struct file_read *files_read_local(struct node_worker *worker, const struct stored_file *file, size_t part,
                                   void (*done)(void *data, enum err err, struct bytes bytes), void *data)
{
    struct file_read *read = files_read(worker, file, part, done, data);
    if (read != NULL) {
        read->is_local = true;
    }
    return read;
}

/* A holder writes the part here too, so that nobody need be asked the next time. */
static void take_part(struct node_worker *worker, uint64_t by, struct bytes body)
{
    struct part_message message;
    struct file_read *read =
        part_message_unpack(body, &message) ? tickets_find(tickets_of(worker), (uint64_t)message.ticket) : NULL;
    if (read == NULL || read->job != NULL || by != read->asked) {
        return;
    }
    timers_clear(&worker->worker.timers, &read->timer);
    if (read->is_slice && is_the_slice(read, message.bytes)) {
        read_end(read, OK, message.bytes);
        return;
    }
    bool stores = read->must_store || file_is_stored_here(worker->node, read->file);
    struct file_job job = {.worker = worker,
                           .work = stores ? FILE_WRITE : FILE_HASH,
                           .file = read->file,
                           .at = read->at,
                           .is_known = true,
                           .digest = read->part.digest,
                           .then = read_done,
                           .data = read};
    if (!read->is_slice && !message.failed && message.bytes.len == read->part.len) {
        buf_add_bytes(&job.bytes, message.bytes);
        job.slot = file_slot_move(&read->slot);
        read->job = file_jobs_start(&job);
        return;
    }
    read->lacks[read->tried_len - 1] = message.failed && !message.unsure;
    read->said_lost = read->said_lost || message.lost;
    read_ask(read);
}

static void files_on_part(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct part_message message;
    if (part_message_unpack(body, &message)) {
        tickets_route(worker, (uint64_t)message.ticket, replica_of(from->node), body, take_part);
    }
}

/* ---- for another node ---- */

static void answer(struct file_job *job)
{
    bool reads = job->work == FILE_COPY;
    struct buf body = {0};
    part_message_pack(
        &body, (struct part_message){.ticket = (int64_t)job->ticket,
                                     .failed = job->err != OK,
                                     .unsure = job->err != OK && job->err != ERR_NOT_FOUND,
                                     .voters = reads ? 0 : file_holders_digest(job->worker->node, job->file),
                                     .full = job->err == ERR_DISK_FULL,
                                     .lost = reads && file_losses_has(files_losses(job->worker->node), job->file),
                                     .bytes = reads && job->err == OK ? buf_bytes(&job->bytes) : BYTES_NONE});
    (void)peers_send(job->worker, job->origin, reads ? PEER_FILE_PART : PEER_FILE_KEPT, buf_bytes(&body));
    buf_free(&body); /* if it was not sent, the other node asks again */
}

/* A node that is no holder refuses a part, which a sender with an outdated list of members may bring. */
static enum err admit(struct node *node, const struct part_message *message)
{
    TRY(file_is_stored_here(node, message->file) ? OK : ERR_NOT_FOUND);
    return message->relayed && !disk_reserve_admits_upload(node) ? ERR_DISK_FULL : OK;
}

/* If there is too much to do, a write is refused, so that it is sent again. A read gets no response, and goes to the
 * next node. */
static void serve(struct node_worker *worker, const struct link_hello *from, struct bytes body, enum file_work work)
{
    struct part_message message;
    if (!part_message_unpack(body, &message)) {
        return;
    }
    struct file_job job = {.worker = worker,
                           .work = work,
                           .file = message.file,
                           .at = (uint64_t)message.at,
                           .len = (size_t)message.len,
                           .ticket = (uint64_t)message.ticket,
                           .origin = replica_of(from->node),
                           .then = answer};
    job.err = work == FILE_WRITE ? admit(worker->node, &message) : OK;
    if (job.err != OK) {
        answer(&job);
        return;
    }
    buf_add_bytes(&job.bytes, message.bytes);
    if (file_jobs_start(&job) == NULL && work == FILE_WRITE) {
        job.bytes = (struct buf){0};
        job.err = ERR_OVERLOADED;
        answer(&job);
    }
}

static void files_on_keep(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    serve(worker, from, body, FILE_WRITE);
}

static void files_on_ask(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    serve(worker, from, body, FILE_COPY);
}

/* ---- the module ---- */

struct file_losses *files_losses(const struct node *node)
{
    return module_state(node, &files_module);
}

static void *create(struct node *node)
{
    (void)node;
    return file_losses_new();
}

static void destroy(void *state)
{
    file_losses_free(state);
}

static const struct module_message messages[] = {
    {PEER_FILE_KEEP, files_on_keep}, {PEER_FILE_ASK, files_on_ask}, {PEER_FILE_PART, files_on_part}, {0}};

struct module files_module = {
    .create = create, .destroy = destroy, .worker_size = sizeof(struct files_worker), .messages = messages};
