/* Compares what the shards of a topic offer a group. */
#include "actors/queue/interface/shard_choice.h"

#include "actors/hint.h"
#include "actors/queue/control/throttle.h"
#include "actors/queue/queue.h"
#include "actors/queue/tenants/turns.h"
#include "actors/services/leaders.h"

enum { BATCHES_PER_SHARD = 8 }; /* on average, before a consumer moves on: else it would starve the other shards */

/* Messages that were delayed have a lane too, with the default priority. */
static enum err has_priorities(struct queue *queue, bool *out)
{
    bool has_default_lane = false;
    TRY(queue->state.priorities == 1 ? queue_has_priority(queue, PRIORITY_DEFAULT, &has_default_lane) : OK);
    *out = queue->state.priorities > has_default_lane || queue->state.tenants.prioritized > 0;
    return OK;
}

static enum err read_offer(struct command_context *reader, struct bytes topic, struct bytes name,
                           struct shard_offer *out)
{
    struct queue queue;
    struct queue_group *group;
    uint64_t number;
    TRY(queue_open(&queue, reader, topic));
    TRY(has_priorities(&queue, &out->has_priorities));
    out->has_tenants = queue_has_tenants(&queue);
    TRY(queue_group_named(&queue, name, &group));
    out->has_messages =
        throttle_is_open(&group->state, reader->now_ms) && queue_group_deliverable(&queue.state, &group->state) > 0;
    out->orders_by_load = group->state.tenant_control.order == TENANT_ORDER_FEWEST_IN_FLIGHT;
    if (!out->has_messages || !(out->has_priorities || out->orders_by_load)) {
        return OK;
    }
    TRY(receive_peek(&queue, group, &number, &out->priority));
    return out->orders_by_load ? turn_load_of(&queue, group, number, &out->load) : OK;
}

enum err shard_offer_find(struct command_context *reader, struct bytes topic, struct bytes group,
                          struct shard_offer *out)
{
    *out = (struct shard_offer){.priority = PRIORITY_DEFAULT};
    enum err err = read_offer(reader, topic, group, out);
    return err == ERR_NOT_FOUND ? OK : err;
}

struct shard_comparison {
    unsigned first;    /* it wins among equals, then those after it */
    bool reads_remote; /* the home is read in any case, since its settings were */
    uint64_t ignored;  /* partitions */
    /* The results. */
    unsigned best;
    unsigned rivals; /* shards that offer a message */
    unsigned *ties;  /* optional: gets `best`, and the shards that offer as much */
    unsigned ties_len;
    struct shard_offer all;  /* with the priority of `best` */
    struct shard_offer last; /* of the shard before `first` */
    bool has_skipped_remote;
};

static bool precedes(const struct shard_offer *a, const struct shard_offer *b)
{
    return a->priority != b->priority ? a->priority < b->priority : a->load < b->load;
}

static enum err compare(struct procedure *p, const struct topic_handle *handle, struct bytes group,
                        struct shard_comparison *result)
{
    result->best = result->first;
    for (unsigned i = 0; i < handle->shards; i++) {
        const unsigned shard = (result->first + i) % handle->shards, partition = topic_partition(p, handle, shard);
        struct shard_offer *offer = &result->last;
        *offer = (struct shard_offer){0};
        if ((result->ignored & stream_partition_bit(partition)) != 0 || procedure_is_unreachable(p, partition)) {
            continue;
        }
        struct arena scratch = {0}; /* a long poll compares again each time it is woken */
        struct command_context reader = {.rows = procedure_rows(p, partition), .arena = &scratch, .now_ms = p->now_ms};
        if (shard > 0 && !result->reads_remote && rows_are_remote(reader.rows)) {
            result->has_skipped_remote = true;
            continue;
        }
        HINT(reader.rows, PROBE_GROUP, .topic = handle->name, .group = group);
        enum err err = shard_offer_find(&reader, handle->name, group, offer);
        arena_close(&scratch);
        TRY(err);
        if (offer->has_messages && (!result->all.has_messages || precedes(offer, &result->all))) {
            result->best = shard;
            result->ties_len = 0;
            result->all.priority = offer->priority;
            result->all.load = offer->load;
        }
        if (result->ties != NULL && offer->has_messages && !precedes(&result->all, offer)) {
            result->ties[result->ties_len++] = shard;
        }
        result->rivals += offer->has_messages;
        result->all.orders_by_load |= offer->orders_by_load;
        result->all.has_messages |= offer->has_messages;
        result->all.has_priorities |= offer->has_priorities;
        result->all.has_tenants |= offer->has_tenants;
    }
    return OK;
}

enum err shard_choose(struct procedure *p, const struct topic_handle *handle, struct bytes group, uint64_t partitions,
                      bool is_random, unsigned *shard, uint32_t *max)
{
    unsigned ties[ID_PARTITION_MAX + 1];
    struct shard_comparison result = {.first = *shard, .reads_remote = true, .ignored = ~partitions, .ties = ties};
    TRY(compare(p, handle, group, &result));
    if (result.all.orders_by_load && result.rivals > 1) {
        *max = (*max + result.rivals - 1) / result.rivals;
    }
    if (is_random && result.ties_len > 1 && result.best != *shard) {
        /* Equal shards get the same chance. Otherwise one would also get the turns of all worse shards before it, and
         * a job that keeps failing there would take most receives. */
        uint16_t chance;
        p->services->random(p, &chance, sizeof chance);
        *shard = ties[chance % result.ties_len];
    } else if (result.all.has_priorities || result.all.orders_by_load) {
        *shard = result.best;
    }
    return OK;
}

/* Remote shards cost a round trip, so they are compared only if the others show that the topic uses priorities or
 * tenants. Otherwise shard_choose compares them when the consumer moves on. */
enum err shard_choose_next(struct procedure *p, const struct topic_handle *handle, struct bytes group, unsigned *shard)
{
    const unsigned next = (*shard + 1) % handle->shards;
    struct shard_comparison result = {.first = next};
    uint8_t chance;
    TRY(compare(p, handle, group, &result));
    if (result.all.orders_by_load) { /* the acknowledgements change the loads, so shard_choose must follow them */
        *shard = next;
        return OK;
    }
    if (result.has_skipped_remote && (result.all.has_priorities || result.all.has_tenants)) {
        result = (struct shard_comparison){.first = next, .reads_remote = true};
        TRY(compare(p, handle, group, &result));
    }
    p->services->random(p, &chance, sizeof chance);
    if (result.all.has_tenants || (result.all.has_priorities && result.all.priority < result.last.priority)) {
        *shard = result.best;
    } else if (chance % BATCHES_PER_SHARD == 0) {
        *shard = next;
    }
    return OK;
}
