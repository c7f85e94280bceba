/* What somebody has not read: of one channel, and of all that are his. Nothing is counted ahead, so what is deleted,
 * read or no longer allowed is in no number. */
#include "actors/features.h"
#include "actors/messages/inner.h"
#include "actors/messages/live.h"
#include "actors/shared/part.h"
#include "actors/spaces/notify.h"
#include "node/base/text.h"
#include "node/base/walk.h"

#define COUNTS(type)                                                   \
    FIELD_ID(1, type, message, 0), /* the last one that he has read */ \
        FIELD_INT(2, type, unread, 0, LIMIT_UNREAD, FIELD_REQUIRED),   \
        FIELD_INT(3, type, mentions, 0, LIMIT_UNREAD, FIELD_REQUIRED)
const struct field message_unread_in_fields[] = {
    FIELD_ID(1, read_in, id, FIELD_QUERY | FIELD_REQUIRED),
    {FIELD_AT(TYPE_BOOL, 2, read_in, first_unread, FIELD_QUERY), .since = 3},
    {FIELD_AT(TYPE_BOOL, 3, read_in, baseline, FIELD_QUERY), .since = LEVEL_EVENTS_SINCE},
    FIELDS_END};
const struct field unread_fields[] = {
    COUNTS(unread),
    {FIELD_AT(TYPE_ID, 6, unread, first_unread, 0), .since = 3},
    {FIELD_AT(TYPE_ID, 7, unread, counted_to, 0), .since = LEVEL_EVENTS_SINCE},
    {FIELD_AT(TYPE_OBJECT, 8, unread, notifications, 0), .sub = notify_fields, .since = LEVEL_EVENTS_SINCE},
    FIELDS_NAMED("Unread")};
const struct field unread_channel_fields[] = {COUNTS(unread), FIELD_ID(4, unread, channel, FIELD_REQUIRED),
                                              FIELD_ID(5, unread, space, 0), FIELDS_NAMED("UnreadChannel")};
#define UNREAD_SET(ptr, member, value) FIELD_SET(unread_channel_fields, ptr, struct unread, member, value)

/* ---- one channel ---- */

/* Who asks; and how many rows were looked at for him. */
struct asker {
    const struct caller *caller;
    struct blocks blocks;
    int64_t wall_ms;
    unsigned rows;
};

static struct id later_id(struct id a, struct id b)
{
    return id_less(a, b) ? b : a;
}

/* Nothing up to this id counts: it is read, or from before the caller joined or could view the channel. */
static struct id count_start(const struct channel_access *access, const struct marker *read)
{
    return later_id(read->message, later_id(access->joined, id_make(access->from_ms, 0, 0)));
}

/* The first id after `last` among the rows of a table whose keys begin with `owner`. Errors: ERR_NOT_FOUND. */
static enum err find_after(struct asker *asker, struct rows *rows, uint8_t table, struct id owner, struct id *last,
                           struct bytes *out_value)
{
    struct id_pair from = id_pair(owner, id_next(*last));
    struct bytes key;
    TRY(rows_seek_ge(rows, table, id_pair_bytes(&from), &key, out_value));
    TRY(bytes_start_with(key, id_bytes(&owner)) ? OK : ERR_NOT_FOUND);
    TRY(key.len == sizeof from.b ? OK : ERR_CORRUPT);
    memcpy(last->b, key.ptr + sizeof owner.b, sizeof last->b);
    asker->rows++;
    return OK;
}

