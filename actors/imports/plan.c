/* What is to be done for a thing: the ids here of what it names, its partition, and the input for the reducer of the
 * kind that it belongs to. */
#include "actors/auth/email.h"
#include "actors/auth/email_key.h"
#include "actors/auth/limits.h"
#include "actors/auth/username.h"
#include "actors/features.h"
#include "actors/imports/deleted.h"
#include "actors/imports/inner.h"
#include "actors/messages/limits.h"
#include "actors/messages/messages.h"
#include "actors/people/people.h"
#include "actors/reminders/assignment.h"
#include "actors/reminders/body.h"
#include "actors/spaces/limits.h"
#include "node/base/text.h"
#include "node/codec/formats/old_hash.h"

struct planner {
    struct procedure *p;
    struct query_context *ctx;
    enum product product;
    struct plan *plan;
    const struct thing *thing;
    struct origin *origin; /* of the move */
    bool came;             /* in an earlier run; then it stays in its partition */
    struct reply said;     /* why another kind refuses it */
};

static enum err refuse(struct planner *to, const char *why)
{
    to->said.detail = why;
    return ERR_INVALID_FIELDS;
}

static void put_in(struct planner *to, unsigned partition)
{
    to->plan->partition = to->came ? to->plan->partition : partition;
}

static void set_input(struct planner *to, const struct field *fields, const void *in)
{
    struct buf packed = {0};
    field_pack(&packed, fields, in);
    MOVE_SET(&to->plan->move, input, arena_copy(to->p->arena, buf_bytes(&packed)));
    buf_free(&packed);
}

/* ---- what a thing names ---- */

static enum err find(struct planner *to, enum thing_type type, struct bytes old_id, const char *missing, struct id *out)
{
    enum err err = import_find(to->ctx, to->product, type, old_id, out);
    return err == ERR_NOT_FOUND ? refuse(to, missing) : err;
}

static enum err find_account(struct planner *to, struct bytes old_id, struct id *out, struct bytes *out_name)
{
    struct account account;
    TRY(find(to, THING_ACCOUNT, old_id, "It refers to an account that has not been imported", out));
    enum err err = account_find(procedure_rows(to->p, id_partition(*out)), *out, &account);
    TRY(err == ERR_NOT_FOUND ? refuse(to, "It refers to an account that was deleted in belfry") : err);
    *out_name = arena_copy(to->p->arena, account.username);
    return OK;
}

static enum err find_owner(struct planner *to)
{
    struct bytes name;
    struct id id;
    TRY(find_account(to, to->thing->owner, &id, &name));
    ORIGIN_SET(to->origin, owner, id);
    MOVE_SET(&to->plan->move, owner_name, name);
    put_in(to, id_partition(id));
    return OK;
}

static enum err find_other(struct planner *to)
{
    struct bytes name;
    struct id id;
    TRY(find_account(to, to->thing->other, &id, &name));
    ORIGIN_SET(to->origin, other, id);
    MOVE_SET(&to->plan->move, other_name, name);
    return OK;
}

static enum err set_place(struct planner *to, struct id place)
{
    if (to->came && !id_eq(place, to->origin->place)) {
        return refuse(to, "It was already imported into another community or channel");
    }
    ORIGIN_SET(to->origin, place, place);
    put_in(to, id_partition(place));
    return OK;
}

static enum err find_space(struct planner *to)
{
    struct id space;
    TRY(find(to, THING_SPACE, to->thing->place, "Its community has not been imported", &space));
    return set_place(to, space);
}

/* The same thing always gets the same random bits in its id. */
static uint64_t chance_of(const struct planner *to)
{
    struct origin_key key = origin_key((int)to->product, to->thing->type, to->thing->id);
    struct digest digest = digest_of(BYTES_LIT("id"), origin_key_bytes(&key));
    return key_u64(digest_bytes(&digest));
}

/* Ids sort by time, and lists by ids: so it has the time at which it was made. Of its random bits
 * the highest one is set, as in no id that has a facade's number. */
