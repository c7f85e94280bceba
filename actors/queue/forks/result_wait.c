/* Answers whether a parent still needs its children's records, and erases those that it does not. */
#include "actors/queue/forks/result_wait.h"

#include "actors/queue/reducers/job_record.h"
#include "actors/queue/reducers/job_view.h"

/* Errors: ERR_NOT_FOUND, its topic, group or message is gone; ERR_OVERLOADED. */
static enum err find_parent(struct command_context *ctx, const struct fork_link *link, struct job_view *out)
{
    struct queue queue;
    struct queue_group *group;
    TRY(queue_open_tid(&queue, ctx, (uint64_t)link->tid));
    TRY(queue_group_load(&queue, (uint32_t)link->gid, &group));
    return job_view_find(&queue, group, (uint64_t)link->id, NULL, out);
}

/* A parent among too many deliveries to search gets no answer. */
static enum err answer(struct command_context *ctx, const struct fork_report *questions, size_t len)
{
    struct fork_link link = {0};
    struct job_view parent;
    TRY(field_unpack(fork_link_fields, questions->link, &link));
    const enum err err = budget_is_spent(ctx) ? ERR_OVERLOADED : find_parent(ctx, &link, &parent);
    if (err == ERR_OVERLOADED || (err == OK && (!job_status_is_final(parent.status) || parent.job.state == JOB_DEAD))) {
        return OK;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    for (size_t i = 0; i < len; i++) {
        TRY(fork_report_release(ctx, questions[i].record));
    }
    return OK;
}

static enum err release(struct command_context *ctx, const struct child_record *record)
{
    struct queue queue;
    const enum err err = queue_open_tid(&queue, ctx, (uint64_t)record->tid);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(job_record_release(&queue, (uint64_t)record->id, (uint32_t)record->gid));
    return queue_save(&queue);
}

enum err result_wait_take(struct command_context *ctx, const struct fork_report *reports, size_t len)
{
    if (reports->link.len > 0) {
        return answer(ctx, reports, len);
    }
    for (size_t i = 0; i < len; i++) {
        TRY(release(ctx, &reports[i].record));
    }
    return OK;
}
