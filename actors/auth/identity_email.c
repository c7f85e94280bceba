/* Gives an account that a provider has created the email address that the provider has verified.
 *
 * It is an ordinary claim, and a refusal does not stop the sign-in. It takes the address from an account that has not
 * verified it only if the user has asked for a new account: the holder can then no longer sign in with the address. */
#include "actors/auth/identity.h"

#include "actors/auth/identity_by_email.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/mail_text.h"

enum err identity_email_is_due(struct procedure *p, const struct account *account, bool *out)
{
    const struct identity_state *st = p->state;
    struct email email;
    *out = false;
    if (!st->row.made || !st->ask.email_verified || !mail_can_reach(st->ask.email) ||
        !email_is_good(name_key(NAME_EMAIL, st->ask.email, p->arena))) {
        return OK;
    }
    TRY(email_read(procedure_rows(p, id_partition(account->id)), account->id, p->arena, &email));
    *out = email_may_adopt(account, &email, st->ask.email);
    return OK;
}

static enum err open_session(struct procedure *p)
{
    procedure_chain(p, login_session_steps);
    return OK;
}

static void set_address(struct procedure *p, struct claim *claim)
{
    struct identity_state *st = container_of(claim, struct identity_state, claim);
    procedure_audit_command(p, "email_verified", st->ask.username, BYTES_LIT("by the identity provider"));
    email_send_set(p, claim, &st->email, false);
}

static enum err find_key(struct procedure *p)
{
    struct identity_state *st = p->state;
    return email_look_up(p, &st->login.lookup, st->ask.email, EMAIL_TO_TAKE);
}

static enum err claim_if_free(struct procedure *p)
{
    struct identity_state *st = p->state;
    FIELD_SET(email_ask_fields, &st->email, struct email_ask, email, st->ask.email);
    FIELD_SET(email_ask_fields, &st->email, struct email_ask, by_provider, true);
    st->claim = (struct claim){.account = st->login.token.account,
                               .key = st->login.lookup.key,
                               .verified = st->wants_new_account && identity_trusts_email(p),
                               .decide = set_address};
    return claim_run(p, &st->claim);
}

const struct step identity_email_steps[] = {
    {"key", find_key, false}, {"claim", claim_if_free, false}, {"finish", open_session, true}, {0}};
