/* Live clients. Many of them are told of the same message, so what the first one reads in a snapshot the others find in
 * the memo: what a channel's rights number is, a message's text. They share the log's changes too (log_reader.h). */
#include "actors/messages/live.h"

#include "actors/events/cursor.h"
#include "actors/events/events.h"
#include "actors/hint.h"
#include "actors/messages/activity_stream.h"
#include "actors/messages/log_feed.h"
#include "actors/messages/log_reader.h"
#include "actors/messages/lost_position.h"
#include "actors/messages/message_details.h"
#include "actors/messages/stream_scopes.h"
#include "actors/messages/view.h"
#include "node/base/event_list.h"
#include "node/base/json_out.h"
#include "node/base/memo.h"
#include "node/base/text.h"

const struct field message_live_in_fields[] = {FIELD_CURSOR(1, live_in),
                                               FIELD_STRING(2, live_in, channels, 0,
                                                            LIMIT_LIVE_CHANNELS *(ID_TEXT_BYTES + POSITION_CHARS + 2),
                                                            FIELD_QUERY | FIELD_IN_BYTES),
                                               FIELD_BOOL(3, live_in, notifications, FIELD_QUERY), FIELDS_END};

/* ---- positions ---- */

/* A cursor has a number, the lanes, and a position for each partition that has a channel of the client. */
_Static_assert(LIMIT_CURSOR_CHARS >=
                   sizeof(struct cursor_text) + ACTIVITY_LANES_CHARS + LIMIT_LIVE_CHANNELS * (POSITION_CHARS + 1),
               "a client can resume from each cursor that it got");

enum err position_add_account(struct query_context *ctx, struct buf *out)
{
    struct rows *rows = ctx->rows(ctx, id_partition(ctx->caller.account));
    struct activity_head head;
    uint64_t events;
    TRY(events_newest(rows, ctx->caller.account, &events));
    TRY(activity_head_load(rows, &head));
    buf_add_u64(out, events);
    if (head.newest > 0) {
        buf_add_char(out, '-');
        buf_add_u64(out, (uint64_t)head.newest);
    }
    return OK;
}

void position_add(struct buf *out, struct id at)
{
    text_base64url_add(out, bytes_of(at.b, POSITION_BYTES));
}

enum err position_parse(struct bytes text, unsigned partitions, struct id *out)
{
    size_t len;
    memset(out->b, 0xff, sizeof out->b);
    bool good = text_base64url_decode(text, out->b, POSITION_BYTES, &len) && len == POSITION_BYTES &&
                id_is_placed(*out, partitions);
    return good ? OK : ERR_INVALID_CURSOR;
}

/* The position at the end of a millisecond. No row of a log has it (context_new_id). */
static struct id position_of_time(int64_t ms, unsigned partition)
{
    return id_make(ms > 0 ? ms : 0, partition, UINT64_MAX);
}

static bool position_is_time(struct id position)
{
    return id_eq(position, position_of_time(id_ms(position), id_partition(position)));
}

/* ---- what was asked for ---- */

/* The next channel, and the position behind it; empty: it has none. */
static bool next_channel(struct bytes *rest, struct bytes *out_channel, struct bytes *out_position)
{
    if (rest->len == 0) {
        return false;
    }
    *out_position = bytes_cut(rest, ',');
    *out_channel = bytes_cut(out_position, '.');
    return true;
}

bool message_live_watches(const void *raw, size_t n, struct id *out)
{
    struct bytes rest = ((const struct live_in *)raw)->channels, channel, position;
    for (size_t i = 0; i < n; i++) {
        if (!next_channel(&rest, &channel, &position)) {
            return false;
        }
        if (i + 1 == n && !id_parse(channel, out)) {
            memset(out->b, 0, sizeof out->b); /* it is refused when it is read */
        }
    }
    return true; /* the first one is the caller's account */
}

/* ---- where a client stands: kept as long as its stream, in struct query_context.place ---- */

struct channel_place {
    struct id channel, from; /* it hears what is behind that */
    uint64_t rights_rose;    /* the space's number when the rights were looked up */
    union {
        int64_t from_ms;
        int64_t members; /* with `was_denied`: the space had so many then; 0: unknown */
    };
    unsigned rights;
    bool known;
    bool was_denied; /* at the last lookup, so its messages are not fetched ahead */
    bool is_in_scope;
};
struct place {
    struct blocks blocks;             /* its rows are of this snapshot */
    struct bytes known_tags;          /* message_details.h */
    uint64_t events;                  /* in the account's log */
    struct activity_lanes activities; /* in those of the account's partition */
    struct stream_scopes scopes;
    uint64_t unlisted;   /* as in struct activity_reader */
    uint64_t unchecked;  /* partitions that check_gaps has yet to see */
    struct id fetched;   /* the newest change that a message from remote rows has shown (add_news) */
    int64_t said_ms;     /* when the client was given a cursor */
    bool has_activities; /* the partition has; until then its cursors name none */
    bool is_settled;     /* as in struct activity_reader */
    bool is_behind;      /* the last read has left something for the next */
    bool watches_spaces, wants_levels, rereads;
    bool has_new_lists; /* blocks.kept or known_tags is not in the buffer yet (keep_lists) */
    uint32_t partitions_len, channels_len;
    uint16_t blocks_bytes, tags_bytes; /* in the buffer */
    struct id *at;                     /* for each partition */
    struct channel_place *channels;    /* as they were asked for */
};

