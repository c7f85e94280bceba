/* The row of the chat pipeline, and the request with which the facade hands it a message. */
#include "actors/shared/chat_pipeline.h"

#include "actors/features.h"
#include "actors/shared/topic_name.h"

const struct field chat_stage_fields[] = {FIELD_BLOB(1, chat_stage, topic, LIMIT_TOPIC_BYTES),
                                          FIELD_INT(2, chat_stage, tid, 0, INT64_MAX, 0),
                                          FIELD_BOOL(3, chat_stage, is_removed, 0), FIELDS_END};
const struct field chat_pipeline_fields[] = {
    FIELD_INT(1, chat_pipeline, version, 0, INT64_MAX, 0),
    FIELD_OBJECTS(2, chat_pipeline, stages, chat_stage_fields, struct chat_stage, 0, LIMIT_CHAT_STAGES_KEPT, 0),
    {FIELD_AT(TYPE_BOOL, 3, chat_pipeline, strict, 0), .since = STRICT_PIPELINE_SINCE},
    {FIELD_AT(TYPE_BOOL, 4, chat_pipeline, is_lenient, 0), .since = PIPELINE_DEFAULT_SINCE},
    FIELDS_END};

enum err chat_pipeline_load(struct rows *rows, struct arena *arena, struct chat_pipeline *out)
{
    struct bytes packed;
    *out = (struct chat_pipeline){0};
    enum err err = rows_get(rows, TABLE_CHAT_PIPELINE, CHAT_PIPELINE_KEY, &packed);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return field_unpack(chat_pipeline_fields, arena_copy(arena, packed), out);
}

bool chat_stage_next(struct bytes *stages, struct chat_stage *out)
{
    struct bytes item;
    *out = (struct chat_stage){0};
    return field_objects_next(stages, &item) && field_unpack(chat_stage_fields, item, out) == OK;
}

bool chat_pipeline_is_active(const struct chat_pipeline *pipeline)
{
    struct bytes stages = pipeline->stages;
    struct chat_stage first;
    return chat_stage_next(&stages, &first) && !first.is_removed;
}

bool chat_pipeline_names(const struct chat_pipeline *pipeline, struct bytes topic)
{
    struct chat_stage stage;
    for (struct bytes stages = pipeline->stages; chat_stage_next(&stages, &stage);) {
        if (bytes_eq(topic, stage.topic) || bytes_eq(topic, CHAT_DELIVERY_TOPIC)) {
            return true;
        }
    }
    return false;
}

void chat_pipeline_submit(struct procedure *p, const struct chat_submission *message)
{
    const struct kind *routing = kind_find(KIND_ROUTING);
    p->services->operate(p, routing, kind_op(routing, ROUTING_SUBMIT_CHAT), message);
}
