/* A community as a whole: creating, changing, showing. */
#include "actors/auth/auth.h"
#include "actors/features.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/page.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/space_storage.h"
#include "node/base/limits.h"
#include "node/base/text.h"

#define SPACE_BODY(name_flags)                                              \
    FIELD_STRING(2, space_in, name, 1, LIMIT_SPACE_NAME_CHARS, name_flags), \
        FIELD_STRING(3, space_in, description, 0, LIMIT_SPACE_TEXT_BYTES,   \
                     FIELD_NULLABLE | FIELD_IN_BYTES | FIELD_TEXT),         \
        FIELD_BOOL(4, space_in, public, 0), FIELD_REACTIONS(5, space_in)
const struct field space_create_fields[] = {SPACE_BODY(FIELD_REQUIRED), FIELDS_NAMED("NewSpace")};
const struct field space_create_command_fields[] = {
    SPACE_BODY(FIELD_REQUIRED),
    {FIELD_AT(TYPE_STRING, 6, space_in, owner, 0), .since = SPREAD_SPACES_SINCE},
    MEMBERSHIP_QUOTA_FIELD(space_in),
    FIELDS_END};
const struct field space_patch_fields[] = {FIELD_ID(1, space_in, id, FIELD_QUERY | FIELD_REQUIRED), SPACE_BODY(0),
                                           FIELDS_NAMED("SpacePatch")};
