/* The reducers that create, rename and delete a list. */
#include "actors/auth/auth.h"
#include "actors/reminders/list_ops.h"
#include "actors/shared/intersect.h"
#include "node/base/walk.h"

enum err list_tag(const struct command_context *ctx, const void *in, uint64_t *out)
{
    const struct list_change *change = in;
    struct bytes view;
    TRY(list_view(ctx->rows, ctx->arena, change->id, ctx->caller.account, &view));
    *out = tag_of(id_bytes(&change->id), view);
    return OK;
}

static enum err store_name(struct command_context *ctx, struct reminder_list *list, struct bytes name,
                           struct reply *reply)
{
    LIST_SET(list, name, name);
    TRY(list_store(ctx, list));
    TRY(list_notify(ctx, list, LIST_INVITED, NULL));
    return list_respond(ctx->rows, ctx->arena, list->id, list->owner_id, reply);
}

enum err list_create(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct reminder_list list = {0};
    struct account owner = {0};
    uint64_t count;
    enum err err = account_find(ctx->rows, ctx->caller.account, &owner);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    TRY(walk_count(ctx->rows, TABLE_LIST_BY_OWNER, id_bytes(&owner.id), &count));
    if (count >= LIMIT_LISTS) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "An account may own at most %d lists: delete one first",
                             LIMIT_LISTS);
    }
    LIST_SET(&list, id, context_new_id(ctx));
    LIST_SET(&list, owner_id, owner.id);
    LIST_SET(&list, owner, arena_copy(ctx->arena, owner.username));
    LIST_SET(&list, members, BYTES_LIT(""));
    LIST_SET(&list, created_at, ctx->wall_ms);
    struct id_pair key = id_pair(list.owner_id, list.id);
    TRY(rows_put(ctx->rows, TABLE_LIST_BY_OWNER, id_pair_bytes(&key), BYTES_NONE));
    reply->location = list.id;
    return store_name(ctx, &list, ((const struct list_change *)in)->name, reply);
}

static enum err load_own(struct command_context *ctx, struct id id, struct reminder_list *out)
{
    enum err err = list_load_as(ctx->rows, ctx->arena, id, ctx->caller.account, LIST_OWNER, out);
    return err == ERR_FORBIDDEN ? context_limit(ctx, err, "Only the list's owner can rename or delete it") : err;
}

enum err list_rename(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct list_change *change = in;
    struct reminder_list list;
    TRY(load_own(ctx, change->id, &list));
    return store_name(ctx, &list, change->name, reply);
}

static enum err erase(struct command_context *ctx, const struct reminder_list *list)
{
    struct list_member member;
    struct id_pair key = id_pair(list->owner_id, list->id);
    TRY(rows_del(ctx->rows, TABLE_LIST, id_bytes(&list->id)));
    TRY(rows_del(ctx->rows, TABLE_LIST_BY_OWNER, id_pair_bytes(&key)));
    for (struct bytes rest = list->members; list_members_next(&rest, &member);) {
        key = id_pair(member.id, list->id);
        TRY(rows_del(ctx->rows, TABLE_LIST_BY_MEMBER, id_pair_bytes(&key)));
    }
    TRY(list_cleanup_schedule(ctx->rows, list->id, (struct id){{0}}));
    return list_notify(ctx, list, LIST_INVITED, NULL);
}

enum err list_delete(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct reminder_list list;
    (void)reply;
    TRY(load_own(ctx, ((const struct list_change *)in)->id, &list));
    TRY(erase(ctx, &list));
    return list_cleanup_step(ctx, list.id, (struct id){{0}});
}

enum err lists_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *erased)
{
    static const uint8_t tables[] = {TABLE_LIST_BY_OWNER, TABLE_LIST_BY_MEMBER};
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        const struct id_index index = {ctx->rows, tables[i], id_bytes(&account)};
        struct id id = {{0}};
        enum err err = OK;
        while (*erased < limit && (err = intersect_next(&index, 1, &id)) == OK) {
            struct reminder_list list;
            TRY(list_load(ctx->rows, ctx->arena, id, &list));
            TRY(id_eq(list.owner_id, account) ? erase(ctx, &list) : list_remove_member(ctx, id, account));
            ++*erased;
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}
