/* Invitations: whoever has the code becomes a member. The code is the partition and 128 random bits; only a digest of
 * it is stored. An invitation is good as long as its maker may invite. */
#include "actors/auth/auth.h"
#include "actors/auth/delegation.h"
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/shared/page.h"
#include "actors/spaces/delegations.h"
#include "actors/spaces/invitee.h"
#include "actors/spaces/signup_link.h"
#include "actors/spaces/space_storage.h"
#include "node/base/endian.h"
#include "node/base/text.h"
#include "node/base/walk.h"

#define INVITATION_SPACE FIELD_ID(1, invitation_in, id, FIELD_QUERY | FIELD_REQUIRED)
const struct field invitation_create_fields[] = {
    INVITATION_SPACE,
    FIELD_INT(2, invitation_in, max_uses, 1, LIMIT_SPACE_MEMBERS, 0),
    FIELD_TIME(3, invitation_in, expires_at, 0),
    FIELD_BLOB(4, invitation_in, digest, DIGEST_BYTES),
    {FIELD_AT(TYPE_STRING, 7, invitation_in, username, 0), .min = 1, .max = LIMIT_USERNAME_CHARS,
     .since = INVITEES_SINCE},
    {FIELD_AT(TYPE_ID, 8, invitation_in, invitee, FIELD_HIDDEN), .since = INVITEES_SINCE},
    {FIELD_AT(TYPE_BOOL, 9, invitation_in, unheard, FIELD_HIDDEN), .since = INVITEES_SINCE},
    {FIELD_AT(TYPE_BOOL, 13, invitation_in, signup, 0), .since = SIGNUP_LINKS_SINCE},
    {FIELD_AT(TYPE_ID, 14, invitation_in, signup_id, FIELD_HIDDEN), .since = SIGNUP_LINKS_SINCE},
    FIELDS_NAMED("NewInvitation")};
