/* Exchanges PEER_RUNS, by which nodes confirm a new run of another node (runs.h). A node reports its own progress and
 * the claims that it believes: immediately when a claim changes, ten times a second while there is a claim or progress,
 * and otherwise with the renewals. Only the first worker takes part. */
#ifndef BELFRY_RUN_REPORTS_H
#define BELFRY_RUN_REPORTS_H

#include "cluster/link.h"
#include "node/core/node.h"

/* Confirms claims and sends news. Call this at each fast tick. */
void run_reports_tick(struct node_worker *worker);
/* Call this every 100 ms, after the members' addresses were noted. */
void run_reports_tend(struct node_worker *worker);
/* Handles PEER_RUNS. */
void run_reports_on_message(struct node_worker *worker, const struct link_hello *from, struct bytes body);

#endif
