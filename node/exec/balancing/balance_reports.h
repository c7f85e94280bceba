/* The load reports that the nodes' balancers (balance.h) exchange. Each kind of work has its own message type. */
#ifndef BELFRY_BALANCE_REPORTS_H
#define BELFRY_BALANCE_REPORTS_H

#include "node/core/module.h"
#include "node/exec/balancing/balance.h"

/* Sends this node's report to each peer, if it is due. own_jobs: those that wait or run here. */
void balance_reports_send(struct node_worker *worker, struct balance *balance, uint8_t type, unsigned own_jobs);
void balance_reports_receive(struct node_worker *worker, struct balance *balance, const struct link_hello *from,
                             struct bytes body);

#endif
