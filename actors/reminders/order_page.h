/* A page of reminders from the index by status and due time (order.h). It reads no reminder of another status. */
#ifndef BELFRY_ACTORS_REMINDERS_ORDER_PAGE_H
#define BELFRY_ACTORS_REMINDERS_ORDER_PAGE_H

#include "actors/reminders/by_due.h"
#include "actors/reminders/order.h"

struct order_query {
    unsigned scopes, statuses; /* a bit for each enum order_scope, and for each status */
    int64_t due_min, due_max;  /* both included, and above RANK_DATED */
    struct id list;            /* if there is one, only its partition is read */
    enum reminder_sort sort;
    struct bytes cursor; /* with SORT_CREATED the page has it */
    reminder_filter *matches;
    void *data;
};

/* Whether all partitions of the scopes have the complete index. */
enum err order_page_is_possible(const struct page *page, const struct order_query *query, bool *out) MUST_USE;
/* Gives the items and cursors of page_fill or reminders_page_by_due. Errors: ERR_INVALID_CURSOR. */
enum err order_page_fill(const struct page *page, const struct order_query *query, struct reply *reply) MUST_USE;

#endif
