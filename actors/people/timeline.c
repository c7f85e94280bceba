/* The home timeline: one's own posts and those of everybody whom one follows. Nothing is copied when somebody posts;
 * the walls are merged when the list is read. */
#include "actors/hint.h"
#include "actors/messages/messages.h"
#include "actors/people/inner.h"
#include "actors/people/limits.h"
#include "actors/shared/id_list.h"

static void add_listed_walls(struct page *page, const struct id_list *walls)
{
    for (size_t i = 0; i < id_list_len(walls); i++) {
        struct id wall = id_list_at(walls, i);
        messages_add_wall(page, &wall);
    }
}

/* By wall. */
static enum err add_walls(struct page *page, struct rows *rows, const struct id *me, struct id_list *out_follows)
{
    *out_follows = (struct id_list){.table = TABLE_FOLLOW, .owner = *me, .max = INT32_MAX};
    TRY(id_list_load(rows, page->ctx->arena, out_follows));
    messages_add_wall(page, me);
    add_listed_walls(page, out_follows);
    return OK;
}

/* What is wanted of a page. */
struct chosen {
    struct rows *rows; /* of the reader's partition */
    struct id me;
    struct post_reader posts;
};

/* Among everybody's posts. */
static bool want_followed(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct chosen *chosen = raw;
    struct id wall;
    if (row->value.len != sizeof wall.b) {
        *out_err = ERR_CORRUPT;
        return false;
    }
    memcpy(wall.b, row->value.ptr, sizeof wall.b);
    enum err err = id_eq(wall, chosen->me) ? OK : follow_find(chosen->rows, chosen->me, wall);
    if (err != OK) {
        *out_err = err == ERR_NOT_FOUND ? OK : err;
        return false;
    }
    return messages_want_post(&chosen->posts, row, out_packed, out_err);
}

static enum err open_page(struct page *page, struct query_context *ctx, const struct chosen *chosen, int64_t limit,
                          struct bytes cursor)
{
    TRY(page_open(page, ctx, limit, cursor));
    if (chosen->posts.is_facade) {
        page->bytes_max = LIMIT_ANSWER_BYTES;
    }
    return OK;
}

/* Looks at so many of everybody's posts. *out_done: the page is filled; else it goes on behind them. */
static enum err look_at_public(struct page *page, struct chosen *chosen, unsigned limit, unsigned rows,
                               struct reply *reply, bool *out_done)
{
    page->budget = &rows;
    messages_add_public(page);
    page_hint(page);
    TRY(page_fill(page, message_fields, want_followed, chosen, reply));
    *out_done = reply->cursor.len == 0 || chosen->posts.taken == limit || reply->body.len >= page->bytes_max;
    if (*out_done) {
        return OK;
    }
    struct bytes cursor = arena_copy(page->ctx->arena, buf_bytes(&reply->cursor));
    reply->cursor.len = 0;
    return open_page(page, page->ctx, chosen, limit - chosen->posts.taken, cursor);
}

/* Who follows many finds a page soon among what everybody wrote last, unless they write seldom: then *page goes on by
 * wall, because to look at a post costs about as much as to begin a wall. The first tenth tells how often they write.
 * With remote rows the walls follow at once: they take one round trip, and a longer scan takes several. */
static enum err fill_from_public(struct page *page, struct chosen *chosen, struct reply *reply, bool *out_done)
{
    unsigned limit = page->limit, tenth = LIMIT_SCAN_ROWS / 10;
    TRY(look_at_public(page, chosen, limit, tenth, reply, out_done));
    return *out_done || chosen->posts.taken * 10 < limit || query_has_remote_rows(page->ctx)
               ? OK
               : look_at_public(page, chosen, limit, LIMIT_SCAN_ROWS - tenth, reply, out_done);
}

enum err timeline_fill(struct query_context *ctx, struct id reader, int64_t limit, struct bytes cursor,
                       author_condition *of_facade, struct reply *reply)
{
    struct chosen chosen = {.rows = ctx->rows(ctx, id_partition(reader)), .me = reader};
    struct follow_counts counts;
    struct id_list follows;
    struct page page;
    bool done = false;
    TRY(post_reader_open(ctx, of_facade, &chosen.posts));
    TRY(open_page(&page, ctx, &chosen, limit, cursor));
    TRY(follow_counts_load(chosen.rows, reader, &counts));
    if (counts.following > LIMIT_FOLLOWS_MERGED) {
        TRY(fill_from_public(&page, &chosen, reply, &done));
    }
    if (done) {
        return OK;
    }
    TRY(add_walls(&page, chosen.rows, &chosen.me, &follows));
    if (query_has_remote_rows(ctx)) {
        page_hint(&page);
    }
    return page_fill(&page, message_fields, messages_want_post, &chosen.posts, reply);
}

/* Sends each partition the followed walls that it has. The caller's own partition has the list. */
static void fetch_parts(struct page *page, const struct id_list *follows)
{
    struct query_context *ctx = page->ctx;
    struct buf *walls = arena_zalloc(ctx->arena, (ctx->partitions + 1) * sizeof *walls);
    const unsigned home = id_partition(follows->owner);
    merge_fetch(&page->merge, home, BYTES_NONE);
    for (size_t i = 0; i < id_list_len(follows); i++) {
        struct id wall = id_list_at(follows, i);
        if (id_is_placed(wall, ctx->partitions) && id_partition(wall) != home) {
            buf_add_bytes(&walls[id_partition(wall)], id_bytes(&wall));
        }
    }
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        if (walls[partition].len > 0) {
            merge_fetch(&page->merge, partition, buf_bytes(&walls[partition]));
        }
        buf_free(&walls[partition]);
    }
}

/* Always by wall, so that no strangers' posts are read. */
static enum err fill_from_parts(struct query_context *ctx, const struct person_in *in, struct reply *reply)
{
    struct chosen chosen = {.rows = ctx->rows(ctx, id_partition(ctx->caller.account)), .me = ctx->caller.account};
    struct id_list walls = {.ids = ctx->part != NULL ? ctx->part->args : BYTES_NONE};
    struct page page;
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    TRY(post_reader_open(ctx, NULL, &chosen.posts));
    page.runs_at_data = merge_open(&page.merge, ctx);
    if (walls.ids.len > 0) {
        add_listed_walls(&page, &walls);
    } else {
        TRY(add_walls(&page, chosen.rows, &chosen.me, &walls));
    }
    if (ctx->part == NULL) {
        fetch_parts(&page, &walls);
    }
    TRY(page_split(&page));
    page_hint(&page);
    return page_fill(&page, message_fields, messages_want_post, &chosen.posts, reply);
}

enum err timeline_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct person_in *in = raw;
    TRY(id_is_placed(ctx->caller.account, ctx->partitions) ? OK : ERR_UNAUTHORIZED); /* the operator has no account */
    TRY(messages_add_position(ctx, reply));
    if (ctx->may_fetch_parts || ctx->part != NULL) {
        return fill_from_parts(ctx, in, reply);
    }
    return timeline_fill(ctx, ctx->caller.account, in->limit, in->cursor, NULL, reply);
}
