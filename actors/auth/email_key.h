/* The key under which an email address has its name row.
 *
 * ada@müller.example and ada@xn--mller-kva.example are one mailbox, and browsers send either. So the key is made from
 * the ASCII form of the domain, before folding, which would turn ß into ss. Nodes may have different versions of
 * libidn2, so no reducer converts: a command brings the key, and the account stores it if name_key gives another.
 *
 * Before EMAIL_KEY_SINCE the key was the folded text. Such a legacy row of a Unicode domain stays where it is.
 * Invariant: while an account has a mailbox under its legacy key, both spellings lead there, also for a sign-up or a
 * claim. So a mailbox never gets a second row. If an earlier release has given it two, each spelling leads to its own.
 */
#ifndef BELFRY_ACTORS_AUTH_EMAIL_KEY_H
#define BELFRY_ACTORS_AUTH_EMAIL_KEY_H

#include "actors/auth/auth.h"
#include "actors/procedure.h"

/* All results are arena memory, or borrow from an argument. */

/* ---- also in reducers ---- */

struct bytes account_email_key(const struct account *account, struct arena *arena);
/* `key` is a command's member `address_key`, which may be empty. */
void account_set_email_key(struct account *account, struct bytes key);
/* The member `address_key` for an address with this key: empty if name_key gives the same. */
struct bytes email_key_to_store(struct bytes address, struct bytes key, struct arena *arena);

/* ---- never in reducers ---- */

/* The same for all spellings of a mailbox. Empty if the text cannot be a name. */
struct bytes email_key_canonical(struct bytes address, struct arena *arena);
/* The address with its international domain in the other spelling. Empty if it has none. */
struct bytes email_other_spelling(struct bytes address, struct arena *arena);
/* Returns `stored` if it is this address with the domain in another spelling, or else `address`. */
struct bytes email_spelled_as(struct bytes address, struct bytes stored, struct arena *arena);

enum email_purpose {
    EMAIL_TO_FIND,
    EMAIL_TO_NAME, /* as EMAIL_TO_FIND, for a caller that reads no row */
    EMAIL_TO_TAKE  /* for an account; before EMAIL_KEY_SINCE it can store no key, and so gets name_key's */
};
/* Finds the key for a caller that has read all partitions. */
enum err email_key_find(struct query_context *ctx, struct bytes address, enum email_purpose purpose,
                        struct bytes *out) MUST_USE;

/* A part of the operation's state. */
struct email_lookup {
    struct bytes key; /* the result */
    struct bytes address, legacy_key;
    struct id legacy_holder;
    struct procedure_frame frame;
};
/* Ends the caller's step, as procedure_call does. In its next step the lookup has the key, and with EMAIL_TO_FIND the
 * key's partition was read. The number of reads does not depend on whether an account has the address. */
enum err email_look_up(struct procedure *p, struct email_lookup *lookup, struct bytes address,
                       enum email_purpose purpose) MUST_USE;

#endif
