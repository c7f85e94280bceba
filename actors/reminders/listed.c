/* Puts reminders into lists, and keeps them in line with the lists' members. */
#include "actors/reminders/listed.h"

#include "actors/auth/delegation.h"
#include "actors/reminders/attribution.h"
#include "actors/reminders/ringing.h"
#include "actors/reminders/role.h"
#include "actors/reminders/snooze.h"

/* ---- the index ---- */

static bool contains(const struct listed_keys *keys, const struct listed_key *key)
{
    for (size_t i = 0; i < keys->len; i++) {
        if (memcmp(&keys->keys[i], key, sizeof *key) == 0) {
            return true;
        }
    }
    return false;
}

static struct id snooze_author(const struct reminder *r)
{
    return REMINDER_HAS(r, snoozed_by) ? r->snoozed_by : (struct id){{0}};
}

struct listed_keys listed_keys_of(const struct reminder *r)
{
    struct listed_keys keys = {.len = 0};
    if (!reminder_is_listed(r)) {
        return keys;
    }
    const struct id accounts[] = {{{0}}, r->author_id, r->assignee_id, snooze_author(r)};
    for (size_t i = 0; i < ARRAY_LEN(accounts); i++) {
        struct listed_key key = {accounts[i], r->list, r->id};
        if (!id_eq(key.account, r->owner) && !contains(&keys, &key)) {
            keys.keys[keys.len++] = key;
        }
    }
    return keys;
}

static enum err update_index(struct rows *rows, const struct reminder *before, const struct reminder *after)
{
    struct listed_keys old = listed_keys_of(before), new = listed_keys_of(after);
    for (size_t i = 0; i < old.len; i++) {
        if (!contains(&new, &old.keys[i])) {
            TRY(rows_del(rows, TABLE_LIST_ITEM, bytes_of(&old.keys[i], sizeof *old.keys)));
        }
    }
    for (size_t i = 0; i < new.len; i++) {
        if (!contains(&old, &new.keys[i])) {
            TRY(rows_put(rows, TABLE_LIST_ITEM, bytes_of(&new.keys[i], sizeof *new.keys), BYTES_NONE));
        }
    }
    return OK;
}

/* A list that is deleted, or closed because its owner is disabled, sends nothing. */
static enum err notify(struct command_context *ctx, const struct reminder *r)
{
    struct reminder_list list;
    struct account owner = {0};
    enum err err = list_load(ctx->rows, ctx->arena, r->list, &list);
    if (err == OK) {
        err = account_find_enabled(ctx->rows, r->owner, &owner);
    }
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return list_notify(ctx, &list, LIST_MEMBER, &r->id);
}

enum err listed_update(struct command_context *ctx, const struct reminder *before, const struct reminder *after)
{
    bool was_listed = reminder_is_listed(before), is_listed = reminder_is_listed(after);
    TRY(attribution_update(ctx->rows, before, after));
    if (!was_listed && !is_listed) {
        return OK;
    }
    TRY(update_index(ctx->rows, before, after));
    if (was_listed && !(is_listed && id_eq(before->list, after->list))) {
        TRY(notify(ctx, before));
    }
    return is_listed ? notify(ctx, after) : OK;
}

enum err listed_export(struct query_context *ctx, struct rows *rows, struct bytes rest, struct bytes value,
                       struct bytes *out_packed)
{
    struct id ids[2]; /* list, reminder */
    struct reminder r = {0};
    (void)value;
    if (rest.len != sizeof ids) {
        return ERR_CORRUPT;
    }
    memcpy(ids, rest.ptr, sizeof ids);
    TRY(reminder_load(rows, ids[1], &r, out_packed));
    bool is_author = id_eq(r.author_id, ctx->caller.account);
    return is_author && reminder_role(rows, &r, r.author_id) == REMINDER_MEMBER ? OK : ERR_NOT_FOUND;
}

/* ---- requests ---- */

enum err listed_refuse_unknown(struct reply *reply)
{
    return reply_invalid(reply, "/list", "no_such_list", "The list does not exist, or you are not one of its members");
}

void listed_charge(struct procedure *p, const struct reminder *r)
{
    if (reminder_is_listed(r) &&
        reminder_role(procedure_rows(p, id_partition(r->id)), r, p->caller.account) == REMINDER_MEMBER) {
        struct id *payer = arena_alloc(p->arena, sizeof *payer);
        *payer = r->owner;
        p->payer = payer;
    }
}

static enum err load_target(struct command_context *ctx, struct id id, struct reminder_list *out, struct reply *reply)
{
    enum err err = list_load_as(ctx->rows, ctx->arena, id, ctx->caller.account, LIST_MEMBER, out);
    return err == ERR_NOT_FOUND || err == ERR_FORBIDDEN ? listed_refuse_unknown(reply) : err;
}

