/* Messages are read. */
#include "actors/auth/auth.h"
#include "actors/auth/limits.h"
#include "actors/hint.h"
#include "actors/messages/inner.h"
#include "actors/messages/live.h"
#include "actors/messages/view.h"
#include "node/base/text.h"

#define WHERE_FIELDS                                                                                         \
    FIELD_ID(2, list_in, before, FIELD_QUERY), FIELD_ID(3, list_in, after, FIELD_QUERY),                     \
        FIELD_ID(4, list_in, around, FIELD_QUERY), FIELD_INT(5, list_in, limit, 1, LIMIT_PAGE, FIELD_QUERY), \
        FIELD_CURSOR(6, list_in)
const struct field message_list_in_fields[] = {FIELD_ID(1, list_in, id, FIELD_QUERY | FIELD_REQUIRED), WHERE_FIELDS,
                                               FIELDS_END};
const struct field message_posts_in_fields[] = {
    FIELD_STRING(7, list_in, username, 1, LIMIT_USERNAME_CHARS, FIELD_QUERY | FIELD_REQUIRED), WHERE_FIELDS,
    FIELDS_END};
const struct field message_own_posts_in_fields[] = {WHERE_FIELDS, FIELDS_END};
const struct field message_pins_in_fields[] = {FIELD_ID(1, list_in, id, FIELD_QUERY | FIELD_REQUIRED),
                                               FIELD_INT(5, list_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                               FIELD_CURSOR(6, list_in), FIELDS_END};
const struct field message_page_in_fields[] = {FIELD_INT(5, list_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                               FIELD_CURSOR(6, list_in), FIELDS_END};

/* ---- a channel ---- */

/* One way through a channel's messages. */
struct reader {
    struct rows *rows;
    const struct channel_access *access;
    const struct caller *caller;
    struct message_viewer viewer;
    struct bytes *items; /* packed, in the order they were met */
    unsigned len, scanned;
    size_t bytes_max; /* of the items in each direction */
    struct id at;     /* the last one looked at */
    bool more;        /* it stopped before the end */
};

/* The next row of the channel from the key on; up: behind it, else before it. */
static enum err seek(const struct reader *reader, bool up, struct id *at, struct bytes *out_value)
{
    struct id_pair from = id_pair(reader->access->channel, *at);
    struct bytes key;
    enum err err = up ? rows_seek_ge(reader->rows, TABLE_MESSAGE, id_pair_bytes(&from), &key, out_value)
                      : rows_seek_lt(reader->rows, TABLE_MESSAGE, id_pair_bytes(&from), &key, out_value);
    TRY(err);
    if (!bytes_start_with(key, id_bytes(&reader->access->channel))) {
        return ERR_NOT_FOUND;
    }
    memcpy(at->b, key.ptr + sizeof at->b, sizeof at->b);
    return OK;
}

/* Takes up to limit messages that are to be shown. Up: from the id on; else those before it. */
static enum err read_on(struct reader *reader, struct id from, bool up, unsigned limit)
{
    unsigned most = reader->len + limit;
    size_t bytes = 0;
    struct id at = from;
    reader->more = true;
    while (reader->len < most && reader->scanned < LIMIT_SCAN_ROWS && bytes < reader->bytes_max) {
        struct message message = {0};
        struct bytes packed;
        bool listed;
        enum err err = seek(reader, up, &at, &packed);
        if (err != OK) {
            reader->more = false;
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(field_unpack(message_fields, packed, &message));
        reader->scanned++;
        reader->at = at;
        TRY(message_is_listed(&message, reader->access, reader->caller, &reader->viewer.blocks, &listed));
        if (listed) {
            TRY(message_view(&reader->viewer, &message, &packed));
            reader->items[reader->len++] = packed;
            bytes += packed.len;
        }
        at = up ? id_next(at) : at;
    }
    return OK;
}

/* A cursor says which way the list goes on, and from where. */
struct place {
    char way; /* 'b'efore, 'a'fter, a'r'ound */
    struct id id;
};

static enum err find_place(const struct list_in *in, struct place *out)
{
    size_t len;
    uint8_t raw[1 + sizeof(struct id)];
    *out = (struct place){.way = 'b'};
    memset(out->id.b, 0xff, sizeof out->id.b);
    if (in->cursor.len > 0) {
        if (!text_base64url_decode(in->cursor, raw, sizeof raw, &len) || len != sizeof raw ||
            (raw[0] != 'a' && raw[0] != 'b')) {
            return ERR_INVALID_CURSOR;
        }
        out->way = (char)raw[0];
        memcpy(out->id.b, raw + 1, sizeof out->id.b);
    } else if (!id_is_none(in->before)) {
        out->id = in->before;
    } else if (!id_is_none(in->after)) {
        *out = (struct place){'a', in->after};
    } else if (!id_is_none(in->around)) {
        *out = (struct place){'r', in->around};
    }
    return OK;
}

static void add_cursor(struct reply *reply, char way, struct id at)
{
    uint8_t raw[1 + sizeof at.b];
    raw[0] = (uint8_t)way;
    memcpy(raw + 1, at.b, sizeof at.b);
    text_base64url_add(&reply->cursor, bytes_of(raw, sizeof raw));
}

static void add_items(struct reply *reply, const struct reader *reader, unsigned up)
{
    for (unsigned i = up; i > 0; i--) { /* newest first */
        reply_item(reply, message_fields, reader->items[i - 1]);
    }
    for (unsigned i = up; i < reader->len; i++) {
        reply_item(reply, message_fields, reader->items[i]);
    }
}

/* Of a channel that the caller may view. */
static enum err read_page(struct query_context *ctx, const struct channel_access *access, const struct list_in *in,
                          struct reply *reply)
{
    unsigned limit = in->limit > 0 ? (unsigned)in->limit : LIMIT_PAGE_DEFAULT, up = 0;
    struct reader reader = {
        .rows = ctx->rows(ctx, id_partition(access->channel)), .access = access, .caller = &ctx->caller};
    struct id newest;
    struct place place;
    bool blocked;
    TRY(find_place(in, &place));
    TRY(message_log_newest(reader.rows, id_partition(access->channel), &newest));
    position_add(&reply->position, newest);
    reply->fields = message_fields;
    TRY(message_viewer_open(ctx, &reader.viewer));
    TRY(blocks_has(&reader.viewer.blocks, access->channel, &blocked));
    if (blocked || access->is_withheld) {
        return OK; /* no post of this wall is listed */
    }
    reader.items = arena_alloc(ctx->arena, (limit + 1) * sizeof *reader.items);
    reader.bytes_max = place.way == 'r' ? LIMIT_PAGE_BYTES / 2 : LIMIT_PAGE_BYTES;
    if (place.way != 'b') {
        TRY(read_on(&reader, place.way == 'a' ? id_next(place.id) : place.id, true,
                    place.way == 'a' ? limit : (limit + 1) / 2));
        up = reader.len;
    }
    if (place.way != 'a') {
        TRY(read_on(&reader, place.id, false, limit - up));
    }
    add_items(reply, &reader, up);
    if (reader.more) {
        add_cursor(reply, place.way == 'a' ? 'a' : 'b', reader.scanned > 0 ? reader.at : place.id);
    }
    return OK;
}

enum err messages_list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_in *in = raw;
    struct channel_access access;
    TRY(channel_access(ctx->rows(ctx, id_partition(in->id)), in->id, &ctx->caller, &access));
    return read_page(ctx, &access, in, reply);
}

enum err messages_own_posts_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    struct list_in in = *(const struct list_in *)raw;
    in.id = ctx->caller.account;
    return messages_list_query(ctx, &in, reply);
}

/* ---- what is pinned ---- */

struct pins {
    const struct caller *caller;
    struct channel_access access;
    struct message_viewer viewer;
};

static bool want_pinned(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    const struct pins *pins = raw;
    struct message message;
    bool listed = false;
    enum err err = message_find(row->rows, pins->access.channel, row->id, &message, out_packed);
    err = err == OK ? message_is_listed(&message, &pins->access, pins->caller, &pins->viewer.blocks, &listed) : err;
    *out_err = err == OK && listed ? message_view(&pins->viewer, &message, out_packed) : err;
    return listed;
}

enum err messages_pins_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_in *in = raw;
    struct pins pins = {.caller = &ctx->caller};
    struct page page;
    TRY(channel_access(ctx->rows(ctx, id_partition(in->id)), in->id, &ctx->caller, &pins.access));
    TRY(message_viewer_open(ctx, &pins.viewer));
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    if (!pins.access.is_withheld) {
        page_add(&page, id_partition(in->id), TABLE_MESSAGE_PIN, id_bytes(&in->id));
    }
    return page_fill(&page, message_fields, want_pinned, &pins, reply);
}

