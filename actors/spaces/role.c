/* Roles: what their holders may do in a space. Nobody grants a right that he lacks, nor changes a role or a member at
 * or above his own position. */
#include <stdlib.h>

#include "actors/spaces/grant.h"
#include "actors/spaces/guard.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/seal.h"
#include "actors/spaces/space_storage.h"
#include "node/base/walk.h"

#define ROLE_BODY(name_flags)                                                                                 \
    FIELD_STRING(4, space_role_in, name, 1, LIMIT_SPACE_NAME_CHARS, name_flags),                              \
        FIELD_STRING(5, space_role_in, colour, 7, 7, FIELD_NULLABLE), FIELD_PERMISSIONS(6, space_role_in, 0), \
        FIELD_INT(7, space_role_in, position, 1, LIMIT_SPACE_POSITION, 0), FIELD_BOOL(8, space_role_in, history, 0)
#define SPACE_PATH FIELD_ID(1, space_role_in, id, FIELD_QUERY | FIELD_REQUIRED)
#define ROLE_PATH SPACE_PATH, FIELD_ID(2, space_role_in, role, FIELD_QUERY | FIELD_REQUIRED)
const struct field role_create_fields[] = {SPACE_PATH, FIELD_ID(2, space_role_in, role, FIELD_HIDDEN),
                                           ROLE_BODY(FIELD_REQUIRED), FIELDS_NAMED("NewSpaceRole")};
const struct field role_patch_fields[] = {ROLE_PATH, ROLE_BODY(0), FIELDS_NAMED("SpaceRolePatch")};
const struct field role_ask_fields[] = {ROLE_PATH, FIELDS_END};
const struct field role_member_fields[] = {ROLE_PATH, FIELD_ID(3, space_role_in, member, FIELD_QUERY | FIELD_REQUIRED),
                                           FIELDS_END};

#define GIVEN(in, which) FIELD_HAS(role_patch_fields, in, struct space_role_in, which)

/* ---- showing ---- */

static int by_position(const void *a, const void *b)
{
    const struct space_role *one = a, *other = b;
    int order = (one->position < other->position) - (one->position > other->position);
    return order != 0 ? order : memcmp(one->id.b, other->id.b, sizeof one->id.b);
}

