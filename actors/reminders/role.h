/* Who may do what with a reminder. Every route, facade and notification asks here. */
#ifndef BELFRY_ACTORS_REMINDERS_ROLE_H
#define BELFRY_ACTORS_REMINDERS_ROLE_H

#include "actors/auth/visibility.h"
#include "actors/reminders/body.h"

/* Each may do all that those before it may. */
enum reminder_role {
    REMINDER_STRANGER,
    REMINDER_READER,   /* sees a public reminder, but neither its list nor its users' ids */
    REMINDER_ASSIGNEE, /* sets the status, ticks steps, snoozes and undoes */
    REMINDER_MEMBER,   /* of its list: edits, assigns and deletes */
    REMINDER_OWNER     /* makes it public, and takes it out of its list */
};

/* `rows` are those of the reminder's partition; they are read only if it is listed. A failed read grants nothing. */
enum reminder_role reminder_role(struct rows *rows, const struct reminder *r, struct id account);
/* Errors: ERR_NOT_FOUND for a stranger, ERR_FORBIDDEN below `needed`. */
enum err reminder_require(struct rows *rows, const struct reminder *r, struct id account,
                          enum reminder_role needed) MUST_USE;
/* The same for a PUT (`whole`) or PATCH. listed_apply checks the two things that only the owner may change. */
enum err reminder_require_edit(struct rows *rows, const struct reminder *r, const struct caller *caller,
                               const struct reminder_body *in, bool whole, unsigned known) MUST_USE;
/* False while its author is a member of a list that is closed. */
bool reminder_reaches_author(struct rows *rows, const struct reminder *r);
enum reminder_role reminder_role_to_delete(const struct reminder *r, const struct reminder_id *in);
/* Whether a list shows it. A reader whose only role comes from its being public must see its owner. */
enum err reminder_is_in_lists(struct author_filter *authors, struct rows *rows, const struct reminder *r,
                              bool *out) MUST_USE;
/* The same for a read by its id, which asks only author_withholds. Errors: ERR_NOT_FOUND. */
enum err reminder_require_read(struct query_context *ctx, const struct reminder *r) MUST_USE;
/* Whether the query's caller may see it. Replaces *packed if they may see only a part. */
bool reminder_view(struct query_context *ctx, const struct reminder *r, struct bytes *packed) MUST_USE;

#endif
