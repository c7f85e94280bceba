/* Unread counts, mentions and the account's stream beside a naive model, over histories of thousands of messages.
 * Communities change at random (tests/support/spaces_model.h) while users write, edit, delete and read. Each user has a
 * client that knows its channels from events alone; some read their stream at every step, others resume it now and
 * then. SEED chooses the operations, RUNS says how many. */
#include "actors/messages/inner.h"
#include "actors/messages/live.h"
#include "actors/people/people.h"
#include "actors/shared/coalesced.h"
#include "node/base/event_list.h"
#include "node/base/memo.h"
#include "tests/support/spaces_model.h"

enum { MESSAGES = 12000, NAMES = PEOPLE + ROLES, SLOTS = SPACES * CHANNELS, GROUP = SLOTS, BURST = 250, LIVE = 3 };

/* Steps count from 1, so 0 is "never". */
struct m_message {
    struct id id, channel, author, named[NAMES]; /* users, then roles */
    int step, named_at[NAMES];
    bool saw[PEOPLE]; /* when it named them */
    bool deleted;
};
struct m_marker {
    struct id channel;
    size_t read; /* the messages before this one */
    int step;
};
/* What may become an event. */
struct cause {
    enum { WRITTEN, EDITED, MARKED } type;
    size_t message;
    int step, reader;
};
struct client {
    struct id account, spaces[SPACES], channels[SLOTS]; /* as its events have told it */
    int parents[SLOTS];
    struct buf place, watched, viewable; /* viewable: channels that the user could view since it last read */
    size_t touched, causes;              /* how far it has read */
    char cursor[LIMIT_CURSOR_CHARS + 1];
    struct m_marker markers[SLOTS + 1];
    int joined[SPACES];
    unsigned entries[SPACES];
    struct id joined_space[SPACES];
    bool in_group;
};
struct history {
    struct model model;
    struct m_message messages[MESSAGES];
    size_t len;
    struct buf causes;
    struct client clients[PEOPLE];
    struct id group;
    int step;
    unsigned mentions, directs, marks, hidden, capped; /* what the run has covered */
};

/* ---- the model ---- */

static struct m_space *space_of(struct history *h, int slot)
{
    return &h->model.spaces[slot / CHANNELS];
}

static struct id channel_at(struct history *h, int slot)
{
    return slot == GROUP ? h->group : space_of(h, slot)->channels[slot % CHANNELS].id;
}

static int slot_of(struct history *h, struct id channel)
{
    for (int slot = 0; slot <= GROUP; slot++) {
        if (id_eq(channel_at(h, slot), channel)) {
            return slot;
        }
    }
    return NONE;
}

static unsigned rights_at(struct history *h, int slot, int who)
{
    if (slot == GROUP || slot == NONE) {
        return slot == GROUP && h->clients[who].in_group ? RIGHT_VIEW | RIGHT_SEND : 0;
    }
    const struct m_channel *channel = &space_of(h, slot)->channels[slot % CHANNELS];
    return m_rights(space_of(h, slot), channel, who) & ~(channel->folder ? (unsigned)RIGHT_SEND : 0);
}

static struct caller caller_of(const struct history *h, int who)
{
    return (struct caller){.account = h->model.people[who], .role = ROLE_USER};
}

/* From which millisecond on the user reads the channel; spaces_test.c compares this one with a model. */
static int64_t history_ms(struct history *h, int slot, int who)
{
    struct caller caller = caller_of(h, who);
    struct channel_access access;
    if (rights_at(h, slot, who) == 0) {
        return INT64_MAX;
    }
    assert_int_equal(channel_access(&h->model.world.replicas[0].rows.rows, channel_at(h, slot), &caller, &access), OK);
    return access.from_ms;
}

static bool sees(struct history *h, const struct m_message *message, int who)
{
    return !message->deleted && id_ms(message->id) >= history_ms(h, slot_of(h, message->channel), who);
}

static int joined_at(const struct history *h, int slot, int who)
{
    return slot == GROUP ? 0 : h->clients[who].joined[slot / CHANNELS];
}

