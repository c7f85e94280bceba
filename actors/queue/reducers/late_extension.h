/* SETTLE_EXTEND_LATE with a receipt whose lease has ended. */
#ifndef BELFRY_ACTORS_QUEUE_LATE_EXTENSION_H
#define BELFRY_ACTORS_QUEUE_LATE_EXTENSION_H

#include "actors/queue/queue.h"

enum late_extension { LATE_GONE, LATE_HIDDEN, LATE_IN_FLIGHT };
/* Hides a ready or waiting message for `ms`. For one that is in flight again, it changes *receipt to the current one,
 * which the caller settles. No delivery may have unsaved changes. */
enum err late_extension_apply(struct queue *queue, struct queue_group *group, struct settle_one *receipt, int64_t ms,
                              enum late_extension *out) MUST_USE;

#endif