const struct field invitation_ask_fields[] = {
    INVITATION_SPACE, FIELD_ID(5, invitation_in, invitation, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};
/* Any length: what is no code is not found. */
const struct field invitation_code_fields[] = {
    FIELD_STRING(6, invitation_in, code, 0, 0, FIELD_QUERY | FIELD_REQUIRED | FIELD_SECRET), FIELDS_END};
const struct field invitation_accept_fields[] = {FIELD_BLOB(4, invitation_in, digest, DIGEST_BYTES),
                                                 FIELD_STRING(7, invitation_in, username, 0, LIMIT_USERNAME_CHARS, 0),
                                                 SPACE_QUOTA_FIELD(12, invitation_in),
                                                 MEMBERSHIP_QUOTA_FIELD(invitation_in), FIELDS_END};

/* ---- the rows ---- */

static enum err store(struct rows *rows, struct id space, const struct invitation *invitation)
{
    struct id_pair key = id_pair(space, invitation->id);
    return packed_row_put(rows, TABLE_SPACE_INVITATION, id_pair_bytes(&key), invitation_fields, invitation);
}

enum err invitation_erase(struct rows *rows, struct id space, const struct invitation *invitation)
{
    struct id_pair key = id_pair(space, invitation->id);
    struct id_pair back = id_pair(invitation->invitee_id, invitation->id);
    TRY(rows_del(rows, TABLE_INVITATION, invitation->digest));
    TRY(signup_link_erase(rows, invitation));
    TRY(invitation_is_personal(invitation) ? rows_del(rows, TABLE_SPACE_INVITEE, id_pair_bytes(&back)) : OK);
    return rows_del(rows, TABLE_SPACE_INVITATION, id_pair_bytes(&key));
}

enum err invitation_end(struct command_context *ctx, struct standing *who, const struct invitation *invitation)
{
    TRY(invitation_erase(ctx->rows, who->space, invitation));
    STATE_SET(&who->state, invitations, who->state.invitations - 1);
    return invitee_announce_end(ctx, who->space, invitation);
}

static bool is_over(const struct invitation *invitation, int64_t wall_ms)
{
    return FIELD_HAS(invitation_fields, invitation, struct invitation, expires_at) && invitation->expires_at <= wall_ms;
}

enum err invitation_check_valid(struct rows *rows, struct id space, const struct invitation *invitation,
                                int64_t wall_ms, struct standing *out_creator)
{
    TRY(standing_find(rows, NULL, space, invitation->by, out_creator));
    return is_over(invitation, wall_ms) || (out_creator->rights & RIGHT_INVITE) == 0 ? ERR_NOT_FOUND : OK;
}

static enum err load(struct rows *rows, struct arena *arena, struct bytes digest, struct id *out_space,
                     struct invitation *out)
{
    struct bytes value;
    struct id_pair key;
    TRY(rows_get(rows, TABLE_INVITATION, digest, &value));
    TRY(value.len == sizeof key.b ? OK : ERR_CORRUPT);
    memcpy(key.b, value.ptr, sizeof key.b);
    memcpy(out_space->b, key.b, sizeof out_space->b);
    *out = (struct invitation){0};
    return record_load(rows, arena, TABLE_SPACE_INVITATION, id_pair_bytes(&key), invitation_fields, out);
}

/* One that is good. Errors: ERR_NOT_FOUND. */
static enum err find(struct rows *rows, struct arena *arena, struct bytes digest, int64_t wall_ms, struct id *out_space,
                     struct invitation *out)
{
    struct standing maker;
    TRY(load(rows, arena, digest, out_space, out));
    return invitation_check_valid(rows, *out_space, out, wall_ms, &maker);
}

/* ---- making and ending them ---- */

static enum err drop_expired(struct command_context *ctx, struct standing *who)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_INVITATION, id_bytes(&who->space));
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct invitation invitation = {0};
        TRY(field_unpack(invitation_fields, arena_copy(ctx->arena, value), &invitation));
        if (is_over(&invitation, ctx->wall_ms)) {
            TRY(invitation_end(ctx, who, &invitation));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Finds the caller's valid invitation for the same user, and erases one that has expired or cannot arrive any longer.
 * *out has no id if there is none. */
static enum err find_repeated(struct command_context *ctx, struct standing *who, const struct invitation_in *in,
                              struct invitation *out)
{
    struct id space;
    TRY(invitee_check(ctx, who->space, in->invitee));
    enum err err = load(ctx->rows, ctx->arena, in->digest, &space, out);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (is_over(out, ctx->wall_ms) || (out->unheard && !in->unheard)) {
        TRY(invitation_end(ctx, who, out));
        *out = (struct invitation){0};
    }
    return OK;
}

static void set_invitee(const struct command_context *ctx, const struct invitation_in *in,
                        struct invitation *invitation)
{
    INVITATION_SET(invitation, invitee_id, in->invitee);
    INVITATION_SET(invitation, invitee, in->username);
    INVITATION_SET(invitation, max_uses, 1);
    INVITATION_SET(invitation, expires_at, ctx->wall_ms + LIMIT_INVITEE_DAYS * 24LL * 3600 * 1000);
    if (in->unheard) {
        INVITATION_SET(invitation, unheard, true);
    }
}

static void answer(const struct invitation *invitation, struct reply *reply)
{
    reply->location = invitation->id;
    reply_struct(reply, invitation_fields, invitation);
}

enum err invitation_create(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct invitation_in *in = raw;
    struct standing who;
    struct invitation invitation = {0};
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, RIGHT_INVITE, &who));
    TRY(in->digest.len == DIGEST_BYTES ? OK : ERR_BAD_REQUEST);
    if (FIELD_HAS(invitation_create_fields, in, struct invitation_in, expires_at) && in->expires_at <= ctx->wall_ms) {
        return reply_invalid(reply, "/expires_at", "over", "The time must be in the future");
    }
    if (!id_is_none(in->invitee)) {
        TRY(find_repeated(ctx, &who, in, &invitation));
        if (!id_is_none(invitation.id)) {
            answer(&invitation, reply);
            return OK;
        }
        set_invitee(ctx, in, &invitation);
    }
    if (who.state.invitations >= LIMIT_SPACE_INVITATIONS) {
        TRY(drop_expired(ctx, &who));
        if (who.state.invitations >= LIMIT_SPACE_INVITATIONS) { /* then nothing was dropped */
            return context_limit(ctx, ERR_LIMIT_REACHED,
                                 "A community can have at most %d active invitations: revoke one first",
                                 LIMIT_SPACE_INVITATIONS);
        }
    }
    INVITATION_SET(&invitation, id, context_new_id(ctx));
    INVITATION_SET(&invitation, by, ctx->caller.account);
    INVITATION_SET(&invitation, digest, in->digest);
    INVITATION_SET(&invitation, created_at, ctx->wall_ms);
    INVITATION_SET(&invitation, uses, 0);
    if (FIELD_HAS(invitation_create_fields, in, struct invitation_in, expires_at)) {
        INVITATION_SET(&invitation, expires_at, in->expires_at);
    }
    if (in->max_uses > 0) {
        INVITATION_SET(&invitation, max_uses, in->max_uses);
    }
    struct id_pair key = id_pair(who.space, invitation.id);
    TRY(signup_link_add(ctx, in, &invitation));
    TRY(store(ctx->rows, who.space, &invitation));
    TRY(rows_put(ctx->rows, TABLE_INVITATION, in->digest, id_pair_bytes(&key)));
    STATE_SET(&who.state, invitations, who.state.invitations + 1);
    TRY(invitation_is_personal(&invitation) ? invitee_add(ctx, &who, &invitation) : OK);
    answer(&invitation, reply);
    return standing_save(ctx, &who, false);
}