static void make_old_id(struct planner *to)
{
    int64_t ago = THING_HAS(to->thing, created_at) ? to->p->wall_ms - to->thing->created_at : 0;
    int64_t ms = to->p->now_ms - (ago > 0 ? ago : 0);
    if (!to->came) {
        ORIGIN_SET(to->origin, id, id_make(ms > 0 ? ms : 1, to->plan->partition, chance_of(to) | 1ULL << 61));
    }
}

/* ---- accounts ---- */

#define CREATE_SET(create, member, value)                                             \
    do {                                                                              \
        if ((value).len > 0) {                                                        \
            FIELD_SET(auth_create_fields, create, struct auth_create, member, value); \
        }                                                                             \
    } while (0)

/* Empty: it comes without one. */
static struct bytes hash_of(struct planner *to)
{
    struct old_hash hash;
    struct buf text = {0};
    if (to->thing->second_factor) {
        to->plan->note = BYTES_LIT("Imported without a password, because its two-factor secret cannot be imported");
        return BYTES_NONE;
    }
    if (!old_hash_parse(to->thing->password_hash, &hash)) {
        to->plan->note = BYTES_LIT("Imported without a password: the hash has an unknown format or too high a cost");
        return BYTES_NONE;
    }
    old_hash_format(&hash, &text);
    struct bytes out = arena_copy(to->p->arena, buf_bytes(&text));
    buf_free(&text);
    return out;
}

/* *out: none if nobody has the name. */
static enum err find_holder(struct planner *to, struct bytes key, struct id *out)
{
    *out = (struct id){{0}};
    enum err err = key.len == 0 ? ERR_NOT_FOUND
                                : name_find(procedure_rows(to->p, partition_of_name(key, to->p->partitions)), key, out);
    return err == ERR_NOT_FOUND ? OK : err;
}

static struct side_command for_email(struct planner *to, uint8_t op, struct bytes key)
{
    struct name_in *in = arena_zalloc(to->p->arena, sizeof *in);
    FIELD_SET(name_in_fields, in, struct name_in, account, to->origin->id);
    FIELD_SET(name_in_fields, in, struct name_in, verified, to->thing->verified);
    return (struct side_command){KIND_AUTH, op, address_of_name(key, to->p->partitions), in};
}

static struct side_command for_alias(struct planner *to, enum alias_type type, struct bytes text)
{
    struct alias_in *in = arena_zalloc(to->p->arena, sizeof *in);
    struct bytes key = text.len == 0 ? BYTES_NONE : alias_key(type, text, to->p->arena);
    if (key.len == 0) {
        return (struct side_command){0};
    }
    FIELD_SET(alias_in_fields, in, struct alias_in, account, to->origin->id);
    if (type == ALIAS_EMAIL) {
        FIELD_SET(alias_in_fields, in, struct alias_in, email, key);
    } else {
        FIELD_SET(alias_in_fields, in, struct alias_in, username, key);
    }
    struct address address = {alias_partition(key, to->p->partitions), id_bytes(&to->origin->id)};
    return (struct side_command){KIND_AUTH, AUTH_PUT_ALIASES, address, in};
}

/* The names of `tasks` are not unique, so they become aliases, as when its clients sign up. */
static struct bytes username_of(struct planner *to)
{
    struct buf name = {0};
    buf_add_str(&name, to->product == PRODUCT_TASKS ? "user-" : "");
    buf_add_bytes(&name, to->product == PRODUCT_TASKS ? to->thing->id : to->thing->username);
    struct bytes out = arena_copy(to->p->arena, buf_bytes(&name));
    buf_free(&name);
    return out;
}

static enum err plan_email(struct planner *to, struct auth_create *create)
{
    struct procedure_context context;
    struct bytes key;
    struct id holder;
    TRY(email_key_find(procedure_context(&context, to->p), to->thing->email, EMAIL_TO_TAKE, &key));
    TRY(email_is_good(key) ? OK : refuse(to, "The email address is not valid"));
    TRY(find_holder(to, key, &holder));
    if (id_is_none(holder)) {
        to->plan->before[0] = for_email(to, AUTH_RESERVE_NAME, key);
    } else if (id_eq(holder, id_make(id_ms(holder), to->plan->partition, chance_of(to)))) {
        ORIGIN_SET(to->origin, id, holder); /* a request that was cut off has reserved it for this very account */
    } else {
        return refuse(to, "Another account has this email address");
    }
    struct bytes stored_key = email_key_to_store(to->thing->email, key, to->p->arena);
    CREATE_SET(create, email, to->thing->email);
    CREATE_SET(create, address_key, stored_key);
    to->plan->after[0] = for_email(to, AUTH_CONFIRM_NAME, key);
    return OK;
}

