/* Jumps from a failed CHECK back to the thread's innermost trap. */
#include "node/base/check_trap.h"

#include <setjmp.h>

#include "node/base/activity.h"
#include "node/base/last_words.h"

struct check_trap {
    sigjmp_buf jump;
    const struct activity *activity;
    check_trap_reporter *report;
    struct check_trap *outer;
};

static _Thread_local struct check_trap *current;
static check_trap_reporter *_Atomic reporter;

bool check_trap_run(void (*function)(void *data), void *data)
{
    return check_trap_run_with(reporter, function, data);
}

bool check_trap_run_with(check_trap_reporter *report, void (*function)(void *data), void *data)
{
    struct check_trap trap;
    trap.report = report;
    trap.activity = activity_current;
    trap.outer = current;
    if (sigsetjmp(trap.jump, 0) != 0) { /* saving the signal mask would take a system call */
        current = trap.outer;
        return false;
    }
    current = &trap;
    function(data);
    current = trap.outer;
    return true;
}

static void unwind(const char *text)
{
    struct check_trap *trap = current;
    current = NULL; /* a failure in the reporter is fatal */
    if (trap != NULL && trap->report != NULL && trap->activity == activity_current) {
        trap->report(text);
        siglongjmp(trap->jump, 1);
    }
}

void check_trap_set_reporter(check_trap_reporter *report)
{
    reporter = report;
    check_set_unwinder(unwind);
}