/* The first step that mentioned the user, if that was since they joined; else 0. */
static int mentioned_at(struct history *h, const struct m_message *message, int slot, int who, bool *out_by_name)
{
    int first = id_eq(message->named[who], h->model.people[who]) ? message->named_at[who] : 0;
    *out_by_name = first > 0;
    for (int role = 0; slot != GROUP && role < ROLES; role++) {
        const struct m_space *space = space_of(h, slot);
        int at = message->named_at[PEOPLE + role];
        bool holds = role == 0 || (space->roles[role].live && space->has[who][role]);
        if (holds && id_eq(message->named[PEOPLE + role], space->roles[role].id) && at > joined_at(h, slot, who) &&
            (first == 0 || at < first)) {
            first = at;
            *out_by_name = false;
        }
    }
    return first > joined_at(h, slot, who) && !id_eq(message->author, h->model.people[who]) ? first : 0;
}

static struct m_marker *marker_of(struct history *h, int slot, int who)
{
    struct m_marker *marker = &h->clients[who].markers[slot];
    if (!id_eq(marker->channel, channel_at(h, slot))) {
        *marker = (struct m_marker){.channel = channel_at(h, slot)};
    }
    return marker;
}

static struct unread count_unread(struct history *h, int slot, int who)
{
    const struct m_marker *marker = marker_of(h, slot, who);
    int64_t from_ms = history_ms(h, slot, who);
    struct unread counts = {0};
    for (size_t i = 0; i < h->len; i++) {
        const struct m_message *message = &h->messages[i];
        bool by_name;
        if (!id_eq(message->channel, marker->channel) || message->deleted || id_ms(message->id) < from_ms) {
            continue;
        }
        int at = mentioned_at(h, message, slot, who, &by_name);
        counts.unread += i >= marker->read && message->step > joined_at(h, slot, who) &&
                         !id_eq(message->author, h->model.people[who]);
        counts.mentions += at > 0 && (i >= marker->read || at > marker->step);
    }
    h->capped += counts.unread > LIMIT_UNREAD;
    counts.unread = counts.unread < LIMIT_UNREAD ? counts.unread : LIMIT_UNREAD;
    counts.mentions = counts.mentions < LIMIT_UNREAD ? counts.mentions : LIMIT_UNREAD;
    return counts;
}

/* ---- operations ---- */

static void add_cause(struct history *h, struct cause cause)
{
    cause.step = h->step;
    buf_add(&h->causes, &cause, sizeof cause);
}

static void run_command(struct history *h, uint8_t op, struct id key, int who, const void *in, struct reply *reply)
{
    h->model.world.now++;
    assert_int_equal(world_run(&h->model.world, &messages_kind, op, id_bytes(&key), h->model.people[who], in, reply),
                     OK);
}

/* Chooses whom the message names, each with a chance of one in `rarity`. */
static void name_some(struct history *h, struct m_message *message, int slot, int who, int rarity, struct buf *out)
{
    bool names_roles = slot != GROUP && (rights_at(h, slot, who) & RIGHT_MENTION_ALL) != 0;
    for (int n = 0; n < NAMES; n++) {
        struct mention mention = {0};
        struct id id = n < PEOPLE ? h->model.people[n] : (struct id){{0}};
        if (n >= PEOPLE && names_roles && space_of(h, slot)->roles[n - PEOPLE].live) {
            id = space_of(h, slot)->roles[n - PEOPLE].id;
            FIELD_SET(mention_fields, &mention, struct mention, role, true);
        }
        if (id_is_none(id) || !chance(&h->model, rarity)) {
            message->named[n] = (struct id){{0}};
            continue;
        }
        if (!id_eq(message->named[n], id)) {
            message->named[n] = id;
            message->named_at[n] = h->step;
        }
        FIELD_SET(mention_fields, &mention, struct mention, id, id);
        FIELD_SET(mention_fields, &mention, struct mention, username, BYTES_LIT("someone"));
        field_objects_add(out, mention_fields, &mention);
    }
}

static void note_who_saw(struct history *h, struct m_message *message)
{
    for (int who = 0; who < PEOPLE; who++) {
        if (message->named_at[who] == h->step) {
            message->saw[who] = sees(h, message, who);
        }
    }
}

