/* A page of reminders in the order in which they are due. It reads all candidates and keeps the first ones, so it
 * serves only what order_page.h cannot: the reminders that ring, and partitions whose index is not complete. */
#ifndef BELFRY_ACTORS_REMINDERS_BY_DUE_H
#define BELFRY_ACTORS_REMINDERS_BY_DUE_H

#include "actors/reminders/order.h"
#include "actors/shared/page.h"

/* It may replace *packed with the part that the caller may see. */
typedef bool reminder_filter(void *data, const struct reminder *reminder, struct bytes *packed);

/* An empty cursor leaves *out as it is. Errors: ERR_INVALID_CURSOR. */
enum err reminders_decode_cursor(struct bytes cursor, struct reminder_rank *out) MUST_USE;
/* Replaces page_fill for a page that was opened without a cursor. Errors: ERR_INVALID_CURSOR. */
enum err reminders_page_by_due(struct page *page, enum reminder_sort sort, struct bytes cursor,
                               reminder_filter *matches, void *data, struct reply *reply) MUST_USE;

#endif
