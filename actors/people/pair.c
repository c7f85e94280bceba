/* Two accounts as a pair: friendship, blocks and their conversation. A pair has one actor, in the partition of the
 * digest of both ids, so that what both do at the same moment has an order. Both accounts hear of each change
 * (contact_updates.c), each what it may know: who is blocked is told nothing. */
#include "actors/auth/limits.h"
#include "actors/people/inner.h"
#include "node/base/walk.h"

const struct field pair_in_fields[] = {FIELD_ID(1, pair_in, other, 0), FIELD_STRING(2, pair_in, username, 0, 0, 0),
                                       FIELD_STRING(3, pair_in, other_username, 0, 0, 0),
                                       FIELD_INT(4, pair_in, action, 0, 0, 0), FIELDS_END};
#define PAIR_SET(row, member, value) FIELD_SET(pair_fields, row, struct pair, member, value)

struct address pair_address(struct id one, struct id other, unsigned partitions, struct digest *key)
{
    bool first = memcmp(one.b, other.b, sizeof one.b) < 0;
    *key = digest_of(id_bytes(first ? &one : &other), id_bytes(first ? &other : &one));
    return (struct address){1 + (unsigned)(key_u64(digest_bytes(key)) % partitions), digest_bytes(key)};
}

/* ---- rows ---- */

struct side {
    struct id id;
    struct pair row;
};
struct both {
    struct side me, you;
    bool friends;           /* before the command, */
    struct id conversation; /* and which one they had */
};

static enum err find_request(struct rows *rows, struct id from, struct id to)
{
    struct id_pair key = id_pair(from, to);
    struct pair row = {0};
    struct bytes value;
    TRY(rows_get(rows, TABLE_PAIR, id_pair_bytes(&key), &value));
    TRY(field_unpack(pair_fields, value, &row));
    return row.asked ? OK : ERR_NOT_FOUND;
}

enum err pair_find_friends(struct rows *rows, struct id one, struct id other)
{
    TRY(find_request(rows, one, other));
    return find_request(rows, other, one);
}

static enum err load_side(struct command_context *ctx, struct side *side, struct id other, struct bytes username)
{
    struct id_pair key = id_pair(side->id, other);
    struct bytes value;
    enum err err = rows_get(ctx->rows, TABLE_PAIR, id_pair_bytes(&key), &value);
    if (err == ERR_NOT_FOUND) {
        PAIR_SET(&side->row, username, username);
        return OK;
    }
    return err == OK ? field_unpack(pair_fields, arena_copy(ctx->arena, value), &side->row) : err;
}

static bool is_empty(const struct both *both)
{
    const struct pair *me = &both->me.row, *you = &both->you.row;
    return !me->asked && !you->asked && !me->blocks && !you->blocks && id_is_none(me->conversation);
}

