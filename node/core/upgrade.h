/* A cluster whose nodes have different releases (actors/versions.h). A request that needs more than all members know is
 * refused by the node that received it, before anything is written, and work that nodes do by themselves waits. So an
 * older node never meets anything that it does not know.
 *
 * The cluster's version is a row of the system partition (actors/system/members.h). A node that hears late of a new
 * version refuses too much for a moment, and never too little. Every entry of a log also says which version is needed
 * to read it.
 *
 * Below the window (actors/window.h) a node only follows and replays its logs, and lets the version rise. It is not
 * ready, and runs no request or alarm. That lasts for a moment in a new cluster, and after all nodes of an older one
 * were upgraded at once. The version is not simply begun at the window: the hello would tell it to older nodes, which
 * would then stop as outdated.
 *
 * There is one exception: a node that is set back to an older binary, or started on data that a newer one wrote. It is
 * outdated then. A partition stops before the first entry that the binary does not know, as if it were down. The node
 * leads nothing, answers no operation, keeps all its data, and says why. It goes on with the newer binary. */
#ifndef BELFRY_UPGRADE_H
#define BELFRY_UPGRADE_H

#include "cluster/link.h"
#include "node/core/module.h"

struct op;
struct system_members;

/* Any thread may call all functions below. */

/* The command version that every member knows, as far as this node has heard. */
unsigned upgrade_version(const struct node *node);
/* Whether no version is agreed on yet, because the cluster was only just founded. */
bool upgrade_is_unknown(const struct node *node);
/* The row of the members was written (NOTICE_MEMBERS). */
void upgrade_notice(struct node *node, struct bytes packed);
/* The same row, read from the state (node/membership/member_versions.h). */
void upgrade_learn_row(struct node *node, const struct system_members *row);
/* Appends the members as the row has them (system_members_next). Returns true if an operator keeps the version from
 * rising. */
bool upgrade_members(const struct node *node, struct buf *out);
/* A log or a peer says that the cluster's version is at least this. */
void upgrade_learn(struct node *node, unsigned version);
/* A peer of this cluster has said its version and release. */
void upgrade_met(struct node *node, const struct link_hello *peer);
/* Whether an operation that needs this version may be carried out now. Errors: ERR_UPGRADING; ERR_OUTDATED: not on this
 * node. */
enum err upgrade_check(const struct node *node, unsigned needed) MUST_USE;
/* The same, but it lets through the operations by which a version below the window rises. */
enum err upgrade_check_op(const struct node *node, const struct op *op, unsigned needed) MUST_USE;
bool upgrade_is_below_window(const struct node *node);
/* Whether the cluster is below the window because it is old, and not because it is new. */
bool upgrade_is_waiting(const struct node *node);
/* Whether only a hold keeps the cluster below the window. */
bool upgrade_awaits_finish(const struct node *node);
/* Writes for people why the node serves nothing, and what to do. */
void upgrade_say_below_window(const struct node *node, struct buf *out);
/* This binary does not know entries of that version. partition: the one that has stopped before such an entry; -1: a
 * peer said so. */
void upgrade_outdated(struct node *node, unsigned version, int partition, uint64_t index);
bool upgrade_is_outdated(const struct node *node);
/* Writes for people which release the node needs. */
void upgrade_say_outdated(const struct node *node, struct buf *out);

extern struct module upgrade_module;

#endif
