#include "actors/shared/page.h"

#include <sys/param.h>

#include "node/base/limits.h"
#include "node/base/text.h"

struct page_source {
    unsigned partition;
    uint8_t table;
    struct bytes prefix;
    struct id at;       /* the newest id not yet taken, */
    struct bytes value; /* and its row's value */
    bool done, hinted;
};

enum err page_open(struct page *page, struct query_context *ctx, int64_t limit, struct bytes cursor)
{
    size_t len;
    *page = (struct page){
        .ctx = ctx, .limit = limit > 0 ? (unsigned)limit : LIMIT_PAGE_DEFAULT, .bytes_max = LIMIT_PAGE_BYTES};
    if (cursor.len == 0) {
        memset(page->before.b, 0xff, sizeof page->before.b);
        return OK;
    }
    return text_base64url_decode(cursor, page->before.b, sizeof page->before.b, &len) && len == sizeof page->before.b
               ? OK
               : ERR_INVALID_CURSOR;
}

/* Moves a source to its newest id before `before`. */
static enum err seek(struct page *page, struct page_source *source, struct id before)
{
    struct bytes key, value;
    uint8_t bound[LIMIT_KEY_BYTES];
    size_t len = source->prefix.len;
    TRY(len + sizeof before.b <= sizeof bound ? OK : ERR_BAD_REQUEST);
    memcpy(bound, len > 0 ? source->prefix.ptr : bound, len);
    memcpy(bound + len, before.b, sizeof before.b);
    struct rows *rows = page->ctx->rows(page->ctx, source->partition);
    enum err err = rows_seek_lt(rows, source->table, bytes_of(bound, len + sizeof before.b), &key, &value);
    source->done = err == ERR_NOT_FOUND || (err == OK && !bytes_start_with(key, source->prefix));
    if (err == OK && !source->done) {
        if (key.len != len + sizeof source->at.b) {
            return ERR_CORRUPT;
        }
        memcpy(source->at.b, key.ptr + len, sizeof source->at.b);
        source->value = value;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

void page_add(struct page *page, unsigned partition, uint8_t table, struct bytes prefix)
{
    if (page->len == page->cap) {
        size_t cap = page->cap == 0 ? 2 * (size_t)page->ctx->partitions + 2 : page->cap * 2;
        struct page_source *grown = arena_zalloc(page->ctx->arena, cap * sizeof *grown);
        if (page->len > 0) {
            memcpy(grown, page->sources, page->len * sizeof *grown);
        }
        page->sources = grown;
        page->cap = cap;
    }
    page->sources[page->len++] = (struct page_source){.partition = partition, .table = table, .prefix = prefix};
}

void page_add_all(struct page *page, uint8_t table, struct bytes prefix)
{
    for (unsigned partition = 1; partition <= page->ctx->partitions; partition++) {
        page_add(page, partition, table, prefix);
    }
    page->runs_at_data = true;
}

enum err page_split(struct page *page)
{
    if (page->merge.state == NULL) {
        if (!merge_open(&page->merge, page->ctx)) {
            return OK;
        }
        for (size_t i = 0; i < page->len; i++) {
            merge_fetch(&page->merge, page->sources[i].partition, BYTES_NONE);
        }
    }
    size_t len = 0;
    for (size_t i = 0; i < page->len; i++) {
        if (merge_reads(&page->merge, page->sources[i].partition)) {
            page->sources[len++] = page->sources[i];
        }
    }
    page->len = len;
    return merge_ready(&page->merge);
}

void page_hint(struct page *page)
{
    unsigned share = page->budget == NULL || page->len == 0 ? 0 : 2 * *page->budget / (unsigned)page->len;
    struct buf prefixes = {0};
    for (size_t i = 0; i < page->len; i++) {
        const struct page_source *first = &page->sources[i];
        struct rows *rows = page->ctx->rows(page->ctx, first->partition);
        int64_t count = 0;
        if (first->hinted || !rows_are_remote(rows)) {
            continue;
        }
        prefixes.len = 0;
        for (size_t j = i; j < page->len; j++) {
            struct page_source *source = &page->sources[j];
            if (source->partition == first->partition && source->table == first->table &&
                source->prefix.len == first->prefix.len) {
                buf_add_bytes(&prefixes, source->prefix);
                source->hinted = true;
                count++;
            }
        }
        HINT(rows, PROBE_PAGE, .table = first->table, .prefixes = buf_bytes(&prefixes), .number = count,
             .from = page->before, .limit = MAX(page->limit, share));
    }
    buf_free(&prefixes);
}

/* The sources are a heap: none has a newer id than the one at half its place, so the first one has the newest of all.
 * Those that are done leave. */
static void sink(struct page *page, size_t at)
{
    struct page_source source = page->sources[at];
    for (size_t next = 2 * at + 1; next < page->len; next = 2 * at + 1) {
        const struct page_source *pair = &page->sources[next];
        next += next + 1 < page->len && memcmp(pair[1].at.b, pair[0].at.b, sizeof source.at.b) > 0;
        if (memcmp(page->sources[next].at.b, source.at.b, sizeof source.at.b) <= 0) {
            break;
        }
        page->sources[at] = page->sources[next];
        at = next;
    }
    page->sources[at] = source;
}

enum err page_begin(struct page *page)
{
    size_t len = 0;
    for (size_t i = 0; i < page->len; i++) {
        TRY(seek(page, &page->sources[i], page->before));
        if (!page->sources[i].done) {
            page->sources[len++] = page->sources[i];
        }
    }
    page->len = len;
    for (size_t i = len / 2; i > 0; i--) {
        sink(page, i - 1);
    }
    return OK;
}

bool page_peek(const struct page *page, struct id *out_id, struct bytes *out_value)
{
    if (page->len > 0) {
        *out_id = page->sources[0].at;
        *out_value = page->sources[0].value;
    }
    return page->len > 0;
}

/* Goes on behind this id, which several sources may have. */
enum err page_pass(struct page *page, struct id id)
{
    while (page->len > 0 && id_eq(page->sources[0].at, id)) {
        TRY(seek(page, &page->sources[0], id));
        if (page->sources[0].done) {
            page->sources[0] = page->sources[--page->len];
        }
        sink(page, 0);
    }
    return OK;
}

/* How many rows may be looked at. Beginning counts too: an index begun costs a fraction of a row. */
static unsigned rows_left(const struct page *page)
{
    unsigned begun = (unsigned)(page->len + 3) / 4;
    if (page->budget == NULL) {
        return LIMIT_SCAN_ROWS;
    }
    *page->budget -= *page->budget < begun ? *page->budget : begun;
    return *page->budget < LIMIT_SCAN_ROWS ? *page->budget : LIMIT_SCAN_ROWS;
}

enum err page_fill(struct page *page, const struct field *fields,
                   bool (*want)(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err),
                   void *ctx, struct reply *reply)
{
    bool is_merged = page->runs_at_data && page->budget == NULL && fields != NULL;
    TRY(is_merged ? page_split(page) : OK);
    unsigned taken = 0, scanned = 0, most = rows_left(page);
    reply->fields = fields;
    struct id id = {{0}};
    unsigned missed = 0, rejected = 0;
    if (most > 0) {
        TRY(page_begin(page));
    }
    while (page->len > 0 && taken < page->limit && scanned < most) {
        const struct page_source *source = &page->sources[0];
        struct bytes packed;
        enum err err = OK;
        id = source->at;
        if (!id_is_placed(id, page->ctx->partitions)) {
            return ERR_CORRUPT;
        }
        unsigned partition = page->has_records ? source->partition : id_partition(id);
        struct page_row row = {page->ctx->rows(page->ctx, partition), id, source->prefix, source->value};
        if (want(ctx, &row, &packed, &err)) {
            reply_item(reply, fields, packed);
            taken++;
        } else {
            rejected += err == OK;
        }
        if (err == ERR_NOT_FOUND && rows_often_miss(row.rows)) { /* go on, so that all misses share one wait */
            missed++;
            taken += missed > rejected; /* a filter may miss as many more as it has rejected */
        } else if (err != OK) {
            return err;
        }
        scanned++;
        if (is_merged) {
            merge_note(&page->merge, id_bytes(&id), reply);
        }
        TRY(page_pass(page, id));
        if (reply->body.len >= page->bytes_max) {
            break;
        }
    }
    if (missed > 0) {
        return ERR_NOT_FOUND;
    }
    if (page->budget != NULL) {
        *page->budget -= scanned;
    }
    if (page->len > 0 && most > 0) {
        text_base64url_add(&reply->cursor, id_bytes(&id));
    }
    return is_merged ? merge_page(&page->merge, page->limit, page->bytes_max, reply) : OK;
}

bool page_want_all(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    (void)ctx;
    *out_packed = row->value;
    *out_err = OK;
    return true;
}

enum err probe_page(const struct probe *probe, const struct hint *hint)
{
    struct probe_context context;
    struct page page = {.ctx = probe_context(&context, probe), .before = hint->from};
    TRY(hint->number >= 1 && (uint64_t)hint->number <= MAX(hint->prefixes.len, 1) ? OK : ERR_BAD_REQUEST);
    size_t len = hint->prefixes.len / (size_t)hint->number;
    TRY(len + sizeof hint->from.b <= LIMIT_KEY_BYTES ? OK : ERR_BAD_REQUEST);
    for (size_t i = 0; i < (size_t)hint->number; i++) {
        page_add(&page, probe->partition, (uint8_t)hint->table,
                 len == 0 ? BYTES_NONE : bytes_of(hint->prefixes.ptr + i * len, len));
    }
    TRY(page_begin(&page));
    for (int64_t i = 0; i < MIN(hint->limit, LIMIT_SCAN_ROWS) && page.len > 0; i++) {
        TRY(page_pass(&page, page.sources[0].at));
    }
    return OK;
}
