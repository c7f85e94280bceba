#include "actors/auth/invite.h"

#include "actors/auth/delegation.h"
#include "actors/auth/limits.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/page.h"
#include "actors/shared/placement.h"
#include "node/base/limits.h"
#include "node/base/text.h"

#define NOTE(tag, type) FIELD_STRING(tag, type, note, 0, LIMIT_INVITE_NOTE_CHARS, 0)
const struct field invite_fields[] = {FIELD_ID(1, invite, id, FIELD_REQUIRED),
                                      FIELD_ID(2, invite, by, 0),
                                      NOTE(3, invite),
                                      FIELD_TIME(4, invite, created_at, FIELD_REQUIRED),
                                      FIELD_TIME(5, invite, expires_at, FIELD_REQUIRED),
                                      FIELD_INT(6, invite, max_uses, 1, LIMIT_INVITE_USES, FIELD_REQUIRED),
                                      FIELD_INT(7, invite, uses, 0, LIMIT_INVITE_USES, FIELD_REQUIRED),
                                      FIELD_BLOB(8, invite, digest, DIGEST_BYTES),
                                      FIELD_STRING(9, invite, code, 0, 0, FIELD_SECRET),
                                      FIELD_STRING(10, invite, url, 0, 0, FIELD_SECRET),
                                      FIELDS_NAMED("SignupInvitation")};
const struct field new_invite_fields[] = {NOTE(1, invite_in), FIELD_TIME(2, invite_in, expires_at, 0),
                                          FIELD_INT(3, invite_in, max_uses, 1, LIMIT_INVITE_USES, 0),
                                          FIELDS_NAMED("NewSignupInvitation")};
const struct field invite_put_fields[] = {NOTE(1, invite_in), FIELD_TIME(2, invite_in, expires_at, 0),
                                          FIELD_INT(3, invite_in, max_uses, 1, LIMIT_INVITE_USES, 0),
                                          FIELD_BLOB(4, invite_in, digest, DIGEST_BYTES), FIELDS_END};

