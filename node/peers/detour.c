#include "node/peers/detour.h"

#include <sodium.h>
#include <stdlib.h>

#include "node/codec/field.h"
#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/peers/address_book.h"
#include "node/peers/bodies.h"
#include "node/peers/messages.h"
#include "node/peers/peer_net.h"
#include "node/peers/peer_table.h"
#include "node/peers/renewals.h"

enum { SAY_MS = 1000, BELIEVE_MS = 3000, BACK_MS = 300, NEW_MS = 1000, SEEN_RUNS = 2 * LIMIT_PEERS };

/* A node in the list of PEER_REACHED. */
struct reached {
    uint64_t replica, run;
};

/* The last PEER_REACHED of another node. */
struct third {
    uint64_t replica;
    int64_t heard_ms;
    size_t len;
    struct reached list[LIMIT_PEERS];
};
/* It counts up to and including BELIEVE_MS. */
static const struct peer_report third_report = {
    .type = PEER_REACHED, .size = sizeof(struct third), .fresh_ms = BELIEVE_MS + 1};

/* When a run of a node first appeared in any list. A link that breaks and returns does not change that. */
struct first_seen {
    struct reached node;
    int64_t at_ms;
};

struct detours {
    struct peer_table thirds; /* this worker's own, so it needs no lock */
    struct {
        uint64_t replica;
        int64_t until_ms;
    } back[LIMIT_PEERS]; /* nodes whose messages come through a third one */
    size_t back_len;
    struct reached said[LIMIT_PEERS]; /* this worker's last list */
    size_t said_len;
    int64_t said_ms;
    struct first_seen seen[SEEN_RUNS]; /* a ring buffer */
    size_t seen_total;
};

/* The body of PEER_DETOUR. */
struct detour_message {
    struct fieldset set;
    int64_t to, run, type; /* unsigned numbers, bit by bit */
    struct bytes hello, body;
    bool follows; /* the sender's own link is good: it sends this way only because the receiver does */
};
static const struct field detour_fields[] = {FIELD_INT(1, detour_message, to, INT64_MIN, INT64_MAX, 0),
                                             FIELD_INT(2, detour_message, run, INT64_MIN, INT64_MAX, 0),
                                             FIELD_INT(3, detour_message, type, 0, UINT8_MAX, 0),
                                             FIELD_BLOB(4, detour_message, hello, 0),
                                             FIELD_BLOB(5, detour_message, body, 0),
                                             FIELD_BOOL(6, detour_message, follows, 0),
                                             FIELDS_END};
FIELDS_FOR_PEERS(detour, detour_fields);

struct detours *detours_new(void)
{
    struct detours *detours = mem_zalloc(sizeof *detours);
    detours->thirds.report = &third_report;
    return detours;
}

void detours_free(struct detours *detours)
{
    if (detours != NULL) {
        peer_table_close(&detours->thirds);
        free(detours);
    }
}

/* ---- which nodes reach each other ---- */

static const struct first_seen *find_seen(const struct detours *detours, struct reached node)
{
    for (size_t i = 0; i < SEEN_RUNS && i < detours->seen_total; i++) {
        if (detours->seen[i].node.replica == node.replica && detours->seen[i].node.run == node.run) {
            return &detours->seen[i];
        }
    }
    return NULL;
}

static void note(struct node_worker *worker, const struct third *said)
{
    struct detours *detours = worker->detours;
    struct third *third = peer_table_update(&detours->thirds, peer_key_of(said->replica), said->heard_ms);
    *third = *said;
    for (size_t i = 0; i < said->len; i++) {
        if (find_seen(detours, said->list[i]) == NULL) {
            detours->seen[detours->seen_total++ % SEEN_RUNS] = (struct first_seen){said->list[i], said->heard_ms};
        }
    }
}

struct passed_third {
    struct worker_message message;
    struct third said;
};

static void note_passed(struct worker *base, struct worker_message *message)
{
    struct passed_third *passed = container_of(message, struct passed_third, message);
    note(node_worker_of(base), &passed->said);
    free(passed);
}

