/* Compaction of a node's state file. It is requested while the node runs, and done by the next start: after the state
 * was checked, and before anything reads or writes it (storage/compaction.h). */
#ifndef BELFRY_COMPACT_H
#define BELFRY_COMPACT_H

#include "node/core/node.h"

struct waiting_room;

struct compact_result {
    bool attempted; /* by the start of this process */
    enum err err;
    uint64_t before_bytes, after_bytes; /* of the state file */
};

/* Returns the bytes that a start can use for the copy: the free space and the spare file. */
uint64_t compact_available_bytes(const struct node *node);
/* Asks the next start to compact. Errors: ERR_DISK_FULL (no room for the copy), ERR_IO. */
enum err compact_request(const struct node *node) MUST_USE;
bool compact_is_requested(const struct node *node);
/* Notes that partitions have left the file (reclaim.c). The next attempt at compaction removes the mark. Errors:
 * ERR_DISK_FULL, ERR_IO. */
enum err compact_mark_due(const struct node *node) MUST_USE;
bool compact_is_due(const struct node *node);
/* Compacts if that was requested, and replaces node->state with `reopen`. If the copy fails, that is logged and the
 * start continues with the old file. Errors: those of compaction_commit and `reopen`. */
enum err compact_if_requested(struct node *node, struct waiting_room *room,
                              enum err (*reopen)(struct node *node, bool salvage)) MUST_USE;
/* It does not change after the start. */
const struct compact_result *compact_result(void);

#endif
