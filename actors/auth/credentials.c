/* Ends and announces credentials as credential_types.c declares. */
#include "actors/auth/credentials.h"

#include "actors/auth/access.h"
#include "actors/auth/limits.h"
#include "actors/auth/notices.h"
#include "actors/auth/revoke_delegations.h"
#include "actors/auth/session_lifetime.h"
#include "actors/features.h"
#include "node/base/walk.h"

enum err credentials_end_local(struct command_context *ctx, const struct credential_change *change)
{
    for (size_t i = 0; i < CREDENTIAL_TYPES; i++) {
        if (credentials[i].store == STORE_ACCOUNT && credentials[i].effects[change->event] == EFFECT_ENDS) {
            TRY(credentials[i].end(ctx, change));
        }
    }
    return OK;
}

static bool ends_any(enum credential_event event, enum credential_store store)
{
    for (size_t i = 0; i < CREDENTIAL_TYPES; i++) {
        if (credentials[i].store == store && credentials[i].effects[event] == EFFECT_ENDS) {
            return true;
        }
    }
    return false;
}

enum err credentials_end_remote(struct command_context *ctx, enum credential_event event, struct id account,
                                struct id kept_session)
{
    if (ends_any(event, STORE_API_KEY)) {
        TRY(access_revoke_all(ctx, account, kept_session));
    } else if (ends_any(event, STORE_TOKEN)) {
        TRY(access_revoke_tokens(ctx, account, kept_session));
    }
    /* Nothing acts for a deleted account, so it needs no sweep. */
    return event != ON_DELETE && ends_any(event, STORE_DELEGATION) ? delegations_revoke(ctx, account) : OK;
}

enum err credentials_end(struct command_context *ctx, const struct credential_change *change)
{
    TRY(credentials_end_local(ctx, change));
    return credentials_end_remote(ctx, change->event, change->account->id, change->kept_session);
}

enum err credential_check_creator(struct command_context *ctx)
{
    struct session session;
    uint64_t sessions = 0;
    if (ctx->known < CREDENTIALS_SINCE || id_is_none(ctx->caller.session)) {
        return OK;
    }
    enum err err = session_load(ctx->rows, ctx->caller.account, ctx->caller.session, &session);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    /* A session that newer ones have displaced has no row either, but its token is valid. Revoking leaves fewer. */
    TRY(walk_count(ctx->rows, TABLE_SESSION, id_bytes(&ctx->caller.account), &sessions));
    return sessions >= LIMIT_SESSIONS ? OK : ERR_UNAUTHORIZED;
}

enum err credential_announce(struct command_context *ctx, struct id account, enum credential_type type)
{
    return account_notify_by_id(ctx, account, credentials[type].notice);
}

struct bytes credentials_remaining(enum credential_event event, struct arena *arena)
{
    struct buf text = {0};
    for (size_t i = 0; i < CREDENTIAL_TYPES; i++) {
        if (i != CREDENTIAL_PASSWORD && credentials[i].effects[event] != EFFECT_ENDS) {
            buf_printf(&text, "%s- %s", text.len > 0 ? "\n" : "", credentials[i].label);
        }
    }
    struct bytes copy = arena_copy(arena, buf_bytes(&text));
    buf_free(&text);
    return copy;
}
