/* A node that lacks disk space reports that once a second. The leader of each partition responds with the partition's
 * size, and with whether the group can do without the node's replica. The node cannot judge that itself: if its log is
 * stuck, it does not even know the members. On the first worker, unless noted. */
#ifndef BELFRY_SHORTAGE_REPORTS_H
#define BELFRY_SHORTAGE_REPORTS_H

#include "node/core/module.h"

enum { SHORTAGE_TEXT_BYTES = 320, SHORTAGE_REPORT_MS = 1000 };

/* The leaders' recent responses to this node. */
struct shortage_verdicts {
    int needed_by;  /* a partition that cannot spare this node, or whose leader is silent; -1: none */
    uint64_t bytes; /* of the rows that this node shall hold */
    bool has_turn;  /* no node with a lower id plans a restart */
};

/* An empty text withdraws the report. */
void shortage_reports_send(struct node_worker *worker, const char *text, bool plans_restart, bool is_blocked);
struct shortage_verdicts shortage_reports_verdicts(struct node *node);
/* Returns false unless that node, which may be this one, reports a shortage. Any thread. */
bool shortage_reports_find(const struct node *node, uint64_t replica, char out[SHORTAGE_TEXT_BYTES]);
/* Whether that node reports that one of its replicas cannot follow the leader. Any thread. */
bool shortage_reports_is_blocked(const struct node *node, uint64_t replica);
/* Appends the report of one member, with its address. Returns false if there is none. Any thread. */
bool shortage_reports_advise(struct node *node, struct buf *out);

#endif
