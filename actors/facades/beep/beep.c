/* The routes of Beep, and what they have in common. */
#include "actors/facades/beep/beep.h"

#include "actors/auth/email.h"
#include "actors/auth/login.h"
#include "actors/files/files.h"
#include "actors/messages/messages.h"
#include "actors/people/people.h"
#include "actors/spaces/ask.h"
#include "node/base/limits.h"

/* ---- answers ---- */

static void say(struct reply *reply, int status, const char *code, const char *message)
{
    struct buf *out = facade_json(reply, status);
    json_out_open(out, NULL, '{');
    if (message != NULL) {
        json_out_str(out, "message", message);
    }
    if (code != NULL) {
        json_out_int(out, "status", status);
        json_out_str(out, "code", code);
    }
    buf_add_char(out, '}');
}

enum err beep_say(struct procedure *p, int status, const char *message)
{
    if (status == 204) {
        p->reply->status = 204;
    } else {
        say(p->reply, status, NULL, message);
    }
    return procedure_done(p);
}

enum err beep_refuse(struct procedure *p, int status, const char *code, const char *message)
{
    say(p->reply, status, code, message);
    return procedure_done(p);
}

void beep_add_id(struct buf *out, const char *name, struct id id)
{
    char text[ID_TEXT_BYTES];
    id_format(id, text);
    json_out_word(out, name, bytes_of(text, sizeof text));
}

void beep_add_id_or_null(struct buf *out, const char *name, struct id id)
{
    if (id_is_none(id)) {
        json_out_null(out, name);
    } else {
        beep_add_id(out, name, id);
    }
}

/* The client gets it by the account's id; it only wants to know whether there is one. */
void beep_add_profile_picture(struct query_context *ctx, struct buf *out, struct id id)
{
    struct id file;
    bool any = id_is_placed(id, ctx->partitions) && picture_find_seen(ctx, id, PICTURE_PROFILE, &file) == OK;
    if (any) {
        beep_add_id(out, "profilePicture", file);
    } else {
        json_out_str(out, "profilePicture", "default_profile_picture.png");
    }
}

void beep_add_user(struct query_context *ctx, struct buf *out, const char *name, struct id id, struct bytes username)
{
    struct account account = {0};
    bool placed = id_is_placed(id, ctx->partitions);
    if (placed && account_find(ctx->rows(ctx, id_partition(id)), id, &account) == OK) {
        username = account.username;
    }
    json_out_open(out, name, '{');
    beep_add_id(out, "id", id);
    json_out_text(out, "username", username);
    beep_add_profile_picture(ctx, out, id);
    buf_add_char(out, '}');
}

enum err beep_username(struct procedure *p, struct id id, struct bytes *out)
{
    struct account account = {0};
    TRY(id_is_placed(id, p->partitions) ? OK : ERR_NOT_FOUND);
    TRY(account_find(procedure_rows(p, id_partition(id)), id, &account));
    *out = arena_copy(p->arena, account.username);
    return OK;
}

/* ---- calls ---- */

struct bytes beep_records(struct procedure *p)
{
    const struct beep_state *st = p->state;
    return st->text;
}

/* "name,bio=about" */
static void add_members(struct ask *ask, const char *members, const struct form *form)
{
    struct bytes rest = bytes_str(members);
    while (rest.len > 0) {
        struct bytes theirs = bytes_cut(&rest, ','), ours = bytes_cut(&theirs, '=');
        char name[2][FORM_NAME_BYTES + 1] = {{0}};
        theirs = theirs.ptr == NULL ? ours : theirs;
        CHECK(ours.len <= FORM_NAME_BYTES && theirs.len <= FORM_NAME_BYTES);
        memcpy(name[0], ours.ptr, ours.len);
        memcpy(name[1], theirs.ptr, theirs.len);
        ask_member(ask, name[0], form_text(form, name[1]));
    }
}

