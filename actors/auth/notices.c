/* Queues a notice in the command that makes the change, so that every route to the change sends it. */
#include "actors/auth/notices.h"

#include "actors/auth/email.h"
#include "actors/features.h"
#include "actors/shared/mail_text.h"

enum err account_notify(struct command_context *ctx, const struct account *account, enum mail_type type)
{
    struct email email;
    if (ctx->known < MAIL_NOTICES_SINCE) {
        return OK;
    }
    TRY(email_read(ctx->rows, account->id, ctx->arena, &email));
    if (!email.verified || !mail_can_reach(account->email)) {
        return OK;
    }
    return mail_put_notice(ctx, account->id, type, account->email);
}
