/* Connects a consumer's steps with its lines. A step that has missed rows knows nothing, so its reports are ignored. */
#include "node/exec/call_remote.h"
#include "node/exec/reads/lines.h"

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

static const struct module_service services[] = {
    {SERVICE_LINE_TURN, serve_turn, true},         {SERVICE_LINE_DEMAND, serve_demand, true},
    {SERVICE_LINE_FORETOLD, serve_foretold, true}, {SERVICE_LINE_RACE, serve_race, true},
    {SERVICE_LINE_REPORT, serve_report, true},     {0}};

struct module line_service_module = {.services = services};
