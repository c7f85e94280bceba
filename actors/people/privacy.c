/* An account's setting of who may start a conversation with it, or assign it a reminder. */
#include "actors/shared/privacy.h"

#include "actors/auth/auth.h"
#include "actors/people/inner.h"
#include "actors/services/leaders.h"
#include "actors/shared/intersect.h"
#include "actors/spaces/record.h"

enum { FROM_EVERYONE, FROM_COMMUNITIES, FROM_FRIENDS };
static const char *const senders[] = {"everyone", "communities", "friends", NULL};

#define DIRECT_MESSAGES FIELD_ENUM(1, privacy, direct_messages, senders, FIELD_REQUIRED)
const struct field privacy_fields[] = {DIRECT_MESSAGES, FIELDS_NAMED("Privacy")};
const struct field privacy_in_fields[] = {DIRECT_MESSAGES, FIELDS_NAMED("NewPrivacy")};

static enum err load(struct rows *rows, struct id account, struct privacy *out)
{
    *out = (struct privacy){0};
    FIELD_SET(privacy_fields, out, struct privacy, direct_messages, FROM_EVERYONE);
    enum err err = record_load(rows, NULL, TABLE_PRIVACY, id_bytes(&account), privacy_fields, out);
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err privacy_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct privacy privacy;
    (void)in;
    TRY(load(ctx->rows(ctx, id_partition(ctx->caller.account)), ctx->caller.account, &privacy));
    reply_struct(reply, privacy_fields, &privacy);
    return OK;
}

enum err privacy_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct account account;
    enum err err = account_find(ctx->rows, ctx->caller.account, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    reply_struct(reply, privacy_fields, in);
    return packed_row_put(ctx->rows, TABLE_PRIVACY, id_bytes(&ctx->caller.account), privacy_fields, in);
}

static enum err send_put(struct procedure *p)
{
    struct address address;
    TRY(caller_address(&p->caller, p->in, p->arena, p->partitions, &address));
    procedure_command(p, KIND_PEOPLE, PEOPLE_SET_PRIVACY, address, p->in, true);
    return OK;
}

const struct step put_privacy_steps[] = {{"command", send_put, false}, {"answer", procedure_answer, false}, {0}};

enum err privacy_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    enum err err = *out_erased < limit ? rows_del(ctx->rows, TABLE_PRIVACY, id_bytes(&account)) : ERR_NOT_FOUND;
    *out_erased += err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ERR_NOT_FOUND: the two users share no community. */
static enum err find_shared_community(struct procedure *p, struct id one, struct id other)
{
    unsigned down = 0;
    for (unsigned partition = 1; partition <= p->partitions; partition++) {
        if (procedure_is_down(p, partition)) {
            down = partition;
            continue;
        }
        struct rows *rows = procedure_rows(p, partition);
        const struct id_index theirs[] = {{rows, TABLE_SPACE_BY_MEMBER, id_bytes(&one)},
                                          {rows, TABLE_SPACE_BY_MEMBER, id_bytes(&other)}};
        struct id space = {{0}};
        enum err err;
        while ((err = intersect_next(theirs, ARRAY_LEN(theirs), &space)) == OK) {
            err = space_find_member(rows, space, other); /* the community may be deleted */
            if (err != ERR_NOT_FOUND) {
                return err;
            }
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return down != 0 ? procedure_refuse_down(p, down) : ERR_NOT_FOUND;
}

/* Errors: ERR_FORBIDDEN; ERR_NOT_FOUND, only a shared community can admit the sender. */
static enum err check_setting(struct procedure *p, struct id account, struct id sender)
{
    struct rows *rows = procedure_rows(p, id_partition(account));
    struct privacy privacy;
    TRY(load(rows, account, &privacy));
    if (privacy.direct_messages == FROM_EVERYONE) {
        return OK;
    }
    enum err err = contact_find_friend(rows, account, sender);
    return err == ERR_NOT_FOUND && privacy.direct_messages == FROM_FRIENDS ? ERR_FORBIDDEN : err;
}

static enum err prepare(struct procedure *p, struct id account)
{
    enum err err = check_setting(p, account, p->caller.account);
    if (err == ERR_NOT_FOUND) {
        procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    }
    return err == ERR_NOT_FOUND || err == ERR_FORBIDDEN ? OK : err;
}

static enum err check(struct procedure *p, struct id account, struct id sender)
{
    enum err err = check_setting(p, account, sender);
    if (err == ERR_NOT_FOUND) {
        err = find_shared_community(p, sender, account);
    }
    return err == ERR_NOT_FOUND ? ERR_FORBIDDEN : err;
}

const struct privacy_policy people_privacy_policy = {.prepare = prepare, .check = check};

enum err privacy_admit(struct procedure *p, const struct direct_member *user)
{
    enum err err = check(p, user->account, p->caller.account);
    if (err != ERR_FORBIDDEN) {
        return err;
    }
    return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                       "%.*s does not accept conversations from strangers: send a friend request first",
                       (int)user->username.len, (const char *)user->username.ptr);
}
