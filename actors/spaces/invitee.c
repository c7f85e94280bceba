/* Sends, lists and ends invitations for one user. */
#include "actors/spaces/invitee.h"

#include "actors/auth/delegation.h"
#include "actors/events/events.h"
#include "actors/parcels/push_send.h"
#include "actors/shared/blocks.h"
#include "actors/shared/packed_row.h"
#include "actors/shared/page.h"
#include "actors/shared/part_lookup.h"
#include "actors/shared/privacy.h"
#include "node/base/walk.h"

const struct field received_invitation_fields[] = {
    FIELD_ID(1, received_invitation, id, FIELD_REQUIRED),
    FIELD_ID(2, received_invitation, space, FIELD_REQUIRED),
    FIELD_STRING(3, received_invitation, name, 0, 0, FIELD_REQUIRED),
    FIELD_INT(4, received_invitation, members, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_STRING(5, received_invitation, by, 0, 0, FIELD_REQUIRED),
    FIELD_ID(6, received_invitation, by_id, FIELD_REQUIRED),
    FIELD_TIME(7, received_invitation, created_at, FIELD_REQUIRED),
    FIELD_TIME(8, received_invitation, expires_at, FIELD_REQUIRED),
    FIELDS_NAMED("ReceivedInvitation")};
const struct field ended_invitation_fields[] = {FIELD_ID(1, received_invitation, id, FIELD_REQUIRED),
                                                FIELD_ID(2, received_invitation, space, FIELD_REQUIRED), FIELDS_END};
#define RECEIVED_SET(fields, member, value) FIELD_SET(fields, &shown, struct received_invitation, member, value)

static enum err show(struct rows *rows, struct arena *arena, const struct standing *creator,
                     const struct invitation *invitation, struct bytes *out)
{
    struct received_invitation shown = {0};
    struct space space = {0};
    TRY(record_load(rows, NULL, TABLE_SPACE, id_bytes(&creator->space), space_fields, &space));
    RECEIVED_SET(received_invitation_fields, id, invitation->id);
    RECEIVED_SET(received_invitation_fields, space, creator->space);
    RECEIVED_SET(received_invitation_fields, name, space.name);
    RECEIVED_SET(received_invitation_fields, members, creator->state.members);
    RECEIVED_SET(received_invitation_fields, by, creator->member.username);
    RECEIVED_SET(received_invitation_fields, by_id, invitation->by);
    RECEIVED_SET(received_invitation_fields, created_at, invitation->created_at);
    RECEIVED_SET(received_invitation_fields, expires_at, invitation->expires_at);
    *out = record_pack(arena, received_invitation_fields, &shown);
    return OK;
}

/* ---- rows ---- */

struct digest invitee_digest(struct id space, struct id creator, struct id invitee)
{
    const struct id ids[] = {space, creator, invitee};
    return digest_of(BYTES_LIT("invitee"), bytes_of(ids, sizeof ids));
}

enum err invitee_index(struct rows *rows, struct id space, const struct invitation *invitation)
{
    struct id_pair key = id_pair(invitation->invitee_id, invitation->id);
    return rows_put(rows, TABLE_SPACE_INVITEE, id_pair_bytes(&key), id_bytes(&space));
}

static enum err read_id(struct bytes bytes, struct id *out)
{
    if (bytes.len != sizeof out->b) {
        return ERR_CORRUPT;
    }
    memcpy(out->b, bytes.ptr, sizeof out->b);
    return OK;
}

static enum err load(struct rows *rows, struct arena *arena, struct id space, struct id id, struct invitation *out)
{
    struct id_pair key = id_pair(space, id);
    *out = (struct invitation){0};
    return record_load(rows, arena, TABLE_SPACE_INVITATION, id_pair_bytes(&key), invitation_fields, out);
}

enum err invitee_find(struct rows *rows, struct arena *arena, struct id space, struct id invitation, struct id account,
                      struct invitation *out)
{
    TRY(load(rows, arena, space, invitation, out));
    return invitation_is_personal(out) && id_eq(out->invitee_id, account) && !out->unheard ? OK : ERR_NOT_FOUND;
}

/* Errors: ERR_NOT_FOUND, the account is not banned. */
static enum err find_ban(struct rows *rows, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account);
    struct bytes value;
    return rows_get(rows, TABLE_SPACE_BAN, id_pair_bytes(&key), &value);
}

/* ---- reducers ---- */

enum err invitee_check(struct command_context *ctx, struct id space, struct id account)
{
    enum err err = space_find_member(ctx->rows, space, account);
    if (err != ERR_NOT_FOUND) {
        return err == OK ? context_limit(ctx, ERR_CONFLICT, "This user is already a member") : err;
    }
    err = find_ban(ctx->rows, space, account);
    if (err != ERR_NOT_FOUND) {
        return err == OK ? context_limit(ctx, ERR_FORBIDDEN, "This user is banned from the community") : err;
    }
    return member_check_gone(ctx->rows, account);
}

