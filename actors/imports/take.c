/* The command: each thing is handed to the reducers of its kind, in the name of the person who did it, and at the date
 * on which he did. Its origin is written with it. */
#include "actors/auth/credentials.h"
#include "actors/auth/email.h"
#include "actors/auth/old_password.h"
#include "actors/features.h"
#include "actors/imports/inner.h"
#include "actors/messages/moved.h"
#include "actors/people/people.h"
#include "actors/reminders/body.h"
#include "actors/spaces/ask.h"
#include "actors/spaces/record.h"
#include "node/base/endian.h"
#include "node/codec/formats/old_hash.h"

const struct field import_move_fields[] = {FIELD_BLOB(1, move, thing, 0),
                                           FIELD_OBJECT(2, move, origin, origin_fields, 0),
                                           FIELD_ID(3, move, parent, 0),
                                           FIELD_STRING(4, move, owner_name, 0, 0, 0),
                                           FIELD_STRING(5, move, other_name, 0, 0, 0),
                                           FIELD_BLOB(6, move, input, 0),
                                           FIELDS_END};
const struct field take_fields[] = {FIELD_ENUM(1, take_in, product, product_names, 0), FIELD_BLOB(2, take_in, moves, 0),
                                    FIELDS_END};
static const char *const fates[] = {"new", "changed", "same", "removed", "refused", NULL};
const struct field thing_result_fields[] = {FIELD_ENUM(1, thing_result, outcome, fates, FIELD_REQUIRED),
                                            FIELD_STRING(2, thing_result, note, 0, 0, 0), FIELDS_NAMED("ImportResult")};
const struct field import_out_fields[] = {FIELD_OBJECTS(1, import_out, results, thing_result_fields,
                                                        struct thing_result, 0, LIMIT_IMPORT_THINGS, FIELD_REQUIRED),
                                          FIELDS_NAMED("ImportResults")};

void result_add(struct buf *results, enum fate fate, struct bytes note)
{
    struct thing_result result = {0};
    FIELD_SET(thing_result_fields, &result, struct thing_result, outcome, (int)fate);
    if (note.len > 0) {
        FIELD_SET(thing_result_fields, &result, struct thing_result, note, note);
    }
    field_objects_add(results, thing_result_fields, &result);
}

bool import_is_refusal(enum err err)
{
    return err_status(err) >= 400 && err_status(err) < 500;
}

struct bytes import_why(enum err err, const char *detail)
{
    bool missing = err == ERR_NOT_FOUND || err == ERR_UNAUTHORIZED;
    return bytes_str(missing ? NOTE_DELETED : err == ERR_INVALID_FIELDS && detail != NULL ? detail : err_title(err));
}

struct taker {
    struct command_context *ctx;
    int product;
    struct thing thing;
    struct move move;
    struct origin *origin; /* of the move */
    bool came;
    struct reply reply; /* of the last reducer */
    const char *note;
};

static enum err run(struct taker *t, struct id who,
                    enum err (*reduce)(struct command_context *ctx, const void *in, struct reply *reply),
                    const void *in)
{
    reply_close(&t->reply);
    t->reply = (struct reply){0};
    t->ctx->caller = (struct caller){.account = who, .role = ROLE_USER};
    return reduce(t->ctx, in, &t->reply);
}

/* In the name of whoever owns the community now. */
static enum err run_in(struct taker *t, struct id id,
                       enum err (*reduce)(struct command_context *ctx, const void *in, struct reply *reply),
                       const void *in)
{
    struct space space = {0};
    TRY(record_load(t->ctx->rows, NULL, TABLE_SPACE, id_bytes(&id), space_fields, &space));
    return run(t, space.owner_id, reduce, in);
}

/* After a reducer that makes something with an id. */
static void note_made(struct taker *t)
{
    if (!t->came) {
        ORIGIN_SET(t->origin, id, t->reply.location);
    }
}

/* ---- accounts ---- */

/* A hash of ours means that somebody has signed in here, or has set a password here. */
static enum err change_account(struct taker *t, const struct auth_create *in)
{
    struct account account;
    struct account_patch names = {0};
    struct set_password change = {.password = in->password};
    struct old_hash hash;
    TRY(account_find(t->ctx->rows, t->origin->id, &account));
    change.old = arena_copy(t->ctx->arena, account.password);
    bool shut = account.disabled && !t->thing.disabled; /* an administrator here may have done that */
    if (change.old.len == 0 || old_hash_parse(change.old, &hash)) {
        t->note = shut ? NOTE_STAYS_DISABLED : NULL;
        TRY(run(t, t->origin->id, account_replace_hash, &change));
    } else {
        t->note = shut ? NOTE_STAYS_DISABLED ". " NOTE_KEEPS_PASSWORD : NOTE_KEEPS_PASSWORD;
    }
    if (THING_HAS(&t->thing, first_name)) {
        FIELD_SET(account_patch_fields, &names, struct account_patch, first_name, t->thing.first_name);
    }
    if (THING_HAS(&t->thing, last_name)) {
        FIELD_SET(account_patch_fields, &names, struct account_patch, last_name, t->thing.last_name);
    }
    return run(t, t->origin->id, account_update, &names);
}

