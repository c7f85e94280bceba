/* ListQueues and ListDeadLetterSourceQueues: pages of the caller's topics, filtered. */
#include <sys/param.h>

#include "actors/facades/sqs/inner.h"
#include "actors/queue/dead_letter_topic.h"
#include "node/base/text.h"

enum { RESULTS_MAX = 1000, PAGES_MAX = 100, TOKEN_BYTES = 256 };

static bool lists_sources(const struct sqs_state *st)
{
    return st->queue.topic.len > 0;
}

static size_t results_max(const struct sqs_state *st)
{
    return st->request->max_results.is_given ? (size_t)st->request->max_results.value : RESULTS_MAX;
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
    if (!lists_sources(st) && st->request->prefix.len > 0) {
        FIELD_SET(list_topics_fields, in, struct list_topics, prefix,
                  facade_cut(st->request->prefix, LIMIT_TOPIC_BYTES));
    }
    sqs_operate(p, QUEUE_LIST, in);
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
    ask_for_page(p);
    return OK;
}

static enum err is_listed(struct procedure *p, const struct topic_out *topic, bool *out)
{
    const struct sqs_state *st = p->state;
    struct dead_letter_topic target;
    *out = sqs_is_queue_name(topic->name) && sqs_has_scope(p, topic->name, st->in->route->variant);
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
    st->cursor = arena_copy(p->arena, buf_bytes(&p->answer.cursor));
    if (st->cursor.len > 0 && st->len < results_max(st) && ++st->rounds < PAGES_MAX) {
        ask_for_page(p);
        procedure_goto(p, p->next - 1);
    }
    return OK;
}

/* A key's cursor may name a topic that its scopes do not cover, but no more than the name. */
static enum err list_respond(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    const struct sqs_writer w = sqs_response_begin(p->reply, st->in);
    if (st->len > 0 || lists_sources(st)) {
        sqs_open(w, lists_sources(st) ? "queueUrls" : "QueueUrls", '[');
        for (size_t i = 0; i < st->len; i++) {
            sqs_text(w, w.is_xml ? "QueueUrl" : NULL, sqs_url(p, st->names[i]));
        }
        sqs_close(w, ']');
    }
    if (st->cursor.len > 0 && (st->request->max_results.is_given || st->rounds == PAGES_MAX)) {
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
const struct step sqs_sources_steps[] = {{"begin", sqs_begin_with_queue, false},
                                         {"find", client_find_fresh, false},
                                         {"found", sqs_found, false},
                                         PAGE_STEPS,
                                         {0}};
