/* Finds the unfit and repeated values of a file's users, and omits those that a user can do without. */
#include "node/import/user_check.h"

#include <stdlib.h>

#include "actors/auth/auth.h"
#include "actors/auth/email_key.h"
#include "actors/imports/user.h"
#include "node/codec/json_tree.h"
#include "node/outbound/json_members.h"

/* A unique value of an earlier line. A dry run stores nothing, so the node cannot find repetitions. */
struct seen_name {
    struct digest digest;
    size_t line;
};

static const struct user_member {
    const char *name;
    const char *noun; /* NULL: it need not be unique */
    const char *flag; /* tells the node of its omission */
    bool is_optional;
    enum user_part part;
} members[] = {{"external_id", "id", NULL, false, USER_PARTS},
               {"username", "username", "omits_username", true, PART_USERNAME},
               {"email", "email address", "omits_email", true, PART_EMAIL},
               {"oidc_subject", "oidc_subject", NULL, false, USER_PARTS},
               {"password_hash", NULL, "omits_password", true, PART_PASSWORD},
               {"first_name", NULL, NULL, true, USER_PARTS},
               {"last_name", NULL, NULL, true, USER_PARTS}};

static bool is_seen_name(const void *item, const void *digest)
{
    return memcmp(&((const struct seen_name *)item)->digest, digest, sizeof(struct digest)) == 0;
}

void user_checker_init(struct user_checker *checker, bool omits_invalid)
{
    *checker = (struct user_checker){.omits_invalid = omits_invalid};
    map_init(&checker->seen, is_seen_name);
}

void user_checker_close(struct user_checker *checker)
{
    map_close(&checker->seen);
    arena_close(&checker->seen_memory);
}

static struct buf *next_sentence(struct buf *faults)
{
    buf_add_str(faults, faults->len > 0 ? ". " : "");
    return faults;
}

/* Returns whether there is no fault. */
static bool note_fault(struct buf *faults, const char *fault)
{
    if (fault != NULL) {
        buf_add_str(next_sentence(faults), fault);
    }
    return fault == NULL;
}

/* A request nests the user two levels deeper. Returns a fault, or NULL. */
static const char *check_depth(const char *json, struct arena *arena)
{
    struct json_tree tree = {0};
    struct buf nested = {0};
    const char *detail = NULL;
    buf_printf(&nested, "[[%s]]", json);
    bool is_valid = json_tree_parse(&tree, buf_bytes(&nested), arena, &detail);
    json_tree_close(&tree);
    buf_free(&nested);
    return is_valid ? NULL : detail;
}

static bool decode(const json_t *user, struct arena *arena, struct imported_user *out, struct buf *faults)
{
    struct field_errors errors = {0};
    char *dumped = json_dumps(user, JSON_COMPACT);
    CHECK(dumped != NULL);
    const char *json = arena_text(arena, dumped);
    free(dumped);
    *out = (struct imported_user){0};
    enum err err = field_decode_json(imported_user_fields, NULL, bytes_str(json), arena, out, &errors);
    if (errors.len > 0) {
        buf_printf(next_sentence(faults), "%s: %s", errors.rows[0].pointer + 1, errors.rows[0].detail);
        return false;
    }
    if (err != OK) {
        return note_fault(faults, errors.json_detail != NULL ? errors.json_detail : err_title(err));
    }
    return out->claims.len == 0 || note_fault(faults, check_depth(json, arena));
}

static bool is_valid(const json_t *user, const struct user_member *member, struct arena *arena, struct buf *faults)
{
    struct imported_user decoded;
    json_t *alone = json_pack("{sO}", member->name, json_object_get(user, member->name));
    bool is_decoded = decode(alone, arena, &decoded, faults);
    json_decref(alone);
    return is_decoded && note_fault(faults, imported_user_check(&decoded, member->part, arena));
}

static struct digest digest_of_member(const json_t *user, const struct user_member *member, struct arena *arena)
{
    struct bytes value = member_text(user, member->name);
    if (member->part == PART_USERNAME) {
        value = name_key(NAME_USERNAME, value, arena);
    } else if (member->part == PART_EMAIL) {
        value = email_key_canonical(value, arena);
    }
    return digest_of(bytes_str(member->name), value);
}

static bool is_unique(struct user_checker *checker, const json_t *user, const struct user_member *member,
                      struct arena *arena, struct buf *faults)
{
    struct digest digest = digest_of_member(user, member, arena);
    const struct seen_name *seen = map_find(&checker->seen, map_hash(digest_bytes(&digest)), &digest);
    if (seen != NULL) {
        buf_printf(next_sentence(faults), "Line %zu has the same %s", seen->line, member->noun);
    }
    return seen == NULL;
}

static bool is_unambiguous(const struct user_checker *checker, const json_t *user, const struct user_member *member,
                           struct buf *faults)
{
    struct bytes value = member_text(user, member->name);
    if (checker->is_csv && member->part == PART_USERNAME && (bytes_is(value, "NULL") || bytes_is(value, "null"))) {
        return note_fault(faults, "The username NULL may mean that there is none: empty the cell, or use JSON lines "
                                  "if that is the user's name");
    }
    return true;
}

static bool check_members(struct user_checker *checker, json_t *user, struct arena *arena, struct buf *faults)
{
    for (const struct user_member *member = members; member < members + ARRAY_LEN(members); member++) {
        if (member_text(user, member->name).len == 0 ||
            (is_unambiguous(checker, user, member, faults) && is_valid(user, member, arena, faults) &&
             (member->noun == NULL || is_unique(checker, user, member, arena, faults)))) {
            continue;
        }
        if (!checker->omits_invalid || !member->is_optional) {
            return false;
        }
        (void)json_object_del(user, member->name);
        CHECK(member->flag == NULL || json_object_set_new(user, member->flag, json_true()) == 0);
    }
    return member_text(user, "external_id").len > 0 || note_fault(faults, "The user has no id");
}

bool user_check(struct user_checker *checker, json_t *user, size_t line, struct buf *faults)
{
    struct arena arena = {0};
    struct imported_user decoded;
    bool is_accepted = check_members(checker, user, &arena, faults) && decode(user, &arena, &decoded, faults) &&
                       note_fault(faults, imported_user_normalize(&decoded, &arena));
    for (const struct user_member *member = members; is_accepted && member < members + ARRAY_LEN(members); member++) {
        if (member->noun != NULL && member_text(user, member->name).len > 0) {
            struct seen_name *name = arena_alloc(&checker->seen_memory, sizeof *name);
            *name = (struct seen_name){digest_of_member(user, member, &arena), line};
            map_add(&checker->seen, map_hash(digest_bytes(&name->digest)), name);
        }
    }
    arena_close(&arena);
    return is_accepted;
}

json_t *user_check_ban(const json_t *user)
{
    if (!json_is_true(json_object_get(user, "disabled"))) {
        return NULL;
    }
    struct arena arena = {0};
    struct buf faults = {0};
    json_t *ban = json_pack("{sb}", "only_disables", true);
    for (const struct user_member *member = members; member < members + ARRAY_LEN(members); member++) {
        bool identifies = member == members || member->part <= PART_EMAIL;
        if (identifies && member_text(user, member->name).len > 0 && is_valid(user, member, &arena, &faults)) {
            CHECK(json_object_set(ban, member->name, json_object_get(user, member->name)) == 0);
        }
    }
    buf_free(&faults);
    arena_close(&arena);
    if (json_object_get(ban, "external_id") == NULL) {
        json_decref(ban);
        return NULL;
    }
    return ban;
}