/* In the buffer lie the struct, the partitions' ids, the channels, the scopes' ids, the blocked ids' hashes, the
 * known tags and the communities' ids. */
static struct place *place_in(struct buf *buf)
{
    struct place *place = (struct place *)(void *)buf->ptr;
    place->at = (struct id *)(void *)(buf->ptr + sizeof *place);
    place->channels =
        (struct channel_place *)(void *)(buf->ptr + sizeof *place + place->partitions_len * sizeof(struct id));
    place->scopes.channels.ptr = (const uint8_t *)(place->channels + place->channels_len);
    place->blocks.kept = bytes_of(place->scopes.channels.ptr + place->scopes.channels.len, place->blocks_bytes);
    place->known_tags = bytes_of(place->blocks.kept.ptr + place->blocks_bytes, place->tags_bytes);
    return place;
}

/* Copies the lists that this read has replaced into the buffer. The place may move in memory. */
static struct place *keep_lists(struct buf *kept, struct place *place)
{
    if (!place->has_new_lists) {
        return place;
    }
    const size_t lists_at = (size_t)(place->scopes.channels.ptr - kept->ptr) + place->scopes.channels.len;
    const size_t spaces_at = lists_at + place->blocks_bytes + place->tags_bytes;
    struct buf rest = {0};
    buf_add_bytes(&rest, place->blocks.kept);
    buf_add_bytes(&rest, place->known_tags);
    buf_add(&rest, kept->ptr + spaces_at, kept->len - spaces_at);
    CHECK(place->blocks.kept.len + place->known_tags.len <= UINT16_MAX);
    place->blocks_bytes = (uint16_t)place->blocks.kept.len;
    place->tags_bytes = (uint16_t)place->known_tags.len;
    place->has_new_lists = false;
    kept->len = lists_at;
    buf_add_bytes(kept, buf_bytes(&rest));
    buf_free(&rest);
    return place_in(kept);
}

static struct id *find_partition(struct id *at, size_t len, unsigned partition)
{
    for (size_t i = 0; i < len; i++) {
        if (id_partition(at[i]) == partition) {
            return &at[i];
        }
    }
    return NULL;
}

/* A channel begins at its own position, else where the cursor has its partition, else now. */
static enum err begin_channel(struct query_context *ctx, struct bytes text, struct bytes position,
                              struct channel_place *out)
{
    *out = (struct channel_place){.known = false};
    if (!id_parse(text, &out->channel) || !id_is_placed(out->channel, ctx->partitions)) {
        return ERR_NOT_FOUND;
    }
    if (position.len > 0) {
        TRY(position_parse(position, ctx->partitions, &out->from));
        return id_partition(out->from) == id_partition(out->channel) ? OK : ERR_INVALID_CURSOR;
    }
    return OK;
}

/* The positions of the cursor, behind the number of the account's log. */
static enum err parse_cursor(struct query_context *ctx, struct bytes rest, struct id *at, size_t *len)
{
    while (rest.ptr != NULL) {
        struct bytes one = bytes_cut(&rest, '.');
        if (*len == ctx->partitions) {
            return ERR_INVALID_CURSOR;
        }
        TRY(position_parse(one, ctx->partitions, &at[(*len)++]));
    }
    return OK;
}

/* A stale replica's log ends too early rather than too late, so nothing is lost. Without any, the time has to do. */
static enum err begin_now(struct query_context *ctx, unsigned partition, struct id *from)
{
    enum { CLOCK_SKEW_MS = 250 };
    struct rows *rows = ctx->rows(ctx, partition);
    if (rows_are_remote(rows) && (ctx->stream->stale & stream_partition_bit(partition)) != 0) {
        if (id_is_none(*from)) {
            *from = position_of_time(ctx->now_ms - CLOCK_SKEW_MS, partition);
        }
        return OK;
    }
    HINT(rows, PROBE_LOG_END, .from = *from);
    return id_is_none(*from) ? message_log_newest(rows, partition, from) : OK;
}

/* Where each partition begins: at the smallest place of its channels. */
static enum err begin_partitions(struct query_context *ctx, struct channel_place *channels, size_t channels_len,
                                 const struct id *given, size_t given_len, struct id *at, size_t *at_len)
{
    for (size_t i = 0; i < channels_len; i++) {
        struct channel_place *channel = &channels[i];
        unsigned partition = id_partition(channel->channel);
        const struct id *resumed = find_partition((struct id *)given, given_len, partition);
        if (resumed != NULL) {
            channel->from = *resumed;
        }
        TRY(begin_now(ctx, partition, &channel->from));
        struct id *found = find_partition(at, *at_len, partition);
        if (found == NULL) {
            at[(*at_len)++] = channel->from;
        } else if (memcmp(channel->from.b, found->b, sizeof found->b) < 0) {
            *found = channel->from;
        }
    }
    return OK;
}

static void keep_place(struct buf *out, const struct place *place)
{
    buf_add(out, place, sizeof *place);
    buf_add(out, place->at, place->partitions_len * sizeof *place->at);
    buf_add(out, place->channels, place->channels_len * sizeof *place->channels);
    buf_add_bytes(out, place->scopes.channels);
}

/* Begins the account's part: `text` is that of the cursor, or empty. Without a number for the activities, they begin at
 * the millisecond of the event. */
