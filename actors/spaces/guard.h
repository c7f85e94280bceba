/* Guards refuse a change to a folder or role that would affect a channel beyond the caller's permissions.
 *
 * Reducers enforce them from command version 2 on; older log entries must replay as they were applied. */
#ifndef BELFRY_ACTORS_SPACES_GUARD_H
#define BELFRY_ACTORS_SPACES_GUARD_H

#include "actors/kind.h"

/* `in` is the operation's input. Errors: ERR_FORBIDDEN; ERR_NOT_FOUND if the caller cannot see the subject. */
typedef enum err (*space_guard)(struct rows *rows, struct id account, const void *in);

/* Deleting a folder, or changing its overrides: the caller must manage every channel in it. */
enum err guard_folder(struct rows *rows, struct id account, const void *in) MUST_USE;
/* Deleting a role deletes its overrides: the caller must see every channel that has one. */
enum err guard_role_delete(struct rows *rows, struct id account, const void *in) MUST_USE;
/* Giving a role: the caller must see every channel that the role opens. */
enum err guard_role_give(struct rows *rows, struct id account, const void *in) MUST_USE;

/* In a reducer, before it writes. */
enum err guard_command(struct command_context *ctx, space_guard guard, const void *in) MUST_USE;
/* The same for guard_folder, with the cause in the response. Call it only once the caller is known to manage the
 * folder: to that caller the refusal itself tells as much. */
enum err guard_folder_command(struct command_context *ctx, const void *in) MUST_USE;

#endif
