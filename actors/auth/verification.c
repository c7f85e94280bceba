/* Decides whether an account must verify its address first. */
#include "actors/auth/verification.h"

#include "actors/auth/email.h"
#include "actors/services/account_rules.h"

/* A bot has no mailbox, and an administrator must get in while email does not work. */
static bool is_exempt(const struct account *account)
{
    return account->bot || strcmp(account_roles[account->role], "admin") == 0;
}

enum err verification_check(struct procedure *p, struct id id)
{
    struct account account = {0};
    struct email email;
    if (!procedure_account_rules(p).requires_verified_email) {
        return OK;
    }
    struct rows *rows = procedure_rows(p, id_partition(id));
    TRY(email_read(rows, id, p->arena, &email));
    if (email.verified) {
        return OK;
    }
    TRY(account_find(rows, id, &account));
    return is_exempt(&account) ? OK : ERR_EMAIL_UNVERIFIED;
}
