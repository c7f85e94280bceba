/* Computes an account's ETag, for responses and for preconditions. */
#include "actors/auth/account_etag.h"

#include "actors/auth/account_use.h"

/* Returns false, and leaves `out` empty, if the row has no member `use`. */
static bool pack_without_use(struct bytes packed, struct buf *out)
{
    struct account account = {0};
    if (field_unpack(account_fields, packed, &account) != OK || account.use == ACCOUNT_USED) {
        return false;
    }
    account_set_use(&account, ACCOUNT_USED);
    field_pack(out, account_fields, &account);
    return true;
}

uint64_t account_row_tag(struct bytes key, struct bytes row)
{
    struct buf tagged = {0};
    uint64_t tag = tag_of(key, pack_without_use(row, &tagged) ? buf_bytes(&tagged) : row);
    buf_free(&tagged);
    return tag;
}

enum err account_tag(const struct command_context *ctx, const void *in, uint64_t *out)
{
    struct bytes row;
    (void)in;
    TRY(rows_get(ctx->rows, TABLE_ACCOUNT, ctx->key, &row));
    *out = account_row_tag(ctx->key, row);
    return OK;
}

void account_reply(struct reply *reply, const struct field *fields, struct bytes packed, const struct id *account)
{
    struct buf tagged = {0};
    reply_record(reply, fields, packed, TABLE_ACCOUNT, id_bytes(account));
    if (pack_without_use(packed, &tagged)) {
        reply->tag = tag_of(id_bytes(account), buf_bytes(&tagged));
    }
    buf_free(&tagged);
}
