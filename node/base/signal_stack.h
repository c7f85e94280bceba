/* An alternate signal stack, so that the handler of a fatal signal also runs after a stack overflow. */
#ifndef BELFRY_SIGNAL_STACK_H
#define BELFRY_SIGNAL_STACK_H

/* For the calling thread. Returns NULL if it has one already, as under a sanitizer. */
void *signal_stack_new(void);
/* On the same thread. NULL is allowed. */
void signal_stack_free(void *memory);

#endif