static enum err decline(struct command_context *ctx, struct id space, const struct invitation *invitation)
{
    struct standing who = {.space = space};
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &who.state));
    TRY(invitation_end(ctx, &who, invitation));
    return standing_save(ctx, &who, false);
}

enum err invitation_revoke(struct command_context *ctx, struct bytes key, struct bytes value)
{
    struct invitation invitation = {0};
    struct id space;
    memcpy(space.b, key.ptr, sizeof space.b);
    TRY(field_unpack(invitation_fields, value, &invitation));
    const enum err err = decline(ctx, space, &invitation);
    /* A community that is being erased has no state that counts its invitations. */
    return err == ERR_NOT_FOUND ? invitation_erase(ctx->rows, space, &invitation) : err;
}

/* Its maker may end it, its invitee, and who manages the space. */
enum err invitation_delete(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct invitation_in *in = raw;
    struct standing who;
    struct invitation invitation = {0};
    struct id_pair key = id_pair(in->id, in->invitation);
    (void)reply;
    enum err err = invitee_find(ctx->rows, ctx->arena, in->id, in->invitation, ctx->caller.account, &invitation);
    if (err != ERR_NOT_FOUND) {
        return err == OK ? decline(ctx, in->id, &invitation) : err;
    }
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, 0, &who));
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_INVITATION, id_pair_bytes(&key), invitation_fields,
                    &invitation));
    bool own = id_eq(invitation.by, ctx->caller.account);
    TRY(own || (who.rights & RIGHT_MANAGE_SPACE) != 0 ? OK : ERR_NOT_FOUND);
    TRY(invitation_end(ctx, &who, &invitation));
    TRY(own ? OK : space_audit(ctx, in->id, AUDIT_INVITATION_DELETED, invitation.by, BYTES_NONE));
    return standing_save(ctx, &who, false);
}

struct invitation_page {
    const struct standing *who;
    int64_t wall_ms;
};

static bool want_invitation(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    const struct invitation_page *page = raw;
    struct invitation invitation = {0};
    *out_packed = row->value;
    *out_err = field_unpack(invitation_fields, row->value, &invitation);
    return *out_err == OK && !is_over(&invitation, page->wall_ms) &&
           ((page->who->rights & RIGHT_MANAGE_SPACE) != 0 || id_eq(invitation.by, page->who->member.id));
}

/* The own ones; who manages the space sees all. */
enum err invitation_list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_of_space_in *in = raw;
    unsigned partition = id_partition(in->id);
    struct standing who;
    struct page page;
    struct invitation_page list = {&who, ctx->wall_ms};
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    TRY(standing_check(ctx->rows(ctx, partition), ctx->arena, in->id, &ctx->caller, 0, &who));
    page_add(&page, partition, TABLE_SPACE_INVITATION, id_bytes(&in->id));
    return page_fill(&page, invitation_fields, want_invitation, &list, reply);
}

/* ---- using them ---- */

