/* Merges an imported user's values with those of their account. */
#include "actors/imports/user_merge.h"

#include "actors/auth/email.h"

/* The base stores its digests in this order. */
enum merged_field { USERNAME, EMAIL, PASSWORD, FIRST_NAME, LAST_NAME, CLAIMS, DISABLED, VERIFIED, MERGED_FIELDS };
enum { BASE_DIGEST_BYTES = 8 };

static const struct {
    const char *name;
    size_t in_user, in_account;
} fields[MERGED_FIELDS] = {
#define MERGED(member, stored)                                                            \
    {                                                                                     \
#member, offsetof(struct imported_user, member), offsetof(struct account, stored) \
    }
    [USERNAME] = MERGED(username, username),      [EMAIL] = MERGED(email, email),
    [PASSWORD] = MERGED(password_hash, password), [FIRST_NAME] = MERGED(first_name, first_name),
    [LAST_NAME] = MERGED(last_name, last_name),   [CLAIMS] = MERGED(claims, claims),
    [DISABLED] = MERGED(disabled, disabled),      [VERIFIED] = MERGED(email_verified, email_verified)};

struct merge_base {
    uint8_t digests[MERGED_FIELDS][BASE_DIGEST_BYTES];
};

/* Names are compared in their folded form. */
static struct digest digest_at(enum merged_field field, const void *record, size_t offset, struct arena *arena)
{
    const void *member = (const char *)record + offset;
    struct bytes value = field >= DISABLED ? bytes_of(member, sizeof(bool)) : *(const struct bytes *)member;
    if (field <= EMAIL && value.len > 0) {
        value = name_key(field == EMAIL ? NAME_EMAIL : NAME_USERNAME, value, arena);
    }
    return digest_of(BYTES_LIT("import base"), value);
}

static bool is_same(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, BASE_DIGEST_BYTES) == 0;
}

/* An empty text is stored as none. */
static void copy_text(enum merged_field field, const struct imported_user *user, struct account *account)
{
    struct bytes text;
    uint64_t bit = field_bit(field_index(account_fields, fields[field].in_account));
    memcpy(&text, (const char *)user + fields[field].in_user, sizeof text);
    memcpy((char *)account + fields[field].in_account, &text, sizeof text);
    account->set.has = text.len > 0 ? account->set.has | bit : account->set.has & ~bit;
}

void user_merge_into_new(const struct imported_user *user, struct arena *arena, struct account *account)
{
    struct merge_base *base = arena_alloc(arena, sizeof *base);
    for (enum merged_field field = USERNAME; field < MERGED_FIELDS; field++) {
        struct digest digest = digest_at(field, user, fields[field].in_user, arena);
        memcpy(base->digests[field], digest.b, BASE_DIGEST_BYTES);
        if (field < DISABLED) {
            copy_text(field, user, account);
        }
    }
    if (user->disabled) {
        FIELD_SET(account_fields, account, struct account, disabled, true);
    }
    FIELD_SET(account_fields, account, struct account, external_id, user->external_id);
    FIELD_SET(account_fields, account, struct account, import_base, bytes_of(base, sizeof *base));
}

/* Returns false if an import cannot make this change. It verifies only the address that it names. */
static bool take_value(enum merged_field field, const struct imported_user *user, struct user_merge *merge)
{
    switch (field) {
    case USERNAME:
    case EMAIL: return false;
    case DISABLED: merge->toggles_disabled = true; return true;
    case VERIFIED:
        merge->verifies_email = user->email_verified && bytes_eq(user->email, merge->account.email);
        return merge->verifies_email;
    case PASSWORD: merge->replaces_password = true; break;
    default: break;
    }
    copy_text(field, user, &merge->account);
    return true;
}

/* Returns false for a conflict. Its base stays, so each later import reports it too. */
static bool merge_field(enum merged_field field, const struct imported_user *user, uint8_t *base, struct arena *arena,
                        struct user_merge *merge)
{
    bool is_given = (user->set.has & field_bit(field_index(imported_user_fields, fields[field].in_user))) != 0;
    struct digest theirs = digest_at(field, user, fields[field].in_user, arena);
    if ((!is_given && field > EMAIL) || is_same(theirs.b, base)) {
        return true;
    }
    struct digest ours = digest_at(field, &merge->account, fields[field].in_account, arena);
    if (!is_same(ours.b, theirs.b) && !(is_same(ours.b, base) && take_value(field, user, merge))) {
        return false;
    }
    memcpy(base, theirs.b, BASE_DIGEST_BYTES);
    merge->has_changes = true;
    return true;
}

static void merge_fields(const struct imported_user *user, struct merge_base *base, struct arena *arena,
                         struct user_merge *merge)
{
    struct buf kept = {0};
    const struct merge_base earlier = *base;
    /* The id may be another application's, whose user must not set this account's password. */
    if (!merge_field(USERNAME, user, base->digests[USERNAME], arena, merge) ||
        !merge_field(EMAIL, user, base->digests[EMAIL], arena, merge)) {
        merge->has_changes = false;
        merge->outcome = USER_REFUSED;
        merge->detail = "This id was imported with another username or email address. If it is the same user, change "
                        "the account in belfry, and import again";
        return;
    }
    if (!is_same(earlier.digests[EMAIL], base->digests[EMAIL])) { /* no import has verified the new address */
        struct digest unverified = digest_at(VERIFIED, &(bool){false}, 0, arena);
        memcpy(base->digests[VERIFIED], unverified.b, BASE_DIGEST_BYTES);
    }
    for (enum merged_field field = PASSWORD; field < MERGED_FIELDS; field++) {
        if (!merge_field(field, user, base->digests[field], arena, merge)) {
            buf_add_str(&kept, kept.len == 0 ? "The account keeps the value that it has in belfry for: " : ", ");
            buf_add_str(&kept, fields[field].name);
        }
    }
    merge->outcome = merge->has_changes ? USER_UPDATED : USER_UNCHANGED;
    if (kept.len > 0) {
        buf_add_char(&kept, 0);
        merge->outcome = USER_CONFLICT;
        merge->detail = arena_text(arena, (const char *)kept.ptr);
    }
    buf_free(&kept);
}

enum err user_merge(struct rows *rows, struct id id, const struct imported_user *user, struct arena *arena,
                    struct user_merge *out)
{
    struct merge_base *base = arena_alloc(arena, sizeof *base);
    struct email email;
    struct bytes row;
    *out = (struct user_merge){.outcome = USER_DELETED};
    enum err err = rows_get(rows, TABLE_ACCOUNT, id_bytes(&id), &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    out->tag = tag_of(id_bytes(&id), row);
    TRY(field_unpack(account_fields, arena_copy(arena, row), &out->account));
    if (out->account.deleted) {
        return OK;
    }
    if (out->account.import_base.len != sizeof *base) {
        return ERR_CORRUPT;
    }
    TRY(email_read(rows, id, arena, &email));
    out->account.email_verified = email.verified; /* without its bit, so it is not stored */
    memcpy(base, out->account.import_base.ptr, sizeof *base);
    out->account.import_base = bytes_of(base, sizeof *base);
    merge_fields(user, base, arena, out);
    return OK;
}