/* A scan that ends at its bound has not seen all rows, and so must not say that nothing is unread. */
static enum err end_scan(enum err err, int64_t *count)
{
    if (err == OK && *count == 0) {
        *count = 1;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err count_messages(struct asker *asker, struct rows *rows, const struct channel_access *access,
                               const struct marker *read, struct unread *out)
{
    struct id last = count_start(access, read);
    struct bytes value;
    enum err err = OK;
    for (int i = 0; i < LIMIT_UNREAD_SCAN && out->unread < LIMIT_UNREAD; i++) {
        struct message message = {0};
        bool listed;
        err = find_after(asker, rows, TABLE_MESSAGE, access->channel, &last, &value);
        if (err != OK) {
            break;
        }
        TRY(field_unpack(message_fields, value, &message));
        TRY(message_is_listed(&message, access, asker->caller, &asker->blocks, &listed));
        if (listed && !id_eq(message.author_id, asker->caller->account) && out->unread++ == 0) {
            out->first_unread = message.id;
        }
    }
    return end_scan(err, &out->unread);
}

/* Is it news that this row tells him of its message? */
static enum err is_told(struct asker *asker, struct rows *rows, const struct channel_access *access,
                        const struct marker *read, const struct told *row, struct bytes value, bool *out)
{
    struct message message;
    struct bytes packed;
    TRY(mention_row_message(rows, value, &message, &packed));
    *out = memcmp(message.id.b, read->message.b, sizeof message.id.b) > 0 ||
           memcmp(row->at.b, read->at.b, sizeof row->at.b) > 0;
    TRY(*out ? message_is_listed(&message, access, asker->caller, &asker->blocks, out) : OK);
    return *out ? mention_row_tells(rows, row, &message, asker->caller->account, out) : OK;
}

/* Moves *last to right before the channel's next message, or next edit that mentions somebody: no mention of this
 * channel lies between. Errors: ERR_NOT_FOUND, there is neither. */
static enum err skip_other_channels(struct asker *asker, struct rows *rows, struct id channel, struct id *last)
{
    struct id message = *last, edit = *last;
    struct bytes value;
    enum err has_message = find_after(asker, rows, TABLE_MESSAGE, channel, &message, &value);
    enum err has_edit = find_after(asker, rows, TABLE_MENTION, channel, &edit, &value);
    TRY(has_message == ERR_NOT_FOUND ? has_edit : has_message);
    TRY(has_edit == ERR_NOT_FOUND ? OK : has_edit);
    *last = id_previous(has_message == OK && (has_edit != OK || id_less(message, edit)) ? message : edit);
    return OK;
}

/* Those below the account, or below the community. That index has the mentions of all channels, so a long scan becomes
 * a leapfrog join with this channel's own rows. */
static enum err count_mentions(struct asker *asker, struct rows *rows, const struct channel_access *access,
                               const struct marker *read, struct id who, struct unread *out)
{
    enum { PLAIN_ROWS = 100 };
    struct told row = {who, count_start(access, read)};
    struct bytes value;
    enum err err = OK;
    for (int i = 0; err == OK && i < LIMIT_UNREAD_SCAN && out->mentions < LIMIT_UNREAD; i++) {
        bool told;
        err = find_after(asker, rows, TABLE_MENTION, who, &row.at, &value);
        if (err == OK && bytes_start_with(value, id_bytes(&access->channel))) {
            TRY(is_told(asker, rows, access, read, &row, value, &told));
            out->mentions += told;
        } else if (err == OK && i >= PLAIN_ROWS) {
            err = skip_other_channels(asker, rows, access->channel, &row.at);
        }
    }
    return end_scan(err, &out->mentions);
}

static enum err count(struct asker *asker, struct rows *rows, const struct channel_access *access,
                      const struct marker *read, struct unread *out)
{
    enum notify_level level;
    bool community = access->type != CHANNEL_WALL && access->type != CHANNEL_DIRECT;
    *out = (struct unread){.message = read->message};
    TRY(notify_level(rows, access, asker->caller->account, asker->wall_ms, &level));
    TRY(level == NOTIFY_ALL ? count_messages(asker, rows, access, read, out) : OK);
    if (level != NOTIFY_NOTHING) {
        TRY(count_mentions(asker, rows, access, read, asker->caller->account, out));
        TRY(community ? count_mentions(asker, rows, access, read, access->space, out) : OK);
    }
    UNREAD_SET(out, unread, out->unread);
    UNREAD_SET(out, mentions, out->mentions);
    if (!id_is_none(out->message)) {
        UNREAD_SET(out, message, out->message);
    }
    UNREAD_SET(out, channel, access->channel);
    if (community) {
        UNREAD_SET(out, space, access->space);
    }
    return OK;
}

enum err unread_of_channel(struct query_context *ctx, struct rows *rows, struct id channel, struct unread *out)
{
    struct asker asker = {.caller = &ctx->caller, .wall_ms = ctx->wall_ms};
    struct channel_access access;
    struct marker read;
    TRY(marker_find(rows, ctx->caller.account, channel, &read));
    TRY(blocks_open(ctx, &asker.blocks));
    TRY(channel_access(rows, channel, &ctx->caller, &access));
    return count(&asker, rows, &access, &read, out);
}

/* Whatever the notification level: a muted channel also has a place where its reader has stopped. */
static enum err find_first_unread(struct query_context *ctx, struct rows *rows, struct id channel, struct id *out)
{
    struct asker asker = {.caller = &ctx->caller, .wall_ms = ctx->wall_ms};
    struct channel_access access;
    struct marker read;
    struct unread counted = {0};
    TRY(marker_find(rows, ctx->caller.account, channel, &read));
    TRY(blocks_open(ctx, &asker.blocks));
    TRY(channel_access(rows, channel, &ctx->caller, &access));
    TRY(count_messages(&asker, rows, &access, &read, &counted));
    *out = counted.first_unread;
    return OK;
}

/* An event may arrive after a count that includes its message. `counted_to` tells the two apart: every later message
 * has a greater id. It is the position of a message list, so it reveals no message's id. */
static enum err add_baseline(struct query_context *ctx, struct rows *rows, struct id channel, struct unread *out)
{
    struct channel_access access;
    struct notify_setting setting;
    struct id newest;
    TRY(message_log_newest(rows, id_partition(channel), &newest));
    memset(newest.b + POSITION_BYTES, 0xff, sizeof newest.b - POSITION_BYTES);
    TRY(channel_access(rows, channel, &ctx->caller, &access));
    TRY(notify_setting_find(rows, &access, ctx->caller.account, ctx->wall_ms, &setting));
    FIELD_SET(unread_fields, out, struct unread, counted_to, newest);
    FIELD_SET(unread_fields, out, struct unread, notifications, setting);
    return OK;
}

enum err message_unread_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct read_in *in = raw;
    struct rows *rows = ctx->rows(ctx, id_partition(in->id));
    struct unread counts, out = {0};
    struct id first = {{0}};
    TRY(unread_of_channel(ctx, rows, in->id, &counts));
    TRY(in->baseline ? add_baseline(ctx, rows, in->id, &out) : OK);
    TRY(in->first_unread ? find_first_unread(ctx, rows, in->id, &first) : OK);
    UNREAD_SET(&out, unread, counts.unread);
    UNREAD_SET(&out, mentions, counts.mentions);
    if (!id_is_none(counts.message)) {
        UNREAD_SET(&out, message, counts.message);
    }
    if (!id_is_none(first)) {
        FIELD_SET(unread_fields, &out, struct unread, first_unread, first);
    }
    reply_struct(reply, unread_fields, &out);
    return OK;
}

/* ---- all channels: partition by partition, in each first those of communities, then direct conversations ---- */

/* The last channel that was looked at: what a cursor holds. */
struct stop {
    struct id space, channel;
    uint8_t direct;
};
struct tour {
    struct asker asker;
    struct stop at;
    struct reply *reply;
    unsigned left;           /* channels that the page still takes */
    struct buf *checkpoints; /* of a part; else NULL */
};

/* A part cannot know how much of the page the partitions before it have used. So it returns each point at which the
 * page could end, and the entry node stops at the same one as a node with all data. */
struct unread_checkpoint {
    struct fieldset set;
    struct id space, channel;
    bool direct;
    int64_t rows;      /* looked at in this partition so far */
    struct bytes item; /* empty: nothing is unread there */
};
static const struct field checkpoint_fields[] = {
    FIELD_ID(1, unread_checkpoint, space, 0),    FIELD_ID(2, unread_checkpoint, channel, 0),
    FIELD_BOOL(3, unread_checkpoint, direct, 0), FIELD_INT(4, unread_checkpoint, rows, 0, INT32_MAX, 0),
    FIELD_BLOB(5, unread_checkpoint, item, 0),   FIELDS_END};

static void add_checkpoint(struct tour *tour, struct bytes item)
{
    if (tour->checkpoints != NULL) {
        struct unread_checkpoint checkpoint = {.set.has = field_bit(ARRAY_LEN(checkpoint_fields) - 1) - 1,
                                               .space = tour->at.space,
                                               .channel = tour->at.channel,
                                               .direct = tour->at.direct != 0,
                                               .rows = tour->asker.rows,
                                               .item = item};
        field_objects_add(tour->checkpoints, checkpoint_fields, &checkpoint);
    } else if (item.len > 0) {
        reply_item(tour->reply, unread_channel_fields, item);
    }
    tour->left -= item.len > 0;
}

static bool is_over(const struct tour *tour)
{
    return tour->left == 0 || tour->asker.rows >= LIMIT_UNREAD_ROWS;
}

/* Is there a row of the channel behind this one? */
static enum err has_more(struct tour *tour, struct rows *rows, uint8_t table, struct id channel, struct id last,
                         bool *out)
{
    struct id_pair row = id_pair(channel, last);
    struct bytes key, value;
    uint8_t from[sizeof row.b + 1] = {0};
    memcpy(from, row.b, sizeof row.b);
    enum err err = rows_seek_ge(rows, table, bytes_of(from, sizeof from), &key, &value);
    tour->asker.rows++;
    *out = err == OK && bytes_start_with(key, id_bytes(&channel));
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Most channels have nothing new: a few rows say so. An edit that names somebody is news, too. */
static enum err has_news(struct tour *tour, struct rows *rows, struct id channel, const struct marker *read, bool *out)
{
    tour->asker.rows++;
    TRY(has_more(tour, rows, TABLE_MESSAGE, channel, read->message, out));
    return *out ? OK : has_more(tour, rows, TABLE_MENTION, channel, read->at, out);
}

static enum err pack_if_unread(struct tour *tour, struct rows *rows, struct id channel, struct buf *out)
{
    struct marker read;
    struct unread unread;
    struct channel_access access;
    bool news;
    TRY(marker_find(rows, tour->asker.caller->account, channel, &read));
    TRY(has_news(tour, rows, channel, &read, &news));
    if (!news) {
        return OK;
    }
    enum err err = channel_access(rows, channel, tour->asker.caller, &access);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(count(&tour->asker, rows, &access, &read, &unread));
    if (unread.unread == 0 && unread.mentions == 0) {
        return OK;
    }
    field_pack(out, unread_channel_fields, &unread);
    return OK;
}

static enum err visit(struct tour *tour, struct rows *rows, struct id space, struct id channel)
{
    struct buf packed = {0};
    tour->at.space = space;
    tour->at.channel = channel;
    TRY(pack_if_unread(tour, rows, channel, &packed));
    add_checkpoint(tour, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

/* Right behind this id. */
static void begin_behind(struct walk *walk, struct id id)
{
    uint8_t from[sizeof id.b + 1] = {0};
    memcpy(from, id.b, sizeof id.b);
    walk_begin(walk, bytes_of(from, sizeof from));
}

static enum err visit_community(struct tour *tour, struct rows *rows, struct id space)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    struct bytes rest, value;
    enum err err = OK;
    if (!id_eq(space, tour->at.space)) { /* else the page before ended in it */
        tour->at = (struct stop){.space = space};
    }
    begin_behind(&walk, tour->at.channel);
    while (!is_over(tour) && (err = walk_next(&walk, &rest, &value)) == OK) {
        struct id channel;
        memcpy(channel.b, rest.ptr, sizeof channel.b);
        TRY(visit(tour, rows, space, channel));
    }
    tour->asker.rows++;
    add_checkpoint(tour, BYTES_NONE);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err visit_communities(struct tour *tour, struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_BY_MEMBER, id_bytes(&tour->asker.caller->account));
    struct bytes rest, value;
    enum err err = OK;
    walk_begin(&walk, id_bytes(&tour->at.space));
    while (!is_over(tour) && (err = walk_next(&walk, &rest, &value)) == OK) {
        struct id space;
        memcpy(space.b, rest.ptr, sizeof space.b);
        TRY(visit_community(tour, rows, space));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err visit_conversations(struct tour *tour, struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_DIRECT, id_bytes(&tour->asker.caller->account));
    struct bytes rest, value;
    enum err err = OK;
    begin_behind(&walk, tour->at.space);
    while (!is_over(tour) && (err = walk_next(&walk, &rest, &value)) == OK) {
        struct id space;
        memcpy(space.b, rest.ptr, sizeof space.b);
        TRY(visit(tour, rows, space, space));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err visit_partition(struct tour *tour, struct rows *rows)
{
    if (tour->at.direct == 0) {
        TRY(visit_communities(tour, rows));
        if (is_over(tour)) {
            return OK;
        }
        tour->at = (struct stop){.direct = 1};
    }
    return visit_conversations(tour, rows);
}

static enum err compute_part(struct query_context *ctx, struct tour tour)
{
    struct buf checkpoints = {0};
    unsigned limit = tour.left;
    tour.checkpoints = &checkpoints;
    if (id_partition(tour.at.space) != ctx->part->partition) {
        tour.at = (struct stop){.direct = 0};
    }
    enum err err = visit_partition(&tour, ctx->rows(ctx, ctx->part->partition));
    part_return(ctx, buf_bytes(&checkpoints), limit - tour.left);
    buf_free(&checkpoints);
    return err;
}

static enum err replay_part(struct tour *tour, struct bytes checkpoints)
{
    unsigned rows_before = tour->asker.rows;
    struct bytes packed;
    while (!is_over(tour) && field_objects_next(&checkpoints, &packed)) {
        struct unread_checkpoint checkpoint = {0};
        TRY(field_unpack(checkpoint_fields, packed, &checkpoint) == OK ? OK : ERR_INTERNAL);
        tour->at = (struct stop){checkpoint.space, checkpoint.channel, checkpoint.direct};
        tour->asker.rows = rows_before + (unsigned)checkpoint.rows;
        add_checkpoint(tour, checkpoint.item);
    }
    return OK;
}

static enum err read_cursor(struct bytes cursor, unsigned partitions, struct stop *out)
{
    size_t len;
    if (cursor.len == 0) {
        return OK;
    }
    return text_base64url_decode(cursor, (uint8_t *)out, sizeof *out, &len) && len == sizeof *out && out->direct <= 1 &&
                   id_is_placed(out->space, partitions)
               ? OK
               : ERR_INVALID_CURSOR;
}

enum err messages_unread_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_in *in = raw;
    struct tour tour = {.asker = {.caller = &ctx->caller, .wall_ms = ctx->wall_ms},
                        .reply = reply,
                        .left = in->limit > 0 ? (unsigned)in->limit : LIMIT_PAGE_DEFAULT};
    TRY(id_is_placed(ctx->caller.account, ctx->partitions) ? OK : ERR_UNAUTHORIZED);
    TRY(read_cursor(in->cursor, ctx->partitions, &tour.at));
    TRY(blocks_open(ctx, &tour.asker.blocks));
    reply->fields = unread_channel_fields;
    if (ctx->part != NULL) {
        return compute_part(ctx, tour);
    }
    unsigned first = in->cursor.len > 0 ? id_partition(tour.at.space) : 1;
    struct bytes *parts;
    TRY(part_fetch_all(ctx, first, &parts));
    for (unsigned p = first; p <= ctx->partitions; p++) {
        TRY(part_is_ready(parts, p) ? replay_part(&tour, parts[p]) : visit_partition(&tour, ctx->rows(ctx, p)));
        if (is_over(&tour)) {
            break;
        }
        tour.at = (struct stop){.direct = 0};
    }
    if (is_over(&tour)) {
        text_base64url_add(&reply->cursor, bytes_of(&tour.at, sizeof tour.at));
    }
    return OK;
}