static void write_messages(struct history *h, int slot, int who, size_t count)
{
    struct caller caller = caller_of(h, who);
    struct buf items = {0};
    struct reply reply = {0};
    bool automatic = chance(&h->model, 6);
    int rarity = count > 1 && chance(&h->model, 2) ? 1 + 300 * pick(&h->model, 2) : 5;
    for (size_t i = h->len; i < h->len + count; i++) {
        struct message_post post = {0};
        struct buf mentions = {0}, packed = {0};
        h->messages[i] = (struct m_message){.channel = channel_at(h, slot), .author = caller.account, .step = h->step};
        name_some(h, &h->messages[i], slot, who, rarity, &mentions);
        POST_SET(&post, text, BYTES_LIT("new"));
        POST_SET(&post, author, BYTES_LIT("someone"));
        POST_SET(&post, mentions, buf_bytes(&mentions));
        POST_SET(&post, automatic, automatic);
        field_pack(&packed, message_post_fields, &post);
        coalesced_add(&items, &caller, buf_bytes(&packed));
        buf_free(&mentions);
        buf_free(&packed);
    }
    struct coalesced in = {.set.has = 1, .items = buf_bytes(&items)};
    run_command(h, MESSAGES_POST, channel_at(h, slot), who, &in, &reply);
    struct bytes rest = buf_bytes(&reply.body), part;
    for (enum err err; coalesced_part(&rest, &err, &part); h->len++) {
        struct message message = {0};
        assert_int_equal(err, OK);
        assert_int_equal(field_unpack(message_fields, part, &message), OK);
        h->messages[h->len].id = message.id;
        note_who_saw(h, &h->messages[h->len]);
        add_cause(h, (struct cause){.type = WRITTEN, .message = h->len});
    }
    if (!automatic) {
        *marker_of(h, slot, who) = (struct m_marker){channel_at(h, slot), h->len, h->step};
    }
    reply_close(&reply);
    buf_free(&items);
}

static void write_somewhere(struct history *h, int who, size_t count)
{
    int slot = pick(&h->model, GROUP + 1);
    for (int i = 0; i < 30 && (rights_at(h, slot, who) & RIGHT_SEND) == 0; i++) {
        slot = pick(&h->model, GROUP + 1);
    }
    if ((rights_at(h, slot, who) & RIGHT_SEND) != 0 && h->len + count <= MESSAGES) {
        write_messages(h, slot, who, count);
    }
}

/* Its author edits or deletes the message, if they still may. */
static void change(struct history *h, size_t index, bool deletes)
{
    struct m_message *message = &h->messages[index];
    struct message_in in = {0};
    struct buf mentions = {0};
    struct reply reply = {0};
    char text[16];
    int slot = slot_of(h, message->channel), who = 0;
    while (who < PEOPLE && !id_eq(h->model.people[who], message->author)) {
        who++;
    }
    if (who == PEOPLE || !sees(h, message, who) || (rights_at(h, slot, who) & RIGHT_SEND) == 0) {
        return;
    }
    PUT(message_change_fields, &in, message_in, id, message->channel);
    PUT(message_change_fields, &in, message_in, message, message->id);
    if (deletes) {
        PUT(message_change_fields, &in, message_in, deleted, message->deleted = true);
    } else {
        (void)snprintf(text, sizeof text, "%d", h->step);
        name_some(h, message, slot, who, 3, &mentions);
        note_who_saw(h, message);
        PUT(message_change_fields, &in, message_in, text, bytes_str(text));
        PUT(message_change_fields, &in, message_in, mentions, buf_bytes(&mentions));
        add_cause(h, (struct cause){.type = EDITED, .message = index});
    }
    run_command(h, MESSAGES_DO_CHANGE, message->channel, who, &in, &reply);
    reply_close(&reply);
    buf_free(&mentions);
}

/* More rows that do not count than a page has that do, and then one that counts. */
static void write_and_delete(struct history *h, int who)
{
    size_t first = h->len;
    write_somewhere(h, who, BURST);
    if (h->len == first || h->len + BURST > MESSAGES) {
        return;
    }
    write_messages(h, slot_of(h, h->messages[first].channel), who, BURST);
    for (size_t i = first; i + 1 < h->len; i++) {
        change(h, i, true);
    }
}

