/* Declares the tables of accounts. */
#include "actors/auth/auth.h"
#include "actors/auth/claim.h"
#include "actors/auth/first_admin.h"
#include "actors/auth/invite.h"
#include "actors/auth/names.h"
#include "actors/auth/revoke_delegations.h"
#include "actors/auth/sign_in_code.h"

static enum err describe_app_password(struct delegation_row *row)
{
    struct id id;
    if (row->key.len != sizeof(struct id_pair)) {
        return ERR_CORRUPT;
    }
    memcpy(id.b, row->key.ptr + sizeof row->account, sizeof id.b);
    delegation_add_id(&row->path, "/", id);
    delegation_add_id(&row->label, " ", id);
    return OK;
}

static enum err describe_signup_invitation(struct delegation_row *row)
{
    struct invite invite = {0};
    TRY(field_unpack(invite_fields, row->value, &invite));
    delegation_add_id(&row->path, "/", invite.id);
    delegation_add_id(&row->label, " ", invite.id);
    row->name = invite.note;
    row->account = invite.by;
    row->is_inactive = invite.uses >= invite.max_uses || invite.expires_at <= row->wall_ms;
    return OK;
}

static const struct table_delegation app_passwords = {DELEGATION_UNLISTED, "/v1/users/me/app-passwords", "app password",
                                                      describe_app_password};
static const struct table_delegation signup_invitations = {DELEGATION_SIGNUP_INVITATION, "/v1/auth/invitations",
                                                           "sign-up invitation", describe_signup_invitation};

const struct table auth_tables[] = {
    {TABLE_ACCOUNT, "accounts", true, .bound = "one for each sign-up, which the operator can limit or close"},
    {TABLE_SESSION, "sessions", true, .bound = "LIMIT_SESSIONS of an account", .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_ABORTED, "aborted_signups", true, .bound = "sign-ups that failed lately: a new row erases old ones",
     .stays = "the account never existed"},
    {TABLE_NAME, "names", true, .bound = "an account's username, address, former names and identities",
     .parent = {RECORD_PARENT(ACCOUNT, name, account)}},
    {TABLE_PENDING, "pending_names", true, .follows = TABLE_NAME},
    {TABLE_CLAIM_EPOCH, "claim_epochs", false, .follows = TABLE_ACCOUNT, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_DELETING, "deleting_accounts", true, .follows = TABLE_ACCOUNT},
    {TABLE_ALIAS, "aliases", true, .follows = TABLE_ACCOUNT},
    {TABLE_ADMIN, "administrators", false, .follows = TABLE_ACCOUNT, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_ADMIN_LOSS, "administrator_losses", false, .bound = "one row"},
    {TABLE_SECOND_FACTOR, "second_factors", true, .follows = TABLE_ACCOUNT, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_APP_PASSWORD, "app_passwords", true, .bound = "LIMIT_APP_PASSWORDS of an account",
     .parent = {KEY_PARENT(ACCOUNT, 0)}, .acts = &app_passwords},
    {TABLE_FACTOR_SEALS, "factor_seals", false, .bound = "one row"},
    {TABLE_EMAIL, "emails", true, .follows = TABLE_ACCOUNT, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_SIGN_IN_CODE, "sign_in_codes", false, .follows = TABLE_ACCOUNT, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_DELEGATION_SWEEP, "delegation_sweeps", false, .bound = "one for each account, until its sweep ends",
     .stays = "an alarm ends the sweep within seconds"},
    {TABLE_FORGOTTEN, "forgotten", true, .bound = "an alarm erases each row immediately"},
    {TABLE_INVITE, "signup_invitations", true, .bound = "administrators create them, for LIMIT_INVITE_MS at most",
     .acts = &signup_invitations},
    {TABLE_FORMER_NAME, "former_names", true, .bound = "LIMIT_FORMER_NAMES of an account",
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_IDENTITY, "identities", true, .bound = "LIMIT_IDENTITIES of an account", .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {0}};
