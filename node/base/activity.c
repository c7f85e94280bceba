/* Keeps each thread's stack of activities. */
#include "node/base/activity.h"

#include <stdatomic.h>

enum { DESCRIBED_MAX = 8 };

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

static activity_crash_handler *_Atomic on_crash;

void activity_on_crash(activity_crash_handler *handler)
{
    on_crash = handler;
}

void activity_crashed(void)
{
    activity_crash_handler *handler = atomic_exchange(&on_crash, NULL); /* a failed CHECK also raises SIGABRT */
    if (handler != NULL) {
        struct activity_facts facts = activity_describe();
        handler(&facts);
    }
}
