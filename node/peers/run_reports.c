/* Encodes and decodes PEER_RUNS, and tells runs.c which links are up and which nodes are witnesses. */
#include "node/peers/run_reports.h"

#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/renewals.h"
#include "node/peers/runs.h"

/* Unsigned numbers are sent as the int64_t with the same bits. */
#define BITS(tag, s, member) FIELD_INT(tag, s, member, INT64_MIN, INT64_MAX, FIELD_REQUIRED)

struct runs_item {
    struct fieldset set;
    int64_t replica, run, start;
    bool confirmed;
    struct bytes hello; /* of that run; empty unless the report is firsthand */
};
static const struct field runs_item_fields[] = {BITS(1, runs_item, replica),
                                                BITS(2, runs_item, run),
                                                BITS(3, runs_item, start),
                                                FIELD_BOOL(4, runs_item, confirmed, FIELD_REQUIRED),
                                                FIELD_BLOB(5, runs_item, hello, FIELD_REQUIRED),
                                                FIELDS_END};

struct runs_body {
    struct fieldset set;
    int64_t start, progress;
    struct bytes reports; /* of struct runs_item */
};
static const struct field runs_body_fields[] = {
    BITS(1, runs_body, start), BITS(2, runs_body, progress),
    FIELD_OBJECTS(3, runs_body, reports, runs_item_fields, struct runs_item, 0, 0, FIELD_REQUIRED), FIELDS_END};
FIELDS_FOR_PEERS(runs, runs_body_fields);

static void note_links(struct node_worker *worker)
{
    struct run_link links[LIMIT_PEERS];
    size_t len = 0;
    peer_net_each(link, worker->peers)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        if (len < LIMIT_PEERS && peer_dial_is_up(dial) && peer_dial_peer(dial)->run_number != 0) {
            const struct link_hello *peer = peer_dial_peer(dial);
            links[len++] = (struct run_link){replica_of(peer->node), peer->run};
        }
    }
    runs_link(worker->node->runs, links, len);
}

/* A node is a witness unless it is known to be out of reach, or to send no reports. Of two nodes that start at once,
 * the later one reaches the earlier one at its first attempt, so at least one of them waits for the other. */
static bool is_witness(struct node_worker *worker, const struct peer_entry *entry)
{
    const struct peer_dial *dial = peer_net_find(worker->peers, entry->replica);
    if (dial != NULL && peer_dial_is_up(dial)) {
        return peer_dial_peer(dial)->run_number != 0;
    }
    bool is_untried = dial == NULL ? entry->address[0] != 0 : peer_dial_reason(dial)[0] == 0;
    return is_untried || (!id_is_none(entry->node) && peers_reach(worker, entry->replica));
}

static void confirm(struct node_worker *worker)
{
    struct peer_entry entries[LIMIT_PEERS];
    uint64_t witnesses[LIMIT_PEERS];
    size_t len = 0;
    unsigned entries_len = peers_list(worker->node->peers, NULL, entries);
    for (unsigned i = 0; i < entries_len; i++) {
        if (is_witness(worker, &entries[i])) {
            witnesses[len++] = entries[i].replica;
        }
    }
    runs_confirm(worker->node->runs, witnesses, len, clock_boot_ms(worker->node->clock));
}

static void add_report(void *ctx, const struct run_report *report)
{
    struct buf hello = {0};
    if (report->is_firsthand) {
        link_hello_pack(&hello, &report->hello);
    }
    struct runs_item item = {.set = body_all(runs_item_fields),
                             .replica = (int64_t)report->replica,
                             .run = (int64_t)report->run,
                             .start = (int64_t)report->start,
                             .confirmed = report->is_confirmed,
                             .hello = buf_bytes(&hello)};
    field_objects_add(ctx, runs_item_fields, &item);
    buf_free(&hello);
}

static void send_reports(struct node_worker *worker, struct bytes reports, bool has_news)
{
    struct run_progress progress = runs_progress(worker->node->runs);
    struct runs_body message = {
        .start = (int64_t)progress.start, .progress = (int64_t)progress.now, .reports = reports};
    struct buf body = {0};
    body_pack(&body, runs_body_fields, &message);
    if (reports.len > 0) {
        peers_broadcast(worker, PEER_RUNS, buf_bytes(&body));
    } else { /* progress alone is small and needs no order, so it shares a frame with the clocks */
        uint64_t up[LIMIT_PEERS];
        for (size_t len = peers_list_up(worker, up), i = 0; i < len; i++) {
            if (has_news || renewals_repeat_report(worker)) {
                (void)peers_send_urgent(worker, up[i], PEER_RUNS, buf_bytes(&body));
            }
        }
    }
    buf_free(&body);
}

static void report(struct node_worker *worker, bool is_due)
{
    struct buf reports = {0};
    note_links(worker);
    /* Before the first slow tick, the address book lacks the members. */
    if (worker->slow_ticks > 0 && runs_has_unconfirmed_claim(worker->node->runs, clock_boot_ms(worker->node->clock))) {
        confirm(worker);
        worker->wants_fast_tick = true;
    }
    bool has_news = runs_reports(worker->node->runs, clock_boot_ms(worker->node->clock), add_report, &reports);
    if (has_news || is_due) {
        send_reports(worker, buf_bytes(&reports), has_news);
    }
    buf_free(&reports);
}

void run_reports_tick(struct node_worker *worker)
{
    if (worker->worker.index == 0) {
        report(worker, false);
    }
}

void run_reports_tend(struct node_worker *worker)
{
    if (worker->worker.index == 0) {
        runs_tick(worker->node->runs);
        report(worker, true);
    }
}

static bool unpack_report(struct bytes packed, struct run_report *out)
{
    struct runs_item item = {0};
    if (field_unpack(runs_item_fields, packed, &item) != OK || item.run == 0) {
        return false;
    }
    *out = (struct run_report){.replica = (uint64_t)item.replica,
                               .run = (uint64_t)item.run,
                               .is_confirmed = item.confirmed,
                               .is_firsthand = item.hello.len > 0,
                               .start = (uint64_t)item.start};
    return !out->is_firsthand || (link_hello_unpack(item.hello, &out->hello) && out->hello.run == out->run &&
                                  replica_of(out->hello.node) == out->replica);
}

void run_reports_on_message(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct node *node = worker->node;
    struct runs_body message = {0};
    int64_t now_ms = clock_boot_ms(node->clock);
    if (from->run_number == 0 || body_unpack(runs_body_fields, body, &message) != OK) {
        return;
    }
    runs_hear_self(node->runs, from, (struct run_progress){(uint64_t)message.start, (uint64_t)message.progress},
                   now_ms);
    for (struct bytes item; field_objects_next(&message.reports, &item);) {
        struct run_report one;
        if (!unpack_report(item, &one)) {
            continue;
        }
        if (one.replica == node->replica) {
            runs_hear_of_own(node->runs);
        } else {
            runs_hear(node->runs, replica_of(from->node), &one, now_ms);
        }
    }
    if (runs_has_news(node->runs)) {
        worker->wants_fast_tick = true;
    }
}
