/* Observes what reducers spend, in belfry_replay alone.
 *
 * A reducer stops when a counter reaches its limit, so the amounts decide which rows an entry writes. But a changed
 * amount shows in the rows only of an entry that reaches the limit. So the amounts themselves are compared: each entry
 * of a stored log must add to each counter what it did in its release.
 *
 * Most counters are local variables, which the linker cannot reach. spending.sed therefore puts SPENDS around each
 * statement that adds to one, in a copy of its source file. The shipped binary has no code for this. */
#ifndef BELFRY_TESTS_STORED_SPENDING_H
#define BELFRY_TESTS_STORED_SPENDING_H

#include <stdint.h>

#define SPENDS(name, counter, ...)                                          \
    do {                                                                    \
        const uint64_t counter_before = (counter);                          \
        __VA_ARGS__;                                                        \
        spending_add(#name, counter_before, (counter), __FILE__, __LINE__); \
    } while (0)

void spending_add(const char *name, uint64_t before, uint64_t after, const char *file, int line);

/* Prints "spent PARTITION INDEX NAME=AMOUNT... # OPERATION" for what was added since the last call, if anything. */
void spending_print_entry(unsigned partition, uint64_t index, const char *operation);
/* Prints "reached FILE:LINE" for each statement that has added anything, and "limit NAME VALUE" for the counters'
 * limits and units. */
void spending_print_summary(void);

#endif
