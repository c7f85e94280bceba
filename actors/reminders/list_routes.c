/* The queries and procedures of /v1/lists. */
#include "actors/auth/auth.h"
#include "actors/auth/limits.h"
#include "actors/reminders/assignment.h"
#include "actors/reminders/list_ops.h"
#include "actors/shared/blocks.h"
#include "actors/shared/page.h"
#include "actors/shared/privacy.h"
#include "actors/system/api_key_scopes.h"

#define ID_FIELD FIELD_ID(1, list_change, id, FIELD_QUERY | FIELD_REQUIRED)
#define NAME_FIELD FIELD_STRING(2, list_change, name, 1, LIMIT_LIST_NAME_CHARS, FIELD_REQUIRED)
const struct field list_create_in[] = {NAME_FIELD, FIELDS_END};
const struct field list_id_in[] = {ID_FIELD, FIELDS_END};
const struct field list_rename_in[] = {ID_FIELD, NAME_FIELD, FIELDS_END};
const struct field list_member_in[] = {
    ID_FIELD, FIELD_STRING(3, list_change, username, 1, LIMIT_USERNAME_CHARS, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_ID(4, list_change, account, FIELD_HIDDEN), FIELD_BOOL(5, list_change, is_blocked, FIELD_HIDDEN), FIELDS_END};
const struct field lists_page_in[] = {FIELD_INT(1, lists_page_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                      FIELD_CURSOR(2, lists_page_in), FIELDS_END};

/* ---- queries ---- */

static bool want_list(void *data, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct query_context *ctx = data;
    enum err err = list_view(row->rows, ctx->arena, row->id, ctx->caller.account, out_packed);
    *out_err = err == ERR_NOT_FOUND ? OK : err;
    return err == OK;
}

enum err lists_page_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    const struct lists_page_in *request = in;
    const struct id *account = &ctx->caller.account;
    struct page page;
    TRY(page_open(&page, ctx, request->limit, request->cursor));
    if (!id_is_none(*account)) {
        page_add(&page, id_partition(*account), TABLE_LIST_BY_OWNER, id_bytes(account));
        page_add_all(&page, TABLE_LIST_BY_MEMBER, id_bytes(account));
    }
    return page_fill(&page, reminder_list_fields, want_list, ctx, reply);
}

enum err list_get_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct id id = ((const struct list_change *)in)->id;
    return list_respond(ctx->rows(ctx, id_partition(id)), ctx->arena, id, ctx->caller.account, reply);
}

enum err list_export(struct query_context *ctx, struct rows *rows, struct bytes rest, struct bytes value,
                     struct bytes *out_packed)
{
    struct id id;
    (void)value;
    if (rest.len != sizeof id.b) {
        return ERR_CORRUPT;
    }
    memcpy(id.b, rest.ptr, sizeof id.b);
    return list_view(rows, ctx->arena, id, ctx->caller.account, out_packed);
}

/* ---- the list ---- */

static enum err send_change(struct procedure *p, uint8_t op, const struct list_change *change)
{
    struct address address;
    TRY(address_of_id(&change->id, p->partitions, &address));
    procedure_command(p, KIND_REMINDERS, op, address, change, true);
    return OK;
}

static enum err send_create(struct procedure *p)
{
    struct address address;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    procedure_command(p, KIND_REMINDERS, LISTS_DO_CREATE, address, p->in, true);
    return OK;
}

static enum err send_rename(struct procedure *p)
{
    return send_change(p, LISTS_DO_RENAME, p->in);
}

static enum err send_delete(struct procedure *p)
{
    return send_change(p, LISTS_DO_DELETE, p->in);
}

const struct step list_create_steps[] = {{"command", send_create, false}, {"answer", procedure_answer, false}, {0}};
const struct step list_rename_steps[] = {{"command", send_rename, false}, {"answer", procedure_answer, false}, {0}};
const struct step list_delete_steps[] = {{"command", send_delete, false}, {"answer", procedure_answer, false}, {0}};

/* ---- members ---- */

