/* Finds a user's role for a reminder, and the role that a request needs. */
#include "actors/reminders/role.h"

#include "actors/reminders/assignment.h"
#include "actors/reminders/list.h"
#include "actors/shared/packed_row.h"

static enum reminder_role role_in_list(struct rows *rows, const struct reminder *r, struct id account,
                                       enum reminder_role otherwise)
{
    if (list_membership(rows, r->list, account) == LIST_MEMBER) {
        return list_role(rows, r->list, r->owner, account) == LIST_MEMBER ? REMINDER_MEMBER : otherwise;
    }
    bool is_assignee = id_eq(r->assignee_id, account) && !list_is_left_by(rows, r->list, account);
    return is_assignee ? REMINDER_ASSIGNEE : otherwise;
}

enum reminder_role reminder_role(struct rows *rows, const struct reminder *r, struct id account)
{
    enum reminder_role anybody = r->public ? REMINDER_READER : REMINDER_STRANGER;
    if (id_is_none(account)) { /* the tasks facade's product shows nothing without a token */
        return r->of_tasks ? REMINDER_STRANGER : anybody;
    }
    if (id_eq(r->owner, account)) {
        return REMINDER_OWNER;
    }
    if (reminder_is_listed(r)) {
        return role_in_list(rows, r, account, anybody);
    }
    return id_eq(r->assignee_id, account) ? REMINDER_ASSIGNEE : anybody;
}

enum err reminder_require(struct rows *rows, const struct reminder *r, struct id account, enum reminder_role needed)
{
    enum reminder_role role = reminder_role(rows, r, account);
    if (role == REMINDER_STRANGER) {
        return ERR_NOT_FOUND;
    }
    return role >= needed ? OK : ERR_FORBIDDEN;
}

/* In the product whose clients the tasks facade serves, every user changes and deletes every task. */
static enum reminder_role role_to_edit(const struct reminder *r, const struct reminder_body *in, bool whole)
{
    if (whole) {
        return REMINDER_MEMBER;
    }
    if (r->of_tasks && in->of_tasks) {
        return REMINDER_READER;
    }
    uint64_t of_status = BODY_BIT(id) | BODY_BIT(status) | BODY_BIT(completed) | BODY_BIT(whole_series) |
                         BODY_BIT(times) | BODY_BIT(based_on) | BODY_BIT(of_tasks) | BODY_BIT(entered_at) |
                         BODY_BIT(completed_by);
    bool is_status_only = ((in->set.has | in->set.null) & ~of_status) == 0;
    return is_status_only && !(BODY_HAS(in, whole_series) && in->whole_series) ? REMINDER_ASSIGNEE : REMINDER_MEMBER;
}

enum err reminder_require_edit(struct rows *rows, const struct reminder *r, const struct caller *caller,
                               const struct reminder_body *in, bool whole, unsigned known)
{
    if (id_eq(r->owner, caller->account)) {
        return OK;
    }
    bool declines = !whole && assignment_is_declined(r, caller, in, known);
    return reminder_require(rows, r, caller->account, declines ? REMINDER_ASSIGNEE : role_to_edit(r, in, whole));
}

bool reminder_reaches_author(struct rows *rows, const struct reminder *r)
{
    return reminder_role(rows, r, reminder_author(r)) >= REMINDER_MEMBER;
}

enum reminder_role reminder_role_to_delete(const struct reminder *r, const struct reminder_id *in)
{
    return r->of_tasks && in->of_tasks ? REMINDER_READER : REMINDER_MEMBER;
}

/* A reminder is in its owner's partition, so these two read no other one. */
enum err reminder_is_in_lists(struct author_filter *authors, struct rows *rows, const struct reminder *r, bool *out)
{
    enum reminder_role role = reminder_role(rows, r, authors->ctx->caller.account);
    *out = role != REMINDER_STRANGER;
    return role == REMINDER_READER ? reader_sees(authors, rows, r->owner, out) : OK;
}

enum err reminder_require_read(struct query_context *ctx, const struct reminder *r)
{
    struct rows *rows = ctx->rows(ctx, id_partition(r->id));
    enum reminder_role role = reminder_role(rows, r, ctx->caller.account);
    if (role != REMINDER_READER) {
        return role == REMINDER_STRANGER ? ERR_NOT_FOUND : OK;
    }
    struct account owner;
    bool is_withheld;
    TRY(account_find(rows, r->owner, &owner));
    TRY(author_withholds(rows, &owner, &ctx->caller, &is_withheld));
    return is_withheld ? ERR_NOT_FOUND : OK;
}

bool reminder_view(struct query_context *ctx, const struct reminder *r, struct bytes *packed)
{
    bool is_listed = reminder_is_listed(r);
    enum reminder_role role =
        reminder_role(is_listed ? ctx->rows(ctx, id_partition(r->id)) : NULL, r, ctx->caller.account);
    if (role == REMINDER_READER) {
        struct reminder shown = *r;
        CLEAR(&shown, list);
        CLEAR(&shown, owner);
        CLEAR(&shown, author_id);
        CLEAR(&shown, assignee_id);
        CLEAR(&shown, completed_by_id);
        *packed = record_pack(ctx->arena, reminder_fields, &shown);
    }
    return role != REMINDER_STRANGER;
}
