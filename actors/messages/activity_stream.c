/* Merges the activities of an account and of its communities into events. */
#include "actors/messages/activity_stream.h"

#include "actors/events/events.h"
#include "actors/hint.h"
#include "actors/messages/stream_scopes.h"
#include "actors/spaces/spaces.h"
#include "node/base/event_list.h"
#include "node/base/walk.h"

enum {
    TURN_ACTIVITIES = 32,  /* read in one turn */
    JOINS_MS = 10 * 1000,  /* see add_recent_joins */
    JOINS_ROWS = 100,      /* the same */
    SOURCE_MS = 60 * 1000, /* see add_event */
};

static struct rows *own_rows(struct query_context *ctx)
{
    return ctx->rows(ctx, id_partition(ctx->caller.account));
}

/* ---- the account's communities ---- */

static size_t count_spaces(const struct activity_reader *reader)
{
    return reader->spaces.len / sizeof(struct id);
}

static struct id space_at(const struct activity_reader *reader, size_t i)
{
    struct id space;
    memcpy(space.b, reader->spaces.ptr + i * sizeof space, sizeof space.b);
    return space;
}

static size_t find_space(const struct activity_reader *reader, struct id space)
{
    size_t i = 0;
    while (i < count_spaces(reader) && !id_eq(space_at(reader, i), space)) {
        i++;
    }
    return i;
}

/* Returns whether the activity adds a community. */
static bool follow_join(struct activity_reader *reader, const struct activity *activity)
{
    bool joins = activity->type == ACTIVITY_JOINED || activity->type == ACTIVITY_IMPORTED;
    if (!joins || find_space(reader, activity->space) < count_spaces(reader)) {
        return false;
    }
    buf_add_bytes(&reader->spaces, id_bytes(&activity->space));
    reader->spaces_changed = true;
    return true;
}

static void follow_leave(struct activity_reader *reader, const struct activity *activity)
{
    bool leaves = activity->type >= ACTIVITY_LEFT && activity->type <= ACTIVITY_SPACE_DELETED;
    size_t i = leaves ? find_space(reader, activity->space) : SIZE_MAX;
    if (i < count_spaces(reader)) {
        reader->spaces.len -= sizeof(struct id);
        memmove(reader->spaces.ptr + i * sizeof(struct id), reader->spaces.ptr + reader->spaces.len, sizeof(struct id));
        reader->spaces_changed = true;
    }
}

