/* Declares each kind of credential. The effects decide stored rows, so changing one needs a new command version. */
#include "actors/auth/app_password.h"
#include "actors/auth/credentials.h"
#include "actors/auth/identity.h"
#include "actors/auth/sign_in_code.h"
#include "actors/features.h"

static enum err end_password(struct command_context *ctx, const struct credential_change *change)
{
    (void)ctx;
    FIELD_CLEAR(account_fields, change->account, struct account, password);
    return OK;
}

static enum err end_sessions(struct command_context *ctx, const struct credential_change *change)
{
    return session_end_all(ctx, change->account->id, change->kept_session);
}

static enum err end_app_passwords(struct command_context *ctx, const struct credential_change *change)
{
    return app_passwords_erase(ctx->rows, change->account->id);
}

/* A deletion frees identities with the account's other names, in its last command. */
static enum err end_identities(struct command_context *ctx, const struct credential_change *change)
{
    return change->event == ON_DELETE ? OK : identities_unlink(ctx, change->account->id, change->kept_identity);
}

static enum err end_second_factor(struct command_context *ctx, const struct credential_change *change)
{
    return second_factor_erase(ctx->rows, change->account->id);
}

/* The digest is a part of the account's row, so a deletion need not clear it. */
static enum err end_reset_link(struct command_context *ctx, const struct credential_change *change)
{
    if (change->event == ON_NEW_PASSWORD || (change->event != ON_DELETE && ctx->known >= LINKS_END_SINCE)) {
        FIELD_CLEAR(account_fields, change->account, struct account, link);
    }
    return OK;
}

/* It also cancels a pending address, for which a queued email would bring a new link. */
static enum err end_verification_link(struct command_context *ctx, const struct credential_change *change)
{
    if (change->event == ON_DELETE) {
        return email_erase(ctx->rows, change->account->id);
    }
    return ctx->known >= LINKS_END_SINCE ? email_cancel_verification(ctx, change->account->id) : OK;
}

static enum err end_sign_in_code(struct command_context *ctx, const struct credential_change *change)
{
    return ctx->known >= EMAIL_SIGN_IN_SINCE ? sign_in_code_erase(ctx->rows, change->account->id) : OK;
}