static enum err call_ask(struct procedure *p)
{
    const struct facade_in *in = p->in;
    const struct beep_call *call = in->route->own;
    const struct beep_state *st = p->state;
    struct ask *ask = ask_begin(p, call->kind, call->op);
    for (size_t i = 0; i < FACADE_PARAMS; i++) {
        if (call->params[i] != NULL) {
            ask_param(ask, call->params[i], in->params[i]);
        }
    }
    add_members(ask, call->members == NULL ? "" : call->members, &in->form);
    if (call->prepare != NULL) {
        call->prepare(p, ask);
    }
    if (call->pages) {
        ask_param(ask, "limit", BYTES_LIT("200"));
    }
    if (st->cursor.len > 0) {
        ask_param(ask, "cursor", st->cursor);
    }
    return ask_send(ask);
}

enum { CALL_ASK = 0, PAGES = FACADE_LIST / 200 };

/* Keeps the items, and asks for the next page if there is one. */
static bool next_page(struct procedure *p, const struct beep_call *call)
{
    struct beep_state *st = p->state;
    struct buf all = {0};
    buf_add_bytes(&all, st->text);
    buf_add_bytes(&all, buf_bytes(&p->answer.body));
    st->text = arena_copy(p->arena, buf_bytes(&all));
    buf_free(&all);
    st->cursor = arena_copy(p->arena, buf_bytes(&p->answer.cursor));
    if (!call->pages || st->cursor.len == 0 || ++st->pages == PAGES) {
        return false;
    }
    procedure_goto(p, CALL_ASK);
    return true;
}

static enum err call_answer(struct procedure *p)
{
    const struct beep_call *call = ((const struct facade_in *)p->in)->route->own;
    if (p->err == ERR_INVALID_CREDENTIALS && call->refused != NULL) {
        return beep_refuse(p, 400, call->refused, "Incorrect password");
    }
    TRY(p->err);
    if (next_page(p, call)) {
        return OK;
    }
    p->reply->status = (uint16_t)(call->status == 0 ? 200 : call->status);
    return call->answer != NULL ? call->answer(p) : beep_say(p, p->reply->status, call->said);
}

const struct step beep_call_steps[] = {{"ask", call_ask, false}, {"answer", call_answer, true}, {0}};

/* ---- failures ---- */

static const char *code_of(enum err err)
{
    switch (err) {
    case ERR_UNAUTHORIZED: return "E_UNAUTHORIZED_ACCESS";
    case ERR_NOT_FOUND: return "E_ROW_NOT_FOUND";
    case ERR_FORBIDDEN: return "E_AUTHORIZATION_FAILURE";
    case ERR_USERNAME_TAKEN: return "E_USERNAMEALREADYEXISTS";
    case ERR_EMAIL_TAKEN: return "E_EMAILALREADYEXISTS";
    case ERR_INVALID_FIELDS: return "E_VALIDATION_ERROR";
    default: return err_code(err);
    }
}

/* 401 makes the client load its page anew, so only a missing or dead token is that. */
static void fail(const struct facade_failure *why, struct reply *reply)
{
    bool session = why->err == ERR_UNAUTHORIZED;
    int status = reply->status == 401 && !session ? 400 : reply->status;
    status = status == 422 || status == 409 ? 400 : status;
    say(reply, status, code_of(why->err), why->detail != NULL ? why->detail : err_title(why->err));
}

/* ---- fixed answers ---- */

static enum err nobody(struct procedure *p)
{
    buf_add_lit(facade_json(p->reply, 200), "[]");
    return OK;
}

static enum err nothing(struct procedure *p)
{
    return beep_say(p, 200, NULL);
}

static const struct step nobody_steps[] = {{"answer", nobody, false}, {0}};
static const struct step nothing_steps[] = {{"answer", nothing, false}, {0}};

/* ---- the routes ---- */