/* ---- somebody's wall, by username ---- */

static enum err posts_name(struct procedure *p)
{
    struct posts_state *st = p->state;
    st->name = name_key(NAME_USERNAME, ((const struct list_in *)p->in)->username, p->arena);
    if (st->name.len == 0) {
        return ERR_NOT_FOUND;
    }
    procedure_read(p, partition_of_name(st->name, p->partitions));
    return OK;
}

static enum err posts_wall(struct procedure *p)
{
    struct posts_state *st = p->state;
    TRY(name_find(procedure_rows(p, partition_of_name(st->name, p->partitions)), st->name, &st->wall));
    procedure_read(p, id_partition(st->wall));
    return OK;
}

/* With remote rows: the page and the caller's blocks come in one round trip. */
static void fetch_posts(struct procedure *p, struct rows *rows)
{
    const struct posts_state *st = p->state;
    struct procedure_context ctx;
    struct blocks blocks;
    struct buf input = {0};
    field_pack(&input, message_posts_in_fields, p->in);
    HINT(rows, PROBE_WALL, .id = st->wall, .input = buf_bytes(&input));
    buf_free(&input);
    enum err err = blocks_open(procedure_context(&ctx, p), &blocks);
    (void)err; /* the page meets it again */
}

static enum err posts_answer(struct procedure *p)
{
    const struct posts_state *st = p->state;
    struct procedure_context ctx;
    struct channel_access access;
    struct rows *rows = procedure_rows(p, id_partition(st->wall));
    if (rows_are_remote(rows)) {
        fetch_posts(p, rows);
    }
    TRY(channel_access(rows, st->wall, &p->caller, &access));
    return read_page(procedure_context(&ctx, p), &access, p->in, p->reply);
}

