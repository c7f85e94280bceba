/* What people of Beep change of their own accounts, and how one browser signs another one in. */
#include <stdio.h>

#include "actors/auth/email.h"
#include "actors/auth/login.h"
#include "actors/auth/session_lifetime.h"
#include "actors/auth/username.h"
#include "actors/facades/beep/beep.h"
#include "actors/services/posts.h"
#include "actors/services/tokens.h"
#include "actors/shared/audit_lines.h"
#include "node/base/text.h"

/* ---- names and picture: the client sends one of them at a time ---- */

static enum err change_ask(struct procedure *p)
{
    const struct facade_in *in = p->in;
    const struct form_member *picture = form_file(&in->form, "profilePicture");
    char me[ID_TEXT_BYTES];
    if (picture != NULL) {
        id_format(p->caller.account, me);
        return beep_upload(p, bytes_of(me, sizeof me), picture, "profile");
    }
    struct bytes username = form_text(&in->form, "username");
    struct ask *ask = ask_begin(p, &auth_kind, username.len > 0 ? AUTH_PUT_USERNAME : AUTH_PATCH_ME);
    if (username.len > 0) {
        ask_member(ask, "username", username);
        return ask_send(ask);
    }
    ask_member(ask, "first_name", form_text(&in->form, "firstName"));
    ask_member(ask, "last_name", form_text(&in->form, "lastName"));
    return ask_send(ask);
}

static enum err change_show(struct procedure *p)
{
    procedure_chain(p, beep_me_steps);
    return OK;
}

const struct step beep_change_me_steps[] = {{"ask", change_ask, false}, {"show", change_show, false}, {0}};

/* ---- the email address: first digits show that somebody reads the mails of the present one. The new one counts when
 * the link was opened that comes there, and is shown at once ---- */

static enum err digits_ask(struct procedure *p)
{
    TRY(procedure_mail_sender(p) == NULL ? ERR_CONFLICT : OK);
    mail_ask(p, p->caller.account, MAIL_CODE);
    return OK;
}

static enum err digits_sent(struct procedure *p)
{
    return beep_say(p, 200, "OTP sent successfully");
}

static enum err digits_check(struct procedure *p)
{
    const struct facade_in *in = p->in;
    TRY(email_code_check(p, p->caller.account, form_text(&in->form, "otp")));
    return beep_say(p, 200, "OTP verified successfully");
}

const struct step beep_send_digits_steps[] = {{"ask", digits_ask, false}, {"answer", digits_sent, false}, {0}};
const struct step beep_check_digits_steps[] = {{"check", digits_check, false}, {0}};

enum err beep_show_me(struct procedure *p)
{
    procedure_chain(p, beep_me_steps);
    return OK;
}

/* ---- the second factor ---- */

/* The client shows the secret that it finds in the address. */
enum err beep_answer_factor(struct procedure *p)
{
    struct factor_out factor = {0};
    struct account account;
    struct buf uri = {0};
    TRY(field_unpack(factor_out_fields, beep_records(p), &factor));
    TRY(account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account));
    buf_add_lit(&uri, "otpauth://totp/Beep:");
    text_percent_encode(&uri, account.email.len > 0 ? account.email : account.username);
    buf_add_lit(&uri, "?secret=");
    buf_add_bytes(&uri, factor.secret);
    buf_add_lit(&uri, "&period=30&digits=6&algorithm=SHA1&issuer=Beep");
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '{');
    json_out_text(out, "uri", buf_bytes(&uri));
    buf_add_char(out, '}');
    buf_free(&uri);
    return OK;
}

static enum err off_read(struct procedure *p)
{
    procedure_read(p, id_partition(p->caller.account));
    return OK;
}

/* The client sends neither password nor code, so a recent sign-in stands for both. It shows no refusal either: only a
 * 401 without its cookies makes it ask for a sign-in. */
static enum err off_command(struct procedure *p)
{
    static const struct end_session none;
    enum err err = session_require_recent(p);
    if (err == ERR_RECENT_SIGN_IN_REQUIRED) {
        procedure_chain(p, beep_sign_in_again_steps);
        return OK;
    }
    TRY(err);
    struct id *me = arena_alloc(p->arena, sizeof *me);
    *me = p->caller.account;
    struct bytes username;
    TRY(beep_username(p, *me, &username));
    procedure_audit_command(p, "second_factor_off", username, BYTES_LIT("beep"));
    procedure_command(p, KIND_AUTH, AUTH_TAKE_FACTOR, address_of_account(me), &none, true);
    return OK;
}

static enum err off_answer(struct procedure *p)
{
    p->reply->status = 204;
    return OK;
}

const struct step beep_factor_off_steps[] = {
    {"read", off_read, false}, {"command", off_command, false}, {"answer", off_answer, false}, {0}};

/* ---- signing another browser in: that one shows a code and listens to it, this one opens it ---- */

enum { CODE_BYTES = 16, KEY_S = 60 };

/* Whenever the client loads, it passes its page for signing in. With a code that page would leave a stream open, which
 * takes one of the browser's six connections: so who is signed in gets none. */
static enum err new_code(struct procedure *p)
{
    uint8_t code[CODE_BYTES];
    char text[2 * CODE_BYTES + 1];
    TRY(id_is_none(p->caller.account) ? OK : ERR_CONFLICT);
    p->services->random(p, code, sizeof code);
    for (size_t i = 0; i < sizeof code; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", code[i]);
    }
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '{');
    json_out_str(out, "token", text);
    buf_add_char(out, '}');
    return OK;
}

const struct step beep_new_code_steps[] = {{"draw", new_code, false}, {0}};

/* A key is good for one code alone: its name is that of a facade that nobody has. */
bool beep_key_name(struct bytes code, char out[BEEP_KEY_NAME])
{
    bool good = code.len == 2 * CODE_BYTES;
    for (size_t i = 0; i < code.len && good; i++) {
        good = strchr("0123456789abcdef", code.ptr[i]) != NULL && code.ptr[i] != 0;
    }
    (void)snprintf(out, BEEP_KEY_NAME, "beep %.*s", good ? (int)code.len : 0, (const char *)code.ptr);
    return good;
}

/* Whoever listens gets a key that opens a session of their own, while this one lasts. */
static enum err take_code(struct procedure *p)
{
    const struct facade_in *in = p->in;
    char name[BEEP_KEY_NAME];
    struct buf key = {0}, what = {0}, event = {0};
    TRY(beep_key_name(in->params[0], name) ? OK : ERR_NOT_FOUND);
    struct facade_claims claims = {name,  p->caller.account, procedure_stamp(p, p->caller.account),
                                   KEY_S, BYTES_NONE,        p->caller.session};
    TRY(procedure_sign_facade(p, &claims, &key));
    buf_add_lit(&what, "qr-code/");
    buf_add_bytes(&what, in->params[0]);
    json_out_open(&event, NULL, '{');
    json_out_text(&event, "channel", buf_bytes(&what));
    json_out_text(&event, "payload", buf_bytes(&key));
    buf_add_char(&event, '}');
    procedure_tell(p, buf_bytes(&what), buf_bytes(&event));
    buf_free(&key);
    buf_free(&what);
    buf_free(&event);
    p->reply->status = 204;
    return OK;
}

const struct step beep_take_code_steps[] = {{"tell", take_code, false}, {0}};
