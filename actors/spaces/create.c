/* Chooses the partition of a new community, so that those of one creator spread over the cluster. */
#include "actors/auth/auth.h"
#include "actors/services/idempotency.h"
#include "actors/services/leaders.h"
#include "actors/shared/placement.h"
#include "actors/spaces/inner.h"

/* Errors: ERR_NOT_FOUND, the partition keeps no response to the request's Idempotency-Key. */
static enum err find_response(struct procedure *p, unsigned partition)
{
    struct idempotency_request key = procedure_idempotency(p);
    struct bytes value;
    return key.row.len == 0 ? ERR_NOT_FOUND : rows_get(procedure_rows(p, partition), key.table, key.row, &value);
}

static enum err read_creator(struct procedure *p)
{
    struct address home;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &home));
    membership_quota_read(p, home.partition);
    return OK;
}

/* An Idempotency-Key decides, or else chance. *out stays the creator's partition if the request was first made there,
 * as all were before SPREAD_SPACES_SINCE. */
static enum err spread(struct procedure *p, unsigned *out)
{
    struct space_in *in = &((struct space_create_state *)p->state)->in;
    struct bytes row = procedure_idempotency(p).row;
    struct account account;
    uint64_t chance;
    enum err kept = find_response(p, *out);
    enum err err = account_find(procedure_rows(p, *out), p->caller.account, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    FIELD_SET(space_create_command_fields, in, struct space_in, owner, arena_copy(p->arena, account.username));
    if (kept != ERR_NOT_FOUND) {
        return kept;
    }
    p->services->random(p, &chance, sizeof chance);
    *out = row.len > 0 ? partition_of_name(row, p->partitions) : placement_pick_any(p, chance);
    return OK;
}

static enum err send_create(struct procedure *p)
{
    struct space_create_state *st = p->state;
    struct address address;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    st->in = *(const struct space_in *)p->in;
    TRY(spaces_check_name(p, st->in.name));
    TRY(spread(p, &address.partition));
    MEMBERSHIP_QUOTA_SEND(space_create_command_fields, &st->in, struct space_in, p, address.partition);
    procedure_command(p, KIND_SPACES, SPACES_DO + SPACE_CREATE, address, &st->in, true);
    return OK;
}

const struct step space_create_steps[] = {
    {"read", read_creator, false}, {"command", send_create, false}, {"answer", procedure_answer, false}, {0}};
