/* Seals and unseals a partition of a topic that is being withdrawn. */
#include "actors/queue/control/withdrawal.h"

#include "actors/features.h"
#include "actors/queue/reducers/manage.h"
#include "actors/queue/reducers/ownership.h"

const struct field withdrawal_seal_fields[] = {
    FIELD_BOOL(1, withdrawal_seal, is_sealed, 0),
    {FIELD_AT(TYPE_INT, 2, withdrawal_seal, if_published, 0), .max = INT64_MAX, .since = CONDITIONS_SINCE},
    FIELDS_END};

enum err withdrawal_seal_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct withdrawal_seal *in = raw;
    struct queue queue;
    (void)reply;
    TRY(queue_open(&queue, ctx, ctx->key));
    TRY(topic_check_deletion(&queue));
    TRY(QUEUE_CHECK_PUBLISHED(&queue, withdrawal_seal_fields, in, struct withdrawal_seal));
    queue.state.sealed_until = in->is_sealed ? ctx->now_ms + WITHDRAWAL_SEAL_MS : 0;
    queue.changed = true;
    return queue_save(&queue);
}
