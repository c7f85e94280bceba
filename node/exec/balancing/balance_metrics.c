/* Writes what a balancer knows of each node as metrics. */
#include "node/exec/balancing/balance_metrics.h"

#include <stdio.h>

#include "node/core/metrics.h"
#include "node/peers/peers.h"

static double view_sent(const struct balance_view *view)
{
    return (double)view->sent;
}

static double view_failed(const struct balance_view *view)
{
    return (double)view->failed;
}

static double view_served(const struct balance_view *view)
{
    return (double)view->served;
}

static double view_outstanding(const struct balance_view *view)
{
    return view->outstanding;
}

static double view_response(const struct balance_view *view)
{
    return view->response_ms / 1000;
}

static double view_breaker(const struct balance_view *view)
{
    return view->breaker == BREAKER_OPEN ? 1 : view->breaker == BREAKER_HALF_OPEN ? 0.5 : 0;
}

static double view_queue(const struct balance_view *view)
{
    return view->load.hashes;
}

/* Writes one line for each node, this one too. A help text that begins with a space follows the name of the jobs. */
void balance_metrics_write(struct node *node, struct balance *balance, const char *prefix, const char *jobs,
                           unsigned own_jobs, struct buf *out)
{
    static const struct {
        const char *name, *type, *help;
        double (*value)(const struct balance_view *view);
    } families[] = {
        {"sent_total", "counter", " sent to the node.", view_sent},
        {"failed_total", "counter", " that the node rejected, lost or let time out.", view_failed},
        {"served_total", "counter", " computed here for the node.", view_served},
        {"outstanding", "gauge", " in flight at the node.", view_outstanding},
        {"response_seconds", "gauge", "Moving average of the node's response time; 0: no response yet.", view_response},
        {"breaker", "gauge", "The node's circuit breaker: 0 closed, 0.5 half-open, 1 open.", view_breaker},
        {"reported_queue", "gauge", " queued or running at the node, as it reports.", view_queue}};
    struct balance_view views[LIMIT_PEERS + 1];
    size_t len = balance_views(balance, clock_boot_ms(node->clock), views, ARRAY_LEN(views));
    views[0].load.hashes = own_jobs;
    for (size_t f = 0; f < ARRAY_LEN(families); f++) {
        char family[64], help[128];
        (void)snprintf(family, sizeof family, "%s_%s", prefix, families[f].name);
        (void)snprintf(help, sizeof help, "%s%s", families[f].help[0] == ' ' ? jobs : "", families[f].help);
        metrics_head(out, family, families[f].type, help);
        for (size_t i = 0; i < len; i++) {
            char name[ID_TEXT_BYTES + 1] = "";
            if (peers_name(node->peers, views[i].replica, name)) {
                buf_printf(out, "%s{node=\"%s\"} %.9g\n", family, name, families[f].value(&views[i]));
            }
        }
    }
}
