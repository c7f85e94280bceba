/* Reducers write the rows of search. What always holds, and how it is made to hold again after damage. */
#include "actors/messages/search.h"
#include "node/base/endian.h"
#include "node/base/walk.h"

/* ---- when there is something to do ---- */

/* The second comes first, so that the first row says when the alarm is due. */
static enum err put_due(struct rows *rows, int64_t second, struct id channel)
{
    uint8_t key[8 + sizeof channel.b];
    put_be(key, 8, (uint64_t)second);
    memcpy(key + 8, channel.b, sizeof channel.b);
    return rows_put(rows, TABLE_SEARCH_DUE, bytes_of(key, sizeof key), BYTES_NONE);
}

static int64_t next_second(const struct command_context *ctx)
{
    return ctx->now_ms / LIMIT_SEARCH_SEAL_MS + 1;
}

/* Nobody counts a channel's messages: each has the same chance to be the one that has the channel looked at. */
enum err search_wrote(struct command_context *ctx, struct id channel, unsigned count)
{
    bool look = (ctx->seed >> 32) % LIMIT_SEARCH_SEAL_EACH < count;
    return look ? put_due(ctx->rows, next_second(ctx), channel) : OK;
}

/* A message that is in no block yet is marked, too: the leader may just be making its block, of the text before. */
enum err search_edited(struct command_context *ctx, const struct message *message)
{
    struct id_pair key = id_pair(message->channel, message->id);
    TRY(rows_put(ctx->rows, TABLE_SEARCH_EDITED, id_pair_bytes(&key), id_bytes(&message->change)));
    return put_due(ctx->rows, next_second(ctx), message->channel);
}

enum err search_deleted(struct rows *rows, const struct message *message)
{
    struct id_pair key = id_pair(message->channel, message->id);
    return MESSAGE_HAS(message, change) ? none_is_ok(rows_del(rows, TABLE_SEARCH_EDITED, id_pair_bytes(&key))) : OK;
}

/* ---- the reducer ---- */

/* Whether the block fits where it wants to stand. *out: the block that now has these messages, or none. */
static enum err check_place(struct rows *rows, const struct seal_in *in, const struct search_block *block,
                            struct id *out, struct bytes *out_value)
{
    struct id_pair message = id_pair(in->channel, in->last), before = id_pair(in->channel, block->after);
    struct bytes value;
    *out = (struct id){{0}};
    *out_value = BYTES_NONE;
    if (!id_less(block->after, in->last)) {
        return ERR_BAD_REQUEST;
    }
    enum err err = search_seek_from(rows, TABLE_SEARCH_BLOCK, in->channel, id_next(block->after), out, out_value);
    TRY(none_is_ok(err));
    if (err == OK) { /* another leader may have made other blocks of them, or may know later edits */
        struct search_block old;
        TRY(search_block_read(*out_value, &old));
        TRY(id_less(*out, in->last) || id_less(block->edited, old.edited) ? ERR_CONFLICT : OK);
    }
    if (err == ERR_NOT_FOUND || !id_eq(*out, in->last)) { /* the channel may have been erased meanwhile */
        err = rows_get(rows, TABLE_MESSAGE, id_pair_bytes(&message), &value);
        TRY(err == ERR_NOT_FOUND ? ERR_CONFLICT : err);
    }
    err = id_is_none(block->after) ? OK : rows_get(rows, TABLE_SEARCH_BLOCK, id_pair_bytes(&before), &value);
    return err == ERR_NOT_FOUND ? ERR_CONFLICT : err;
}

/* Those which the block knows. */
static enum err forget_edits(struct rows *rows, const struct seal_in *in, const struct search_block *block)
{
    struct id id = block->after;
    struct bytes value;
    enum err err;
    while ((err = search_seek_from(rows, TABLE_SEARCH_EDITED, in->channel, id_next(id), &id, &value)) == OK &&
           !id_less(in->last, id)) {
        struct id_pair key = id_pair(in->channel, id);
        if (bytes_cmp(value, id_bytes(&block->edited)) <= 0) {
            TRY(rows_del(rows, TABLE_SEARCH_EDITED, id_pair_bytes(&key)));
        }
    }
    return none_is_ok(err);
}

/* An edited block may have become too large for one row: then it takes the first of its messages, and the old one keeps
 * the others. */
static enum err shorten(struct rows *rows, const struct seal_in *in, struct id old, struct bytes value)
{
    struct id_pair key = id_pair(in->channel, old);
    struct buf row = {0};
    search_block_begin_after(in->last, value, &row);
    enum err err = rows_put(rows, TABLE_SEARCH_BLOCK, id_pair_bytes(&key), buf_bytes(&row));
    buf_free(&row);
    return err;
}

