/* The accounts for administrators: a list, newest first, or those of it that fit a search. */
#include "actors/auth/claim.h"
#include "actors/auth/inner.h"
#include "actors/auth/limits.h"
#include "actors/auth/login.h"
#include "actors/shared/page.h"
#include "node/base/limits.h"
#include "node/base/text.h"

const struct field list_users_fields[] = {
    FIELD_INT(1, list_users, limit, 1, LIMIT_PAGE, FIELD_QUERY),
    FIELD_CURSOR(2, list_users),
    FIELD_STRING(3, list_users, q, 1, LIMIT_EMAIL_BYTES, FIELD_QUERY | FIELD_IN_BYTES | FIELD_TEXT),
    FIELD_ENUM(4, list_users, role, account_roles, FIELD_QUERY),
    FIELD_BOOL(5, list_users, disabled, FIELD_QUERY),
    FIELD_BOOL(6, list_users, bot, FIELD_QUERY),
    FIELD_STRING(7, list_users, email, 1, LIMIT_EMAIL_BYTES, FIELD_QUERY | FIELD_IN_BYTES),
    FIELDS_END};
#define HAS(member) FIELD_HAS(list_users_fields, in, struct list_users, member)

struct filter {
    const struct list_users *in;
    struct buf needle, hay;
    struct id id; /* that the search names; none: it is no id */
};

/* In whichever of its names the search is. */
static bool is_named(struct filter *filter, const struct account *account)
{
    const struct bytes names[] = {account->username, account->email, account->first_name, account->last_name};
    filter->hay.len = 0;
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (!text_fold(names[i], &filter->hay)) {
            return false;
        }
        buf_add_char(&filter->hay, '\n');
    }
    return memmem(filter->hay.ptr, filter->hay.len, filter->needle.ptr, filter->needle.len) != NULL;
}

static bool want(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct filter *filter = ctx;
    const struct list_users *in = filter->in;
    struct account account = {0};
    enum err err = rows_get(row->rows, TABLE_ACCOUNT, id_bytes(&row->id), out_packed);
    if (err == OK) {
        err = field_unpack(account_fields, *out_packed, &account);
    }
    *out_err = err;
    return err == OK && !account.deleted && (!HAS(role) || account.role == in->role) &&
           (!HAS(disabled) || account.disabled == in->disabled) && (!HAS(bot) || account.bot == in->bot) &&
           (filter->needle.len == 0 || id_eq(account.id, filter->id) || is_named(filter, &account));
}

/* Lists the account to which the address signs in, if it passes the other filters. */
static enum err look_up_email(struct query_context *ctx, struct filter *filter, struct reply *reply)
{
    struct bytes key = name_key(NAME_EMAIL, login_trim(filter->in->email), ctx->arena), packed;
    struct page_row row = {0};
    bool is_held;
    reply->fields = account_fields;
    if (key.len == 0) {
        return OK;
    }
    enum err err = name_find(ctx->rows(ctx, partition_of_name(key, ctx->partitions)), key, &row.id);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    row.rows = ctx->rows(ctx, id_partition(row.id));
    TRY(claim_is_held(row.rows, row.id, key, ctx->arena, &is_held));
    if (is_held && want(filter, &row, &packed, &err)) {
        reply_item(reply, account_fields, packed);
    }
    return err;
}

enum err list_users_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_users *in = raw;
    struct filter filter = {.in = in};
    struct page page;
    struct id id;
    if (id_parse(in->q, &id)) {
        filter.id = id;
    }
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    page_add_all(&page, TABLE_ACCOUNT, BYTES_NONE);
    enum err err = HAS(q) && !text_fold(in->q, &filter.needle) ? ERR_BAD_REQUEST : OK;
    if (err == OK) {
        err = HAS(email) ? look_up_email(ctx, &filter, reply) : page_fill(&page, account_fields, want, &filter, reply);
    }
    buf_free(&filter.needle);
    buf_free(&filter.hay);
    return err;
}
