/* Statuses, subscriptions and presence expire at their receivers, so a node repeats them. A frame costs much more than
 * a further message in it. So all of them are repeated in the same tick of the first worker, twice a second. */
#ifndef BELFRY_PEERS_RENEWALS_H
#define BELFRY_PEERS_RENEWALS_H

#include "node/core/tick_grid.h"

enum { RENEWAL_TICKS = 5 };

/* For a module's `tick`. */
static inline bool renewals_are_due(const struct node_worker *worker)
{
    return worker->slow_ticks % RENEWAL_TICKS == 0;
}

/* Whether peers get a report on clocks, load or runs in this tick even if it has no news. A new link has missed the
 * last one. */
static inline bool renewals_repeat_report(const struct node_worker *worker)
{
    return renewals_are_due(worker) || tick_links_are_unsettled(worker);
}

#endif
