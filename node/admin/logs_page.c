#include "node/admin/logs_page.h"

#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/base/when.h"
#include "node/codec/field.h"
#include "node/logs/limits.h"
#include "node/logs/log_query.h"
#include "node/modules/logs/log_searches.h"

enum { LINES = 100 };

struct logs_in {
    struct fieldset set;
    struct bytes q, since, until, cursor, after;
    int64_t limit;
};
const struct field logs_in_fields[] = {
    FIELD_STRING(1, logs_in, q, 0, LIMIT_LOG_QUERY_BYTES, FIELD_QUERY | FIELD_IN_BYTES | FIELD_TEXT),
    FIELD_STRING(2, logs_in, since, 1, 40, FIELD_QUERY),
    FIELD_STRING(3, logs_in, until, 1, 40, FIELD_QUERY),
    FIELD_INT(4, logs_in, limit, 1, LIMIT_LOG_LINES, FIELD_QUERY),
    FIELD_CURSOR(5, logs_in),
    FIELD_STRING(6, logs_in, after, 0, LIMIT_CURSOR_CHARS, FIELD_QUERY),
    FIELDS_END};

/* A date, or how long ago: 90s, 15m, 1h, 7d. */
static bool read_when(struct bytes text, int64_t now_ms, int64_t *out_ms)
{
    uint64_t ago_ms = 0;
    if (when_parse(text, out_ms) || when_parse_day(text, out_ms)) {
        return true;
    }
    bool lacks_unit = text_parse_u64(text, &ago_ms);
    if (lacks_unit || !quantity_parse(text, QUANTITY_MS, 0, INT64_MAX, &ago_ms, NULL)) {
        return false;
    }
    *out_ms = (int64_t)ago_ms > now_ms ? 0 : now_ms - (int64_t)ago_ms;
    return true;
}

static int refuse(struct page_out *out, const char *name, const char *code, const char *detail)
{
    field_errors_add(out->errors, out->arena, name, code, detail);
    out->err = ERR_INVALID_FIELDS;
    return 422;
}

static void give_up(void *work)
{
    log_search_abandon(work);
}

static void done(void *data, struct bytes page)
{
    struct page_wait *wait = data;
    wait->done(wait, page);
}

static bool is_query(const struct node *node, struct bytes text, struct buf *why)
{
    struct log_query query;
    bool good = log_query_parse(text, log_mask_of(node->log), &query, why);
    log_query_close(&query);
    return good;
}

int logs_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    static const char when[] = "The time must be RFC 3339, or a duration before now like 90s, 15m, 1h or 7d";
    struct logs_in in = {.limit = LINES};
    struct log_search_ask ask = {.until_ms = INT64_MAX, .done = done, .data = out->wait};
    struct log_search *search;
    struct buf why = {0};
    int64_t now_ms = log_now_ms(node->log);
    out->err = field_decode_query(logs_in_fields, request->query, out->arena, &in, out->errors);
    if (out->err != OK) {
        return 422;
    }
    if (in.since.len > 0 && !read_when(in.since, now_ms, &ask.since_ms)) {
        return refuse(out, "?since", "not_a_time", when);
    }
    if (in.until.len > 0 && !read_when(in.until, now_ms, &ask.until_ms)) {
        return refuse(out, "?until", "not_a_time", when);
    }
    if (!is_query(node, in.q, &why)) {
        buf_add_char(&why, 0);
        const char *text = (const char *)arena_copy(out->arena, buf_bytes(&why)).ptr;
        buf_free(&why);
        return refuse(out, "?q", "not_a_query", text);
    }
    buf_free(&why);
    ask.query = in.q;
    ask.cursor = in.cursor;
    ask.after = in.after;
    ask.most = (unsigned)in.limit;
    out->err = log_search_start(out->worker, &ask, &search);
    if (out->err != OK) {
        return 400;
    }
    out->type = "application/x-ndjson";
    out->wait->ignores_preconditions = true;
    out->wait->give_up = give_up;
    out->wait->work = search;
    return 0;
}
