/* Revokes all of an account's credentials but the caller's, and lists the kinds of credentials. */
#include "actors/auth/credential_routes.h"

#include "actors/auth/credentials.h"
#include "actors/auth/identity.h"
#include "actors/auth/inner.h"
#include "actors/auth/notices.h"
#include "actors/auth/revoke_delegations.h"
#include "actors/auth/session_lifetime.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/packed_row.h"
#include "actors/system/api_keys.h"
#include "node/base/walk.h"

const struct field revoke_credentials_fields[] = {
    FIELD_STRING(1, revoke_credentials_in, password, 0, LIMIT_PASSWORD_BYTES, FIELD_IN_BYTES | FIELD_SECRET),
    FIELDS_NAMED("CredentialRevocation")};

/* The identity of the caller's sign-in stays. Without a password it may be the user's only way in, so the session must
 * say which one it is. Sessions from before SESSION_LIFETIMES_SINCE do not. */
static enum err find_kept_identity(struct rows *rows, const struct account *account, const struct session *session,
                                   struct id *out)
{
    struct identity identity = {0};
    *out = session->identity;
    if (account->password.len > 0 || session->by_email_code) {
        return OK;
    }
    enum err err = identity_must_be(rows, account->id, session->identity, &identity);
    return err == ERR_INVALID_CREDENTIALS ? ERR_RECENT_SIGN_IN_REQUIRED : err;
}

enum err credentials_revoke_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct set_password *in = raw;
    struct account account = {0};
    struct session session;
    struct credential_change change = {.event = ON_REVOKE_ALL, .account = &account, .kept_session = in->keep};
    struct bytes value;
    (void)reply;
    TRY(rows_get(ctx->rows, TABLE_ACCOUNT, ctx->key, &value));
    TRY(field_unpack(account_fields, arena_copy(ctx->arena, value), &account));
    /* Of two sessions that revoke each other, the first wins. */
    enum err err = session_load(ctx->rows, account.id, in->keep, &session);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    if (!bytes_eq(account.password, in->old)) {
        return ERR_INVALID_CREDENTIALS;
    }
    TRY(find_kept_identity(ctx->rows, &account, &session, &change.kept_identity));
    TRY(credentials_end(ctx, &change));
    TRY(account_notify(ctx, &account, MAIL_CREDENTIALS_REVOKED));
    return packed_row_put(ctx->rows, TABLE_ACCOUNT, ctx->key, account_fields, &account);
}

/* Names each of the account's rows but `kept`, in a table whose keys are account | id. */
static void audit_rows(struct procedure *p, struct rows *rows, uint8_t table, const char *noun, struct id kept)
{
    const struct change_state *st = p->state;
    struct walk walk = walk_of(rows, table, id_bytes(&st->account));
    struct bytes rest, value;
    struct buf label = {0};
    struct id id;
    while (walk_next(&walk, &rest, &value) == OK && rest.len == sizeof id.b) {
        memcpy(id.b, rest.ptr, sizeof id.b);
        if (!id_eq(id, kept)) {
            label.len = 0;
            delegation_add_id(&label, noun, id);
            procedure_audit_command(p, "credential_revoked", st->username, buf_bytes(&label));
        }
    }
    buf_free(&label);
}

/* The sweeps name the delegations. The rest is named as this node sees it just before the command. */
static void audit_revocation(struct procedure *p)
{
    const struct change_state *st = p->state;
    const struct id none = {{0}};
    struct rows *rows = procedure_rows(p, id_partition(st->account));
    struct session kept;
    bool keeps_session = session_load(rows, st->account, st->set_password.keep, &kept) == OK;
    procedure_audit_command(p, "credentials_revoked", st->username, BYTES_NONE);
    audit_rows(p, rows, TABLE_APP_PASSWORD, "app password ", none);
    audit_rows(p, rows, TABLE_IDENTITY, "identity ", keeps_session ? kept.identity : none);
    audit_rows(p, procedure_rows(p, system_address.partition), TABLE_API_KEY, "API key ", none);
}

void credentials_revoke_with_password(struct procedure *p)
{
    struct change_state *st = p->state;
    FIELD_SET(set_password_fields, &st->set_password, struct set_password, revokes_all, true);
    audit_revocation(p);
}

enum err credentials_finish_revoking(struct procedure *p)
{
    const struct change_state *st = p->state;
    if (st->set_password.revokes_all) {
        procedure_chain(p, sweep_delegations_steps);
    }
    return OK;
}

/* ---- POST /v1/users/me/credentials/revoke ---- */

