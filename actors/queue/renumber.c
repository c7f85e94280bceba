/* Moves message numbers beyond those of a lost history. */
#include "actors/queue/renumber.h"

#include "actors/queue/topic.h"
#include "actors/restored.h"

static enum err skip_in_topic(struct rows *rows, uint64_t tid, uint64_t count)
{
    struct topic_state state;
    struct bytes name;
    TRY(topic_state_find(rows, tid, &state, &name));
    state.next += count;
    return topic_state_put(rows, tid, &state, name);
}

enum err queue_skip_numbers(struct rows *rows, uint64_t count)
{
    struct walk walk = walk_of(rows, TABLE_TOPIC, BYTES_NONE);
    struct bytes name, packed;
    enum err err;
    while ((err = walk_next(&walk, &name, &packed)) == OK) {
        struct topic topic = {0};
        TRY(field_unpack(topic_fields, packed, &topic));
        TRY(skip_in_topic(rows, (uint64_t)topic.tid, count));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* The log index has skipped as many entries as the topics have numbers. */
uint64_t queue_first_number(const struct command_context *ctx)
{
    return context_is_restored(ctx) ? ctx->version - RESTORED_INDEX + 1 : 1;
}