#define ROUTES(...) ((const char *const[]){__VA_ARGS__, NULL})
#define EFFECTS(sign_out_everywhere, new_password, new_email, revoke_all, disable, deletion) \
    .effects = {EFFECT_##sign_out_everywhere, EFFECT_##new_password, EFFECT_##new_email,     \
                EFFECT_##revoke_all,          EFFECT_##disable,      EFFECT_##deletion}
#define IN_ACCOUNT(function) .store = STORE_ACCOUNT, .end = (function)
#define DELEGATED(type) \
    .store = STORE_DELEGATION, .delegation = DELEGATION_##type, EFFECTS(STAYS, STAYS, STAYS, ENDS, PAUSES, ENDS)
#define EMAILED .why_hidden = "only its email shows it", .why_silent = "it is an email itself"
#define OF_A_TOPIC .why_silent = "programs set these up at each deployment"
#define OF_A_COMMUNITY .why_silent = "the community's audit log records it"

const struct credential credentials[CREDENTIAL_TYPES] = {
    [CREDENTIAL_PASSWORD] = {"password", "the password",
                             ROUTES("sign_up", "make_user", "make_first_administrator", "change_password",
                                    "use_password_link", "verify_email", "import_users", "import_records"),
                             .why_hidden = "only its hash is stored", .notice = MAIL_PASSWORD_CHANGED,
                             EFFECTS(STAYS, ENDS, STAYS, STAYS, PAUSES, ENDS), IN_ACCOUNT(end_password)},
    [CREDENTIAL_SESSION] = {"session", "sessions",
                            ROUTES("sign_up", "log_in", "finish_oidc", "log_in_by_ldap", "log_in_by_code",
                                   "make_first_administrator"),
                            .shown_by = "list_sessions", .why_silent = "it is the use of another credential",
                            EFFECTS(ENDS, ENDS, STAYS, ENDS, ENDS, ENDS), IN_ACCOUNT(end_sessions)},
    [CREDENTIAL_TOKEN] = {"token", "tokens, cookies and file links",
                          ROUTES("refresh_session", "keep_session", "link_file"), .why_hidden = "it is not stored",
                          .why_silent = "it is the use of another credential",
                          EFFECTS(ENDS, ENDS, STAYS, ENDS, ENDS, ENDS), .store = STORE_TOKEN},
    [CREDENTIAL_APP_PASSWORD] = {"app_password", "app passwords", ROUTES("make_app_password"),
                                 .shown_by = "list_app_passwords", .notice = MAIL_APP_PASSWORD_CREATED,
                                 EFFECTS(STAYS, ENDS, STAYS, ENDS, PAUSES, ENDS), IN_ACCOUNT(end_app_passwords)},
    [CREDENTIAL_API_KEY] = {"api_key", "API keys", ROUTES("create_api_key", "create_bot_api_key"),
                            .shown_by = "list_api_keys", .notice = MAIL_API_KEY_CREATED,
                            EFFECTS(STAYS, STAYS, STAYS, ENDS, ENDS, ENDS), .store = STORE_API_KEY},
    [CREDENTIAL_IDENTITY] = {"identity", "linked identities for single sign-on",
                             ROUTES("begin_oidc", "finish_oidc", "log_in_by_ldap", "join_oidc", "join_ldap",
                                    "import_users"),
                             .shown_by = "list_identities", .notice = MAIL_IDENTITY_LINKED,
                             EFFECTS(STAYS, STAYS, STAYS, ENDS, PAUSES, ENDS), IN_ACCOUNT(end_identities)},
    /* It opens nothing alone. If a reset ended it, the mailbox would be enough to get in. */
    [CREDENTIAL_SECOND_FACTOR] = {"second_factor", "two-factor authentication and its recovery codes",
                                  ROUTES("begin_second_factor", "confirm_second_factor", "make_recovery_codes",
                                         "import_users"),
                                  .shown_by = "get_second_factor", .notice = MAIL_FACTOR_ENABLED,
                                  EFFECTS(STAYS, STAYS, STAYS, STAYS, PAUSES, ENDS), IN_ACCOUNT(end_second_factor)},
    [CREDENTIAL_RESET_LINK] = {"reset_link", "password reset links", ROUTES("forget_password", "make_password_link"),
                               .why_hidden = "only its recipient sees it",
                               .why_silent = "its use sends the notice of a new password",
                               EFFECTS(STAYS, ENDS, ENDS, ENDS, STAYS, ENDS), IN_ACCOUNT(end_reset_link)},
    [CREDENTIAL_VERIFICATION_LINK] = {"verification_link", "verification links",
                                      ROUTES("sign_up", "make_user", "resend_user_invitation", "put_email",
                                             "put_user_email", "ask_verification"),
                                      EMAILED, EFFECTS(STAYS, ENDS, ENDS, ENDS, STAYS, ENDS),
                                      IN_ACCOUNT(end_verification_link)},
    [CREDENTIAL_SIGN_IN_CODE] = {"sign_in_code", "sign-in codes", ROUTES("request_sign_in_code"), EMAILED,
                                 EFFECTS(STAYS, ENDS, ENDS, ENDS, PAUSES, ENDS), IN_ACCOUNT(end_sign_in_code)},
    [CREDENTIAL_CALENDAR_FEED] = {"calendar_feed", "the calendar feed", ROUTES("make_feed", "make_list_feed"),
                                  .shown_by = "get_feed", .notice = MAIL_FEED_CREATED, DELEGATED(CALENDAR_FEED)},
    [CREDENTIAL_ACCOUNT_WEBHOOK] = {"account_webhook", "the account's webhook", ROUTES("put_event_webhook"),
                                    .shown_by = "get_event_webhook", .notice = MAIL_WEBHOOK_SET,
                                    DELEGATED(ACCOUNT_WEBHOOK)},
    [CREDENTIAL_TOPIC_WEBHOOK] = {"topic_webhook", "webhooks of topics", ROUTES("put_webhook"),
                                  .shown_by = "get_webhook", OF_A_TOPIC, DELEGATED(TOPIC_WEBHOOK)},
    [CREDENTIAL_CHANNEL_WEBHOOK] = {"channel_webhook", "incoming webhooks of channels",
                                    ROUTES("create_channel_webhook"), .shown_by = "list_channel_webhooks",
                                    OF_A_COMMUNITY, DELEGATED(CHANNEL_WEBHOOK)},
    [CREDENTIAL_INVITATION] = {"invitation", "invitations to communities", ROUTES("create_invitation"),
                               .shown_by = "list_invitations", OF_A_COMMUNITY, DELEGATED(INVITATION)},
    [CREDENTIAL_SIGNUP_INVITATION] = {"signup_invitation", "sign-up invitations", ROUTES("make_signup_invitation"),
                                      .shown_by = "list_signup_invitations",
                                      .why_silent = "it gives no access to the account", DELEGATED(SIGNUP_INVITATION)},
    [CREDENTIAL_SCRIPT] = {"script", "scripts", ROUTES("put_script"), .shown_by = "list_scripts",
                           .why_silent = "it has no secret, and is saved at each edit", DELEGATED(SCRIPT)},
    [CREDENTIAL_AUTO_REPLY] = {"auto_reply", "the auto-reply", ROUTES("put_auto_reply"), .shown_by = "get_auto_reply",
                               .why_silent = "it gives no access to the account", DELEGATED(AUTO_REPLY)},
    [CREDENTIAL_SCHEDULE] = {"schedule", "schedules of topics", ROUTES("put_schedule"), .shown_by = "list_schedules",
                             OF_A_TOPIC, DELEGATED(SCHEDULE)},
};
