/* Live clients: they are told which of their people are online, and who types in the channels that they look at. Both
 * are told as they are, not as they change: so nothing is lost if a client, or the node, has no time for a while. */
#include "actors/auth/auth.h"
#include "actors/messages/silent.h"
#include "actors/people/people.h"
#include "actors/presence/inner.h"
#include "actors/presence/limits.h"
#include "actors/shared/blocks.h"
#include "actors/spaces/spaces.h"
#include "node/base/event_list.h"
#include "node/base/json_out.h"
#include "node/base/map.h"

const struct field presence_in_fields[] = {
    FIELD_STRING(1, presence_in, users, 0, LIMIT_PRESENCE_USERS *(ID_TEXT_BYTES + 1), FIELD_QUERY | FIELD_IN_BYTES),
    FIELD_ID(2, presence_in, space, FIELD_QUERY),
    FIELD_STRING(3, presence_in, channels, 0, LIMIT_PRESENCE_CHANNELS *(ID_TEXT_BYTES + 1),
                 FIELD_QUERY | FIELD_IN_BYTES),
    FIELDS_END};

/* The space says whether the caller may ask; without one, his friends do. */
enum err presence_address(const struct caller *caller, const void *raw, struct arena *arena, unsigned partitions,
                          struct address *out)
{
    const struct presence_in *in = raw;
    TRY(caller_address(caller, raw, arena, partitions, out));
    return id_is_none(in->space) ? OK : address_of_id(&in->space, partitions, out);
}

/* ---- what wakes the client ---- */

enum { WAKE_ACCOUNT, WAKE_SPACE, WAKE_CHANNELS }; /* watched ids, and bits of struct stream_memory.woken */

/* The caller's account is touched when a friend comes or goes; a space, when somebody may do less there. */
bool presence_watches(const void *raw, size_t n, struct id *out)
{
    const struct presence_in *in = raw;
    struct bytes rest = in->channels;
    if (n == WAKE_SPACE) {
        *out = in->space;
    }
    for (size_t i = WAKE_CHANNELS; i <= n; i++) {
        if (rest.len == 0) {
            return false;
        }
        struct bytes text = bytes_cut(&rest, ',');
        if (i == n && id_parse(text, out)) {
            *out = presence_typing_id(*out);
        }
    }
    return true;
}

/* ---- what the client was told: kept as long as its stream, in struct stream_memory.place ---- */

struct told_channel {
    struct id id;
    uint64_t typists;     /* a hash of them; 0: nobody */
    uint64_t rights_rose; /* with `may_view`: the channel's number when the permission was looked up */
    bool may_view;
    bool unsure; /* this node has yet to learn of the channel or of a typist: it looks again */
};
struct told_user {
    struct id id;
    uint8_t state;
};
struct place {
    struct id space; /* none: the client has not named one */
    int64_t said_ms; /* 0: never */
    uint32_t users_len, channels_len;
    bool changed; /* others may be his people than before */
    struct told_channel channels[LIMIT_PRESENCE_CHANNELS];
    struct told_user users[];
};

/* Errors: ERR_NOT_FOUND, it is no id. */
static enum err take_id(const struct query_context *ctx, struct bytes *rest, struct id *out)
{
    return id_parse(bytes_cut(rest, ','), out) && id_is_placed(*out, ctx->partitions) ? OK : ERR_NOT_FOUND;
}

static enum err begin(struct query_context *ctx, const struct presence_in *in, struct buf *out)
{
    struct place *place = arena_zalloc(ctx->arena, sizeof *place + LIMIT_PRESENCE_USERS * sizeof place->users[0]);
    struct bytes users = in->users, channels = in->channels;
    place->space = in->space;
    if (!id_is_none(in->space)) {
        TRY(space_find_member(ctx->rows(ctx, id_partition(in->space)), in->space, ctx->caller.account));
    }
    while (users.len > 0) {
        if (place->users_len >= LIMIT_PRESENCE_USERS) {
            return reply_limit(ctx->stream->first_reply, ctx->arena, ERR_LIMIT_REACHED,
                               "A presence stream can follow at most %d users", LIMIT_PRESENCE_USERS);
        }
        TRY(take_id(ctx, &users, &place->users[place->users_len++].id));
    }
    while (channels.len > 0) {
        if (place->channels_len >= LIMIT_PRESENCE_CHANNELS) {
            return reply_limit(ctx->stream->first_reply, ctx->arena, ERR_LIMIT_REACHED,
                               "A presence stream can follow at most %d channels", LIMIT_PRESENCE_CHANNELS);
        }
        TRY(take_id(ctx, &channels, &place->channels[place->channels_len++].id));
    }
    buf_add(out, place, sizeof *place + place->users_len * sizeof place->users[0]);
    return OK;
}

