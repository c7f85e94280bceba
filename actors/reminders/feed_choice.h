/* Chooses the reminders of a calendar feed. If not all fit, those that are still to come are kept. */
#ifndef BELFRY_ACTORS_REMINDERS_FEED_CHOICE_H
#define BELFRY_ACTORS_REMINDERS_FEED_CHOICE_H

#include "actors/reminders/order.h"

struct feed_source {
    enum order_scope scope; /* ORDER_OWN or ORDER_LIST */
    struct id id;           /* of the account or the list */
    struct bytes name;      /* of the list */
};

/* Appends the iCalendar text. The choice depends on the rows alone, so all replicas make the same. */
enum err feed_choice_write(struct rows *rows, const struct feed_source *source, int64_t wall_ms,
                           struct buf *out) MUST_USE;

#endif
