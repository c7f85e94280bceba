/* Applies twin_rule.h to the peers that this process meets, and reports the result in /readyz, the advice and a metric.
 *
 * A single node has no members that could refuse its copy. So two processes of one node compare their hellos, and one
 * yields: it serves no requests until it is restarted. Nothing of that is stored. Any thread, unless noted. */
#ifndef BELFRY_TWINS_H
#define BELFRY_TWINS_H

#include "node/core/module.h"
#include "node/peers/peer_net.h"

/* This process, whose hello is `own`, has met another one with its node id. */
void twins_met(struct node *node, const struct link_hello *own, const struct link_hello *twin, bool dialed);
/* The process at that address runs on a copy of a member's directory, or takes this node for a copy. */
void twins_note(struct node *node, const char *address);
/* Judges why the dials of the first worker are refused. Call this every 100 ms, on that worker. */
void twins_check_dials(struct node_worker *worker);
/* Fills in what twins compare. */
void twins_tell(struct node *node, struct link_hello *own);

/* Whether this single node has yielded, and so serves no requests. */
bool twins_has_yielded(const struct node *node);
/* Whether it is still open which twin yields. */
bool twins_is_contested(struct node *node);
/* Whether this process counts as the copy. If so, appends the reason and what to do. */
bool twins_explain_refusal(struct node *node, struct buf *out);
/* Whether this process goes on, but knows of a copy. If so, appends the advice. */
bool twins_advise(struct node *node, struct buf *out);

extern struct module twins_module;

#endif
