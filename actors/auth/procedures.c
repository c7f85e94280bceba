/* How people change or end their own accounts and sessions; and the alarms that finish such work when
 * whoever began it died. */
#include <stdio.h>

#include "actors/auth/account_etag.h"
#include "actors/auth/credential_routes.h"
#include "actors/auth/identity.h"
#include "actors/auth/inner.h"
#include "actors/auth/limits.h"
#include "actors/auth/session.h"
#include "actors/auth/session_lifetime.h"
#include "actors/auth/username.h"
#include "actors/auth/visibility.h"
#include "actors/shared/audit_lines.h"
#include "node/base/limits.h"

const struct field logout_fields[] = {FIELD_BOOL(1, logout_in, everywhere, FIELD_QUERY), FIELDS_END};
const struct field password_fields[] = {
    FIELD_STRING(1, password_in, old, 0, LIMIT_PASSWORD_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES | FIELD_SECRET),
    FIELD_NEW_PASSWORD(2, password_in), FIELD_BOOL(3, password_in, revoke_credentials, 0), FIELDS_END};
const struct field username_fields[] = {
    FIELD_STRING(1, username_in, username, 1, LIMIT_USERNAME_CHARS, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};
const struct field delete_confirmed_fields[] = {
    FIELD_BOOL(1, delete_in, keep_messages, 0),
    FIELD_STRING(2, delete_in, password, 0, LIMIT_PASSWORD_BYTES, FIELD_IN_BYTES | FIELD_SECRET),
    FIELDS_NAMED("AccountDeletion")};
const struct field session_id_fields[] = {FIELD_ID(1, session_id_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};

/* ---- logout, and ending one session ---- */

static enum err end_sessions(struct procedure *p, bool is_main)
{
    struct change_state *st = p->state;
    procedure_command(p, KIND_AUTH, AUTH_END_SESSIONS, address_of_account(&p->caller.account), &st->end, is_main);
    return OK;
}

/* It ignores an Idempotency-Key. Keys belong to the account, so a replay would leave another session signed in. */
static enum err logout_end(struct procedure *p)
{
    const struct logout_in *in = p->in;
    struct change_state *st = p->state;
    if (!in->everywhere) {
        FIELD_SET(end_session_fields, &st->end, struct end_session, session, p->caller.session);
    }
    return end_sessions(p, false);
}

static enum err drop_end(struct procedure *p)
{
    return end_sessions(p, true);
}

/* A session that is gone already is no reason to complain. */
static enum err drop_answer(struct procedure *p)
{
    return p->err == ERR_NOT_FOUND ? OK : p->err;
}

static enum err logout_answer(struct procedure *p)
{
    TRY(drop_answer(p));
    session_drop_cookies(p);
    return OK;
}

const struct step logout_steps[] = {{"end", logout_end, false}, {"answer", logout_answer, true}, {0}};

static enum err drop_read(struct procedure *p)
{
    const struct session_id_in *in = p->in;
    struct change_state *st = p->state;
    FIELD_SET(end_session_fields, &st->end, struct end_session, session, in->id);
    procedure_read(p, id_partition(p->caller.account));
    return OK;
}

static enum err drop_check(struct procedure *p)
{
    const struct session_id_in *in = p->in;
    struct id_pair key = id_pair(p->caller.account, in->id);
    struct bytes value;
    return rows_get(procedure_rows(p, id_partition(p->caller.account)), TABLE_SESSION, id_pair_bytes(&key), &value);
}

const struct step drop_session_steps[] = {{"read", drop_read, false},
                                          {"check", drop_check, false},
                                          {"end", drop_end, false},
                                          {"answer", drop_answer, true},
                                          {0}};

/* ---- password ---- */

static enum err password_read(struct procedure *p)
{
    procedure_read(p, id_partition(p->caller.account));
    return OK;
}

enum err change_verify(struct procedure *p, struct bytes password, struct account *out)
{
    struct change_state *st = p->state;
    *out = (struct account){0};
    TRY(account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, out));
    st->username = arena_copy(p->arena, out->username);
    st->job.password = password;
    st->job.whose = id_bytes(&p->caller.account);
    st->job.from = id_bytes(&p->caller.session);
    st->job.known = true;
    (void)snprintf(st->job.phc, sizeof st->job.phc, "%.*s", (int)out->password.len, (const char *)out->password.ptr);
    procedure_password(p, &st->job, true);
    return OK;
}

enum err change_confirm(struct procedure *p, const struct bytes *password, const char *if_missing)
{
    struct change_state *st = p->state;
    struct account account;
    TRY(account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account));
    st->job.matches = false;
    if (account.password.len == 0) {
        TRY(session_require_recent(p));
        st->job.matches = true;
        st->username = arena_copy(p->arena, account.username);
        return OK;
    }
    if (password == NULL) {
        return reply_invalid(p->reply, "/password", "required", if_missing);
    }
    return change_verify(p, *password, &account);
}

