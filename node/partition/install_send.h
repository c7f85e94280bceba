/* The sender of an install (node/partition/install.h): reads one snapshot of the partition and sends it in chunks. On
 * the partition's home worker. */
#ifndef BELFRY_INSTALL_SEND_H
#define BELFRY_INSTALL_SEND_H

#include "node/partition/install_wire.h"
#include "node/partition/partition.h"

/* The engine wants that replica to get the state. */
void install_send(struct partition *partition, const struct raft_group_message *message);
/* That replica is halted before this entry. Does nothing while it is getting a snapshot. */
void install_send_repair(struct partition *partition, uint64_t to, uint64_t index);
/* Handles PEER_STAGED. */
void install_staged(struct partition *partition, uint64_t from, const struct install_chunk *message);
void install_tend_senders(struct partition *partition);
/* Whether a replica is getting a snapshot, and has yet to switch to it. A new leader would begin again. */
bool install_is_sending(const struct partition *partition);
/* How far a snapshot is that a replica has yet to switch to. */
struct install_progress {
    uint64_t to, rows, rows_total, bytes; /* rows and bytes: sent so far */
};
/* Returns their number. */
unsigned install_list_progress(const struct partition *partition, struct install_progress out[RAFT_GROUP_MEMBERS_MAX]);
/* Keys and values of all snapshots since the start. Any thread. */
uint64_t install_sent_bytes(void);
/* Ends all senders, because they read the state. Call this before the state is closed. */
void install_close_senders(struct partition *partition);

#endif
