/* While UNDECLARED_COMMANDS is set, no command counts as having declared its completion. */
#include <stdlib.h>

#include "node/exec/writes/completion.h"
#include "tests/hooks/hooks.h"

HOOK(completion_check);

void hooked_completion_check(struct call *call, const struct op *op, unsigned partition)
{
    const struct op undeclared = {.name = op->name};
    real_completion_check(call, getenv("UNDECLARED_COMMANDS") != NULL ? &undeclared : op, partition);
}
