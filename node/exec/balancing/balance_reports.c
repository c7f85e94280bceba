/* Sends and receives load reports. */
#include "node/exec/balancing/balance_reports.h"

#include <sys/param.h>

#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"

/* The body of PEER_LOAD and PEER_QUERY_LOAD: a struct balance_load. */
struct load_message {
    struct fieldset set;
    int64_t hashes, yours, processes, service_us;
    bool stopping;
};
static const struct field load_message_fields[] = {FIELD_INT(1, load_message, hashes, 0, INT32_MAX, 0),
                                                   FIELD_INT(2, load_message, yours, 0, INT32_MAX, 0),
                                                   FIELD_INT(3, load_message, processes, 0, INT32_MAX, 0),
                                                   FIELD_INT(4, load_message, service_us, 0, INT32_MAX, 0),
                                                   FIELD_BOOL(5, load_message, stopping, 0),
                                                   FIELDS_END};
FIELDS_FOR_PEERS(load, load_message_fields);

_Static_assert(LIMIT_LOAD_FRESH_MS > RENEWAL_TICKS * SLOW_TICK_MS, "an idle node's report lasts until its renewal");

static unsigned clamped(int64_t value, int64_t max)
{
    return value < 0 ? 0 : (unsigned)MIN(value, max);
}

void balance_reports_receive(struct node_worker *worker, struct balance *balance, const struct link_hello *from,
                             struct bytes body)
{
    struct load_message message = {0};
    if (field_unpack(load_message_fields, body, &message) != OK) {
        return;
    }
    struct balance_load load = {.hashes = clamped(message.hashes, LIMIT_COMPUTE_QUEUE),
                                .yours = clamped(message.yours, LIMIT_COMPUTE_QUEUE),
                                .processes = clamped(message.processes, UINT16_MAX),
                                .service_ms = (double)clamped(message.service_us, INT32_MAX) / 1000,
                                .stopping = message.stopping};
    balance_report(balance, replica_of(from->node), &load, clock_boot_ms(worker->node->clock));
}

void balance_reports_send(struct node_worker *worker, struct balance *balance, uint8_t type, unsigned own_jobs)
{
    struct node *node = worker->node;
    bool is_stopping = worker->server.draining || atomic_load(&node->stopping) || atomic_load(&node->draining) ||
                       atomic_load(&node->is_lagging);
    uint64_t up[LIMIT_PEERS];
    size_t len = peers_list_up(worker, up);
    bool has_news = balance_take_news(balance, own_jobs, is_stopping);
    for (size_t i = 0; i < len; i++) {
        if (!has_news && !renewals_repeat_report(worker)) {
            continue;
        }
        struct balance_load load = balance_load_for(balance, up[i], own_jobs, is_stopping);
        struct load_message message = {.hashes = load.hashes,
                                       .yours = load.yours,
                                       .processes = load.processes,
                                       .service_us = (int64_t)(load.service_ms * 1000),
                                       .stopping = load.stopping};
        struct buf body = {0};
        body_pack(&body, load_message_fields, &message);
        (void)peers_send_urgent(worker, up[i], type, buf_bytes(&body)); /* in one frame with the clocks */
        buf_free(&body);
    }
}
