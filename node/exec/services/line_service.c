/* Connects a consumer's steps with its lines. A step that has missed rows knows nothing, so its reports are ignored. */
#include "node/exec/call_remote.h"
#include "node/exec/reads/lines.h"

static void serve_enter(struct call *call, void *raw)
{
    struct line_enter_request *request = raw;
    const bool was_touched = call->wait.touched;
    request->has_existed = wait_enter_line(&call->wait, request->entry);
    if (was_touched && request->has_existed) { /* rows from before that touch would end a turn that has it */
        call_remote_forget(call, 1, call->procedure.partitions);
    }
}

static void serve_candidates(struct call *call, void *request)
{
    const struct line_member *member = wait_next_member(&call->wait, NULL);
    if (member != NULL && member->line != NULL) {
        *(uint64_t *)request = line_candidates(member->line);
    }
}

static void serve_narrow(struct call *call, void *request)
{
    struct line_member *member = wait_next_member(&call->wait, NULL);
    if (member != NULL && member->line != NULL && !call_has_missed(call)) {
        line_narrow(member, *(const uint64_t *)request);
    }
}

static void serve_turn(struct call *call, void *request)
{
    const struct line_member *member = wait_next_member(&call->wait, NULL);
    if (member != NULL && member->line != NULL) {
        *(struct line_turn *)request = member->turn;
    }
}

static void serve_demand(struct call *call, void *request)
{
    const struct line_demand *demand = request;
    struct line_member *member = NULL;
    while (!call_has_missed(call) && (member = wait_next_member(&call->wait, member)) != NULL) {
        if (member->line != NULL && id_eq(line_id(member->line), demand->id)) {
            line_share_turn(member, demand->consumers);
        }
    }
}

static void serve_race(struct call *call, void *request)
{
    const struct line_race *race = request;
    struct line_member *member = NULL;
    while (!call_has_missed(call) && (member = wait_next_member(&call->wait, member)) != NULL) {
        if (member->line != NULL && id_eq(line_id(member->line), race->id)) {
            line_end_race(member, race->has_won);
        }
    }
}

static void serve_foretold(struct call *call, void *request)
{
    struct line_member *member = NULL;
    while ((member = wait_next_member(&call->wait, member)) != NULL) {
        if (member->line != NULL && member->is_foretold) {
            *(struct id *)request = line_id(member->line);
        }
    }
}

static void serve_report(struct call *call, void *request)
{
    struct line_member *member = NULL;
    while (!call_has_missed(call) && (member = wait_next_member(&call->wait, member)) != NULL) {
        member->report = *(const struct line_report *)request;
    }
}

static const struct module_service services[] = {{SERVICE_LINE_ENTER, serve_enter, false},
                                                 {SERVICE_LINE_CANDIDATES, serve_candidates, true},
                                                 {SERVICE_LINE_NARROW, serve_narrow, true},
                                                 {SERVICE_LINE_TURN, serve_turn, true},
                                                 {SERVICE_LINE_DEMAND, serve_demand, true},
                                                 {SERVICE_LINE_FORETOLD, serve_foretold, true},
                                                 {SERVICE_LINE_RACE, serve_race, true},
                                                 {SERVICE_LINE_REPORT, serve_report, true},
                                                 {0}};

struct module line_service_module = {.services = services};
