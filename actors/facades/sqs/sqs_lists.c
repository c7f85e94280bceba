/* ListQueues and ListDeadLetterSourceQueues: pages of the caller's topics, filtered. For a key whose scopes name its
 * queues, those names are looked up one by one, so that no NextToken shows or tests another name. */
#include <sys/param.h>

#include "actors/facades/sqs/inner.h"
#include "actors/queue/interface/dead_letters.h"
#include "actors/system/api_key_scopes.h"
#include "node/base/text.h"

enum { RESULTS_MAX = 1000, PAGES_MAX = 100, TOKEN_BYTES = 256 };
_Static_assert((int)LIMIT_SCOPES < (int)PAGES_MAX, "one request can look up all names of a key");

static bool lists_sources(const struct sqs_state *st)
{
    return st->queue.topic.len > 0;
}

static size_t results_max(const struct sqs_state *st)
{
    return st->request->max_results.is_given ? (size_t)st->request->max_results.value : RESULTS_MAX;
}

static struct bytes wanted_prefix(const struct sqs_state *st)
{
    return lists_sources(st) ? BYTES_NONE : st->request->prefix;
}

/* A list has the queues of one account. Clients take those of ListQueues for their own. */
static struct id listed_owner(const struct procedure *p)
{
    const struct sqs_state *st = p->state;
    return lists_sources(st) ? st->handle.topic.owner : p->caller.account;
}

/* The first name in the key's scopes that sorts after the cursor; empty if there is none. */
static enum err next_scoped_name(struct procedure *p, struct bytes *out)
{
    const struct sqs_state *st = p->state;
    const struct bytes prefix = wanted_prefix(st);
    struct bytes first = BYTES_NONE;
    struct scopes scopes;
    TRY(scopes_of_key(procedure_rows(p, 0), &p->caller, &scopes));
    for (size_t i = 0; i < scopes.len; i++) {
        const struct bytes name = scopes.list[i].name;
        if (scopes.list[i].area == SCOPE_TOPICS && sqs_is_queue_name(name) && bytes_start_with(name, prefix) &&
            bytes_cmp(name, st->cursor) > 0 && (first.len == 0 || bytes_cmp(name, first) < 0)) {
            first = name;
        }
    }
    *out = arena_copy(p->arena, first);
    return OK;
}

/* If the topic exists, it is the first whose name begins with its own. */
static void ask_for_name(struct procedure *p, struct bytes name)
{
    struct sqs_state *st = p->state;
    struct list_topics *in = arena_zalloc(p->arena, sizeof *in);
    st->cursor = name;
    FIELD_SET(list_topics_fields, in, struct list_topics, limit, 1);
    FIELD_SET(list_topics_fields, in, struct list_topics, prefix, name);
    sqs_operate(p, QUEUE_LIST, in);
}

/* A page is never longer than what is still wanted, so its cursor can be the NextToken. */
static void ask_for_page(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    struct list_topics *in = arena_zalloc(p->arena, sizeof *in);
    FIELD_SET(list_topics_fields, in, struct list_topics, limit, (int64_t)MIN(results_max(st) - st->len, LIMIT_PAGE));
    if (st->cursor.len > 0) {
        FIELD_SET(list_topics_fields, in, struct list_topics, cursor, st->cursor);
    }
    if (wanted_prefix(st).len > 0) {
        FIELD_SET(list_topics_fields, in, struct list_topics, prefix, facade_cut(wanted_prefix(st), LIMIT_TOPIC_BYTES));
    }
    sqs_operate(p, QUEUE_LIST, in);
}

/* Asks for more if there is more and it is wanted, and then runs the step `taking`; else the step after that. */
static enum err ask_for_more(struct procedure *p, bool has_more, unsigned taking)
{
    struct sqs_state *st = p->state;
    struct bytes name = BYTES_NONE;
    if (st->walks_scopes) {
        TRY(next_scoped_name(p, &name));
        has_more = name.len > 0;
    }
    if (!has_more) {
        st->cursor = BYTES_NONE;
    }
    if (!has_more || st->len == results_max(st) || st->rounds++ == PAGES_MAX) {
        procedure_goto(p, taking + 1);
        return OK;
    }
    if (st->walks_scopes) {
        ask_for_name(p, name);
    } else {
        ask_for_page(p);
    }
    procedure_goto(p, taking);
    return OK;
}

