#include "actors/facades/facade.h"

#include "actors/auth/auth.h"
#include "actors/reminders/record.h"
#include "actors/reminders/role.h"
#include "actors/shared/page.h"
#include "node/base/text.h"

const struct facade *const facades[] = {&remindme_facade, &tasks_facade,        &beanstalkd_facade,
                                        &minitwit_facade, &minitwit_api_facade, &beep_facade,
                                        &chat_facade,     &sqs_facade,          NULL};

const struct facade *facade_find(struct bytes name)
{
    for (size_t i = 0; facades[i] != NULL; i++) {
        if (bytes_is(name, facades[i]->name)) {
            return facades[i];
        }
    }
    return NULL;
}

const struct field facade_hears_fields[] = {FIELD_STRING(1, facade_hears, what, 0, 0, FIELD_TEXT), FIELDS_END};

struct id facade_stream_name(const struct facade_in *in)
{
    struct bytes opened = form_text(&in->query, "uid");
    struct digest digest = digest_of(BYTES_LIT("stream"), opened.len > 0 ? opened : form_text(&in->form, "uid"));
    struct id name;
    _Static_assert(sizeof name.b == sizeof digest.b, "a digest stands for an id");
    memcpy(name.b, digest.b, sizeof name.b);
    return name;
}

struct buf *facade_json(struct reply *reply, int status)
{
    reply->status = (uint16_t)status;
    reply->type = "application/json; charset=utf-8";
    reply->body.len = 0;
    return &reply->body;
}

void facade_text(struct reply *reply, int status, const char *type, const char *text)
{
    reply->status = (uint16_t)status;
    reply->type = type;
    reply->body.len = 0;
    buf_add_str(&reply->body, text);
}

/* ---- text ---- */

static size_t character(struct bytes text)
{
    size_t len = 1;
    while (len < text.len && (text.ptr[len] & 0xc0) == 0x80) {
        len++;
    }
    return len;
}

struct bytes facade_line(struct bytes text, struct arena *arena)
{
    uint8_t *to = arena_alloc(arena, text.len + 1);
    size_t len = 0;
    if (!text_has_controls(text)) {
        return text;
    }
    while (text.len > 0) {
        struct bytes one = bytes_of(text.ptr, character(text));
        if (text_has_controls(one)) {
            to[len++] = ' ';
        } else {
            memcpy(to + len, one.ptr, one.len);
            len += one.len;
        }
        text = bytes_of(text.ptr + one.len, text.len - one.len);
    }
    return bytes_of(to, len);
}

struct bytes facade_cut(struct bytes text, size_t most)
{
    size_t len = text.len < most ? text.len : most;
    while (len > 0 && len < text.len && (text.ptr[len] & 0xc0) == 0x80) {
        len--;
    }
    return bytes_of(text.ptr, len);
}

/* ---- lists ---- */

struct reminder_collector {
    struct facade_ids *ids;
    struct author_filter authors;
};

static bool want_reminder(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct reminder_collector *collector = ctx;
    struct reminder r = {0};
    bool is_shown = false;
    enum err err = reminder_load(row->rows, row->id, &r, out_packed);
    *out_err = err == OK ? reminder_is_in_lists(&collector->authors, row->rows, &r, &is_shown) : err;
    *out_packed = BYTES_NONE;
    if (is_shown) {
        collector->ids->list[collector->ids->len++] = row->id;
    }
    return is_shown;
}

static bool want_account(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct facade_ids *ids = ctx;
    struct account account = {0};
    enum err err = account_find(row->rows, row->id, &account);
    *out_err = err == ERR_NOT_FOUND ? OK : err;
    *out_packed = BYTES_NONE;
    if (err == OK) {
        ids->list[ids->len++] = row->id;
    }
    return err == OK;
}

static enum err collect(struct page *page, struct facade_ids *out,
                        bool (*want)(void *ctx, const struct page_row *row, struct bytes *out_packed,
                                     enum err *out_err),
                        void *ctx)
{
    struct reply unused = {0};
    *out = (struct facade_ids){page->ctx, arena_alloc(page->ctx->arena, page->limit * sizeof(struct id)), 0};
    page_hint(page);
    enum err err = page_fill(page, NULL, want, ctx, &unused);
    reply_close(&unused);
    return err;
}

enum err facade_reminders(struct query_context *ctx, unsigned from, struct id who, unsigned limit, unsigned *budget,
                          struct facade_ids *out)
{
    struct page page;
    struct bytes prefix = arena_copy(ctx->arena, id_bytes(&who));
    TRY(page_open(&page, ctx, limit, BYTES_NONE));
    page.budget = budget;
    if ((from & FACADE_OWN) != 0) {
        page_add(&page, id_partition(who), TABLE_REMINDER_BY_OWNER, prefix);
    }
    if ((from & FACADE_PUBLIC) != 0) {
        page_add_all(&page, TABLE_REMINDER_PUBLIC, BYTES_NONE);
    }
    if ((from & FACADE_ASSIGNED) != 0) {
        page_add_all(&page, TABLE_REMINDER_BY_ASSIGNEE, prefix);
    }
    struct reminder_collector collector = {.ids = out};
    TRY(author_filter_open(ctx, NULL, &collector.authors));
    return collect(&page, out, want_reminder, &collector);
}

enum err facade_accounts(struct query_context *ctx, unsigned limit, unsigned *budget, struct facade_ids *out)
{
    struct page page;
    TRY(page_open(&page, ctx, limit, BYTES_NONE));
    page.budget = budget;
    page_add_all(&page, TABLE_ACCOUNT, BYTES_NONE);
    return collect(&page, out, want_account, out);
}

enum err facade_next(struct bytes *records, const struct field *fields, void *out)
{
    uint32_t len;
    if (records->len == 0) {
        return ERR_NOT_FOUND;
    }
    CHECK(records->len >= sizeof len);
    memcpy(&len, records->ptr, sizeof len);
    struct bytes packed = bytes_of(records->ptr + sizeof len, len);
    *records = bytes_of(packed.ptr + len, records->len - sizeof len - len);
    return field_unpack(fields, packed, out);
}

enum err facade_read_strictly(const struct facade_body *body, struct form *out)
{
    if (form_is_media_type(body->type, "application/json")) {
        return form_decode_json(body->bytes, body->arena, out, body->why);
    }
    TRY(form_is_media_type(body->type, "application/x-www-form-urlencoded") ? OK : ERR_UNSUPPORTED_MEDIA_TYPE);
    form_decode_urlencoded(body->bytes, body->arena, out);
    return OK;
}

enum err facade_read_leniently(const struct facade_body *body, struct form *out)
{
    enum err err = facade_read_strictly(body, out);
    return err == ERR_UNSUPPORTED_MEDIA_TYPE ? OK : err;
}