static enum err password_verify(struct procedure *p)
{
    struct change_state *st = p->state;
    struct account account;
    TRY(change_verify(p, ((const struct password_in *)p->in)->old, &account));
    st->job.choice =
        (struct password_choice){"/new", st->username, arena_copy(p->arena, account.email),
                                 arena_copy(p->arena, account.first_name), arena_copy(p->arena, account.last_name)};
    FIELD_SET(set_password_fields, &st->set_password, struct set_password, old, arena_copy(p->arena, account.password));
    return OK;
}

static enum err password_hash(struct procedure *p)
{
    const struct password_in *in = p->in;
    struct change_state *st = p->state;
    if (!st->job.matches) {
        return ERR_INVALID_CREDENTIALS;
    }
    st->job.password = in->new_;
    procedure_new_password(p, &st->job, st->job.choice);
    return OK;
}

static enum err password_set(struct procedure *p)
{
    struct change_state *st = p->state;
    FIELD_SET(set_password_fields, &st->set_password, struct set_password, password, bytes_str(st->job.phc));
    FIELD_SET(set_password_fields, &st->set_password, struct set_password, keep, p->caller.session);
    procedure_audit_command(p, "password_changed", st->username, BYTES_NONE);
    if (((const struct password_in *)p->in)->revoke_credentials) {
        st->account = p->caller.account;
        credentials_revoke_with_password(p);
    }
    procedure_command(p, KIND_AUTH, AUTH_SET_PASSWORD, address_of_account(&p->caller.account), &st->set_password, true);
    return OK;
}

const struct step password_steps[] = {{"read", password_read, false},
                                      {"verify", password_verify, false},
                                      {"hash", password_hash, false},
                                      {"set", password_set, false},
                                      {"finish", credentials_finish_revoking, false},
                                      {0}};

/* ---- profiles: found by username ---- */

enum err change_find_name(struct procedure *p, struct bytes username)
{
    struct change_state *st = p->state;
    st->username = username;
    st->key = name_key(NAME_USERNAME, username, p->arena);
    if (st->key.len == 0) {
        return ERR_NOT_FOUND;
    }
    procedure_read(p, partition_of_name(st->key, p->partitions));
    return OK;
}

enum err change_find_account(struct procedure *p)
{
    struct change_state *st = p->state;
    TRY(name_find(procedure_rows(p, partition_of_name(st->key, p->partitions)), st->key, &st->account));
    procedure_read(p, id_partition(st->account));
    return OK;
}

static enum err profile_name(struct procedure *p)
{
    return change_find_name(p, ((const struct username_in *)p->in)->username);
}

