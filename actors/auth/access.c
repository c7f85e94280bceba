/* Builds the revocations of sessions and accounts, and sends them to the system partition. */
#include "actors/auth/access.h"

#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/shared/follow_up.h"
#include "actors/system/system.h"
#include "node/base/limits.h"

#define SET(in, member, value) FIELD_SET(revoke_fields, in, struct revoke, member, value)

static struct revoke of_session(struct id session)
{
    struct revoke in = {0};
    SET(&in, session, session);
    SET(&in, keep_ms, LIMIT_FACADE_TOKEN_S * 1000LL);
    return in;
}

static struct revoke of_tokens(struct id account, struct id except)
{
    struct revoke in = {0};
    SET(&in, account, account);
    SET(&in, except, except);
    SET(&in, keep_ms, LIMIT_FACADE_TOKEN_S * 1000LL);
    return in;
}

static enum err send_follow_up(struct command_context *ctx, struct revoke in)
{
    return ctx->known >= FOLLOW_UPS_SINCE ? follow_up_send(ctx, KIND_SYSTEM, SYSTEM_REVOKE, system_address, &in) : OK;
}

enum err access_revoke_session(struct command_context *ctx, struct id session)
{
    return send_follow_up(ctx, of_session(session));
}

enum err access_revoke_tokens(struct command_context *ctx, struct id account, struct id except)
{
    return send_follow_up(ctx, of_tokens(account, except));
}

enum err access_revoke_all(struct command_context *ctx, struct id account, struct id except)
{
    struct revoke in = of_tokens(account, except);
    SET(&in, deletes_api_keys, true);
    return send_follow_up(ctx, in);
}

bool access_awaits_revocations(struct procedure *p, struct id account, bool *has_waited)
{
    if (*has_waited || id_is_none(account) ||
        !follow_ups_are_pending(procedure_rows(p, id_partition(account)), system_address.partition)) {
        return false;
    }
    *has_waited = true;
    procedure_deliver_follow_ups(p, id_partition(account), system_address.partition);
    return true;
}