static enum err add_memberships(struct query_context *ctx, unsigned partition, struct activity_reader *reader)
{
    struct walk walk = walk_of(ctx->rows(ctx, partition), TABLE_SPACE_BY_MEMBER, id_bytes(&ctx->caller.account));
    struct bytes space, value;
    enum err err;
    while ((err = walk_next(&walk, &space, &value)) == OK) {
        TRY(space.len == sizeof(struct id) ? OK : ERR_CORRUPT);
        struct id id;
        memcpy(id.b, space.ptr, sizeof id.b);
        if (find_space(reader, id) == count_spaces(reader)) {
            buf_add_bytes(&reader->spaces, space);
            reader->spaces_changed = true;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Lists the account's communities in each partition as soon as that is current. */
static enum err list_spaces(struct query_context *ctx, struct activity_reader *reader)
{
    uint64_t current = reader->unlisted & ~ctx->stream->stale;
    for (unsigned partition = 1; current != 0 && partition <= ctx->partitions; partition++) {
        if ((current & stream_partition_bit(partition)) != 0) {
            TRY(add_memberships(ctx, partition, reader));
        }
    }
    reader->unlisted &= ~current;
    ctx->stream->deferred |= reader->unlisted;
    return OK;
}

/* Two partitions are never one snapshot. A join during the stream's start may be before its cursor, and yet be missing
 * in the community's partition. */
static enum err add_recent_joins(struct query_context *ctx, struct activity_reader *reader)
{
    uint64_t cursor = ctx->now_ms > JOINS_MS ? (uint64_t)(ctx->now_ms - JOINS_MS) << EVENT_CURSOR_SHIFT : 0;
    struct activity activity;
    enum err err = OK;
    for (int i = 0; i < JOINS_ROWS && err == OK; i++) {
        err = activity_next(own_rows(ctx), ctx->caller.account, &cursor, &activity);
        if (err == OK && cursor <= reader->lanes.list[0].cursor) {
            (void)follow_join(reader, &activity);
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err activity_stream_begin(struct query_context *ctx, enum activity_start start, struct activity_reader *reader,
                               bool *out_gap)
{
    struct activity_head head;
    TRY(activity_head_load(own_rows(ctx), &head));
    *out_gap = false;
    for (unsigned i = 0; i <= reader->lanes.last && !*out_gap; i++) {
        uint64_t cursor = reader->lanes.list[i].cursor;
        *out_gap = start == ACTIVITY_FROM_CURSOR ? activity_cursor_is_lost(own_rows(ctx), &head, cursor)
                                                 : cursor != 0 && cursor < (uint64_t)head.dropped;
    }
    if (start == ACTIVITY_FROM_NOW) {
        reader->lanes = (struct activity_lanes){.list[0].cursor = (uint64_t)head.newest};
    } else if (start == ACTIVITY_FROM_TIME || *out_gap) { /* a gap skips nothing that is kept */
        for (unsigned i = 0; i <= reader->lanes.last; i++) {
            TRY(activity_cursor_at(own_rows(ctx), &head, &reader->lanes.list[i].cursor));
        }
        activity_lanes_merge(&reader->lanes);
    }
    reader->unlisted = UINT64_MAX;
    TRY(list_spaces(ctx, reader));
    return add_recent_joins(ctx, reader);
}

void activity_stream_watch(struct query_context *ctx, const struct activity_reader *reader)
{
    struct id *ids = arena_alloc(ctx->arena, (count_spaces(reader) + 1) * sizeof *ids);
    for (size_t i = 0; i < count_spaces(reader); i++) {
        ids[i] = activity_watch_id(space_at(reader, i), id_partition(ctx->caller.account));
    }
    ctx->stream->watches_others = true;
    ctx->stream->others = bytes_of(ids, count_spaces(reader) * sizeof *ids);
}

/* ---- merging ---- */

/* An audience, and its next activity. */
struct feed {
    struct id audience;
    uint64_t cursor; /* UINT64_MAX: it has none */
    struct activity activity;
};

/* One lane's pass over the feeds. */
struct merge {
    struct activity_reader *reader;
    unsigned lane;
    bool waits; /* an activity cannot be shown yet, so the lane's cursor stays before it */
    struct rows *rows;
    struct feed *feeds;
    size_t len;
};

static enum err advance(struct rows *rows, struct feed *feed)
{
    enum err err = activity_next(rows, feed->audience, &feed->cursor, &feed->activity);
    if (err == ERR_NOT_FOUND) {
        feed->cursor = UINT64_MAX;
        return OK;
    }
    return err;
}

static enum err add_feed(struct merge *merge, struct id audience, uint64_t cursor)
{
    for (size_t i = 0; i < merge->len; i++) {
        if (id_eq(merge->feeds[i].audience, audience)) {
            return OK; /* the account left it and came back */
        }
    }
    struct feed *feed = &merge->feeds[merge->len];
    *feed = (struct feed){.audience = audience, .cursor = cursor};
    TRY(advance(merge->rows, feed));
    merge->len += feed->cursor != UINT64_MAX;
    return OK;
}

/* NULL: all feeds are at their end. */
static struct feed *oldest_feed(const struct merge *merge)
{
    struct feed *oldest = NULL;
    for (size_t i = 0; i < merge->len; i++) {
        if (merge->feeds[i].cursor < (oldest == NULL ? UINT64_MAX : oldest->cursor)) {
            oldest = &merge->feeds[i];
        }
    }
    return oldest;
}

static void add_listed(const struct merge *merge, const char *name, uint64_t cursor, struct bytes data, struct buf *out)
{
    struct activity_lanes lanes = merge->reader->lanes;
    struct buf text = {0};
    lanes.list[merge->lane].cursor = cursor;
    activity_lanes_merge(&lanes);
    activity_lanes_encode(&lanes, &text);
    size_t event = event_list_begin(out, name, buf_bytes(&text));
    buf_add_bytes(out, data);
    event_list_end(out, event);
    buf_free(&text);
}

static bool has_any(const struct merge *merge, uint64_t partitions)
{
    return (activity_lanes_partitions(&merge->reader->lanes, merge->lane) & partitions) != 0;
}

/* Leaves these partitions behind in a new lane. If that is not possible, the whole lane waits for them. */
static void defer(struct query_context *ctx, struct merge *merge, uint64_t partitions)
{
    ctx->stream->deferred |= partitions;
    merge->waits = merge->waits || !ctx->stream->may_extend_cursor ||
                   !activity_lanes_split(&merge->reader->lanes, merge->lane, partitions);
}

/* Errors: ERR_NOT_FOUND, the caller gets no event. */
static enum err render(struct query_context *ctx, const struct activity_reader *reader, const struct activity *activity,
                       const char **out_name, struct buf *out)
{
    struct id channel = {{0}};
    if (activity->type == ACTIVITY_LEVEL_CHANGED && !reader->wants_levels) {
        return ERR_NOT_FOUND;
    }
    if (reader->channels.len > 0) {
        TRY(activity_subject(ctx, activity, &channel));
    }
    return stream_scopes_cover(reader->channels, channel) ? activity_event(ctx, activity, out_name, out)
                                                          : ERR_NOT_FOUND;
}

/* An event reads a chain of rows in its source partition. */
static void hint_event(struct query_context *ctx, struct rows *rows, const struct activity *activity)
{
    struct buf packed = {0};
    if (rows_are_remote(rows)) {
        field_pack(&packed, activity_fields, activity);
        HINT(rows, PROBE_ACTIVITY, .account = ctx->caller.account, .input = buf_bytes(&packed));
    }
    buf_free(&packed);
}

/* This node may have an activity before it has the command that caused it. Then the lane waits: that command will wake
 * the stream. One that has not come after SOURCE_MS, although its partition has a leader, was lost to corruption or a
 * restore, which is a gap. */
static enum err add_event(struct query_context *ctx, struct merge *merge, const struct feed *feed, struct buf *out)
{
    struct activity_head source = {0};
    struct buf data = {0};
    const char *name = NULL;
    TRY(id_is_placed(feed->activity.at, ctx->partitions) ? OK : ERR_CORRUPT);
    unsigned partition = id_partition(feed->activity.at);
    struct rows *rows = ctx->rows(ctx, partition);
    bool has_leader = (ctx->stream->leaderless & stream_partition_bit(partition)) == 0;
    if (has_leader || !rows_are_remote(rows)) {
        hint_event(ctx, rows, &feed->activity);
        TRY(activity_head_load(rows, &source));
    }
    bool is_applied = !id_less(source.sent, feed->activity.at);
    if (!is_applied && !has_leader) {
        defer(ctx, merge, ctx->stream->leaderless);
        return OK;
    }
    enum err err = render(ctx, merge->reader, &feed->activity, &name, &data);
    merge->waits = merge->waits || (!is_applied && events_cursor_ms(feed->cursor) > ctx->now_ms - SOURCE_MS);
    if (!merge->waits && !is_applied) {
        add_listed(merge, "stream.gap", feed->cursor, BYTES_LIT("{\"reason\":\"retention\"}"), out);
    } else if (!merge->waits && err == OK) {
        add_listed(merge, name, feed->cursor, buf_bytes(&data), out);
    }
    buf_free(&data);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Handles the feed's activity, unless it belongs to another lane. */
static enum err take_activity(struct query_context *ctx, struct merge *merge, const struct feed *feed, struct buf *out)
{
    uint64_t source = stream_partition_bit(id_partition(feed->activity.at));
    if (has_any(merge, source)) {
        TRY(add_event(ctx, merge, feed, out));
    }
    if (merge->waits) {
        return OK;
    }
    merge->reader->lanes.list[merge->lane].cursor = feed->cursor;
    if (!has_any(merge, source)) {
        return OK;
    }
    follow_leave(merge->reader, &feed->activity);
    return follow_join(merge->reader, &feed->activity) ? add_feed(merge, feed->activity.space, feed->cursor) : OK;
}

static enum err write_lane(struct query_context *ctx, struct merge *merge, uint64_t newest, size_t room,
                           struct buf *out)
{
    struct activity_reader *reader = merge->reader;
    uint64_t *cursor = &reader->lanes.list[merge->lane].cursor;
    struct feed *feed;
    merge->feeds = arena_alloc(ctx->arena, (1 + count_spaces(reader) + TURN_ACTIVITIES) * sizeof *merge->feeds);
    TRY(add_feed(merge, ctx->caller.account, *cursor));
    for (size_t i = 0; i < count_spaces(reader); i++) {
        TRY(add_feed(merge, space_at(reader, i), *cursor));
    }
    /* The loop goes on after an activity that waits, so that the misses of remote rows share a round trip. */
    for (int i = 0; (feed = oldest_feed(merge)) != NULL && i < TURN_ACTIVITIES && out->len < room; i++) {
        TRY(take_activity(ctx, merge, feed, out));
        TRY(advance(merge->rows, feed));
    }
    if (!merge->waits && feed == NULL) {
        *cursor = newest;
    }
    ctx->stream->more = ctx->stream->more || (!merge->waits && feed != NULL);
    return OK;
}

/* A touch of the account probably means an activity, so the next ones come in the round trip that fetches the head. */
static void prefetch_next(struct query_context *ctx, const struct activity_reader *reader)
{
    for (size_t i = 0; i <= count_spaces(reader); i++) {
        struct feed feed = {.audience = i == 0 ? ctx->caller.account : space_at(reader, i - 1),
                            .cursor = reader->lanes.list[0].cursor};
        (void)advance(own_rows(ctx), &feed);
    }
}

enum err activity_stream_write(struct query_context *ctx, struct activity_reader *reader, size_t room, struct buf *out)
{
    struct activity_head head;
    TRY(list_spaces(ctx, reader));
    TRY(activity_head_load(own_rows(ctx), &head));
    const bool has_missed = rows_are_remote(own_rows(ctx)) && head.newest == 0 && reader->lanes.list[0].cursor > 0;
    if (has_missed && ctx->stream->woken != UINT64_MAX) {
        prefetch_next(ctx, reader);
    }
    reader->is_settled = reader->unlisted == 0;
    for (unsigned lane = reader->lanes.last + 1; lane-- > 0;) { /* those that were left behind come first */
        struct merge merge = {.reader = reader, .lane = lane, .rows = own_rows(ctx)};
        if (reader->lanes.list[lane].cursor >= (uint64_t)head.newest) {
            continue;
        }
        if (has_any(&merge, reader->unlisted)) {
            defer(ctx, &merge, reader->unlisted);
        }
        if (!merge.waits) {
            TRY(write_lane(ctx, &merge, (uint64_t)head.newest, room, out));
        }
        reader->is_settled = reader->is_settled && !merge.waits;
    }
    activity_lanes_merge(&reader->lanes);
    return OK;
}
