/* Merges the ranges of TABLE_REMINDER_ORDER that a list selects: up to three for each partition, scope and status. */
#include "actors/reminders/order_page.h"

#include <sys/param.h>

#include "node/base/limits.h"
#include "node/base/text.h"

struct order_range {
    struct rows *rows;
    struct order_key at; /* the first reminder that is not taken yet */
    struct reminder_rank last;
    struct reminder *record; /* only of a sparse range: `packed`, decoded */
    struct bytes packed;     /* the record of `at`, if it has been read */
};

struct order_merge {
    const struct page *page;
    const struct order_query *query;
    struct reminder_rank after;
    struct order_range *ranges;
    size_t len;
};

/* The query's scopes that have rows in this partition. */
static unsigned scopes_in(const struct query_context *ctx, const struct order_query *query, unsigned partition)
{
    if (!id_is_none(query->list)) {
        return partition == id_partition(query->list) ? query->scopes : 0;
    }
    return partition == id_partition(ctx->caller.account) ? query->scopes : query->scopes & ~(1U << ORDER_OWN);
}

enum err order_page_is_possible(const struct page *page, const struct order_query *query, bool *out)
{
    struct query_context *ctx = page->ctx;
    *out = query->scopes != 0;
    for (unsigned partition = 1; partition <= ctx->partitions && *out; partition++) {
        if (scopes_in(ctx, query, partition) != 0 && merge_reads(&page->merge, partition)) {
            TRY(index_is_complete(ctx->rows(ctx, partition), &reminder_order, out));
        }
    }
    return OK;
}

/* ---- one range ---- */

/* By completion, the reminders without completed_at come last, from the ranges of the order by creation. */
static bool is_by_creation(const struct order_merge *merge, const struct order_range *range)
{
    return merge->query->sort != SORT_DUE && (range->at.status & ORDER_BY_COMPLETION) == 0;
}

static struct reminder_rank rank_in_page(const struct order_merge *merge, const struct order_range *range)
{
    return is_by_creation(merge, range) ? reminder_rank(RANK_UNDATED, reminder_rank_id(&range->at.rank))
                                        : range->at.rank;
}

/* Moves to the next reminder. Errors: ERR_NOT_FOUND at the end. */
static enum err advance(struct order_range *range)
{
    TRY(range->record != NULL ? order_next_sparse(range->rows, &range->at, range->record, &range->packed)
                              : order_next_row(range->rows, &range->at));
    return memcmp(&range->at.rank, &range->last, sizeof range->last) <= 0 ? OK : ERR_NOT_FOUND;
}

static bool has_sparse_ranges(const struct order_key *key)
{
    return key->scope == ORDER_OWN && key->status == TODO;
}