static void mark_read(struct history *h, size_t index, int who)
{
    const struct m_message *message = &h->messages[index];
    struct id_pair item = id_pair(message->channel, message->id);
    struct caller caller = caller_of(h, who);
    struct buf items = {0};
    struct reply reply = {0};
    int slot = slot_of(h, message->channel);
    if (rights_at(h, slot, who) == 0 || marker_of(h, slot, who)->read == index + 1) {
        return; /* told_test.c marks the same message again */
    }
    coalesced_add(&items, &caller, id_pair_bytes(&item));
    run_command(h, MESSAGES_DO_READ, message->channel, who,
                &(struct coalesced){.set.has = 1, .items = buf_bytes(&items)}, &reply);
    if (marker_of(h, slot, who)->read <= index) {
        *marker_of(h, slot, who) = (struct m_marker){message->channel, index + 1, h->step};
        add_cause(h, (struct cause){.type = MARKED, .message = index, .reader = who});
    }
    reply_close(&reply);
    buf_free(&items);
}

static void mark_unread(struct history *h, size_t index, int who)
{
    const struct m_message *message = &h->messages[index];
    struct read_in in = {0};
    struct reply reply = {0};
    size_t before = index;
    do { /* it must follow a visible one, for the model to know which message the marker names */
        before--;
    } while (before < index && !id_eq(h->messages[before].channel, message->channel));
    if (before > index || !sees(h, message, who) || !sees(h, &h->messages[before], who)) {
        return;
    }
    struct m_marker *marker = marker_of(h, slot_of(h, message->channel), who);
    PUT(message_read_in_fields, &in, read_in, id, message->channel);
    PUT(message_read_in_fields, &in, read_in, message, message->id);
    run_command(h, MESSAGES_DO_MARK_UNREAD, message->channel, who, &in, &reply);
    if (marker->read > index) {
        marker->read = before + 1;
        add_cause(h, (struct cause){.type = MARKED, .message = index, .reader = who});
    }
    reply_close(&reply);
}

static void client_close(struct client *client)
{
    buf_free(&client->place);
    buf_free(&client->watched);
    buf_free(&client->viewable);
    *client = (struct client){0};
}

/* Notices what a step has done to accounts and memberships. */
static void follow_communities(struct history *h, int who)
{
    struct client *client = &h->clients[who];
    if (!id_eq(client->account, h->model.people[who])) {
        for (size_t i = 0; i < h->len; i++) {
            h->messages[i].deleted = h->messages[i].deleted || id_eq(h->messages[i].author, client->account);
        }
        client_close(client);
        client->account = h->model.people[who];
        client->causes = h->causes.len;
    }
    for (int i = 0; i < SPACES; i++) {
        const struct m_space *space = &h->model.spaces[i];
        if (!id_eq(client->joined_space[i], space->id) || client->entries[i] != space->entries[who]) {
            client->joined_space[i] = space->id;
            client->entries[i] = space->entries[who];
            client->joined[i] = h->step;
        }
    }
    for (int slot = 0; slot < SLOTS; slot++) {
        struct id channel = channel_at(h, slot);
        if (rights_at(h, slot, who) != 0) {
            buf_add_bytes(&client->viewable, id_bytes(&channel));
        }
    }
}

static void change_communities(struct history *h)
{
    h->model.world.now++;
    model_step(&h->model);
    while (spaces_erase_due(&h->model.world.replicas[0].rows.rows) == 0) {
        model_erase_some(&h->model);
    }
    for (int who = 0; who < PEOPLE; who++) {
        follow_communities(h, who);
    }
}

/* ---- a client ---- */

static struct bytes after_name(struct bytes json, const char *name)
{
    char key[32];
    int len = snprintf(key, sizeof key, "\"%s\":", name);
    const uint8_t *at = memmem(json.ptr, json.len, key, (size_t)len);
    assert_non_null(at);
    return bytes_of(at + len, json.len - (size_t)(at + len - json.ptr));
}

static struct id id_in(struct bytes json, const char *name)
{
    struct id id;
    assert_true(id_parse(bytes_of(after_name(json, name).ptr + 1, ID_TEXT_BYTES), &id));
    return id;
}