static enum err profile_answer(struct procedure *p)
{
    struct change_state *st = p->state;
    struct account account = {0};
    struct buf packed = {0};
    struct rows *rows = procedure_rows(p, id_partition(st->account));
    bool is_withheld;
    TRY(account_find(rows, st->account, &account));
    TRY(author_withholds(rows, &account, &p->caller, &is_withheld));
    if (is_withheld) { /* the name stays, so that users can still block or unfollow the account */
        FIELD_CLEAR(account_fields, &account, struct account, status);
        FIELD_CLEAR(account_fields, &account, struct account, biography);
    }
    field_pack(&packed, account_fields, &account);
    account_reply(p->reply, profile_fields, buf_bytes(&packed), &st->account);
    buf_free(&packed);
    return OK;
}

const struct step profile_steps[] = {
    {"name", profile_name, false}, {"account", change_find_account, false}, {"answer", profile_answer, false}, {0}};

/* ---- the own account ---- */

static enum err patch_me_command(struct procedure *p)
{
    procedure_command(p, KIND_AUTH, AUTH_UPDATE, address_of_account(&p->caller.account), p->in, true);
    return OK;
}

static enum err patch_me_answer(struct procedure *p)
{
    return account_reply_own(p->reply, &p->caller, buf_bytes(&p->answer.body));
}

const struct step patch_me_steps[] = {{"command", patch_me_command, false}, {"answer", patch_me_answer, false}, {0}};

/* ---- deleting: mark, forget everywhere, drop the aliases, remove. The last command frees the names ---- */

enum { DELETE_AUDIT, DELETE_MARK, DELETE_MARKED, DELETE_FORGET_FIRST, DELETE_FORGET }; /* in delete_now_steps */

/* The audit line goes with the next step's command. It says who asked, which the alarm's `account_deleted` cannot. */
static enum err delete_audit(struct procedure *p)
{
    const struct change_state *st = p->state;
    procedure_audit_command(p, "account_deletion_started", st->username, BYTES_NONE);
    return OK;
}

static enum err delete_mark(struct procedure *p)
{
    struct change_state *st = p->state;
    procedure_command(p, KIND_AUTH, AUTH_MARK_DELETED, address_of_account(&st->account), &st->forget, true);
    return OK;
}

static enum err delete_marked(struct procedure *p)
{
    struct change_state *st = p->state;
    struct account account = {0};
    TRY(field_unpack(account_fields, buf_bytes(&p->answer.body), &account));
    st->username = arena_copy(p->arena, account.username);
    st->alias_username = alias_key(ALIAS_USERNAME, account.alias_username, p->arena);
    st->alias_email = alias_key(ALIAS_EMAIL, account.alias_email, p->arena);
    FIELD_SET(auth_forget_fields, &st->forget, struct auth_forget, keep_messages, account.keep_messages);
    return OK;
}

static enum err delete_forget_first(struct procedure *p)
{
    struct change_state *st = p->state;
    FIELD_SET(auth_forget_fields, &st->forget, struct auth_forget, account, st->account);
    st->partition = 1;
    procedure_command(p, KIND_AUTH, AUTH_FORGET, (struct address){st->partition, id_bytes(&st->account)}, &st->forget,
                      false);
    return OK;
}

/* Repeats until the partition has nothing left, then goes to the next partition. */
static enum err delete_forget(struct procedure *p)
{
    struct change_state *st = p->state;
    struct auth_forgot forgot = {0};
    TRY(field_unpack(auth_forgot_fields, buf_bytes(&p->answer.body), &forgot));
    if (!forgot.more) {
        st->partition++;
    }
    if (st->partition <= p->partitions) {
        procedure_command(p, KIND_AUTH, AUTH_FORGET, (struct address){st->partition, id_bytes(&st->account)},
                          &st->forget, false);
        procedure_goto(p, DELETE_FORGET);
    }
    return OK;
}

static void drop_alias(struct procedure *p, struct bytes key)
{
    struct change_state *st = p->state;
    FIELD_SET(alias_in_fields, &st->alias, struct alias_in, account, st->account);
    procedure_command(p, KIND_AUTH, AUTH_DROP_ALIASES,
                      (struct address){alias_partition(key, p->partitions), id_bytes(&st->account)}, &st->alias, false);
}

