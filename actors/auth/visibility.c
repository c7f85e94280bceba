/* Decides whether a reader sees an author. */
#include "actors/auth/visibility.h"

enum err author_withholds(struct rows *rows, const struct account *author, const struct caller *reader, bool *out)
{
    *out = false;
    if (reader->role == ROLE_ADMIN || id_eq(reader->account, author->id)) {
        return OK;
    }
    *out = author->disabled;
    return *out || id_is_none(reader->account) ? OK : contact_blocks(rows, author->id, reader->account, out);
}

enum err author_filter_open(struct query_context *ctx, author_condition *condition, struct author_filter *out)
{
    *out = (struct author_filter){.ctx = ctx, .condition = condition};
    return blocks_open(ctx, &out->blocks);
}

enum err reader_sees(struct author_filter *filter, struct rows *rows, struct id author, bool *out)
{
    struct id *seen = &filter->seen[author.b[sizeof author.b - 1] % ARRAY_LEN(filter->seen)];
    *out = id_eq(*seen, author);
    if (*out) {
        return OK;
    }
    bool is_hidden;
    TRY(blocks_has(&filter->blocks, author, &is_hidden));
    if (is_hidden) {
        return OK;
    }
    struct account account;
    enum err err = account_find(rows, author, &account);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    account.id = author;
    TRY(author_withholds(rows, &account, &filter->ctx->caller, &is_hidden));
    *out = !is_hidden && !account.deleted && (filter->condition == NULL || filter->condition(&account));
    if (*out) {
        *seen = author;
    }
    return OK;
}
