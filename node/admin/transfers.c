/* Shares the progress of snapshots among the nodes. */
#include "node/admin/transfers.h"

#include <endian.h>
#include <stdlib.h>

#include "node/peers/bodies.h"
#include "node/peers/peers.h"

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

struct transfer_report {
    unsigned partition;
    struct install_progress progress; /* `to` 0: the place is free */
    int64_t heard_ms;
};

struct transfers {
    pthread_mutex_t mutex;
    struct transfer_report reports[TRANSFERS_MAX];
};

/* The report of that transfer, or else the oldest one. */
static struct transfer_report *place_of(struct transfers *transfers, unsigned partition, uint64_t to)
{
    struct transfer_report *oldest = &transfers->reports[0];
    for (unsigned i = 0; i < TRANSFERS_MAX; i++) {
        struct transfer_report *report = &transfers->reports[i];
        if (report->partition == partition && report->progress.to == to) {
            return report;
        }
        if (report->heard_ms < oldest->heard_ms) {
            oldest = report;
        }
    }
    return oldest;
}

static void note(struct node *node, unsigned partition, struct install_progress progress)
{
    struct transfers *transfers = module_state(node, &transfers_module);
    CHECK(pthread_mutex_lock(&transfers->mutex) == 0);
    *place_of(transfers, partition, progress.to) =
        (struct transfer_report){.partition = partition, .progress = progress, .heard_ms = clock_boot_ms(node->clock)};
    CHECK(pthread_mutex_unlock(&transfers->mutex) == 0);
}

bool transfers_find(struct node *node, unsigned partition, uint64_t to, struct install_progress *out)
{
    struct transfers *transfers = module_state(node, &transfers_module);
    CHECK(pthread_mutex_lock(&transfers->mutex) == 0);
    struct transfer_report report = *place_of(transfers, partition, to);
    CHECK(pthread_mutex_unlock(&transfers->mutex) == 0);
    *out = report.progress;
    return report.partition == partition && report.progress.to == to &&
           clock_boot_ms(node->clock) - report.heard_ms < FRESH_MS;
}

static void tell(struct node_worker *worker, unsigned partition, struct install_progress progress)
{
    uint64_t to = htobe64(progress.to);
    struct buf body = {0};
    struct transfer_message message = {.partition = partition,
                                       .to = bytes_of(&to, sizeof to),
                                       .rows = (int64_t)progress.rows,
                                       .rows_total = (int64_t)progress.rows_total,
                                       .bytes = (int64_t)progress.bytes};
    body_pack(&body, transfer_fields, &message);
    peers_broadcast(worker, PEER_TRANSFER, buf_bytes(&body));
    buf_free(&body);
}

static void on_transfer(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct transfer_message message = {0};
    uint64_t to;
    (void)from;
    if (body_unpack(transfer_fields, body, &message) == OK && message.to.len == sizeof to) {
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

static void *create(struct node *node)
{
    struct transfers *transfers = mem_zalloc(sizeof *transfers);
    (void)node;
    CHECK(pthread_mutex_init(&transfers->mutex, NULL) == 0);
    return transfers;
}

static void destroy(void *state)
{
    struct transfers *transfers = state;
    (void)pthread_mutex_destroy(&transfers->mutex);
    free(transfers);
}

static const struct module_message messages[] = {{PEER_TRANSFER, on_transfer, transfer_fields}, {0}};

struct module transfers_module = {.create = create,
                                  .destroy = destroy,
                                  .worker_size = sizeof(unsigned),
                                  .worker_tick = worker_tick,
                                  .needs_storage = true,
                                  .messages = messages};