const struct step message_posts_steps[] = {
    {"name", posts_name, false}, {"wall", posts_wall, false}, {"answer", posts_answer, false}, {0}};

/* ---- walls merged ---- */

void messages_add_wall(struct page *page, const struct id *wall)
{
    page_add(page, id_partition(*wall), TABLE_MESSAGE, arena_copy(page->ctx->arena, id_bytes(wall)));
}

void messages_add_public(struct page *page)
{
    page_add_all(page, TABLE_MESSAGE_PUBLIC, BYTES_NONE);
}

/* Timelines leave out disabled accounts for administrators too, who find those posts on the account's wall. */
static bool is_enabled(const struct account *author)
{
    return !author->disabled;
}

enum err post_reader_open(struct query_context *ctx, author_condition *of_facade, struct post_reader *out)
{
    out->is_facade = of_facade != NULL;
    out->taken = 0;
    return author_filter_open(ctx, of_facade != NULL ? of_facade : is_enabled, &out->authors);
}

static enum err read_post(struct post_reader *reader, const struct page_row *row, struct bytes *out_packed,
                          bool *out_listed)
{
    const bool is_of_wall = row->prefix.len > 0; /* or else of TABLE_MESSAGE_PUBLIC, whose value is the wall */
    const struct bytes wall_bytes = is_of_wall ? row->prefix : row->value;
    struct message message;
    struct id wall;
    bool is_seen;
    TRY(wall_bytes.len == sizeof wall.b ? OK : ERR_CORRUPT);
    memcpy(wall.b, wall_bytes.ptr, sizeof wall.b);
    TRY(reader_sees(&reader->authors, row->rows, wall, &is_seen));
    if (!is_seen) {
        return OK;
    }
    if (is_of_wall) {
        message = (struct message){0};
        *out_packed = row->value;
        TRY(field_unpack(message_fields, row->value, &message));
    } else {
        TRY(message_find(row->rows, wall, row->id, &message, out_packed));
    }
    *out_listed = !message.deleted && !message.hidden;
    if (!*out_listed || reader->is_facade) {
        return OK;
    }
    struct query_context *ctx = reader->authors.ctx;
    const struct message_viewer viewer = {.ctx = ctx, .blocks = reader->authors.blocks, .arena = ctx->arena};
    return message_view(&viewer, &message, out_packed);
}

bool messages_want_post(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct post_reader *reader = raw;
    bool is_listed = false;
    *out_err = read_post(reader, row, out_packed, &is_listed);
    is_listed = is_listed && *out_err == OK;
    reader->taken += is_listed;
    return is_listed;
}

enum err messages_add_position(struct query_context *ctx, struct reply *reply)
{
    struct id account = ctx->caller.account;
    if (ctx->part != NULL) {
        return OK; /* the entry node reads it, from the same snapshots as the parts */
    }
    if (!id_is_placed(account, ctx->partitions) || ctx->partitions > LIMIT_LIVE_CHANNELS) {
        return OK; /* nobody can listen from there, or the cursor would be too long */
    }
    TRY(position_add_account(ctx, &reply->position));
    for (unsigned p = 1; p <= ctx->partitions; p++) {
        struct id newest;
        TRY(message_log_newest(ctx->rows(ctx, p), p, &newest));
        buf_add_char(&reply->position, '.');
        position_add(&reply->position, newest);
    }
    return OK;
}

enum err messages_public_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_in *in = raw;
    struct post_reader reader;
    struct page page;
    TRY(post_reader_open(ctx, NULL, &reader));
    TRY(messages_add_position(ctx, reply));
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    messages_add_public(&page);
    return page_fill(&page, message_fields, messages_want_post, &reader, reply);
}
