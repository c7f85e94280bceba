/* Direct conversations, begun by username. The same people have one; that of two is kept by their pair (pair.c).
 * What is said there belongs to the kinds `spaces` and `messages`. */
#include <stdlib.h>

#include "actors/auth/auth.h"
#include "actors/features.h"
#include "actors/people/inner.h"
#include "actors/services/leaders.h"
#include "actors/shared/steps.h"
#include "actors/shared/unknown_user.h"
#include "actors/spaces/limits.h"
#include "node/codec/field_list.h"

const struct field talker_fields[] = {FIELD_ID(1, talker, id, FIELD_REQUIRED),
                                      FIELD_STRING(2, talker, username, 0, 0, FIELD_REQUIRED), FIELDS_NAMED("Talker")};
#define MEMBERS(type, flags) \
    FIELD_OBJECTS(2, type, members, talker_fields, struct talker, 0, LIMIT_DIRECT_MEMBERS, flags)
const struct field conversation_fields[] = {
    FIELD_ID(1, conversation, id, FIELD_REQUIRED),
    MEMBERS(conversation, FIELD_REQUIRED),
    {FIELD_AT(TYPE_BOOL, 3, conversation, group, 0), .since = 2},
    {FIELD_AT(TYPE_OBJECT, 4, conversation, last_message, 0), .sub = message_preview_fields, .since = 2},
    FIELDS_NAMED("Conversation")};
const struct field group_in_fields[] = {MEMBERS(group_in, 0), FIELDS_END};
const struct field direct_in_fields[] = {
    FIELD_LIST(1, direct_in, usernames, 1, LIMIT_DIRECT_MEMBERS - 1, FIELD_REQUIRED), FIELDS_END};

void talker_add(struct buf *out, struct id id, struct bytes username)
{
    struct talker talker = {0};
    FIELD_SET(talker_fields, &talker, struct talker, id, id);
    FIELD_SET(talker_fields, &talker, struct talker, username, username);
    field_objects_add(out, talker_fields, &talker);
}

void conversation_answer(struct reply *reply, struct id id, const struct direct_member *members, size_t len)
{
    struct conversation out = {0};
    struct buf list = {0};
    for (size_t i = 0; i < len; i++) {
        talker_add(&list, members[i].account, members[i].username);
    }
    FIELD_SET(conversation_fields, &out, struct conversation, id, id);
    FIELD_SET(conversation_fields, &out, struct conversation, members, buf_bytes(&list));
    reply_struct(reply, conversation_fields, &out);
    buf_free(&list);
}

/* ---- of several ---- */

/* The caller comes first. */
struct party {
    struct direct_member members[LIMIT_DIRECT_MEMBERS];
    size_t len;
};

static enum err read_party(const struct group_in *in, struct party *out)
{
    struct bytes rest = in->members, item;
    out->len = 0;
    while (out->len < ARRAY_LEN(out->members) && field_objects_next(&rest, &item)) {
        struct talker talker = {0};
        TRY(field_unpack(talker_fields, item, &talker));
        out->members[out->len++] = (struct direct_member){talker.id, talker.username};
    }
    return out->len > 0 && rest.len == 0 ? OK : ERR_BAD_REQUEST;
}

enum err group_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct party party;
    struct id space;
    TRY(read_party(in, &party));
    TRY(direct_begin(ctx, party.members, party.len, &space));
    conversation_answer(reply, space, party.members, party.len);
    return OK;
}

enum err group_open_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct party party;
    struct id space;
    TRY(read_party(in, &party));
    enum err err =
        ctx->known >= GROUP_REOPEN_SINCE ? direct_find(ctx->rows, party.members, party.len, &space) : ERR_NOT_FOUND;
    if (err != OK) {
        return err == ERR_NOT_FOUND ? group_reduce(ctx, in, reply) : err;
    }
    conversation_answer(reply, space, party.members, party.len);
    return OK;
}

/* ---- POST /v1/direct ---- */

/* Each user is there once, whichever of their names is given. */
static enum err add_account(struct procedure *p, struct id id, struct party *party)
{
    struct account account;
    TRY(account_find(procedure_rows(p, id_partition(id)), id, &account));
    for (size_t i = 0; i < party->len; i++) {
        if (id_eq(party->members[i].account, id)) {
            return OK;
        }
    }
    party->members[party->len++] = (struct direct_member){id, arena_copy(p->arena, account.username)};
    return OK;
}

static enum err add_name(struct procedure *p, struct bytes username, struct party *party)
{
    struct id id;
    struct bytes name = name_key(NAME_USERNAME, username, p->arena);
    TRY(name.len == 0 ? ERR_NOT_FOUND : OK);
    TRY(name_find(procedure_rows(p, partition_of_name(name, p->partitions)), name, &id));
    return add_account(p, id, party);
}

