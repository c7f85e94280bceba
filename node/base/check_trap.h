/* Turns a failed CHECK into a return, for code that changes no shared state and holds no lock. What that code has
 * allocated outside its caller's arenas and buffers leaks. */
#ifndef BELFRY_BASE_CHECK_TRAP_H
#define BELFRY_BASE_CHECK_TRAP_H

#include "node/base/check.h"

/* Gets each trapped failure, before the stack is unwound. Without a reporter nothing is trapped, so unit tests and
 * fuzzers abort. */
typedef void check_trap_reporter(const char *text);
void check_trap_set_reporter(check_trap_reporter *report);

/* Calls the function, and returns false if a CHECK has failed in it. Lack of memory still ends the process, and so does
 * a failure in an activity (activity.h) that the function enters, such as a reducer. */
bool check_trap_run(void (*function)(void *data), void *data);
/* The same with a reporter of its own. */
bool check_trap_run_with(check_trap_reporter *report, void (*function)(void *data), void *data);

#endif
