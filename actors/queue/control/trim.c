/* The reducer and the procedure that erase a topic's finished messages, in bounded commands. */
#include "actors/queue/control/trim.h"

#include "actors/shared/follow_up.h"

#define TOTALS                                                    \
    FIELD_INT(1, trim_step, count, 0, INT64_MAX, FIELD_REQUIRED), \
        FIELD_INT(2, trim_step, bytes, 0, INT64_MAX, FIELD_REQUIRED)
const struct field trim_step_fields[] = {TOTALS, FIELD_INT(3, trim_step, end, 0, INT64_MAX, 0), FIELDS_END};
const struct field trimmed_fields[] = {TOTALS, FIELDS_NAMED("Trimmed")};
#define STEP_SET(step, member, value) FIELD_SET(trim_step_fields, step, struct trim_step, member, (int64_t)(value))

enum err trim_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct trim_step step = *(const struct trim_step *)raw;
    struct queue queue;
    bool more;
    TRY(queue_open(&queue, ctx, ctx->key));
    TRY(topic_allows(&queue.topic, &ctx->caller, USE_MANAGE) ? OK : ERR_FORBIDDEN);
    const uint64_t retained = queue.state.retained, bytes = queue.state.bytes;
    if (step.end == 0) {
        STEP_SET(&step, end, queue.state.next);
        queue.state.swept = 0;
    }
    TRY(queue_erase_finished(&queue, (uint64_t)step.end, &more));
    if (!more) {
        STEP_SET(&step, end, 0);
        queue.state.swept = 0; /* what is finished later is retained as usual */
    }
    STEP_SET(&step, count, (uint64_t)step.count + retained - queue.state.retained);
    STEP_SET(&step, bytes, (uint64_t)step.bytes + bytes - queue.state.bytes);
    reply_struct(reply, trim_step_fields, &step);
    queue.changed = true;
    return queue_save(&queue);
}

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
