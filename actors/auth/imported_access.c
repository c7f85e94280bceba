/* Keeps the flags of an imported account in step with its reset links, identities and bans. */
#include "actors/auth/imported_access.h"

#include "actors/features.h"
#include "actors/shared/packed_row.h"
#include "actors/shared/routed_event.h"

static bool is_imported(const struct command_context *ctx, const struct account *account)
{
    return ctx->known >= IMPORTED_ACCESS_SINCE && account->external_id.len > 0;
}

static enum err store(struct command_context *ctx, struct id account, const struct email *email)
{
    return packed_row_put(ctx->rows, TABLE_EMAIL, id_bytes(&account), email_fields, email);
}

enum err imported_link_issued(struct command_context *ctx, const struct account *account, bool is_mailed)
{
    struct email_to to;
    struct email email;
    if (!is_imported(ctx, account)) {
        return OK;
    }
    enum err err = is_mailed ? email_find(ctx->rows, account->id, MAIL_PASSWORD, ctx->arena, &to) : OK;
    TRY(err == ERR_NOT_FOUND ? ERR_CONFLICT : err);
    TRY(email_read(ctx->rows, account->id, ctx->arena, &email));
    EMAIL_SET_FLAG(&email, was_reset_mailed, is_mailed);
    return store(ctx, account->id, &email);
}

enum err imported_link_used(struct command_context *ctx, const struct account *account)
{
    struct email email;
    if (!is_imported(ctx, account)) {
        return OK;
    }
    TRY(email_read(ctx->rows, account->id, ctx->arena, &email));
    if (email.needs_administrator) {
        EMAIL_SET_FLAG(&email, needs_administrator, false);
        return store(ctx, account->id, &email);
    }
    if (!imported_link_verifies(&email)) {
        return OK;
    }
    TRY(email_note_verified(ctx, account->id, account->email));
    return route_account_event(ctx, ROUTED_ACCOUNT_CHANGED, account->id);
}

enum err imported_identity_unlinked(struct command_context *ctx, struct id account)
{
    struct account row;
    struct email email;
    enum err err = account_find(ctx->rows, account, &row);
    if (err != OK || !is_imported(ctx, &row)) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(email_read(ctx->rows, account, ctx->arena, &email));
    EMAIL_SET_FLAG(&email, has_unlinked, true);
    return store(ctx, account, &email);
}

enum err imported_ban_changed(struct command_context *ctx, const struct account *account, bool is_banned_here)
{
    struct email email;
    if (ctx->known < IMPORTED_BANS_SINCE || !is_imported(ctx, account)) {
        return OK;
    }
    TRY(email_read(ctx->rows, account->id, ctx->arena, &email));
    EMAIL_SET_FLAG(&email, is_banned_here, is_banned_here);
    return store(ctx, account->id, &email);
}
