/* Checks whether a user may view voice channels, and finds their username. The rows may be on other nodes. */
#ifndef BELFRY_CALLS_CALL_ACCESS_H
#define BELFRY_CALLS_CALL_ACCESS_H

#include "node/exec/background/row_task.h"
#include "node/modules/voice/call_ask.h"

/* These read this node's snapshot. Both return ERR_NO_QUORUM if the node does not hold the partition.
 * Errors: ERR_NOT_FOUND: it is no voice channel that the user may view. */
enum err call_access_channel(struct node_worker *worker, const struct caller *caller, struct id channel) MUST_USE;
/* Errors: ERR_OVERLOADED: the account is so new that this node has not heard of it. */
enum err call_access_username(struct node_worker *worker, struct id account, char out[CALL_NAME]) MUST_USE;

struct channel_verdict {
    struct id channel;
    enum err err; /* as from call_access_channel */
};

/* The same checks for any partition, through a task. The results are valid if it ends with OK. */
struct call_access {
    struct row_task task;
    struct caller caller;
    struct buf verdicts; /* of struct channel_verdict */
    char username[CALL_NAME];
    void *data;
};

struct call_access *call_access_new(const struct caller *caller, void (*done)(struct row_task *task, enum err err),
                                    void *data);
/* The id must name a data partition. */
void call_access_add(struct call_access *access, struct id channel);
/* is_entry: for one channel that the user enters. Then it reads the newest rows, and the username too. */
void call_access_start(struct call_access *access, struct node_worker *worker, bool is_entry);
/* Returns NULL behind the last. */
struct channel_verdict *call_access_verdict(const struct call_access *access, size_t index);
/* Abandons it if it is running. Does nothing with NULL. */
void call_access_free(struct call_access *access);

#endif
