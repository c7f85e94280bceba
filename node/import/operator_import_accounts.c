/* Trims or replaces usernames, and drops email addresses, that are invalid or that two accounts of a file share. */
#include "node/import/operator_import_accounts.h"

#include <stdio.h>

#include "actors/auth/email_key.h"
#include "actors/auth/limits.h"
#include "actors/auth/names.h"
#include "actors/facades/facade.h"
#include "actors/imports/limits.h"
#include "actors/spaces/limits.h"
#include "node/base/digest.h"
#include "node/base/text.h"
#include "node/import/operator_import_report.h"
#include "node/import/operator_import_values.h"

enum { NOTE_BYTES = 400, MADE_NAME_BYTES = 5 /* of the digest in a made username */ };

struct repairer {
    enum product product;
    json_t *taken; /* the keys of the usernames and addresses that earlier accounts have */
    struct arena arena;
};

static bool is_utf8(struct bytes text)
{
    return text_utf8_prefix(text) == text.len;
}

static bool is_line(struct bytes text)
{
    return text.len <= LIMIT_EMAIL_BYTES && is_utf8(text) && !text_has_controls(text);
}

/* Control characters and no-break spaces become spaces, several spaces one, and those at the ends go. */
static struct bytes tidy(struct bytes text, struct arena *arena)
{
    struct bytes line = text.len > 0 && is_utf8(text) ? facade_line(text, arena) : text;
    uint8_t *out = arena_alloc(arena, line.len + 1);
    size_t len = 0;
    for (size_t at = 0; at < line.len; at++) {
        bool no_break = bytes_start_with(bytes_of(line.ptr + at, line.len - at), BYTES_LIT("\xC2\xA0"));
        uint8_t byte = no_break ? ' ' : line.ptr[at];
        at += no_break;
        if (byte != ' ' || (len > 0 && out[len - 1] != ' ')) {
            out[len++] = byte;
        }
    }
    return bytes_trim(bytes_of(out, len));
}

/* Returns false if an earlier account has the name. */
static bool claim(struct repairer *r, struct bytes key)
{
    if (json_object_getn(r->taken, (const char *)key.ptr, key.len) != NULL) {
        return false;
    }
    CHECK(json_object_setn_new_nocheck(r->taken, (const char *)key.ptr, key.len, json_true()) == 0);
    return true;
}

/* ---- usernames ---- */

/* Empty: belfry does not allow the name. */
static struct bytes username_key(struct repairer *r, struct bytes name)
{
    if (name.len == 0 || !is_line(name) || text_chars(name) > LIMIT_USERNAME_CHARS) {
        return BYTES_NONE;
    }
    struct bytes key = name_key(NAME_USERNAME, name, &r->arena);
    return username_is_good(key) && !username_is_reserved(key) ? key : BYTES_NONE;
}

static bool claim_username(struct repairer *r, struct bytes name)
{
    struct bytes key = username_key(r, name);
    return key.len > 0 && claim(r, key);
}

/* It depends on the old name too, so that a user of another installation with the same id gets another one. */
static json_t *made_username(const struct repairer *r, const json_t *account, struct bytes old_name)
{
    struct digest of_id = digest_of(bytes_str(product_names[r->product]), value_text(json_object_get(account, "id")));
    struct digest digest = digest_of(digest_bytes(&of_id), old_name);
    struct buf name = {0};
    buf_add_lit(&name, "user-");
    for (size_t i = 0; i < MADE_NAME_BYTES; i++) {
        buf_printf(&name, "%02x", digest_bytes(&digest).ptr[i]);
    }
    json_t *out = value_of_text(buf_bytes(&name));
    buf_free(&name);
    return out;
}

/* The old name goes into the record's `name`, and becomes an alias (actors/facades/imported_login.h). */
static void rename_account(struct repairer *r, json_t *account)
{
    json_t *old = json_incref(json_object_get(account, "username"));
    struct bytes name = value_text(old), trimmed = tidy(name, &r->arena);
    bool is_shared = username_key(r, name).len > 0;
    bool has_alias = name.len > 0 && is_line(name) && text_chars(name) <= LIMIT_SPACE_NAME_CHARS;
    char note[NOTE_BYTES];
    json_t *username = claim_username(r, trimmed) ? value_of_text(trimmed) : made_username(r, account, name);
    CHECK(json_object_set_new(account, "username", username) == 0);
    CHECK(!has_alias || json_object_set(account, "name", old) == 0);
    bool still_works = has_alias && !is_shared && r->product != PRODUCT_BEEP;
    (void)snprintf(note, sizeof note, "the username %s %s; %s", report_quote(old).text,
                   is_shared ? "belongs to an earlier user in the file, ignoring case" : "is not valid in belfry",
                   still_works ? "it still signs in at the facade" : "tell the user the new one");
    report_record("renamed", account, note);
    json_decref(old);
}