static enum err first_page(struct procedure *p)
{
    struct sqs_state *st = p->state;
    uint8_t *cursor = arena_alloc(p->arena, TOKEN_BYTES);
    TRY(sqs_check_range(p, "MaxResults", st->request->max_results, 1, RESULTS_MAX));
    st->cursor.ptr = cursor;
    if (st->request->next_token.len > 0 &&
        !text_base64url_decode(st->request->next_token, cursor, TOKEN_BYTES, &st->cursor.len)) {
        return sqs_refuse(p, SQS_INVALID_PARAMETER, "The value for parameter NextToken is invalid.");
    }
    st->names = arena_alloc(p->arena, results_max(st) * sizeof *st->names);
    st->walks_scopes = !sqs_key_allows(p, BYTES_NONE, st->in->route->op.scope);
    return ask_for_more(p, true, p->next);
}

static enum err is_listed(struct procedure *p, const struct topic_out *topic, bool *out)
{
    const struct sqs_state *st = p->state;
    struct dead_letter_topic target;
    const bool is_given = FIELD_HAS(topic_out_fields, topic, struct topic_out, accepted) && !topic->accepted;
    *out = id_eq(topic->owner, listed_owner(p)) && !is_given && sqs_is_queue_name(topic->name) &&
           sqs_key_allows(p, topic->name, st->in->route->op.scope) &&
           (!st->walks_scopes || bytes_eq(topic->name, st->cursor));
    if (!*out || !lists_sources(st)) {
        return OK;
    }
    struct rows *rows = procedure_rows(p, partition_of_name(topic->name, p->partitions));
    enum err err =
        topic->max_attempts > 0 ? dead_letter_topic_of(rows, topic->name, st->queue.group, &target) : ERR_NOT_FOUND;
    *out = err == OK && bytes_eq(target.name, st->queue.topic);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err take_page(struct procedure *p)
{
    struct sqs_state *st = p->state;
    for (struct bytes items = buf_bytes(&p->answer.body); items.len > 0 && st->len < results_max(st);) {
        struct topic_out topic = {0};
        bool listed;
        TRY(facade_next(&items, topic_out_fields, &topic));
        TRY(is_listed(p, &topic, &listed));
        if (listed) {
            st->names[st->len++] = arena_copy(p->arena, topic.name);
        }
    }
    if (!st->walks_scopes) {
        st->cursor = arena_copy(p->arena, buf_bytes(&p->answer.cursor));
    }
    return ask_for_more(p, st->cursor.len > 0, p->next - 1);
}

static enum err list_respond(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    const struct sqs_writer w = sqs_response_begin(p->reply, st->in);
    if (st->len > 0 || lists_sources(st)) {
        sqs_open(w, lists_sources(st) ? "queueUrls" : "QueueUrls", '[');
        for (size_t i = 0; i < st->len; i++) {
            sqs_text(w, w.is_xml ? "QueueUrl" : NULL, sqs_url(p, listed_owner(p), st->names[i]));
        }
        sqs_close(w, ']');
    }
    if (st->cursor.len > 0 && (st->request->max_results.is_given || st->rounds > PAGES_MAX)) {
        struct buf token = {0};
        text_base64url_add(&token, st->cursor);
        sqs_word(w, "NextToken", buf_bytes(&token));
        buf_free(&token);
    }
    sqs_response_end(p->reply, st->in);
    return OK;
}

#define PAGE_STEPS                                            \
    {"first", first_page, false}, {"page", take_page, false}, \
    {                                                         \
        "respond", list_respond, false                        \
    }
const struct step sqs_list_steps[] = {{"begin", sqs_begin, false}, PAGE_STEPS, {0}};
const struct step sqs_sources_steps[] = {
    {"begin", sqs_begin_with_queue, false}, {"find", sqs_find, false}, {"found", sqs_found, false}, PAGE_STEPS, {0}};
