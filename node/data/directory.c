#include "node/data/directory.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>

#include "node/core/format.h"
#include "node/core/identity.h"
#include "node/data/volume.h"
#include "node/membership/cluster_join.h"
#include "node/membership/precedence.h"
#include "node/peers/peers.h"
#include "storage/disk_names.h"

/* Who asks whether a node runs holds the lock for a moment (data_is_written). */
static bool take_lock(int fd)
{
    enum { TRIES = 100, PAUSE_US = 10000 };
    for (int i = 0; i < TRIES; i++) {
        if (flock(fd, LOCK_EX | LOCK_NB) == 0) {
            return true;
        }
        (void)usleep(PAUSE_US);
    }
    return false;
}

enum err directory_lock(const struct node *node, int *out_fd, char *why, size_t why_cap)
{
    char path[PATH_MAX];
    enum err format = format_check(node->config.data, why, why_cap);
    TRY(format == ERR_CONFLICT ? format : OK); /* a newer layout: nothing is changed there */
    (void)snprintf(why, why_cap, "the data directory %s cannot be created or used", node->config.data);
    TRY(disk_create_dir(node->config.data));
    disk_path(node->config.data, "lock", path);
    *out_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (*out_fd < 0) {
        return ERR_IO;
    }
    if (!take_lock(*out_fd)) {
        (void)snprintf(why, why_cap, "another belfry uses the data directory %s", node->config.data);
        return ERR_CONFLICT;
    }
    return OK;
}

/* Draws the id of a new node. Without --join the node is at once a cluster of its own. */
static enum err begin_identity(struct node *node, struct identity *out)
{
    const struct config *config = &node->config;
    int64_t now_ms = clock_wall_ms(node->clock);
    identity_draw(out, now_ms);
    if (config->join[0] == 0) {
        identity_found_alone(out, (unsigned)config->partitions, config->advertise, now_ms);
    }
    return identity_write(disk_posix(), config->data, "identity", out);
}

/* From its first start on, a restored cluster replaces the one from whose backup it comes
 * (node/membership/precedence.h). */
static enum err begin_continuing(struct node *node, struct identity *identity)
{
    int64_t now_ms = clock_wall_ms(node->clock);
    if (id_is_none(identity->continues) || node->config.read_only) {
        return OK;
    }
    if (identity->continued_at_ms == 0) {
        identity->continued_at_ms = now_ms;
        TRY(identity_write(disk_posix(), node->config.data, "identity", identity));
    }
    precedence_continue(node, identity->continues,
                        now_ms > identity->continued_at_ms ? now_ms - identity->continued_at_ms : 0);
    return OK;
}

enum err directory_identify(struct node *node, struct waiting_room **out_room, char *why, size_t why_cap)
{
    struct identity identity;
    struct disk *disk = disk_posix();
    enum err err = identity_read(disk, node->config.data, "identity", &identity);
    if (disk_exists(node->config.data, RESTORE_MARK)) {
        (void)snprintf(why, why_cap, "a restore into %s was interrupted: run it again", node->config.data);
        return ERR_CONFLICT;
    }
    if (err == ERR_NOT_FOUND && (disk_exists(node->config.data, "log") || disk_exists(node->config.data, "state"))) {
        err = ERR_CORRUPT; /* the identity is written before all other files, so it was lost */
    }
    if (err == ERR_NOT_FOUND) {
        (void)snprintf(why, why_cap, "the files of %s cannot be written", node->config.data);
        TRY(format_write(node->config.data));
        err = begin_identity(node, &identity);
    }
    TRY(err == OK ? format_check(node->config.data, why, why_cap) : OK);
    TRY(err == OK ? waiting_room_open(&node->config, node->log, identity.node, out_room, why, why_cap) : OK);
    if (err == OK && id_is_none(identity.cluster)) {
        TRY(cluster_join_run(&node->config, node->log, peers_resolver(node), *out_room, &identity, why, why_cap));
    }
    (void)snprintf(why, why_cap, "the file %s/identity is corrupt or missing", node->config.data);
    TRY(err);
    TRY(begin_continuing(node, &identity));
    node->id = identity.node;
    node->cluster_id = identity.cluster;
    node->replica = replica_of(identity.node);
    id_format(node->id, node->name);
    node->data_partitions = identity.partitions;
    node->partitions_len = identity.partitions + 1;
    log_set_node(node->log, node->name);
    if (identity.partitions != node->config.partitions && config_is_set(&node->config, "partitions")) {
        log_text(node->log, LOG_WARN, "the number of partitions is fixed",
                 "bootstrapped with %u; --partitions is ignored", identity.partitions);
    }
    return OK;
}
