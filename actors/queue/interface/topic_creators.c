/* Decides who may create or receive a topic. */
#include "actors/queue/interface/topic_creators.h"

#include "actors/auth/auth.h"
#include "actors/shared/blocks.h"
#include "actors/shared/quota.h"

/* An administrator's API key has a user's role, and counts like a bot's. Errors: ERR_FORBIDDEN. */
static enum err check_caller_is(struct procedure *p, enum topic_creators allowed)
{
    struct account account = {0};
    struct id caller = p->caller.account;
    if (allowed == TOPIC_CREATORS_ALL || p->caller.role == ROLE_ADMIN) {
        return OK;
    }
    if (allowed == TOPIC_CREATORS_ADMINS || !id_is_placed(caller, p->partitions)) {
        return ERR_FORBIDDEN;
    }
    enum err err = account_find(procedure_rows(p, id_partition(caller)), caller, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_FORBIDDEN : err);
    return account.bot || account.role != 0 ? OK : ERR_FORBIDDEN;
}

enum err topic_check_creator(struct procedure *p)
{
    return p->quotas == NULL ? OK : check_caller_is(p, p->quotas->topic_creators);
}

enum err topic_check_tube_creator(const struct procedure *p)
{
    return p->quotas != NULL && p->quotas->topic_creators == TOPIC_CREATORS_ADMINS ? ERR_FORBIDDEN : OK;
}

enum err topic_refuse_creator(struct procedure *p)
{
    if (p->quotas->topic_creators == TOPIC_CREATORS_ADMINS) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                           "Only administrators may create topics (--topic-creators): ask one to create it for you "
                           "with `belfry topics create`");
    }
    return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                       "Only bots and administrators may create topics: use a key of `belfry bots key`, ask an "
                       "administrator to create it for you, or start the nodes with --topic-creators all");
}

enum err topic_apply_provisioners(struct procedure *p, struct put_topic *put)
{
    if (p->quotas == NULL) {
        return OK;
    }
    enum err err = check_caller_is(p, p->quotas->topic_provisioners);
    if (err == OK) {
        FIELD_SET(put_topic_fields, put, struct put_topic, owner_pays, true);
    }
    return err == ERR_FORBIDDEN ? OK : err;
}

enum err topic_check_receiver(struct procedure *p, struct id receiver, int64_t partitions)
{
    int64_t left;
    bool blocks;
    TRY(contact_blocks(procedure_rows(p, id_partition(receiver)), receiver, p->caller.account, &blocks));
    if (blocks) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                           "The topic cannot be given to this user: ask an administrator");
    }
    const struct quota_ask ask = {.quota = QUOTA_TOPICS, .table = TABLE_TOPIC_COUNT, .account = receiver};
    TRY(quota_left(p, &ask, &left));
    if (left < partitions) {
        return reply_limit(
            p->reply, p->arena, ERR_LIMIT_REACHED,
            "The new owner's quota is %lld topics, counted once per partition: that account must delete one first",
            (long long)p->quotas->list[QUOTA_TOPICS]);
    }
    return OK;
}
