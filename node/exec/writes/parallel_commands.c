/* Submits a group of commands, and resumes the call that waits for them. */
#include "node/exec/writes/parallel_commands.h"

#include <stdlib.h>

#include "node/core/module.h"
#include "node/exec/background/page_budget.h"
#include "node/exec/call_remote.h"
#include "node/exec/writes/completion.h"
#include "node/partition/forward.h"
#include "node/remote/fetch.h"
#include "node/remote/views.h"

extern struct module parallel_commands_module;

struct group_command {
    struct command_group *group; /* NULL: it has ended */
    struct command_options options;
};

struct command_group {
    struct list link;  /* in the worker's groups */
    struct call *call; /* NULL: it waits no more, and `commands` may be gone */
    struct parallel_commands commands;
    struct timer deadline;
    size_t in_flight, awaited;
    bool was_forwarded;
    struct group_command sent[];
};

static void detach(void *job)
{
    struct command_group *group = job;
    timers_clear(&group->call->worker->worker.timers, &group->deadline);
    group->call = NULL;
}

static void resume_call(struct command_group *group)
{
    struct call *call = group->call;
    if (group->was_forwarded) {
        fetches_count_round_trip(call->worker->node);
    }
    detach(group);
    call_release(call, detach);
    call_remote_forget(call, 1, call->procedure.partitions);
    call_resume(call, OK);
}

static void on_deadline(struct timer *timer)
{
    resume_call(container_of(timer, struct command_group, deadline));
}

static void end_command(struct group_command *sent, enum err err)
{
    sent->group = NULL;
    if (sent->options.ended != NULL) {
        sent->options.ended(sent->options.data, err);
    }
}

static void on_ended(struct submission *submission)
{
    struct group_command *sent = submission->data;
    struct command_group *group = sent->group;
    struct node *node = submission->partition->node;
    enum err err = submission->err != OK ? submission->err : submission->outcome->err;
    views_note_change(node, submission->partition->number);
    if (group->call != NULL) {
        struct parallel_command *command = &group->commands.list[sent - group->sent];
        command->err = err;
        command->index = err == OK ? submission->outcome->reply.index : 0;
        command->body =
            err == OK ? arena_copy(group->call->arena, buf_bytes(&submission->outcome->reply.body)) : BYTES_NONE;
    }
    if (submission->by != 0 && submission->by != node->replica) {
        group->was_forwarded = true;
    }
    submission_free(submission);
    end_command(sent, err);
    if (sent->options.is_awaited && --group->awaited == 0 && group->call != NULL) {
        resume_call(group);
    }
    if (--group->in_flight == 0) {
        list_remove(&group->link);
        free(group);
    }
}

struct command_group *command_group_new(struct call *call, const struct parallel_commands *commands)
{
    CHECK(commands->len > 0);
    struct command_group *group = mem_zalloc(sizeof *group + commands->len * sizeof *group->sent);
    list_add_tail(module_worker_state(call->worker, &parallel_commands_module), &group->link);
    group->call = call;
    group->commands = *commands;
    group->in_flight = commands->len;
    group->deadline.fire = on_deadline;
    call_outermost(call)->has_written = true;
    return group;
}

size_t command_group_send(struct command_group *group, size_t number, struct command_options options)
{
    struct call *call = group->call;
    struct parallel_command *request = &group->commands.list[number];
    struct command command = {.kind = group->commands.kind,
                              .op = request->op != 0 ? request->op : group->commands.op,
                              .key = group->commands.key,
                              .role = ROLE_ADMIN};
    struct submission *submission = page_budget_make(call, request->partition, &command, request->in);
    size_t bytes = submission->payload.len;
    request->err = ERR_TIMEOUT;
    group->sent[number] = (struct group_command){group, options};
    group->awaited += options.is_awaited;
    submission->done = on_ended;
    submission->data = &group->sent[number];
    if (call->trace != NULL) {
        submission->trace = *call->trace;
    }
    page_budget_submit(submission);
    return bytes;
}

void command_group_await(struct command_group *group, int64_t wait_ms)
{
    if (group->awaited == 0) {
        group->call = NULL;
        return;
    }
    call_await_job(group->call, group, detach, 0);
    worker_timer(&group->call->worker->worker, &group->deadline, wait_ms);
}

static void serve(struct call *call, void *request)
{
    const struct parallel_commands *commands = request;
    if (commands->len == 0) {
        return;
    }
    struct command_group *group = command_group_new(call, commands);
    for (size_t i = 0; i < commands->len; i++) {
        (void)command_group_send(group, i, (struct command_options){.is_awaited = true});
    }
    command_group_await(group, LIMIT_COMMIT_MS);
}

static void *create(struct node_worker *worker)
{
    struct list *groups = mem_alloc(sizeof *groups);
    (void)worker;
    list_init(groups);
    return groups;
}

/* A stopping node drops submissions that are not yet applied, without a callback. Their groups end here. */
static void destroy(void *state)
{
    struct list *groups = state;
    for (struct list *link = groups->next, *next = NULL; link != groups; link = next) {
        struct command_group *group = container_of(link, struct command_group, link);
        next = link->next;
        for (size_t i = 0; i < group->commands.len; i++) {
            if (group->sent[i].group != NULL) {
                end_command(&group->sent[i], ERR_SHUTTING_DOWN);
            }
        }
        free(group);
    }
    free(groups);
}

static const struct module_service services[] = {{SERVICE_PARALLEL_COMMANDS, serve, false}, {0}};

struct module parallel_commands_module = {.worker_create = create, .worker_destroy = destroy, .services = services};