static enum err begin_account(struct query_context *ctx, struct bytes text, struct place *place,
                              struct activity_reader *reader, bool *out_gap)
{
    struct rows *rows = ctx->rows(ctx, id_partition(ctx->caller.account));
    enum activity_start start = ACTIVITY_FROM_NOW;
    if (text.len == 0) {
        TRY(events_newest(rows, ctx->caller.account, &place->events));
    } else {
        TRY(cursor_parse(bytes_cut(&text, '-'), &place->events));
        uint64_t millisecond = place->events >> EVENT_CURSOR_SHIFT << EVENT_CURSOR_SHIFT;
        reader->lanes.list[0].cursor = millisecond - (millisecond > 0);
        start = text.ptr == NULL ? ACTIVITY_FROM_TIME : ACTIVITY_FROM_CURSOR;
        TRY(text.ptr == NULL ? OK : activity_lanes_decode(text, &reader->lanes));
    }
    struct activity_lanes given = reader->lanes;
    TRY(activity_stream_begin(ctx, start, reader, out_gap));
    *out_gap = *out_gap && place->scopes.reads_chats;
    place->activities = *out_gap ? given : reader->lanes; /* it moves with the event that tells of the gap */
    place->unlisted = reader->unlisted;
    return OK;
}

/* Channels outside the key's scopes stay silent. If all are outside, the request is a mistake. */
static enum err apply_scopes(struct query_context *ctx, struct place *place)
{
    bool has_any = place->channels_len == 0;
    for (size_t i = 0; i < place->channels_len; i++) {
        struct channel_place *channel = &place->channels[i];
        channel->is_in_scope =
            place->scopes.reads_chats && stream_scopes_cover(place->scopes.channels, channel->channel);
        has_any = has_any || channel->is_in_scope;
    }
    return has_any ? OK
                   : reply_limit(ctx->stream->first_reply, ctx->arena, ERR_FORBIDDEN,
                                 "The API key lacks a scope: following a channel needs channels:read, or "
                                 "channels:read:ID with its id");
}

static enum err begin(struct query_context *ctx, const struct live_in *in, struct activity_reader *reader,
                      bool *out_gap, struct buf *out)
{
    struct bytes cursor = in->cursor, rest = in->channels, channel, position;
    struct channel_place *channels = arena_alloc(ctx->arena, LIMIT_LIVE_CHANNELS * sizeof *channels);
    struct id *given = arena_alloc(ctx->arena, 2 * ctx->partitions * sizeof *given), *at = given + ctx->partitions;
    struct place place = {.said_ms = ctx->now_ms, .unchecked = UINT64_MAX, .at = at, .channels = channels};
    bool is_position = cursor.len == POSITION_CHARS && position_parse(cursor, ctx->partitions, given) == OK &&
                       cursor.ptr[0] > '9'; /* of a message list: the account's events begin now */
    struct bytes events = is_position ? BYTES_NONE : bytes_cut(&cursor, '.');
    size_t given_len = 0, at_len = 0, channels_len = 0;
    TRY(stream_scopes_load(ctx, &place.scopes));
    TRY(begin_account(ctx, events, &place, reader, out_gap));
    TRY(in->cursor.len > 0 ? parse_cursor(ctx, cursor, given, &given_len) : OK);
    while (next_channel(&rest, &channel, &position)) {
        if (channels_len == LIMIT_LIVE_CHANNELS) {
            return reply_limit(ctx->stream->first_reply, ctx->arena, ERR_LIMIT_REACHED,
                               "A stream can follow at most %d channels", LIMIT_LIVE_CHANNELS);
        }
        TRY(begin_channel(ctx, channel, position, &channels[channels_len++]));
    }
    TRY(begin_partitions(ctx, channels, channels_len, given, given_len, at, &at_len));
    if (is_position && find_partition(at, at_len, id_partition(given[0])) == NULL) {
        return reply_limit(ctx->stream->first_reply, ctx->arena, ERR_INVALID_CURSOR,
                           "This is the position of a message list: follow its channel with events?channels=ID");
    }
    place.wants_levels = in->notifications;
    place.rereads = in->rereads;
    place.partitions_len = (uint32_t)at_len;
    place.channels_len = (uint32_t)channels_len;
    TRY(apply_scopes(ctx, &place));
    keep_place(out, &place);
    buf_add_bytes(out, buf_bytes(&reader->spaces));
    return OK;
}

/* ---- events ---- */

/* One more event, with the cursor of now. */
static size_t begin_event(struct query_context *ctx, struct place *place, const char *type, struct buf *out)
{
    struct buf cursor = {0};
    buf_add_u64(&cursor, place->events);
    if (place->has_activities) {
        buf_add_char(&cursor, '-');
        activity_lanes_encode(&place->activities, &cursor);
    }
    for (size_t i = 0; i < place->partitions_len; i++) {
        buf_add_char(&cursor, '.');
        position_add(&cursor, place->at[i]);
    }
    size_t event = event_list_begin(out, type, buf_bytes(&cursor));
    buf_free(&cursor);
    place->said_ms = ctx->now_ms;
    return event;
}

/* `resumed` is the new position in a partition whose log no longer had the old one, or NULL. The lists of its channels
 * still have the missed messages, so the event names their range. `keeps_messages`: no other message is missed. */