/* ---- who is online ---- */

static enum err is_blocked(struct query_context *ctx, struct id by, struct id other, bool *out)
{
    return contact_blocks(ctx->rows(ctx, id_partition(by)), by, other, out);
}

/* Anybody can begin a conversation, so being in one reveals nothing until the user writes there or is a friend. */
static enum err check_conversation(struct query_context *ctx, struct id space, struct id user)
{
    struct id me = ctx->caller.account;
    bool is_silent;
    TRY(direct_member_is_silent(ctx->rows(ctx, id_partition(space)), space, user, &is_silent));
    return is_silent ? contact_find_friend(ctx->rows(ctx, id_partition(me)), me, user) : OK;
}

/* May the caller know whether this person is online? A friend, or a member of the space that the caller is in, too; and
 * neither blocks the other. */
static enum err check_known(struct query_context *ctx, struct id space, struct id user)
{
    struct id me = ctx->caller.account;
    bool blocked, blocks;
    if (id_eq(user, me)) {
        return OK;
    }
    if (id_is_none(space)) {
        return contact_find_friend(ctx->rows(ctx, id_partition(me)), me, user);
    }
    struct rows *rows = ctx->rows(ctx, id_partition(space));
    TRY(space_find_member(rows, space, me));
    TRY(space_find_member(rows, space, user));
    TRY(is_blocked(ctx, me, user, &blocks));
    TRY(is_blocked(ctx, user, me, &blocked));
    return blocks || blocked ? ERR_NOT_FOUND : check_conversation(ctx, space, user);
}

static void add_user(const struct told_user *user, struct buf *out)
{
    char id[ID_TEXT_BYTES];
    id_format(user->id, id);
    json_out_open(out, NULL, '{');
    json_out_word(out, "id", bytes_of(id, sizeof id));
    json_out_str(out, "state", presence_names[user->state]);
    buf_add_char(out, '}');
}

