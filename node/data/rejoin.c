#include "node/data/rejoin.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "actors/versions.h"
#include "node/base/executable.h"
#include "node/core/module.h"
#include "node/core/sealed.h"
#include "node/membership/members.h"
#include "node/peers/peers.h"
#include "storage/disk_names.h"

enum { ASK_MS = 4000, CHECK_MS = 20 };

extern struct module rejoin_module;

static atomic_bool was_refused, is_waiting;

struct asking {
    struct identity identity;
    struct secrets secrets;
    struct worker *worker;
    struct peer_net net;
    struct timer check;
    atomic_int_fast64_t until_ms;
    atomic_bool found;
};

static enum err met(void *ctx, const struct link_hello *peer, bool dialed, char *why)
{
    const struct asking *asking = ctx;
    (void)dialed;
    if (!id_eq(peer->cluster, asking->identity.cluster)) {
        (void)snprintf(why, LINK_REASON_BYTES, "it belongs to another cluster, or to none");
        return ERR_FORBIDDEN;
    }
    if (!peer->has_leader || peer->gave_way) {
        (void)snprintf(why, LINK_REASON_BYTES, "its cluster has no leader, or it takes no part"); /* asked again */
        return ERR_FORBIDDEN;
    }
    return OK;
}

static void on_message(void *ctx, const struct link_hello *from, uint8_t type, struct bytes body)
{
    (void)ctx;
    (void)from;
    (void)type;
    (void)body;
}

static void check(struct timer *timer)
{
    struct asking *asking = container_of(timer, struct asking, check);
    peer_net_each(link, &asking->net)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        const struct link_hello *peer = peer_dial_is_up(dial) ? peer_dial_peer(dial) : NULL;
        if (peer != NULL && !id_eq(peer->node, asking->identity.node)) {
            atomic_store(&asking->found, true);
        }
    }
    if (atomic_load(&asking->found) || clock_boot_ms(asking->worker->clock) >= atomic_load(&asking->until_ms)) {
        peer_net_close(&asking->net);
        worker_stop(asking->worker);
        return;
    }
    worker_timer(asking->worker, &asking->check, CHECK_MS);
}

/* Asks on a thread of its own. Returns NULL if there is nobody to ask. */
static struct asking *ask_begin(const struct config *config, struct log *log, const struct identity *identity,
                                int64_t until_ms)
{
    struct asking *asking = mem_zalloc(sizeof *asking);
    char why[512];
    if (config->join[0] == 0 || sealed_read_given(config, &asking->secrets, why, sizeof why) != OK) {
        free(asking);
        return NULL;
    }
    struct link_hello hello = {
        .node = identity->node, .cluster = identity->cluster, .workers = 1, .version = version_own()};
    struct peer_net_handler handler = {met, on_message, asking};
    (void)snprintf(hello.software, sizeof hello.software, "%s", version_release());
    asking->identity = *identity;
    asking->worker = mem_zalloc(sizeof *asking->worker);
    worker_init(asking->worker, 0, clock_system(), log);
    peer_net_init(&asking->net, asking->worker, &hello, &asking->secrets, &handler);
    asking->net.resolver = resolver_new(NULL);
    (void)peers_dial_all(&asking->net, config);
    asking->check.fire = check;
    atomic_store(&asking->until_ms, until_ms);
    peer_net_start(&asking->net);
    worker_timer(asking->worker, &asking->check, CHECK_MS);
    worker_start(asking->worker);
    return asking;
}

/* Waits for the result, and frees `asking`. */
static bool ask_end(struct asking *asking)
{
    worker_join(asking->worker);
    bool found = atomic_load(&asking->found);
    resolver_free(asking->net.resolver);
    worker_close(asking->worker);
    free(asking->worker);
    sodium_memzero(asking, sizeof *asking);
    free(asking);
    return found;
}

bool rejoin_is_possible(const struct config *config, struct log *log, const struct identity *identity)
{
    struct asking *asking = ask_begin(config, log, identity, clock_boot_ms(clock_system()) + ASK_MS);
    bool found = asking != NULL && ask_end(asking);
    atomic_store(&was_refused, !found);
    return found;
}

/* ---- while the node is read-only ---- */