/* The highest first; that of everybody is the last. */
enum err role_list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_ask *in = raw;
    struct rows *rows = ctx->rows(ctx, id_partition(in->id));
    struct walk walk = walk_of(rows, TABLE_SPACE_ROLE, id_bytes(&in->id));
    struct space_role *list = arena_zalloc(ctx->arena, (LIMIT_SPACE_ROLES + 1) * sizeof *list);
    struct standing who;
    struct bytes rest, value;
    struct buf packed = {0};
    size_t len = 0;
    enum err err = OK;
    TRY(standing_check(rows, ctx->arena, in->id, &ctx->caller, 0, &who));
    while (len <= LIMIT_SPACE_ROLES && (err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(field_unpack(space_role_fields, value, &list[len++]));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    qsort(list, len, sizeof *list, by_position);
    reply->fields = space_role_fields;
    for (size_t i = 0; i < len; i++) {
        packed.len = 0;
        field_pack(&packed, space_role_fields, &list[i]);
        reply_item(reply, space_role_fields, buf_bytes(&packed));
    }
    buf_free(&packed);
    return OK;
}

enum err roles_of_channel(struct rows *rows, struct arena *arena, struct id id, struct named_role **out,
                          size_t *out_len)
{
    struct named_role *list = arena_alloc(arena, (LIMIT_SPACE_ROLES + 2) * sizeof *list);
    struct channel channel = {0};
    struct bytes rest, value;
    enum err err = record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel);
    *out = list;
    *out_len = 0;
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    struct walk walk = walk_of(rows, TABLE_SPACE_ROLE, id_bytes(&channel.space));
    list[(*out_len)++] = (struct named_role){channel.space, BYTES_LIT("everyone")};
    while (*out_len < LIMIT_SPACE_ROLES + 2 && (err = walk_next(&walk, &rest, &value)) == OK) {
        struct space_role role = {0};
        TRY(field_unpack(space_role_fields, value, &role));
        list[(*out_len)++] = (struct named_role){role.id, arena_copy(arena, role.name)};
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err role_reaches(struct rows *rows, struct id space, struct id role, struct id account, int64_t ms, bool *out)
{
    struct id_pair member_key = id_pair(space, account), role_key = id_pair(space, role);
    struct member member = {0};
    struct bytes value;
    enum err err = record_load(rows, NULL, TABLE_SPACE_MEMBER, id_pair_bytes(&member_key), member_fields, &member);
    bool has = err == OK && id_eq(role, space);
    for (size_t at = 0; at + sizeof role.b <= member.roles.len; at += sizeof role.b) {
        has = has || memcmp(member.roles.ptr + at, role.b, sizeof role.b) == 0;
    }
    *out = has && member.joined_ms <= ms && rows_get(rows, TABLE_SPACE_ROLE, id_pair_bytes(&role_key), &value) == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- roles ---- */

bool role_is_colour(struct bytes text)
{
    for (size_t i = 1; i < text.len; i++) {
        if (strchr("0123456789abcdefABCDEF", text.ptr[i]) == NULL || text.ptr[i] == 0) {
            return false;
        }
    }
    return text.len == 7 && text.ptr[0] == '#';
}

/* Who views something now that he could not view before reads what is written from now on. */
static enum err set_history(struct command_context *ctx, const struct space_role_in *in, const struct standing *who,
                            struct space_role *role)
{
    struct space_role everybody = {0};
    struct id_pair key = id_pair(who->space, who->space);
    TRY(record_load(ctx->rows, NULL, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, &everybody));
    bool could = (everybody.rights & RIGHT_VIEW) != 0; /* as everybody did */
    ROLE_SET(role, from_ms, in->history ? 0 : could ? everybody.from_ms : ctx->order_ms + 1);
    return OK;
}

/* What is asked becomes the role's. */
static enum err set_all(struct command_context *ctx, const struct space_role_in *in, const struct standing *who,
                        struct space_role *role, struct reply *reply)
{
    bool everybody = id_eq(role->id, who->space);
    int64_t gained = GIVEN(in, rights) ? in->rights & ~role->rights : 0;
    if (GIVEN(in, colour) && !role_is_colour(in->colour)) {
        return reply_invalid(reply, "/colour", "not_a_colour", "Use a hex colour such as #1e90ff");
    }
    if (everybody && (gained & RIGHT_ADMINISTRATOR) != 0) {
        return reply_invalid(reply, "/permissions", "not_for_everybody",
                             "The default role cannot have the administrator permission");
    }
    if (everybody && GIVEN(in, position)) {
        return reply_invalid(reply, "/position", "not_for_everybody",
                             "The default role is always the lowest and cannot be moved");
    }
    if ((gained & ~(int64_t)who->rights) != 0 || (GIVEN(in, position) && in->position >= who->position)) {
        return ERR_FORBIDDEN;
    }
    if (GIVEN(in, name)) {
        ROLE_SET(role, name, in->name);
    }
    if (GIVEN(in, colour)) {
        ROLE_SET(role, colour, in->colour);
    } else if (FIELD_IS_NULL(role_patch_fields, in, struct space_role_in, colour)) {
        FIELD_CLEAR(space_role_fields, role, struct space_role, colour);
    }
    if (GIVEN(in, rights)) {
        ROLE_SET(role, rights, in->rights);
    }
    if (GIVEN(in, position)) {
        ROLE_SET(role, position, in->position);
    }
    return (gained & RIGHT_VIEW) != 0 ? set_history(ctx, in, who, role) : OK;
}

static enum err store(struct command_context *ctx, struct standing *who, const struct space_role *role,
                      enum space_audit action, struct reply *reply)
{
    struct id_pair key = id_pair(who->space, role->id);
    reply_struct(reply, space_role_fields, role);
    TRY(packed_row_put(ctx->rows, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, role));
    TRY(space_audit(ctx, who->space, action, (struct id){{0}}, role->name));
    TRY(announce_roles(ctx, who));
    return standing_save(ctx, who, true);
}

enum err role_create(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_role_in *in = raw;
    struct standing who;
    struct space_role role = {0};
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, RIGHT_MANAGE_ROLES, &who));
    if (who.state.roles >= LIMIT_SPACE_ROLES) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "A community can have at most %d roles", LIMIT_SPACE_ROLES);
    }
    TRY(who.position > 1 ? OK : ERR_FORBIDDEN);
    ROLE_SET(&role, id, context_new_id(ctx));
    ROLE_SET(&role, rights, 0);
    ROLE_SET(&role, position, 1);
    TRY(set_all(ctx, in, &who, &role, reply));
    TRY(grant_check(ctx, &who, &(struct grant){GRANT_DEFINE_ROLE, role.id, .has_history = in->history, .role = &role}));
    STATE_SET(&who.state, roles, who.state.roles + 1);
    reply->location = role.id;
    return store(ctx, &who, &role, AUDIT_ROLE_CREATED, reply);
}

/* A role below the caller's own. */
static enum err find_below(struct command_context *ctx, const struct space_role_in *in, struct standing *who,
                           struct space_role *out)
{
    struct id_pair key = id_pair(in->id, in->role);
    *out = (struct space_role){0};
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, RIGHT_MANAGE_ROLES, who));
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, out));
    return out->position < who->position ? OK : ERR_FORBIDDEN;
}

