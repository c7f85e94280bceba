#include "actors/auth/second_factor_steps.h"

#include "actors/auth/inner.h"
#include "actors/auth/limits.h"
#include "actors/services/account_rules.h"
#include "actors/services/secrets.h"
#include "actors/shared/audit_lines.h"
#include "node/base/text.h"

enum { SECRET_CHARS = 32, RECOVERY_GROUPS = 4 };

#define CODE_FIELD(tag, flags) FIELD_STRING(tag, factor_in, code, 1, LIMIT_CODE_CHARS, FIELD_SECRET | (flags))
#define PASSWORD_FIELD(tag) \
    FIELD_STRING(tag, factor_in, password, 0, LIMIT_PASSWORD_BYTES, FIELD_IN_BYTES | FIELD_SECRET)
const struct field begin_factor_fields[] = {PASSWORD_FIELD(1), FIELDS_END};
const struct field confirm_factor_fields[] = {CODE_FIELD(2, FIELD_REQUIRED), FIELDS_END};
const struct field change_factor_fields[] = {PASSWORD_FIELD(1), CODE_FIELD(2, FIELD_REQUIRED), FIELDS_END};
const struct field factor_out_fields[] = {FIELD_STRING(1, factor_out, secret, 0, 0, FIELD_SECRET | FIELD_REQUIRED),
                                          FIELD_STRING(2, factor_out, uri, 0, 0, FIELD_SECRET | FIELD_REQUIRED),
                                          FIELDS_NAMED("NewSecondFactor")};
const struct field codes_out_fields[] = {FIELD_STRINGS(1, codes_out, recovery_codes, FIELD_SECRET | FIELD_REQUIRED),
                                         FIELDS_NAMED("RecoveryCodes")};

#define SET(st, member, value) FIELD_SET(factor_change_fields, &(st)->change, struct factor_change, member, value)

static enum err read_me(struct procedure *p)
{
    procedure_read(p, id_partition(p->caller.account));
    return OK;
}

static void command(struct procedure *p, uint8_t op)
{
    struct factor_state *st = p->state;
    procedure_command(p, KIND_AUTH, op, address_of_account(&p->caller.account), &st->change, true);
}

static void audited_command(struct procedure *p, uint8_t op, const char *action)
{
    const struct factor_state *st = p->state;
    procedure_audit_command(p, action, st->shared.username, BYTES_NONE);
    command(p, op);
}

/* ---- the password, and the code if there is a second factor already ---- */

static enum err verify(struct procedure *p)
{
    const struct factor_in *in = p->in;
    struct factor_state *st = p->state;
    struct account account = {0};
    TRY(account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account));
    TRY(second_factor_judge(p, &account, in->code, &st->change.code, &st->shared.job.barred));
    st->change.set.has |= field_bit(field_index(factor_change_fields, offsetof(struct factor_change, code)));
    bool has_password = FIELD_HAS(begin_factor_fields, in, struct factor_in, password);
    TRY(change_confirm(p, has_password ? &in->password : NULL, "This field is required"));
    bool is_guess_uncounted = account.password.len == 0 && in->code.len > 0; /* else it counts with the password */
    return is_guess_uncounted ? second_factor_limit(p, account.id) : OK;
}

static enum err verified(struct procedure *p)
{
    struct factor_state *st = p->state;
    TRY(st->shared.job.barred);
    TRY(st->shared.job.matches ? OK : ERR_INVALID_CREDENTIALS);
    SET(st, password, bytes_str(st->shared.job.phc));
    return OK;
}

/* ---- recovery codes ---- */

static void draw_codes(struct procedure *p)
{
    struct factor_state *st = p->state;
    uint8_t *digests = arena_alloc(p->arena, LIMIT_RECOVERY_CODES * DIGEST_BYTES);
    struct buf codes = {0};
    field_strings_begin(&codes, LIMIT_RECOVERY_CODES);
    for (size_t i = 0; i < LIMIT_RECOVERY_CODES; i++) {
        struct bytes code = typed_secret_draw(p, RECOVERY_GROUPS);
        struct digest digest = digest_of(id_bytes(&p->caller.account), typed_secret_plain(code, p->arena));
        field_strings_add(&codes, code);
        memcpy(digests + i * DIGEST_BYTES, digest.b, DIGEST_BYTES);
    }
    SET(st, recovery, bytes_of(digests, LIMIT_RECOVERY_CODES * DIGEST_BYTES));
    st->codes = arena_copy(p->arena, buf_bytes(&codes));
    buf_free(&codes);
}

static enum err answer_codes(struct procedure *p)
{
    const struct factor_state *st = p->state;
    struct codes_out out = {0};
    FIELD_SET(codes_out_fields, &out, struct codes_out, recovery_codes, st->codes);
    reply_struct(p->reply, codes_out_fields, &out);
    return OK;
}

/* ---- a new secret ---- */

