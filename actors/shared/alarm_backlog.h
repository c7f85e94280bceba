/* How an alarm reports a backlog (node/exec/background/alarms.h). */
#ifndef BELFRY_ACTORS_SHARED_ALARM_BACKLOG_H
#define BELFRY_ACTORS_SHARED_ALARM_BACKLOG_H

#include "actors/kind.h"

/* alarm_in.more points into this. */
struct alarm_report {
    bool more;
    unsigned ticks; /* the run has done the work of so many fast ticks; 0: of one */
};

static inline struct alarm_report *alarm_report_of(const struct alarm_in *in)
{
    return container_of(in->more, struct alarm_report, more);
}

/* The last two steps of an alarm whose command does not say whether it has left work. The command must make progress
 * whenever the alarm is due. */
static inline enum err step_await_alarm_command(struct procedure *p)
{
    procedure_applied(p, ((const struct alarm_in *)p->in)->partition, p->answer.index);
    return OK;
}

/* For the step after that one. `due` is as in struct alarm, and returns a now_ms. */
static inline enum err alarm_continue_if_due(struct procedure *p, int64_t (*due)(struct rows *rows))
{
    const struct alarm_in *in = p->in;
    *in->more = due(procedure_rows(p, in->partition)) <= p->now_ms;
    return OK;
}

#endif