static enum err take_account(struct taker *t)
{
    struct command_context *ctx = t->ctx;
    struct auth_create create = {0};
    struct account_change disable = {0};
    TRY(field_unpack(auth_create_fields, t->move.input, &create));
    ctx->key = id_bytes(&t->origin->id);
    if (t->came) {
        TRY(change_account(t, &create));
    } else {
        int64_t later = ctx->now_ms - id_ms(t->origin->id); /* account_create takes it off the date */
        ctx->wall_ms += later;
        TRY(run(t, t->origin->id, account_create, &create));
    }
    TRY(t->thing.verified ? email_note_verified(ctx, t->origin->id, t->thing.email) : OK);
    if (!t->thing.disabled) {
        return OK;
    }
    FIELD_SET(account_change_fields, &disable, struct account_change, disabled, true);
    TRY(run(t, t->origin->id, account_change, &disable));
    return t->came ? credentials_end_remote(ctx, ON_DISABLE, t->origin->id, (struct id){{0}}) : OK;
}

/* ---- reminders ---- */

static enum err take_reminder(struct taker *t)
{
    struct reminder_body body = {0};
    TRY(field_unpack(reminder_patch_in, t->move.input, &body));
    if (t->came) {
        return run(t, t->origin->owner, reminder_patch, &body);
    }
    if (t->ctx->known >= IMPORT_PAST_IDS_SINCE &&
        id_ms(t->origin->id) >= t->ctx->order_ms) { /* order_add needs an id from the past */
        put_be(t->origin->id.b, 6, (uint64_t)t->ctx->order_ms - 1);
    }
    int64_t created_at = t->ctx->wall_ms;
    t->ctx->caller = (struct caller){.account = t->origin->owner, .role = ROLE_USER};
    t->ctx->wall_ms = THING_HAS(&t->thing, updated_at) ? t->thing.updated_at : created_at;
    return reminder_create_as(t->ctx, &body, t->origin->id, created_at, &t->reply);
}

static enum err drop_reminder(struct taker *t)
{
    return run(t, t->origin->owner, reminder_delete, &(struct reminder_id){.id = t->origin->id});
}

/* ---- messages ---- */

static enum err take_message(struct taker *t)
{
    const struct thing *thing = &t->thing;
    struct origin_key key = origin_key(t->product, thing->type, thing->parent);
    struct message_post post = {0};
    struct message message = {0};
    struct origin answered;
    TRY(field_unpack(message_post_fields, t->move.input, &post));
    enum err err = origin_load(t->ctx->rows, &key, &answered);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == OK && id_eq(answered.place, t->origin->place)) {
        MESSAGE_SET(&message, reply_to, answered.id);
    }
    MESSAGE_SET(&message, id, t->origin->id);
    MESSAGE_SET(&message, channel, t->origin->place);
    MESSAGE_SET(&message, author, THING_HAS(thing, owner) ? t->move.owner_name : thing->name);
    MESSAGE_SET(&message, text, post.text);
    MESSAGE_SET(&message, created_at, t->ctx->wall_ms);
    if (THING_HAS(thing, owner)) {
        MESSAGE_SET(&message, author_id, t->origin->owner);
    }
    if (post.mentions.len > 0) {
        MESSAGE_SET(&message, mentions, post.mentions);
    }
    if (THING_HAS(thing, updated_at)) {
        MESSAGE_SET(&message, edited_at, thing->updated_at);
    }
    if (thing->pinned) {
        MESSAGE_SET(&message, pinned, true);
    }
    if (thing->hidden) {
        MESSAGE_SET(&message, hidden, true);
    }
    return t->came ? message_move_again(t->ctx, &message) : message_move_in(t->ctx, &message);
}

static enum err drop_message(struct taker *t)
{
    return message_move_out(t->ctx, t->origin->place, t->origin->id);
}

/* ---- people ---- */

static enum err take_follow(struct taker *t)
{
    struct follow_in in = {.account = t->origin->other, .username = t->move.other_name};
    return run(t, t->origin->owner, t->thing.gone ? unfollow_reduce : follow_reduce, &in);
}

