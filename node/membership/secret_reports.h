/* Nodes tell each other the ids of their cluster secrets, so that a rotation waits for those that lack the new one.
 * Any worker. */
#ifndef BELFRY_SECRET_REPORTS_H
#define BELFRY_SECRET_REPORTS_H

#include "actors/services/member_secrets.h"
#include "node/core/module.h"

/* What the reachable members have of this node's first secret, from least to most. */
enum secret_spread {
    SECRET_MISSING, /* one lacks it, or has not reported yet */
    SECRET_KNOWN,   /* none is known to lack it */
    SECRET_FIRST    /* all encrypt with it */
};
enum secret_spread secret_reports_spread(struct node_worker *worker);
void secret_reports_list(struct node *node, struct arena *arena, struct cluster_secrets *out);

extern struct module secret_reports_module;

#endif
