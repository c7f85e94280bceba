/* Words the refusals of a publish for lack of room. */
#include "actors/queue/interface/room_refusal.h"

#include "actors/services/storage_usage.h"
#include "actors/system/api_key_scopes.h"

/* As GET /v1/topics/{topic}/groups decides it. */
static bool may_list_groups(struct procedure *p, const struct topic *topic)
{
    return topic_allows(topic, &p->caller, USE_CONSUME) &&
           caller_has_scope(procedure_rows(p, 0), &p->caller, topic->name, NEEDS_THIS_TOPIC_OBSERVE);
}

static void describe_group(const struct room_holder *holder, bool is_named, struct buf *out)
{
    if (is_named) {
        buf_printf(out, "the group \"%.*s\"", (int)holder->group.len, (const char *)holder->group.ptr);
    } else {
        buf_add_lit(out, "a group");
    }
    buf_printf(out, " has %lld unfinished job%s", (long long)holder->jobs, holder->jobs == 1 ? "" : "s");
    if (holder->dead > 0) {
        buf_printf(out, ", %lld of them dead letters", (long long)holder->dead);
    }
    if (holder->undeliverable > 0) {
        buf_printf(out, " (%lld undeliverable: their next topic is missing, full or forbidden)",
                   (long long)holder->undeliverable);
    }
    buf_add_str(out, holder->dead == holder->jobs ? ". Redrive" : holder->dead > 0 ? ". Run its workers, redrive" : "");
    buf_add_str(out, holder->dead > 0 ? " or delete its dead letters" : ". Run its workers");
    /* A topic without groups keeps all its messages, so deleting the last one frees nothing. */
    buf_add_str(out, holder->groups > 1 ? ", delete the group" : ", purge the topic");
}

/* Writes the cause and the remedies, to which the caller adds a last one. */
static void describe(const struct room_holder *holder, bool is_named, struct buf *out)
{
    if (holder->delayed > holder->jobs) {
        buf_printf(out, "%lld of its jobs are delayed. Wait for them, cancel some", (long long)holder->delayed);
    } else if (holder->jobs == 0) {
        buf_add_lit(out, "it has no unfinished job, but is still erasing finished ones, or has reserved room for "
                         "forks. Retry later");
    } else if (holder->group.len == 0) {
        buf_printf(out, "it has %lld job%s, and nobody has received yet. Start a worker, purge the topic",
                   (long long)holder->jobs, holder->jobs == 1 ? "" : "s");
    } else {
        describe_group(holder, is_named, out);
    }
}

static const char *take_text(struct procedure *p, struct buf *text)
{
    buf_add_char(text, 0);
    const char *copy = arena_text(p->arena, (const char *)text->ptr);
    buf_free(text);
    return copy;
}

enum err room_refuse_full_topic(struct procedure *p, const struct topic *topic, const struct room_holder *holder)
{
    const bool is_named = may_list_groups(p, topic);
    struct buf text = {0};
    buf_add_lit(&text, "The topic is full: ");
    describe(holder, is_named, &text);
    buf_printf(&text, ", or raise max_messages (%lld", (long long)topic->max_messages);
    if (topic->max_bytes > 0) {
        buf_printf(&text, ") or max_bytes (%lld", (long long)topic->max_bytes);
    }
    buf_add_str(&text, topic->partitions > 1 ? " per partition)" : ")");
    const enum err err = reply_limit(p->reply, p->arena, ERR_TOPIC_FULL, "%s", ""); /* which would cut the text */
    p->reply->detail = take_text(p, &text);
    return err;
}

enum err room_explain_storage(struct procedure *p, struct id payer, const char **detail)
{
    struct account_usage usage = {0};
    struct topic_state state;
    struct room_holder holder;
    struct topic topic;
    struct bytes name;
    procedure_report_usage(p, &(struct usage_report){.account = &payer, .limit = 1, .items = &usage});
    if (usage.largest.bytes == 0) {
        return OK;
    }
    struct rows *rows = procedure_rows(p, usage.largest.partition);
    enum err err = topic_state_find(rows, usage.largest.tid, &state, &name);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err; /* it was deleted meanwhile */
    }
    TRY(topic_find(rows, name, &topic));
    TRY(room_holder_find(rows, usage.largest.tid, &state, &holder));
    if (holder.jobs + holder.delayed > 0 && may_list_groups(p, &topic)) {
        struct buf text = {0};
        buf_printf(&text, "%s. The account's largest topic is \"%.*s\": ", *detail, (int)name.len,
                   (const char *)name.ptr);
        describe(&holder, true, &text);
        buf_add_lit(&text, ", or delete the topic");
        *detail = take_text(p, &text);
    }
    return OK;
}
