/* Validates an imported user, and finds the account of an external id. */
#include "actors/imports/user.h"

#include "actors/auth/details.h"
#include "actors/auth/limits.h"
#include "actors/auth/token_claims.h"
#include "actors/auth/username.h"
#include "actors/imports/limits.h"
#include "actors/shared/mail_text.h"
#include "node/codec/field_any.h"
#include "node/codec/formats/old_hash.h"

const char *const user_outcome_names[] = {"created", "updated", "unchanged", "deleted", "conflict", "refused", NULL};

const struct field imported_user_fields[] = {
    FIELD_STRING(1, imported_user, external_id, 1, LIMIT_EXTERNAL_ID_BYTES, FIELD_IN_BYTES | FIELD_REQUIRED),
    FIELD_STRING(2, imported_user, username, 0, LIMIT_USERNAME_CHARS, 0),
    FIELD_STRING(3, imported_user, email, 0, LIMIT_EMAIL_BYTES, FIELD_IN_BYTES),
    FIELD_BOOL(4, imported_user, email_verified, 0),
    FIELD_STRING(5, imported_user, password_hash, 0, LIMIT_IMPORT_HASH_BYTES, FIELD_IN_BYTES | FIELD_SECRET),
    FIELD_STRING(6, imported_user, first_name, 0, LIMIT_NAME_CHARS, 0),
    FIELD_STRING(7, imported_user, last_name, 0, LIMIT_NAME_CHARS, 0),
    FIELD_BOOL(8, imported_user, disabled, 0),
    FIELD_ANY(9, imported_user, claims, LIMIT_CLAIMS_BYTES, FIELD_IN_BYTES | FIELD_TEXT),
    FIELDS_NAMED("ImportedUser")};
const struct field imported_user_id_fields[] = {FIELD_STRING(1, imported_user, external_id, 1, LIMIT_EXTERNAL_ID_BYTES,
                                                             FIELD_IN_BYTES | FIELD_REQUIRED | FIELD_QUERY),
                                                FIELDS_END};

struct digest imported_user_key(struct bytes external_id)
{
    return digest_of(BYTES_LIT("external id"), external_id);
}

/* Usernames are public, so this one says nothing about the address. */
static struct bytes generate_username(struct bytes external_id, struct arena *arena)
{
    enum { SHOWN_BYTES = 8 };
    struct digest digest = imported_user_key(external_id);
    struct buf text = {0};
    buf_add_lit(&text, "user-");
    for (size_t i = 0; i < SHOWN_BYTES; i++) {
        buf_printf(&text, "%02x", digest.b[i]);
    }
    struct bytes username = arena_copy(arena, buf_bytes(&text));
    buf_free(&text);
    return username;
}

static const char *normalize_hash(struct bytes *text, struct arena *arena)
{
    struct old_hash hash;
    struct buf stored = {0};
    const char *fault = old_hash_read(*text, &hash);
    if (fault == NULL) {
        old_hash_format(&hash, &stored);
        *text = arena_copy(arena, buf_bytes(&stored));
        buf_free(&stored);
    }
    return fault;
}

const char *imported_user_normalize(struct imported_user *user, struct arena *arena)
{
    struct reply refusal = {0};
    if (user->username.len == 0 && user->email.len == 0) {
        return "The user needs a username or an email address";
    }
    if (user->username.len == 0) {
        FIELD_SET(imported_user_fields, user, struct imported_user, username,
                  generate_username(user->external_id, arena));
    }
    if (username_check(name_key(NAME_USERNAME, user->username, arena), "/username", &refusal) != OK) {
        return refusal.detail;
    }
    if (user->email.len == 0) {
        user->email_verified = false;
    } else if (!email_is_good(name_key(NAME_EMAIL, user->email, arena)) || !mail_can_reach(user->email)) {
        return "The email address is not valid";
    }
    const char *fault = IMPORTED_USER_HAS(user, claims) ? token_claims_normalize(&user->claims) : NULL;
    if (fault == NULL && user->password_hash.len > 0) {
        fault = normalize_hash(&user->password_hash, arena);
    }
    return fault;
}

enum err imported_user_find(struct rows *rows, struct bytes external_id, struct id *out)
{
    struct digest key = imported_user_key(external_id);
    struct bytes value;
    TRY(rows_get(rows, TABLE_IMPORTED_USER, digest_bytes(&key), &value));
    if (value.len != sizeof out->b) {
        return ERR_CORRUPT;
    }
    memcpy(out->b, value.ptr, value.len);
    return OK;
}

enum err imported_user_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                               struct address *out)
{
    struct bytes external_id = ((const struct imported_user *)in)->external_id;
    (void)caller;
    (void)arena;
    *out = (struct address){partition_of_name(external_id, partitions), external_id};
    return OK;
}

enum err imported_user_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct bytes external_id = ((const struct imported_user *)in)->external_id;
    struct session_id_in account = {0};
    TRY(imported_user_find(ctx->rows(ctx, partition_of_name(external_id, ctx->partitions)), external_id, &account.id));
    return account_details_query(ctx, &account, reply);
}