static struct digest digest_of_code(const uint8_t code[INVITATION_CODE_BYTES])
{
    return digest_of(BYTES_LIT("invitation"), bytes_of(code, INVITATION_CODE_BYTES));
}

static bool parse_code(struct bytes text, unsigned partitions, struct digest *out_digest, unsigned *out_partition)
{
    uint8_t code[INVITATION_CODE_BYTES];
    size_t len;
    if (text_base64url_decode(text, code, sizeof code, &len) && len == sizeof code) {
        *out_digest = digest_of_code(code);
        *out_partition = (unsigned)get_be(code, 2);
    } else if (!signup_link_parse(text, out_digest, out_partition)) {
        return false;
    }
    return *out_partition >= 1 && *out_partition <= partitions;
}

enum err invitation_address(const void *raw, struct arena *arena, unsigned partitions, struct address *out)
{
    const struct invitation_in *in = raw;
    struct digest digest;
    if (!parse_code(in->code, partitions, &digest, &out->partition)) {
        return ERR_NOT_FOUND;
    }
    out->key = arena_copy(arena, digest_bytes(&digest));
    return OK;
}

static enum err use(struct command_context *ctx, struct id space, struct invitation *invitation)
{
    struct standing who;
    INVITATION_SET(invitation, uses, invitation->uses + 1);
    if (invitation->max_uses == 0 || invitation->uses < invitation->max_uses) {
        return store(ctx->rows, space, invitation);
    }
    TRY(invitation_erase(ctx->rows, space, invitation));
    TRY(standing_find(ctx->rows, ctx->arena, space, ctx->caller.account, &who));
    STATE_SET(&who.state, invitations, who.state.invitations - 1);
    return standing_save(ctx, &who, false);
}

enum err invitation_accept(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct invitation_in *in = raw;
    struct invitation invitation;
    struct id space;
    bool new;
    TRY(find(ctx->rows, ctx->arena, in->digest, ctx->wall_ms, &space, &invitation));
    bool is_personal = invitation_is_personal(&invitation); /* then member_enter erases it */
    TRY(is_personal && !id_eq(invitation.invitee_id, ctx->caller.account) ? ERR_NOT_FOUND : OK);
    TRY(membership_quota_check(ctx, &in->memberships, &space));
    TRY(member_enter(ctx, space, in->username, SPACE_QUOTA_SENT(invitation_accept_fields, in, struct invitation_in),
                     &new));
    TRY(new && !is_personal ? use(ctx, space, &invitation) : OK);
    return space_answer(ctx->rows, ctx->arena, space, &ctx->caller, reply);
}

/* ---- procedures ---- */

static enum err create_send(struct procedure *p)
{
    struct invitation_state *st = p->state;
    struct address address;
    if (((const struct invitation_in *)p->in)->username.len > 0) {
        procedure_chain(p, invitee_create_steps);
        return OK;
    }
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &address));
    st->in = *(const struct invitation_in *)p->in;
    TRY(signup_link_draw(p, address.partition, st));
    if (st->code.len == 0) {
        uint8_t *code = arena_alloc(p->arena, INVITATION_CODE_BYTES);
        put_be(code, 2, address.partition);
        p->services->random(p, code + 2, INVITATION_CODE_BYTES - 2);
        st->code = bytes_of(code, INVITATION_CODE_BYTES);
        st->digest = digest_of_code(code);
    }
    FIELD_SET(invitation_create_fields, &st->in, struct invitation_in, digest, digest_bytes(&st->digest));
    procedure_command(p, KIND_SPACES, SPACES_DO + INVITATION_CREATE, address, &st->in, true);
    return OK;
}

static enum err create_answer(struct procedure *p)
{
    struct invitation_state *st = p->state;
    struct invitation invitation = {0};
    struct buf code = {0};
    TRY(procedure_answer(p));
    TRY(field_unpack(invitation_fields, arena_copy(p->arena, buf_bytes(&p->reply->body)), &invitation));
    text_base64url_add(&code, st->code);
    if (p->signup != SIGNUP_OPEN && !invitation.signup) {
        INVITATION_SET(&invitation, signup, false);
    }
    INVITATION_SET(&invitation, code, buf_bytes(&code));
    reply_struct(p->reply, invitation_fields, &invitation);
    buf_free(&code);
    return OK;
}

