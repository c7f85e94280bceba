/* Tells which queries run on a reader thread: those marked OP_LONG, and those that only some inputs make long. */
#ifndef BELFRY_ACTORS_LONG_QUERY_H
#define BELFRY_ACTORS_LONG_QUERY_H

#include "actors/reminders/reminders.h"

static inline bool query_is_long(const struct op *op, const void *in)
{
    return (op->flags & OP_LONG) != 0 || reminders_list_is_long(op, in);
}

#endif
