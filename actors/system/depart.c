/* Checks and records an operator's removal of a node. */
#include "actors/system/depart.h"

#include "actors/system/layout.h"
#include "actors/system/system.h"
#include "node/base/limits.h"

enum { REPLICA_BYTES = 8, STAYING_BYTES_MAX = LIMIT_PEERS * REPLICA_BYTES };

const struct field system_depart_fields[] = {FIELD_BLOB(1, system_depart, replica, REPLICA_BYTES),
                                             FIELD_BLOB(2, system_depart, staying, STAYING_BYTES_MAX),
                                             FIELD_BOOL(3, system_depart, hands_over, 0), FIELDS_END};

bool system_is_departing(struct rows *rows, struct bytes replica)
{
    struct bytes value;
    return rows_get(rows, TABLE_RETIRED, replica, &value) == OK || system_is_leaving(rows, replica);
}

enum err system_depart_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct system_depart *in = raw;
    if (in->staying.len % REPLICA_BYTES != 0) {
        return ERR_BAD_REQUEST;
    }
    for (size_t at = 0; at < in->staying.len; at += REPLICA_BYTES) {
        if (system_is_departing(ctx->rows, bytes_of(in->staying.ptr + at, REPLICA_BYTES))) {
            return ERR_PRECONDITION_FAILED;
        }
    }
    if (in->hands_over) {
        return system_place_reduce(ctx, &(struct system_place){.leaving = in->replica}, reply);
    }
    return system_retire_reduce(ctx, &(struct retire){.replica = in->replica}, reply);
}

enum err system_depart_prepare(struct procedure *p, const struct id *node, bool hands_over, struct system_depart *out)
{
    struct quorum_check check = {.rows = procedure_rows(p, 0), .node = *node};
    enum err err = OK;
    procedure_ask(p, SERVICE_QUORUM_CHECK, &check);
    if (check.is_too_early) {
        return ERR_NO_QUORUM;
    }
    if (check.refusal.len > 0) {
        err = reply_limit(p->reply, p->arena, ERR_CONFLICT, "The node cannot be removed, because %.*s",
                          (int)check.refusal.len, (const char *)check.refusal.ptr);
    }
    FIELD_SET(system_depart_fields, out, struct system_depart, replica, system_replica(node));
    FIELD_SET(system_depart_fields, out, struct system_depart, staying,
              arena_copy(p->arena, buf_bytes(&check.staying)));
    FIELD_SET(system_depart_fields, out, struct system_depart, hands_over, hands_over);
    buf_free(&check.staying);
    buf_free(&check.refusal);
    return err;
}
