/* Usernames and email addresses, each an actor of its own in the partition of its hash (auth.md). */
#ifndef BELFRY_ACTORS_AUTH_NAMES_H
#define BELFRY_ACTORS_AUTH_NAMES_H

#include "actors/auth/auth.h"

/* A name row: TABLE_NAME, key = 'u' or 'e' | folded text. A reservation becomes the account's when confirmed; until
 * then it is settled by asking the account's partition. With 'v' it is the use of an invitation (invite.h), and goes
 * when it is confirmed. */
struct name {
    struct fieldset set;
    struct id account;
    int64_t reserved_at;      /* by command.now_ms */
    bool confirmed, verified; /* verified: a mail has shown that the address is the account's (email.h) */
    /* An open claim (claim.h). Its account differs from `account` while it verifies an address that the other has. */
    struct id claimant;
    int64_t epoch;
};
extern const struct field name_fields[];
/* The account whose verdict the name waits for, or none. Exactly such names have a row in TABLE_PENDING. */
struct id name_claimant(const struct name *name);
/* Input of the three name operations; the key comes with the address. */
struct name_in {
    struct fieldset set;
    struct id account;
    bool verified; /* of AUTH_CLAIM_EMAIL */
};
extern const struct field name_in_fields[];
struct address address_of_name(struct bytes key, unsigned partitions);
/* Writes the row of a name that its account is made together with. ERR_USERNAME_TAKEN. */
enum err name_put(struct command_context *ctx, struct bytes key, struct id account) MUST_USE;
/* Whether an account has the address, and would lose it to one that verifies it. */
enum err name_is_unverified(struct rows *rows, struct bytes key, bool *out) MUST_USE;
/* May an account be called so? They take keys: whatever looks the same folded is the same name. */
bool username_is_good(struct bytes key);
bool username_is_reserved(struct bytes key);
bool email_is_good(struct bytes key);

enum err name_reserve(struct command_context *ctx, const void *in, struct reply *reply);
enum err name_confirm(struct command_context *ctx, const void *in, struct reply *reply);
enum err name_free(struct command_context *ctx, const void *in, struct reply *reply);
enum err name_claim(struct command_context *ctx, const void *in, struct reply *reply);
/* For a restore: erases the name, whoever has or claims it. */
enum err name_erase(struct command_context *ctx, const void *in, struct reply *reply);
enum err names_repair(struct rows *rows) MUST_USE;

/* When the alarm must settle the oldest reservation or claim. */
int64_t names_due(struct rows *rows);
/* The next name of a walk through TABLE_PENDING. Its key is arena memory. Errors: ERR_NOT_FOUND. */
struct walk;
enum err name_next_pending(struct walk *walk, struct arena *arena, struct bytes *out_key, struct name *out) MUST_USE;

#endif
