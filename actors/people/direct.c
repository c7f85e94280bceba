/* Direct conversations, begun by username. Two people have one, which their pair keeps (pair.c); more people have as
 * many as they like. What is said there belongs to the kinds `spaces` and `messages`. */
#include "actors/auth/auth.h"
#include "actors/people/inner.h"
#include "actors/shared/steps.h"
#include "actors/spaces/limits.h"
#include "actors/spaces/record.h"
#include "node/base/walk.h"

const struct field talker_fields[] = {FIELD_ID(1, talker, id, FIELD_REQUIRED),
                                      FIELD_STRING(2, talker, username, 0, 0, FIELD_REQUIRED), FIELDS_NAMED("Talker")};
#define MEMBERS(type, flags) \
    FIELD_OBJECTS(2, type, members, talker_fields, struct talker, 0, LIMIT_DIRECT_MEMBERS, flags)
const struct field conversation_fields[] = {FIELD_ID(1, conversation, id, FIELD_REQUIRED),
                                            MEMBERS(conversation, FIELD_REQUIRED), FIELDS_NAMED("Conversation")};
const struct field group_in_fields[] = {MEMBERS(group_in, 0), FIELDS_END};
const struct field direct_in_fields[] = {FIELD_STRINGS(1, direct_in, usernames, FIELD_REQUIRED), FIELDS_END};

static void add_talker(struct buf *out, struct id id, struct bytes username)
{
    struct talker talker = {0};
    FIELD_SET(talker_fields, &talker, struct talker, id, id);
    FIELD_SET(talker_fields, &talker, struct talker, username, username);
    field_objects_add(out, talker_fields, &talker);
}

static void fill(struct conversation *out, struct id id, struct bytes members)
{
    *out = (struct conversation){0};
    FIELD_SET(conversation_fields, out, struct conversation, id, id);
    FIELD_SET(conversation_fields, out, struct conversation, members, members);
}

void conversation_answer(struct reply *reply, struct id id, const struct direct_member *members, size_t len)
{
    struct conversation out;
    struct buf list = {0};
    for (size_t i = 0; i < len; i++) {
        add_talker(&list, members[i].account, members[i].username);
    }
    fill(&out, id, buf_bytes(&list));
    reply_struct(reply, conversation_fields, &out);
    buf_free(&list);
}

/* ---- of several ---- */

enum err group_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct bytes rest = ((const struct group_in *)raw)->members, item;
    struct direct_member members[LIMIT_DIRECT_MEMBERS];
    size_t len = 0;
    struct id space;
    while (len < ARRAY_LEN(members) && field_objects_next(&rest, &item)) {
        struct talker talker = {0};
        TRY(field_unpack(talker_fields, item, &talker));
        members[len++] = (struct direct_member){talker.id, talker.username};
    }
    TRY(len > 0 && rest.len == 0 ? OK : ERR_BAD_REQUEST);
    TRY(direct_begin(ctx, members, len, &space));
    conversation_answer(reply, space, members, len);
    return OK;
}

/* Whoever blocked the caller stays out, and nobody learns it. Each is there once. */
static enum err add_member(struct procedure *p, struct bytes username, struct id *ids, size_t *len, struct buf *out)
{
    struct id id;
    struct account account;
    bool blocked;
    struct bytes name = name_key(NAME_USERNAME, username, p->arena);
    TRY(name.len == 0 ? ERR_NOT_FOUND : OK);
    TRY(name_find(procedure_rows(p, partition_of_name(name, p->partitions)), name, &id));
    struct rows *rows = procedure_rows(p, id_partition(id));
    TRY(contact_blocks(rows, id, p->caller.account, &blocked));
    TRY(account_find(rows, id, &account));
    for (size_t i = 0; i < *len; i++) {
        blocked = blocked || id_eq(ids[i], id);
    }
    if (!blocked) {
        ids[(*len)++] = id;
        add_talker(out, id, account.username);
    }
    return OK;
}