static enum err store_side(struct rows *rows, const struct side *side, struct id other, bool empty)
{
    struct id_pair key = id_pair(side->id, other);
    struct buf packed = {0};
    if (empty) {
        enum err err = rows_del(rows, TABLE_PAIR, id_pair_bytes(&key));
        return err == ERR_NOT_FOUND ? OK : err;
    }
    field_pack(&packed, pair_fields, &side->row);
    enum err err = rows_put(rows, TABLE_PAIR, id_pair_bytes(&key), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

/* ---- what each of them is told ---- */

static enum contact_state state_of(const struct pair *own, const struct pair *other)
{
    bool asked_you = other->asked && !other->blocks;
    if (own->blocks) {
        return CONTACT_BLOCKED;
    }
    return own->asked ? (asked_you ? CONTACT_FRIEND : CONTACT_ASKED) : asked_you ? CONTACT_ASKS_YOU : CONTACT_NONE;
}

enum err pair_contact_state(struct rows *rows, struct id account, struct id other, enum contact_state *out)
{
    const struct id_pair keys[] = {id_pair(account, other), id_pair(other, account)};
    struct pair sides[2] = {0};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        struct bytes value;
        enum err err = rows_get(rows, TABLE_PAIR, id_pair_bytes(&keys[i]), &value);
        TRY(err == OK ? field_unpack(pair_fields, value, &sides[i]) : err == ERR_NOT_FOUND ? OK : err);
    }
    *out = state_of(&sides[0], &sides[1]);
    return OK;
}

static enum err tell(struct command_context *ctx, const struct side *to, const struct side *about,
                     enum contact_state state)
{
    struct contact contact = {0};
    FIELD_SET(contact_fields, &contact, struct contact, id, about->id);
    FIELD_SET(contact_fields, &contact, struct contact, username, about->row.username);
    if (state != CONTACT_NONE) {
        FIELD_SET(contact_fields, &contact, struct contact, state, (int)state);
    }
    FIELD_SET(contact_fields, &contact, struct contact, since, ctx->wall_ms);
    if (state == CONTACT_FRIEND) {
        FIELD_SET(contact_fields, &contact, struct contact, conversation, to->row.conversation);
    }
    return contact_update_send(ctx, to->id, PARCEL_CONTACT, contact_fields, &contact);
}

/* ---- what they do ---- */

static void set_conversation(struct both *both, struct id id)
{
    PAIR_SET(&both->me.row, conversation, id);
    PAIR_SET(&both->you.row, conversation, id);
}

/* Who blocks writes no more in their conversation; who is blocked does, and nobody hears it. */
static enum err silence(struct command_context *ctx, const struct both *both)
{
    const struct side *me = &both->me, *you = &both->you;
    struct id id = me->row.conversation;
    if (id_is_none(id)) {
        return OK;
    }
    enum err err = direct_silence(ctx, id, me->id, me->row.blocks, you->row.blocks);
    TRY(err == ERR_NOT_FOUND ? OK : err); /* it was erased, or he has left it */
    err = direct_silence(ctx, id, you->id, you->row.blocks, me->row.blocks);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* They have one, unless it was erased. */
static enum err begin_conversation(struct command_context *ctx, struct both *both)
{
    const struct direct_member members[] = {{both->me.id, both->me.row.username},
                                            {both->you.id, both->you.row.username}};
    struct bytes value;
    struct id id = both->me.row.conversation;
    enum err err = id_is_none(id) ? ERR_NOT_FOUND : rows_get(ctx->rows, TABLE_SPACE_STATE, id_bytes(&id), &value);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    TRY(direct_begin(ctx, members, ARRAY_LEN(members), &id));
    set_conversation(both, id);
    return both->you.row.blocks ? silence(ctx, both) : OK;
}

static void forget_requests(struct both *both)
{
    PAIR_SET(&both->me.row, asked, false);
    PAIR_SET(&both->you.row, asked, false);
}

/* Who are no friends any more have no conversation either. */
static enum err part(struct command_context *ctx, struct both *both)
{
    struct id id = both->me.row.conversation;
    forget_requests(both);
    if (!both->friends || id_is_none(id)) {
        return OK;
    }
    set_conversation(both, (struct id){{0}});
    enum err err = direct_end(ctx, id);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err act(struct command_context *ctx, struct both *both, enum pair_action action)
{
    switch (action) {
    case PAIR_ACCEPT:
    case PAIR_ASK:
        PAIR_SET(&both->me.row, asked, true);
        return state_of(&both->me.row, &both->you.row) == CONTACT_FRIEND ? begin_conversation(ctx, both) : OK;
    case PAIR_PART: return part(ctx, both);
    case PAIR_BLOCK:
    case PAIR_UNBLOCK: /* what was asked meanwhile never arrives */
        forget_requests(both);
        PAIR_SET(&both->me.row, blocks, action == PAIR_BLOCK);
        return silence(ctx, both);
    case PAIR_TALK: return begin_conversation(ctx, both);
    case PAIR_UNFRIEND: forget_requests(both); return OK;
    }
    return ERR_BAD_REQUEST;
}

static enum err tell_changed(struct command_context *ctx, const struct both *both, const struct side *to,
                             const struct side *about, enum contact_state before)
{
    enum contact_state now = state_of(&to->row, &about->row);
    bool same = now == before && (now != CONTACT_FRIEND || id_eq(both->conversation, to->row.conversation));
    return same ? OK : tell(ctx, to, about, now);
}

/* Of both of them nobody is being deleted: here that is remembered for as long as a command may be under way. */
static enum err check_there(struct rows *rows, const struct both *both)
{
    struct bytes value;
    enum err err = rows_get(rows, TABLE_SPACE_GONE, id_bytes(&both->me.id), &value);
    TRY(err == OK ? ERR_UNAUTHORIZED : err == ERR_NOT_FOUND ? OK : err);
    err = rows_get(rows, TABLE_SPACE_GONE, id_bytes(&both->you.id), &value);
    return err == OK ? ERR_NOT_FOUND : err == ERR_NOT_FOUND ? OK : err;
}

enum err pair_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct pair_in *in = raw;
    struct both both = {.me.id = ctx->caller.account, .you.id = in->other};
    bool asks = in->action == PAIR_ASK || in->action == PAIR_TALK;
    if (id_eq(both.me.id, both.you.id)) {
        return reply_invalid(reply, "/username", "oneself", "You cannot do this with your own account");
    }
    TRY(check_there(ctx->rows, &both));
    TRY(load_side(ctx, &both.me, both.you.id, in->username));
    TRY(load_side(ctx, &both.you, both.me.id, in->other_username));
    if (both.me.row.blocks && asks) {
        return ERR_CONFLICT;
    }
    enum contact_state mine = state_of(&both.me.row, &both.you.row), yours = state_of(&both.you.row, &both.me.row);
    if (in->action == PAIR_ACCEPT && mine != CONTACT_ASKS_YOU && mine != CONTACT_FRIEND) {
        return ERR_NOT_FOUND;
    }
    both.friends = mine == CONTACT_FRIEND;
    both.conversation = both.me.row.conversation;
    TRY(act(ctx, &both, (enum pair_action)in->action));
    TRY(store_side(ctx->rows, &both.me, both.you.id, is_empty(&both)));
    TRY(store_side(ctx->rows, &both.you, both.me.id, is_empty(&both)));
    TRY(tell_changed(ctx, &both, &both.me, &both.you, mine));
    TRY(tell_changed(ctx, &both, &both.you, &both.me, yours));
    if (in->action == PAIR_TALK) {
        const struct direct_member members[] = {{both.me.id, both.me.row.username},
                                                {both.you.id, both.you.row.username}};
        conversation_answer(reply, both.me.row.conversation, members, ARRAY_LEN(members));
    }
    return OK;
}

/* ---- a deleted account: the kind `spaces` takes it out of its conversations ---- */

enum err pairs_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    struct walk walk = walk_of(ctx->rows, TABLE_PAIR, id_bytes(&account));
    struct bytes rest, value;
    enum err err = OK;
    while (*out_erased < limit && (err = walk_next(&walk, &rest, &value)) == OK) {
        struct side gone = {.id = account}, other = {{{0}}};
        memcpy(other.id.b, rest.ptr, sizeof other.id.b);
        TRY(field_unpack(pair_fields, arena_copy(ctx->arena, value), &gone.row));
        TRY(store_side(ctx->rows, &gone, other.id, true));
        TRY(store_side(ctx->rows, &other, account, true));
        TRY(tell(ctx, &other, &gone, CONTACT_NONE));
        ++*out_erased;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err pair_rename(struct command_context *ctx, struct id account, struct id other, struct bytes username,
                     int64_t at_ms)
{
    struct side side = {.id = account};
    TRY(load_side(ctx, &side, other, username));
    TRY(side.row.named_ms > at_ms ? ERR_CONFLICT : OK);
    PAIR_SET(&side.row, username, username);
    PAIR_SET(&side.row, named_ms, at_ms);
    return store_side(ctx->rows, &side, other, false);
}

/* ---- invariants: a pair has both rows ---- */

static enum err find_half(struct rows *rows, struct id_pair *out)
{
    struct walk walk = walk_of(rows, TABLE_PAIR, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct id sides[2];
        struct pair row = {0};
        TRY(key.len == sizeof sides ? OK : ERR_CORRUPT);
        memcpy(sides, key.ptr, sizeof sides);
        TRY(field_unpack(pair_fields, value, &row));
        struct id_pair back = id_pair(sides[1], sides[0]);
        err = rows_get(rows, TABLE_PAIR, id_pair_bytes(&back), &value);
        if (err != OK) {
            *out = id_pair(sides[0], sides[1]);
            return err == ERR_NOT_FOUND ? OK : err;
        }
    }
    return err;
}

enum err pairs_check(struct rows *rows)
{
    struct id_pair half;
    enum err err = find_half(rows, &half);
    return err == OK ? ERR_CORRUPT : err == ERR_NOT_FOUND ? OK : err;
}

enum err pairs_repair(struct rows *rows)
{
    struct id_pair half;
    enum err err;
    while ((err = find_half(rows, &half)) == OK) {
        TRY(rows_del(rows, TABLE_PAIR, id_pair_bytes(&half)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
