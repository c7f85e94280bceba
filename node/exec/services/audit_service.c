/* Lets procedures write audit records, and wait for the log (actors/shared/audit_lines.h). */
#include "actors/shared/audit_lines.h"
#include "node/base/log.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/exec/services/audit.h"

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

struct module audit_service_module = {.services = services};
