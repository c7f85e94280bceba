/* Sends the cancellation of a message to its partition. */
#include "actors/queue/procedures/cancel_procedure.h"

#include "actors/system/api_key_scopes.h"

static enum err cancel_send(struct procedure *p)
{
    const struct cancel_in *in = p->in;
    struct cancel_state *st = p->state;
    unsigned partition;
    uint64_t id;
    if (!queue_message_id_parse(in->id, &partition, &id) || id > INT64_MAX) {
        return ERR_NOT_FOUND;
    }
    FIELD_SET(cancel_ask_fields, &st->ask, struct cancel_ask, message, (int64_t)id);
    if (in->interrupt) {
        FIELD_SET(cancel_ask_fields, &st->ask, struct cancel_ask, interrupt, true);
    }
    if (in->force || in->interrupt) {
        if (!caller_has_scope(procedure_rows(p, 0), &p->caller, in->topic, NEEDS_THIS_TOPIC_BOTH)) {
            return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                               "The API key lacks a scope: force needs topics:read and topics:write");
        }
        FIELD_SET(cancel_ask_fields, &st->ask, struct cancel_ask, force, true);
    }
    for (unsigned shard = 0; shard < st->client.handle.shards; shard++) {
        if (client_partition(p, shard) == partition) {
            procedure_command(p, KIND_QUEUE, QUEUE_DO_CANCEL, client_address(p, shard), &st->ask, true);
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

const struct step cancel_steps[] = {
    {"find", client_find_to_publish, false}, {"send", cancel_send, false}, {"answer", procedure_answer, false}, {0}};
