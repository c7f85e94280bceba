/* A new leader's queries for the background jobs that other nodes are finishing, and their replies. */
#include "node/exec/background/takeover.h"

#include <arpa/inet.h>
#include <stdlib.h>

#include "node/base/crc32c.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"

enum { SILENCE_MS = 2000, JOBS_BYTES_MAX = 16384 /* several times the requests that a node can have open */ };

struct takeover_peer {
    uint64_t replica;
    int64_t heard_ms;
    struct buf jobs; /* empty: it has not replied yet, so it may run any */
};

const struct field takeover_fields[] = {FIELD_INT(1, takeover_message, partition, 1, ID_PARTITION_MAX, FIELD_REQUIRED),
                                        FIELD_INT(2, takeover_message, term, 0, INT64_MAX, FIELD_REQUIRED),
                                        FIELD_BOOL(3, takeover_message, is_reply, 0),
                                        FIELD_BLOB(4, takeover_message, jobs, 0), FIELDS_END};

/* ---- messages ---- */

static uint32_t job_digest(uint8_t table, struct bytes key)
{
    return htonl(crc32c(table, key.ptr, key.len));
}

void takeover_list_job(struct buf *jobs, uint8_t table, struct bytes key)
{
    uint32_t digest = job_digest(table, key);
    if (jobs->len < JOBS_BYTES_MAX) {
        buf_add(jobs, &digest, sizeof digest);
    }
}

static void send_message(struct partition *partition, uint64_t to, struct takeover_message message)
{
    struct buf body = {0};
    message.set.has = field_bit(ARRAY_LEN(takeover_fields) - 1) - 1;
    message.partition = partition->number;
    field_pack(&body, takeover_fields, &message);
    (void)peers_send(partition->home, to, PEER_TAKEOVER, buf_bytes(&body)); /* the next tick repeats the query */
    buf_free(&body);
}

void takeover_reply(struct partition *partition, uint64_t to, const struct takeover_message *query, struct bytes jobs)
{
    send_message(partition, to, (struct takeover_message){.term = query->term, .is_reply = true, .jobs = jobs});
}

struct routed_takeover {
    struct worker_message base;
    takeover_handler *handle;
    uint64_t from;
    struct takeover_message message;
    struct buf jobs;
};

static void deliver(struct worker *worker, struct worker_message *base)
{
    struct routed_takeover *routed = container_of(base, struct routed_takeover, base);
    struct node *node = node_worker_of(worker)->node;
    if (!atomic_load(&node->stopping)) {
        routed->message.jobs = buf_bytes(&routed->jobs);
        routed->handle(&node->partitions[routed->message.partition], routed->from, &routed->message);
    }
    buf_free(&routed->jobs);
    free(routed);
}

void takeover_route(struct node *node, uint64_t from, struct bytes body, takeover_handler *handle)
{
    struct takeover_message message = {0};
    if (field_unpack(takeover_fields, body, &message) != OK || (uint64_t)message.partition >= node->partitions_len ||
        message.jobs.len > JOBS_BYTES_MAX || node->partitions[message.partition].home == NULL) {
        return;
    }
    struct routed_takeover *routed = mem_zalloc(sizeof *routed);
    *routed = (struct routed_takeover){.base.run = deliver, .handle = handle, .from = from, .message = message};
    buf_add_bytes(&routed->jobs, message.jobs);
    worker_post(&node->partitions[message.partition].home->worker, &routed->base);
}

/* ---- the leader ---- */

void takeover_close(struct takeover *takeover)
{
    for (size_t i = 0; i < takeover->peers_len; i++) {
        buf_free(&takeover->peers[i].jobs);
    }
    free(takeover->peers);
    *takeover = (struct takeover){0};
}

static void begin(struct takeover *takeover, struct partition *partition, int64_t now_ms)
{
    uint64_t up[LIMIT_PEERS];
    size_t up_len = peers_list_up(partition->home, up);
    takeover_close(takeover);
    takeover->term = atomic_load(&partition->term);
    takeover->barrier = atomic_load(&partition->last);
    takeover->deadline_ms = now_ms + TAKEOVER_MS_MAX;
    takeover->peers = mem_zalloc((up_len + 1) * sizeof *takeover->peers);
    for (size_t i = 0; i < up_len; i++) {
        if (up[i] != partition->node->replica) {
            takeover->peers[takeover->peers_len++] = (struct takeover_peer){.replica = up[i], .heard_ms = now_ms};
        }
    }
}

static void forget(struct takeover *takeover, const struct partition *partition, struct takeover_peer *peer)
{
    takeover->barrier = atomic_load(&partition->last);
    buf_free(&peer->jobs);
    *peer = takeover->peers[--takeover->peers_len];
}

bool takeover_is_current(const struct takeover *takeover, const struct partition *partition)
{
    return takeover->term == atomic_load(&partition->term);
}

void takeover_tick(struct takeover *takeover, struct partition *partition)
{
    int64_t now_ms = clock_boot_ms(partition->node->clock);
    if (!takeover_is_current(takeover, partition)) {
        begin(takeover, partition, now_ms);
    }
    for (size_t i = takeover->peers_len; i-- > 0;) {
        struct takeover_peer *peer = &takeover->peers[i];
        if (now_ms >= takeover->deadline_ms || now_ms - peer->heard_ms >= SILENCE_MS ||
            !peers_reach(partition->home, peer->replica)) {
            forget(takeover, partition, peer);
        } else {
            send_message(partition, peer->replica, (struct takeover_message){.term = (int64_t)takeover->term});
        }
    }
}

void takeover_on_reply(struct takeover *takeover, const struct partition *partition, uint64_t from,
                       const struct takeover_message *reply)
{
    size_t i = 0;
    while (i < takeover->peers_len && takeover->peers[i].replica != from) {
        i++;
    }
    if (i == takeover->peers_len || (uint64_t)reply->term != takeover->term) {
        return;
    }
    struct takeover_peer *peer = &takeover->peers[i];
    peer->heard_ms = clock_boot_ms(partition->node->clock);
    if (reply->jobs.len == 0) {
        forget(takeover, partition, peer);
    } else if (!bytes_eq(reply->jobs, buf_bytes(&peer->jobs))) { /* the log has the results of those that have ended */
        takeover->barrier = atomic_load(&partition->last);
        peer->jobs.len = 0;
        buf_add_bytes(&peer->jobs, reply->jobs);
    }
}

bool takeover_allows(const struct takeover *takeover, const struct partition *partition, uint8_t table,
                     struct bytes key)
{
    for (size_t i = 0; i < takeover->peers_len; i++) {
        const struct buf *jobs = &takeover->peers[i].jobs;
        uint32_t digest = job_digest(table, key);
        if (jobs->len == 0 || memmem(jobs->ptr, jobs->len, &digest, sizeof digest) != NULL) {
            return false;
        }
    }
    return takeover_is_current(takeover, partition) && atomic_load(&partition->applied) >= takeover->barrier;
}
