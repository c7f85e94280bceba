/* A page of reminders in the order in which they are due. No index has that order, so each page reads all candidates
 * and keeps the first ones, on a reader thread (actors/long_query.h). */
#ifndef BELFRY_ACTORS_REMINDERS_BY_DUE_H
#define BELFRY_ACTORS_REMINDERS_BY_DUE_H

#include "actors/reminders/record.h"
#include "actors/shared/page.h"

typedef bool reminder_filter(void *data, const struct reminder *reminder);

/* Replaces page_fill for a page that was opened without a cursor. Errors: ERR_INVALID_CURSOR. */
enum err reminders_page_by_due(struct page *page, struct bytes cursor, reminder_filter *matches, void *data,
                               struct reply *reply) MUST_USE;

#endif
