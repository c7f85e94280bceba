/* Selects the reminders that are due first. */
#include "actors/reminders/by_due.h"

#include "node/base/text.h"

struct candidate {
    struct reminder_rank rank;
    struct bytes packed;
};

struct selection {
    reminder_filter *matches;
    void *data;
    enum reminder_sort sort;
    struct reminder_rank after;
    struct candidate *list; /* sorted */
    size_t len, cap;
};

static bool is_before(const struct reminder_rank *a, const struct reminder_rank *b)
{
    return memcmp(a, b, sizeof *a) < 0;
}

static void insert(struct selection *selection, const struct candidate *candidate)
{
    if (selection->len < selection->cap) {
        selection->len++;
    }
    size_t at = selection->len - 1;
    for (; at > 0 && is_before(&candidate->rank, &selection->list[at - 1].rank); at--) {
        selection->list[at] = selection->list[at - 1];
    }
    selection->list[at] = *candidate;
}

/* A `want` of page_fill that takes nothing into the reply. */
static bool consider(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct selection *selection = ctx;
    struct reminder r = {0};
    *out_err = reminder_load(row->rows, row->id, &r, out_packed);
    if (*out_err != OK) {
        return false;
    }
    struct candidate candidate = {reminder_rank_of(&r, selection->sort), *out_packed};
    bool fits =
        selection->len < selection->cap || is_before(&candidate.rank, &selection->list[selection->len - 1].rank);
    if (fits && is_before(&selection->after, &candidate.rank) &&
        selection->matches(selection->data, &r, &candidate.packed)) {
        insert(selection, &candidate);
    }
    return false;
}

static bool decode(struct bytes cursor, uint8_t *out, size_t size)
{
    size_t len;
    return text_base64url_decode(cursor, out, size, &len) && len == size;
}

enum err reminders_decode_cursor(struct bytes cursor, struct reminder_rank *out)
{
    return cursor.len == 0 || decode(cursor, (uint8_t *)out, sizeof *out) ? OK : ERR_INVALID_CURSOR;
}

enum err reminders_page_by_due(struct page *page, enum reminder_sort sort, struct bytes cursor,
                               reminder_filter *matches, void *data, struct reply *reply)
{
    size_t limit = page->limit;
    struct selection selection = {.matches = matches, .data = data, .sort = sort, .cap = limit + 1};
    TRY(reminders_decode_cursor(cursor, &selection.after));
    selection.list = arena_alloc(page->ctx->arena, selection.cap * sizeof *selection.list);
    page->limit = LIMIT_SCAN_ROWS;
    page->runs_at_data = false; /* the selection is merged, not the scan */
    do {
        reply->cursor.len = 0;
        TRY(page_fill(page, reminder_fields, consider, &selection, reply));
    } while (reply->cursor.len > 0 && decode(buf_bytes(&reply->cursor), page->before.b, sizeof page->before.b));
    size_t taken = 0;
    while (taken < selection.len && taken < limit && reply->body.len < page->bytes_max) {
        reply_item(reply, reminder_fields, selection.list[taken].packed);
        merge_note(&page->merge, bytes_of(&selection.list[taken++].rank, sizeof(struct reminder_rank)), reply);
    }
    if (taken < selection.len) {
        text_base64url_add(&reply->cursor, bytes_of(&selection.list[taken - 1].rank, sizeof(struct reminder_rank)));
    }
    return merge_page(&page->merge, limit, page->bytes_max, reply);
}