enum err role_patch(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_role_in *in = raw;
    struct standing who;
    struct space_role role;
    TRY(find_below(ctx, in, &who, &role));
    unsigned view = (unsigned)(in->rights & ~role.rights & RIGHT_VIEW);
    TRY(set_all(ctx, in, &who, &role, reply));
    struct grant grant = {GRANT_DEFINE_ROLE, role.id, .permissions = view, .has_history = in->history && view != 0,
                          .role = &role};
    TRY(grant_check(ctx, &who, &grant));
    return store(ctx, &who, &role, AUDIT_ROLE_CHANGED, reply);
}

/* It allows nothing from now on; those who have it lose it in steps. */
enum err role_delete(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_role_in *in = raw;
    struct standing who;
    struct space_role role;
    struct id_pair key = id_pair(in->id, in->role);
    (void)reply;
    TRY(find_below(ctx, in, &who, &role));
    if (id_eq(in->role, in->id)) {
        return context_limit(ctx, ERR_CONFLICT, "The role that all members have cannot be deleted");
    }
    TRY(guard_command(ctx, guard_role_delete, in));
    TRY(grant_check(ctx, &who, &(struct grant){GRANT_DELETE_ROLE, .subject = role.id}));
    TRY(rows_del(ctx->rows, TABLE_SPACE_ROLE, id_pair_bytes(&key)));
    TRY(spaces_erase_later(ctx->rows, in->id, in->role, ERASE_ROLE));
    STATE_SET(&who.state, roles, who.state.roles - 1);
    TRY(announce_roles(ctx, &who));
    TRY(space_audit(ctx, in->id, AUDIT_ROLE_DELETED, (struct id){{0}}, role.name));
    return standing_save(ctx, &who, true);
}

/* ---- who has them ---- */

enum hold { HOLD_NONE, HOLD_RESTRICTION, HOLD_ROLE };

/* These ids, with the role or without it. Arena memory. */
static struct bytes list_of(struct arena *arena, const struct id *ids, size_t len, struct id role, bool with)
{
    struct id *list = arena_alloc(arena, (len + 1) * sizeof *list);
    size_t count = 0;
    for (size_t i = 0; i < len; i++) {
        if (!id_eq(ids[i], role)) {
            list[count++] = ids[i];
        }
    }
    if (with) {
        list[count++] = role;
    }
    return bytes_of(list, count * sizeof *list);
}

static enum hold hold_of(const struct standing *member, struct id role)
{
    for (size_t i = 0; i < member->roles_len + member->restrictions_len; i++) {
        if (id_eq(member->roles[i], role)) {
            return i < member->roles_len ? HOLD_ROLE : HOLD_RESTRICTION;
        }
    }
    return HOLD_NONE;
}

static struct member with_hold(struct arena *arena, const struct standing *member, struct id role, enum hold hold)
{
    struct member row = member->member;
    row.roles = list_of(arena, member->roles, member->roles_len, role, hold == HOLD_ROLE);
    row.restrictions =
        list_of(arena, member->roles + member->roles_len, member->restrictions_len, role, hold == HOLD_RESTRICTION);
    return row;
}

static enum err check_hold(struct command_context *ctx, const struct standing *who, struct standing member,
                           const struct space_role *role, enum hold hold)
{
    if (hold_of(&member, role->id) == hold) {
        return OK;
    }
    TRY(seals_keep_roles(ctx->arena, &member));
    struct member after = with_hold(ctx->arena, &member, role->id, hold);
    struct grant grant = {GRANT_REVOKE_ROLE, role->id, .before = &member.member, .after = &after};
    if (hold == HOLD_ROLE) {
        grant.type = GRANT_ASSIGN_ROLE;
        grant.permissions = (unsigned)role->rights & RIGHT_VIEW;
        grant.has_history = grant.permissions != 0;
    }
    return grant_check(ctx, who, &grant);
}

/* Roles that were deleted go from his row, too. */
static enum err set_hold(struct rows *rows, struct arena *arena, struct standing *member, struct id role,
                         enum hold hold)
{
    struct member after = with_hold(arena, member, role, hold);
    TRY(after.roles.len + after.restrictions.len <= sizeof member->roles ? OK : ERR_LIMIT_REACHED);
    TRY(seals_keep_roles(arena, member));
    MEMBER_SET(&member->member, restrictions, after.restrictions);
    return member_set_roles(rows, member->space, &member->member, after.roles);
}

