/* Members as others see them, and the steps that change them. */
#include "actors/auth/auth.h"
#include "actors/auth/limits.h"
#include "actors/auth/visibility.h"
#include "actors/features.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/name_search.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/base/walk.h"
#include "node/base/words.h"

#define MEMBER_PATH(member_flags) \
    FIELD_ID(1, member_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELD_ID(2, member_in, member, FIELD_QUERY | member_flags)
const struct field member_join_fields[] = {FIELD_ID(1, member_in, id, FIELD_QUERY | FIELD_REQUIRED),
                                           FIELD_STRING(4, member_in, username, 0, LIMIT_USERNAME_CHARS, FIELD_HIDDEN),
                                           SPACE_QUOTA_FIELD(12, member_in), MEMBERSHIP_QUOTA_FIELD(member_in),
                                           FIELDS_END};
const struct field member_ask_fields[] = {MEMBER_PATH(FIELD_REQUIRED), FIELDS_END};
const struct field member_patch_fields[] = {
    MEMBER_PATH(FIELD_REQUIRED), FIELD_STRING(3, member_in, nickname, 1, LIMIT_SPACE_NAME_CHARS, FIELD_NULLABLE),
    FIELDS_NAMED("MemberPatch")};
const struct field list_members_fields[] = {
    FIELD_ID(1, list_members_in, id, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_INT(2, list_members_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
    FIELD_CURSOR(3, list_members_in),
    FIELD_STRING(4, list_members_in, q, 1, LIMIT_SPACE_NAME_CHARS, FIELD_QUERY),
    FIELD_STRING(5, list_members_in, ids, 1, LIMIT_MEMBER_IDS *(ID_TEXT_BYTES + 1LL) - 1, FIELD_QUERY),
    FIELD_BOOL(6, list_members_in, names, FIELD_QUERY),
    FIELD_ID(7, list_members_in, channel, FIELD_QUERY),
    FIELDS_END};
const struct field member_out_fields[] = {
    FIELD_ID(1, member_out, id, FIELD_REQUIRED),
    FIELD_STRING(2, member_out, username, 0, LIMIT_USERNAME_CHARS, FIELD_REQUIRED),
    FIELD_STRING(3, member_out, nickname, 0, LIMIT_SPACE_NAME_CHARS, 0),
    FIELD_STRINGS(4, member_out, roles, FIELD_REQUIRED),
    FIELD_BOOL(5, member_out, owner, FIELD_REQUIRED),
    FIELD_TIME(6, member_out, joined_at, FIELD_REQUIRED),
    FIELD_STRINGS(7, member_out, restrictions, 0),
    {FIELD_AT(TYPE_STRING, 8, member_out, first_name, 0), .since = 3},
    {FIELD_AT(TYPE_STRING, 9, member_out, last_name, 0), .since = 3},
    {FIELD_AT(TYPE_STRING, 10, member_out, status, 0), .since = 3},
    FIELDS_NAMED("Member")};

#define OUT(which, value) FIELD_SET(member_out_fields, out, struct member_out, which, value)

static struct bytes as_strings(struct arena *arena, const struct id *ids, size_t len)
{
    struct buf list = {0};
    field_strings_begin(&list, (uint32_t)len);
    for (size_t i = 0; i < len; i++) {
        char text[ID_TEXT_BYTES];
        id_format(ids[i], text);
        field_strings_add(&list, bytes_of(text, sizeof text));
    }
    struct bytes out = arena_copy(arena, buf_bytes(&list));
    buf_free(&list);
    return out;
}

void member_show(struct arena *arena, const struct standing *member, struct member_out *out)
{
    *out = (struct member_out){0};
    OUT(id, member->member.id);
    OUT(username, member->member.username);
    if (member->member.nickname.len > 0) {
        OUT(nickname, member->member.nickname);
    }
    OUT(roles, as_strings(arena, member->roles, member->roles_len));
    if (member->restrictions_len > 0) {
        OUT(restrictions, as_strings(arena, member->roles + member->roles_len, member->restrictions_len));
    }
    OUT(owner, member->member.owner);
    OUT(joined_at, member->member.joined_at);
}

/* ---- names, for other kinds ---- */

static enum err load_member(struct rows *rows, struct id space, struct id account, struct member *out)
{
    struct id_pair key = id_pair(space, account);
    *out = (struct member){0};
    return record_load(rows, NULL, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, out);
}

enum err space_member_name(struct rows *rows, struct id space, struct id account, struct bytes *out)
{
    struct member member;
    TRY(load_member(rows, space, account, &member));
    *out = member.username;
    return OK;
}

enum err space_find_names(struct rows *rows, struct arena *arena, struct id space, struct bytes prefix, size_t most,
                          struct named_member *out, size_t *out_len)
{
    struct name_search search =
        name_search_of(rows, TABLE_SPACE_NAME, member_name_prefix(arena, space, 'u', prefix), BYTES_NONE);
    struct bytes value;
    enum err err = OK;
    *out_len = 0;
    while (*out_len < most && (err = name_search_next(&search, &value)) == OK) {
        struct bytes key = walk_key(&search.walk);
        struct member member;
        struct id id;
        memcpy(id.b, key.ptr + key.len - sizeof id.b, sizeof id.b);
        err = load_member(rows, space, id, &member);
        TRY(err == ERR_NOT_FOUND ? OK : err); /* go on, so that all misses share a round trip */
        out[(*out_len)++] = (struct named_member){id, member.username, member.named_ms > 0};
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- the list: first the matches by username, then by nickname, then by full name ---- */

struct member_page {
    struct query_context *ctx;
    struct rows *rows;
    struct id space;
    struct bytes by_username, by_nickname; /* prefixes of the keys that were asked for */
    bool has_names;                        /* it shows what the members' accounts say */
    struct channel channel;                /* if it has an id, only its readers are listed */
    size_t left, rows_left;
    struct bytes last; /* the last key that was looked at */
    bool more;
    struct reply *reply;
};

/* *out has no names if the account is being deleted, is not fetched yet, or its partition is down. */
static enum err load_account(struct query_context *ctx, struct id id, struct account *out)
{
    struct rows *rows = ctx->rows(ctx, id_partition(id));
    enum err err = rows == NULL ? ERR_NOT_FOUND : account_find(rows, id, out);
    if (err == ERR_NOT_FOUND) {
        *out = (struct account){0};
        return OK;
    }
    return err;
}

static enum err show_names(struct query_context *ctx, struct member_out *out)
{
    struct account account;
    TRY(load_account(ctx, out->id, &account));
    if (account.first_name.len > 0) {
        OUT(first_name, account.first_name);
    }
    if (account.last_name.len > 0) {
        OUT(last_name, account.last_name);
    }
    bool lacks_status = account.status.len == 0;
    TRY(lacks_status ? OK
                     : author_withholds(ctx->rows(ctx, id_partition(out->id)), &account, &ctx->caller, &lacks_status));
    if (!lacks_status) {
        OUT(status, account.status);
    }
    return OK;
}

/* Errors: ERR_NOT_FOUND, the member cannot view the page's channel. */
static enum err check_reader(const struct member_page *page, const struct standing *member)
{
    unsigned rights;
    int64_t from_ms;
    TRY(standing_in(page->rows, member, &page->channel, &rights, &from_ms));
    return rights != 0 ? OK : ERR_NOT_FOUND;
}

static enum err select_channel(struct member_page *page, const struct standing *caller, struct id id)
{
    TRY(record_load(page->rows, page->ctx->arena, TABLE_CHANNEL, id_bytes(&id), channel_fields, &page->channel));
    return id_eq(page->channel.space, page->space) ? check_reader(page, caller) : ERR_NOT_FOUND;
}

static enum err add_item(struct member_page *page, const struct standing *member)
{
    struct member_out out;
    struct buf packed = {0};
    enum err err = id_is_none(page->channel.id) ? OK : check_reader(page, member);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    member_show(page->ctx->arena, member, &out);
    TRY(page->has_names ? show_names(page->ctx, &out) : OK);
    field_pack(&packed, member_out_fields, &out);
    reply_item(page->reply, member_out_fields, buf_bytes(&packed));
    buf_free(&packed);
    page->left--;
    return OK;
}

static bool matches(const struct member_page *page, char type, struct bytes name)
{
    return name_search_covers(type == 'u' ? page->by_username : page->by_nickname,
                              member_name_prefix(page->ctx->arena, page->space, type, name));
}

static enum err list_one(struct member_page *page, struct bytes key)
{
    struct standing member;
    struct id id;
    memcpy(id.b, key.ptr + key.len - sizeof id.b, sizeof id.b);
    TRY(standing_find(page->rows, NULL, page->space, id, &member));
    bool is_listed = key.ptr[sizeof id.b] == 'n' && matches(page, 'u', member.member.username);
    return is_listed ? OK : add_item(page, &member);
}

/* `words` are folded, and lack the space at their end: the last one is a prefix. */
static enum err list_if_named(struct member_page *page, struct id id, struct bytes words)
{
    struct account account;
    struct standing member;
    struct buf name = {0};
    TRY(load_account(page->ctx, id, &account));
    words_fold(account.first_name, &name);
    name.len--;
    words_fold(account.last_name, &name);
    bool is_named = memmem(name.ptr, name.len, words.ptr, words.len) != NULL;
    buf_free(&name);
    if (!is_named) {
        return OK;
    }
    TRY(standing_find(page->rows, NULL, page->space, id, &member));
    bool is_listed = matches(page, 'u', member.member.username) || matches(page, 'n', member.member.nickname);
    return is_listed ? OK : add_item(page, &member);
}

/* Full names are in the accounts, so no index of the community has them. The cursor is `f` and an account's id. */
static enum err list_by_full_name(struct member_page *page, struct bytes q, struct bytes after)
{
    enum { ID_AT = sizeof(struct id) + 1, KEY_BYTES = ID_AT + sizeof(struct id) };
    struct walk walk = walk_of(page->rows, TABLE_SPACE_MEMBER, id_bytes(&page->space));
    uint8_t *last = arena_zalloc(page->ctx->arena, KEY_BYTES + 1);
    struct bytes rest, value;
    struct buf folded = {0};
    enum err err = OK;
    words_fold(q, &folded);
    struct bytes words = arena_copy(page->ctx->arena, bytes_of(folded.ptr, folded.len - 1));
    buf_free(&folded);
    memcpy(last, page->space.b, sizeof page->space.b);
    last[ID_AT - 1] = 'f';
    if (after.len == KEY_BYTES && after.ptr[ID_AT - 1] == 'f') {
        memcpy(last, after.ptr, KEY_BYTES);
    }
    walk_begin(&walk, bytes_of(last + ID_AT, sizeof(struct id) + 1));
    page->last = bytes_of(last, KEY_BYTES);
    for (int read = 0; words.len > 0 && (err = walk_next(&walk, &rest, &value)) == OK; read++) {
        struct id id;
        if (page->left == 0 || read == LIMIT_MEMBER_NAMES) {
            page->more = true;
            return OK;
        }
        TRY(rest.len == sizeof id.b ? OK : ERR_CORRUPT);
        memcpy(id.b, rest.ptr, sizeof id.b);
        memcpy(last + ID_AT, id.b, sizeof id.b);
        TRY(list_if_named(page, id, words));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err list_by_ids(struct member_page *page, struct bytes ids)
{
    while (ids.len > 0) {
        struct standing member;
        struct id id;
        if (!id_parse(bytes_cut(&ids, ','), &id)) {
            return reply_invalid(page->reply, "?ids", "not_an_id", "Send account ids, separated by commas");
        }
        enum err err = standing_find(page->rows, NULL, page->space, id, &member);
        if (err != ERR_NOT_FOUND) {
            TRY(err == OK ? add_item(page, &member) : err);
        }
    }
    return OK;
}

/* Goes through the names below a prefix, behind the one that the cursor named. */
static enum err list_below(struct member_page *page, struct bytes prefix, struct bytes after)
{
    struct name_search search = name_search_of(page->rows, TABLE_SPACE_NAME, prefix, after);
    struct bytes value;
    enum err err = OK;
    while (!page->more && (err = name_search_next(&search, &value)) == OK) {
        if (page->left == 0 || page->rows_left-- == 0) {
            page->more = true;
            return OK;
        }
        page->last = arena_copy(page->ctx->arena, walk_key(&search.walk));
        TRY(list_one(page, page->last));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err read_cursor(struct arena *arena, struct bytes cursor, struct id space, struct bytes *out)
{
    uint8_t *raw = arena_alloc(arena, LIMIT_KEY_BYTES);
    size_t len = 0;
    if (cursor.len > 0 && (!text_base64url_decode(cursor, raw, LIMIT_KEY_BYTES - sizeof space - 1, &len) || len == 0)) {
        return ERR_INVALID_CURSOR;
    }
    struct buf key = {0};
    buf_add_bytes(&key, id_bytes(&space));
    buf_add(&key, raw, len);
    *out = arena_copy(arena, buf_bytes(&key));
    buf_free(&key);
    return OK;
}

enum err member_list_address(const struct caller *caller, const void *raw, struct arena *arena, unsigned partitions,
                             struct address *out)
{
    TRY(spaces_address(caller, raw, arena, partitions, out));
    if (((const struct list_members_in *)raw)->names) {
        out->partition = PROCEDURE_ALL_PARTITIONS;
    }
    return OK;
}

enum err member_list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_members_in *in = raw;
    struct standing who;
    struct bytes after;
    struct member_page page = {.ctx = ctx,
                               .rows = ctx->rows(ctx, id_partition(in->id)),
                               .space = in->id,
                               .by_username = member_name_prefix(ctx->arena, in->id, 'u', in->q),
                               .by_nickname = member_name_prefix(ctx->arena, in->id, 'n', in->q),
                               .has_names = in->names,
                               .left = in->limit > 0 ? (size_t)in->limit : LIMIT_PAGE_DEFAULT,
                               .rows_left = LIMIT_SCAN_ROWS,
                               .reply = reply};
    if (page.rows == NULL) { /* the community's own partition is down */
        return ERR_NO_QUORUM;
    }
    TRY(read_cursor(ctx->arena, in->cursor, in->id, &after));
    TRY(standing_check(page.rows, NULL, in->id, &ctx->caller, 0, &who));
    if (FIELD_HAS(list_members_fields, in, struct list_members_in, channel)) {
        TRY(select_channel(&page, &who, in->channel));
    }
    reply->fields = member_out_fields;
    if (in->ids.len > 0) {
        return list_by_ids(&page, in->ids);
    }
    uint8_t stage = after.len > sizeof in->id ? after.ptr[sizeof in->id] : 'u';
    bool by_full_name = in->names && in->q.len > 0;
    bool behind = stage == 'n' || (stage == 'f' && by_full_name);
    if (in->cursor.len > 0 && !behind && !name_search_covers(page.by_username, after)) {
        return ERR_INVALID_CURSOR;
    }
    TRY(behind ? OK : list_below(&page, page.by_username, after));
    if (in->q.len > 0 && stage != 'f') {
        TRY(list_below(&page, page.by_nickname, after));
    }
    if (by_full_name && !page.more) {
        TRY(list_by_full_name(&page, in->q, after));
    }
    if (page.more) {
        text_base64url_add(&reply->cursor, bytes_of(page.last.ptr + sizeof in->id, page.last.len - sizeof in->id));
    }
    return OK;
}

/* ---- procedures ---- */

/* The space may be in another partition than the account: its name is read here. */
static enum err join_read(struct procedure *p)
{
    struct address address;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    membership_quota_read(p, address.partition);
    return OK;
}

static enum err join_send(struct procedure *p)
{
    struct join_state *st = p->state;
    struct account account;
    struct address address;
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &address));
    enum err err = account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    st->in = *(const struct member_in *)p->in;
    FIELD_SET(member_join_fields, &st->in, struct member_in, username, arena_copy(p->arena, account.username));
    SPACE_QUOTA_SEND(member_join_fields, &st->in, struct member_in, p, QUOTA_SPACE_MEMBERS);
    MEMBERSHIP_QUOTA_SEND(member_join_fields, &st->in, struct member_in, p, address.partition);
    procedure_command(p, KIND_SPACES, SPACES_DO + MEMBER_JOIN, address, &st->in, true);
    return OK;
}

static enum err send_leave(struct procedure *p)
{
    return spaces_send(p, MEMBER_LEAVE);
}

static enum err send_remove(struct procedure *p)
{
    return spaces_send(p, MEMBER_REMOVE);
}

static enum err send_patch(struct procedure *p)
{
    return spaces_send(p, MEMBER_PATCH);
}

const struct step member_join_steps[] = {
    {"read", join_read, false}, {"command", join_send, false}, {"answer", procedure_answer, false}, {0}};
const struct step member_leave_steps[] = {{"command", send_leave, false}, {"answer", procedure_answer, false}, {0}};
const struct step member_remove_steps[] = {{"command", send_remove, false}, {"answer", procedure_answer, false}, {0}};
const struct step member_patch_steps[] = {{"command", send_patch, false}, {"answer", procedure_answer, false}, {0}};