/* It lives where its username does, so that one command makes both. Accounts get ids of now, a millisecond apart: lists
 * have them in the order in which they came, and an alias that somebody here has already stays his. */
static enum err plan_new_account(struct planner *to, struct auth_create *create)
{
    struct bring_state *st = to->p->state;
    const struct thing *thing = to->thing;
    struct bytes username = username_of(to), key = name_key(NAME_USERNAME, username, to->p->arena);
    struct id holder;
    TRY(text_chars(username) <= LIMIT_USERNAME_CHARS ? OK
                                                     : refuse(to, "The username is too long: at most 64 characters"));
    TRY(username_check(key, "/username", &to->said));
    TRY(find_holder(to, key, &holder));
    TRY(id_is_none(holder) ? OK : refuse(to, "Another account has this username"));
    put_in(to, partition_of_name(key, to->p->partitions));
    st->newest_ms = st->newest_ms < to->p->now_ms ? to->p->now_ms : st->newest_ms + 1;
    ORIGIN_SET(to->origin, id, id_make(st->newest_ms, to->plan->partition, chance_of(to)));
    CREATE_SET(create, username, username);
    CREATE_SET(create, name, key);
    if (to->product == PRODUCT_TASKS) {
        CREATE_SET(create, alias_name, thing->first_name);
        CREATE_SET(create, alias_username, thing->username);
        CREATE_SET(create, alias_email, thing->email);
        to->plan->before[0] = for_alias(to, ALIAS_USERNAME, thing->username);
        to->plan->before[1] = for_alias(to, ALIAS_EMAIL, thing->email);
        return OK;
    }
    if (to->product == PRODUCT_MINITWIT) {
        FIELD_SET(auth_create_fields, create, struct auth_create, minitwit, true);
        CREATE_SET(create, alias_email, thing->email);
    } else if (thing->email.len > 0) {
        TRY(plan_email(to, create));
    }
    CREATE_SET(create, alias_username, thing->name); /* its username in the product, if that had to be replaced */
    to->plan->before[1] = for_alias(to, ALIAS_USERNAME, thing->name);
    return OK;
}

/* With another name it may be another person, of another installation. */
static enum err plan_known_account(struct planner *to)
{
    const struct thing *thing = to->thing;
    struct id id = to->origin->id, holder;
    struct account account;
    TRY(account_find(procedure_rows(to->p, id_partition(id)), id, &account));
    TRY(find_holder(to, name_key(NAME_USERNAME, thing->username, to->p->arena), &holder));
    struct bytes old_name = to->product != PRODUCT_TASKS && thing->name.len > 0 ? thing->name : thing->username;
    bool same_alias = bytes_eq(account.alias_username, old_name);
    if (to->product == PRODUCT_TASKS ? !same_alias : !id_eq(holder, id) && !(same_alias && old_name.len > 0)) {
        return refuse(to, "The account that was imported with this id has another username");
    }
    if (!bytes_eq(thing->email, account.email) && !bytes_eq(thing->email, account.alias_email)) {
        to->plan->note = BYTES_LIT("The account has another email address in belfry, which is kept");
    }
    return OK;
}

static enum err plan_account(struct planner *to)
{
    struct auth_create create = {0};
    struct bytes hash = hash_of(to);
    CREATE_SET(&create, password, hash);
    CREATE_SET(&create, first_name, to->thing->first_name);
    CREATE_SET(&create, last_name, to->thing->last_name);
    TRY(to->came ? plan_known_account(to) : plan_new_account(to, &create));
    set_input(to, auth_create_fields, &create);
    return OK;
}

/* ---- reminders ---- */