const struct field space_ask_fields[] = {FIELD_ID(1, space_ask, id, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};
const struct field list_spaces_fields[] = {FIELD_INT(1, list_spaces_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                           FIELD_CURSOR(2, list_spaces_in), FIELDS_END};
const struct field discover_fields[] = {FIELD_INT(1, discover_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                        FIELD_CURSOR(2, discover_in),
                                        FIELD_STRING(3, discover_in, q, 1, LIMIT_SPACE_NAME_CHARS, FIELD_QUERY),
                                        FIELD_BOOL(4, discover_in, joinable, FIELD_QUERY), FIELDS_END};

enum {
    EVERYBODY_RIGHTS = RIGHT_VIEW | RIGHT_SEND | RIGHT_ATTACH | RIGHT_REACT | RIGHT_CHANGE_NICKNAME,
    PUBLIC_RIGHTS = RIGHT_INVITE /* and these, if everybody may come anyway */
};

/* ---- showing ---- */

/* With what is different for each caller. Who is no member sees public ones, and those that he is invited to. */
static enum err load_shown(struct rows *rows, struct arena *arena, struct id id, const struct caller *caller,
                           bool invited, struct space *out, uint64_t *out_tag)
{
    struct standing who;
    struct bytes packed;
    TRY(rows_get(rows, TABLE_SPACE, id_bytes(&id), &packed));
    *out_tag = tag_of(id_bytes(&id), packed);
    TRY(field_unpack(space_fields, arena_copy(arena, packed), out));
    enum err err = standing_find(rows, NULL, id, caller->account, &who);
    if (err == ERR_NOT_FOUND && (out->public || invited)) {
        who.rights = 0;
        err = OK;
    }
    SPACE_SET(out, members, who.state.members);
    SPACE_SET(out, rights, who.rights);
    return err;
}

enum err space_answer(struct rows *rows, struct arena *arena, struct id id, const struct caller *caller,
                      struct reply *reply)
{
    struct space space = {0};
    uint64_t tag;
    TRY(load_shown(rows, arena, id, caller, false, &space, &tag));
    reply_struct(reply, space_fields, &space);
    reply->tag = tag;
    reply->live = true; /* members come and go */
    return OK;
}

/* Errors: ERR_FORBIDDEN, the account is banned, so it must not be offered to join. */
static enum err check_not_banned(struct rows *rows, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account);
    struct bytes value;
    enum err err = rows_get(rows, TABLE_SPACE_BAN, id_pair_bytes(&key), &value);
    if (err == OK) {
        return ERR_FORBIDDEN;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err space_answer_invited(struct rows *rows, struct arena *arena, struct id id, const struct caller *caller,
                              struct reply *reply)
{
    struct space space = {0};
    uint64_t tag;
    TRY(check_not_banned(rows, id, caller->account));
    TRY(load_shown(rows, arena, id, caller, true, &space, &tag));
    reply_struct(reply, space_fields, &space);
    return OK;
}

enum err space_get_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_ask *in = raw;
    return space_answer(ctx->rows(ctx, id_partition(in->id)), ctx->arena, in->id, &ctx->caller, reply);
}

static bool want_space(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct query_context *ctx = raw;
    struct space space = {0};
    struct buf packed = {0};
    uint64_t tag;
    enum err err = load_shown(row->rows, ctx->arena, row->id, &ctx->caller, false, &space, &tag);
    if (err != OK) { /* a direct conversation, or deleted */
        *out_err = err == ERR_NOT_FOUND ? OK : err;
        return false;
    }
    field_pack(&packed, space_fields, &space);
    *out_packed = arena_copy(ctx->arena, buf_bytes(&packed));
    buf_free(&packed);
    return true;
}

enum err space_list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_spaces_in *in = raw;
    struct page page;
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    page_add_all(&page, TABLE_SPACE_BY_MEMBER, id_bytes(&ctx->caller.account));
    return page_fill(&page, space_fields, want_space, ctx, reply);
}

enum err space_wants_emoji(struct rows *rows, struct id id, bool *out)
{
    struct space space = {0};
    TRY(record_load(rows, NULL, TABLE_SPACE, id_bytes(&id), space_fields, &space));
    *out = space.reactions == REACTIONS_EMOJI;
    return OK;
}

/* ---- those that everybody may join ---- */

struct discover {
    struct query_context *ctx;
    bool wants_joinable;
    struct buf needle, hay;
};

static bool fits(struct discover *discover, const struct space *space)
{
    struct buf *hay = &discover->hay;
    hay->len = 0;
    return text_fold(space->name, hay) && (buf_add_char(hay, '\n'), text_fold(space->description, hay)) &&
           memmem(hay->ptr, hay->len, discover->needle.ptr, discover->needle.len) != NULL;
}

static bool want_found(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct discover *discover = raw;
    struct space space = {0};
    enum err err = discover->wants_joinable ? check_not_banned(row->rows, row->id, discover->ctx->caller.account) : OK;
    if (err != OK) {
        *out_err = err == ERR_FORBIDDEN ? OK : err;
        return false;
    }
    *out_err = record_load(row->rows, NULL, TABLE_SPACE, id_bytes(&row->id), space_fields, &space);
    return *out_err == OK && (discover->needle.len == 0 || fits(discover, &space)) &&
           want_space(discover->ctx, row, out_packed, out_err);
}

enum err space_discover_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct discover_in *in = raw;
    struct discover discover = {.ctx = ctx, .wants_joinable = in->joinable};
    struct page page;
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    page_add_all(&page, TABLE_SPACE_PUBLIC, BYTES_NONE);
    enum err err = in->q.len > 0 && !text_fold(in->q, &discover.needle) ? ERR_BAD_REQUEST : OK;
    err = err == OK ? page_fill(&page, space_fields, want_found, &discover, reply) : err;
    buf_free(&discover.needle);
    buf_free(&discover.hay);
    return err;
}

/* ---- for administrators of the cluster ---- */

/* They see of any community what somebody sees who was invited. */
static enum err load_any(struct query_context *ctx, struct rows *rows, struct id id, struct space *out)
{
    uint64_t tag;
    return load_shown(rows, ctx->arena, id, &ctx->caller, true, out, &tag);
}

enum err space_get_any_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_ask *in = raw;
    struct space space = {0};
    TRY(load_any(ctx, ctx->rows(ctx, id_partition(in->id)), in->id, &space));
    reply_struct(reply, space_fields, &space);
    return OK;
}

