/* The index of reminders by status and due time (reminders.md, "Pages"). */
#ifndef BELFRY_ACTORS_REMINDERS_ORDER_H
#define BELFRY_ACTORS_REMINDERS_ORDER_H

#include "actors/reminders/record.h"
#include "actors/shared/index_state.h"

extern const struct late_index reminder_order;

/* Byte order is the order of `sort=due`, whose cursor this is. */
struct reminder_rank {
    uint8_t due[8];
    uint8_t id[sizeof(struct id)]; /* inverted, so the newest comes first among equals */
};
#define RANK_DATED INT64_MIN /* as a due time: the second row of a dated reminder, for the order by creation */
#define RANK_UNDATED INT64_MAX
struct reminder_rank reminder_rank(int64_t due, struct id id);
enum reminder_sort { SORT_CREATED, SORT_DUE, SORT_COMPLETED };
/* By completion, the time is the negated completed_at, or RANK_UNDATED without one. */
struct reminder_rank reminder_rank_of(const struct reminder *r, enum reminder_sort sort);
int64_t reminder_rank_due(const struct reminder_rank *rank);
struct id reminder_rank_id(const struct reminder_rank *rank);

enum order_scope { ORDER_OWN, ORDER_ASSIGNED, ORDER_PUBLIC, ORDER_LIST }; /* stored */

/* Added to the status in the rows of `sort=completed`. Only reminders with completed_at have them. */
enum { ORDER_BY_COMPLETION = 0x80 };

/* A key of TABLE_REMINDER_ORDER. */
struct order_key {
    struct id account; /* none for ORDER_PUBLIC, and the list for ORDER_LIST */
    uint8_t scope, status;
    struct reminder_rank rank;
};

/* Hints are values of index rows, since FEWER_ROWS_SINCE. They spare a write the load of a random old record. An empty
 * value means "load it", so old rows need no backfill, and a repair or a backfill may drop any hint.
 *
 * The row of an open reminder at its due time, in ORDER_OWN, says whether it is punctual (due.h). order_update keeps
 * that true. */
#define HINT_PUNCTUAL BYTES_LIT("p")
#define HINT_NOT_PUNCTUAL BYTES_LIT("n")
bool reminder_is_punctual(const struct reminder *r);
/* The row in TABLE_REMINDER_BY_OWNER says in which kind of run the reminder was created. No change updates that: a
 * reminder that leaves its run gets all its rows. So either way, a newer one with the same hint owes it no row. */
struct bytes order_run_hint(const struct command_context *ctx, const struct reminder *r);

/* These move to the adjacent row of the same account, scope and status. Errors: ERR_NOT_FOUND. */
enum err order_next_row(struct rows *rows, struct order_key *at) MUST_USE;
enum err order_previous_row(struct rows *rows, struct order_key *at, struct bytes *out_hint) MUST_USE;

/* Two ranges of an owner's reminders to do are sparse: RANK_UNDATED for plain reminders, and RANK_DATED. Of a run of
 * such reminders that were created one after another, only the newest needs a row. The others are found through
 * TABLE_REMINDER_BY_OWNER. The run that ends with the owner's newest needs no row at all.
 *
 * This is order_next_row for those ranges. `out_packed` is empty unless it has read the record into `out`. */
enum err order_next_sparse(struct rows *rows, struct order_key *at, struct reminder *out,
                           struct bytes *out_packed) MUST_USE;
/* Whether the command may leave out rows of dated reminders, here and in due.h. */
enum err order_may_omit_rows(const struct command_context *ctx, bool *out) MUST_USE;

/* `is_newest`: its id is a new one of the partition. Any other must be older than all ids that are still to come. */
enum err order_add(struct command_context *ctx, const struct reminder *r, bool is_newest) MUST_USE;
/* due_update calls it for each change; `after` is NULL for a deletion. */
enum err order_update(struct command_context *ctx, const struct reminder *before,
                      const struct reminder *after) MUST_USE;
/* See struct kind. */
enum err order_check(struct rows *rows) MUST_USE;

#endif