static enum err plan_reminder(struct planner *to)
{
    const struct thing *thing = to->thing;
    struct reminder_body sent = {0}, body;
    struct reminder before = {0};
    struct bytes packed;
    if (to->came) { /* it keeps its owner */
        TRY(reminder_load(procedure_rows(to->p, to->plan->partition), to->origin->id, &before, &packed));
    } else {
        TRY(find_owner(to));
    }
    make_old_id(to);
    BODY_SET(&sent, id, to->origin->id);
    BODY_SET(&sent, title, thing->title.len > 0 ? thing->title : BYTES_LIT("untitled"));
    BODY_SET(&sent, status, thing->status);
    BODY_SET(&sent, public, thing->public);
    BODY_SET(&sent, of_tasks, to->product == PRODUCT_TASKS);
    if (THING_HAS(thing, content)) {
        BODY_SET(&sent, content, thing->content);
    }
    if (THING_HAS(thing, other)) {
        TRY(find_other(to));
        BODY_SET(&sent, assignee, to->plan->move.other_name);
        BODY_SET(&sent, assignee_id, to->origin->other);
    }
    if (THING_HAS(thing, due_at)) {
        BODY_SET(&sent, due_at, thing->due_at);
    }
    if (to->came && to->product == PRODUCT_TASKS) { /* the other product knows neither, and takes none away */
        sent.set.null = (BODY_BIT(assignee) | BODY_BIT(due_at)) & ~sent.set.has;
    }
    body = sent;
    TRY(reminder_schedule(to->p, to->came ? &before : NULL, !to->came, &sent, &body));
    enum err err = assignment_admit(to->p, to->origin->owner, to->came ? &before : NULL, &body);
    TRY(err == ERR_FORBIDDEN ? OK : err);
    if (err != OK || BODY_HAS(&sent, assignee) != BODY_HAS(&body, assignee)) {
        assignment_remove(&body);
        to->p->reply->pointer = to->p->reply->code = to->p->reply->detail = NULL;
        to->plan->note = BYTES_LIT("Imported without its assignee, who does not accept reminders from its owner");
    }
    set_input(to, reminder_patch_in, &body);
    return OK;
}

/* ---- messages ---- */

static bool is_named(struct bytes mentions, struct id id)
{
    struct bytes item;
    while (field_objects_next(&mentions, &item)) {
        struct mention mention = {0};
        if (field_unpack(mention_fields, item, &mention) == OK && id_eq(mention.id, id)) {
            return true;
        }
    }
    return false;
}

/* Beep names people as @$ID. Returns false if no such name begins the text, or its account is not here. */
static bool add_mention(struct planner *to, struct bytes text, struct buf *out, struct buf *mentions)
{
    struct mention mention = {0};
    struct bytes name;
    struct id id;
    char written[ID_TEXT_BYTES];
    if (text.len < 2 + ID_TEXT_BYTES || find_account(to, bytes_of(text.ptr + 2, ID_TEXT_BYTES), &id, &name) != OK) {
        to->said.detail = NULL;
        return false;
    }
    id_format(id, written);
    buf_printf(out, "<@%.*s>", ID_TEXT_BYTES, written);
    if (!is_named(buf_bytes(mentions), id)) {
        FIELD_SET(mention_fields, &mention, struct mention, id, id);
        FIELD_SET(mention_fields, &mention, struct mention, username, name);
        field_objects_add(mentions, mention_fields, &mention);
    }
    return true;
}

static enum err plan_text(struct planner *to)
{
    struct message_post post = {0};
    struct buf text = {0}, mentions = {0};
    struct bytes rest = to->thing->text;
    for (unsigned tries = 0; rest.len > 0;) {
        bool may = to->product == PRODUCT_BEEP && bytes_start_with(rest, BYTES_LIT("@$")) && tries++ < LIMIT_MENTIONS;
        size_t len = may && add_mention(to, rest, &text, &mentions) ? 2 + ID_TEXT_BYTES : 1;
        buf_add(&text, rest.ptr, len == 1 ? 1 : 0);
        rest = bytes_of(rest.ptr + len, rest.len - len);
    }
    POST_SET(&post, text, buf_bytes(&text));
    POST_SET(&post, mentions, buf_bytes(&mentions));
    make_old_id(to);
    set_input(to, message_post_fields, &post);
    buf_free(&text);
    buf_free(&mentions);
    return post.text.len <= LIMIT_MESSAGE_BYTES ? OK : refuse(to, "The text is too long: at most 16384 bytes");
}