/* For whoever is signed in, and for others. */
#define EITHER(method_, path_, name_, steps_, scope_)    \
    {                                                    \
        .op = {.type = OP_PROCEDURE,                     \
               .method = (method_),                      \
               .path = (path_),                          \
               .name = (name_),                          \
               .steps = (steps_),                        \
               .scope = (scope_),                        \
               .state_size = sizeof(struct beep_state)}, \
        .optional = true                                 \
    }
#define OWN(method_, path_, name_, steps_) BEEP_PROCEDURE(method_, path_, name_, steps_, struct beep_state)
#define PICTURE(path_, name_, which_)                                                                               \
    FACADE_PROCEDURE(METHOD_GET, path_, ROLE_USER, "get_" name_, beep_get_picture_steps, sizeof(struct beep_state), \
                     which_),                                                                                       \
        FACADE_PROCEDURE(METHOD_PUT, path_, ROLE_USER, "put_" name_, beep_put_picture_steps,                        \
                         sizeof(struct beep_state), which_)
#define SERVER "/servers/{server}"
#define CHANNEL SERVER "/channels/{channel}"
#define WEBHOOK CHANNEL "/webhook/{key}" /* so that no log shows it */
#define MEMBERS "/v1/servers/{server}/members"
#define ROLES SERVER "/roles"
#define HOLDERS "/v1/servers/{server}/roles/{role}"
#define MESSAGES "/channels/{channel}/messages"
static const struct facade_route routes[] = {
    FACADE_ENTRY("/authentication/signup", "signup", beep_signup_steps, struct login_state, OP_CREATES_ACCOUNT),
    FACADE_ENTRY("/authentication/signin", "signin", beep_signin_steps, struct beep_state, OP_STARTS_SESSION),
    {.op = {.type = OP_PROCEDURE,
            .flags = OP_BEFORE_VERIFICATION,
            .method = METHOD_POST,
            .path = "/authentication/refresh",
            .name = "refresh",
            .steps = beep_refresh_steps,
            .scope = OPEN_WITH_SECRET,
            .state_size = sizeof(struct beep_state)},
     .optional = true},
    EITHER(METHOD_POST, "/authentication/logout", "logout", beep_logout_steps, OPEN_NO_USER_DATA),
    {.op = {.type = OP_PROCEDURE,
            .flags = OP_SECRET | OP_HASHES | OP_BEFORE_VERIFICATION,
            .method = METHOD_POST,
            .path = "/authentication/verify",
            .name = "verify",
            .steps = beep_call_steps,
            .scope = OPEN_WITH_SECRET,
            .state_size = sizeof(struct beep_state)},
     .own = &(const struct beep_call){&auth_kind, AUTH_VERIFY_EMAIL, .members = "token,password,new=newPassword",
                                      .said = "Your account has been verified."},
     .optional = true},
    BEEP_OPEN_CALL("/authentication/reset-password", "forgot", &auth_kind, AUTH_FORGOT, .members = "email",
                   .said = "mail send"),
    BEEP_OPEN_CALL("/authentication/verify-reset-password", "reset", &auth_kind, AUTH_USE_LINK,
                   .members = "token,new=newPassword", .said = "Your password has been updated."),
    EITHER(METHOD_GET, "/authentication/qr-code", "new_code", beep_new_code_steps, OPEN_NO_USER_DATA),
    OWN(METHOD_POST, "/authentication/qr-code/{code}", "take_code", beep_take_code_steps),
    {.op = {.type = OP_PROCEDURE,
            .flags = OP_BEFORE_VERIFICATION,
            .method = METHOD_PATCH,
            .path = "/authentication/password",
            .name = "change_password",
            .role = ROLE_USER,
            .steps = beep_call_steps,
            .state_size = sizeof(struct beep_state)},
     .own = &(const struct beep_call){&auth_kind, AUTH_PASSWORD, .members = "old=oldPassword,new=newPassword",
                                      .refused = "E_CURRENT_PASSWORD_MISMATCHING",
                                      .said = "Password updated successfully."}},
    BEEP_CALL(METHOD_POST, "/authentication/totp", "begin_factor", &auth_kind, AUTH_BEGIN_FACTOR, .members = "password",
              .refused = "E_CURRENT_PASSWORD_MISMATCHING", .answer = beep_answer_factor),
    BEEP_CALL(METHOD_POST, "/authentication/totp/complete", "confirm_factor", &auth_kind, AUTH_CONFIRM_FACTOR,
              .members = "code=totp", .status = 204),
    OWN(METHOD_POST, "/authentication/totp/disable", "drop_factor", beep_factor_off_steps),

    {.op = {.type = OP_STREAM,
            .method = METHOD_GET,
            .path = "/__transmit/events",
            .success = 200,
            .name = "events",
            .steps = beep_events_steps,
            .scope = OPEN_NO_USER_DATA},
     .optional = true},
    EITHER(METHOD_POST, "/__transmit/subscribe", "subscribe", beep_subscribe_steps, OPEN_WITH_SECRET),

    FACADE_ROUTE(METHOD_GET, "/users/@me", "me", 0, .type = OP_PROCEDURE, .flags = OP_BEFORE_VERIFICATION,
                 .role = ROLE_USER, .steps = beep_me_steps, .state_size = sizeof(struct beep_state)),
    OWN(METHOD_PUT, "/users/@me", "change_me", beep_change_me_steps),
    OWN(METHOD_POST, "/users/otp/generate", "send_digits", beep_send_digits_steps),
    OWN(METHOD_POST, "/users/otp/verify", "check_digits", beep_check_digits_steps),
    BEEP_CALL(METHOD_POST, "/users/@me/email/update", "change_email", &auth_kind, AUTH_PUT_EMAIL,
              .members = "email=newEmail,password", .refused = "E_ROWNOTFOUND", .answer = beep_show_me),
    OWN(METHOD_GET, "/users/{user}", "user", beep_user_steps),
    OWN(METHOD_GET, "/users", "users", beep_users_steps),
    OWN(METHOD_GET, "/users/onlines", "onlines", beep_onlines_steps),
    FACADE_PROCEDURE(METHOD_GET, "/storage/files/secure/profilePicture/{user}", ROLE_USER, "get_profile_picture",
                     beep_get_picture_steps, sizeof(struct beep_state), PICTURE_PROFILE),
    OWN(METHOD_GET, "/storage/files/secure/attachment/{file}", "attachment", beep_attachment_steps),
    BEEP_CALL(METHOD_GET, "/v1/users/@me/friends", "friends", &people_kind, PEOPLE_LIST_FRIENDS, .pages = true,
              .answer = beep_answer_friends),
    BEEP_CALL(METHOD_GET, "/v1/users/@me/invitations", "requests", &people_kind, PEOPLE_LIST_FRIENDS, .pages = true,
              .answer = beep_answer_requests),
    BEEP_CALL(METHOD_GET, "/v1/users/@me/channels", "talks", &people_kind, PEOPLE_LIST_DIRECT,
              .answer = beep_answer_talks),
    OWN(METHOD_POST, "/invitations", "ask_friend", beep_request_steps),
    OWN(METHOD_PATCH, "/invitations/{user}", "answer_friend", beep_reply_steps),
    OWN(METHOD_DELETE, "/friends/{user}", "drop_friend", beep_part_steps),

    BEEP_CALL(METHOD_GET, "/v1/users/@me/servers", "servers", &spaces_kind, SPACE_LIST, .pages = true,
              .answer = beep_answer_servers),
    BEEP_CALL(METHOD_GET, "/servers/discover", "discover", &spaces_kind, SPACE_DISCOVER, .pages = true,
              .prepare = beep_prepare_discover, .answer = beep_answer_servers),
    OWN(METHOD_POST, "/servers", "create_server", beep_create_server_steps),
    BEEP_CALL(METHOD_PATCH, SERVER, "change_server", &spaces_kind, SPACE_PATCH, {"id"}, .members = "name,description",
              .prepare = beep_prepare_server_change, .answer = beep_answer_server),
    BEEP_CALL(METHOD_DELETE, SERVER, "delete_server", &spaces_kind, SPACE_DELETE, {"id"},
              .said = "Server deleted successfully"),
    PICTURE(SERVER "/picture", "icon", PICTURE_ICON),
    PICTURE(SERVER "/banner", "banner", PICTURE_BANNER),
    BEEP_CALL(METHOD_POST, "/v1/servers/{server}/join", "join", &spaces_kind, MEMBER_JOIN, {"id"},
              .answer = beep_answer_joined),
    BEEP_CALL(METHOD_POST, "/v1/servers/{server}/invitation", "invite", &spaces_kind, INVITATION_CREATE, {"id"},
              .members = "expires_at=expiration", .prepare = beep_prepare_invitation, .answer = beep_answer_invitation),
    BEEP_CALL(METHOD_POST, "/v1/servers/join/{code}", "accept", &spaces_kind, INVITATION_ACCEPT, {"code"},
              .answer = beep_answer_joined),

    BEEP_CALL(METHOD_GET, MEMBERS, "members", &spaces_kind, MEMBER_LIST, {"id"}, .pages = true,
              .answer = beep_answer_members),
    OWN(METHOD_GET, MEMBERS "/@me", "own_member", beep_member_steps),
    OWN(METHOD_GET, MEMBERS "/{member}", "member", beep_member_steps),
    BEEP_CALL(METHOD_PUT, MEMBERS "/{member}/nickname", "nickname", &spaces_kind, MEMBER_PATCH, {"id", "member"},
              .members = "nickname", .answer = beep_answer_nickname),
    BEEP_CALL(METHOD_GET, ROLES, "roles", &spaces_kind, ROLE_LIST, {"id"}, .answer = beep_answer_roles),
    BEEP_CALL(METHOD_POST, ROLES, "create_role", &spaces_kind, ROLE_CREATE, {"id"}, .members = "name",
              .prepare = beep_prepare_role, .answer = beep_answer_role, .status = 201),
    BEEP_CALL(METHOD_PUT, ROLES "/{role}", "change_role", &spaces_kind, ROLE_PATCH, {"id", "role"}, .members = "name",
              .prepare = beep_prepare_role, .answer = beep_answer_role),
    BEEP_CALL(METHOD_DELETE, ROLES "/{role}", "delete_role", &spaces_kind, ROLE_DELETE, {"id", "role"},
              .said = "Role deleted successfully"),
    BEEP_CALL(METHOD_GET, HOLDERS "/members", "holders", &spaces_kind, MEMBER_LIST, {"id"}, .pages = true,
              .answer = beep_answer_members),
    OWN(METHOD_POST, HOLDERS "/assignation", "give_role", beep_give_steps),
    BEEP_CALL(METHOD_DELETE, MEMBERS "/{member}/roles/{role}", "take_role", &spaces_kind, ROLE_TAKE,
              {"id", "member", "role"}),

    BEEP_CALL(METHOD_GET, SERVER "/channels", "channels", &spaces_kind, CHANNEL_LIST, {"id"},
              .answer = beep_answer_channels),
    BEEP_CALL(METHOD_POST, SERVER "/channels", "create_channel", &spaces_kind, CHANNEL_CREATE, {"id"},
              .members = "name", .prepare = beep_prepare_channel, .answer = beep_answer_channel, .status = 201),
    BEEP_CALL(METHOD_GET, CHANNEL, "channel", &spaces_kind, CHANNEL_GET, {NULL, "id"}, .answer = beep_answer_channel),
    BEEP_CALL(METHOD_PUT, CHANNEL, "change_channel", &spaces_kind, CHANNEL_PATCH, {NULL, "id"}, .members = "name",
              .prepare = beep_prepare_channel_change, .answer = beep_answer_channel),
    BEEP_CALL(METHOD_DELETE, CHANNEL, "delete_channel", &spaces_kind, CHANNEL_DELETE, {NULL, "id"},
              .said = "Channel deleted successfully"),
    OWN(METHOD_GET, "/servers//streaming/users", "no_server_speakers", nobody_steps),
    OWN(METHOD_GET, SERVER "/streaming/users", "speakers", nobody_steps),
    OWN(METHOD_POST, CHANNEL "/join", "join_call", beep_join_call_steps),
    EITHER(METHOD_GET, "/socket/{server}/websocket", "call_socket", beep_socket_steps, OPEN_WITH_SECRET),
    OWN(METHOD_POST, "/servers/channels/leave", "leave_call", nothing_steps),
    OWN(METHOD_POST, SERVER "/users/mic", "microphone", nothing_steps),

    OWN(METHOD_GET, SERVER "/webhooks", "webhooks", beep_webhooks_steps),
    BEEP_CALL(METHOD_POST, CHANNEL "/webhook", "create_webhook", &spaces_kind, CHANNEL_WEBHOOK_CREATE, {NULL, "id"},
              .members = "name", .answer = beep_answer_webhook, .status = 201),
    BEEP_CALL(METHOD_PUT, WEBHOOK, "change_webhook", &spaces_kind, CHANNEL_WEBHOOK_PATCH, {NULL, "id"},
              .members = "name", .prepare = beep_prepare_webhook, .answer = beep_answer_webhook),
    BEEP_CALL(METHOD_DELETE, WEBHOOK, "delete_webhook", &spaces_kind, CHANNEL_WEBHOOK_DELETE, {NULL, "id"},
              .prepare = beep_prepare_webhook, .said = "Webhook deleted successfully"),
    PICTURE(WEBHOOK "/webhookPicture", "webhook_picture", PICTURE_WEBHOOK),
    BEEP_OPEN_CALL(WEBHOOK "/trigger", "trigger", &messages_kind, MESSAGES_BY_WEBHOOK, .prepare = beep_prepare_trigger,
                   .said = "Message sent"),

    BEEP_CALL(METHOD_GET, MESSAGES, "messages", &messages_kind, MESSAGES_LIST, {"id"}, .prepare = beep_prepare_messages,
              .answer = beep_answer_messages),
    OWN(METHOD_POST, MESSAGES, "send", beep_send_steps),
    BEEP_CALL(METHOD_GET, MESSAGES "/pinned", "pinned", &messages_kind, MESSAGES_PINS, {"id"}, .pages = true,
              .answer = beep_answer_messages),
    BEEP_CALL(METHOD_PATCH, MESSAGES "/{message}", "edit", &messages_kind, MESSAGES_PATCH, {"id", "message"},
              .prepare = beep_prepare_text, .answer = beep_answer_message),
    BEEP_CALL(METHOD_DELETE, MESSAGES "/{message}", "delete", &messages_kind, MESSAGES_DELETE, {"id", "message"},
              .said = "Message deleted"),
    OWN(METHOD_PATCH, MESSAGES "/{message}/pinning", "pin", beep_pin_steps),
    {.op = {.type = OP_PROCEDURE,
            .method = METHOD_GET,
            .path = "/link",
            .name = "link",
            .steps = beep_link_steps,
            .scope = OPEN_NO_USER_DATA},
     .page = true},
    {.op = {.path = NULL}}};

static enum err read_body(const struct facade_body *body, struct form *out)
{
    return form_is_media_type(body->type, "multipart/form-data")
               ? form_decode_multipart(body->type, body->bytes, body->arena, out)
               : facade_read_leniently(body, out);
}

const struct facade beep_facade = {.name = "beep",
                                   .cookie = "beep.access_token",
                                   .cookie_again = "beep.refresh_token",
                                   .accepts_bearer = true,
                                   .takes_weak_passwords = true,
                                   .body_max = LIMIT_BODY_BYTES_MAX,
                                   .read_body = read_body,
                                   .web = true,
                                   .slash_free = true,
                                   .routes = routes,
                                   .hears = beep_hears,
                                   .streams = beep_streams,
                                   .fail = fail};
