/* Moves message numbers beyond those of a lost history. */
#include "actors/queue/reducers/renumber.h"

#include "actors/queue/reducers/receipts.h"
#include "actors/restored.h"

/* A receipt of the lost history must not pass for one that was acknowledged. */
static enum err skip_in_context(struct command_context *ctx, uint64_t tid, uint64_t count)
{
    struct queue queue;
    TRY(queue_open_tid(&queue, ctx, tid));
    TRY(queue_all_groups(&queue));
    for (struct queue_group *group = queue.groups; group != NULL; group = group->next) {
        TRY(receipts_forget(ctx->rows, tid, group));
    }
    queue.state.next += count;
    queue.changed = true;
    return queue_save(&queue);
}

static enum err skip_in_topic(struct rows *rows, uint64_t tid, uint64_t count)
{
    struct arena arena = {0};
    struct command_context ctx = {.rows = rows, .arena = &arena};
    enum err err = skip_in_context(&ctx, tid, count);
    arena_close(&arena);
    return err;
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