static int64_t number_in(struct bytes json, const char *name)
{
    return strtol((const char *)after_name(json, name).ptr, NULL, 10); /* a comma or a brace follows */
}

static bool has_id(struct bytes ids, struct id id)
{
    for (size_t at = 0; at < ids.len; at += sizeof id) {
        if (memcmp(ids.ptr + at, id.b, sizeof id) == 0) {
            return true;
        }
    }
    return false;
}

static void load_channel(struct history *h, int slot, int who)
{
    h->clients[who].channels[slot] = rights_at(h, slot, who) != 0 ? channel_at(h, slot) : (struct id){{0}};
    h->clients[who].parents[slot] = space_of(h, slot)->channels[slot % CHANNELS].parent;
}

static void on_space_event(struct history *h, int who, const struct listed_event *event)
{
    struct client *client = &h->clients[who];
    struct id id = id_in(event->data, "id");
    for (int i = 0; i < SPACES; i++) {
        const struct m_space *space = &h->model.spaces[i];
        bool leaves = bytes_is(event->type, "space.left");
        if (!id_eq(leaves ? client->spaces[i] : space->id, id)) {
            continue;
        }
        client->spaces[i] = !leaves && space->live && space->member[who] ? id : (struct id){{0}};
        for (int slot = i * CHANNELS; slot < (i + 1) * CHANNELS; slot++) {
            load_channel(h, slot, who);
            client->channels[slot] = leaves ? (struct id){{0}} : client->channels[slot];
        }
    }
}

static void on_channel_event(struct history *h, int who, const struct listed_event *event)
{
    struct client *client = &h->clients[who];
    struct id id = id_in(event->data, "id");
    bool goes = bytes_is(event->type, "channel.hidden") || bytes_is(event->type, "channel.deleted");
    int slot = goes ? 0 : slot_of(h, id);
    assert_true(goes ? has_id(buf_bytes(&client->viewable), id) : rights_at(h, slot, who) != 0);
    while (goes && slot < SLOTS && !id_eq(client->channels[slot], id)) {
        slot++;
    }
    h->hidden += goes;
    for (int other = 0; slot < SLOTS && other < SLOTS; other++) {
        bool near = other / CHANNELS == slot / CHANNELS;
        if (goes && (other == slot || (near && client->parents[other] == slot % CHANNELS))) {
            client->channels[other] = (struct id){{0}};
        } else if (other == slot || (near && bytes_is(event->type, "channel.shown"))) {
            load_channel(h, other, who);
        }
    }
}

/* The name of the event that a cause makes for the user now; NULL: none. */
static const char *event_of(struct history *h, const struct cause *cause, int who)
{
    const struct m_message *message = &h->messages[cause->message];
    int slot = slot_of(h, message->channel);
    bool by_name;
    if (cause->type == MARKED) {
        return cause->reader == who && rights_at(h, slot, who) != 0 ? "channel.read" : NULL;
    }
    if (!sees(h, message, who)) {
        return NULL;
    }
    if (slot == GROUP && cause->type == WRITTEN) {
        return "message.direct";
    }
    bool is_first = mentioned_at(h, message, slot, who, &by_name) == cause->step;
    return is_first && (!by_name || message->saw[who]) ? "message.mentioned" : NULL;
}

/* NULL: the client has had all that it should. */
static const char *next_wanted(struct history *h, int who, struct cause *out)
{
    const char *name = NULL;
    for (size_t *at = &h->clients[who].causes; name == NULL && *at < h->causes.len; *at += sizeof *out) {
        memcpy(out, h->causes.ptr + *at, sizeof *out);
        name = event_of(h, out, who);
    }
    return name;
}

static void on_message_event(struct history *h, int who, const struct listed_event *event)
{
    struct cause cause = {0};
    const char *name = next_wanted(h, who, &cause);
    const struct m_message *message = &h->messages[cause.message];
    assert_true(name != NULL && bytes_is(event->type, name));
    assert_true(id_eq(id_in(event->data, "channel"), message->channel));
    if (cause.type == MARKED) {
        struct unread counts = count_unread(h, slot_of(h, message->channel), who);
        assert_int_equal(number_in(event->data, "unread"), counts.unread);
        assert_int_equal(number_in(event->data, "mentions"), counts.mentions);
    } else {
        assert_true(id_eq(id_in(event->data, "id"), message->id));
    }
    h->marks += cause.type == MARKED;
    h->directs += bytes_is(event->type, "message.direct");
    h->mentions += bytes_is(event->type, "message.mentioned");
}