static enum err plan_post(struct planner *to)
{
    TRY(find_owner(to));
    TRY(set_place(to, to->origin->owner));
    return plan_text(to);
}

/* Without an owner a webhook wrote it. */
static enum err plan_message(struct planner *to)
{
    struct id channel;
    enum err err = import_find(to->ctx, to->product, THING_CONVERSATION, to->thing->place, &channel);
    TRY(err == ERR_NOT_FOUND ? find(to, THING_CHANNEL, to->thing->place, "Its channel has not been imported", &channel)
                             : err);
    TRY(text_chars(to->thing->name) <= LIMIT_USERNAME_CHARS
            ? OK
            : refuse(to, "The author's name is too long: at most 64 characters"));
    TRY(THING_HAS(to->thing, owner) ? find_owner(to) : OK);
    TRY(set_place(to, channel));
    return plan_text(to);
}

/* ---- people and communities ---- */

static enum err plan_follow(struct planner *to)
{
    TRY(find_owner(to));
    return find_other(to);
}

static void put_at_pair(struct planner *to, struct id one, struct id other)
{
    struct digest key;
    put_in(to, pair_address(one, other, to->p->partitions, &key).partition);
}

static enum err plan_friend(struct planner *to)
{
    TRY(plan_follow(to));
    put_at_pair(to, to->origin->owner, to->origin->other);
    return OK;
}

static enum err plan_conversation(struct planner *to)
{
    struct talker talkers[LIMIT_DIRECT_MEMBERS] = {0};
    struct group_in group = {0};
    struct buf members = {0};
    struct bytes *old_ids = NULL;
    size_t len = 0;
    TRY(THING_HAS(to->thing, members) ? field_strings(to->thing->members, to->p->arena, &old_ids, &len) : OK);
    TRY(len >= 1 && len <= LIMIT_DIRECT_MEMBERS ? OK : refuse(to, "A conversation must have 1 to 10 members"));
    TRY(to->came ? refuse(to, "It was already imported, and its members cannot be changed") : OK);
    for (size_t i = 0; i < len; i++) {
        struct bytes name;
        struct id id;
        TRY(find_account(to, old_ids[i], &id, &name));
        for (size_t before = 0; before < i; before++) {
            TRY(id_eq(talkers[before].id, id) ? refuse(to, "A member is listed twice") : OK);
        }
        FIELD_SET(talker_fields, &talkers[i], struct talker, id, id);
        FIELD_SET(talker_fields, &talkers[i], struct talker, username, name);
    }
    if (len == 2) {
        ORIGIN_SET(to->origin, owner, talkers[0].id);
        ORIGIN_SET(to->origin, other, talkers[1].id);
        MOVE_SET(&to->plan->move, owner_name, talkers[0].username);
        MOVE_SET(&to->plan->move, other_name, talkers[1].username);
        put_at_pair(to, talkers[0].id, talkers[1].id);
        return OK;
    }
    for (size_t i = 0; i < len; i++) {
        field_objects_add(&members, talker_fields, &talkers[i]);
    }
    FIELD_SET(group_in_fields, &group, struct group_in, members, buf_bytes(&members));
    set_input(to, group_in_fields, &group);
    buf_free(&members);
    put_in(to, id_partition(talkers[0].id));
    return OK;
}

static enum err check_name(struct planner *to)
{
    return to->thing->name.len > 0 ? OK : refuse(to, "The name is missing");
}

static enum err plan_space(struct planner *to)
{
    struct id owner;
    TRY(check_name(to));
    if (!to->came) {
        return find_owner(to);
    }
    TRY(find(to, THING_ACCOUNT, to->thing->owner, "It refers to an account that has not been imported", &owner));
    return id_eq(owner, to->origin->owner) ? OK
                                           : refuse(to, "It was already imported, and its owner cannot be changed");
}

static enum err plan_role(struct planner *to)
{
    TRY(check_name(to));
    return find_space(to);
}

static enum err plan_member(struct planner *to)
{
    TRY(find_owner(to));
    return find_space(to);
}

