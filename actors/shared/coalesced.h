/* Coalesced commands: one log entry carries the items that several procedures send to one actor (procedure_coalesce).
 * The input of such an operation is coalesced_fields Its reducer gets the items one after another, and answers each
 * in order:
 *
 *   static enum err reduce(struct command_context *ctx, const void *in, struct reply *reply)
 *   {
 *       struct bytes rest = ((const struct coalesced *)in)->items, item;
 *       struct caller caller;
 *       while (coalesced_next(&rest, &caller, &item)) {
 *           coalesced_answer(reply, one(ctx, &caller, item, &part), part);
 *       }
 *       return OK;
 *   }
 *
 * An error that the reducer itself returns goes to every procedure. Items are independent: a refused item must have
 * written nothing. The caller in the command's context is the node (ROLE_ADMIN, no account); each item has its own
 * caller.
 *
 * A reducer whose budget is spent (budget.h) answers COALESCED_DEFERRED. The node then sends the item again, and its
 * procedure keeps waiting. If the item has begun, its part is a continuation: an enum coalesced_resume in one byte,
 * then what the reducer wants to remember. The next command has only this item, and the continuation. A reducer must
 * make progress with the first item of each command. */
#ifndef BELFRY_ACTORS_COALESCED_H
#define BELFRY_ACTORS_COALESCED_H

#include "actors/shared/budget.h"

#define COALESCED_DEFERRED ERR_TIMEOUT
/* Without the item, its bytes are empty: so a large one does not enter the log with every step. */
enum coalesced_resume { RESUME_WITH_ITEM, RESUME_WITHOUT_ITEM };

/* Items: account (16), role (1), length (4, little endian), bytes. */
struct coalesced {
    struct fieldset set;
    struct bytes items;
    struct bytes continuation;
};
extern const struct field coalesced_fields[];

void coalesced_add(struct buf *items, const struct caller *caller, struct bytes item);
/* How much it takes there. */
size_t coalesced_size(struct bytes item);
/* The next item, which points into rest; false: there is none. The caller's session is none. */
bool coalesced_next(struct bytes *rest, struct caller *out_caller, struct bytes *out_item);
/* Of a command that comes from another node. Errors: ERR_CORRUPT. */
enum err coalesced_check(struct bytes items) MUST_USE;

/* One more part of the answer, for the next item: error (4), length (4), bytes. Not ERR_INVALID_FIELDS: a part names no
 * field. */
void coalesced_answer(struct reply *reply, enum err err, struct bytes part);
/* The next part; false: there is none, or it is none of ours. */
bool coalesced_part(struct bytes *rest, enum err *out_err, struct bytes *out_part);

#endif
