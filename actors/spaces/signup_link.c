/* Pairs a community's invitation with a sign-up invitation. */
#include "actors/spaces/signup_link.h"

#include <sys/param.h>

#include "actors/auth/invite.h"
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/shared/budget.h"
#include "actors/system/api_key_scopes.h"
#include "node/base/text.h"
#include "node/base/walk.h"

enum err signup_link_draw(struct procedure *p, unsigned partition, struct invitation_state *st)
{
    if (!st->in.signup) {
        return OK;
    }
    if (p->caller.role != ROLE_ADMIN || caller_has_key(&p->caller)) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                           "Only a signed-in administrator of the server can invite users who have no account");
    }
    if (p->signup == SIGNUP_CLOSED) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN, "Sign-up is closed, also with an invitation");
    }
    struct invite_code code = invite_code_new(p, partition);
    st->code = arena_copy(p->arena, bytes_of(&code, sizeof code));
    st->digest = invite_code_digest(&code);
    FIELD_SET(invitation_create_fields, &st->in, struct invitation_in, signup_id, code.id);
    return OK;
}

bool signup_link_parse(struct bytes text, struct digest *out_digest, unsigned *out_partition)
{
    struct invite_code code;
    size_t len;
    if (!text_base64url_decode(text, (uint8_t *)&code, sizeof code, &len) || len != sizeof code) {
        return false;
    }
    *out_digest = invite_code_digest(&code);
    *out_partition = id_partition(code.id);
    return true;
}

enum err signup_link_add(struct command_context *ctx, const struct invitation_in *in, struct invitation *invitation)
{
    struct space space = {0};
    struct invite stored;
    if (id_is_none(in->signup_id)) {
        return OK;
    }
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE, id_bytes(&in->id), space_fields, &space));
    int64_t latest = ctx->wall_ms + LIMIT_INVITE_MS, usual = ctx->wall_ms + LIMIT_INVITE_USUAL_MS;
    struct invite_in invite = {.note = space.name,
                               .digest = in->digest,
                               .expires_at = in->expires_at > 0 ? MIN(in->expires_at, latest) : usual,
                               .max_uses = in->max_uses > 0 ? MIN(in->max_uses, LIMIT_INVITE_USES) : LIMIT_INVITE_USES};
    INVITATION_SET(invitation, signup, true);
    INVITATION_SET(invitation, signup_id, in->signup_id);
    return invite_add(ctx, in->signup_id, &invite, &stored);
}

enum err signup_link_erase(struct rows *rows, const struct invitation *invitation)
{
    return invitation->signup ? invite_erase(rows, invitation->signup_id) : OK;
}

/* Reads at most LIMIT_SPACE_INVITATIONS invitations. */
enum err signup_links_end(struct command_context *ctx, struct id space, struct id creator)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_INVITATION, id_bytes(&space));
    struct bytes id, value;
    enum err err = OK;
    while (ctx->known >= SIGNUP_LINKS_SINCE && (err = walk_next(&walk, &id, &value)) == OK) {
        struct invitation invitation = {0};
        TRY(field_unpack(invitation_fields, arena_copy(ctx->arena, value), &invitation));
        budget_spend(ctx, 1);
        if (invitation.signup && id_eq(invitation.by, creator)) {
            struct id_pair key = id_pair(space, invitation.id);
            TRY(signup_link_erase(ctx->rows, &invitation));
            INVITATION_SET(&invitation, signup, false);
            TRY(packed_row_put(ctx->rows, TABLE_SPACE_INVITATION, id_pair_bytes(&key), invitation_fields, &invitation));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
