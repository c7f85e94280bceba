/* The messages of /v1/ws for voice calls: `watch`, `speak`, `answer` and `leave`. */
#include "node/api/streams/socket_extension.h"
#include "node/modules/voice/call_client.h"

struct socket_voice {
    struct call_client *client; /* NULL until the client enters a channel */
};
_Static_assert(sizeof(struct socket_voice) <= SOCKET_STATE_BYTES, "the socket has no room for it");
_Static_assert((int)SOCKET_SEAT_BYTES < (int)CALL_TEXT, "a seat and its terminator must fit");

/* A `watch` or `speak` that has no reply yet. */
struct pending_entry {
    struct call_entry entry;
    struct socket_call *call;
    char seat[CALL_TEXT];
};

static void on_entered(struct call_entry *entry)
{
    socket_call_finish(container_of(entry, struct pending_entry, entry)->call, entry->err, call_client_limit);
}

/* The request for the channel has waited until this node knows the newest permissions. Finishes the call, now or later.
 */
static void on_enter_accepted(struct socket *socket, void *state, struct socket_call *call, void *data)
{
    struct socket_voice *voice = state;
    struct pending_entry *pending = data;
    const struct claims *claims = socket_claims(socket);
    pending->call = call;
    pending->entry.caller = (struct caller){claims->account, claims->session, claims->role};
    pending->entry.ref = bytes_str(pending->seat);
    if (!socket_is_signed_in(socket)) {
        socket_call_finish(call, ERR_UNAUTHORIZED, NULL);
        return;
    }
    if (voice->client == NULL) {
        voice->client = call_client_new(socket_worker(socket), socket_websocket(socket), false);
    }
    if (call_client_enter(voice->client, &pending->entry)) {
        on_entered(&pending->entry);
    }
}

static enum err on_enter(struct socket *socket, void *state, const struct socket_message *message)
{
    TRY(socket_may_call(socket));
    if (socket_claims(socket)->is_narrowed) {
        return ERR_FORBIDDEN; /* no scope covers calls */
    }
    struct pending_entry pending = {.entry = {.channel = message->channel,
                                              .speaks = message->type == MESSAGE_SPEAK,
                                              .devices = {message->audio, message->video, message->screen},
                                              .done = on_entered,
                                              .err = ERR_UNAUTHORIZED}};
    if (message->seat.len > 0) {
        memcpy(pending.seat, message->seat.ptr, message->seat.len);
    }
    struct socket_request request = {
        .accepted = on_enter_accepted, .state = state, .data = bytes_of(&pending, sizeof pending)};
    socket_text_channel(&request.text, message, socket_token(socket));
    socket_call_start(socket, message, &request);
    return OK;
}

static enum err on_answer(struct socket *socket, void *state, const struct socket_message *message)
{
    const struct socket_voice *voice = state;
    if (voice->client == NULL) {
        return ERR_NOT_FOUND;
    }
    TRY(call_client_answer(voice->client, message->channel, BYTES_NONE, message->link, message->sdp));
    socket_reply_ok(socket, message);
    return OK;
}

static enum err on_leave(struct socket *socket, void *state, const struct socket_message *message)
{
    const struct socket_voice *voice = state;
    if (voice->client == NULL) {
        return ERR_NOT_FOUND;
    }
    TRY(call_client_leave(voice->client, message->channel, BYTES_NONE));
    socket_reply_ok(socket, message);
    return OK;
}

static void on_closing(void *state)
{
    struct socket_voice *voice = state;
    call_client_free(voice->client);
    voice->client = NULL;
}

static size_t held(const void *state)
{
    const struct socket_voice *voice = state;
    return call_client_held(voice->client);
}

static const struct socket_extension extension = {.handlers = {[MESSAGE_WATCH] = on_enter,
                                                               [MESSAGE_SPEAK] = on_enter,
                                                               [MESSAGE_ANSWER] = on_answer,
                                                               [MESSAGE_LEAVE] = on_leave},
                                                  .closing = on_closing,
                                                  .held = held};

struct module socket_voice_module = {.socket = &extension};
