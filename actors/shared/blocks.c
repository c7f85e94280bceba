#include "actors/shared/blocks.h"

#include "actors/shared/id_list.h"
#include "node/base/map.h"
#include "node/base/walk.h"

enum {
    BLOCKS_FETCHED = 1000, /* from remote rows at once; further ones are looked up by author */
    BLOCKS_FEW = 24,       /* see FILTER_ONE_BIT */
    BLOCKS_FILTERED = 60   /* with more, a filter has everybody */
};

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

/* Up to BLOCKS_FEW users set three bits each: with five, about one other user in 100 matches. More users would fill the
 * filter that way, so they set one bit each, and the filter has this flag. */
#define FILTER_ONE_BIT (1ULL << 63)

static uint64_t filter_bits(struct id account, bool has_one_bit)
{
    const uint64_t hash = map_hash(id_bytes(&account)), first = 1ULL << hash % 63;
    return has_one_bit ? first : first | 1ULL << (hash >> 16) % 63 | 1ULL << (hash >> 32) % 63;
}

enum err blocks_filter_load(struct rows *rows, struct id account, uint64_t *out)
{
    struct walk walk = walk_of(rows, TABLE_BLOCKED, id_bytes(&account));
    struct bytes rest, value;
    uint64_t of_few = 0, of_many = FILTER_ONE_BIT;
    *out = 0;
    for (int i = 0; i < BLOCKS_FILTERED; i++) {
        struct id other;
        enum err err = walk_next(&walk, &rest, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(rest.len == sizeof other.b ? OK : ERR_CORRUPT);
        memcpy(other.b, rest.ptr, sizeof other.b);
        of_few |= filter_bits(other, false);
        of_many |= filter_bits(other, true);
        *out = i < BLOCKS_FEW ? of_few : of_many;
    }
    *out = UINT64_MAX;
    return OK;
}

bool blocks_filter_has(uint64_t filter, struct id account)
{
    return (filter_bits(account, (filter & FILTER_ONE_BIT) != 0) & ~filter) == 0;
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
    return blocked ? rows_put(ctx->rows, TABLE_BLOCKED, id_pair_bytes(&key), BYTES_NONE)
                   : rows_del(ctx->rows, TABLE_BLOCKED, id_pair_bytes(&key));
}