const struct field list_invites_fields[] = {FIELD_INT(1, list_invites_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                            FIELD_CURSOR(2, list_invites_in), FIELDS_END};

#define SET(row, member, value) FIELD_SET(invite_fields, row, struct invite, member, value)
#define PUT(member, value) FIELD_SET(invite_put_fields, &st->in, struct invite_in, member, value)

/* ---- rows ---- */

static enum err load(struct rows *rows, struct id id, struct arena *arena, struct invite *out)
{
    struct bytes packed;
    *out = (struct invite){0};
    TRY(rows_get(rows, TABLE_INVITE, id_bytes(&id), &packed));
    return field_unpack(invite_fields, arena_copy(arena, packed), out);
}

static enum err store(struct rows *rows, const struct invite *invite)
{
    struct buf packed = {0};
    field_pack(&packed, invite_fields, invite);
    enum err err = rows_put(rows, TABLE_INVITE, id_bytes(&invite->id), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

static bool is_good(const struct invite *invite, int64_t wall_ms)
{
    return invite->uses < invite->max_uses && invite->expires_at > wall_ms;
}

/* Keys begin with the time, so the oldest invitations stand first; none is good after LIMIT_INVITE_MS. */
static enum err drop_old(struct command_context *ctx)
{
    for (int i = 0; i < LIMIT_EXPIRE_STEP; i++) {
        struct bytes key, value;
        struct id id;
        enum err err = rows_seek_ge(ctx->rows, TABLE_INVITE, BYTES_NONE, &key, &value);
        if (err == ERR_NOT_FOUND) {
            return OK;
        }
        TRY(err);
        TRY(key.len == sizeof id ? OK : ERR_CORRUPT);
        memcpy(id.b, key.ptr, sizeof id.b);
        if (id_ms(id) > ctx->now_ms - LIMIT_INVITE_MS) {
            return OK;
        }
        TRY(rows_del(ctx->rows, TABLE_INVITE, id_bytes(&id)));
    }
    return OK;
}

static enum err key_id(struct command_context *ctx, struct id *out)
{
    TRY(ctx->key.len == sizeof *out ? OK : ERR_BAD_REQUEST);
    memcpy(out->b, ctx->key.ptr, sizeof out->b);
    return OK;
}

enum err invite_add(struct command_context *ctx, struct id id, const struct invite_in *in, struct invite *out)
{
    *out = (struct invite){0};
    SET(out, id, id);
    if (!id_is_none(ctx->caller.account)) {
        SET(out, by, ctx->caller.account);
    }
    if (in->note.len > 0) {
        SET(out, note, in->note);
    }
    SET(out, created_at, ctx->wall_ms);
    SET(out, expires_at, in->expires_at);
    SET(out, max_uses, in->max_uses);
    SET(out, uses, 0);
    SET(out, digest, in->digest);
    TRY(drop_old(ctx));
    return store(ctx->rows, out);
}

enum err invite_put(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct invite_in *in = raw;
    bool dated = FIELD_HAS(invite_put_fields, in, struct invite_in, expires_at);
    int64_t expires_at = dated ? in->expires_at : ctx->wall_ms + LIMIT_INVITE_USUAL_MS;
    struct invite invite = {0};
    struct id id;
    TRY(key_id(ctx, &id));
    if (expires_at <= ctx->wall_ms || expires_at > ctx->wall_ms + LIMIT_INVITE_MS) {
        return reply_invalid(reply, "/expires_at", "not_soon",
                             "An invitation must expire in the future, at most 366 days from now");
    }
    struct invite_in complete = *in;
    complete.expires_at = expires_at;
    complete.max_uses = in->max_uses > 0 ? in->max_uses : 1;
    TRY(invite_add(ctx, id, &complete, &invite));
    reply_struct(reply, invite_fields, &invite);
    return OK;
}

enum err invite_erase(struct rows *rows, struct id id)
{
    enum err err = rows_del(rows, TABLE_INVITE, id_bytes(&id));
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err invite_drop(struct command_context *ctx, const void *in, struct reply *reply)
{
    (void)in;
    (void)reply;
    return rows_del(ctx->rows, TABLE_INVITE, ctx->key);
}

/* ---- uses: 'v' | invitation | account ---- */

enum { USE_BYTES = 1 + 2 * sizeof(struct id) };

struct bytes invite_use(struct id invite, struct id account, struct arena *arena)
{
    uint8_t *key = arena_alloc(arena, USE_BYTES);
    struct id_pair pair = id_pair(invite, account);
    key[0] = NAME_INVITE;
    memcpy(key + 1, pair.b, sizeof pair.b);
    return bytes_of(key, USE_BYTES);
}

bool invite_is_use(struct bytes key)
{
    return key.len == USE_BYTES && key.ptr[0] == NAME_INVITE;
}

static struct id invite_of(struct bytes use)
{
    struct id id;
    memcpy(id.b, use.ptr + 1, sizeof id.b);
    return id;
}

unsigned invite_partition(struct bytes use)
{
    return id_partition(invite_of(use));
}

enum err invite_take(struct command_context *ctx)
{
    struct invite invite;
    enum err err = load(ctx->rows, invite_of(ctx->key), ctx->arena, &invite);
    if (err == ERR_NOT_FOUND || (err == OK && !is_good(&invite, ctx->wall_ms))) {
        return ERR_INVALID_INVITATION;
    }
    TRY(err);
    SET(&invite, uses, invite.uses + 1);
    return store(ctx->rows, &invite);
}

enum err invite_give_back(struct command_context *ctx)
{
    struct invite invite;
    enum err err = load(ctx->rows, invite_of(ctx->key), ctx->arena, &invite);
    if (err == ERR_NOT_FOUND) {
        return OK; /* it was ended */
    }
    TRY(err);
    SET(&invite, uses, invite.uses > 0 ? invite.uses - 1 : 0);
    return store(ctx->rows, &invite);
}

/* ---- a sign-up looks before it hashes ---- */

struct digest invite_code_digest(const struct invite_code *code)
{
    return digest_of(BYTES_LIT("sign-up"), bytes_of(code, sizeof *code));
}

enum err invite_read(struct procedure *p, struct bytes text, struct invite_code *out)
{
    size_t len;
    _Static_assert(sizeof *out == 32, "a code has no padding");
    if (!text_base64url_decode(text, (uint8_t *)out, sizeof *out, &len) || len != sizeof *out ||
        !id_is_placed(out->id, p->partitions)) {
        return ERR_INVALID_INVITATION;
    }
    procedure_read(p, id_partition(out->id));
    return OK;
}

enum err invite_check(struct procedure *p, const struct invite_code *code, struct id *out_creator)
{
    struct invite invite;
    struct digest digest = invite_code_digest(code);
    enum err err = load(procedure_rows(p, id_partition(code->id)), code->id, p->arena, &invite);
    bool good = err == OK && digest_same(invite.digest, digest_bytes(&digest)) && is_good(&invite, p->wall_ms);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(good ? OK : ERR_INVALID_INVITATION);
    *out_creator = invite.by;
    delegation_read(p, invite.by);
    return OK;
}

enum err invite_authorize(struct procedure *p, struct id creator)
{
    struct caller caller;
    enum err err = delegation_caller(p, creator, &caller);
    return err == ERR_NOT_FOUND || (err == OK && caller.role != ROLE_ADMIN) ? ERR_INVALID_INVITATION : err;
}

/* ---- what administrators do ---- */

struct invite_code invite_code_new(struct procedure *p, unsigned partition)
{
    uint64_t chance;
    p->services->random(p, &chance, sizeof chance);
    struct invite_code code = {.id = id_make(p->now_ms, partition, chance)};
    p->services->random(p, code.secret, sizeof code.secret);
    return code;
}

static void audit_id(struct procedure *p, const char *action, struct id id)
{
    char text[ID_TEXT_BYTES];
    id_format(id, text);
    procedure_audit_command(p, action, BYTES_NONE, bytes_of(text, sizeof text));
}

static enum err make_put(struct procedure *p)
{
    const struct invite_in *in = p->in;
    struct invite_state *st = p->state;
    uint64_t chance;
    p->services->random(p, &chance, sizeof chance);
    st->code = invite_code_new(p, placement_pick_any(p, chance));
    st->digest = invite_code_digest(&st->code);
    st->in = *in;
    PUT(digest, digest_bytes(&st->digest));
    audit_id(p, "invitation_made", st->code.id);
    procedure_command(p, KIND_AUTH, AUTH_PUT_INVITE,
                      (struct address){id_partition(st->code.id), id_bytes(&st->code.id)}, &st->in, true);
    return OK;
}

static enum err make_answer(struct procedure *p)
{
    const struct invite_state *st = p->state;
    struct invite invite = {0};
    struct buf url = {0};
    TRY(field_unpack(invite_fields, arena_copy(p->arena, buf_bytes(&p->answer.body)), &invite));
    buf_add_bytes(&url, p->public_url);
    buf_add_lit(&url, "/#/signup/");
    size_t before = url.len;
    text_base64url_add(&url, bytes_of(&st->code, sizeof st->code));
    SET(&invite, code, bytes_of(url.ptr + before, url.len - before));
    if (p->public_url.len > 0) {
        SET(&invite, url, buf_bytes(&url));
    }
    p->reply->location = invite.id;
    reply_struct(p->reply, invite_fields, &invite);
    buf_free(&url);
    return OK;
}

const struct step make_invite_steps[] = {{"put", make_put, false}, {"answer", make_answer, false}, {0}};

static enum err end_drop(struct procedure *p)
{
    const struct session_id_in *in = p->in;
    TRY(id_is_placed(in->id, p->partitions) ? OK : ERR_NOT_FOUND);
    audit_id(p, "invitation_ended", in->id);
    procedure_command(p, KIND_AUTH, AUTH_DROP_INVITE, (struct address){id_partition(in->id), id_bytes(&in->id)}, in,
                      true);
    return OK;
}

const struct step end_invite_steps[] = {{"drop", end_drop, false}, {0}};

static bool want(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    struct invite invite = {0};
    *out_packed = row->value;
    *out_err = field_unpack(invite_fields, row->value, &invite);
    return *out_err == OK && invite.expires_at > *(const int64_t *)ctx;
}

enum err invite_list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_invites_in *in = raw;
    struct page page;
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    page_add_all(&page, TABLE_INVITE, BYTES_NONE);
    return page_fill(&page, invite_fields, want, &ctx->wall_ms, reply);
}