enum err invitee_add(struct command_context *ctx, const struct standing *creator, const struct invitation *invitation)
{
    struct bytes shown;
    TRY(invitee_index(ctx->rows, creator->space, invitation));
    if (invitation->unheard) {
        return OK;
    }
    TRY(show(ctx->rows, ctx->arena, creator, invitation, &shown));
    TRY(event_add(ctx, invitation->invitee_id, EVENT_INVITATION_RECEIVED, shown));
    return push_notify(ctx, invitation->invitee_id, PUSH_INVITATION, invitation->id);
}

enum err invitee_announce_end(struct command_context *ctx, struct id space, const struct invitation *invitation)
{
    struct received_invitation shown = {0};
    if (!invitation_is_personal(invitation) || invitation->unheard) {
        return OK;
    }
    RECEIVED_SET(ended_invitation_fields, id, invitation->id);
    RECEIVED_SET(ended_invitation_fields, space, space);
    return event_add(ctx, invitation->invitee_id, EVENT_INVITATION_ENDED,
                     record_pack(ctx->arena, ended_invitation_fields, &shown));
}

/* Reads at most LIMIT_SPACE_INVITATIONS rows, and only for a user who is invited somewhere in this partition. */
enum err invitee_joined(struct command_context *ctx, struct standing *who)
{
    struct walk own = walk_of(ctx->rows, TABLE_SPACE_INVITEE, id_bytes(&who->member.id));
    struct walk all = walk_of(ctx->rows, TABLE_SPACE_INVITATION, id_bytes(&who->space));
    struct bytes rest, value;
    enum err err = walk_next(&own, &rest, &value);
    while (err == OK && (err = walk_next(&all, &rest, &value)) == OK) {
        struct invitation invitation = {0};
        TRY(field_unpack(invitation_fields, arena_copy(ctx->arena, value), &invitation));
        if (id_eq(invitation.invitee_id, who->member.id)) {
            TRY(invitation_end(ctx, who, &invitation));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err invitee_forget(struct command_context *ctx, struct id account)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_INVITEE, id_bytes(&account));
    struct standing who = {0};
    struct invitation invitation;
    struct bytes rest, value;
    struct id id;
    TRY(walk_next(&walk, &rest, &value));
    TRY(read_id(rest, &id));
    TRY(read_id(value, &who.space));
    TRY(load(ctx->rows, ctx->arena, who.space, id, &invitation));
    TRY(invitation_erase(ctx->rows, who.space, &invitation));
    enum err err =
        record_load(ctx->rows, ctx->arena, TABLE_SPACE_STATE, id_bytes(&who.space), space_state_fields, &who.state);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err; /* the community is being erased */
    }
    STATE_SET(&who.state, invitations, who.state.invitations - 1);
    return standing_save(ctx, &who, false);
}

/* ---- the invitee's list ---- */

struct invitee_page {
    struct query_context *ctx;
    struct blocks blocks;
    bool defers_creators; /* their accounts are checked after the merge */
};

/* Errors: ERR_NOT_FOUND, it cannot be accepted now, or the caller blocks its creator. */
static enum err list_one(struct invitee_page *page, const struct page_row *row, struct bytes *out)
{
    struct query_context *ctx = page->ctx;
    struct invitation invitation;
    struct standing creator;
    struct account account;
    struct id space;
    bool is_blocked;
    TRY(read_id(row->value, &space));
    enum err ban = find_ban(row->rows, space, ctx->caller.account);
    TRY(invitee_find(row->rows, NULL, space, row->id, ctx->caller.account, &invitation));
    TRY(invitation_check_valid(row->rows, space, &invitation, ctx->wall_ms, &creator));
    TRY(blocks_has(&page->blocks, invitation.by, &is_blocked));
    if (ban != ERR_NOT_FOUND || is_blocked) {
        return ban == OK || is_blocked ? ERR_NOT_FOUND : ban;
    }
    if (!page->defers_creators) {
        TRY(account_find_enabled(ctx->rows(ctx, id_partition(invitation.by)), invitation.by, &account));
    }
    return show(row->rows, ctx->arena, &creator, &invitation, out);
}

static bool want_received(void *page, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    enum err err = list_one(page, row, out_packed);
    *out_err = err == ERR_NOT_FOUND ? OK : err;
    return err == OK;
}

enum err received_invitation_find(struct query_context *ctx, struct id id, struct received_invitation *out)
{
    struct invitee_page list = {.ctx = ctx};
    struct page_row row = {.rows = ctx->rows(ctx, id_partition(id)), .id = id};
    struct id_pair key = id_pair(ctx->caller.account, id);
    struct bytes packed;
    TRY(blocks_open(ctx, &list.blocks));
    TRY(rows_get(row.rows, TABLE_SPACE_INVITEE, id_pair_bytes(&key), &row.value));
    TRY(list_one(&list, &row, &packed));
    *out = (struct received_invitation){0};
    return field_unpack(received_invitation_fields, packed, out);
}