/* back: the other one does it. */
static enum err run_pair(struct taker *t, enum pair_action action, bool back)
{
    struct pair_in in = {.other = back ? t->origin->owner : t->origin->other,
                         .username = back ? t->move.other_name : t->move.owner_name,
                         .other_username = back ? t->move.owner_name : t->move.other_name,
                         .action = action};
    return run(t, back ? t->origin->other : t->origin->owner, pair_reduce, &in);
}

static enum err take_friend(struct taker *t)
{
    TRY(run_pair(t, PAIR_ASK, false));
    return run_pair(t, PAIR_ASK, true);
}

static enum err drop_friend(struct taker *t)
{
    return run_pair(t, PAIR_UNFRIEND, false);
}

static enum err take_conversation(struct taker *t)
{
    struct conversation conversation = {0};
    struct group_in group = {0};
    if (t->move.input.len == 0) {
        TRY(run_pair(t, PAIR_TALK, false));
    } else {
        TRY(field_unpack(group_in_fields, t->move.input, &group));
        TRY(run(t, t->origin->owner, group_reduce, &group));
    }
    TRY(field_unpack(conversation_fields, buf_bytes(&t->reply.body), &conversation));
    ORIGIN_SET(t->origin, id, conversation.id);
    return OK;
}

/* A pair has only one, which may have begun here, or stand for another one of the product too: so it stays. The
 * messages that came go one by one. */
static enum err drop_conversation(struct taker *t)
{
    return !id_is_none(t->origin->other) ? OK : direct_end(t->ctx, t->origin->id);
}

/* ---- communities ---- */

static enum err take_space(struct taker *t)
{
    struct space_in in = {.id = t->origin->id};
    FIELD_SET(space_patch_fields, &in, struct space_in, name, t->thing.name);
    FIELD_SET(space_patch_fields, &in, struct space_in, description, t->thing.description);
    FIELD_SET(space_patch_fields, &in, struct space_in, public, t->thing.public);
    TRY(t->came ? run_in(t, in.id, space_patch, &in) : run(t, t->origin->owner, space_create, &in));
    note_made(t);
    return OK;
}

static enum err drop_space(struct taker *t)
{
    return run_in(t, t->origin->id, space_delete, &(struct space_ask){.id = t->origin->id});
}

/* The role of everybody has the id of its community, there as here. The product has the rights up to RIGHT_ATTACH. */
static enum err take_role(struct taker *t)
{
    bool everybody = bytes_eq(t->thing.id, t->thing.place);
    struct space_role_in in = {
        .id = t->origin->place, .role = everybody ? t->origin->place : t->origin->id, .history = true};
    int64_t rights = (t->thing.rights & (2 * RIGHT_ATTACH - 1)) | (everybody ? RIGHT_REACT : 0);
    FIELD_SET(role_patch_fields, &in, struct space_role_in, name, t->thing.name);
    FIELD_SET(role_patch_fields, &in, struct space_role_in, rights, rights);
    TRY(run_in(t, in.id, everybody || t->came ? role_patch : role_create, &in));
    ORIGIN_SET(t->origin, id, everybody || t->came ? in.role : t->reply.location);
    return OK;
}

static enum err drop_role(struct taker *t)
{
    struct space_role_in in = {.id = t->origin->place, .role = t->origin->id};
    return id_eq(in.role, in.id) ? OK : run_in(t, in.id, role_delete, &in);
}

static enum err take_member(struct taker *t)
{
    struct member_in in = {.id = t->origin->place, .member = t->origin->owner};
    struct bytes value;
    bool new;
    TRY(rows_get(t->ctx->rows, TABLE_SPACE, id_bytes(&in.id), &value));
    t->ctx->caller = (struct caller){.account = in.member, .role = ROLE_USER};
    TRY(t->came ? OK : member_enter(t->ctx, in.id, t->move.owner_name, INT64_MAX, &new));
    FIELD_SET(member_patch_fields, &in, struct member_in, nickname, t->thing.name);
    return t->came || in.nickname.len > 0 ? run_in(t, in.id, member_patch, &in) : OK;
}

/* The owner stays for as long as the community does. */
static enum err drop_member(struct taker *t)
{
    struct member_in in = {.id = t->origin->place, .member = t->origin->owner};
    enum err err = run_in(t, in.id, member_remove, &in);
    return id_eq(t->ctx->caller.account, in.member) && import_is_refusal(err) ? OK : err;
}

static enum err take_holder(struct taker *t)
{
    struct space_role_in in = {.id = t->origin->place, .role = t->origin->other, .member = t->origin->owner};
    return run_in(t, in.id, t->thing.gone ? role_take : role_give, &in);
}

