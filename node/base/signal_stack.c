/* Installs and removes a thread's alternate signal stack. */
#include "node/base/signal_stack.h"

#include <signal.h>
#include <stdlib.h>

#include "node/base/check.h"

enum { STACK_BYTES = 64 << 10 };

void *signal_stack_new(void)
{
    stack_t stack;
    if (sigaltstack(NULL, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) {
        return NULL;
    }
    stack = (stack_t){.ss_sp = mem_alloc(STACK_BYTES), .ss_size = STACK_BYTES};
    (void)sigaltstack(&stack, NULL);
    return stack.ss_sp;
}

void signal_stack_free(void *memory)
{
    if (memory != NULL) {
        (void)sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
        free(memory);
    }
}
