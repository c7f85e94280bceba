/* The size of a background command (struct op_background). The node decides it, by what its replicas must read from the
 * disk (node/exec/background/page_budget.h). */
#ifndef BELFRY_ACTORS_SERVICES_PAGE_BUDGET_H
#define BELFRY_ACTORS_SERVICES_PAGE_BUDGET_H

#include "actors/procedure.h"

enum { SERVICE_BATCH_SIZE = SERVICE_ID('b', 't', 's', 'z') };
struct batch_size_request {
    uint8_t kind, op;
    unsigned partition; /* that gets the command */
    unsigned limit;     /* items of a command while all pages are in memory */
};

/* For a procedure that chooses the items: how many it may put into the command, from 1 to request.limit. */
static inline unsigned procedure_batch_size(struct procedure *p, struct batch_size_request request)
{
    procedure_ask(p, SERVICE_BATCH_SIZE, &request);
    return request.limit;
}

/* For a reducer that chooses them: how many it may take, from 1 to `limit`. */
static inline unsigned context_batch_size(const struct command_context *ctx, unsigned limit)
{
    return ctx->max_items > 0 && ctx->max_items < limit ? ctx->max_items : limit;
}

/* For op_background.items, of a field of TYPE_OBJECTS. */
static inline unsigned batch_count_objects(struct bytes objects)
{
    unsigned count = 0;
    for (struct bytes item; field_objects_next(&objects, &item);) {
        count++;
    }
    return count;
}

#endif
