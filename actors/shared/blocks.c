#include "actors/shared/blocks.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/shared/id_list.h"
#include "node/base/endian.h"
#include "node/base/map.h"
#include "node/base/walk.h"

enum { BLOCKS_FETCHED = 1000 /* from remote rows at once; further ones are looked up by author */ };

enum err contact_blocks(struct rows *rows, struct id account, struct id other, bool *out)
{
    struct id_pair key = id_pair(account, other);
    struct bytes value;
    enum err err = rows_get(rows, TABLE_BLOCKED, id_pair_bytes(&key), &value);
    *out = err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

static struct id_list list_of(struct id account)
{
    return (struct id_list){.table = TABLE_BLOCKED, .owner = account, .max = BLOCKS_FETCHED};
}

/* Uses the list that the query's parts need anyway. Returns false if the rows must be read. */
static bool open_fetched(struct query_context *ctx, struct rows *rows, struct blocks *out)
{
    struct id_list list = list_of(out->account);
    if (id_list_fetch(rows, &list) != PART_READY || id_list_len(&list) > BLOCKS_FETCHED) {
        return false;
    }
    if (id_list_len(&list) > 0) {
        struct id_list *kept = arena_alloc(ctx->arena, sizeof *kept);
        *kept = list;
        out->rows = id_list_rows_init(arena_alloc(ctx->arena, sizeof(struct id_list_rows)), kept);
    }
    return true;
}

/* Most people block nobody: then no list asks for each author. */
enum err blocks_open(struct query_context *ctx, struct blocks *out)
{
    struct bytes rest, value;
    *out = (struct blocks){.account = ctx->caller.account};
    if (!id_is_placed(out->account, ctx->partitions)) {
        return OK; /* the operator, and who is not signed in */
    }
    ctx->reads_blocks = true;
    struct rows *rows = ctx->rows(ctx, id_partition(out->account));
    if (ctx->may_fetch_parts && open_fetched(ctx, rows, out)) {
        return OK;
    }
    struct walk walk = walk_of(rows, TABLE_BLOCKED, id_bytes(&out->account));
    enum err err = walk_next(&walk, &rest, &value);
    out->rows = err == OK ? rows : NULL;
    if (err == OK) {
        HINT(rows, PROBE_PREFIX, .table = TABLE_BLOCKED, .id = out->account, .limit = BLOCKS_FETCHED);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err blocks_has(const struct blocks *blocks, struct id account, bool *out)
{
    *out = false;
    return blocks->rows == NULL ? OK : contact_blocks(blocks->rows, blocks->account, account, out);
}

enum err blocks_list(struct query_context *ctx, struct bytes *out)
{
    struct id_list list = list_of(ctx->caller.account);
    TRY(id_list_load(ctx->rows(ctx, id_partition(list.owner)), ctx->arena, &list));
    *out = list.ids;
    return id_list_len(&list) > BLOCKS_FETCHED ? ERR_TOO_LARGE : OK;
}

static uint32_t hash_of(struct id account)
{
    return (uint32_t)map_hash(id_bytes(&account));
}

/* The list comes from another node, so its length is not trusted. */
static struct bytes hash_all(struct arena *arena, const struct id_list *list)
{
    const size_t len = MIN(id_list_len(list), BLOCKS_FETCHED + 1);
    if (len == 0) {
        return BYTES_NONE;
    }
    uint32_t *hashes = arena_alloc(arena, len * sizeof *hashes);
    for (size_t i = 0; i < len; i++) {
        hashes[i] = hash_of(id_list_at(list, i));
    }
    return bytes_of(hashes, len * sizeof *hashes);
}

enum err blocks_renew(struct query_context *ctx, struct blocks *blocks)
{
    struct id_list list = list_of(ctx->caller.account);
    struct rows *rows = ctx->rows(ctx, id_partition(list.owner));
    if (!rows_are_remote(rows)) {
        return blocks_open(ctx, blocks);
    }
    struct walk walk = walk_of(rows, TABLE_BLOCKED, id_bytes(&list.owner));
    struct bytes rest, value;
    enum err err = blocks->kept.len > 0 ? OK : walk_next(&walk, &rest, &value); /* cheaper than an empty list */
    err = err == OK ? id_list_load(rows, ctx->arena, &list) : err;
    *blocks = (struct blocks){.account = list.owner, .kept = hash_all(ctx->arena, &list)};
    return err == ERR_NOT_FOUND ? OK : err;
}

static bool may_be_kept(struct bytes hashes, struct id account)
{
    const uint32_t hash = hash_of(account);
    bool matches = hashes.len > BLOCKS_FETCHED * sizeof hash;
    for (size_t at = 0; at < hashes.len && !matches; at += sizeof hash) {
        matches = memcmp(hashes.ptr + at, &hash, sizeof hash) == 0;
    }
    return matches;
}

enum err blocks_has_kept(struct query_context *ctx, const struct blocks *blocks, struct id account, bool *out)
{
    if (blocks->kept.len > 0 && may_be_kept(blocks->kept, account)) {
        return contact_blocks(ctx->rows(ctx, id_partition(blocks->account)), blocks->account, account, out);
    }
    return blocks_has(blocks, account, out);
}

enum err blocks_set(struct command_context *ctx, struct id account, struct id other, bool blocked)
{
    struct id_pair key = id_pair(account, other);
    bool before;
    TRY(contact_blocks(ctx->rows, account, other, &before));
    if (before == blocked) {
        return OK;
    }
    context_touch(ctx, account); /* its streams look again whom it blocks */
    if (ctx->known >= WALL_BLOCKS_SINCE) {
        uint8_t version[sizeof(uint64_t)];
        put_be(version, sizeof version, ctx->version);
        TRY(rows_put(ctx->rows, TABLE_BLOCKS_VERSION, id_bytes(&account), bytes_of(version, sizeof version)));
    }
    return blocked ? rows_put(ctx->rows, TABLE_BLOCKED, id_pair_bytes(&key), BYTES_NONE)
                   : rows_del(ctx->rows, TABLE_BLOCKED, id_pair_bytes(&key));
}

enum err blocks_version(struct rows *rows, struct id account, uint64_t *out)
{
    struct bytes value;
    *out = 0;
    enum err err = rows_get(rows, TABLE_BLOCKS_VERSION, id_bytes(&account), &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(value.len == sizeof *out ? OK : ERR_CORRUPT);
    *out = get_be(value.ptr, sizeof *out);
    return OK;
}
