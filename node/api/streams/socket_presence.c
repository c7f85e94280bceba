/* The messages `presence` and `typing` of /v1/ws. A user is online while they have a socket. */
#include "node/api/streams/socket_extension.h"
#include "node/modules/presence/presence.h"

struct socket_presence {
    enum presence_state state; /* as the client reports it; offline until there is a token */
    struct id typing;          /* the channel in which the user types, or did last; none */
};
_Static_assert(sizeof(struct socket_presence) <= SOCKET_STATE_BYTES, "the socket has no room for it");

static void set_state(const struct socket *socket, struct socket_presence *presence, enum presence_state state)
{
    if (state != presence->state) {
        presence_move(socket_worker(socket)->node, socket_claims(socket)->account, presence->state, state);
        presence->state = state;
    }
}

/* Nobody types in two channels at a time. */
static void set_typing(const struct socket *socket, struct socket_presence *presence, struct id channel)
{
    if (!id_is_none(presence->typing) && !id_eq(presence->typing, channel)) {
        presence_typing(socket_worker(socket), presence->typing, socket_claims(socket)->account, false);
    }
    presence->typing = channel;
}

static void on_typing_accepted(struct socket *socket, void *state, struct socket_call *call, void *data)
{
    set_typing(socket, state, *(const struct id *)data);
    socket_call_finish(call, OK, NULL);
}

static enum err on_typing(struct socket *socket, void *state, const struct socket_message *message)
{
    struct socket_request request = {
        .accepted = on_typing_accepted, .state = state, .data = id_bytes(&message->channel)};
    TRY(socket_may_call(socket));
    socket_text_typing(&request.text, message, socket_token(socket));
    socket_call_start(socket, message, &request);
    return OK;
}

static enum err on_presence(struct socket *socket, void *state, const struct socket_message *message)
{
    if (!socket_is_signed_in(socket)) {
        return ERR_UNAUTHORIZED;
    }
    set_state(socket, state, (enum presence_state)message->state);
    socket_reply_ok(socket, message);
    return OK;
}

static void on_signed_in(struct socket *socket, void *state)
{
    set_state(socket, state, PRESENCE_ONLINE);
}

static void on_closed(struct socket *socket, void *state)
{
    set_typing(socket, state, (struct id){{0}});
    set_state(socket, state, PRESENCE_OFFLINE);
}

static const struct socket_extension extension = {
    .handlers = {[MESSAGE_TYPING] = on_typing, [MESSAGE_PRESENCE] = on_presence},
    .signed_in = on_signed_in,
    .closed = on_closed};

struct module socket_presence_module = {.socket = &extension};
