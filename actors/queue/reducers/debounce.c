/* Limits how long replacements can postpone a unique message. */
#include "actors/queue/reducers/debounce.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/reducers/job.h"
#include "actors/queue/rows/metadata.h"

enum err debounce_bound(struct queue *queue, struct queue_message *message, int64_t *delay_ms)
{
    struct message_metadata metadata;
    message_metadata_read(message, &metadata);
    if (metadata.max_delay_ms == 0 || queue->ctx->known < JOB_OPTIONS_SINCE) {
        return OK;
    }
    if (message->id != 0) {
        struct job_found old;
        TRY(job_find(queue, NULL, message->id, &old));
        message->published_at = MIN(message->published_at, old.message.published_at);
    }
    const int64_t left_ms = message->published_at + metadata.max_delay_ms - queue->ctx->now_ms;
    *delay_ms = MIN(*delay_ms, MAX(left_ms, 0));
    return OK;
}