static enum err begin_group(struct procedure *p, const struct bytes *names, size_t names_len)
{
    struct direct_state *st = p->state;
    struct id ids[LIMIT_DIRECT_MEMBERS] = {p->caller.account};
    struct account me;
    struct address address;
    struct buf members = {0};
    size_t len = 1;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    enum err err = account_find(procedure_rows(p, address.partition), p->caller.account, &me);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    add_talker(&members, me.id, me.username);
    for (size_t i = 0; i < names_len; i++) { /* all of them, so that their misses share a round trip */
        enum err added = add_member(p, names[i], ids, &len, &members);
        err = err == OK ? added : err;
    }
    FIELD_SET(group_in_fields, &st->group, struct group_in, members, arena_copy(p->arena, buf_bytes(&members)));
    buf_free(&members);
    TRY(err);
    procedure_command(p, KIND_PEOPLE, PEOPLE_GROUP, address, &st->group, true);
    return OK;
}

static enum err begin(struct procedure *p)
{
    const struct direct_in *in = p->in;
    struct direct_state *st = p->state;
    struct bytes *names;
    size_t len;
    TRY(field_strings(in->usernames, p->arena, &names, &len));
    if (len < 1 || len >= LIMIT_DIRECT_MEMBERS) {
        return reply_invalid(p->reply, "/usernames", "out_of_range", "Name 1 to 9 other users");
    }
    enum err err = len == 1 ? pair_send(p, &st->pair, names[0], PAIR_TALK) : begin_group(p, names, len);
    return err == ERR_NOT_FOUND
               ? reply_invalid(p->reply, "/usernames", "no_such_user", "One of these users does not exist")
               : err;
}

const struct step post_direct_steps[] = {
    {"read", step_read_all, false}, {"begin", begin, false}, {"answer", procedure_answer, false}, {0}};

/* ---- the own ones ---- */

/* With its members. *out_shown: not when the caller has blocked everybody else in it. */
static enum err load_members(const struct blocks *blocks, struct rows *rows, struct id space, struct buf *out,
                             bool *out_shown)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&space));
    struct bytes rest, value;
    unsigned others = 0, blocked = 0;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct member member = {0};
        bool leave_out;
        TRY(field_unpack(member_fields, value, &member));
        TRY(blocks_has(blocks, member.id, &leave_out));
        others += !id_eq(member.id, blocks->account);
        blocked += leave_out;
        add_talker(out, member.id, member.username);
    }
    *out_shown = others == 0 || blocked < others;
    return err == ERR_NOT_FOUND ? OK : err;
}

struct own_list {
    struct arena *arena;
    struct blocks blocks;
};

static bool want(void *raw, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    const struct own_list *list = raw;
    struct conversation conversation;
    struct buf members = {0}, packed = {0};
    struct bytes value;
    bool shown = false;
    enum err err = rows_get(row->rows, TABLE_SPACE_STATE, id_bytes(&row->id), &value);
    if (err == OK) {
        err = load_members(&list->blocks, row->rows, row->id, &members, &shown);
    }
    if (err == OK && shown) {
        fill(&conversation, row->id, buf_bytes(&members));
        field_pack(&packed, conversation_fields, &conversation);
        *out_packed = arena_copy(list->arena, buf_bytes(&packed));
    }
    buf_free(&members);
    buf_free(&packed);
    *out_err = err == ERR_NOT_FOUND ? OK : err; /* it has ended */
    return err == OK && shown;
}

enum err direct_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct person_in *in = raw;
    struct own_list list = {.arena = ctx->arena};
    struct page page;
    TRY(id_is_placed(ctx->caller.account, ctx->partitions) ? OK : ERR_UNAUTHORIZED);
    TRY(blocks_open(ctx, &list.blocks));
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    page_add_all(&page, TABLE_SPACE_DIRECT, id_bytes(&ctx->caller.account));
    return page_fill(&page, conversation_fields, want, &list, reply);
}
