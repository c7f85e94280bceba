/* Changes a community's owner: by transfer, or by inheritance when the owner goes. */
#include "actors/auth/auth.h"
#include "actors/features.h"
#include "actors/shared/blocks.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/seal.h"
#include "node/base/walk.h"

const struct field space_transfer_fields[] = {FIELD_ID(1, member_in, id, FIELD_QUERY | FIELD_REQUIRED),
                                              FIELD_ID(2, member_in, member, FIELD_REQUIRED), FIELDS_NAMED("NewOwner")};

static enum err store_member(struct rows *rows, struct id space, const struct member *member)
{
    struct id_pair key = id_pair(space, member->id);
    return packed_row_put(rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, member);
}

static enum err set_owner(struct command_context *ctx, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account);
    struct member owner = {0};
    struct space row = {0};
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &owner));
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE, id_bytes(&space), space_fields, &row));
    MEMBER_SET(&owner, owner, true);
    SPACE_SET(&row, owner, owner.username);
    SPACE_SET(&row, owner_id, account);
    TRY(store_member(ctx->rows, space, &owner));
    TRY(packed_row_put(ctx->rows, TABLE_SPACE, id_bytes(&space), space_fields, &row));
    TRY(announce_member_roles(ctx, space, account));
    TRY(announce_space(ctx, space));
    return space_audit(ctx, space, AUDIT_OWNER_CHANGED, account, BYTES_NONE);
}

/* ---- inheritance ---- */

static bool has_id(struct bytes ids, struct id id)
{
    for (size_t at = 0; at + sizeof id.b <= ids.len; at += sizeof id.b) {
        if (memcmp(ids.ptr + at, id.b, sizeof id.b) == 0) {
            return true;
        }
    }
    return false;
}

/* The oldest account below the prefix, other than the ids in `but`. Errors: ERR_NOT_FOUND. */
static enum err first_account(struct rows *rows, uint8_t table, struct bytes prefix, struct bytes but, struct id *out)
{
    struct walk walk = walk_of(rows, table, prefix);
    struct bytes rest, value;
    do {
        TRY(walk_next(&walk, &rest, &value));
        memcpy(out->b, rest.ptr, sizeof out->b);
    } while (has_id(but, *out));
    return OK;
}

/* Administrators rank alike, above all positions. 0: the role makes no heir, as one that only denies. */
static int64_t rank_of(const struct space_role *role, bool anybody)
{
    if ((role->rights & RIGHT_ADMINISTRATOR) != 0) {
        return LIMIT_SPACE_POSITION + 1;
    }
    return anybody && role->rights != 0 ? role->position : 0;
}

enum err member_find_heir(struct rows *rows, struct id space, struct bytes but, bool anybody, struct id *out)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_ROLE, id_bytes(&space));
    struct bytes rest, value;
    int64_t best = 0;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct space_role role = {0};
        struct id holder;
        TRY(field_unpack(space_role_fields, value, &role));
        struct id_pair holders = id_pair(space, role.id);
        int64_t rank = rank_of(&role, anybody);
        if (rank == 0 || rank < best) {
            continue;
        }
        err = first_account(rows, TABLE_SPACE_HOLDER, id_pair_bytes(&holders), but, &holder);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK && (rank > best || id_less(holder, *out))) {
            *out = holder;
            best = rank;
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (best > 0) {
        return OK;
    }
    return anybody ? first_account(rows, TABLE_SPACE_MEMBER, id_bytes(&space), but, out) : ERR_NOT_FOUND;
}

enum err member_inherit(struct command_context *ctx, struct id space, struct id from, bool anybody)
{
    struct id heir = {{0}};
    TRY(member_find_heir(ctx->rows, space, id_bytes(&from), anybody, &heir));
    TRY(ctx->known >= SEALS_SINCE ? seals_add(ctx, space, heir) : OK);
    return set_owner(ctx, space, heir);
}

static enum err hand_over(struct command_context *ctx, struct standing *owner, struct id to)
{
    MEMBER_SET(&owner->member, owner, false);
    TRY(store_member(ctx->rows, owner->space, &owner->member));
    TRY(announce_member_roles(ctx, owner->space, owner->member.id));
    TRY(set_owner(ctx, owner->space, to));
    return standing_save(ctx, owner, true);
}

enum err member_replace_heir(struct command_context *ctx, struct standing *owner, struct id heir)
{
    TRY(seals_add(ctx, owner->space, heir));
    STATE_SET(&owner->state, inherited_ms, ctx->order_ms);
    return hand_over(ctx, owner, heir);
}

/* ---- transfer ---- */

enum err space_transfer(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct member_in *in = raw;
    struct standing who;
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, 0, &who));
    TRY(who.member.owner ? OK : ERR_FORBIDDEN);
    enum err err = space_find_member(ctx->rows, in->id, in->member);
    if (err == ERR_NOT_FOUND) {
        return reply_invalid(reply, "/member", "not_a_member", "The new owner must be a member of the community");
    }
    TRY(err);
    TRY(id_eq(in->member, ctx->caller.account) ? OK : hand_over(ctx, &who, in->member));
    return space_answer(ctx->rows, ctx->arena, in->id, &ctx->caller, reply);
}

static enum err read_space(struct procedure *p)
{
    struct address address;
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &address));
    procedure_read(p, address.partition);
    return OK;
}

static enum err read_new_owner(struct procedure *p)
{
    const struct member_in *in = p->in;
    if (id_is_placed(in->member, p->partitions)) {
        procedure_read(p, id_partition(in->member));
    }
    return OK;
}

/* Only a transfer that would succeed is refused here, so nobody else can probe for blocks. */
static enum err check_new_owner(struct procedure *p)
{
    const struct member_in *in = p->in;
    struct rows *rows = procedure_rows(p, id_partition(in->id));
    struct standing who;
    struct account account;
    bool is_blocked;
    if (standing_find(rows, NULL, in->id, p->caller.account, &who) != OK || !who.member.owner ||
        space_find_member(rows, in->id, in->member) != OK) {
        return OK;
    }
    rows = procedure_rows(p, id_partition(in->member));
    TRY(contact_blocks(rows, in->member, p->caller.account, &is_blocked));
    if (account_find(rows, in->member, &account) == OK && account.disabled) {
        return reply_invalid(p->reply, "/member", "disabled", "This member's account is disabled: choose another");
    }
    return is_blocked ? reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                                    "This member does not accept the community: choose another")
                      : OK;
}

static enum err send_transfer(struct procedure *p)
{
    TRY(check_new_owner(p));
    return spaces_send(p, SPACE_TRANSFER);
}

const struct step space_transfer_steps[] = {{"member", read_new_owner, false},
                                            {"read", read_space, false},
                                            {"command", send_transfer, false},
                                            {"done", procedure_done, false},
                                            {0}};