static enum err delete_alias_username(struct procedure *p)
{
    struct change_state *st = p->state;
    if (st->alias_username.len > 0) {
        FIELD_SET(alias_in_fields, &st->alias, struct alias_in, username, st->alias_username);
        drop_alias(p, st->alias_username);
    }
    return OK;
}

static enum err delete_alias_email(struct procedure *p)
{
    struct change_state *st = p->state;
    if (st->alias_email.len > 0) {
        FIELD_CLEAR(alias_in_fields, &st->alias, struct alias_in, username);
        st->alias.username = BYTES_NONE;
        FIELD_SET(alias_in_fields, &st->alias, struct alias_in, email, st->alias_email);
        drop_alias(p, st->alias_email);
    }
    return OK;
}

static enum err delete_remove(struct procedure *p)
{
    struct change_state *st = p->state;
    procedure_audit_command(p, "account_deleted", st->username, BYTES_NONE);
    procedure_command(p, KIND_AUTH, AUTH_REMOVE, address_of_account(&st->account), &st->end, false);
    return OK;
}

const struct step delete_now_steps[] = {[DELETE_AUDIT] = {"audit", delete_audit, false},
                                        [DELETE_MARK] = {"mark", delete_mark, false},
                                        [DELETE_MARKED] = {"marked", delete_marked, false},
                                        [DELETE_FORGET_FIRST] = {"forget_first", delete_forget_first, false},
                                        [DELETE_FORGET] = {"forget", delete_forget, false},
                                        {"alias_username", delete_alias_username, false},
                                        {"alias_email", delete_alias_email, false},
                                        {"remove", delete_remove, false},
                                        {0}};

void delete_start(struct procedure *p, uint8_t op)
{
    struct change_state *st = p->state;
    (void)delete_audit(p);
    procedure_command(p, KIND_AUTH, op, address_of_account(&st->account), &st->forget, true);
    procedure_chain(p, delete_now_steps);
    procedure_goto(p, DELETE_MARKED);
}

static enum err delete_check(struct procedure *p)
{
    struct change_state *st = p->state;
    st->account = p->caller.account;
    FIELD_SET(auth_forget_fields, &st->forget, struct auth_forget, keep_messages,
              ((const struct delete_in *)p->in)->keep_messages);
    procedure_check(p, KIND_AUTH, AUTH_MARK_DELETED, address_of_account(&st->account), &st->forget);
    procedure_chain(p, delete_now_steps);
    return OK;
}

static enum err delete_verify(struct procedure *p)
{
    const struct delete_in *in = p->in;
    return change_confirm(p, in->password.len > 0 ? &in->password : NULL, "Enter your password to delete the account");
}

static enum err delete_confirmed(struct procedure *p)
{
    const struct change_state *st = p->state;
    return st->job.matches ? delete_check(p) : ERR_INVALID_CREDENTIALS;
}

const struct step delete_confirmed_steps[] = {
    {"read", password_read, false}, {"verify", delete_verify, false}, {"check", delete_confirmed, false}, {0}};

/* ---- what a procedure that died has left: an alarm looks again whether it is due ---- */

static enum err left_read(struct procedure *p)
{
    procedure_read(p, ((const struct alarm_in *)p->in)->partition);
    return OK;
}

static struct rows *left_rows(struct procedure *p)
{
    return procedure_rows(p, ((const struct alarm_in *)p->in)->partition);
}

static enum err finish_begin(struct procedure *p)
{
    struct change_state *st = p->state;
    if (deletions_due(left_rows(p)) > p->now_ms) {
        return procedure_done(p);
    }
    procedure_chain(p, delete_now_steps);
    procedure_goto(p, DELETE_MARK);
    return account_find_deleting(left_rows(p), &st->account);
}

const struct step finish_delete_steps[] = {{"read", left_read, false}, {"begin", finish_begin, false}, {0}};
