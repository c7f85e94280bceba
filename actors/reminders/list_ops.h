/* The operations on lists and their members. */
#ifndef BELFRY_ACTORS_REMINDERS_LIST_OPS_H
#define BELFRY_ACTORS_REMINDERS_LIST_OPS_H

#include "actors/reminders/list.h"

/* Of the kind `reminders`, never reused. */
enum list_op {
    LISTS_CREATE = 70,
    LISTS_PAGE,
    LISTS_GET,
    LISTS_RENAME,
    LISTS_DELETE,
    LISTS_PUT_MEMBER,
    LISTS_DELETE_MEMBER,
    LISTS_CLEAN,
    LISTS_DO_CREATE = 80,
    LISTS_DO_RENAME,
    LISTS_DO_DELETE,
    LISTS_DO_PUT_MEMBER,
    LISTS_DO_DELETE_MEMBER,
    LISTS_DO_CLEAN
};

/* The input of all of them. Each field table has a part of it. */
struct list_change {
    struct fieldset set;
    struct id id;
    struct bytes name, username;
    struct id account; /* of the username */
    bool is_blocked;   /* the invited user blocks the owner, who gets no error for it */
};
extern const struct field list_create_in[], list_id_in[], list_rename_in[], list_member_in[];

struct lists_page_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field lists_page_in[];

/* list_routes.c. The state of the members' procedures is a struct list_change. */
enum err lists_page_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err list_get_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err list_export(struct query_context *ctx, struct rows *rows, struct bytes rest, struct bytes value,
                     struct bytes *out_packed);
extern const struct step list_create_steps[], list_rename_steps[], list_delete_steps[], list_put_member_steps[],
    list_delete_member_steps[];

/* list_commands.c */
enum err list_tag(const struct command_context *ctx, const void *in, uint64_t *out);
enum err list_create(struct command_context *ctx, const void *in, struct reply *reply);
enum err list_rename(struct command_context *ctx, const void *in, struct reply *reply);
enum err list_delete(struct command_context *ctx, const void *in, struct reply *reply);
/* Deletes the account's lists, and ends its memberships. Adds to *erased. */
enum err lists_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *erased) MUST_USE;

/* list_members.c */
enum err list_put_member(struct command_context *ctx, const void *in, struct reply *reply);
enum err list_delete_member(struct command_context *ctx, const void *in, struct reply *reply);
/* Ends a membership or an invitation, if there is one. */
enum err list_remove_member(struct command_context *ctx, struct id list, struct id account) MUST_USE;
enum err lists_rename_account(struct command_context *ctx, struct id account, struct bytes username);
enum err lists_take_invitation(struct command_context *ctx, struct id account, struct bytes data);
enum err lists_take_leave(struct command_context *ctx, struct id owner, struct bytes data);
enum err lists_take_rename(struct command_context *ctx, struct id nobody, struct bytes data);

/* list_cleanup.c. `account` has left the list; none stands for the list's deletion. */
enum err list_cleanup_schedule(struct rows *rows, struct id list, struct id account) MUST_USE;
/* Runs one step of that cleanup, if it is scheduled. */
enum err list_cleanup_step(struct command_context *ctx, struct id list, struct id account) MUST_USE;
int64_t list_cleanup_due(struct rows *rows);
enum err list_cleanup_reduce(struct command_context *ctx, const void *in, struct reply *reply);
extern const struct field list_cleanup_in[];
extern const struct step list_cleanup_steps[];

#endif