static enum err take_channel(struct taker *t)
{
    const struct thing *thing = &t->thing;
    struct channel_in in = {.id = t->came ? t->origin->id : t->origin->place, .history = true};
    in.type = thing->type == THING_FOLDER ? CHANNEL_FOLDER : thing->voice ? CHANNEL_VOICE : CHANNEL_TEXT;
    FIELD_SET(channel_patch_fields, &in, struct channel_in, name, thing->name);
    FIELD_SET(channel_patch_fields, &in, struct channel_in, topic, thing->description);
    FIELD_SET(channel_patch_fields, &in, struct channel_in, position, thing->position);
    if (id_is_none(t->move.parent)) {
        in.set.null = field_bit(field_index(channel_patch_fields, offsetof(struct channel_in, parent)));
    } else {
        FIELD_SET(channel_patch_fields, &in, struct channel_in, parent, t->move.parent);
    }
    TRY(run_in(t, t->origin->place, t->came ? channel_patch : channel_create, &in));
    note_made(t);
    return OK;
}

static enum err drop_channel(struct taker *t)
{
    return run_in(t, t->origin->place, channel_delete, &(struct space_ask){.id = t->origin->id});
}

/* ---- any thing ---- */

static const struct {
    enum err (*take)(struct taker *t), (*drop)(struct taker *t);
} takers[THING_TYPES] = {
    [THING_ACCOUNT] = {take_account, NULL},        [THING_FOLLOW] = {take_follow, take_follow},
    [THING_POST] = {take_message, drop_message},   [THING_REMINDER] = {take_reminder, drop_reminder},
    [THING_SPACE] = {take_space, drop_space},      [THING_ROLE] = {take_role, drop_role},
    [THING_MEMBER] = {take_member, drop_member},   [THING_HOLDER] = {take_holder, take_holder},
    [THING_FOLDER] = {take_channel, drop_channel}, [THING_CHANNEL] = {take_channel, drop_channel},
    [THING_FRIEND] = {take_friend, drop_friend},   [THING_CONVERSATION] = {take_conversation, drop_conversation},
    [THING_MESSAGE] = {take_message, drop_message}};

static enum err drop_one(struct taker *t)
{
    enum err err = takers[t->thing.type].drop == NULL ? ERR_FORBIDDEN : takers[t->thing.type].drop(t);
    TRY(err == ERR_NOT_FOUND || err == ERR_UNAUTHORIZED ? OK : err); /* it is gone here already */
    return origin_erase(t->ctx->rows, t->product, &t->thing, t->origin);
}

/* The origin is looked at again: another request may have brought the thing since the plan was made. */
static enum err take_one(struct taker *t, struct bytes item, enum fate *out)
{
    struct origin origin;
    TRY(field_unpack(import_move_fields, item, &t->move));
    TRY(field_unpack(thing_fields, t->move.thing, &t->thing));
    struct origin_key key = origin_key(t->product, t->thing.type, t->thing.id);
    enum err err = origin_load(t->ctx->rows, &key, &origin);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    t->came = err == OK;
    t->origin = &t->move.origin;
    if (t->thing.gone ? !t->came : bytes_eq(origin.digest, t->origin->digest)) {
        *out = FATE_SAME;
        return OK;
    }
    TRY(t->came && !id_eq(origin.id, t->origin->id) ? ERR_CONFLICT : OK);
    if (t->thing.gone) {
        *out = FATE_REMOVED;
        return drop_one(t);
    }
    *out = t->came ? FATE_CHANGED : FATE_NEW;
    if (t->came ? THING_HAS(&t->thing, updated_at) : THING_HAS(&t->thing, created_at)) {
        t->ctx->wall_ms = t->came ? t->thing.updated_at : t->thing.created_at;
    }
    TRY(takers[t->thing.type].take(t));
    return origin_store(t->ctx->rows, t->product, &t->thing, t->origin);
}

enum err imports_take(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct take_in *in = raw;
    const struct command_context given = *ctx;
    struct bytes rest = in->moves, item;
    struct import_out out = {0};
    struct buf results = {0};
    enum err err = OK;
    for (int i = 0; i < LIMIT_IMPORT_THINGS && err == OK && field_objects_next(&rest, &item); i++) {
        struct taker t = {.ctx = ctx, .product = in->product};
        enum fate fate = FATE_REFUSED;
        err = take_one(&t, item, &fate);
        if (err == OK) {
            result_add(&results, fate, t.note == NULL ? BYTES_NONE : bytes_str(t.note));
        } else if (import_is_refusal(err)) {
            result_add(&results, FATE_REFUSED, import_note_stored(err, t.reply.pointer, (enum thing_type)t.thing.type));
            err = OK;
        }
        reply_close(&t.reply);
        ctx->key = given.key;
        ctx->caller = given.caller;
        ctx->wall_ms = given.wall_ms;
    }
    FIELD_SET(import_out_fields, &out, struct import_out, results, buf_bytes(&results));
    reply_struct(reply, import_out_fields, &out);
    buf_free(&results);
    return err;
}
