/* Keeps the token bucket as one time: when the chunks so far would have been sent at the allowed rate. */
#include "node/partition/move_rate.h"

/* Senders look again every 100 ms, so the bucket holds a little more than that. */
enum { BURST_NS = 200 * 1000000, MIB = 1 << 20 };

static atomic_int_fast64_t *paid_ns_of(const struct node *node)
{
    return module_state(node, &move_rate_module);
}

bool move_rate_allows(struct node *node)
{
    return atomic_load(paid_ns_of(node)) <= clock_boot_ns(node->clock);
}

void move_rate_charge(struct node *node, size_t bytes)
{
    int64_t rate_mib = node->config.move_rate_mib;
    if (rate_mib == 0) {
        return;
    }
    int64_t cost_ns = (int64_t)bytes * 1000000000 / MIB / rate_mib, earliest_ns = clock_boot_ns(node->clock) - BURST_NS;
    int_fast64_t paid_ns = atomic_load(paid_ns_of(node)), next_ns;
    do {
        next_ns = (paid_ns > earliest_ns ? paid_ns : earliest_ns) + cost_ns;
    } while (!atomic_compare_exchange_weak(paid_ns_of(node), &paid_ns, next_ns));
}

struct module move_rate_module = {.size = sizeof(atomic_int_fast64_t)};