enum err role_give(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_role_in *in = raw;
    struct standing who, target;
    struct space_role role;
    (void)reply;
    TRY(find_below(ctx, in, &who, &role));
    TRY((role.rights & ~(int64_t)who.rights) == 0 && !id_eq(in->role, in->id) ? OK : ERR_FORBIDDEN);
    if (id_eq(in->member, ctx->caller.account)) {
        target = who;
    } else {
        TRY(member_find_below(ctx, &who, in->member, &target));
    }
    TRY(guard_command(ctx, guard_role_give, in));
    TRY(check_hold(ctx, &who, target, &role, HOLD_ROLE));
    enum err err = set_hold(ctx->rows, ctx->arena, &target, in->role, HOLD_ROLE);
    if (err == ERR_LIMIT_REACHED) {
        return context_limit(ctx, err, "A member can have at most %d roles", LIMIT_ROLES_OF_MEMBER);
    }
    TRY(err);
    TRY(announce_member_roles(ctx, in->id, in->member));
    TRY(space_audit(ctx, in->id, AUDIT_ROLE_GIVEN, in->member, role.name));
    return standing_save(ctx, &who, true);
}

/* Everybody may give up what a role allows him. What it denies him stays, unless he manages the role. */
static enum err give_up(struct rows *rows, const struct standing *who, const struct space_role *role, enum hold *out)
{
    enum hold hold = hold_of(who, role->id);
    bool allows, denies, manages = (who->rights & RIGHT_MANAGE_ROLES) != 0 && role->position < who->position;
    if (hold == HOLD_NONE || manages) {
        return OK;
    }
    TRY(role_effect(rows, who->space, role->id, &allows, &denies));
    *out = denies ? HOLD_RESTRICTION : HOLD_NONE;
    return !denies || (allows && hold == HOLD_ROLE) ? OK : ERR_FORBIDDEN;
}

enum err role_take(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_role_in *in = raw;
    struct standing who, target;
    struct space_role role = {0};
    enum hold left = HOLD_NONE;
    (void)reply;
    if (id_eq(in->member, ctx->caller.account)) {
        struct id_pair key = id_pair(in->id, in->role);
        TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, 0, &who));
        TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, &role));
        TRY(give_up(ctx->rows, &who, &role, &left));
        target = who;
    } else {
        TRY(find_below(ctx, in, &who, &role));
        TRY(member_find_below(ctx, &who, in->member, &target));
    }
    TRY(hold_of(&target, in->role) != HOLD_NONE ? OK : ERR_NOT_FOUND);
    TRY(check_hold(ctx, &who, target, &role, left));
    TRY(set_hold(ctx->rows, ctx->arena, &target, in->role, left));
    TRY(announce_member_roles(ctx, in->id, in->member));
    TRY(space_audit(ctx, in->id, AUDIT_ROLE_TAKEN, in->member, role.name));
    return standing_save(ctx, &who, true);
}

enum err role_erase_holder(struct rows *rows, struct arena *arena, struct id space, struct id role)
{
    struct id_pair prefix = id_pair(space, role);
    struct walk walk = walk_of(rows, TABLE_SPACE_HOLDER, id_pair_bytes(&prefix));
    struct standing member;
    struct bytes rest, value;
    struct id id;
    TRY(walk_next(&walk, &rest, &value));
    memcpy(id.b, rest.ptr, sizeof id.b);
    TRY(standing_find(rows, arena, space, id, &member));
    return set_hold(rows, arena, &member, role, HOLD_NONE);
}

/* ---- procedures ---- */

static enum err send_create(struct procedure *p)
{
    TRY(spaces_check_name(p, ((const struct space_role_in *)p->in)->name));
    return spaces_send(p, ROLE_CREATE);
}

static enum err send_patch(struct procedure *p)
{
    TRY(spaces_check_name(p, ((const struct space_role_in *)p->in)->name));
    return spaces_send(p, ROLE_PATCH);
}

static enum err send_delete(struct procedure *p)
{
    return spaces_send(p, ROLE_DELETE);
}

static enum err send_give(struct procedure *p)
{
    return spaces_send(p, ROLE_GIVE);
}

static enum err send_take(struct procedure *p)
{
    return spaces_send(p, ROLE_TAKE);
}

const struct step role_create_steps[] = {
    {"payer", space_charge_owner, false}, {"command", send_create, false}, {"answer", procedure_answer, false}, {0}};
const struct step role_patch_steps[] = {{"command", send_patch, false}, {"answer", procedure_answer, false}, {0}};
const struct step role_delete_steps[] = {{"command", send_delete, false}, {"answer", procedure_answer, false}, {0}};
const struct step role_give_steps[] = {{"command", send_give, false}, {"answer", procedure_answer, false}, {0}};
const struct step role_take_steps[] = {{"command", send_take, false}, {"answer", procedure_answer, false}, {0}};