static void add_gap(struct query_context *ctx, struct place *place, const struct id *resumed, bool keeps_messages,
                    struct buf *out)
{
    size_t event = begin_event(ctx, place, "stream.gap", out);
    buf_add_lit(out, "{\"reason\":\"retention\"");
    if (keeps_messages) {
        buf_add_lit(out, ",\"messages_kept\":true");
    }
    if (resumed != NULL) {
        json_out_open(out, "channels", '[');
        for (const struct channel_place *one = place->channels; one < place->channels + place->channels_len; one++) {
            if (one->is_in_scope && id_partition(one->channel) == id_partition(*resumed)) {
                json_out_open(out, NULL, '{');
                json_out_id(out, "id", one->channel);
                json_out_id(out, "after", one->from);
                json_out_id(out, "until", *resumed);
                buf_add_char(out, '}');
            }
        }
        buf_add_char(out, ']');
    }
    buf_add_char(out, '}');
    event_list_end(out, event);
}

/* Copies an event, with the stream's whole cursor in place of its own. */
static void copy_event(struct query_context *ctx, struct place *place, const struct listed_event *event,
                       struct buf *out)
{
    char type[64];
    CHECK(event->type.len < sizeof type);
    memcpy(type, event->type.ptr, event->type.len);
    type[event->type.len] = 0;
    size_t at = begin_event(ctx, place, type, out);
    buf_add_bytes(out, event->data);
    event_list_end(out, at);
}

static enum err copy_own(struct query_context *ctx, struct place *place, struct bytes events, struct buf *out)
{
    struct listed_event event;
    while (event_list_next(&events, &event)) {
        TRY(cursor_parse(event.cursor, &place->events));
        if (bytes_is(event.type, "stream.gap")) {
            add_gap(ctx, place, NULL, true, out); /* the account's log has no messages */
        } else if (stream_scopes_allow_event(&place->scopes, event.type)) {
            copy_event(ctx, place, &event, out);
        }
    }
    return OK;
}

static enum err copy_activities(struct query_context *ctx, struct place *place, struct bytes events, struct buf *out)
{
    struct listed_event event;
    while (event_list_next(&events, &event)) {
        TRY(activity_lanes_decode(event.cursor, &place->activities));
        copy_event(ctx, place, &event, out);
    }
    return OK;
}

/* The account's own events, which know nothing of channels. */
static enum err add_own(struct query_context *ctx, struct place *place, size_t room, struct buf *out)
{
    struct buf own = {0};
    uint64_t behind = place->events;
    struct rows *rows = ctx->rows(ctx, id_partition(ctx->caller.account));
    if (behind > 0) { /* else the stream may be opening, and has yet to fetch where the log ends */
        HINT(rows, PROBE_EVENTS, .account = ctx->caller.account, .number = (int64_t)behind, .limit = (int64_t)room);
    }
    enum err err = events_write(rows, ctx->caller.account, &behind, room, &own);
    err = err == OK ? copy_own(ctx, place, buf_bytes(&own), out) : err;
    ctx->stream->more = ctx->stream->more || own.len >= room; /* `out` may have got less */
    place->events = behind;
    buf_free(&own);
    return err;
}

/* Call it before an event gets its cursor. */
static enum err note_activities(struct query_context *ctx, struct place *place)
{
    struct activity_head head;
    if (!place->has_activities) {
        TRY(activity_head_load(ctx->rows(ctx, id_partition(ctx->caller.account)), &head));
        place->has_activities = head.newest > 0;
    }
    return OK;
}

static void note_fetched(struct place *place, struct id change)
{
    if (id_less(place->fetched, change)) {
        place->fetched = change;
    }
}

/* The account's chat events. The place may move in memory. */
static enum err add_activities(struct query_context *ctx, size_t room, struct buf *out)
{
    struct buf *kept = ctx->stream->place, events = {0};
    struct place *place = place_in(kept);
    struct activity_reader reader = {
        .lanes = place->activities, .unlisted = place->unlisted, .channels = place->scopes.channels};
    reader.wants_levels = place->wants_levels;
    size_t spaces_at = (size_t)(place->known_tags.ptr - kept->ptr) + place->known_tags.len;
    buf_add(&reader.spaces, kept->ptr + spaces_at, kept->len - spaces_at);
    enum err err = out->len < room ? activity_stream_write(ctx, &reader, room - out->len, &events) : OK;
    err = err == OK ? copy_activities(ctx, place, buf_bytes(&events), out) : err;
    place->activities = reader.lanes;
    place->unlisted = reader.unlisted;
    place->is_settled = reader.is_settled && reader.lanes.last == 0;
    note_fetched(place, ctx->stream->shown_change);
    if (ctx->stream->first_reply == NULL && (reader.spaces_changed || !place->watches_spaces)) {
        activity_stream_watch(ctx, &reader);
        place->watches_spaces = true;
    }
    kept->len = spaces_at;
    buf_add_bytes(kept, buf_bytes(&reader.spaces));
    buf_free(&reader.spaces);
    buf_free(&events);
    return err;
}

/* ---- rights ---- */

/* With remote rows the memo gets the number from rows that all listeners share, not from one listener's permissions. */
static enum err tell_rights_number(struct query_context *ctx, struct rows *rows, struct id channel, struct bytes key,
                                   struct bytes *out)
{
    uint64_t number;
    TRY(channel_rights_number(rows, channel, &number));
    memo_add(ctx->stream->memo, key, bytes_of(&number, sizeof number));
    CHECK(memo_find(ctx->stream->memo, key, out));
    return OK;
}