/* Each worker hears the worker with its own number on other nodes. If a node has fewer workers, this passes its lists
 * on to those of ours that have no partner there. */
static void pass_on(struct node_worker *worker, unsigned workers, const struct third *said)
{
    struct node *node = worker->node;
    for (unsigned w = worker->worker.index + workers; w < node->workers_len; w += workers) {
        struct passed_third *passed = mem_zalloc(sizeof *passed);
        passed->message.run = note_passed;
        passed->said = *said;
        worker_post(&node->workers[w].worker, &passed->message);
    }
}

void detour_on_reached(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct third said = {.replica = replica_of(from->node), .heard_ms = clock_boot_ms(worker->node->clock)};
    struct reached_body message = {0};
    if (body_unpack(reached_body_fields, body, &message) != OK) {
        return;
    }
    for (struct bytes item; said.len < LIMIT_PEERS && field_objects_next(&message.nodes, &item);) {
        struct reached_item one = {0};
        if (body_unpack(reached_item_fields, item, &one) != OK) {
            return;
        }
        said.list[said.len++] = (struct reached){(uint64_t)one.replica, (uint64_t)one.run};
    }
    note(worker, &said);
    pass_on(worker, from->workers, &said);
}

static void send_reached(struct node_worker *worker, const struct reached *list, size_t len)
{
    struct buf nodes = {0}, body = {0};
    for (size_t i = 0; i < len; i++) {
        struct reached_item one = {
            .set = body_all(reached_item_fields), .replica = (int64_t)list[i].replica, .run = (int64_t)list[i].run};
        field_objects_add(&nodes, reached_item_fields, &one);
    }
    body_pack(&body, reached_body_fields, &(struct reached_body){.nodes = buf_bytes(&nodes)});
    for (size_t i = 0; i < len; i++) {
        (void)peer_net_send(worker->peers, peer_net_find(worker->peers, list[i].replica), PEER_REACHED,
                            buf_bytes(&body));
    }
    buf_free(&body);
    buf_free(&nodes);
}

void detour_tend(struct node_worker *worker)
{
    struct detours *detours = worker->detours;
    struct reached now[LIMIT_PEERS] = {0};
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    size_t len = 0;
    peer_net_each(link, worker->peers)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        /* A damaged node belongs to no group, and nobody needs to know its run. */
        if (len < LIMIT_PEERS && peer_dial_replica(dial) != 0 && peer_dial_is_up(dial) &&
            peer_dial_peer(dial)->run_number != 0) {
            now[len++] = (struct reached){peer_dial_replica(dial), peer_dial_peer(dial)->run};
        }
    }
    struct bytes list = bytes_of(now, len * sizeof *now);
    bool same = len == detours->said_len && memcmp(now, detours->said, list.len) == 0;
    /* A repetition shares the frames of every second renewal, unless ticks are late. */
    int64_t pause_ms = (renewals_are_due(worker) ? SAY_MS / 2 : SAY_MS) + SLOW_TICK_MS;
    if (same && now_ms - detours->said_ms < pause_ms) {
        return;
    }
    detours->said_ms = now_ms;
    detours->said_len = len;
    memcpy(detours->said, now, list.len);
    send_reached(worker, now, len);
}

/* Finds a link to a node that can pass on messages; NULL: there is none. *run is the receiver's run that this node has
 * met. */
static struct peer_dial *find(struct node_worker *worker, uint64_t replica, uint64_t *run)
{
    const int64_t now_ms = clock_boot_ms(worker->node->clock);
    PEER_TABLE_EACH(&worker->detours->thirds, now_ms)
    {
        const struct third *third = entry->item;
        for (size_t k = 0; k < third->len; k++) {
            struct peer_dial *dial =
                third->list[k].replica == replica ? peer_net_find(worker->peers, third->replica) : NULL;
            if (dial != NULL && peer_dial_is_up(dial)) {
                *run = third->list[k].run;
                return dial;
            }
        }
    }
    return NULL;
}

