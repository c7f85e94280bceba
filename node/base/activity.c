/* Keeps each thread's stack of activities. */
#include "node/base/activity.h"

#include <stdatomic.h>
#include <time.h>

enum { DESCRIBED_MAX = 8, FIRST_CRASH_WAIT_S = 5 };

_Thread_local struct activity *activity_current;

void activity_forget(const void *subject)
{
    for (struct activity *activity = activity_current; activity != NULL; activity = activity->outer) {
        if (activity->subject == subject) {
            activity->subject = NULL;
        }
    }
}

struct activity_facts activity_describe(void)
{
    struct activity_facts facts = {0};
    const struct activity *stack[DESCRIBED_MAX];
    size_t len = 0;
    for (const struct activity *each = activity_current; each != NULL && len < DESCRIBED_MAX; each = each->outer) {
        stack[len++] = each;
    }
    while (len > 0) {
        const struct activity *activity = stack[--len];
        if (activity->subject != NULL) {
            activity->describe(activity->subject, &facts);
        }
    }
    return facts;
}

static activity_crash_handler *_Atomic on_crash[ACTIVITY_TYPES];
static _Thread_local bool is_crash_handled;

void activity_on_crash(enum activity_type type, activity_crash_handler *handler)
{
    on_crash[type] = handler;
}

void activity_crashed(void)
{
    static atomic_bool has_any_crashed;
    if (is_crash_handled) { /* a failed CHECK also raises SIGABRT */
        return;
    }
    is_crash_handled = true;
    /* One bug often hits several threads. The first ends the process, once it has written its record. */
    if (atomic_exchange(&has_any_crashed, true)) {
        (void)nanosleep(&(struct timespec){.tv_sec = FIRST_CRASH_WAIT_S}, NULL);
        return;
    }
    struct activity_facts facts = activity_describe();
    enum activity_type type = facts.entry != 0 ? ACTIVITY_ENTRY : ACTIVITY_OPERATION;
    activity_crash_handler *handler = on_crash[facts.is_rehearsal ? ACTIVITY_REHEARSAL : type];
    if (handler != NULL) {
        handler(&facts);
    }
}

void activity_excuse(void)
{
    is_crash_handled = true;
}