/* A join does not raise the space's number, so a refusal holds only while the members are as many, too. */
static enum err note_denial(struct rows *rows, struct channel_place *channel)
{
    enum err err = rows_are_remote(rows)
                       ? channel_rights_and_members(rows, channel->channel, &channel->rights_rose, &channel->members)
                       : ERR_NOT_FOUND;
    if (err != OK) {
        channel->members = 0;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static bool is_still_denied(const struct channel_place *channel, const struct fed_message *fed)
{
    return channel->was_denied && channel->members > 0 && channel->members == fed->members &&
           channel->rights_rose == fed->rights_number;
}

/* What the caller may do in the channel, in this snapshot. It is looked up anew when the space's number has risen; the
 * first one who looks in a snapshot tells the others which number it is. */
static enum err find_rights(struct query_context *ctx, struct rows *rows, struct channel_place *channel)
{
    struct id_pair key = id_pair((struct id){{'r'}}, channel->channel);
    struct channel_access access;
    struct bytes rose;
    bool told = memo_find(ctx->stream->memo, id_pair_bytes(&key), &rose);
    if (!told && rows_are_remote(rows)) {
        enum err err = tell_rights_number(ctx, rows, channel->channel, id_pair_bytes(&key), &rose);
        told = err == OK;
        if (!told && channel->known) { /* the number was missed, or the channel is gone */
            channel->rights = 0;
            channel->rights_rose = UINT64_MAX;
            return err == ERR_NOT_FOUND ? OK : err;
        }
    }
    if (told && channel->known && memcmp(rose.ptr, &channel->rights_rose, sizeof channel->rights_rose) == 0) {
        return OK;
    }
    enum err err = channel_access(rows, channel->channel, &ctx->caller, &access);
    channel->known = err == OK;
    channel->was_denied = err == ERR_NOT_FOUND;
    channel->rights = err == OK && !access.is_withheld ? access.rights : 0;
    if (err == OK) {
        channel->rights_rose = access.rights_rose;
        channel->from_ms = access.from_ms;
    }
    if (err == OK && !told) {
        memo_add(ctx->stream->memo, id_pair_bytes(&key), bytes_of(&access.rights_rose, sizeof access.rights_rose));
    }
    return channel->was_denied ? note_denial(rows, channel) : err;
}

/* ---- a message as everybody sees it who has the same rights ---- */

static const char created[] = "message.created", changed[] = "message.changed", deleted[] = "message.deleted";

static void add_deleted(const struct news *news, struct buf *out)
{
    char id[ID_TEXT_BYTES], channel[ID_TEXT_BYTES];
    id_format(news->message, id);
    id_format(news->channel, channel);
    buf_add_lit(out, "{\"id\":\"");
    buf_add(out, id, sizeof id);
    buf_add_lit(out, "\",\"channel\":\"");
    buf_add(out, channel, sizeof channel);
    buf_add_lit(out, "\"}");
}

/* What stands before the text of an event. */
struct event_head {
    char type; /* 'c'reated, c'h'anged, 'd'eleted; 0: nothing is to be told */
    bool only_author;
    bool hidden; /* from all but moderators and its author */
    struct id author;
    struct id change; /* the message's last one */
    bool has_reactions, has_tags, is_dropped_for_some;
};

/* `fed` may be NULL. */
static enum err find_message(struct rows *rows, const struct news *news, const struct fed_message *fed,
                             struct message *out, struct bytes *out_packed)
{
    if (fed == NULL) {
        return message_find(rows, news->channel, news->message, out, out_packed);
    }
    *out = (struct message){0};
    *out_packed = fed->row;
    return field_unpack(message_fields, fed->row, out);
}

/* Without a head there is nothing to tell. What is hidden is deleted for all but moderators and its author. */
static enum err write_text(struct rows *rows, const struct news *news, const struct fed_message *fed, bool moderates,
                           struct buf *out)
{
    bool is_new = id_eq(news->change, news->message);
    struct message message;
    struct bytes packed, row;
    enum err logged = fed != NULL ? OK : rows_get(rows, TABLE_MESSAGE_LOG, id_bytes(&news->change), &row);
    enum err err = find_message(rows, news, fed, &message, &packed);
    if (logged != OK) { /* a later change has replaced it, or the message was erased */
        return logged == ERR_NOT_FOUND ? OK : logged;
    }
    bool hidden = err == OK && !message.deleted && message.hidden && !moderates;
    bool gone = err == ERR_NOT_FOUND || (err == OK && message.deleted) || hidden;
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (gone) {
        struct event_head head = {.type = is_new ? 0 : 'd', .only_author = err == OK && message.only_author};
        head.change = err == OK ? message.change : head.change;
        head.hidden = hidden;
        head.is_dropped_for_some = err == OK && message.dropped_for.len > 0;
        head.author = hidden ? message.author_id : head.author;
        buf_add(out, &head, sizeof head);
        add_deleted(news, out);
        return OK;
    }
    const struct event_head head = {.type = is_new ? 'c' : 'h',
                                    .only_author = message.only_author,
                                    .author = message.author_id,
                                    .change = message.change,
                                    .has_reactions = message.reactions.len > 0,
                                    .has_tags = channel_tags_possible(message.text),
                                    .is_dropped_for_some = message.dropped_for.len > 0};
    buf_add(out, &head, sizeof head);
    return field_json_from_pack(out, message_fields, packed);
}

static enum err find_text(struct query_context *ctx, struct rows *rows, const struct news *news,
                          const struct fed_message *fed, bool moderates, struct bytes *out)
{
    struct id_pair key = id_pair((struct id){{'t', moderates, fed != NULL}}, news->change);
    struct buf text = {0};
    if (memo_find(ctx->stream->memo, id_pair_bytes(&key), out)) {
        return OK;
    }
    enum err err = write_text(rows, news, fed, moderates, &text);
    if (err == OK) {
        memo_add(ctx->stream->memo, id_pair_bytes(&key), buf_bytes(&text));
        CHECK(memo_find(ctx->stream->memo, id_pair_bytes(&key), out));
    }
    buf_free(&text);
    return err;
}

/* The shared text has no names of tagged channels, and a reader who blocks somebody counts other reactions. `details`
 * is used only with `fed`. */
static enum err view_text(struct query_context *ctx, struct rows *rows, const struct place *place,
                          const struct news *news, const struct fed_message *fed, const struct message_details *details,
                          struct buf *out)
{
    struct arena arena = {0};
    struct message_viewer viewer = {.ctx = ctx, .blocks = place->blocks, .details = details};
    struct message message;
    struct bytes packed;
    TRY(find_message(rows, news, fed, &message, &packed));
    TRY(fed == NULL ? message_viewer_open(ctx, &viewer) : OK);
    viewer.arena = &arena;
    enum err err = message_view(&viewer, &message, &packed);
    err = err == OK ? field_json_from_pack(out, message_fields, packed) : err;
    arena_close(&arena);
    return err;
}

static bool blocks_somebody(const struct place *place)
{
    return place->blocks.rows != NULL || place->blocks.kept.len > 0;
}

static bool needs_view(const struct place *place, const struct event_head *head)
{
    return head->has_tags || (head->has_reactions && blocks_somebody(place));
}

/* Finds the head and the text for this reader, if they may see the change. Else the head is all zero. */
static enum err find_own_text(struct query_context *ctx, struct rows *rows, struct channel_place *channel,
                              const struct news *news, const struct fed_message *fed, struct event_head *head,
                              struct bytes *text)
{
    *head = (struct event_head){0};
    TRY(fed == NULL ? find_rights(ctx, rows, channel) : OK);
    if ((channel->rights & RIGHT_VIEW) == 0 || id_ms(news->message) < channel->from_ms) {
        return OK;
    }
    TRY(find_text(ctx, rows, news, fed, (channel->rights & (RIGHT_MANAGE_MESSAGES | RIGHT_ADMINISTRATOR)) != 0, text));
    if (text->len > 0) {
        memcpy(head, text->ptr, sizeof *head);
    }
    if (head->hidden && id_eq(head->author, ctx->caller.account)) {
        TRY(find_text(ctx, rows, news, fed, true, text));
        memcpy(head, text->ptr, sizeof *head);
    }
    return OK;
}

/* `fed` is what a feed has brought with the change, or NULL. The remote rows may be newer than that, with two effects.
 * A text and the permissions come both from them, or neither: an edit may follow a loss of access, or precede a gain.
 * And once they have shown the stream a later change, it uses no older message from a feed: it would go back in time.
 */
static enum err add_news(struct query_context *ctx, struct rows *rows, struct place *place,
                         struct channel_place *channel, const struct news *news, const struct fed_message *fed,
                         struct buf *out)
{
    struct event_head head;
    struct message_details details;
    struct bytes text = BYTES_NONE;
    bool blocked;
    if (!channel->is_in_scope || memcmp(news->change.b, channel->from.b, sizeof channel->from.b) <= 0 ||
        (fed != NULL && is_still_denied(channel, fed))) {
        return OK;
    }
    bool uses_feed = fed != NULL && !place->rereads && !id_less(fed->as_of, place->fetched) && channel->known &&
                     channel->rights_rose == fed->rights_number;
    if (uses_feed) {
        TRY(find_own_text(ctx, rows, channel, news, fed, &head, &text));
        uses_feed = !needs_view(place, &head) || message_details_select(ctx, fed, place->known_tags, &details);
    }
    if (!uses_feed) {
        if (fed != NULL && !channel->was_denied) {
            HINT(rows, PROBE_CHANGE, .id = news->change);
        }
        TRY(find_own_text(ctx, rows, channel, news, NULL, &head, &text));
        if (fed != NULL && head.has_tags && !place->rereads) {
            TRY(known_tags_learn(ctx, rows, fed, channel->rights_rose, &place->known_tags));
            place->has_new_lists = true;
        }
        fed = NULL;
    }
    if (fed == NULL && rows_are_remote(rows)) {
        note_fetched(place, head.change);
    }
    if (head.type == 0) {
        return OK;
    }
    bool own = id_eq(head.author, ctx->caller.account);
    TRY(blocks_has_kept(ctx, &place->blocks, head.author, &blocked));
    if (head.is_dropped_for_some) {
        struct message message;
        struct bytes packed;
        TRY(find_message(rows, news, fed, &message, &packed));
        blocked = blocked || message_is_dropped_for(&message, ctx->caller.account);
    }
    if (!blocked && (!head.only_author || own)) {
        const char *type = head.type == 'c' ? created : head.type == 'h' ? changed : deleted;
        size_t event = begin_event(ctx, place, type, out);
        if (needs_view(place, &head)) {
            TRY(view_text(ctx, rows, place, news, fed, &details, out));
        } else {
            buf_add(out, text.ptr + sizeof head, text.len - sizeof head);
        }
        event_list_end(out, event);
    }
    return OK;
}

/* ---- a partition ---- */

static struct channel_place *find_channel(struct place *place, struct id channel)
{
    for (size_t i = 0; i < place->channels_len; i++) {
        if (id_eq(place->channels[i].channel, channel)) {
            return &place->channels[i];
        }
    }
    return NULL;
}

/* Nothing of the log is newer than that. A client that was further heard what is gone: a backup was restored. */
static bool set_back(struct rows *rows, struct place *place, struct id newest)
{
    bool any = false;
    for (size_t i = 0; i < place->channels_len; i++) {
        struct id *from = &place->channels[i].from;
        if (id_partition(*from) == id_partition(newest) && !position_is_time(*from) &&
            (memcmp(from->b, newest.b, POSITION_BYTES) > 0 || position_is_lost(rows, *from))) {
            *from = newest;
            any = true;
        }
    }
    return any;
}

/* Some of what the client has not heard is gone, or some of what it has heard: it loads anew. */
static enum err check_gap(struct query_context *ctx, struct rows *rows, struct place *place, struct id *at,
                          bool has_lost_activities, struct buf *out)
{
    struct id dropped, newest;
    TRY(message_log_dropped(rows, &dropped));
    TRY(message_log_newest(rows, id_partition(*at), &newest));
    bool is_restored = set_back(rows, place, newest);
    if (!is_restored && memcmp(at->b, dropped.b, sizeof dropped.b) >= 0) {
        return OK;
    }
    *at = newest;
    add_gap(ctx, place, is_restored ? NULL : at, !is_restored && !has_lost_activities, out);
    return OK;
}

/* Checks each partition once, as soon as it is current. A client may come from a node that was ahead of this one, and
 * against a stale replica that would look like a gap. */
static enum err check_gaps(struct query_context *ctx, struct place *place, bool has_lost_activities, struct buf *out)
{
    uint64_t unchecked = 0;
    for (size_t i = 0; place->unchecked != 0 && i < place->partitions_len; i++) {
        unsigned partition = id_partition(place->at[i]);
        uint64_t bit = place->unchecked & stream_partition_bit(partition);
        unchecked |= bit & ctx->stream->stale;
        if ((bit & ~ctx->stream->stale) != 0) {
            TRY(check_gap(ctx, ctx->rows(ctx, partition), place, &place->at[i], has_lost_activities, out));
        }
    }
    place->unchecked = unchecked;
    return OK;
}

/* A client that reads more slowly than its channels are written falls behind, until the log no longer has its position.
 */
static enum err check_lag(struct query_context *ctx, struct rows *rows, struct place *place, struct id *at,
                          struct buf *out)
{
    struct id dropped;
    if (!place->is_behind || id_ms(*at) > ctx->now_ms - LIMIT_MESSAGE_LOG_MS / 2) {
        return OK;
    }
    TRY(message_log_dropped(rows, &dropped));
    if (!id_less(*at, dropped)) {
        return OK;
    }
    for (struct channel_place *one = place->channels; one < place->channels + place->channels_len; one++) {
        if (id_partition(one->channel) == id_partition(*at) && id_less(one->from, *at)) {
            one->from = *at;
        }
    }
    TRY(message_log_newest(rows, id_partition(*at), at));
    add_gap(ctx, place, at, true, out);
    return OK;
}

static enum err find_news(struct query_context *ctx, const struct place *place, struct rows *rows, struct id at,
                          struct change_batch *out)
{
    struct log_request request;
    request.after = at;
    request.len = 0;
    for (size_t i = 0; i < place->channels_len; i++) {
        if (id_partition(place->channels[i].channel) == id_partition(at)) {
            request.is_woken[request.len] = (ctx->stream->woken >> (i + 1) % 64 & 1) != 0;
            request.channels[request.len++] = place->channels[i].channel;
        }
    }
    const struct feed_reader *feeds = ctx->stream->feeds;
    if (feeds != NULL && blocks_somebody(place) && !place->rereads && rows_are_remote(rows)) {
        for (size_t i = 0; i < request.len; i++) { /* asking makes the node follow the id */
            (void)feeds->subscribed_since(feeds->data, feed_reactions_id(request.channels[i]));
        }
    }
    return message_log_read(ctx, rows, &request, out);
}

/* A remote message that is not fetched yet looks deleted, and takes no room. Without a bound, a stream that is far
 * behind would ask for its whole backlog in each round trip. */
enum { REMOTE_SILENT_NEWS = 32 };

static enum err read_partition(struct query_context *ctx, struct place *place, struct id *at, size_t room,
                               struct buf *out)
{
    struct rows *rows = ctx->rows(ctx, id_partition(*at));
    uint64_t bit = stream_partition_bit(id_partition(*at));
    if ((place->unchecked & bit) != 0 || ((ctx->stream->leaderless & bit) != 0 && rows_are_remote(rows))) {
        ctx->stream->deferred |= bit;
        return OK;
    }
    unsigned silent = 0;
    struct change_batch batch;
    TRY(check_lag(ctx, rows, place, at, out));
    TRY(find_news(ctx, place, rows, *at, &batch));
    for (const struct news *news = batch.changes; news < batch.changes + batch.len; news++) {
        if (out->len >= room) {
            return OK;
        }
        struct channel_place *channel = find_channel(place, news->channel);
        size_t before = out->len;
        *at = news->change;
        const struct fed_message *fed = batch.is_fed ? batch.messages[news - batch.changes] : NULL;
        TRY(channel != NULL ? add_news(ctx, rows, place, channel, news, fed, out) : OK);
        if (channel != NULL && out->len == before && rows_are_remote(rows) && ++silent == REMOTE_SILENT_NEWS) {
            ctx->stream->more = true;
            return OK;
        }
    }
    *at = batch.reached;
    ctx->stream->more |= batch.has_more;
    return OK;
}

/* A client that heard nothing for long must not resume from a place that is forgotten by then. That also holds for its
 * place in the activities, which other accounts' activities age, but those are kept for a week. */
static void say_place(struct query_context *ctx, struct place *place, struct buf *out)
{
    enum { ACTIVITIES_SILENT_MS = 24 * 3600 * 1000 };
    int64_t silent_ms = ctx->now_ms - place->said_ms;
    bool is_due = place->channels_len > 0 ? silent_ms >= LIMIT_LIVE_SILENT_MS
                                          : place->has_activities && silent_ms >= ACTIVITIES_SILENT_MS;
    if (out->len == 0 && is_due) {
        size_t event = begin_event(ctx, place, "stream.position", out);
        buf_add_lit(out, "{}");
        event_list_end(out, event);
    }
}

/* Bit n % 64: in partition n may be news of the client's channels. So a client of many channels does not look into all
 * partitions whenever one of them has a message. */
static uint64_t woken_partitions(const struct query_context *ctx, const struct place *place)
{
    uint64_t partitions = 0;
    for (size_t i = 0; i < place->channels_len; i++) { /* the watched id before them is the account */
        uint64_t woken = ctx->stream->woken >> (i + 1) % 64 & 1;
        partitions |= woken << id_partition(place->channels[i].channel) % 64;
    }
    return partitions;
}

/* Most clients block nobody, and need not look again before their account is touched. */
static enum err renew_blocks(struct query_context *ctx, struct place *place)
{
    bool looks = ((ctx->stream->woken & 1) != 0 && !ctx->stream->is_woken_by_others) || place->blocks.rows != NULL;
    if (!looks) {
        return OK;
    }
    TRY(blocks_renew(ctx, &place->blocks));
    place->has_new_lists = place->blocks.kept.len > 0 || place->blocks_bytes > 0;
    return OK;
}

static enum err read_on(struct query_context *ctx, size_t room, struct buf *out)
{
    struct place *place = place_in(ctx->stream->place);
    uint64_t partitions = woken_partitions(ctx, place);
    bool for_account = (ctx->stream->woken & 1) != 0;
    TRY(renew_blocks(ctx, place));
    TRY(for_account ? note_activities(ctx, place) : OK);
    TRY(check_gaps(ctx, place, false, out));
    TRY(for_account && place->scopes.reads_reminders ? add_own(ctx, place, room, out) : OK);
    for (size_t i = 0; i < place->partitions_len && out->len < room; i++) {
        bool woken = (partitions >> id_partition(place->at[i]) % 64 & 1) != 0;
        TRY(woken ? read_partition(ctx, place, &place->at[i], room, out) : OK);
    }
    place = keep_lists(ctx->stream->place, place);
    TRY(for_account && place->scopes.reads_chats ? add_activities(ctx, room, out) : OK);
    place = place_in(ctx->stream->place);
    say_place(ctx, place, out);
    place->is_behind = out->len >= room || ctx->stream->more;
    ctx->stream->ignores_other_partitions = place->is_settled;
    return OK;
}

/* Moves past a gap with which the account's event log would begin: one is enough. */
static void skip_own_gap(struct query_context *ctx, struct place *place)
{
    uint64_t cursor = place->events;
    struct buf own = {0};
    struct listed_event first;
    enum err err =
        events_write(ctx->rows(ctx, id_partition(ctx->caller.account)), ctx->caller.account, &cursor, 1, &own);
    struct bytes events = buf_bytes(&own);
    if (err == OK && event_list_next(&events, &first) && bytes_is(first.type, "stream.gap")) {
        place->events = cursor;
    }
    buf_free(&own);
}

static void add_start(struct query_context *ctx, struct buf *out)
{
    event_list_end(out, begin_event(ctx, place_in(ctx->stream->place), EVENT_LIST_START, out));
}

/* The client has a cursor before the first event. If there is no event yet, it is that of now, so that a client which
 * only ever reconnects keeps a fresh one. */
static enum err read_first(struct query_context *ctx, const struct live_in *in, size_t room, struct buf *out)
{
    struct activity_reader reader = {0};
    bool gap = false;
    enum err err = begin(ctx, in, &reader, &gap, ctx->stream->place);
    buf_free(&reader.spaces);
    TRY(err);
    struct place *place = place_in(ctx->stream->place);
    TRY(note_activities(ctx, place));
    add_start(ctx, out);
    size_t start_len = out->len;
    place->activities = reader.lanes;
    TRY(check_gaps(ctx, place, gap, out));
    if (gap && out->len == start_len) {
        skip_own_gap(ctx, place);
        add_gap(ctx, place, NULL, false, out);
    }
    TRY(read_on(ctx, room, out));
    if (out->len == start_len) {
        out->len = 0;
        add_start(ctx, out);
    }
    return OK;
}

enum err message_live_stream(struct query_context *ctx, const void *raw, uint64_t *cursor, size_t room, struct buf *out)
{
    (void)cursor;
    return ctx->stream->place->len == 0 ? read_first(ctx, raw, room, out) : read_on(ctx, room, out);
}
