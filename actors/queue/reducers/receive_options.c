/* The rules by which SQS delivers: batches of one key, death at the next receive, and repeated receives. */
#include "actors/queue/reducers/receive_options.h"

#include <sys/param.h>

#include "actors/queue/reducers/parked_runs.h"

static uint32_t retry_last_after(unsigned options)
{
    if ((options & RECEIVE_RETRY_LAST) != 0) {
        return 1;
    }
    return (options & RECEIVE_THIRD_RETRY_LAST) != 0 ? 3 : 0;
}

struct delivery_terms receive_terms(const struct queue *queue, const struct queue_group *group, unsigned options)
{
    const bool lacks_topic = (options & RECEIVE_NEEDS_DEAD_LETTER_TOPIC) != 0 && !group->state.control.moves_dead;
    return (struct delivery_terms){
        .repeatable_until = (options & RECEIVE_REPEATABLE) != 0 ? queue->ctx->now_ms + LIMIT_RECEIVE_REPEAT_MS : 0,
        .outlives_attempts = (options & RECEIVE_BURIES) != 0 || lacks_topic,
        .retry_last_after = retry_last_after(options)};
}

bool receive_buries(const struct queue *queue, const struct queue_group *group, unsigned options,
                    const struct queue_message *message, uint32_t attempts)
{
    if ((options & RECEIVE_BURIES) == 0 || attempts == 0) {
        return false;
    }
    const int64_t max_attempts = message_max_attempts(&queue->topic, message);
    return max_attempts > 0 && attempts >= max_attempts &&
           (group->state.control.moves_dead || (options & RECEIVE_NEEDS_DEAD_LETTER_TOPIC) == 0);
}

enum err receive_find_follower(struct queue *queue, struct queue_group *group, const struct delivery_entry *last,
                               struct follower_search *search, uint64_t *out)
{
    struct queue_message message;
    uint64_t number = last->number;
    bool is_taken, is_too_far;
    TRY(queue_group_next_parked(queue, group, last->key_hash, out));
    if (*out != 0) {
        return OK;
    }
    enum err err = parked_run_next(queue, last->key_hash, UINT64_MAX, &number);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(queue_message_load(queue, number, &message));
    TRY(queue_group_has_taken(queue, group, number, &message, &is_taken));
    const uint64_t from =
        queue_message_is_out_of_order(&message) ? last->number : MAX(last->number, group->state.cursor);
    if (is_taken || search->looked + (number - from) > LIMIT_KEY_BATCH_LOOKS) {
        return OK;
    }
    search->looked += number - from;
    TRY(receive_up_to(queue, group, number, &message, search->budget_start, &is_too_far));
    return queue_group_next_parked(queue, group, last->key_hash, out);
}

enum err receive_repeat(struct queue *queue, struct queue_group *group, struct receive_ask *ask, struct received *out)
{
    const int64_t now = queue->ctx->now_ms;
    struct delivery delivery;
    uint64_t smallest, id;
    enum err err = consumer_first(queue, group, ask->consumer, &smallest, &id);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(delivery_open(queue, group->gid, smallest, id, &delivery));
    if (delivery.terms.repeatable_until <= now || delivery.next <= now || delivery.len > ask->max) {
        ask->options &= (uint16_t)~RECEIVE_REPEATABLE;
        ask->consumer = 0;
        return OK;
    }
    for (size_t i = 0; i < delivery.len; i++) {
        delivery.entries[i].deadline = now + (ask->visibility_ms < 0 ? queue->topic.visibility_ms : ask->visibility_ms);
    }
    *out = (struct received){.smallest = smallest, .id = id, .gid = group->gid};
    return delivery_update(queue, group, &delivery);
}