/* What is no text, or not UTF-8, is a fault of the dump and not of the name. The record is refused. */
static bool is_repairable(const json_t *account)
{
    const json_t *username = json_object_get(account, "username");
    return json_is_string(json_object_get(account, "id")) &&
           (username == NULL || (json_is_string(username) && is_utf8(value_text(username))));
}

/* ---- email addresses, and the usernames of `tasks` ---- */

static void drop(json_t *account, const char *member, const char *why)
{
    char note[NOTE_BYTES];
    (void)snprintf(note, sizeof note, "imported without the %s %s, which %s",
                   strcmp(member, "email") == 0 ? "email address" : member,
                   report_quote(json_object_get(account, member)).text, why);
    (void)json_object_del(account, member);
    report_record("cut", account, note);
}

static void trim(struct repairer *r, json_t *account, const char *member)
{
    const json_t *value = json_object_get(account, member);
    struct bytes trimmed = tidy(value_text(value), &r->arena);
    char note[NOTE_BYTES];
    if (json_is_string(value) && !bytes_eq(trimmed, value_text(value))) {
        (void)snprintf(note, sizeof note, "white space is trimmed from the %s %s", member, report_quote(value).text);
        CHECK(json_object_set_new(account, member, value_of_text(trimmed)) == 0);
        report_record("cut", account, note);
    }
}

static bool has_line(const json_t *account, const char *member)
{
    const json_t *value = json_object_get(account, member);
    return value == NULL || (json_is_string(value) && is_line(value_text(value)));
}

/* An alias may be any short line, and need not be unique. */
static void repair_alias(struct repairer *r, json_t *account, const char *member)
{
    if (!has_line(account, member)) {
        trim(r, account, member);
    }
    if (!has_line(account, member)) {
        drop(account, member, "is not valid");
    }
}

static void repair_email(struct repairer *r, json_t *account)
{
    if (r->product == PRODUCT_MINITWIT || r->product == PRODUCT_TASKS) {
        repair_alias(r, account, "email");
        return;
    }
    trim(r, account, "email");
    struct bytes email = value_text(json_object_get(account, "email"));
    if (email.len == 0 && has_line(account, "email")) {
        return;
    }
    struct bytes key = has_line(account, "email") ? email_key_canonical(email, &r->arena) : BYTES_NONE;
    if (!email_is_good(key)) {
        drop(account, "email", "is not valid");
    } else if (!claim(r, key)) {
        drop(account, "email", "belongs to an earlier user in the file");
    }
}

static void repair_details(struct repairer *r, json_t *account)
{
    const json_t *hash = json_object_get(account, "password_hash");
    if (!json_is_string(hash) || json_string_length(hash) > LIMIT_IMPORT_HASH_BYTES || !is_utf8(value_text(hash))) {
        (void)json_object_del(account, "password_hash"); /* the node reports an account without a password */
    }
    repair_email(r, account);
    if (json_is_true(json_object_get(account, "verified")) && value_text(json_object_get(account, "email")).len == 0) {
        CHECK(json_object_set_new(account, "verified", json_false()) == 0);
    }
    arena_close(&r->arena);
    r->arena = (struct arena){0};
}

/* Accounts with a valid username come first: "bob " must not take the name of "bob". */
void import_repair_accounts(enum product product, json_t *accounts)
{
    struct repairer r = {.product = product, .taken = json_object()};
    json_t *to_rename = json_array();
    for (size_t i = 0; i < json_array_size(accounts); i++) {
        json_t *account = json_array_get(accounts, i);
        if (!is_repairable(account)) {
            continue;
        }
        if (product == PRODUCT_TASKS) {
            repair_alias(&r, account, "username");
        } else if (!claim_username(&r, value_text(json_object_get(account, "username")))) {
            CHECK(json_array_append(to_rename, account) == 0);
            continue;
        }
        repair_details(&r, account);
    }
    for (size_t i = 0; i < json_array_size(to_rename); i++) {
        rename_account(&r, json_array_get(to_rename, i));
        repair_details(&r, json_array_get(to_rename, i));
    }
    json_decref(to_rename);
    json_decref(r.taken);
}
