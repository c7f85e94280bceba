/* Ends the links that were issued for an earlier address or password. */
#include "actors/auth/links.h"

#include "actors/auth/email.h"
#include "actors/features.h"

enum err links_end(struct command_context *ctx, struct account *account)
{
    if (ctx->known < LINKS_END_SINCE) {
        return OK;
    }
    FIELD_CLEAR(account_fields, account, struct account, link);
    return email_cancel_verification(ctx, account->id);
}

enum err links_check_recipient(const struct command_context *ctx, struct bytes recipient, struct bytes address)
{
    bool is_stale = ctx->known >= LINKS_END_SINCE && recipient.len > 0 && !bytes_eq(recipient, address);
    return is_stale ? ERR_CONFLICT : OK;
}
