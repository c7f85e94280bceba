/* One page of a list, newest first, merged from index tables of one or more partitions. Every index ends its keys with
 * the 16-byte id of the record, so byte order is time order; an optional prefix selects a part of the index. The
 * cursor holds the last id that the page looked at; clients treat it as opaque. */
#ifndef BELFRY_ACTORS_PAGE_H
#define BELFRY_ACTORS_PAGE_H

#include "actors/hint.h"
#include "actors/kind.h"
#include "actors/shared/merge.h"

/* Every paged list ends, with a cursor, behind the item that reaches this size. */
#define LIMIT_PAGE_BYTES ((size_t)1024 * 1024)

struct page_source;

struct page {
    struct query_context *ctx;
    unsigned limit;
    size_t bytes_max; /* of the reply: LIMIT_PAGE_BYTES, or more for clients that have no cursors */
    unsigned *budget; /* rows that may still be looked at in all pages of an answer; NULL: this is the only one */
    bool has_records; /* in the indexes' values: the partitions of the ids are not read */
    struct id before; /* only ids before this one */
    struct page_source *sources;
    size_t len, cap;
    bool runs_at_data; /* page_fill calls page_split. Clear it if `want` has effects that the query uses later */
    struct part_merge merge;
};

/* limit 0: the default. Errors: ERR_INVALID_CURSOR. */
enum err page_open(struct page *page, struct query_context *ctx, int64_t limit, struct bytes cursor) MUST_USE;
/* Adds an index of one partition, below a prefix (may be empty). */
void page_add(struct page *page, unsigned partition, uint8_t table, struct bytes prefix);
/* Adds it for every data partition, and sets runs_at_data. */
void page_add_all(struct page *page, uint8_t table, struct bytes prefix);
/* Opens page->merge, unless it is open, and drops the indexes that other nodes read. Errors: as merge_ready. */
enum err page_split(struct page *page) MUST_USE;
/* With remote rows: lets each partition's leader merge its indexes, so that the page's rows come in one round trip and
 * many indexes cost little more than one row each. Call it after the last page_add. A query needs it only for indexes
 * that it learns of in another partition. */
void page_hint(struct page *page);

/* A row of an index. What it points to is good as long as the query. */
struct page_row {
    struct rows *rows; /* of the id's partition; with has_records, of the index's */
    struct id id;
    struct bytes prefix, value; /* the index's, and the row's own */
};
/* Asks want for each id, newest first and each once, until the page is full or LIMIT_SCAN_ROWS were
 * looked at, or the budget is spent; want gives the packed record, or false, with an error if there was one. */
enum err page_fill(struct page *page, const struct field *fields,
                   bool (*want)(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err),
                   void *ctx, struct reply *reply) MUST_USE;
/* In place of page_fill, for a list with an order of its own: page_begin, then page_peek and page_pass in turn. */
enum err page_begin(struct page *page) MUST_USE;
/* Gives the newest row that is not passed yet. Returns false at the end. */
bool page_peek(const struct page *page, struct id *out_id, struct bytes *out_value);
enum err page_pass(struct page *page, struct id id) MUST_USE;
/* A `want` that takes every row's value as the record. */
bool page_want_all(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err);

enum err probe_page(const struct probe *probe, const struct hint *hint);

#endif
