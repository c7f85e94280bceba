/* Sends the promotion of a job to its partition. */
#include "actors/queue/procedures/promote_procedure.h"

#define PATH_PARAMETER (FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES)
#define TOPIC_FIELD FIELD_STRING(1, promote_in, topic, 1, LIMIT_TOPIC_BYTES, PATH_PARAMETER)
#define ID_FIELD FIELD_STRING(3, promote_in, id, 1, 64, FIELD_QUERY | FIELD_REQUIRED)
const struct field promote_message_fields[] = {TOPIC_FIELD, ID_FIELD, FIELDS_END};
const struct field promote_job_fields[] = {
    TOPIC_FIELD, FIELD_STRING(2, promote_in, group, 1, LIMIT_TOPIC_BYTES, PATH_PARAMETER), ID_FIELD, FIELDS_END};

static enum err promote_send(struct procedure *p)
{
    const struct promote_in *in = p->in;
    struct promote_state *state = p->state;
    struct address address;
    int64_t id;
    TRY(client_locate_message(p, in->id, &address, &id));
    FIELD_SET(promotion_fields, &state->command, struct promotion, message, id);
    if (in->group.len > 0) {
        FIELD_SET(promotion_fields, &state->command, struct promotion, group, in->group);
    }
    procedure_command(p, KIND_QUEUE, QUEUE_DO_PROMOTE, address, &state->command, true);
    return OK;
}

const struct step promote_steps[] = {
    {"find", client_find_to_manage, false}, {"send", promote_send, false}, {"respond", procedure_answer, false}, {0}};
