/* Puts an account's details together from its row and that of its email address. */
#include "actors/auth/details.h"

#include "actors/auth/account_etag.h"
#include "actors/auth/ask.h"
#include "actors/auth/email.h"
#include "actors/features.h"
#include "node/codec/field_any.h"

struct account_details {
    struct fieldset set;
    struct id id;
    struct bytes username, email, first_name, last_name, claims, external_id, invited_email;
    int role;
    bool email_verified, disabled, bot, needs_administrator, invited;
    int64_t created_at, updated_at;
};
const struct field account_details_fields[] = {
    FIELD_ID(1, account_details, id, FIELD_REQUIRED),
    FIELD_STRING(2, account_details, username, 0, 0, FIELD_REQUIRED),
    FIELD_STRING(3, account_details, email, 0, 0, 0),
    FIELD_BOOL(4, account_details, email_verified, FIELD_REQUIRED),
    FIELD_STRING(5, account_details, first_name, 0, 0, 0),
    FIELD_STRING(6, account_details, last_name, 0, 0, 0),
    FIELD_ENUM(7, account_details, role, account_roles, FIELD_REQUIRED),
    FIELD_BOOL(8, account_details, disabled, FIELD_REQUIRED),
    FIELD_BOOL(9, account_details, bot, FIELD_REQUIRED),
    FIELD_TIME(10, account_details, created_at, FIELD_REQUIRED),
    FIELD_TIME(11, account_details, updated_at, FIELD_REQUIRED),
    {FIELD_AT(TYPE_STRING, 12, account_details, claims, FIELD_TEXT), .sub = field_any, .since = TOKEN_CLAIMS_SINCE},
    {FIELD_AT(TYPE_STRING, 13, account_details, external_id, 0), .since = USER_IMPORT_SINCE},
    {FIELD_AT(TYPE_BOOL, 14, account_details, needs_administrator, 0), .since = IMPORTED_ACCESS_SINCE},
    {FIELD_AT(TYPE_BOOL, 15, account_details, invited, 0), .since = INVITED_SINCE},
    {FIELD_AT(TYPE_STRING, 16, account_details, invited_email, 0), .since = INVITED_SINCE},
    FIELDS_NAMED("AccountDetails")};
#define COPY(member) FIELD_SET(account_details_fields, &details, struct account_details, member, account.member)

enum err account_details_pack(struct rows *rows, struct id id, struct arena *arena, struct buf *out)
{
    struct account account = {0};
    struct account_details details = {0};
    struct email email;
    struct bytes row;
    TRY(email_read(rows, id, arena, &email));
    TRY(rows_get(rows, TABLE_ACCOUNT, id_bytes(&id), &row));
    TRY(field_unpack(account_fields, row, &account));
    COPY(id);
    COPY(username);
    COPY(role);
    COPY(disabled);
    COPY(bot);
    COPY(created_at);
    COPY(updated_at);
    FIELD_SET(account_details_fields, &details, struct account_details, email_verified, email.verified);
    if (account.email.len > 0) {
        COPY(email);
    }
    if (account.first_name.len > 0) {
        COPY(first_name);
    }
    if (account.last_name.len > 0) {
        COPY(last_name);
    }
    if (account.claims.len > 0) {
        COPY(claims);
    }
    if (account.external_id.len > 0) {
        COPY(external_id);
    }
    if (account.invited) {
        COPY(invited);
        FIELD_SET(account_details_fields, &details, struct account_details, invited_email,
                  email.wanted.len > 0 ? email.wanted : account.email);
    }
    if (email.needs_administrator) {
        FIELD_SET(account_details_fields, &details, struct account_details, needs_administrator, true);
    }
    field_pack(out, account_details_fields, &details);
    return OK;
}

enum err account_details_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                                 struct address *out)
{
    (void)caller;
    (void)arena;
    return address_of_id(&((const struct session_id_in *)in)->id, partitions, out);
}

enum err account_details_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct id id = ((const struct session_id_in *)in)->id;
    struct rows *rows = ctx->rows(ctx, id_partition(id));
    struct account account;
    struct bytes row;
    TRY(account_find(rows, id, &account));
    TRY(rows_get(rows, TABLE_ACCOUNT, id_bytes(&id), &row));
    reply->tag = account_row_tag(id_bytes(&id), row);
    reply->fields = account_details_fields;
    return account_details_pack(rows, id, ctx->arena, &reply->body);
}