/* Rows are read for those alone who would be told of anew, and for all after others may have become his people. */
static enum err find_state(struct query_context *ctx, const struct place *place, const struct told_user *user,
                           enum presence_state *out)
{
    *out = ctx->stream->present->state(ctx->stream->present, user->id);
    if (*out == PRESENCE_OFFLINE || (*out == user->state && !place->changed)) {
        return OK;
    }
    enum err err = check_known(ctx, place->space, user->id);
    *out = err == OK ? *out : PRESENCE_OFFLINE;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* The first time all of them, then those who have changed. */
static enum err add_people(struct query_context *ctx, struct place *place, struct buf *out)
{
    size_t event = event_list_begin(out, "presence", BYTES_NONE);
    json_out_open(out, NULL, '{');
    json_out_open(out, "users", '[');
    bool any = false;
    for (size_t i = 0; i < place->users_len; i++) {
        struct told_user *user = &place->users[i];
        enum presence_state state;
        TRY(find_state(ctx, place, user, &state));
        if (place->said_ms == 0 || user->state != state) {
            user->state = (uint8_t)state;
            add_user(user, out);
            any = true;
        }
    }
    buf_add_lit(out, "]}");
    event_list_end(out, event);
    out->len = any ? out->len : event;
    place->said_ms = ctx->now_ms;
    place->changed = false;
    return OK;
}

/* ---- who types ---- */

struct typists {
    size_t len;
    struct id ids[LIMIT_TYPISTS];
    struct bytes names[LIMIT_TYPISTS];
    bool unsure; /* a row was missing: what the nodes tell each other is faster than the logs */
};

/* Is the caller to see him? Not himself, and nobody whom he has blocked. */
static enum err add_typist(struct query_context *ctx, struct id typist, struct typists *out)
{
    struct account account = {0};
    bool blocked = id_eq(typist, ctx->caller.account);
    TRY(blocked ? OK : is_blocked(ctx, ctx->caller.account, typist, &blocked));
    enum err err = blocked ? OK : account_find(ctx->rows(ctx, id_partition(typist)), typist, &account);
    if (err == OK && !blocked) {
        out->ids[out->len] = typist;
        out->names[out->len++] = account.username;
    }
    return err;
}

/* ERR_NOT_FOUND: the caller may not view the channel. Of remote rows, listeners share those of the channel's number,
 * and fetch their own only when it has risen. */
static enum err check_view(struct query_context *ctx, struct told_channel *channel)
{
    struct rows *rows = ctx->rows(ctx, id_partition(channel->id));
    struct channel_access access;
    if (channel->may_view && rows_are_remote(rows)) {
        uint64_t number;
        TRY(channel_rights_number(rows, channel->id, &number));
        if (number == channel->rights_rose) {
            return OK;
        }
    }
    enum err err = channel_access(rows, channel->id, &ctx->caller, &access);
    channel->may_view = err == OK;
    channel->rights_rose = access.rights_rose;
    return err;
}

/* Nobody, if the caller may not view the channel. */
static enum err find_typists(struct query_context *ctx, struct told_channel *channel, struct typists *out)
{
    struct id all[LIMIT_TYPISTS];
    size_t len = ctx->stream->present->typists(ctx->stream->present, channel->id, all);
    enum err err = len == 0 ? OK : check_view(ctx, channel);
    out->unsure = err == ERR_NOT_FOUND;
    for (size_t i = 0; err == OK && i < len; i++) {
        err = add_typist(ctx, all[i], out);
        out->unsure = out->unsure || err == ERR_NOT_FOUND;
        err = err == ERR_NOT_FOUND ? OK : err;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static void write_typists(struct id channel, const struct typists *typists, struct buf *out)
{
    char id[ID_TEXT_BYTES];
    size_t event = event_list_begin(out, "typing", BYTES_NONE);
    id_format(channel, id);
    json_out_open(out, NULL, '{');
    json_out_word(out, "channel", bytes_of(id, sizeof id));
    json_out_open(out, "users", '[');
    for (size_t i = 0; i < typists->len; i++) {
        id_format(typists->ids[i], id);
        json_out_open(out, NULL, '{');
        json_out_word(out, "id", bytes_of(id, sizeof id));
        json_out_text(out, "username", typists->names[i]);
        buf_add_char(out, '}');
    }
    buf_add_lit(out, "]}");
    event_list_end(out, event);
}

static enum err add_channel(struct query_context *ctx, struct told_channel *channel, struct buf *out)
{
    struct typists typists = {0};
    TRY(find_typists(ctx, channel, &typists));
    struct bytes ids = bytes_of(typists.ids, typists.len * sizeof typists.ids[0]);
    uint64_t hash = ids.len == 0 ? 0 : map_hash(ids) | 1;
    channel->unsure = typists.unsure;
    if (hash != channel->typists) {
        channel->typists = hash;
        write_typists(channel->id, &typists, out);
    }
    return OK;
}

/* ---- the stream ---- */

enum err presence_stream(struct query_context *ctx, const void *raw, uint64_t *cursor, size_t room, struct buf *out)
{
    (void)room; /* what a client may ask for has less */
    *cursor = 0;
    if (ctx->stream->place->len == 0) { /* what there is to tell waits like all that follows, so a crowd may begin */
        return begin(ctx, raw, ctx->stream->place);
    }
    struct place *place = (struct place *)(void *)ctx->stream->place->ptr;
    uint64_t woken = ctx->stream->woken;
    place->changed = place->changed || (woken & (1 << WAKE_ACCOUNT | 1 << WAKE_SPACE)) != 0;
    for (size_t i = 0; i < place->channels_len; i++) {
        struct told_channel *channel = &place->channels[i];
        bool looks = channel->unsure || (woken >> (WAKE_CHANNELS + i) & 1) != 0;
        TRY(looks ? add_channel(ctx, channel, out) : OK);
    }
    bool due = place->said_ms == 0 || ctx->now_ms - place->said_ms >= LIMIT_PRESENCE_MS;
    return due && place->users_len > 0 ? add_people(ctx, place, out) : OK;
}
