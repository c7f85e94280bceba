/* What both facades of MiniTwit do with accounts, posts and follows. */
#include "actors/facades/minitwit/minitwit.h"

#include "actors/auth/limits.h"
#include "actors/facades/limits.h"
#include "actors/messages/limits.h"
#include "node/base/limits.h"
#include "node/base/text.h"

/* ---- accounts ---- */

static bool is_shown(const struct account *account)
{
    return account->minitwit && !account->disabled;
}

static enum err find(struct rows *rows, struct id id, struct account *out)
{
    TRY(account_find(rows, id, out));
    return is_shown(out) ? OK : ERR_NOT_FOUND;
}

enum err minitwit_shows(struct rows *rows, struct id account)
{
    struct account found;
    return find(rows, account, &found);
}

enum err minitwit_find(struct procedure *p, struct bytes username, struct account *out)
{
    struct id id;
    struct bytes name = name_key(NAME_USERNAME, username, p->arena);
    if (name.len == 0) {
        return ERR_NOT_FOUND;
    }
    TRY(name_find(procedure_rows(p, partition_of_name(name, p->partitions)), name, &id));
    TRY(find(procedure_rows(p, id_partition(id)), id, out));
    out->username = arena_copy(p->arena, out->username);
    return OK;
}

bool minitwit_looks_again(struct procedure *p, unsigned again)
{
    struct minitwit_state *st = p->state;
    if (st->fresh) {
        return false;
    }
    st->fresh = true;
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    procedure_goto(p, again);
    return true;
}

/* ---- signing up: usernames are unique here as in the product; an email address may be several people's ---- */

const char *minitwit_take_signup(struct procedure *p, struct bytes username, struct bytes email, struct bytes password)
{
    struct minitwit_state *st = p->state;
    if (username.len == 0) {
        return "You have to enter a username";
    }
    if (email.len == 0 || email.len > LIMIT_EMAIL_BYTES || memchr(email.ptr, '@', email.len) == NULL ||
        text_has_controls(email)) {
        return "You have to enter a valid email address";
    }
    if (password.len == 0) {
        return "You have to enter a password";
    }
    st->name = name_key(NAME_USERNAME, username, p->arena);
    if (text_chars(username) > LIMIT_USERNAME_CHARS || !username_is_good(st->name) || username_is_reserved(st->name) ||
        text_has_controls(username)) {
        return "This username is not allowed";
    }
    st->signup.username = username;
    st->signup.email = email;
    st->signup.password = facade_cut(password, LIMIT_PASSWORD_BYTES);
    procedure_read(p, partition_of_name(st->name, p->partitions));
    return NULL;
}