static enum err add_range(struct order_merge *merge, struct order_range range, int64_t due_min, int64_t due_max)
{
    range.at.rank = reminder_rank(due_min, merge->page->before);
    range.last = reminder_rank(due_max, (struct id){{0}});
    struct reminder_rank start = rank_in_page(merge, &range);
    if (memcmp(&merge->after, &start, sizeof start) > 0) {
        range.at.rank =
            is_by_creation(merge, &range) ? reminder_rank(due_min, reminder_rank_id(&merge->after)) : merge->after;
    }
    if (has_sparse_ranges(&range.at) && (due_min == RANK_DATED || due_min == RANK_UNDATED)) {
        range.record = arena_alloc(merge->page->ctx->arena, sizeof *range.record);
    }
    enum err err = advance(&range);
    if (err == OK) {
        merge->ranges[merge->len++] = range;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err add_status(struct order_merge *merge, struct order_range range)
{
    const struct order_query *query = merge->query;
    if (query->sort == SORT_COMPLETED) {
        struct order_range completed = range;
        completed.at.status |= ORDER_BY_COMPLETION;
        TRY(add_range(merge, completed, RANK_DATED, RANK_UNDATED));
    }
    if (query->sort == SORT_DUE && !has_sparse_ranges(&range.at)) {
        return add_range(merge, range, query->due_min, query->due_max);
    }
    TRY(query->sort == SORT_DUE ? add_range(merge, range, query->due_min, MIN(query->due_max, RANK_UNDATED - 1))
                                : add_range(merge, range, RANK_DATED, RANK_DATED));
    return query->due_max == RANK_UNDATED ? add_range(merge, range, RANK_UNDATED, RANK_UNDATED) : OK;
}

static enum err add_partition(struct order_merge *merge, unsigned partition)
{
    struct query_context *ctx = merge->page->ctx;
    unsigned scopes = scopes_in(ctx, merge->query, partition);
    for (unsigned scope = ORDER_OWN; scope <= ORDER_LIST; scope++) {
        struct id account = scope == ORDER_PUBLIC ? (struct id){{0}} : ctx->caller.account;
        if (scope == ORDER_LIST) {
            account = merge->query->list;
        }
        for (unsigned status = TODO; status <= DONE && (scopes & 1U << scope) != 0; status++) {
            struct order_range range = {.rows = ctx->rows(ctx, partition),
                                        .at = {.account = account, .scope = (uint8_t)scope, .status = (uint8_t)status}};
            TRY((merge->query->statuses & 1U << status) != 0 ? add_status(merge, range) : OK);
        }
    }
    return OK;
}

/* ---- all ranges ---- */

static int compare(const struct order_merge *merge, const struct order_range *a, const struct order_range *b)
{
    if (is_by_creation(merge, a) != is_by_creation(merge, b)) {
        return is_by_creation(merge, a) ? 1 : -1;
    }
    return !is_by_creation(merge, a) ? memcmp(&a->at.rank, &b->at.rank, sizeof a->at.rank)
                                     : memcmp(a->at.rank.id, b->at.rank.id, sizeof a->at.rank.id);
}

/* Takes the first reminder out of all ranges that have it. Sets `out_record` if `out` has it packed. */
static enum err pop(struct order_merge *merge, struct order_range *out, struct reminder *out_record)
{
    *out = merge->ranges[0];
    for (size_t i = 1; i < merge->len; i++) {
        if (compare(merge, &merge->ranges[i], out) < 0) {
            *out = merge->ranges[i];
        }
    }
    if (out->packed.len > 0) {
        *out_record = *out->record;
    }
    for (size_t i = merge->len; i > 0; i--) {
        struct order_range *range = &merge->ranges[i - 1];
        enum err err = compare(merge, range, out) == 0 ? advance(range) : OK;
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err != OK) {
            *range = merge->ranges[--merge->len];
        }
    }
    return OK;
}

/* A page by due time is short only if it is large, and has a cursor only if another reminder matches. */
static enum err fill(struct order_merge *merge, struct reply *reply)
{
    const struct order_query *query = merge->query;
    struct reminder_rank last = merge->after;
    unsigned limit = merge->page->limit, taken = 0, rejected = 0, missed = 0;
    while (merge->len > 0 && missed <= limit + rejected) {
        bool is_full = taken == limit || reply->body.len >= merge->page->bytes_max;
        if (query->sort != SORT_DUE && (is_full || taken + rejected == LIMIT_SCAN_ROWS)) {
            struct id id = reminder_rank_id(&last);
            text_base64url_add(&reply->cursor,
                               query->sort == SORT_CREATED ? id_bytes(&id) : bytes_of(&last, sizeof last));
            break;
        }
        struct order_range first;
        struct reminder r = {0};
        TRY(pop(merge, &first, &r));
        enum err err =
            first.packed.len > 0 ? OK : reminder_load(first.rows, reminder_rank_id(&first.at.rank), &r, &first.packed);
        if (err == ERR_NOT_FOUND && rows_often_miss(first.rows)) { /* go on, so that all misses share one wait */
            missed++;
            continue;
        }
        TRY(err);
        bool is_repeat =
            query->sort == SORT_COMPLETED && is_by_creation(merge, &first) && REMINDER_HAS(&r, completed_at);
        bool matches = !is_repeat && query->matches(query->data, &r, &first.packed);
        if (matches && is_full) {
            text_base64url_add(&reply->cursor, bytes_of(&last, sizeof last));
            break;
        }
        if (matches) {
            reply_item(reply, reminder_fields, first.packed);
        }
        if (!is_full) {
            last = rank_in_page(merge, &first);
        }
        if (query->sort == SORT_CREATED) {
            struct id id = reminder_rank_id(&last);
            merge_note(&merge->page->merge, id_bytes(&id), reply);
        } else if (matches || query->sort != SORT_DUE) {
            merge_note(&merge->page->merge, bytes_of(&last, sizeof last), reply);
        }
        taken += matches;
        rejected += !matches;
    }
    return missed > 0 ? ERR_NOT_FOUND : merge_page(&merge->page->merge, limit, merge->page->bytes_max, reply);
}

enum err order_page_fill(const struct page *page, const struct order_query *query, struct reply *reply)
{
    struct query_context *ctx = page->ctx;
    struct order_merge merge = {.page = page, .query = query};
    size_t scopes = query->scopes == 1U << ORDER_OWN || !id_is_none(query->list) ? 1 : 1 + 2 * (size_t)ctx->partitions;
    TRY(query->sort != SORT_CREATED ? reminders_decode_cursor(query->cursor, &merge.after) : OK);
    merge.ranges = arena_alloc(ctx->arena, scopes * 3 * (DONE + 1) * sizeof *merge.ranges);
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        TRY(merge_reads(&page->merge, partition) ? add_partition(&merge, partition) : OK);
    }
    reply->fields = reminder_fields;
    return fill(&merge, reply);
}