static enum err find_party(struct procedure *p, struct party *out)
{
    const struct direct_in *in = p->in;
    struct bytes *names;
    size_t len;
    out->len = 0;
    TRY(field_strings(in->usernames, p->arena, &names, &len));
    if (len < 1 || len >= LIMIT_DIRECT_MEMBERS) {
        return reply_invalid(p->reply, "/usernames", "out_of_range", "Name 1 to 9 other users");
    }
    TRY(id_is_placed(p->caller.account, p->partitions) ? OK : ERR_FORBIDDEN); /* the operator has no account */
    enum err err = add_account(p, p->caller.account, out);
    err = err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err;
    size_t failed = 0;
    for (size_t i = 0; i < len; i++) { /* all of them, so that their misses share a round trip */
        enum err added = add_name(p, names[i], out);
        if (err == OK) {
            err = added;
            failed = i;
        }
    }
    return err == ERR_NOT_FOUND ? refuse_unknown_user(p, "/usernames", names[failed]) : err;
}

/* Whoever blocked the caller stays out of a group, and nobody learns why. */
static enum err drop_blockers(struct procedure *p, const struct party *named, struct party *out)
{
    out->len = 0;
    for (size_t i = 0; i < named->len; i++) {
        struct id id = named->members[i].account;
        bool blocks;
        TRY(contact_blocks(procedure_rows(p, id_partition(id)), id, p->caller.account, &blocks));
        if (!blocks) {
            out->members[out->len++] = named->members[i];
        }
    }
    return OK;
}

static enum err admit_all(struct procedure *p, const struct party *party)
{
    for (size_t i = 1; i < party->len; i++) {
        TRY(privacy_admit(p, &party->members[i]));
    }
    return OK;
}

static enum err begin_pair(struct procedure *p, const struct direct_member *other)
{
    struct direct_state *st = p->state;
    struct address address = pair_address(p->caller.account, other->account, p->partitions, &st->pair.key);
    struct id conversation;
    TRY(pair_conversation(procedure_rows(p, address.partition), p->caller.account, other->account, &conversation));
    TRY(id_is_none(conversation) ? privacy_admit(p, other) : OK);
    return pair_send(p, &st->pair, other->username, PAIR_TALK);
}

/* A group may be in any partition: members may have left it, and release 0.1.0 placed it with its creator. */
static enum err find_group(struct procedure *p, const struct party *party, struct id *out)
{
    unsigned down = 0;
    for (unsigned partition = 1; partition <= p->partitions; partition++) {
        if (procedure_is_down(p, partition)) {
            down = partition;
            continue;
        }
        enum err err = direct_find(procedure_rows(p, partition), party->members, party->len, out);
        if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    return down != 0 ? procedure_refuse_down(p, down) : ERR_NOT_FOUND;
}

static int by_id(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct id));
}

/* A new group is placed by the digest of its members' ids, so that simultaneous requests meet in one log. */
static void send_group(struct procedure *p, const struct party *party)
{
    struct direct_state *st = p->state;
    struct id ids[LIMIT_DIRECT_MEMBERS];
    struct buf members = {0};
    for (size_t i = 0; i < party->len; i++) {
        ids[i] = party->members[i].account;
        talker_add(&members, ids[i], party->members[i].username);
    }
    FIELD_SET(group_in_fields, &st->group, struct group_in, members, arena_copy(p->arena, buf_bytes(&members)));
    buf_free(&members);
    qsort(ids, party->len, sizeof *ids, by_id);
    st->group_key = digest_of(BYTES_LIT("group"), bytes_of(ids, party->len * sizeof *ids));
    struct bytes key = digest_bytes(&st->group_key);
    procedure_command(p, KIND_PEOPLE, PEOPLE_GROUP, (struct address){partition_of_name(key, p->partitions), key},
                      &st->group, true);
}

static enum err mark_group(struct procedure *p)
{
    struct conversation group = {0};
    TRY(field_unpack(conversation_fields, arena_copy(p->arena, buf_bytes(&p->reply->body)), &group));
    FIELD_SET(conversation_fields, &group, struct conversation, group, true);
    reply_struct(p->reply, conversation_fields, &group);
    return procedure_done(p);
}

static enum err begin(struct procedure *p)
{
    struct party named, party;
    struct id group;
    TRY(find_party(p, &named));
    if (named.len == 2) {
        return begin_pair(p, &named.members[1]);
    }
    TRY(drop_blockers(p, &named, &party));
    if (party.len == 2) {
        return begin_pair(p, &party.members[1]);
    }
    enum err err = find_group(p, &party, &group);
    if (err == OK) {
        conversation_answer(p->reply, group, party.members, party.len);
        return mark_group(p);
    }
    TRY(err == ERR_NOT_FOUND ? admit_all(p, &named) : err);
    send_group(p, &party);
    return OK;
}

static enum err answer(struct procedure *p)
{
    const struct direct_state *st = p->state;
    TRY(procedure_answer(p));
    return st->group.members.len > 0 ? mark_group(p) : OK;
}

const struct step post_direct_steps[] = {
    {"read", step_read_all, false}, {"begin", begin, false}, {"answer", answer, false}, {0}};
