/* Up to where somebody has read, and the inbox. */
#include "actors/messages/announce.h"
#include "actors/messages/inner.h"
#include "actors/messages/view.h"
#include "actors/shared/coalesced.h"
#include "node/base/walk.h"

const struct field message_read_in_fields[] = {FIELD_ID(1, read_in, id, FIELD_QUERY | FIELD_REQUIRED),
                                               FIELD_ID(2, read_in, message, FIELD_REQUIRED), FIELDS_NAMED("ReadMark")};

/* ---- marks ---- */

enum err marker_find(struct rows *rows, struct id account, struct id channel, struct marker *out)
{
    struct id_pair key = id_pair(account, channel);
    struct bytes value;
    *out = (struct marker){0};
    enum err err = rows_get(rows, TABLE_READ_MARKER, id_pair_bytes(&key), &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(value.len == sizeof *out ? OK : ERR_CORRUPT);
    memcpy(out, value.ptr, sizeof *out);
    return OK;
}

/* Of two devices the one that is further decides. */
enum err marker_move(struct rows *rows, struct id account, struct id channel, const struct marker *to)
{
    struct id_pair key = id_pair(account, channel);
    struct marker from;
    TRY(marker_find(rows, account, channel, &from));
    return memcmp(&from, to, sizeof from) < 0
               ? rows_put(rows, TABLE_READ_MARKER, id_pair_bytes(&key), bytes_of(to, sizeof *to))
               : OK;
}

/* Whether reading up to this message changes a count: it is further, or an edit has mentioned somebody since. */
static enum err reads_more(struct rows *rows, struct id channel, const struct marker *from, struct id message,
                           bool *out)
{
    struct id_pair edits = id_pair(channel, from->at);
    struct bytes key, value;
    *out = id_less(from->message, message);
    if (!id_eq(from->message, message)) {
        return OK;
    }
    enum err err = rows_seek_ge(rows, TABLE_MENTION, id_pair_bytes(&edits), &key, &value);
    *out = err == OK && bytes_start_with(key, id_bytes(&channel));
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Marks of all channels of a partition share its commands: an item is a channel and a message. */
static enum err read_one(struct command_context *ctx, const struct caller *caller, struct bytes item)
{
    struct channel_access access;
    struct marker from, to;
    struct id channel, message;
    bool is_news;
    TRY(item.len == 2 * sizeof channel.b ? OK : ERR_BAD_REQUEST);
    memcpy(channel.b, item.ptr, sizeof channel.b);
    memcpy(message.b, item.ptr + sizeof channel.b, sizeof message.b);
    TRY(channel_access(ctx->rows, channel, caller, &access));
    if (id_ms(message) > ctx->order_ms) {
        return ERR_BAD_REQUEST; /* it would hide what is still to come */
    }
    to = (struct marker){message, context_new_id(ctx)};
    TRY(marker_find(ctx->rows, caller->account, channel, &from));
    TRY(reads_more(ctx->rows, channel, &from, message, &is_news));
    TRY(marker_move(ctx->rows, caller->account, channel, &to));
    return is_news && access.type != CHANNEL_WALL ? announce_read(ctx, caller->account, channel) : OK;
}

enum err message_read_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct bytes rest = ((const struct coalesced *)in)->items, item;
    struct caller caller;
    while (coalesced_next(&rest, &caller, &item)) {
        coalesced_answer(reply, read_one(ctx, &caller, item), BYTES_NONE);
    }
    return OK;
}

static enum err read_command(struct procedure *p)
{
    const struct read_in *in = p->in;
    struct id_pair item = id_pair(in->id, in->message);
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_FORBIDDEN; /* the operator has no account */
    }
    if (!id_is_placed(in->id, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    procedure_coalesce(p, KIND_MESSAGES, MESSAGES_DO_READ, (struct address){id_partition(in->id), BYTES_LIT("read")},
                       arena_copy(p->arena, id_pair_bytes(&item)));
    return OK;
}

static enum err read_answer(struct procedure *p)
{
    (void)p; /* 204 */
    return OK;
}

const struct step message_read_steps[] = {{"command", read_command, false}, {"answer", read_answer, false}, {0}};

/* ---- marking as unread ---- */

/* The last message before this one that the caller can see; none if there is none. After LIMIT_UNREAD others it gives
 * the id right before. */
static enum err find_previous(struct command_context *ctx, const struct channel_access *access, struct id first,
                              struct id *out)
{
    struct id_pair before = id_pair(access->channel, first);
    for (int i = 0; i < LIMIT_UNREAD; i++) {
        struct message message = {0};
        struct bytes key, value;
        enum err err = rows_seek_lt(ctx->rows, TABLE_MESSAGE, id_pair_bytes(&before), &key, &value);
        if (err != OK || !bytes_start_with(key, id_bytes(&access->channel))) {
            *out = (struct id){{0}};
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(field_unpack(message_fields, value, &message));
        if (message_is_shown(&message, access, &ctx->caller)) {
            *out = message.id;
            return OK;
        }
        before = id_pair(access->channel, message.id);
    }
    *out = id_previous(first);
    return OK;
}

enum err message_mark_unread_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct read_in *in = raw;
    struct id_pair key = id_pair(ctx->caller.account, in->id);
    struct channel_access access;
    struct message first;
    struct marker marker;
    (void)reply;
    TRY(message_find_shown(ctx->rows, ctx->arena, &ctx->caller, in->id, in->message, &access, &first));
    TRY(marker_find(ctx->rows, ctx->caller.account, in->id, &marker));
    if (id_less(marker.message, first.id)) {
        return OK; /* it is unread already */
    }
    TRY(find_previous(ctx, &access, first.id, &marker.message));
    TRY(rows_put(ctx->rows, TABLE_READ_MARKER, id_pair_bytes(&key), bytes_of(&marker, sizeof marker)));
    return access.type != CHANNEL_WALL ? announce_read(ctx, ctx->caller.account, in->id) : OK;
}

static enum err mark_unread_command(struct procedure *p)
{
    const struct read_in *in = p->in;
    struct address address;
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_FORBIDDEN; /* the operator has no account */
    }
    TRY(address_of_id(&in->id, p->partitions, &address));
    procedure_command(p, KIND_MESSAGES, MESSAGES_DO_MARK_UNREAD, address, in, true);
    return OK;
}

const struct step message_mark_unread_steps[] = {
    {"command", mark_unread_command, false}, {"answer", read_answer, false}, {0}};

/* ---- the inbox: messages that name or answer the caller, where he may read them now ---- */

struct inbox {
    const struct caller *caller;
    struct message_viewer viewer;
    int64_t wall_ms;
};

static enum err find_listed(const struct inbox *inbox, const struct page_row *row, struct bytes *out_packed,
                            bool *out_listed)
{
    struct channel_access access;
    struct message message;
    const struct told told = {.at = row->id}; /* a page asks once for each id, in whichever index it stands */
    enum notify_level level;
    TRY(mention_row_message(row->rows, row->value, &message, out_packed));
    TRY(channel_access(row->rows, message.channel, inbox->caller, &access));
    TRY(notify_level(row->rows, &access, inbox->caller->account, inbox->wall_ms, &level));
    TRY(message_is_listed(&message, &access, inbox->caller, &inbox->viewer.blocks, out_listed));
    *out_listed = *out_listed && level != NOTIFY_NOTHING && !id_less(row->id, access.joined);
    TRY(*out_listed ? mention_row_tells(row->rows, &told, &message, inbox->caller->account, out_listed) : OK);
    return *out_listed ? message_view(&inbox->viewer, &message, out_packed) : OK;
}

static bool want_mention(void *inbox, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    bool listed = false;
    enum err err = find_listed(inbox, row, out_packed, &listed);
    *out_err = err == ERR_NOT_FOUND ? OK : err;
    return err == OK && listed;
}

/* What names roles lies below the community. */
static enum err add_communities(struct page *page, unsigned partition)
{
    struct query_context *ctx = page->ctx;
    struct walk walk = walk_of(ctx->rows(ctx, partition), TABLE_SPACE_BY_MEMBER, id_bytes(&ctx->caller.account));
    struct bytes space, value;
    enum err err;
    while ((err = walk_next(&walk, &space, &value)) == OK) {
        page_add(page, partition, TABLE_MENTION, arena_copy(ctx->arena, space));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err messages_inbox_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_in *in = raw;
    struct inbox inbox = {.caller = &ctx->caller, .wall_ms = ctx->wall_ms};
    struct page page;
    TRY(message_viewer_open(ctx, &inbox.viewer));
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    page_add_all(&page, TABLE_MENTION, id_bytes(&ctx->caller.account));
    TRY(page_split(&page));
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        TRY(merge_reads(&page.merge, partition) ? add_communities(&page, partition) : OK);
    }
    return page_fill(&page, message_fields, want_mention, &inbox, reply);
}
