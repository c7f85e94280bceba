/* The reducer that erases a topic's finished messages, in bounded commands. */
#include "actors/queue/control/trim.h"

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