static enum err send_delete(struct procedure *p)
{
    return spaces_send(p, INVITATION_DELETE);
}

static enum err read_invitation(struct procedure *p)
{
    struct invitation_state *st = p->state;
    TRY(invitation_address(p->in, p->arena, p->partitions, &st->address));
    procedure_read(p, st->address.partition);
    return OK;
}

static enum err read_creator(struct procedure *p)
{
    struct invitation_state *st = p->state;
    struct invitation invitation;
    TRY(find(procedure_rows(p, st->address.partition), p->arena, st->address.key, p->wall_ms, &st->space, &invitation));
    st->creator = invitation.by;
    delegation_read(p, st->creator);
    return OK;
}

static enum err authorize(struct procedure *p)
{
    const struct invitation_state *st = p->state;
    struct caller creator;
    return delegation_caller(p, st->creator, &creator);
}

/* A request may repeat the one that used the invitation up, so only the command says that there is none. */
static enum err accept_read_creator(struct procedure *p)
{
    enum err err = read_creator(p);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err read_received(struct procedure *p)
{
    struct invitation_state *st = p->state;
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &st->address));
    procedure_read(p, st->address.partition);
    return OK;
}

/* A member gets the community, so a retry succeeds. */
static enum err read_inviter(struct procedure *p)
{
    const struct invitation_in *in = p->in;
    struct invitation_state *st = p->state;
    struct invitation invitation;
    struct rows *rows = procedure_rows(p, st->address.partition);
    enum err err = invitee_find(rows, p->arena, in->id, in->invitation, p->caller.account, &invitation);
    if (err == ERR_NOT_FOUND) {
        TRY(space_find_member(rows, in->id, p->caller.account));
        TRY(space_answer(rows, p->arena, in->id, &p->caller, p->reply));
        return procedure_done(p);
    }
    TRY(err);
    st->address.key = invitation.digest;
    return read_creator(p);
}

static enum err preview(struct procedure *p)
{
    const struct invitation_state *st = p->state;
    return space_answer_invited(procedure_rows(p, st->address.partition), p->arena, st->space, &p->caller, p->reply);
}

static enum err accept_read(struct procedure *p)
{
    struct address address;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    membership_quota_read(p, address.partition);
    return OK;
}

static enum err accept_send(struct procedure *p)
{
    struct invitation_state *st = p->state;
    struct account account;
    struct address address = st->address;
    enum err err = account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    FIELD_SET(invitation_accept_fields, &st->in, struct invitation_in, digest, address.key);
    FIELD_SET(invitation_accept_fields, &st->in, struct invitation_in, username,
              arena_copy(p->arena, account.username));
    SPACE_QUOTA_SEND(invitation_accept_fields, &st->in, struct invitation_in, p, QUOTA_SPACE_MEMBERS);
    MEMBERSHIP_QUOTA_SEND(invitation_accept_fields, &st->in, struct invitation_in, p, address.partition);
    procedure_command(p, KIND_SPACES, SPACES_DO + INVITATION_ACCEPT, address, &st->in, true);
    return OK;
}

const struct step invitation_create_steps[] = {
    {"payer", space_charge_owner, false}, {"command", create_send, false}, {"answer", create_answer, false}, {0}};
const struct step invitation_delete_steps[] = {
    {"command", send_delete, false}, {"answer", procedure_answer, false}, {0}};
const struct step invitation_get_steps[] = {{"invitation", read_invitation, false},
                                            {"creator", read_creator, false},
                                            {"authorize", authorize, false},
                                            {"preview", preview, false},
                                            {0}};
const struct step invitation_accept_steps[] = {{"invitation", read_invitation, false},
                                               {"creator", accept_read_creator, false},
                                               {"authorize", authorize, false},
                                               {"read", accept_read, false},
                                               {"command", accept_send, false},
                                               {"answer", procedure_answer, false},
                                               {0}};
const struct step invitation_accept_received_steps[] = {{"invitation", read_received, false},
                                                        {"creator", read_inviter, false},
                                                        {"authorize", authorize, false},
                                                        {"read", accept_read, false},
                                                        {"command", accept_send, false},
                                                        {"answer", procedure_answer, false},
                                                        {0}};
