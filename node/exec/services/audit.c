#include "node/exec/services/audit.h"

#include "actors/shared/audit_lines.h"
#include "node/base/log_progress.h"
#include "node/core/module.h"
#include "node/exec/call.h"

static struct log_line begin_line(struct log *log, const struct audit_source *by, struct bytes action,
                                  struct bytes user, struct bytes detail)
{
    struct log_line line = log_begin(log, LOG_INFO, "audit");
    log_str(&line, "action", action);
    if (user.len > 0) {
        log_person(&line, "user", user);
    }
    if (detail.len > 0) {
        log_str(&line, "detail", detail);
    }
    if (!id_is_none(by->account)) {
        char text[ID_TEXT_BYTES];
        id_format(by->account, text);
        log_word(&line, "by", bytes_of(text, sizeof text));
    }
    log_remote(&line, "remote", by->remote);
    log_str(&line, "request_id", by->request_id);
    return line;
}

void audit_write(struct log *log, const struct audit_source *by, const char *action, struct bytes user,
                 struct bytes detail)
{
    struct log_line line = begin_line(log, by, bytes_str(action), user, detail);
    log_end(&line);
}

void audit_write_record(struct log *log, const struct audit_record *record)
{
    const struct audit_source by = {record->by, record->remote, record->request_id};
    struct bytes rest = record->lines, item;
    while (field_objects_next(&rest, &item)) {
        struct audit_action action = {0};
        if (field_unpack(audit_action_fields, item, &action) != OK) {
            continue;
        }
        struct log_line line = begin_line(log, &by, action.action, action.user, action.detail);
        if (record->changed_at != 0) {
            log_int(&line, "changed_at_ms", record->changed_at);
        }
        log_end(&line);
    }
}

static void serve_record(struct call *call, void *record)
{
    audit_write_record(call->worker->node->log, record);
}

enum { FLUSH_POLL_MS = 1, FLUSH_WAIT_MS = 1000 };

struct audit_flush {
    struct timer timer;
    struct call *call;
    uint64_t position;
    int64_t until_ms;
};

static void abandon_flush(void *job)
{
    struct audit_flush *flush = job;
    timers_clear(&flush->call->worker->worker.timers, &flush->timer);
}

static void poll_flush(struct timer *timer)
{
    const struct audit_flush *flush = container_of(timer, struct audit_flush, timer);
    struct node_worker *worker = flush->call->worker;
    if (log_is_flushed(worker->node->log, flush->position) || worker->worker.now_ms >= flush->until_ms) {
        call_release(flush->call, abandon_flush);
        call_resume(flush->call, OK);
    } else {
        worker_timer(&worker->worker, timer, FLUSH_POLL_MS);
    }
}

static void serve_flush(struct call *call, void *request)
{
    struct audit_flush *flush = arena_alloc(call->arena, sizeof *flush);
    (void)request;
    *flush = (struct audit_flush){.timer.fire = poll_flush,
                                  .call = call,
                                  .position = log_begin_flush(call->worker->node->log),
                                  .until_ms = call->worker->worker.now_ms + FLUSH_WAIT_MS};
    worker_timer(&call->worker->worker, &flush->timer, FLUSH_POLL_MS);
    call_await_job(call, flush, abandon_flush, 0);
}

static const struct module_service services[] = {
    {SERVICE_AUDIT_FLUSH, serve_flush}, {SERVICE_AUDIT_RECORD, serve_record}, {0}};

struct module audit_module = {.services = services};