enum err minitwit_is_taken(struct procedure *p, bool *out)
{
    const struct minitwit_state *st = p->state;
    struct id id;
    enum err err = name_find(procedure_rows(p, partition_of_name(st->name, p->partitions)), st->name, &id);
    *out = err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

void minitwit_sign_up(struct procedure *p, const struct step *then)
{
    struct minitwit_state *st = p->state;
    st->shared.signup = &st->signup;
    st->shared.minitwit = st->shared.no_session = true;
    st->shared.then = then;
    procedure_chain(p, signup_saga_steps);
}

/* ---- acting for an account ---- */

static void act_for(struct procedure *p, const struct account *author)
{
    struct minitwit_state *st = p->state;
    st->actor = author->id;
    p->caller = (struct caller){.account = author->id, .role = ROLE_USER};
}

enum err minitwit_post(struct procedure *p, const struct account *author, struct bytes text)
{
    struct message_post post = {0};
    if (text.len > LIMIT_MESSAGE_BYTES) {
        return ERR_TOO_LARGE;
    }
    POST_SET(&post, text, text);
    POST_SET(&post, author, author->username);
    act_for(p, author);
    message_send(p, author->id, &post);
    return OK;
}

void minitwit_follow(struct procedure *p, const struct account *author, const struct account *other, bool follows)
{
    struct minitwit_state *st = p->state;
    if (id_eq(author->id, other->id)) {
        return;
    }
    FIELD_SET(follow_in_fields, &st->follow, struct follow_in, account, other->id);
    FIELD_SET(follow_in_fields, &st->follow, struct follow_in, username, other->username);
    act_for(p, author);
    procedure_command(p, KIND_PEOPLE, follows ? PEOPLE_FOLLOW : PEOPLE_UNFOLLOW, address_of_account(&st->actor),
                      &st->follow, true);
}

/* ---- posts ---- */

/* Most of what everybody writes may be none of MiniTwit's: it looks on, up to a bound. */
static enum err fill_public(struct query_context *ctx, unsigned limit, struct bytes cursor, struct reply *out)
{
    unsigned budget = LIMIT_ANSWER_ROWS;
    struct post_reader reader;
    TRY(post_reader_open(ctx, is_shown, &reader));
    for (;;) {
        struct page page;
        TRY(page_open(&page, ctx, limit - reader.taken, cursor));
        page.budget = &budget;
        page.bytes_max = LIMIT_ANSWER_BYTES;
        messages_add_public(&page);
        page_hint(&page);
        TRY(page_fill(&page, message_fields, messages_want_post, &reader, out));
        if (out->cursor.len == 0 || reader.taken == limit || budget == 0 || out->body.len >= page.bytes_max) {
            return OK;
        }
        cursor = arena_copy(ctx->arena, buf_bytes(&out->cursor));
        out->cursor.len = 0;
    }
}

struct posts_in {
    struct fieldset set;
    int64_t from, limit;
    struct id who;
    struct bytes cursor;
};
static const struct field posts_in_fields[] = {FIELD_INT(1, posts_in, from, 0, MINITWIT_HOME, 0),
                                               FIELD_INT(2, posts_in, limit, 0, FACADE_LIST, 0),
                                               FIELD_ID(3, posts_in, who, 0), FIELD_CURSOR(4, posts_in), FIELDS_END};

static enum err posts_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct posts_in *in = raw;
    struct page page;
    if (in->from == MINITWIT_PUBLIC) {
        return fill_public(ctx, (unsigned)in->limit, in->cursor, reply);
    }
    if (in->from == MINITWIT_HOME) {
        return timeline_fill(ctx, in->who, in->limit, in->cursor, is_shown, reply);
    }
    struct post_reader reader;
    bool is_seen;
    TRY(page_open(&page, ctx, in->limit, in->cursor));
    TRY(post_reader_open(ctx, is_shown, &reader));
    TRY(reader_sees(&reader.authors, ctx->rows(ctx, id_partition(in->who)), in->who, &is_seen));
    page.bytes_max = LIMIT_ANSWER_BYTES;
    if (is_seen) { /* or else the page would be empty, and have a link to the next one */
        messages_add_wall(&page, &in->who);
    }
    page_hint(&page);
    return page_fill(&page, message_fields, messages_want_post, &reader, reply);
}

static const struct op posts_op = {.type = OP_QUERY,
                                   .flags = OP_LONG,
                                   .name = "minitwit_posts",
                                   .in = posts_in_fields,
                                   .in_size = sizeof(struct posts_in),
                                   .query = posts_query};

void minitwit_find_posts(struct procedure *p, enum minitwit_from from, struct id who, unsigned limit,
                         struct bytes cursor)
{
    struct posts_in in = {0};
    FIELD_SET(posts_in_fields, &in, struct posts_in, from, from);
    FIELD_SET(posts_in_fields, &in, struct posts_in, limit, limit);
    FIELD_SET(posts_in_fields, &in, struct posts_in, who, who);
    FIELD_SET(posts_in_fields, &in, struct posts_in, cursor, cursor);
    procedure_query(p, &posts_op, &in);
}
