/* Indexes reminders by the users whose names they hold, and erases those names. */
#include "actors/reminders/attribution.h"

#include "actors/auth/auth.h"
#include "actors/features.h"
#include "actors/reminders/listed.h"
#include "actors/shared/intersect.h"
#include "actors/shared/packed_row.h"

static bool contains(const struct attributions *all, struct id account)
{
    for (size_t i = 0; i < all->len; i++) {
        if (id_eq(all->accounts[i], account)) {
            return true;
        }
    }
    return false;
}

static void add(struct attributions *all, struct id account)
{
    if (!id_is_none(account) && !contains(all, account)) {
        all->accounts[all->len++] = account;
    }
}

/* Only a series has a completion before its last one. */
static bool load_undo(const struct reminder *r, struct reminder *out)
{
    if (r->undo.len == 0 || !REMINDER_HAS(r, undo) || !REMINDER_HAS(r, recurrence)) {
        return false;
    }
    *out = (struct reminder){0};
    return field_unpack(reminder_fields, r->undo, out) == OK;
}

struct attributions attributions_of(const struct reminder *r)
{
    struct attributions all = {.len = 0};
    struct reminder earlier;
    if (r == NULL) {
        return all;
    }
    add(&all, r->created_by_id);
    add(&all, r->completed_by_id);
    if (load_undo(r, &earlier)) {
        add(&all, earlier.completed_by_id);
    }
    return all;
}

enum err attribution_update(struct rows *rows, const struct reminder *before, const struct reminder *after)
{
    const struct attributions old = attributions_of(before), new = attributions_of(after);
    for (size_t i = 0; i < old.len; i++) {
        if (!contains(&new, old.accounts[i])) {
            struct id_pair key = id_pair(old.accounts[i], before->id);
            TRY(rows_del(rows, TABLE_REMINDER_ATTRIBUTION, id_pair_bytes(&key)));
        }
    }
    for (size_t i = 0; i < new.len; i++) {
        if (!contains(&old, new.accounts[i])) {
            struct id_pair key = id_pair(new.accounts[i], after->id);
            TRY(rows_put(rows, TABLE_REMINDER_ATTRIBUTION, id_pair_bytes(&key), BYTES_NONE));
        }
    }
    return OK;
}

static void erase_completer(struct reminder *r, struct id account)
{
    if (id_eq(r->completed_by_id, account)) {
        CLEAR(r, completed_by);
        CLEAR(r, completed_by_id);
        r->completed_by_id = (struct id){{0}};
    }
}

static enum err erase_names(struct command_context *ctx, struct id account, struct reminder *r)
{
    struct reminder earlier;
    struct account owner = {0};
    erase_completer(r, account);
    if (load_undo(r, &earlier)) {
        erase_completer(&earlier, account);
        SET(r, undo, record_pack(ctx->arena, reminder_fields, &earlier));
    }
    if (!id_eq(r->created_by_id, account)) {
        return OK;
    }
    enum err err = account_find(ctx->rows, r->owner, &owner); /* the owner may be in deletion too */
    SET(r, created_by, err == OK ? arena_copy(ctx->arena, owner.username) : BYTES_LIT(""));
    CLEAR(r, created_by_id);
    r->created_by_id = (struct id){{0}};
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err attribution_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *erased)
{
    const struct id_index index = {ctx->rows, TABLE_REMINDER_ATTRIBUTION, id_bytes(&account)};
    struct id id = {{0}};
    enum err err = OK;
    if (ctx->known < COMPLETION_SINCE) {
        return OK;
    }
    for (; *erased < limit && (err = intersect_next(&index, 1, &id)) == OK; ++*erased) {
        struct reminder before = {0};
        TRY(record_load(ctx->rows, ctx->arena, TABLE_REMINDER, id_bytes(&id), reminder_fields, &before));
        struct reminder after = before;
        TRY(erase_names(ctx, account, &after));
        TRY(listed_store(ctx, &before, after));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