/* A node that was not refused has failed to set its data aside, and a restart would only repeat that. */
static void keep_asking(struct node *node)
{
    if (node->durable == NULL && atomic_load(&was_refused)) {
        struct identity identity = {.cluster = node->cluster_id, .node = node->id};
        struct asking *asking = ask_begin(&node->config, node->log, &identity, INT64_MAX);
        module_set_state(node, &rejoin_module, asking);
        atomic_store(&is_waiting, asking != NULL);
    }
}

static atomic_bool has_met_damage;

void rejoin_after_damage(struct node *node)
{
    struct raft_group_members members;
    atomic_store(&has_met_damage, true);
    members_list(node->members, &members);
    if (node->config.join[0] != 0 && members.len > 2 && rejoin_want_restart()) {
        log_text(node->log, LOG_ERROR, "corruption detected: restarting the node", "%s", node->config.data);
        (void)kill(getpid(), SIGTERM);
    }
}

/* The start asks once more before it touches the data. */
static void restart_if_possible(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct asking *asking = module_state(node, &rejoin_module);
    if (atomic_load(&has_met_damage) && !atomic_load(&node->leaving)) { /* soon after a start, no members were known */
        rejoin_after_damage(node);
    }
    if (asking != NULL && atomic_load(&asking->found) && !atomic_load(&node->leaving) && rejoin_want_restart()) {
        log_text(node->log, LOG_WARN, "the other nodes have a majority: restarting to recover from them", "%s",
                 node->config.data);
        (void)kill(getpid(), SIGTERM);
    }
}

static void stop_asking(void *state)
{
    struct asking *asking = state;
    atomic_store(&asking->until_ms, 0);
    (void)ask_end(asking);
}

struct module rejoin_module = {.run = keep_asking, .tick = restart_if_possible, .destroy = stop_asking};

bool rejoin_is_waiting(void)
{
    return atomic_load(&is_waiting);
}

/* ---- the data directory ---- */

/* The identity goes last, so that an interrupted move is done again. A sync after each keeps that order on the disk. */
static const char *const names[] = {"state",    "log", "durable",       "running", "promise",
                                    "gave-way", "run", "loss-accepted", "identity"};

enum err rejoin_discard(const char *data)
{
    char path[PATH_MAX];
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        disk_path(data, names[i], path);
        if (unlink(path) != 0 && errno != ENOENT) {
            TRY(errno == EISDIR ? disk_remove_dir(data, names[i]) : ERR_IO);
        }
        TRY(disk_posix()->sync_dir(disk_posix(), data));
    }
    return OK;
}

enum err rejoin_set_aside(const char *data, int64_t now_ms)
{
    struct disk *disk = disk_posix();
    char aside[PATH_MAX - 64], from[PATH_MAX], to[PATH_MAX];
    (void)snprintf(aside, sizeof aside, "%s/damaged-%lld", data, (long long)now_ms);
    TRY(disk_create_dir(aside));
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        disk_path(data, names[i], from);
        disk_path(aside, names[i], to);
        if (rename(from, to) != 0 && errno != ENOENT) {
            return ERR_IO;
        }
        TRY(disk->sync_dir(disk, aside));
        TRY(disk->sync_dir(disk, data));
    }
    return OK;
}

void rejoin_restart(void)
{
    char binary[PATH_MAX];
    enum { ARGUMENTS_MAX = 256, BYTES_MAX = 128 * 1024 };
    static char text[BYTES_MAX];
    char *arguments[ARGUMENTS_MAX + 1] = {NULL};
    FILE *file = fopen("/proc/self/cmdline", "re");
    size_t len = file == NULL ? 0 : fread(text, 1, sizeof text - 1, file), count = 0;
    if (file != NULL) {
        (void)fclose(file);
    }
    for (size_t at = 0; at < len && count < ARGUMENTS_MAX; at += strlen(text + at) + 1) {
        arguments[count++] = text + at;
    }
    executable_path(binary);
    /* The path as it was given, since an upgrade may have pointed a symbolic link in it at another release. */
    const char *started_as = (const char *)getauxval(AT_EXECFN);
    if (count > 0) {
        if (started_as != NULL && strcmp(started_as, "/proc/self/exe") != 0) {
            (void)execv(started_as, arguments);
        }
        (void)execv(binary, arguments);
        (void)execv("/proc/self/exe", arguments); /* nothing is there that could run: the same release goes on */
    }
}

static atomic_bool restart_wanted;

bool rejoin_want_restart(void)
{
    return !atomic_exchange(&restart_wanted, true);
}

bool rejoin_is_restart_wanted(void)
{
    return atomic_load(&restart_wanted);
}
