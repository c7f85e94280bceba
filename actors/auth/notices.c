/* Queues a notice in the command that makes the change, so that every route to the change sends it. */
#include "actors/auth/notices.h"

#include "actors/auth/email.h"
#include "actors/features.h"
#include "actors/shared/mail_text.h"

static unsigned first_version(enum mail_type type)
{
    return type > MAIL_RECOVERY_CHANGED ? CREDENTIALS_SINCE : MAIL_NOTICES_SINCE;
}

enum err account_notify(struct command_context *ctx, const struct account *account, enum mail_type type)
{
    struct email email;
    if (ctx->known < first_version(type)) {
        return OK;
    }
    TRY(email_read(ctx->rows, account->id, ctx->arena, &email));
    if (!email.verified || !mail_can_reach(account->email)) {
        return OK;
    }
    if (type == MAIL_ACCOUNT_DELETED) {
        return mail_put_deletion_notice(ctx, account->email, account->username);
    }
    return mail_put_notice(ctx, account->id, type, account->email);
}

enum err account_notify_by_id(struct command_context *ctx, struct id id, enum mail_type type)
{
    struct account account;
    if (ctx->known < first_version(type)) {
        return OK;
    }
    TRY(account_find(ctx->rows, id, &account));
    account.email = arena_copy(ctx->arena, account.email);
    return account_notify(ctx, &account, type);
}
