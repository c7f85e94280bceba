/* Contacts: an account's own list of friends, requests and blocked accounts, as its pairs told it. */
#include "actors/auth/auth.h"
#include "actors/auth/limits.h"
#include "actors/events/events.h"
#include "actors/features.h"
#include "actors/parcels/leave_lists.h"
#include "actors/parcels/push_send.h"
#include "actors/parcels/unassign.h"
#include "actors/people/inner.h"
#include "actors/services/leaders.h"
#include "actors/shared/follow_up.h"
#include "actors/shared/page.h"
#include "actors/shared/steps.h"
#include "node/base/walk.h"

static const char *const states[] = {"friend", "asked", "asks_you", "blocked", NULL};

const struct field contact_fields[] = {FIELD_ID(1, contact, id, FIELD_REQUIRED),
                                       FIELD_STRING(2, contact, username, 0, 0, FIELD_REQUIRED),
                                       FIELD_ENUM(3, contact, state, states, FIELD_REQUIRED),
                                       FIELD_ID(4, contact, conversation, 0),
                                       FIELD_TIME(5, contact, since, FIELD_REQUIRED),
                                       FIELDS_NAMED("Contact")};
const struct field contacts_in_fields[] = {FIELD_INT(1, contacts_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                           FIELD_CURSOR(2, contacts_in),
                                           FIELD_ENUM(3, contacts_in, state, states, FIELD_QUERY), FIELDS_END};

static enum err load(struct rows *rows, struct id account, struct id other, struct contact *out)
{
    struct id_pair key = id_pair(account, other);
    struct bytes value;
    *out = (struct contact){0};
    TRY(rows_get(rows, TABLE_CONTACT, id_pair_bytes(&key), &value));
    return field_unpack(contact_fields, value, out);
}

enum err contact_find_friend(struct rows *rows, struct id account, struct id other)
{
    struct contact contact;
    TRY(load(rows, account, other, &contact));
    return contact.state == CONTACT_FRIEND ? OK : ERR_NOT_FOUND;
}

enum err contact_find_request(struct rows *rows, struct id account, struct id other, struct contact *out)
{
    TRY(load(rows, account, other, out));
    return out->state == CONTACT_ASKS_YOU ? OK : ERR_NOT_FOUND;
}

/* Call it before the contact's row changes. A request that is repeated is not pushed again. */
static enum err push_request(struct command_context *ctx, struct id account, struct id other)
{
    struct contact before;
    enum err err = contact_find_request(ctx->rows, account, other, &before);
    return err == ERR_NOT_FOUND ? push_notify(ctx, account, PUSH_FRIEND_REQUEST, other) : err;
}

/* Call it before the contact's row changes. */
static enum err announce_friendship(struct command_context *ctx, struct id account, const struct contact *contact,
                                    bool known, struct bytes data)
{
    struct contact before;
    struct talker other = {0};
    struct buf packed = {0};
    enum err err = load(ctx->rows, account, contact->id, &before);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (known && contact->state == CONTACT_FRIEND) {
        return err == OK && before.state == CONTACT_FRIEND ? OK : event_add(ctx, account, EVENT_FRIEND_ADDED, data);
    }
    if (err != OK || before.state == CONTACT_BLOCKED || (known && contact->state != CONTACT_BLOCKED)) {
        return OK;
    }
    FIELD_SET(talker_fields, &other, struct talker, id, contact->id);
    FIELD_SET(talker_fields, &other, struct talker, username, contact->username);
    field_pack(&packed, talker_fields, &other);
    err = event_add(ctx, account, EVENT_FRIEND_REMOVED, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

/* Without a state the other account is no contact any more. Who is blocked is followed no longer, and follows no
 * longer.
 */
enum err contact_take(struct command_context *ctx, struct id account, struct bytes data)
{
    struct contact contact = {0};
    struct account found;
    TRY(field_unpack(contact_fields, data, &contact));
    TRY(account_find(ctx->rows, account, &found));
    context_touch(ctx, account); /* who listens whether his friends are online has others now */
    struct id_pair key = id_pair(account, contact.id);
    bool known = FIELD_HAS(contact_fields, &contact, struct contact, state);
    TRY(ctx->known >= ACTIVITY_SINCE ? announce_friendship(ctx, account, &contact, known, data) : OK);
    TRY(blocks_set(ctx, account, contact.id, known && contact.state == CONTACT_BLOCKED));
    if (!known) {
        enum err err = rows_del(ctx->rows, TABLE_CONTACT, id_pair_bytes(&key));
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(contact.state == CONTACT_ASKS_YOU ? push_request(ctx, account, contact.id) : OK);
    TRY(rows_put(ctx->rows, TABLE_CONTACT, id_pair_bytes(&key), data));
    TRY(contact.state == CONTACT_ASKS_YOU ? event_add(ctx, account, EVENT_FRIEND_ASKED, data) : OK);
    if (contact.state != CONTACT_BLOCKED) {
        return OK;
    }
    TRY(lists_leave(ctx, contact.id, account));
    TRY(lists_leave(ctx, account, contact.id));
    TRY(assignments_end(ctx, contact.id, account));
    return follows_cut(ctx, account, contact.id);
}

enum err contacts_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    struct walk walk = walk_of(ctx->rows, TABLE_CONTACT, id_bytes(&account));
    struct bytes rest, value;
    enum err err = OK;
    while (*out_erased < limit && (err = walk_next(&walk, &rest, &value)) == OK) {
        struct id other;
        memcpy(other.b, rest.ptr, sizeof other.b);
        TRY(blocks_set(ctx, account, other, false));
        TRY(rows_del(ctx->rows, TABLE_CONTACT, walk_key(&walk)));
        ++*out_erased;
    }
    if (err == ERR_NOT_FOUND && ctx->known >= WALL_BLOCKS_SINCE) {
        err = rows_del(ctx->rows, TABLE_BLOCKS_VERSION, id_bytes(&account));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Whether each blocked contact has its row, and how many rows there must be; make: the missing ones are written. */
static enum err match_blocked(struct rows *rows, bool make, uint64_t *out_count)
{
    struct walk walk = walk_of(rows, TABLE_CONTACT, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    *out_count = 0;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct contact contact = {0};
        TRY(field_unpack(contact_fields, value, &contact));
        if (contact.state == CONTACT_BLOCKED) {
            ++*out_count;
            TRY(make ? rows_put(rows, TABLE_BLOCKED, key, BYTES_NONE) : rows_get(rows, TABLE_BLOCKED, key, &value));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err contacts_check(struct rows *rows)
{
    uint64_t wanted, found;
    enum err err = match_blocked(rows, false, &wanted);
    TRY(err == ERR_NOT_FOUND ? ERR_CORRUPT : err);
    TRY(walk_count(rows, TABLE_BLOCKED, BYTES_NONE, &found));
    return found == wanted ? OK : ERR_CORRUPT;
}

enum err contacts_repair(struct rows *rows)
{
    uint64_t count;
    TRY(walk_erase(rows, TABLE_BLOCKED, BYTES_NONE));
    return match_blocked(rows, true, &count);
}

static bool want(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    const struct contacts_in *in = raw;
    struct contact contact = {0};
    *out_err = field_unpack(contact_fields, row->value, &contact);
    *out_packed = row->value;
    return *out_err == OK &&
           (!FIELD_HAS(contacts_in_fields, in, struct contacts_in, state) || in->state == contact.state);
}

enum err contacts_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    struct contacts_in in = *(const struct contacts_in *)raw;
    struct page page;
    TRY(page_open(&page, ctx, in.limit, in.cursor));
    page_add(&page, id_partition(ctx->caller.account), TABLE_CONTACT, id_bytes(&ctx->caller.account));
    page.has_records = true;
    page_hint(&page);
    return page_fill(&page, contact_fields, want, &in, reply);
}

/* ---- changing ---- */

/* A user can get rid of another one while that one's partition is down. A new pair then has the name as it was sent. */
static enum err find_account(struct procedure *p, struct bytes username, enum pair_action action, struct account *out)
{
    struct id id;
    struct bytes name = name_key(NAME_USERNAME, username, p->arena);
    if (name.len == 0) {
        return ERR_NOT_FOUND;
    }
    TRY(name_find(procedure_rows(p, partition_of_name(name, p->partitions)), name, &id));
    if (action != PAIR_ASK && action != PAIR_TALK && action != PAIR_ACCEPT && procedure_is_down(p, id_partition(id))) {
        *out = (struct account){.id = id, .username = username};
        return OK;
    }
    return account_find(procedure_rows(p, id_partition(id)), id, out);
}

enum err pair_send(struct procedure *p, struct pair_state *st, struct bytes username, enum pair_action action)
{
    struct account me, other;
    struct id caller = p->caller.account;
    if (!id_is_placed(caller, p->partitions)) {
        return ERR_FORBIDDEN; /* the operator has no account */
    }
    enum err err = account_find(procedure_rows(p, id_partition(caller)), caller, &me);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    TRY(find_account(p, username, action, &other));
    FIELD_SET(pair_in_fields, &st->pair, struct pair_in, other, other.id);
    FIELD_SET(pair_in_fields, &st->pair, struct pair_in, username, arena_copy(p->arena, me.username));
    FIELD_SET(pair_in_fields, &st->pair, struct pair_in, other_username, arena_copy(p->arena, other.username));
    FIELD_SET(pair_in_fields, &st->pair, struct pair_in, action, action);
    procedure_command(p, KIND_PEOPLE, PEOPLE_PAIR, pair_address(caller, other.id, p->partitions, &st->key), &st->pair,
                      true);
    return OK;
}

static enum err send(struct procedure *p, enum pair_action action)
{
    return pair_send(p, p->state, ((const struct person_in *)p->in)->username, action);
}

static enum err ask(struct procedure *p)
{
    return send(p, PAIR_ASK);
}

static enum err accept_friend(struct procedure *p)
{
    return send(p, PAIR_ACCEPT);
}

static enum err part(struct procedure *p)
{
    return send(p, PAIR_PART);
}

static enum err unfriend(struct procedure *p)
{
    return send(p, PAIR_UNFRIEND);
}

static enum err block(struct procedure *p)
{
    return send(p, PAIR_BLOCK);
}

static enum err unblock(struct procedure *p)
{
    return send(p, PAIR_UNBLOCK);
}

/* If the change is stored but has not reached both contacts, the caller's is enough. The other one follows. */
static enum err answer(struct procedure *p)
{
    struct pair_state *st = p->state;
    const bool is_undelivered = p->err == ERR_NO_QUORUM || p->err == ERR_PARTITION_HALTED || p->err == ERR_TIMEOUT;
    if (!is_undelivered || p->answer.index == 0) {
        TRY(p->err);
        TRY(procedure_answer(p));
        return procedure_done(p);
    }
    const struct address pair = pair_address(p->caller.account, st->pair.other, p->partitions, &st->key);
    procedure_deliver_follow_ups(p, pair.partition, id_partition(p->caller.account));
    return OK;
}

static enum err answer_alone(struct procedure *p)
{
    p->reply->code = p->reply->detail = NULL;
    return procedure_done(p);
}

#define STEPS(name, run)                                               \
    const struct step name[] = {{"read", step_read_all, false},        \
                                {#run, run, false},                    \
                                {"answer", answer, true},              \
                                {"answer_alone", answer_alone, false}, \
                                {0}}
STEPS(put_friend_steps, ask);
STEPS(delete_friend_steps, unfriend);
STEPS(part_steps, part);
STEPS(accept_friend_steps, accept_friend);
STEPS(put_block_steps, block);
STEPS(delete_block_steps, unblock);