static bool want_any(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct query_context *ctx = raw;
    struct space space = {0};
    struct buf packed = {0};
    *out_err = load_any(ctx, row->rows, row->id, &space);
    if (*out_err == OK) {
        field_pack(&packed, space_fields, &space);
        *out_packed = arena_copy(ctx->arena, buf_bytes(&packed));
        buf_free(&packed);
    }
    return *out_err == OK;
}

enum err space_list_all_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_spaces_in *in = raw;
    struct page page;
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    page_add_all(&page, TABLE_SPACE, BYTES_NONE);
    return page_fill(&page, space_fields, want_any, ctx, reply);
}

/* ---- changing ---- */

#define GIVEN(in, member) FIELD_HAS(space_patch_fields, in, struct space_in, member)

static enum err store(struct command_context *ctx, struct space *space)
{
    SPACE_SET(space, updated_at, ctx->wall_ms);
    return packed_row_put(ctx->rows, TABLE_SPACE, id_bytes(&space->id), space_fields, space);
}

static enum err make_public(struct rows *rows, const struct space *space, bool public)
{
    return public ? rows_put(rows, TABLE_SPACE_PUBLIC, id_bytes(&space->id), BYTES_NONE)
                  : rows_del(rows, TABLE_SPACE_PUBLIC, id_bytes(&space->id));
}

static enum err put_everybody(struct command_context *ctx, const struct space *space)
{
    struct space_role role = {0};
    struct id_pair key = id_pair(space->id, space->id);
    int64_t rights = EVERYBODY_RIGHTS | (space->public ? PUBLIC_RIGHTS : 0);
    ROLE_SET(&role, id, space->id);
    ROLE_SET(&role, name, BYTES_LIT("everybody"));
    ROLE_SET(&role, rights, rights);
    ROLE_SET(&role, position, 0);
    return packed_row_put(ctx->rows, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, &role);
}

enum err space_found(struct command_context *ctx, struct space *space, bool closed)
{
    struct standing owner = {.space = space->id};
    if (closed) {
        STATE_SET(&owner.state, closed, true);
    }
    TRY(member_add(ctx, &owner, space->owner_id, space->owner, true));
    TRY(put_everybody(ctx, space));
    TRY(space->public ? make_public(ctx->rows, space, true) : OK);
    TRY(store(ctx, space));
    return standing_save(ctx, &owner, false);
}

/* A command without the owner's name runs in the account's partition. */
enum err space_create(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_in *in = raw;
    struct account account = {.username = in->owner};
    struct space space = {0};
    enum err err = in->owner.len > 0 ? member_check_gone(ctx->rows, ctx->caller.account)
                                     : account_find(ctx->rows, ctx->caller.account, &account);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err;
    }
    TRY(membership_quota_check(ctx, &in->memberships, NULL));
    SPACE_SET(&space, id, context_new_id(ctx));
    SPACE_SET(&space, name, in->name);
    SPACE_SET(&space, description, in->description);
    SPACE_SET(&space, public, in->public);
    SPACE_SET(&space, owner, arena_copy(ctx->arena, account.username));
    SPACE_SET(&space, owner_id, ctx->caller.account);
    SPACE_SET(&space, created_at, ctx->wall_ms);
    if (FIELD_HAS(space_create_fields, in, struct space_in, reactions)) {
        SPACE_SET(&space, reactions, in->reactions);
    }
    TRY(space_found(ctx, &space, false));
    reply->location = space.id;
    return space_answer(ctx->rows, ctx->arena, space.id, &ctx->caller, reply);
}

enum err space_patch(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_in *in = raw;
    struct standing who;
    struct space space = {0};
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, RIGHT_MANAGE_SPACE, &who));
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE, id_bytes(&in->id), space_fields, &space));
    if (GIVEN(in, name)) {
        SPACE_SET(&space, name, in->name);
    }
    if (GIVEN(in, description) || FIELD_IS_NULL(space_patch_fields, in, struct space_in, description)) {
        SPACE_SET(&space, description, in->description);
    }
    if (GIVEN(in, reactions)) {
        SPACE_SET(&space, reactions, in->reactions);
    }
    if (GIVEN(in, public) && in->public != space.public) {
        SPACE_SET(&space, public, in->public);
        TRY(make_public(ctx->rows, &space, in->public));
    }
    TRY(store(ctx, &space));
    TRY(announce_space(ctx, space.id));
    TRY(space_audit(ctx, space.id, AUDIT_SPACE_CHANGED, (struct id){{0}}, space.name));
    return space_answer(ctx->rows, ctx->arena, space.id, &ctx->caller, reply);
}

