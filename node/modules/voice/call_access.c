/* Reads a voice channel's permissions and a username, from the local snapshot or from remote rows. */
#include "node/modules/voice/call_access.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/auth/auth.h"
#include "actors/spaces/spaces.h"
#include "node/core/snapshot.h"
#include "node/core/unguarded_reads.h"
#include "node/partition/partition.h"

static enum err read_channel(struct rows *rows, const struct caller *caller, struct id channel)
{
    struct channel_access access;
    TRY(channel_access(rows, channel, caller, &access));
    return access.type == CHANNEL_VOICE ? OK : ERR_NOT_FOUND;
}

static enum err read_username(struct rows *rows, struct id id, char out[CALL_NAME])
{
    struct account account = {0};
    enum err err = account_find(rows, id, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_OVERLOADED : err);
    (void)snprintf(out, CALL_NAME, "%.*s", (int)account.username.len, (const char *)account.username.ptr);
    return OK;
}

/* ---- in the snapshot ---- */

/* A partition becomes remote before its rows are erased, so that is checked after the snapshot was taken. */
static enum err open_rows(struct node_worker *worker, unsigned partition, struct rows **out)
{
    TRY(snapshot_renew(worker));
    TRY(!partition_is_remote(&worker->node->partitions[partition]) ? OK : ERR_NO_QUORUM);
    *out = unguarded_rows(snapshot_rows(worker, partition));
    return OK;
}

enum err call_access_channel(struct node_worker *worker, const struct caller *caller, struct id channel)
{
    struct rows *rows;
    TRY(id_is_placed(channel, worker->node->data_partitions) ? OK : ERR_NOT_FOUND);
    TRY(open_rows(worker, id_partition(channel), &rows));
    return read_channel(rows, caller, channel);
}

enum err call_access_username(struct node_worker *worker, struct id account, char out[CALL_NAME])
{
    struct rows *rows;
    TRY(open_rows(worker, id_partition(account), &rows));
    return read_username(rows, account, out);
}

/* ---- in a task ---- */

struct channel_verdict *call_access_verdict(const struct call_access *access, size_t index)
{
    bool exists = index < access->verdicts.len / sizeof(struct channel_verdict);
    return exists ? (struct channel_verdict *)(void *)access->verdicts.ptr + index : NULL;
}

static enum err read_channels(struct row_task *task, struct procedure *p)
{
    const struct call_access *access = container_of(task, struct call_access, task);
    for (size_t i = 0; call_access_verdict(access, i) != NULL; i++) {
        struct channel_verdict *verdict = call_access_verdict(access, i);
        verdict->err =
            read_channel(procedure_rows(p, id_partition(verdict->channel)), &access->caller, verdict->channel);
    }
    return OK;
}

static enum err read_entry(struct row_task *task, struct procedure *p)
{
    struct call_access *access = container_of(task, struct call_access, task);
    struct id account = access->caller.account;
    TRY(read_channels(task, p));
    return read_username(procedure_rows(p, id_partition(account)), account, access->username);
}

struct call_access *call_access_new(const struct caller *caller, void (*done)(struct row_task *task, enum err err),
                                    void *data)
{
    struct call_access *access = mem_zalloc(sizeof *access);
    access->task.done = done;
    access->caller = *caller;
    access->data = data;
    return access;
}

void call_access_add(struct call_access *access, struct id channel)
{
    struct channel_verdict verdict = {.channel = channel};
    buf_add(&access->verdicts, &verdict, sizeof verdict);
}

void call_access_start(struct call_access *access, struct node_worker *worker, bool is_entry)
{
    access->task.read = is_entry ? read_entry : read_channels;
    if (is_entry) {
        access->task.fresh[0] = id_partition(access->caller.account);
        access->task.fresh[1] = id_partition(call_access_verdict(access, 0)->channel);
    }
    row_task_start(&access->task, worker);
}

void call_access_free(struct call_access *access)
{
    if (access != NULL) {
        row_task_abandon(&access->task);
        buf_free(&access->verdicts);
        free(access);
    }
}
