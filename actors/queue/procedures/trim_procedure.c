/* Trims each partition of a topic, one bounded command after another. */
#include "actors/queue/procedures/trim_procedure.h"

#include "actors/shared/follow_up.h"

enum { TRIM_FIND, TRIM_SYNC, TRIM_SEND, TRIM_SENT };

/* A shard that has not heard of a new group or a seek yet would take that group's messages for finished. */
static enum err trim_sync(struct procedure *p)
{
    const struct client *client = p->state;
    const unsigned home = client->handle.home, partition = client_partition(p, client->shard);
    if (client->shard > 0 && follow_ups_are_pending(procedure_rows(p, home), partition)) {
        procedure_deliver_follow_ups(p, home, partition);
    }
    return OK;
}

static enum err trim_send(struct procedure *p)
{
    struct trim_state *st = p->state;
    procedure_command(p, KIND_QUEUE, QUEUE_DO_TRIM, client_address(p, st->client.shard), &st->step, false);
    return OK;
}

static enum err trim_sent(struct procedure *p)
{
    struct trim_state *st = p->state;
    struct trim_step step = {0};
    TRY(field_unpack(trim_step_fields, buf_bytes(&p->answer.body), &step));
    st->step = step;
    if (step.end != 0) {
        procedure_goto(p, TRIM_SEND);
        return OK;
    }
    if (++st->client.shard < st->client.handle.shards) {
        procedure_read(p, st->client.handle.home);
        procedure_goto(p, TRIM_SYNC);
        return OK;
    }
    FIELD_CLEAR(trim_step_fields, &step, struct trim_step, end);
    reply_struct(p->reply, trimmed_fields, &step);
    return procedure_done(p);
}

const struct step trim_steps[] = {[TRIM_FIND] = {"find", client_find_to_manage, false},
                                  [TRIM_SYNC] = {"sync", trim_sync, false},
                                  [TRIM_SEND] = {"send", trim_send, false},
                                  [TRIM_SENT] = {"sent", trim_sent, false},
                                  {0}};
