/* What is asked about somebody by username: his name leads to his account, and that to its partition. */
#include "actors/auth/auth.h"
#include "actors/auth/limits.h"
#include "actors/auth/visibility.h"
#include "actors/people/inner.h"
#include "actors/shared/page.h"

#define USERNAME FIELD_STRING(1, person_in, username, 1, LIMIT_USERNAME_CHARS, FIELD_QUERY | FIELD_REQUIRED)
#define PAGE FIELD_INT(2, person_in, limit, 1, LIMIT_PAGE, FIELD_QUERY), FIELD_CURSOR(3, person_in)
const struct field person_fields[] = {USERNAME, FIELDS_END};
const struct field person_page_fields[] = {USERNAME, PAGE, FIELDS_END};
const struct field timeline_in_fields[] = {PAGE, FIELDS_END};
const struct field relation_fields[] = {FIELD_INT(1, relation, following, 0, INT64_MAX, FIELD_REQUIRED),
                                        FIELD_INT(2, relation, followers, 0, INT64_MAX, FIELD_REQUIRED),
                                        FIELD_BOOL(3, relation, followed, FIELD_REQUIRED),
                                        FIELD_BOOL(4, relation, follows_you, FIELD_REQUIRED), FIELDS_NAMED("Relation")};

/* ---- who is it? ---- */

static enum err find_name(struct procedure *p)
{
    const struct person_in *in = p->in;
    struct person_state *st = p->state;
    st->name = name_key(NAME_USERNAME, in->username, p->arena);
    if (st->name.len == 0) {
        return ERR_NOT_FOUND;
    }
    procedure_read(p, partition_of_name(st->name, p->partitions));
    return OK;
}

static enum err find_account(struct procedure *p)
{
    struct person_state *st = p->state;
    TRY(name_find(procedure_rows(p, partition_of_name(st->name, p->partitions)), st->name, &st->account));
    procedure_read(p, id_partition(st->account));
    return OK;
}

/* In the step behind: the rows of his partition, if he is there. */
static enum err found(struct procedure *p, struct account *out, struct rows **out_rows)
{
    const struct person_state *st = p->state;
    *out_rows = procedure_rows(p, id_partition(st->account));
    return account_find(*out_rows, st->account, out);
}

/* ---- follow, unfollow ---- */

static enum err send(struct procedure *p, uint8_t op)
{
    struct person_state *st = p->state;
    struct account account;
    struct rows *rows;
    struct address address;
    TRY(found(p, &account, &rows));
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    FIELD_SET(follow_in_fields, &st->follow, struct follow_in, account, account.id);
    FIELD_SET(follow_in_fields, &st->follow, struct follow_in, username, arena_copy(p->arena, account.username));
    procedure_command(p, KIND_PEOPLE, op, address, &st->follow, true);
    return OK;
}

static enum err put_follow(struct procedure *p)
{
    return send(p, PEOPLE_FOLLOW);
}

static enum err delete_follow(struct procedure *p)
{
    return send(p, PEOPLE_UNFOLLOW);
}

const struct step put_follow_steps[] = {{"name", find_name, false},
                                        {"account", find_account, false},
                                        {"follow", put_follow, false},
                                        {"answer", procedure_answer, false},
                                        {0}};
const struct step delete_follow_steps[] = {{"name", find_name, false},
                                           {"account", find_account, false},
                                           {"unfollow", delete_follow, false},
                                           {"answer", procedure_answer, false},
                                           {0}};

/* ---- how they stand to each other ---- */

#define RELATION_SET(member, value) FIELD_SET(relation_fields, &relation, struct relation, member, value)

static enum err get_relation(struct procedure *p)
{
    const struct person_state *st = p->state;
    struct relation relation = {0};
    struct follow_counts counts;
    struct account account;
    struct rows *rows;
    TRY(found(p, &account, &rows));
    TRY(follow_counts_load(rows, st->account, &counts));
    enum err err = follow_find(rows, st->account, p->caller.account);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    RELATION_SET(following, counts.following);
    RELATION_SET(followers, counts.followers);
    RELATION_SET(follows_you, err == OK);
    RELATION_SET(followed, false);
    reply_struct(p->reply, relation_fields, &relation);
    if (id_is_none(p->caller.account)) {
        return procedure_done(p); /* the operator follows nobody */
    }
    procedure_read(p, id_partition(p->caller.account));
    return OK;
}

/* The caller's own partition knows best whom he follows. */
static enum err get_followed(struct procedure *p)
{
    const struct person_state *st = p->state;
    struct relation relation = {0};
    enum err err = follow_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, st->account);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    struct bytes packed = arena_copy(p->arena, buf_bytes(&p->reply->body));
    TRY(field_unpack(relation_fields, packed, &relation));
    RELATION_SET(followed, err == OK);
    reply_struct(p->reply, relation_fields, &relation);
    return OK;
}

const struct step get_follow_steps[] = {{"name", find_name, false},
                                        {"account", find_account, false},
                                        {"relation", get_relation, false},
                                        {"followed", get_followed, false},
                                        {0}};

/* ---- lists ---- */

/* The listed accounts are in any partition. */
static enum err find_list_owner(struct procedure *p)
{
    struct person_state *st = p->state;
    TRY(name_find(procedure_rows(p, partition_of_name(st->name, p->partitions)), st->name, &st->account));
    procedure_read(p, id_eq(st->account, p->caller.account) ? id_partition(st->account) : PROCEDURE_ALL_PARTITIONS);
    return OK;
}

static bool want_seen(void *authors, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    bool is_seen = false;
    *out_err = reader_sees(authors, row->rows, row->id, &is_seen);
    *out_packed = row->value;
    return is_seen;
}

/* A user's own lists are complete, so that they can unfollow or block a disabled account. In those of others, a hidden
 * account leaves the page short: finding a replacement could cost a round trip for each one. */
static enum err list(struct procedure *p, uint8_t table)
{
    const struct person_in *in = p->in;
    struct procedure_context ctx;
    struct author_filter authors;
    struct account account;
    struct rows *rows;
    struct page page;
    TRY(found(p, &account, &rows));
    TRY(page_open(&page, procedure_context(&ctx, p), in->limit, in->cursor));
    page_add(&page, id_partition(account.id), table, id_bytes(&account.id));
    page_hint(&page);
    if (id_eq(account.id, p->caller.account)) {
        return page_fill(&page, follow_fields, page_want_all, NULL, p->reply);
    }
    unsigned budget = page.limit + 1; /* beginning the index counts as a row */
    page.budget = &budget;
    TRY(author_filter_open(page.ctx, NULL, &authors));
    return page_fill(&page, follow_fields, want_seen, &authors, p->reply);
}

static enum err list_following(struct procedure *p)
{
    return list(p, TABLE_FOLLOW);
}

static enum err list_followers(struct procedure *p)
{
    return list(p, TABLE_FOLLOWER);
}

const struct step following_steps[] = {
    {"name", find_name, false}, {"account", find_list_owner, false}, {"list", list_following, false}, {0}};
const struct step followers_steps[] = {
    {"name", find_name, false}, {"account", find_list_owner, false}, {"list", list_followers, false}, {0}};