static void on_event(struct history *h, int who, const struct listed_event *event)
{
    assert_false(bytes_is(event->type, "stream.gap"));
    if (bytes_start_with(event->type, BYTES_LIT("message.")) || bytes_is(event->type, "channel.read")) {
        on_message_event(h, who, event);
    } else if (bytes_start_with(event->type, BYTES_LIT("channel."))) {
        on_channel_event(h, who, event);
    } else if (bytes_start_with(event->type, BYTES_LIT("space."))) {
        on_space_event(h, who, event);
    }
    memcpy(h->clients[who].cursor, event->cursor.ptr, event->cursor.len);
    h->clients[who].cursor[event->cursor.len] = 0;
}

static bool is_woken(struct history *h, struct client *client)
{
    const struct buf *touched = &h->model.world.touched;
    bool woken = false;
    for (struct id id; client->touched < touched->len; client->touched += sizeof id) {
        memcpy(id.b, touched->ptr + client->touched, sizeof id.b);
        woken = woken || id_eq(id, client->account) || has_id(buf_bytes(&client->watched), id);
    }
    return woken;
}

/* Reads as node/api/streams/streams.c does, but the connection may break after any turn. */
static void read_stream(struct history *h, struct query_context *ctx, int who)
{
    enum { ROOM = 4000 };
    struct client *client = &h->clients[who];
    for (bool more = is_woken(h, client) || client->place.len == 0; more;) {
        struct memo memo = {0};
        struct stream_memory stream = {.place = &client->place, .memo = &memo, .woken = 1};
        struct live_in in = {.cursor = bytes_str(client->cursor)};
        struct listed_event event;
        struct buf out = {0};
        uint64_t cursor = STREAM_BEGIN;
        ctx->stream = &stream;
        assert_int_equal(message_live_stream(ctx, &in, &cursor, ROOM, &out), OK);
        ctx->stream = NULL;
        for (struct bytes rest = buf_bytes(&out); event_list_next(&rest, &event);) {
            on_event(h, who, &event);
        }
        if (stream.watches_others) {
            client->watched.len = 0;
            buf_add_bytes(&client->watched, stream.others);
        }
        more = stream.more || out.len >= ROOM;
        if (more && out.len > 0 && chance(&h->model, 4)) {
            client->place.len = 0;
        }
        buf_free(&out);
        memo_close(&memo);
    }
}

/* A client that resumes from its last event has all later activities judged again, by the permissions of then. The
 * model judges each once, so a client that has read everything takes the position of now. */
static void take_position(struct query_context *ctx, struct client *client)
{
    struct buf position = {0};
    assert_int_equal(position_add_account(ctx, &position), OK);
    (void)snprintf(client->cursor, sizeof client->cursor, "%.*s", (int)position.len, (const char *)position.ptr);
    buf_free(&position);
}

static void check_client(struct history *h, struct query_context *ctx, int who)
{
    struct client *client = &h->clients[who];
    struct cause cause;
    if (who >= LIVE || chance(&h->model, 50)) {
        client->place.len = 0;
    }
    read_stream(h, ctx, who);
    assert_null(next_wanted(h, who, &cause));
    take_position(ctx, client);
    client->viewable.len = 0;
    follow_communities(h, who);
    for (int slot = 0; slot < SLOTS; slot++) {
        const struct m_space *space = space_of(h, slot);
        struct id none = {{0}};
        assert_true(id_eq(client->spaces[slot / CHANNELS], space->live && space->member[who] ? space->id : none));
        assert_true(id_eq(client->channels[slot], rights_at(h, slot, who) != 0 ? channel_at(h, slot) : none));
    }
}

/* ---- the list of unread channels ---- */

