#include "node/peers/address_book.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/window.h"
#include "node/core/identity.h"
#include "node/peers/peer_net.h"
#include "node/peers/runs.h"

struct peers {
    const struct node *node;
    pthread_mutex_t mutex;
    struct peer_entry list[LIMIT_PEERS];
    unsigned len;
};

struct peers *peers_new(const struct node *node)
{
    struct peers *peers = mem_zalloc(sizeof *peers);
    peers->node = node;
    CHECK(pthread_mutex_init(&peers->mutex, NULL) == 0);
    return peers;
}

void peers_free(struct peers *peers)
{
    (void)pthread_mutex_destroy(&peers->mutex);
    free(peers);
}

static void lock(struct peers *peers)
{
    CHECK(pthread_mutex_lock(&peers->mutex) == 0);
}
static void unlock(struct peers *peers)
{
    CHECK(pthread_mutex_unlock(&peers->mutex) == 0);
}

/* The caller holds the lock. NULL: the book is full. */
static struct peer_entry *entry_of(struct peers *peers, uint64_t replica)
{
    for (unsigned i = 0; i < peers->len; i++) {
        if (peers->list[i].replica == replica) {
            return &peers->list[i];
        }
    }
    if (peers->len == LIMIT_PEERS) {
        return NULL;
    }
    struct peer_entry *entry = &peers->list[peers->len++];
    *entry = (struct peer_entry){.replica = replica};
    return entry;
}

/* Checks an address that another node sent, because it will be shown on pages and given to the resolver. */
static bool is_address(const char *text)
{
    struct host_port parsed;
    char why[8];
    return text[0] != 0 && host_port_parse(text, &parsed, why, sizeof why);
}

void peers_note(struct peers *peers, uint64_t replica, const char *address)
{
    if (replica == peers->node->replica) {
        return;
    }
    lock(peers);
    struct peer_entry *entry = entry_of(peers, replica);
    if (entry != NULL) {
        entry->noted_ms = clock_boot_ms(peers->node->clock);
        if (entry->address[0] == 0 && is_address(address)) {
            (void)snprintf(entry->address, sizeof entry->address, "%s", address);
        }
    }
    unlock(peers);
}

void peers_learn(struct peers *peers, const struct link_hello *hello)
{
    lock(peers);
    struct peer_entry *entry = entry_of(peers, replica_of(hello->node));
    if (entry != NULL) {
        entry->node = hello->node;
        entry->version = hello->version;
        entry->protocol = hello->protocol;
        (void)snprintf(entry->release, sizeof entry->release, "%s", hello->software);
        entry->noted_ms = clock_boot_ms(peers->node->clock);
        if (is_address(hello->address)) {
            (void)snprintf(entry->address, sizeof entry->address, "%s", hello->address);
        }
    }
    unlock(peers);
}

bool peers_meet_round(struct peers *peers, const struct link_hello *hello)
{
    const struct node *node = peers->node;
    char why[LINK_REASON_BYTES];
    if (!id_eq(hello->cluster, node->cluster_id) || id_eq(hello->node, node->id) || hello->version < WINDOW_VERSION ||
        runs_meet(node->runs, hello, clock_boot_ms(node->clock), why) != OK) {
        return false;
    }
    peers_learn(peers, hello);
    return true;
}

bool peers_name(struct peers *peers, uint64_t replica, char out[ID_TEXT_BYTES])
{
    bool known = false;
    if (replica == peers->node->replica) {
        memcpy(out, peers->node->name, ID_TEXT_BYTES);
        return true;
    }
    lock(peers);
    for (unsigned i = 0; i < peers->len; i++) {
        if (peers->list[i].replica == replica && !id_is_none(peers->list[i].node)) {
            id_format(peers->list[i].node, out);
            known = true;
        }
    }
    unlock(peers);
    return known;
}

bool peers_address(struct peers *peers, uint64_t replica, char out[LINK_ADDRESS_BYTES])
{
    bool known = false;
    lock(peers);
    for (unsigned i = 0; i < peers->len && !known; i++) {
        known = peers->list[i].replica == replica && peers->list[i].address[0] != 0;
        if (known) {
            (void)snprintf(out, LINK_ADDRESS_BYTES, "%s", peers->list[i].address);
        }
    }
    unlock(peers);
    return known;
}

unsigned peers_missing(struct peers *peers, struct buf *out)
{
    unsigned missing = 0;
    lock(peers);
    for (unsigned i = 0; i < peers->len; i++) {
        if (!peers->list[i].up) {
            buf_printf(out, "%s%s", missing++ > 0 ? ", " : "",
                       peers->list[i].address[0] != 0 ? peers->list[i].address : "a node of unknown address");
        }
    }
    unlock(peers);
    return missing;
}

size_t peers_list_missing(struct peers *peers, uint64_t out[LIMIT_PEERS])
{
    size_t missing = 0;
    lock(peers);
    for (unsigned i = 0; i < peers->len; i++) {
        if (!peers->list[i].up) {
            out[missing++] = peers->list[i].replica;
        }
    }
    unlock(peers);
    return missing;
}

void peers_moved(struct peers *peers, uint64_t replica, const char *address)
{
    lock(peers);
    for (unsigned i = 0; i < peers->len; i++) {
        struct peer_entry *entry = &peers->list[i];
        if (entry->replica == replica && !entry->up && is_address(address)) {
            (void)snprintf(entry->address, sizeof entry->address, "%s", address);
        }
    }
    unlock(peers);
}

void peers_forget_address(struct peers *peers, uint64_t replica, const char *address)
{
    lock(peers);
    for (unsigned i = 0; i < peers->len; i++) {
        if (peers->list[i].replica == replica && strcmp(peers->list[i].address, address) == 0) {
            peers->list[i].address[0] = 0;
        }
    }
    unlock(peers);
}

unsigned peers_version(struct peers *peers, uint64_t replica, struct id *out_node, char out_release[PEER_RELEASE_BYTES])
{
    unsigned version = 0;
    lock(peers);
    for (unsigned i = 0; i < peers->len; i++) {
        if (peers->list[i].replica == replica && peers->list[i].version != 0) {
            version = peers->list[i].version;
            *out_node = peers->list[i].node;
            memcpy(out_release, peers->list[i].release, PEER_RELEASE_BYTES);
        }
    }
    unlock(peers);
    return version;
}

unsigned peers_protocol(struct peers *peers, uint64_t replica)
{
    unsigned protocol = 0;
    lock(peers);
    for (unsigned i = 0; i < peers->len; i++) {
        if (peers->list[i].replica == replica) {
            protocol = peers->list[i].protocol;
        }
    }
    unlock(peers);
    return protocol;
}

static bool is_up(struct peer_net *net, uint64_t replica)
{
    const struct peer_dial *dial = peer_net_find(net, replica);
    return dial != NULL && peer_dial_is_up(dial);
}

unsigned peers_list(struct peers *peers, struct peer_net *first, struct peer_entry out[LIMIT_PEERS])
{
    int64_t now_ms = clock_boot_ms(peers->node->clock);
    unsigned len = 0;
    lock(peers);
    for (unsigned i = 0; i < peers->len; i++) {
        if (peers->list[i].noted_ms < now_ms - LIMIT_PEER_KEEP_MS) {
            peers->list[i--] = peers->list[--peers->len];
        } else {
            peers->list[i].up = first != NULL ? is_up(first, peers->list[i].replica) : peers->list[i].up;
            out[len++] = peers->list[i];
        }
    }
    unlock(peers);
    return len;
}