enum err listed_begin(struct command_context *ctx, struct id list, struct reminder *r, struct reply *reply)
{
    struct reminder_list target;
    struct list_member member;
    struct account owner = {0};
    TRY(load_target(ctx, list, &target, reply));
    enum err err = account_find(ctx->rows, target.owner_id, &owner);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    SET(r, list, list);
    SET(r, owner, target.owner_id);
    SET(r, created_by, target.owner);
    if (list_find_member(&target, ctx->caller.account, &member)) {
        SET(r, author_id, member.id);
        SET(r, created_by, member.username);
        SET(r, created_by_id, member.id);
    }
    return OK;
}

static void clear_list(struct reminder *r)
{
    CLEAR(r, list);
    r->list = (struct id){{0}};
}

static enum err change_list(struct command_context *ctx, struct id list, struct reminder *r, struct reply *reply)
{
    struct reminder_list target = {0};
    if (r->of_tasks) {
        return reply_invalid(reply, "/list", "shared_task",
                             "Any user may change a task of the tasks facade, so it cannot be put into a list");
    }
    if (id_partition(list) == ctx->partition) { /* else the procedure has found it */
        TRY(load_target(ctx, list, &target, reply));
    }
    if (!id_eq(target.owner_id, r->owner)) {
        return reply_invalid(reply, "/list", "other_owner",
                             "That list has another owner: create a copy there, and then delete this reminder");
    }
    SET(r, list, list);
    return OK;
}

static enum err check_assignee(struct rows *rows, const struct reminder *r, struct reply *reply)
{
    struct reminder_list list;
    struct list_member member;
    enum err err = list_load(rows, NULL, r->list, &list);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    bool needs_member = list_is_left_by(rows, r->list, r->assignee_id);
    for (struct bytes rest = list.members; list_members_next(&rest, &member);) {
        needs_member |= member.status == LIST_MEMBER;
    }
    if (needs_member && list_role(rows, r->list, r->owner, r->assignee_id) < LIST_MEMBER) {
        return reply_invalid(reply, "/assignee", "not_a_member",
                             "In a shared list, the assignee must be its owner or one of its members");
    }
    return OK;
}

enum err listed_apply(struct command_context *ctx, const struct reminder_body *in, const struct reminder *before,
                      struct reminder *after, struct reply *reply)
{
    if (!id_is_none(in->list) && !id_eq(in->list, after->list)) {
        TRY(change_list(ctx, in->list, after, reply));
    }
    if (!reminder_is_listed(after)) {
        return OK;
    }
    if (!id_eq(after->owner, ctx->caller.account)) {
        after->public = before != NULL && before->public; /* also if a PUT omits it */
        if (BODY_HAS(in, public) && in->public != after->public) {
            return context_limit(ctx, ERR_FORBIDDEN, "Only the list's owner can change whether a reminder is public");
        }
        if (BODY_IS_NULL(in, list)) {
            return context_limit(ctx, ERR_FORBIDDEN, "Only the list's owner can take a reminder out of it");
        }
    }
    if (BODY_IS_NULL(in, list)) {
        clear_list(after);
        return OK;
    }
    bool assigns =
        !id_is_none(after->assignee_id) && (before == NULL || !id_eq(before->assignee_id, after->assignee_id));
    return assigns ? check_assignee(ctx->rows, after, reply) : OK;
}

/* ---- former members ---- */

static bool is_outsider(struct rows *rows, const struct reminder *r, struct id account)
{
    return !id_is_none(account) && !id_eq(account, r->owner) && list_membership(rows, r->list, account) != LIST_MEMBER;
}

enum err listed_detach(struct command_context *ctx, const struct reminder *before, struct reminder *after)
{
    struct reminder_list list;
    if (!reminder_is_listed(before) && !reminder_is_listed(after)) {
        return OK;
    }
    struct id assignee = after->assignee_id, snoozer = snooze_author(after);
    if (!id_is_none(assignee) && id_eq(assignee, before->assignee_id) &&
        (list_is_left_by(ctx->rows, before->list, assignee) || list_is_left_by(ctx->rows, after->list, assignee))) {
        reminder_clear_assignee(after);
    }
    enum err err = list_load(ctx->rows, NULL, after->list, &list);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err != OK) {
        clear_list(after);
    }
    if (is_outsider(ctx->rows, after, snoozer) && !id_eq(snoozer, after->assignee_id)) {
        snooze_end_by(ctx, after, snoozer);
    }
    if (!is_outsider(ctx->rows, after, after->author_id)) {
        return OK;
    }
    CLEAR(after, author_id);
    after->author_id = (struct id){{0}};
    return id_eq(before->author_id, after->assignee_id) ? OK : ringing_dismiss(ctx, before, before->author_id);
}

bool listed_awaits_cleanup(struct rows *rows, const struct reminder *r)
{
    struct listed_keys keys = listed_keys_of(r);
    for (size_t i = 0; i < keys.len; i++) {
        if (list_is_left_by(rows, r->list, keys.keys[i].account)) {
            return true;
        }
    }
    return false;
}

enum err listed_store(struct command_context *ctx, const struct reminder *before, struct reminder after)
{
    struct reply unused = {0};
    enum err err = reminder_update(ctx, before, &after, &unused);
    reply_close(&unused);
    return err;
}
