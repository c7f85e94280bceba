#include "actors/presence/presence.h"

#include "actors/presence/inner.h"
#include "actors/presence/limits.h"
#include "actors/services/typing.h"
#include "actors/spaces/spaces.h"

const char *const presence_names[] = {"offline", "idle", "online", NULL};

/* ---- POST /v1/channels/{id}/typing ---- */

struct typing_in {
    struct fieldset set;
    struct id id;
};
static const struct field typing_in_fields[] = {FIELD_ID(1, typing_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};

static enum err typing_read(struct procedure *p)
{
    const struct typing_in *in = p->in;
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_FORBIDDEN; /* the operator has no account */
    }
    if (!id_is_placed(in->id, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    procedure_read(p, id_partition(in->id));
    return OK;
}

/* Who may not write there does not type there. On a wall nobody answers, so nobody waits for what its owner writes. */
static enum err typing_tell(struct procedure *p)
{
    const struct typing_in *in = p->in;
    struct channel_access access;
    TRY(channel_access(procedure_rows(p, id_partition(in->id)), in->id, &p->caller, &access));
    if ((access.rights & RIGHT_SEND) == 0 || access.type == CHANNEL_WALL) {
        return ERR_FORBIDDEN;
    }
    if (!access.unheard) {
        procedure_typing(p, in->id, true);
    }
    return OK;
}

static const struct step typing_steps[] = {{"read", typing_read, false}, {"tell", typing_tell, false}, {0}};

/* ---- the kind ---- */

static const struct table tables[] = {{0}};

#define IN(table, type) .in = table, .in_size = sizeof(struct type)
static const struct op ops[] = {{1, OP_STREAM, 0, ROLE_USER, 200, "stream_presence", METHOD_GET, "/v1/presence",
                                 "Stream presence and typing indicators of friends or community members",
                                 IN(presence_in_fields, presence_in), .address = presence_address,
                                 .watches = presence_watches, .stream = presence_stream,
                                 .every_ms = LIMIT_PRESENCE_LOOK_MS, .scope = NEEDS_CHANNELS_READ},
                                {2, OP_PROCEDURE, OP_WHEN_FULL, ROLE_USER, 204, "type_in_channel", METHOD_POST,
                                 "/v1/channels/{id}/typing", "Send a typing indicator", IN(typing_in_fields, typing_in),
                                 .steps = typing_steps, .scope = NEEDS_THIS_CHANNEL_WRITE},
                                {0}};

const struct kind presence_kind = {
    .id = KIND_PRESENCE, .name = "presence", .tables = tables, .ops = ops, .repeatable = true};