static enum err plan_holder(struct planner *to)
{
    struct id role;
    TRY(find(to, THING_ROLE, to->thing->other, "Its role has not been imported", &role));
    ORIGIN_SET(to->origin, other, role);
    return plan_member(to);
}

static enum err plan_channel(struct planner *to)
{
    struct id folder;
    TRY(check_name(to));
    if (THING_HAS(to->thing, parent)) {
        TRY(find(to, THING_FOLDER, to->thing->parent, "Its folder has not been imported", &folder));
        MOVE_SET(&to->plan->move, parent, folder);
    }
    return find_space(to);
}

/* ---- any thing ---- */

static enum err (*const planners[THING_TYPES])(struct planner *to) = {
    [THING_ACCOUNT] = plan_account,   [THING_FOLLOW] = plan_follow, [THING_POST] = plan_post,
    [THING_REMINDER] = plan_reminder, [THING_SPACE] = plan_space,   [THING_ROLE] = plan_role,
    [THING_MEMBER] = plan_member,     [THING_HOLDER] = plan_holder, [THING_FOLDER] = plan_channel,
    [THING_CHANNEL] = plan_channel,   [THING_FRIEND] = plan_friend, [THING_CONVERSATION] = plan_conversation,
    [THING_MESSAGE] = plan_message};

/* The time at which it was made is left out: it cannot be changed. */
static struct bytes digest_of_thing(const struct thing *thing, struct arena *arena)
{
    struct thing copy = *thing;
    struct buf packed = {0};
    FIELD_CLEAR(thing_fields, &copy, struct thing, created_at);
    field_pack(&packed, thing_fields, &copy);
    struct digest digest = digest_of(BYTES_LIT("thing"), buf_bytes(&packed));
    buf_free(&packed);
    return arena_copy(arena, digest_bytes(&digest));
}

static enum err plan_any(struct planner *to)
{
    const struct thing *thing = to->thing;
    if (thing->gone) {
        return thing->type == THING_ACCOUNT ? refuse(to, "An import cannot delete an account") : OK;
    }
    if (origin_keeps_id((int)to->product, thing->type) && !import_is_old_id(to->product, thing->id)) {
        return refuse(to, "The id does not have this product's format");
    }
    int64_t latest = to->p->wall_ms + LIMIT_IMPORT_AHEAD_MS;
    if (thing->created_at < 0 || thing->created_at > latest || thing->updated_at < 0 || thing->updated_at > latest) {
        return refuse(to, "The timestamp is before 1970 or in the future");
    }
    return planners[thing->type](to);
}

enum err import_plan(struct procedure *p, struct plan *plan)
{
    struct procedure_context context;
    struct origin origin = {0};
    struct planner to = {.p = p,
                         .ctx = procedure_context(&context, p),
                         .product = (enum product)((const struct bring_in *)p->in)->product,
                         .plan = plan,
                         .thing = &plan->thing,
                         .origin = &plan->move.origin};
    struct origin_key key = origin_key((int)to.product, plan->thing.type, plan->thing.id);
    struct bytes digest = digest_of_thing(&plan->thing, p->arena);
    enum err err = origin_find(to.ctx, &key, &origin, &plan->partition);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    to.came = err == OK;
    if (plan->thing.gone ? !to.came : bytes_eq(origin.digest, digest)) {
        err = to.came
                  ? origin_find_record(procedure_rows(p, plan->partition), (enum thing_type)plan->thing.type, &origin)
                  : OK;
        plan->note = err == ERR_NOT_FOUND ? BYTES_LIT(IMPORT_NOTE_STAYS_DELETED) : BYTES_NONE;
        plan->partition = 0;
        plan->fate = FATE_SAME;
        return err == ERR_NOT_FOUND ? OK : err;
    }
    ORIGIN_SET(&origin, digest, digest);
    MOVE_SET(&plan->move, origin, origin);
    err = plan_any(&to);
    if (err != OK && import_is_refusal(err)) {
        const char *why = to.said.detail != NULL ? to.said.detail : p->reply->detail;
        plan->partition = 0;
        plan->fate = FATE_REFUSED;
        plan->note = import_why(err, why);
        p->reply->pointer = p->reply->code = p->reply->detail = NULL; /* reminder_schedule says it there */
        return OK;
    }
    return err;
}
