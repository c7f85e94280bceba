/* Halted replicas report to all nodes ten times a second. Any thread may read the reports. */
#ifndef BELFRY_HALT_REPORTS_H
#define BELFRY_HALT_REPORTS_H

#include "node/partition/partition.h"

struct halt_report {
    struct fieldset set;
    int64_t partition;
    int64_t index;      /* the sender is halted before this entry; 0: it has resumed */
    int64_t donor;      /* the replica that it asks for a snapshot, or 0 */
    bool may_promise;   /* halt_may_promise */
    bool has_promised;  /* it will never apply the entry */
    bool requests_skip; /* its operator is asking for the skip */
    bool accepts_loss;  /* even without the members that are down */
};

/* Also to this node itself. On the home worker. */
void halt_reports_send(struct partition *partition, struct halt_report *report);
/* The replica's report, or an empty one if it has sent none lately. */
struct halt_report halt_reports_find(const struct partition *partition, uint64_t replica);
/* Whether any replica has reported since the start. */
bool halt_reports_any(const struct partition *partition);
/* A member that is up and has applied the entry, if possible a voter; or 0. It goes by the nodes' statuses. */
uint64_t halt_reports_find_ahead(const struct partition *partition, uint64_t index);
/* Such a member to ask for a snapshot, if possible not a drained one; or 0. One may refuse, so they take turns. */
uint64_t halt_reports_find_donor(const struct partition *partition, uint64_t index, uint64_t turn);

#endif