static enum err revoke_read(struct procedure *p)
{
    struct change_state *st = p->state;
    st->account = p->caller.account;
    procedure_read(p, id_partition(st->account));
    return OK;
}

static enum err revoke_verify(struct procedure *p)
{
    const struct revoke_credentials_in *in = p->in;
    return change_confirm(p, in->password.len > 0 ? &in->password : NULL,
                          "Enter your password to revoke all other access");
}

static enum err revoke_send(struct procedure *p)
{
    struct change_state *st = p->state;
    if (!st->job.matches) {
        return ERR_INVALID_CREDENTIALS;
    }
    FIELD_SET(set_password_fields, &st->set_password, struct set_password, old, bytes_str(st->job.phc));
    FIELD_SET(set_password_fields, &st->set_password, struct set_password, keep, p->caller.session);
    audit_revocation(p);
    procedure_command(p, KIND_AUTH, AUTH_END_CREDENTIALS, address_of_account(&st->account), &st->set_password, true);
    procedure_chain(p, sweep_delegations_steps);
    return OK;
}

const struct step revoke_credentials_steps[] = {
    {"read", revoke_read, false}, {"verify", revoke_verify, false}, {"revoke", revoke_send, false}, {0}};

/* ---- GET /v1/auth/credential-types ---- */

static const char *const event_names[CREDENTIAL_EVENTS] = {[ON_SIGN_OUT_EVERYWHERE] = "sign_out_everywhere",
                                                           [ON_NEW_PASSWORD] = "new_password",
                                                           [ON_NEW_EMAIL] = "new_email",
                                                           [ON_REVOKE_ALL] = "revoke_all",
                                                           [ON_DISABLE] = "disable",
                                                           [ON_DELETE] = "delete"};

struct credential_view {
    struct fieldset set;
    struct bytes name, description, created_by, shown_by, ended_by, paused_by;
    bool sends_notice;
};
const struct field credential_type_fields[] = {FIELD_STRING(1, credential_view, name, 0, 0, FIELD_REQUIRED),
                                               FIELD_STRING(2, credential_view, description, 0, 0, FIELD_REQUIRED),
                                               FIELD_STRINGS(3, credential_view, created_by, FIELD_REQUIRED),
                                               FIELD_STRING(4, credential_view, shown_by, 0, 0, 0),
                                               FIELD_STRINGS(5, credential_view, ended_by, FIELD_REQUIRED),
                                               FIELD_STRINGS(6, credential_view, paused_by, FIELD_REQUIRED),
                                               FIELD_BOOL(7, credential_view, sends_notice, FIELD_REQUIRED),
                                               FIELDS_NAMED("CredentialType")};
#define SHOW(member, value) FIELD_SET(credential_type_fields, &view, struct credential_view, member, value)

static struct bytes pack_names(struct arena *arena, const char *const *names)
{
    struct buf list = {0};
    uint32_t len = 0;
    while (names[len] != NULL) {
        len++;
    }
    field_strings_begin(&list, len);
    for (size_t i = 0; i < len; i++) {
        field_strings_add(&list, bytes_str(names[i]));
    }
    struct bytes copy = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    return copy;
}

static struct bytes pack_events(struct arena *arena, const struct credential *credential, enum credential_effect effect)
{
    const char *names[CREDENTIAL_EVENTS + 1] = {0};
    for (size_t event = 0, len = 0; event < CREDENTIAL_EVENTS; event++) {
        if (credential->effects[event] == effect) {
            names[len++] = event_names[event];
        }
    }
    return pack_names(arena, names);
}

static enum err list_types(struct procedure *p)
{
    for (size_t i = 0; i < CREDENTIAL_TYPES; i++) {
        const struct credential *credential = &credentials[i];
        struct credential_view view = {0};
        struct buf packed = {0};
        SHOW(name, bytes_str(credential->name));
        SHOW(description, bytes_str(credential->label));
        SHOW(created_by, pack_names(p->arena, credential->created_by));
        if (credential->shown_by != NULL) {
            SHOW(shown_by, bytes_str(credential->shown_by));
        }
        SHOW(ended_by, pack_events(p->arena, credential, EFFECT_ENDS));
        SHOW(paused_by, pack_events(p->arena, credential, EFFECT_PAUSES));
        SHOW(sends_notice, credential->why_silent == NULL);
        field_pack(&packed, credential_type_fields, &view);
        reply_item(p->reply, credential_type_fields, buf_bytes(&packed));
        buf_free(&packed);
    }
    return OK;
}

const struct step credential_types_steps[] = {{"list", list_types, false}, {0}};
