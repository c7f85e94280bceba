/* Measures the size and the load of this node's replicas, and its room for more. statuses.h reports them. */
#ifndef BELFRY_REPLICA_METER_H
#define BELFRY_REPLICA_METER_H

#include "node/core/node.h"

struct replica_weight {
    uint64_t row_bytes, file_bytes;
    uint64_t staged_bytes; /* rows of an unfinished snapshot, or rows that are being erased */
    uint64_t load;         /* per minute, as of the last second: applied entries, and one for each 8 KiB they wrote */
};

/* What a node can take before it reaches --disk-reserve-mib or --state-quota-mib. */
struct node_room {
    uint64_t bytes;      /* of rows and files together */
    uint64_t row_bytes;  /* less if the quota is nearer */
    uint64_t file_bytes; /* less by the free pages of the state file, which only rows can use */
};

struct replica_meter;
struct replica_meter *replica_meter_new(unsigned partitions);
void replica_meter_free(struct replica_meter *meter);
/* Call this every 100 ms, always on the same worker. */
void replica_meter_tick(struct replica_meter *meter, struct node_worker *worker);
/* On that worker. */
struct replica_weight replica_meter_weight(const struct replica_meter *meter, const struct node *node,
                                           unsigned partition);
/* Measures it. Any thread. */
struct node_room replica_meter_room(const struct node *node);

#endif
