/* The limit of requested emails for each recipient.
 *
 * Anyone can name any address, from many accounts and at any node, so the count belongs to the mailbox: it lives in the
 * partition of the mailbox's digest. The sender takes a place there before it makes the email's link or code, so a
 * refused email ends no earlier link.
 *
 * Invariant: within the last LIMIT_MAILS_RECIPIENT_MS, at most LIMIT_MAILS_RECIPIENT tickets of an address were
 * admitted, and at most LIMIT_MAILS_MAILBOX of its mailbox, which is the address with any +tag. A ticket from before
 * MAIL_TAG_LIMITS_SINCE names no address, and counts for all of its mailbox.
 *
 * A ticket stands for an email, its retries, and the emails that replace it while it waits. At most one of these is
 * delivered. */
#ifndef BELFRY_ACTORS_SHARED_MAIL_ALLOWANCE_H
#define BELFRY_ACTORS_SHARED_MAIL_ALLOWANCE_H

#include "actors/shared/expiring.h"
#include "actors/shared/mail_queue.h"

enum { LIMIT_MAILS_RECIPIENT = 10, LIMIT_MAILS_MAILBOX = 100, LIMIT_MAILS_RECIPIENT_MS = 3600 * 1000 };

enum {
    TABLE_MAIL_TICKET = 164,       /* mailbox digest | ticket: when it expires | address digest */
    TABLE_MAIL_TICKET_EXPIRY = 165 /* that time | mailbox digest | ticket */
};
extern const struct expiring expiring_mail_tickets;

/* The input of MAIL_ADMIT, whose actor is the mailbox's digest. */
struct mail_admit {
    struct fieldset set;
    struct id ticket;
    struct bytes address; /* its digest */
};
extern const struct field mail_admit_fields[];
enum err mail_admit_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

/* Before the next step: the email is counted, if the limit applies to it. That step gets ERR_LIMIT_REACHED if it must
 * not be sent. */
void mail_admit(struct procedure *p, const struct mail *mail, struct bytes recipient);

#endif
