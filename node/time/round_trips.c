/* Keeps the last samples of the round-trip time to each node. */
#include "node/time/round_trips.h"

#include <sys/param.h>

#include "node/peers/messages.h"
#include "node/peers/peer_reports.h"

enum { SAMPLES = 4, SILENT_MS = 5000, SAMPLE_MS_MAX = 60000 };

struct peer_samples {
    unsigned next;
    unsigned list_ms[SAMPLES];
};
static const struct peer_report samples_report = {
    .type = PEER_CLOCK, .size = sizeof(struct peer_samples), .fresh_ms = SILENT_MS};

void round_trips_add(struct node *node, uint64_t replica, int64_t sample_ms)
{
    struct peer_table *table = peer_report_lock(node, &samples_report);
    struct peer_samples *peer = peer_table_update(table, peer_key_of(replica), clock_boot_ms(node->clock));
    peer->list_ms[peer->next++ % SAMPLES] = (unsigned)MAX(0, MIN(sample_ms, SAMPLE_MS_MAX));
    peer_report_unlock(node, &samples_report);
}

unsigned round_trips_ms(const struct node *node, uint64_t replica)
{
    struct peer_samples peer;
    unsigned shortest_ms = peer_report_get(node, &samples_report, peer_key_of(replica), &peer) ? SAMPLE_MS_MAX : 0;
    for (size_t i = 0; i < SAMPLES; i++) {
        shortest_ms = MIN(shortest_ms, peer.list_ms[i]);
    }
    return shortest_ms;
}
