/* Shares the progress of snapshots among the nodes. */
#include "node/admin/transfers.h"

#include <endian.h>

#include "node/peers/peer_reports.h"

enum { PEER_TRANSFER = MODULE_MESSAGE_FIRST + 20 };
enum {
    TELL_EVERY_TICKS = 5,
    FRESH_MS = 1500,    /* a transfer that nobody reports any more has ended */
    TRANSFERS_MAX = 128 /* beyond that, the oldest report is replaced */
};

struct transfer_message {
    struct fieldset set;
    int64_t partition;
    struct bytes to; /* a replica, big-endian: it may not fit a signed integer */
    int64_t rows, rows_total, bytes;
};
static const struct field transfer_fields[] = {FIELD_INT(1, transfer_message, partition, 0, ID_PARTITION_MAX, 0),
                                               FIELD_BLOB(2, transfer_message, to, sizeof(uint64_t)),
                                               FIELD_INT(3, transfer_message, rows, 0, INT64_MAX, 0),
                                               FIELD_INT(4, transfer_message, rows_total, 0, INT64_MAX, 0),
                                               FIELD_INT(5, transfer_message, bytes, 0, INT64_MAX, 0),
                                               FIELDS_END};

/* Its key is the partition, and the replica that receives the snapshot. */
static const struct peer_report transfer_report = {.type = PEER_TRANSFER,
                                                   .fields = transfer_fields,
                                                   .size = sizeof(struct install_progress),
                                                   .capacity = TRANSFERS_MAX,
                                                   .fresh_ms = FRESH_MS};

static void note(struct node *node, unsigned partition, struct install_progress progress)
{
    const struct peer_key key = {.replica = progress.to, .partition = partition};
    peer_report_put(node, &transfer_report, key, &progress);
}

bool transfers_find(struct node *node, unsigned partition, uint64_t to, struct install_progress *out)
{
    return peer_report_get(node, &transfer_report, (struct peer_key){.replica = to, .partition = partition}, out);
}

static void tell(struct node_worker *worker, unsigned partition, struct install_progress progress)
{
    uint64_t to = htobe64(progress.to);
    struct transfer_message message = {.partition = partition,
                                       .to = bytes_of(&to, sizeof to),
                                       .rows = (int64_t)progress.rows,
                                       .rows_total = (int64_t)progress.rows_total,
                                       .bytes = (int64_t)progress.bytes};
    peer_report_broadcast(worker, &transfer_report, &message);
}

static void on_transfer(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct transfer_message message = {0};
    uint64_t to;
    if (peer_report_unpack(worker->node, &transfer_report, from, body, &message) && message.to.len == sizeof to) {
        memcpy(&to, message.to.ptr, sizeof to);
        note(worker->node, (unsigned)message.partition,
             (struct install_progress){.to = be64toh(to),
                                       .rows = (uint64_t)message.rows,
                                       .rows_total = (uint64_t)message.rows_total,
                                       .bytes = (uint64_t)message.bytes});
    }
}

static void worker_tick(struct node_worker *worker)
{
    unsigned *ticks = module_worker_state(worker, &transfers_module);
    if (++*ticks % TELL_EVERY_TICKS != 0) {
        return;
    }
    list_each(link, &worker->partitions)
    {
        const struct partition *partition = container_of(link, struct partition, link);
        struct install_progress sent[RAFT_GROUP_MEMBERS_MAX];
        for (unsigned len = install_list_progress(partition, sent), i = 0; i < len; i++) {
            note(worker->node, partition->number, sent[i]);
            tell(worker, partition->number, sent[i]);
        }
    }
}

static const struct module_message messages[] = {{PEER_TRANSFER, on_transfer, transfer_fields}, {0}};

struct module transfers_module = {
    .worker_size = sizeof(unsigned), .worker_tick = worker_tick, .needs_storage = true, .messages = messages};