static enum err fill_page(struct query_context *ctx, const struct list_spaces_in *in, struct reply *reply)
{
    struct invitee_page list = {.ctx = ctx, .defers_creators = ctx->may_fetch_parts || ctx->part != NULL};
    struct page page;
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    TRY(blocks_open(ctx, &list.blocks));
    page_add_all(&page, TABLE_SPACE_INVITEE, id_bytes(&ctx->caller.account));
    return page_fill(&page, received_invitation_fields, want_received, &list, reply);
}

/* Only an account that is disabled or deleted has a value. */
static enum err look_up_disabled(struct rows *rows, struct bytes key, struct buf *out)
{
    struct account account;
    struct id id;
    TRY(read_id(key, &id));
    enum err err = account_find_enabled(rows, id, &account);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    buf_add_char(out, 1);
    return OK;
}

static enum err find_disabled_creator(struct query_context *ctx, struct bytes items, bool *out_found)
{
    struct part_lookup lookup = lookup_open(ctx, look_up_disabled);
    const struct bytes *disabled[LIMIT_PAGE];
    size_t len = 0;
    for (; items.len > 0; len++) {
        struct received_invitation item = {0};
        TRY(lookup_next_item(&items, received_invitation_fields, &item));
        if (len == LIMIT_PAGE || !id_is_placed(item.by_id, ctx->partitions)) {
            return ERR_INTERNAL;
        }
        disabled[len] = lookup_add(&lookup, id_partition(item.by_id), arena_copy(ctx->arena, id_bytes(&item.by_id)));
    }
    TRY(lookup_run(&lookup));
    for (size_t i = 0; i < len; i++) {
        *out_found |= disabled[i]->len > 0;
    }
    return OK;
}

/* Parts assume that all creators are enabled. If one on the merged page is not, the page is read again from rows. */
enum err invitee_list_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    if (lookup_is_requested(ctx)) {
        return lookup_respond(ctx, look_up_disabled);
    }
    if (ctx->may_fetch_parts) {
        bool has_disabled = false;
        TRY(fill_page(ctx, in, reply));
        TRY(find_disabled_creator(ctx, buf_bytes(&reply->body), &has_disabled));
        if (!has_disabled) {
            return OK;
        }
        reply->body.len = reply->cursor.len = 0;
        ctx->may_fetch_parts = false;
    }
    return fill_page(ctx, in, reply);
}

/* ---- inviting ---- */

static enum err refuse_name(struct procedure *p)
{
    return reply_invalid(p->reply, "/username", "no_such_user", "No user has this username");
}

static enum err read_name(struct procedure *p)
{
    struct invitation_state *st = p->state;
    st->in = *(const struct invitation_in *)p->in;
    if (st->in.max_uses > 1) {
        return reply_invalid(p->reply, "/max_uses", "contradiction", "An invitation for one user is used once");
    }
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &st->address));
    st->name = name_key(NAME_USERNAME, st->in.username, p->arena);
    if (st->name.len == 0) {
        return refuse_name(p);
    }
    procedure_read(p, partition_of_name(st->name, p->partitions));
    return OK;
}

static enum err read_account(struct procedure *p)
{
    struct invitation_state *st = p->state;
    enum err err = name_find(procedure_rows(p, partition_of_name(st->name, p->partitions)), st->name, &st->in.invitee);
    TRY(err == ERR_NOT_FOUND ? refuse_name(p) : err);
    procedure_read(p, id_partition(st->in.invitee));
    return OK;
}

static enum err read_privacy(struct procedure *p)
{
    struct invitation_state *st = p->state;
    struct rows *rows = procedure_rows(p, id_partition(st->in.invitee));
    struct account account;
    TRY(contact_blocks(rows, st->in.invitee, p->caller.account, &st->in.unheard));
    enum err err = account_find(rows, st->in.invitee, &account);
    TRY(err == ERR_NOT_FOUND ? refuse_name(p) : err);
    st->in.username = arena_copy(p->arena, account.username);
    return privacy_prepare(p, st->in.invitee);
}

static enum err send_create(struct procedure *p)
{
    struct invitation_state *st = p->state;
    struct invitation_in *in = &st->in;
    enum err err = id_eq(in->invitee, p->caller.account) ? OK : privacy_check(p, in->invitee, p->caller.account);
    if (err == ERR_FORBIDDEN) {
        return reply_limit(p->reply, p->arena, err,
                           "%.*s does not accept invitations from strangers: send a friend request or a link",
                           (int)in->username.len, (const char *)in->username.ptr);
    }
    TRY(err);
    st->digest = invitee_digest(in->id, p->caller.account, in->invitee);
    FIELD_SET(invitation_create_fields, in, struct invitation_in, digest, digest_bytes(&st->digest));
    FIELD_SET(invitation_create_fields, in, struct invitation_in, invitee, in->invitee);
    FIELD_SET(invitation_create_fields, in, struct invitation_in, unheard, in->unheard);
    procedure_command(p, KIND_SPACES, SPACES_DO + INVITATION_CREATE, st->address, in, true);
    return OK;
}

const struct step invitee_create_steps[] = {{"name", read_name, false},          {"account", read_account, false},
                                            {"privacy", read_privacy, false},    {"command", send_create, false},
                                            {"answer", procedure_answer, false}, {0}};
