/* Shows a topic's settings and counters. */
#include "actors/queue/inspection/inspect.h"

#include "actors/queue/procedures/client.h"
#include "actors/queue/rows/topic_usage.h"

#define OUT(member, value) FIELD_SET(topic_out_fields, out, struct topic_out, member, value)

void client_answer(struct procedure *p, struct topic_out *out, const struct topic *topic)
{
    struct buf row = {0};
    client_settings(out, topic, p->known);
    reply_struct(p->reply, topic_out_fields, out);
    field_pack(&row, topic_fields, topic);
    p->reply->tag = tag_of(topic->name, buf_bytes(&row));
    p->reply->live = true; /* the numbers change all the time */
    buf_free(&row);
}

void inspect_add_numbers(struct topic_out *out, const struct topic_state *state)
{
    int64_t groups = state->groups;
    OUT(messages, out->messages + (int64_t)state->retained);
    OUT(delayed, out->delayed + (int64_t)state->delayed);
    OUT(bytes, out->bytes + (int64_t)(state->bytes + state->returned_bytes));
    OUT(published, out->published + (int64_t)state->published);
    OUT(duplicates, out->duplicates + (int64_t)state->duplicates);
    OUT(dropped, out->dropped + (int64_t)state->dropped);
    OUT(groups, out->groups > groups ? out->groups : groups);
    if (state->dedups > 0) {
        OUT(dedup_bytes, out->dedup_bytes + (int64_t)topic_dedup_bytes(state));
    }
    if (state->ends.bytes > 0) {
        OUT(result_bytes, out->result_bytes + (int64_t)state->ends.bytes);
    }
}

static enum err get_found(struct procedure *p)
{
    TRY(client_found(p));
    return client_may(p, USE_CONSUME) == OK || client_may(p, USE_PUBLISH) == OK ? OK : ERR_NOT_FOUND;
}

static enum err topic_inspect(struct procedure *p)
{
    struct client *st = p->state;
    struct topic_state state;
    uint64_t tid;
    inspect_hint_stats(p, PROBE_GROUP, BYTES_NONE);
    TRY(inspect_open_shard(p, &tid, &state));
    inspect_add_numbers(&st->out, &state);
    if (!inspect_next_shard(p)) {
        client_answer(p, &st->out, &st->handle.topic);
    }
    return OK;
}

const struct step get_topic_steps[] = {{"find", client_find_fresh, false},
                                       {"found", get_found, false},
                                       {"read", inspect_read, false},
                                       {"look", topic_inspect, false},
                                       {0}};
