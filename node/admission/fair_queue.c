/* Keeps a share for each owner that waits or has lately waited, and rotates the shares. */
#include "node/admission/fair_queue.h"

#include <stdlib.h>

enum { HALF_LIFE_MS = 1000, FORGET_MS = 8 * HALF_LIFE_MS, SHARES_KEPT_MAX = 4096, TYPICAL_SAMPLES = 16 };

struct fair_share {
    uint64_t owner;
    struct list link, entries;
    uint64_t cost;  /* of its entries */
    uint64_t usage; /* the cost that it has queued, halved every HALF_LIFE_MS */
    int64_t used_ms;
};

static bool is_share_of(const void *share, const void *owner)
{
    return ((const struct fair_share *)share)->owner == *(const uint64_t *)owner;
}

void fair_queue_init(struct fair_queue *queue, enum queue_kind kind)
{
    *queue = (struct fair_queue){.delay.kind = kind};
    map_init(&queue->shares, is_share_of);
    list_init(&queue->light);
    list_init(&queue->heavy);
    list_init(&queue->idle);
    list_init(&queue->entries);
}

static void forget_idle(struct fair_queue *queue, int64_t before_ms)
{
    struct list *next;
    for (struct list *link = queue->idle.next; link != &queue->idle; link = next) {
        struct fair_share *share = container_of(link, struct fair_share, link);
        if (share->used_ms >= before_ms && queue->shares.len < SHARES_KEPT_MAX) {
            return;
        }
        next = link->next;
        list_remove(link);
        map_remove(&queue->shares, share->owner, share);
        free(share);
    }
}

void fair_queue_close(struct fair_queue *queue)
{
    CHECK(queue->owners == 0);
    forget_idle(queue, INT64_MAX);
    map_close(&queue->shares);
}

static struct fair_share *share_new(struct fair_queue *queue, uint64_t owner)
{
    struct fair_share *share = mem_zalloc(sizeof *share);
    share->owner = owner;
    list_init(&share->link);
    list_init(&share->entries);
    map_add(&queue->shares, owner, share);
    return share;
}

static uint64_t usage_of(const struct fair_share *share, int64_t now_ms)
{
    if (share == NULL || now_ms - share->used_ms >= FORGET_MS) {
        return 0;
    }
    int64_t half_lives = now_ms / HALF_LIFE_MS - share->used_ms / HALF_LIFE_MS;
    return half_lives > 0 ? share->usage >> half_lives : share->usage;
}

static struct fair_entry *first_of(const struct fair_share *share)
{
    return container_of(share->entries.next, struct fair_entry, by_owner);
}

static void move_share(struct fair_share *share, struct list *to)
{
    list_remove(&share->link);
    list_add_tail(to, &share->link);
}

static void await_turn(struct fair_queue *queue, struct fair_share *share)
{
    move_share(share, first_of(share)->is_light ? &queue->light : &queue->heavy);
}

/* Before anything has been served, the owners that wait are the measure. */
static bool is_light(const struct fair_queue *queue, uint64_t usage)
{
    return 2 * (double)usage < queue->typical_usage || 2 * usage * queue->owners < queue->cost;
}

static bool refuses(struct fair_queue *queue, const struct fair_entry *entry, bool is_crowded, int64_t now_ms)
{
    const struct fair_entry *oldest = fair_queue_oldest(queue);
    if (is_crowded && !entry->is_light) {
        queue_count_refusal(queue->delay.kind);
        return true;
    }
    /* A queue that has just been empty says nothing about the rate of service. */
    return oldest != NULL && now_ms - oldest->since_ms >= queue_target_ms() / 4 &&
           queue_delay_refuses(&queue->delay, entry->is_light ? queue->light_cost : queue->cost, now_ms);
}

bool fair_queue_add(struct fair_queue *queue, struct fair_entry *entry, bool is_crowded, int64_t now_ms)
{
    forget_idle(queue, now_ms - FORGET_MS);
    if (queue->shares.len == 0) {
        queue->typical_usage = 0;
    }
    struct fair_share *share = map_find(&queue->shares, entry->owner, &entry->owner);
    uint64_t usage = usage_of(share, now_ms) + entry->cost;
    entry->is_light = is_light(queue, usage) && (share == NULL || is_light(queue, share->cost));
    if (refuses(queue, entry, is_crowded, now_ms)) {
        return false;
    }
    if (share == NULL) {
        share = share_new(queue, entry->owner);
    }
    share->usage = usage;
    share->used_ms = entry->since_ms = now_ms;
    entry->share = share;
    list_add_tail(&share->entries, &entry->by_owner);
    list_add_tail(&queue->entries, &entry->by_age);
    share->cost += entry->cost;
    queue->cost += entry->cost;
    queue->light_cost += entry->is_light ? entry->cost : 0;
    queue_count_waiting(queue->delay.kind, 1);
    if (first_of(share) == entry) {
        queue->owners++;
        await_turn(queue, share);
    }
    return true;
}

bool fair_queue_has_owner(const struct fair_queue *queue, uint64_t owner)
{
    const struct fair_share *share = map_find(&queue->shares, owner, &owner);
    return share != NULL && !list_empty(&share->entries);
}

struct fair_entry *fair_queue_next(const struct fair_queue *queue)
{
    const struct list *shares = list_empty(&queue->light) ? &queue->heavy : &queue->light;
    return list_empty(shares) ? NULL : first_of(container_of(shares->next, struct fair_share, link));
}

struct fair_entry *fair_queue_oldest(const struct fair_queue *queue)
{
    return list_empty(&queue->entries) ? NULL : container_of(queue->entries.next, struct fair_entry, by_age);
}

void fair_queue_remove(struct fair_queue *queue, struct fair_entry *entry)
{
    list_remove(&entry->by_owner);
    list_remove(&entry->by_age);
    entry->share->cost -= entry->cost;
    queue->cost -= entry->cost;
    queue->light_cost -= entry->is_light ? entry->cost : 0;
    queue_count_waiting(queue->delay.kind, -1);
    if (list_empty(&entry->share->entries)) {
        queue->owners--;
        move_share(entry->share, &queue->idle);
    }
}

void fair_queue_take(struct fair_queue *queue, struct fair_entry *entry, int64_t now_ms)
{
    struct fair_share *share = entry->share;
    const struct fair_entry *oldest = container_of(queue->entries.next, struct fair_entry, by_age);
    queue_delay_served(&queue->delay, entry->cost, queue->cost - entry->cost, now_ms - oldest->since_ms, now_ms);
    queue->typical_usage += ((double)usage_of(share, now_ms) - queue->typical_usage) / TYPICAL_SAMPLES;
    fair_queue_remove(queue, entry);
    if (!list_empty(&share->entries)) {
        await_turn(queue, share);
    }
}

void fair_queue_skip(struct fair_queue *queue, struct fair_entry *entry)
{
    move_share(entry->share, &queue->heavy);
}
