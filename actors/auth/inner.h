/* Declarations that the files of this kind share. */
#ifndef BELFRY_ACTORS_AUTH_INNER_H
#define BELFRY_ACTORS_AUTH_INNER_H

#include "actors/auth/ask.h"

/* Replies with the caller's packed account; to an API key without the email address. */
enum err account_reply_own(struct reply *reply, const struct caller *caller, struct bytes packed) MUST_USE;
/* Answers with the account's sessions. */
enum err sessions_list(struct procedure *p, struct id account) MUST_USE;

/* Signs an access token and makes the operation's answer: the user comes packed. */
enum err session_answer(struct procedure *p, const struct refresh_token *token, struct bytes account, int64_t stamp_ms,
                        int64_t expires_ms) MUST_USE;
/* Tells a browser that keeps the session in cookies to drop them. */
void session_drop_cookies(struct procedure *p);

/* Writes a new session row; ends the oldest ones beyond LIMIT_SESSIONS. */
enum err session_put_new(struct command_context *ctx, struct id account, const struct new_session *in,
                         struct auth_created *out) MUST_USE;
/* Does the account have a session that began at the client's address, or in the same /64 of IPv6? */
enum err session_is_near(struct rows *rows, struct id account, struct bytes remote, bool *out) MUST_USE;
enum err session_end_all(struct command_context *ctx, struct id account, struct id keep) MUST_USE;
/* Ends the sessions whose identity the account no longer has. */
enum err session_end_unlinked(struct command_context *ctx, struct id account) MUST_USE;

/* Reducers, queries and steps by file: account.c, session.c. */
enum err account_settle(struct command_context *ctx, const void *in, struct reply *reply);
enum err account_set_password(struct command_context *ctx, const void *in, struct reply *reply);
/* account_change, and the revocation that follows it. */
enum err account_administer(struct command_context *ctx, const void *in, struct reply *reply);
enum err account_mark_deleted(struct command_context *ctx, const void *in, struct reply *reply);
/* The same without a routed event, for a restore: it repeats a deletion, and cannot use the outbox. */
enum err account_mark_deleted_silently(struct command_context *ctx, const void *in, struct reply *reply);
bool auth_forgot_has_more(struct bytes response);
enum err account_forget(struct command_context *ctx, const void *in, struct reply *reply);
enum err account_remove(struct command_context *ctx, const void *in, struct reply *reply);
enum err session_new(struct command_context *ctx, const void *in, struct reply *reply);
enum err session_rotate(struct command_context *ctx, const void *in, struct reply *reply);
enum err session_end(struct command_context *ctx, const void *in, struct reply *reply);

struct auth_rotated {
    struct fieldset set;
    bool reused; /* the session is to be revoked and ended */
    struct bytes account;
    struct bytes salt;  /* of the token that follows the one sent; missing: that one stays good */
    int64_t expires_ms; /* of the session, if lifetimes are set */
};
extern const struct field auth_rotated_fields[];

enum err account_repair(struct rows *rows) MUST_USE;

/* What a procedure that died has left (alarms): when the first of it is due, and which it is. ERR_NOT_FOUND. */
int64_t deletions_due(struct rows *rows);
enum err account_find_deleting(struct rows *rows, struct id *out) MUST_USE;

/* Public operations and the alarms' procedures. */
struct logout_in {
    struct fieldset set;
    bool everywhere;
};
struct password_in {
    struct fieldset set;
    struct bytes old, new_;
    bool revoke_credentials;
};
/* The member `new` of a request that sets a password. */
#define FIELD_NEW_PASSWORD(tag_, type_)                                                                           \
    {                                                                                                             \
        .name = "new", .tag = tag_, .type = TYPE_STRING, .flags = FIELD_REQUIRED | FIELD_IN_BYTES | FIELD_SECRET, \
        .offset = offsetof(struct type_, new_), .min = LIMIT_PASSWORD_CHARS_MIN, .max = LIMIT_PASSWORD_BYTES      \
    }
struct list_users {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor, q; /* q: a part of a name or an address */
    struct bytes email;
    int role;
    bool disabled, bot;
};
struct delete_in {
    struct fieldset set;
    bool keep_messages;
    struct bytes password;
};
extern const struct field logout_fields[], password_fields[], username_fields[], list_users_fields[],
    session_id_fields[], delete_confirmed_fields[];
enum err list_users_query(struct query_context *ctx, const void *in, struct reply *reply);
extern const struct step logout_steps[], drop_session_steps[], password_steps[], profile_steps[], delete_now_steps[],
    patch_me_steps[], delete_confirmed_steps[], finish_delete_steps[];
/* Ends a step, and deletes st->account with this command in place of AUTH_MARK_DELETED. */
void delete_start(struct procedure *p, uint8_t op);
/* Compares a password with the caller's, whose account was just read. */
enum err change_verify(struct procedure *p, struct bytes password, struct account *out) MUST_USE;
/* The rule for sensitive actions, which a stolen token must not be enough for: the caller gives the account's password,
 * or has signed in recently if it has none. The next step finds the result in job.matches. `password` is NULL if the
 * request has none. Errors: ERR_RECENT_SIGN_IN_REQUIRED, ERR_INVALID_FIELDS. */
enum err change_confirm(struct procedure *p, const struct bytes *password, const char *if_missing) MUST_USE;
/* Two steps that find the account of a username: then it is in st->account, and its partition was just read. */
enum err change_find_name(struct procedure *p, struct bytes username);
enum err change_find_account(struct procedure *p);

#endif
