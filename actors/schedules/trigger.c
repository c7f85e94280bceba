/* Publishes a schedule's message on request. */
#include "actors/schedules/trigger.h"

#include "actors/schedules/inner.h"

#define PATH_PARAMETER (FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES)
const struct field schedule_trigger_fields[] = {
    FIELD_STRING(1, schedule_trigger_in, topic, 1, LIMIT_TOPIC_BYTES, PATH_PARAMETER),
    FIELD_STRING(2, schedule_trigger_in, name, 1, LIMIT_TOPIC_BYTES, PATH_PARAMETER), FIELDS_END};

struct schedule_triggered {
    struct fieldset set;
    struct bytes id;
    bool skipped;
};
const struct field schedule_triggered_fields[] = {FIELD_STRING(1, schedule_triggered, id, 0, 0, FIELD_REQUIRED),
                                                  FIELD_BOOL(2, schedule_triggered, skipped, FIELD_REQUIRED),
                                                  FIELDS_NAMED("TriggeredSchedule")};

void schedule_trigger_take_key(void *in, const struct idempotency_key *key)
{
    publish_key_init(&((struct schedule_trigger_in *)in)->idempotency, key);
}

static enum err find(struct procedure *p)
{
    const struct schedule_trigger_in *in = p->in;
    struct schedule_trigger *trigger = p->state;
    TRY(topic_locate(p, &trigger->handle, in->topic));
    procedure_read(p, trigger->handle.home);
    trigger->handle.is_fresh = true;
    return OK;
}

static enum err publish(struct procedure *p)
{
    const struct schedule_trigger_in *in = p->in;
    struct schedule_trigger *trigger = p->state;
    struct topic_schedule schedule;
    struct queue_message_in message;
    TRY(topic_load(p, &trigger->handle));
    TRY(topic_authorize(p, &trigger->handle, USE_MANAGE));
    const struct queue_key key = schedule_key((uint64_t)trigger->handle.topic.tid, in->name);
    TRY(schedule_load(procedure_rows(p, trigger->handle.home), p->arena, key_of(&key), &schedule));
    if (SCHEDULE_HAS(&schedule, revoked_at)) {
        return reply_limit(p->reply, p->arena, ERR_CONFLICT, "The schedule is " SCHEDULE_REVOKED);
    }
    TRY(schedule_build_message(p, &schedule, p->wall_ms, &message));
    const struct publish_request request = {.handle = &trigger->handle,
                                            .source = SOURCE_SCHEDULE,
                                            .count = 1,
                                            .key = &in->idempotency,
                                            .stays_at_home = message.tenant.len == 0};
    queue_publish_init(p, &trigger->publish, &request);
    TRY(queue_publish_add(p, &trigger->publish, &message));
    return queue_publish(p, &trigger->publish);
}

static enum err respond(struct procedure *p)
{
    const struct schedule_trigger *trigger = p->state;
    const struct published *message = &trigger->publish.messages[0];
    struct schedule_triggered out = {0};
    struct buf id = {0};
    queue_message_id_add(&id, message->partition, message->id);
    FIELD_SET(schedule_triggered_fields, &out, struct schedule_triggered, id, buf_bytes(&id));
    FIELD_SET(schedule_triggered_fields, &out, struct schedule_triggered, skipped,
              message->outcome == PUBLISH_DUPLICATE);
    reply_struct(p->reply, schedule_triggered_fields, &out);
    buf_free(&id);
    if (trigger->publish.is_replay) {
        buf_add_lit(&p->reply->headers, "Idempotency-Replayed: true\r\n");
    }
    return procedure_done(p);
}

const struct step schedule_trigger_steps[] = {
    {"find", find, false}, {"publish", publish, false}, {"respond", respond, false}, {0}};