/* Gone at once for everybody; its rows go in steps. */
enum err space_delete(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_ask *in = raw;
    struct standing who;
    (void)reply;
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, 0, &who));
    return who.member.owner ? space_end(ctx, &who) : ERR_FORBIDDEN;
}

enum err space_delete_any(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_ask *in = raw;
    struct standing who = {.space = in->id};
    struct bytes packed;
    (void)reply;
    TRY(rows_get(ctx->rows, TABLE_SPACE, id_bytes(&in->id), &packed)); /* direct conversations have no such row */
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_STATE, id_bytes(&in->id), space_state_fields, &who.state));
    return space_end(ctx, &who);
}

enum err space_end(struct command_context *ctx, const struct standing *who)
{
    enum err err = rows_del(ctx->rows, TABLE_SPACE_PUBLIC, id_bytes(&who->space));
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(who->state.direct ? OK : rows_del(ctx->rows, TABLE_SPACE, id_bytes(&who->space)));
    TRY(rows_del(ctx->rows, TABLE_SPACE_STATE, id_bytes(&who->space)));
    context_touch(ctx, who->space);
    return spaces_erase_later(ctx->rows, who->space, (struct id){{0}}, who->state.direct ? ERASE_DIRECT : ERASE_SPACE);
}

enum err space_tag(const struct command_context *ctx, const void *in, uint64_t *out)
{
    return context_tag(ctx, TABLE_SPACE, id_bytes(&((const struct space_ask *)in)->id), out);
}

/* ---- procedures ---- */

enum err spaces_address(const struct caller *caller, const void *raw, struct arena *arena, unsigned partitions,
                        struct address *out)
{
    const struct space_ask *in = raw;
    (void)caller;
    (void)arena;
    return address_of_id(&in->id, partitions, out);
}

enum err spaces_send(struct procedure *p, enum spaces_op op)
{
    struct address address;
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &address));
    procedure_command(p, KIND_SPACES, (uint8_t)(SPACES_DO + op), address, p->in, true);
    return OK;
}

enum err spaces_check_name(struct procedure *p, struct bytes name)
{
    struct buf folded = {0};
    bool is_blank = name.len > 0 && text_fold(name, &folded); /* folding turns all kinds of spaces into one */
    for (size_t i = 0; is_blank && i < folded.len; i++) {
        is_blank = folded.ptr[i] == ' ';
    }
    buf_free(&folded);
    return is_blank ? reply_invalid(p->reply, "/name", "blank", "A name cannot consist only of spaces") : OK;
}

static enum err send_patch(struct procedure *p)
{
    TRY(spaces_check_name(p, ((const struct space_in *)p->in)->name));
    return spaces_send(p, SPACE_PATCH);
}

static enum err send_delete(struct procedure *p)
{
    return spaces_send(p, SPACE_DELETE);
}

static enum err send_delete_any(struct procedure *p)
{
    char name[ID_TEXT_BYTES];
    id_format(((const struct space_ask *)p->in)->id, name);
    procedure_audit_command(p, "space_deleted", BYTES_NONE, bytes_of(name, sizeof name));
    return spaces_send(p, SPACE_DELETE_ANY);
}

const struct step space_patch_steps[] = {
    {"payer", space_charge_owner, false}, {"command", send_patch, false}, {"answer", procedure_answer, false}, {0}};
const struct step space_delete_steps[] = {{"command", send_delete, false}, {"answer", procedure_answer, false}, {0}};
const struct step space_delete_any_steps[] = {
    {"command", send_delete_any, false}, {"answer", procedure_answer, false}, {0}};
