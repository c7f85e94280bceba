/* What each thread is working on, for the log line of a fatal error. An activity lives on the thread's stack, and may
 * be nested in another. Entering one costs a few stores: its subject is read only after a fault. */
#ifndef BELFRY_ACTIVITY_H
#define BELFRY_ACTIVITY_H

#include "node/base/bytes.h"

/* NULL, empty or entry 0: not known. */
struct activity_facts {
    unsigned partition;
    uint64_t entry, term;
    const char *kind, *operation, *route;
    struct bytes request_id;
    unsigned operation_id; /* of node/core/operation_names.h; 0: none */
    bool is_rehearsal;     /* of a command, whose entry is not to blame */
};

struct activity {
    /* Adds what the subject knows. It runs in a signal handler, so it must neither allocate nor lock. */
    void (*describe)(const void *subject, struct activity_facts *facts);
    const void *subject;
    struct activity *outer;
};

extern _Thread_local struct activity *activity_current;

static inline void activity_enter(struct activity *activity)
{
    activity->outer = activity_current;
    activity_current = activity;
}

static inline void activity_leave(const struct activity *activity)
{
    activity_current = activity->outer;
}

/* Call it before a subject is freed whose activity may not have been left yet. */
void activity_forget(const void *subject);
/* Describes the calling thread's activities; an inner one overrides the outer ones. */
struct activity_facts activity_describe(void);

/* Sets the function that activity_crashed calls for one type of work. It must be async-signal-safe. */
enum activity_type { ACTIVITY_ENTRY, ACTIVITY_OPERATION, ACTIVITY_REHEARSAL, ACTIVITY_TYPES };
typedef void activity_crash_handler(const struct activity_facts *facts);
void activity_on_crash(enum activity_type type, activity_crash_handler *handler);
/* A bug on the calling thread is ending the process. */
void activity_crashed(void);
/* A fault of the machine is ending the process, so activity_crashed blames nothing on this thread. */
void activity_excuse(void);

#endif
