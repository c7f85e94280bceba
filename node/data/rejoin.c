#include "node/data/rejoin.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "actors/versions.h"
#include "node/base/executable.h"
#include "node/core/sealed.h"
#include "node/peers/peers.h"
#include "storage/disk_names.h"

enum { ASK_MS = 4000, CHECK_MS = 20 };

struct asking {
    const struct identity *identity;
    struct worker *worker;
    struct peer_net net;
    struct timer check;
    int64_t until_ms;
    bool found;
};

static enum err met(void *ctx, const struct link_hello *peer, bool dialed, char *why)
{
    const struct asking *asking = ctx;
    (void)dialed;
    if (!id_eq(peer->cluster, asking->identity->cluster)) {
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
        asking->found = asking->found || (peer != NULL && !id_eq(peer->node, asking->identity->node));
    }
    if (asking->found || clock_boot_ms(asking->worker->clock) >= asking->until_ms) {
        peer_net_close(&asking->net);
        worker_stop(asking->worker);
        return;
    }
    worker_timer(asking->worker, &asking->check, CHECK_MS);
}

static void ask(struct asking *asking, const struct config *config, const struct secrets *secrets)
{
    struct link_hello hello = {
        .node = asking->identity->node, .cluster = asking->identity->cluster, .workers = 1, .version = version_own()};
    struct peer_net_handler handler = {met, on_message, asking};
    (void)snprintf(hello.software, sizeof hello.software, "%s", version_release());
    peer_net_init(&asking->net, asking->worker, &hello, secrets, &handler);
    asking->net.resolver = resolver_new(NULL);
    (void)peers_dial_all(&asking->net, config);
    asking->check.fire = check;
    asking->until_ms = clock_boot_ms(asking->worker->clock) + ASK_MS;
    peer_net_start(&asking->net);
    worker_timer(asking->worker, &asking->check, CHECK_MS);
    worker_start(asking->worker);
    worker_join(asking->worker);
    resolver_free(asking->net.resolver);
}

bool rejoin_is_possible(const struct config *config, struct log *log, const struct identity *identity)
{
    struct asking asking = {.identity = identity};
    struct secrets secrets;
    char why[512];
    if (config->join[0] == 0 || sealed_read_given(config, &secrets, why, sizeof why) != OK) {
        return false;
    }
    asking.worker = mem_zalloc(sizeof *asking.worker);
    worker_init(asking.worker, 0, clock_system(), log);
    ask(&asking, config, &secrets);
    worker_close(asking.worker);
    free(asking.worker);
    sodium_memzero(&secrets, sizeof secrets);
    return asking.found;
}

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
    if (count > 0) {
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