static enum err begin_put(struct procedure *p)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"; /* base32, RFC 4648 */
    struct factor_state *st = p->state;
    struct sealed_secret place = {TABLE_SECOND_FACTOR, id_bytes(&p->caller.account), BYTES_NONE};
    struct buf sealed = {0};
    if (st->shared.job.barred != OK) {
        return ERR_CONFLICT; /* there is one already */
    }
    TRY(verified(p));
    uint8_t *text = arena_alloc(p->arena, SECRET_CHARS);
    p->services->random(p, text, SECRET_CHARS);
    for (size_t i = 0; i < SECRET_CHARS; i++) {
        text[i] = (uint8_t)letters[text[i] % 32];
    }
    st->secret = bytes_of(text, SECRET_CHARS);
    procedure_seal(p, &place, st->secret, &sealed);
    SET(st, secret, arena_copy(p->arena, buf_bytes(&sealed)));
    buf_free(&sealed);
    command(p, AUTH_PUT_FACTOR);
    return OK;
}

/* The form that apps read: github.com/google/google-authenticator/wiki/Key-Uri-Format */
static enum err begin_answer(struct procedure *p)
{
    const struct factor_state *st = p->state;
    struct factor_out out = {0};
    struct buf uri = {0};
    struct bytes issuer = procedure_account_rules(p).app_name;
    buf_add_lit(&uri, "otpauth://totp/");
    text_percent_encode(&uri, issuer);
    buf_add_char(&uri, ':');
    text_percent_encode(&uri, st->shared.username);
    buf_add_lit(&uri, "?secret=");
    buf_add_bytes(&uri, st->secret);
    buf_add_lit(&uri, "&issuer=");
    text_percent_encode(&uri, issuer);
    buf_add_lit(&uri, "&algorithm=SHA1&digits=6&period=30");
    FIELD_SET(factor_out_fields, &out, struct factor_out, secret, st->secret);
    FIELD_SET(factor_out_fields, &out, struct factor_out, uri, buf_bytes(&uri));
    reply_struct(p->reply, factor_out_fields, &out);
    buf_free(&uri);
    return OK;
}

const struct step begin_factor_steps[] = {{"read", read_me, false},
                                          {"verify", verify, false},
                                          {"put", begin_put, false},
                                          {"answer", begin_answer, false},
                                          {0}};

/* ---- the first right code turns it on. Clients of facades signed in without it: their tokens end ---- */

static enum err confirm_check(struct procedure *p)
{
    const struct factor_in *in = p->in;
    struct factor_state *st = p->state;
    struct account account = {0};
    struct second_factor factor = {0};
    struct bytes packed;
    struct id me = p->caller.account;
    int64_t step;
    TRY(account_find(procedure_rows(p, id_partition(me)), me, &account));
    TRY(rows_get(procedure_rows(p, id_partition(me)), TABLE_SECOND_FACTOR, id_bytes(&me), &packed));
    TRY(field_unpack(second_factor_fields, packed, &factor));
    TRY(account.second_factor ? ERR_CONFLICT : OK);
    struct sealed_secret sealed = {TABLE_SECOND_FACTOR, id_bytes(&me), factor.secret};
    if (!procedure_find_code(p, &sealed, typed_secret_plain(in->code, p->arena), &step)) {
        return ERR_INVALID_CODE;
    }
    st->shared.username = arena_copy(p->arena, account.username);
    SET(st, secret, arena_copy(p->arena, factor.secret));
    FIELD_SET(code_use_fields, &st->change.code, struct code_use, step, step);
    st->change.set.has |= field_bit(field_index(factor_change_fields, offsetof(struct factor_change, code)));
    draw_codes(p);
    return OK;
}

static enum err confirm_start(struct procedure *p)
{
    audited_command(p, AUTH_START_FACTOR, "second_factor_on");
    return OK;
}

const struct step confirm_factor_steps[] = {{"read", read_me, false},
                                            {"check", confirm_check, false},
                                            {"start", confirm_start, false},
                                            {"answer", answer_codes, false},
                                            {0}};

/* ---- new recovery codes ---- */

static enum err codes_put(struct procedure *p)
{
    TRY(verified(p));
    draw_codes(p);
    audited_command(p, AUTH_PUT_CODES, "recovery_codes_made");
    return OK;
}

const struct step new_codes_steps[] = {{"read", read_me, false},
                                       {"verify", verify, false},
                                       {"put", codes_put, false},
                                       {"answer", answer_codes, false},
                                       {0}};

/* ---- turning it off ---- */

static enum err disable_drop(struct procedure *p)
{
    TRY(verified(p));
    audited_command(p, AUTH_DROP_FACTOR, "second_factor_off");
    return OK;
}

const struct step disable_factor_steps[] = {
    {"read", read_me, false}, {"verify", verify, false}, {"drop", disable_drop, false}, {0}};

static enum err remove_name(struct procedure *p)
{
    return change_find_name(p, ((const struct username_in *)p->in)->username);
}

static enum err remove_take(struct procedure *p)
{
    struct factor_state *st = p->state;
    struct account account = {0};
    TRY(account_find(procedure_rows(p, id_partition(st->shared.account)), st->shared.account, &account));
    procedure_audit_command(p, "second_factor_removed", st->shared.username, BYTES_NONE);
    procedure_command(p, KIND_AUTH, AUTH_TAKE_FACTOR, address_of_account(&st->shared.account), &st->shared.end, true);
    return OK;
}

const struct step remove_factor_steps[] = {
    {"name", remove_name, false}, {"account", change_find_account, false}, {"take", remove_take, false}, {0}};
