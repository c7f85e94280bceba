/* A list of reminders, with its members (lists.md).
 *
 * A list and all its reminders live in the partition of its owner. So one reducer checks the membership and writes,
 * and a removal takes effect immediately. */
#ifndef BELFRY_ACTORS_REMINDERS_LIST_H
#define BELFRY_ACTORS_REMINDERS_LIST_H

#include "actors/reminders/limits.h"
#include "actors/reminders/reminders.h"

/* Stored. A member's status is one of the first two. */
enum list_role { LIST_STRANGER = -1, LIST_INVITED, LIST_MEMBER, LIST_OWNER };

struct list_member {
    struct fieldset set;
    struct id id;
    struct bytes username;
    int status;
};
extern const struct field list_member_fields[];

struct reminder_list {
    struct fieldset set;
    struct id id, owner_id;
    struct bytes name, owner;
    int role;             /* the caller's; only in responses */
    struct bytes members; /* of struct list_member, without the owner */
    int64_t created_at, updated_at;
};
extern const struct field reminder_list_fields[], list_event_fields[];
#define LIST_SET(list, member, value) FIELD_SET(reminder_list_fields, list, struct reminder_list, member, value)

/* Copies the strings into the arena, unless that is NULL. Errors: ERR_NOT_FOUND. */
enum err list_load(struct rows *rows, struct arena *arena, struct id id, struct reminder_list *out) MUST_USE;
/* Also checks the account's role. Errors: ERR_NOT_FOUND for a stranger, ERR_FORBIDDEN below `needed`. */
enum err list_load_as(struct rows *rows, struct arena *arena, struct id id, struct id account, enum list_role needed,
                      struct reminder_list *out) MUST_USE;
enum err list_store(struct command_context *ctx, struct reminder_list *list) MUST_USE;

/* Takes the first of the members. Returns false at the end. */
bool list_members_next(struct bytes *members, struct list_member *out) MUST_USE;
bool list_find_member(const struct reminder_list *list, struct id account, struct list_member *out) MUST_USE;
/* The stored status. The owner has none. */
enum list_role list_membership(struct rows *rows, struct id list, struct id account);
/* What counts for access: while the owner is disabled or being deleted, all others are strangers. */
enum list_role list_role(struct rows *rows, struct id list, struct id owner, struct id account);
/* Whether the account has left, but some reminders of the list still name it (list_cleanup.c). */
bool list_is_left_by(struct rows *rows, struct id list, struct id account);

/* Packs what the account may see of the list into the arena. Errors: ERR_NOT_FOUND. */
enum err list_view(struct rows *rows, struct arena *arena, struct id id, struct id account, struct bytes *out) MUST_USE;
enum err list_respond(struct rows *rows, struct arena *arena, struct id id, struct id account,
                      struct reply *reply) MUST_USE;

/* Sends `list.changed` to one account. `reminder` is NULL for a change of the list itself. */
enum err list_notify_one(struct command_context *ctx, struct id account, struct id list,
                         const struct id *reminder) MUST_USE;
/* Sends it to all who have at least this role. The list must not point into the rows. */
enum err list_notify(struct command_context *ctx, const struct reminder_list *list, enum list_role audience,
                     const struct id *reminder) MUST_USE;

/* See struct kind (list_check.c). */
enum err lists_check(struct rows *rows) MUST_USE;
enum err lists_repair(struct rows *rows) MUST_USE;

#endif
