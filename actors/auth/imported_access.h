/* What an account remembers of the ways in that its user had in another application.
 *
 * After a move, each user must get in, and nobody more easily than before. Five flags of struct email serve that:
 *
 *   needs_administrator  A second factor or a provider was left behind, so the mailbox alone must not open the account.
 *                        It gets no link or code by email, until an administrator's link has set a password.
 *   allows_reset         The application verified no addresses, and sent its reset links to this one. It ends when the
 *                        address changes.
 *   was_reset_mailed     The newest reset link went to that address, so using it verifies the address.
 *   has_unlinked         An identity was unlinked or revoked here, so an import links none any more.
 *   is_banned_here       An administrator has disabled the account, so no import enables it. */
#ifndef BELFRY_ACTORS_AUTH_IMPORTED_ACCESS_H
#define BELFRY_ACTORS_AUTH_IMPORTED_ACCESS_H

#include "actors/auth/email.h"

#define EMAIL_SET_FLAG(row, flag, value) FIELD_SET(email_fields, row, struct email, flag, value)

static inline bool imported_link_verifies(const struct email *email)
{
    return email->allows_reset && email->was_reset_mailed && !email->verified;
}

/* In the reducers that store a reset link, before they write. Errors: ERR_CONFLICT, it must not be mailed any more. */
enum err imported_link_issued(struct command_context *ctx, const struct account *account, bool is_mailed) MUST_USE;
/* After a reset link has set the password. */
enum err imported_link_used(struct command_context *ctx, const struct account *account) MUST_USE;
enum err imported_identity_unlinked(struct command_context *ctx, struct id account) MUST_USE;
/* After the account was disabled or enabled. */
enum err imported_ban_changed(struct command_context *ctx, const struct account *account, bool is_banned_here) MUST_USE;

#endif