static enum err store_block(struct rows *rows, const struct seal_in *in)
{
    struct id_pair key = id_pair(in->channel, in->last);
    struct search_block block;
    struct bytes value;
    struct id old;
    TRY(search_block_read(in->block, &block) == OK ? OK : ERR_BAD_REQUEST);
    TRY(check_place(rows, in, &block, &old, &value));
    if (!id_is_none(old) && !id_eq(old, in->last)) {
        TRY(shorten(rows, in, old, value));
    }
    TRY(rows_put(rows, TABLE_SEARCH_BLOCK, id_pair_bytes(&key), in->block));
    return forget_edits(rows, in, &block);
}

enum err messages_seal_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct seal_in *in = raw;
    (void)reply;
    if (!id_is_none(in->last)) {
        TRY(store_block(ctx->rows, in));
    }
    if (in->renewed.len > 0) {
        TRY(rows_put(ctx->rows, TABLE_SEARCH_RENEWED, search_renewed_key, in->renewed));
    }
    return in->due.len == 0 ? OK : none_is_ok(rows_del(ctx->rows, TABLE_SEARCH_DUE, in->due));
}

/* ---- what goes with a channel ---- */

enum err search_erase(struct rows *rows, struct id channel)
{
    static const uint8_t tables[] = {TABLE_SEARCH_BLOCK, TABLE_SEARCH_EDITED};
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        struct bytes value;
        struct id id;
        enum err err = search_seek_before(rows, tables[i], channel, search_newest, &id, &value);
        if (err != ERR_NOT_FOUND) {
            struct id_pair key = id_pair(channel, id);
            return err == OK ? rows_del(rows, tables[i], id_pair_bytes(&key)) : err;
        }
    }
    return ERR_NOT_FOUND;
}

/* ---- what always holds ---- */

/* The block has the words of a message, unless the message is marked. */
static enum err check_message(struct rows *rows, const struct search_block *block, const struct message *message)
{
    struct id_pair key = id_pair(message->channel, message->id);
    struct search_bits found, wanted = {{0}};
    struct buf folded = {0}, hashes = {0};
    struct bytes value;
    enum err err = rows_get(rows, TABLE_SEARCH_EDITED, id_pair_bytes(&key), &value);
    if (err != ERR_NOT_FOUND || message->deleted) {
        return none_is_ok(err);
    }
    search_hash(message, block->has_content, &folded, &hashes);
    search_block_find(block, buf_bytes(&hashes), &found);
    search_block_add(block, message->id, &wanted);
    err = ERR_CORRUPT;
    for (size_t i = 0; i < ARRAY_LEN(wanted.b); i++) {
        err = (wanted.b[i] & found.b[i]) != 0 ? OK : err;
    }
    buf_free(&folded);
    buf_free(&hashes);
    return err;
}

static enum err check_block(struct rows *rows, struct id channel, struct id last, const struct search_block *block)
{
    struct id id = block->after;
    struct bytes value;
    enum err err;
    while ((err = search_seek_from(rows, TABLE_MESSAGE, channel, id_next(id), &id, &value)) == OK &&
           !id_less(last, id)) {
        struct message message = {0};
        TRY(field_unpack(message_fields, value, &message));
        TRY(check_message(rows, block, &message));
    }
    return none_is_ok(err);
}

/* Each block begins where the one before it ends. */
enum err search_check(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_SEARCH_BLOCK, BYTES_NONE);
    struct id channel = {{0}}, last = {{0}};
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct search_block block;
        TRY(key.len == 2 * sizeof last.b ? OK : ERR_CORRUPT);
        last = bytes_start_with(key, id_bytes(&channel)) ? last : (struct id){{0}};
        memcpy(channel.b, key.ptr, sizeof channel.b);
        TRY(search_block_read(value, &block));
        TRY(id_eq(block.after, last) ? OK : ERR_CORRUPT);
        memcpy(last.b, key.ptr + sizeof channel.b, sizeof last.b);
        TRY(check_block(rows, channel, last, &block));
    }
    return none_is_ok(err);
}

/* All blocks are made anew. */
enum err search_repair(struct rows *rows)
{
    static const uint8_t tables[] = {TABLE_SEARCH_BLOCK, TABLE_SEARCH_EDITED, TABLE_SEARCH_DUE};
    struct id channel = {{0}};
    struct bytes key, value;
    enum err err;
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        TRY(walk_erase(rows, tables[i], BYTES_NONE));
    }
    while ((err = rows_seek_ge(rows, TABLE_MESSAGE, id_bytes(&channel), &key, &value)) == OK) {
        TRY(key.len == 2 * sizeof channel.b ? OK : ERR_CORRUPT);
        memcpy(channel.b, key.ptr, sizeof channel.b);
        TRY(put_due(rows, 0, channel));
        channel = id_next(channel);
    }
    return none_is_ok(err);
}