struct peer_dial *detour_dial(struct node_worker *worker, uint64_t replica)
{
    uint64_t run;
    return find(worker, replica, &run);
}

bool detour_is_there(struct node_worker *worker, uint64_t replica)
{
    return detour_dial(worker, replica) != NULL;
}

bool detour_is_new(struct node_worker *worker, uint64_t replica)
{
    struct reached node = {.replica = replica};
    const struct first_seen *seen = find(worker, replica, &node.run) != NULL ? find_seen(worker->detours, node) : NULL;
    return seen != NULL && clock_boot_ms(worker->node->clock) - seen->at_ms < NEW_MS;
}

bool detour_is_better(struct node_worker *worker, uint64_t replica)
{
    struct detours *detours = worker->detours;
    for (size_t i = 0; i < detours->back_len; i++) {
        if (detours->back[i].until_ms < clock_boot_ms(worker->node->clock)) {
            detours->back[i--] = detours->back[--detours->back_len];
        } else if (detours->back[i].replica == replica) {
            return true;
        }
    }
    return false;
}

static void note_back(struct node_worker *worker, uint64_t replica)
{
    struct detours *detours = worker->detours;
    size_t at = 0;
    while (at < detours->back_len && detours->back[at].replica != replica) {
        at++;
    }
    if (at < LIMIT_PEERS) {
        detours->back_len += at == detours->back_len;
        detours->back[at].replica = replica;
        detours->back[at].until_ms = clock_boot_ms(worker->node->clock) + BACK_MS;
    }
}

/* ---- messages on a detour ---- */

bool detour_send(struct node_worker *worker, uint64_t replica, uint8_t type, struct bytes body)
{
    uint64_t run;
    struct peer_dial *dial = find(worker, replica, &run);
    const struct peer_dial *straight = peer_net_find(worker->peers, replica);
    struct buf hello = {0}, packed = {0};
    if (dial == NULL || !messages_may_pass(worker->node, type, replica, run)) {
        return false;
    }
    link_hello_pack(&hello, &worker->peers->hello);
    struct detour_message message = {.set.has = field_bit(6) - 1,
                                     .to = (int64_t)replica,
                                     .run = (int64_t)run,
                                     .type = type,
                                     .hello = buf_bytes(&hello),
                                     .body = body,
                                     .follows = straight != NULL && peer_dial_is_up(straight)};
    (void)buf_room(&packed, hello.len + body.len + 64); /* all at once: a buffer that grows would copy passwords */
    field_pack(&packed, detour_fields, &message);
    bool sent = peer_net_send(worker->peers, dial, PEER_DETOUR, buf_bytes(&packed));
    sodium_memzero(packed.ptr, packed.len);
    buf_free(&packed);
    buf_free(&hello);
    return sent;
}

static void deliver(struct node_worker *worker, const struct detour_message *message)
{
    struct link_hello hello;
    uint8_t type = (uint8_t)message->type;
    if (type != PEER_DETOUR && type != PEER_REACHED && link_hello_unpack(message->hello, &hello) &&
        peers_meet_round(worker->node->peers, &hello)) {
        /* Two nodes that followed each other would never go back to the direct link. */
        if (!message->follows) {
            note_back(worker, replica_of(hello.node));
            /* With each message: the sender's idle connections die later, and our other workers may get no detour. */
            peer_net_note_change();
        }
        messages_take(worker, &hello, type, message->body);
    }
}

void detour_on_message(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct detour_message message = {0};
    (void)from;
    uint64_t needed = field_bit(6) - 1;
    if (field_unpack(detour_fields, body, &message) != OK || (message.set.has & needed) != needed) {
        return;
    }
    if ((uint64_t)message.to != worker->node->replica) {
        /* Only one node passes a message on. If this one does not reach the receiver either, the message is lost. */
        (void)peer_net_send(worker->peers, peer_net_find(worker->peers, (uint64_t)message.to), PEER_DETOUR, body);
    } else if ((uint64_t)message.run == worker->peers->hello.run) {
        deliver(worker, &message);
    }
}