static void check_unread(struct history *h, struct query_context *ctx, int who)
{
    struct unread found[GROUP + 1] = {0};
    struct list_in in = {.limit = 5};
    do {
        struct reply reply = {0};
        struct bytes item;
        assert_int_equal(messages_unread_query(ctx, &in, &reply), OK);
        for (struct bytes rest = buf_bytes(&reply.body); field_objects_next(&rest, &item);) {
            struct unread one = {0};
            assert_int_equal(field_unpack(unread_channel_fields, item, &one), OK);
            int slot = slot_of(h, one.channel);
            assert_int_not_equal(slot, NONE);
            found[slot == NONE ? 0 : slot] = one;
        }
        in.cursor = arena_copy(ctx->arena, buf_bytes(&reply.cursor));
        reply_close(&reply);
    } while (in.cursor.len > 0);
    for (int slot = 0; slot <= GROUP; slot++) {
        struct unread wanted = rights_at(h, slot, who) != 0 ? count_unread(h, slot, who) : (struct unread){0};
        assert_int_equal(found[slot].unread, wanted.unread);
        assert_int_equal(found[slot].mentions, wanted.mentions);
    }
}

/* ---- the test ---- */

static void look(struct history *h)
{
    for (int who = 0; who < PEOPLE; who++) {
        struct arena arena = {0};
        struct world_view view;
        world_look(&view, &h->model.world, h->model.people[who], &arena);
        if (who < LIVE || h->clients[who].cursor[0] == 0 || chance(&h->model, 40)) {
            check_client(h, &view.ctx, who);
        }
        if (h->step == 1 || chance(&h->model, 20)) {
            check_unread(h, &view.ctx, who);
        }
        arena_close(&arena);
    }
}

static void step(struct history *h)
{
    struct model *m = &h->model;
    int dice = pick(m, 1000), who = pick(m, PEOPLE);
    size_t recent = h->len == 0 ? 0 : h->len - 1 - below(&m->world.random, h->len < 30 ? h->len : 30);
    h->step++;
    if (h->step == 1) {
        write_messages(h, GROUP, 1, BURST);
    } else if (h->step % 600 == 0) {
        write_and_delete(h, who);
    } else if (dice < 550) {
        change_communities(h);
    } else if (dice < 800 || h->len == 0) {
        write_somewhere(h, who, dice < 560 ? BURST : 1);
    } else if (dice < 880) {
        change(h, recent, dice < 815);
    } else if (dice < 950) {
        mark_read(h, recent, who);
    } else {
        mark_unread(h, recent, who);
    }
}

static void begin_group(struct history *h)
{
    struct conversation conversation = {0};
    struct group_in in = {0};
    struct buf members = {0};
    struct reply reply = {0};
    for (int who = 1; who < PEOPLE; who++) {
        struct talker talker = {0};
        PUT(talker_fields, &talker, talker, id, h->model.people[who]);
        PUT(talker_fields, &talker, talker, username, BYTES_LIT("someone"));
        field_objects_add(&members, talker_fields, &talker);
        h->clients[who].in_group = true;
    }
    PUT(group_in_fields, &in, group_in, members, buf_bytes(&members));
    assert_int_equal(
        world_run(&h->model.world, &people_kind, PEOPLE_GROUP, BYTES_LIT("any"), h->model.people[1], &in, &reply), OK);
    assert_int_equal(field_unpack(conversation_fields, buf_bytes(&reply.body), &conversation), OK);
    h->group = conversation.id;
    reply_close(&reply);
    buf_free(&members);
}

static void test_counts_and_events_follow_the_model(void **state)
{
    struct history *h = mem_zalloc(sizeof *h);
    (void)state;
    model_open(&h->model, test_seed(__func__));
    h->model.world.check_every = 1000;
    for (int who = 0; who < PEOPLE; who++) {
        follow_communities(h, who);
    }
    begin_group(h);
    look(h);
    for (int i = 0; i < test_runs(1500) || h->len < 4000 || h->mentions == 0 || h->marks == 0 || h->hidden == 0; i++) {
        step(h);
        look(h);
    }
    assert_true(h->directs > 0 && h->capped > 0);
    for (int who = 0; who < PEOPLE; who++) {
        client_close(&h->clients[who]);
    }
    buf_free(&h->causes);
    world_close(&h->model.world);
    free(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_counts_and_events_follow_the_model)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