static enum err read_list(struct procedure *p)
{
    struct address address;
    TRY(address_of_id(&((const struct list_change *)p->in)->id, p->partitions, &address));
    procedure_read(p, address.partition);
    return OK;
}

static enum err read_name(struct procedure *p)
{
    struct list_change *change = p->state;
    *change = *(const struct list_change *)p->in;
    procedure_read(p, partition_of_name(name_key(NAME_USERNAME, change->username, p->arena), p->partitions));
    return OK;
}

static enum err name_missing_user(struct procedure *p, enum err err)
{
    return err == ERR_NOT_FOUND ? reply_limit(p->reply, p->arena, err, "User not found") : err;
}

static enum err resolve_name(struct procedure *p)
{
    struct list_change *change = p->state;
    struct bytes key = name_key(NAME_USERNAME, change->username, p->arena);
    struct rows *rows = procedure_rows(p, partition_of_name(key, p->partitions));
    struct id account = {{0}};
    TRY(name_missing_user(p, key.len == 0 ? ERR_NOT_FOUND : name_find(rows, key, &account)));
    FIELD_SET(list_member_in, change, struct list_change, account, account);
    return OK;
}

static enum err read_account(struct procedure *p)
{
    TRY(resolve_name(p));
    procedure_read(p, id_partition(((const struct list_change *)p->state)->account));
    return OK;
}

static enum err read_privacy(struct procedure *p)
{
    struct list_change *change = p->state;
    struct account account = {0};
    TRY(name_missing_user(p,
                          account_find(procedure_rows(p, id_partition(change->account)), change->account, &account)));
    change->username = arena_copy(p->arena, account.username);
    return id_eq(change->account, p->caller.account) ? OK : assignment_prepare(p, change->account);
}

/* The privacy setting comes before the block, so that a blocked user gets the same refusal as any stranger. */
static enum err admit_invitation(struct procedure *p, struct list_change *change)
{
    struct rows *rows = procedure_rows(p, id_partition(change->id));
    struct reminder_list list;
    bool is_blocked = false;
    TRY(list_load_as(rows, NULL, change->id, p->caller.account, LIST_INVITED, &list));
    if (list.role != LIST_OWNER) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN, "Only the list's owner can invite");
    }
    if (!caller_has_scope(procedure_rows(p, 0), &p->caller, BYTES_NONE, NEEDS_UNSCOPED)) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                           "An API key with scopes cannot invite, because the membership would outlast the key");
    }
    bool is_new = list_membership(rows, change->id, change->account) == LIST_STRANGER;
    enum err err = is_new ? privacy_check(p, change->account, p->caller.account) : OK;
    if (err == ERR_FORBIDDEN) {
        return reply_limit(p->reply, p->arena, err,
                           "%.*s does not accept invitations from strangers: send a friend request first",
                           (int)change->username.len, (const char *)change->username.ptr);
    }
    TRY(err);
    TRY(contact_blocks(procedure_rows(p, id_partition(change->account)), change->account, p->caller.account,
                       &is_blocked));
    FIELD_SET(list_member_in, change, struct list_change, is_blocked, is_blocked);
    return OK;
}

static enum err send_put_member(struct procedure *p)
{
    struct list_change *change = p->state;
    if (!id_eq(change->account, p->caller.account)) {
        TRY(admit_invitation(p, change));
    }
    return send_change(p, LISTS_DO_PUT_MEMBER, change);
}

static enum err send_delete_member(struct procedure *p)
{
    TRY(resolve_name(p));
    return send_change(p, LISTS_DO_DELETE_MEMBER, p->state);
}

const struct step list_put_member_steps[] = {{"list", read_list, false},
                                             {"name", read_name, false},
                                             {"account", read_account, false},
                                             {"privacy", read_privacy, false},
                                             {"command", send_put_member, false},
                                             {"answer", procedure_answer, false},
                                             {0}};
const struct step list_delete_member_steps[] = {
    {"name", read_name, false}, {"command", send_delete_member, false}, {"answer", procedure_answer, false}, {0}};
