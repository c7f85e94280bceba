/* Decides when a command has spent its budget. */
#include "actors/shared/budget.h"

#include "actors/features.h"

bool budget_is_spent_since(const struct command_context *ctx, uint64_t start)
{
    return ctx->spent - start >= BUDGET_UNITS && ctx->known >= BUDGET_SINCE;
}
