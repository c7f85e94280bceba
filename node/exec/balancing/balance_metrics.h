/* The metrics of a balancer (balance.h). */
#ifndef BELFRY_BALANCE_METRICS_H
#define BELFRY_BALANCE_METRICS_H

#include "node/core/node.h"
#include "node/exec/balancing/balance.h"

/* The names begin with `prefix`, and the help texts call the work `jobs`. own_jobs: those that wait or run here. */
void balance_metrics_write(struct node *node, struct balance *balance, const char *prefix, const char *jobs,
                           unsigned own_jobs, struct buf *out);

#endif
