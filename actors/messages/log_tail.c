/* The tails' channels and changes in memory. */
#include "actors/messages/log_tail.h"

#include <stdlib.h>

#include "node/base/list.h"
#include "node/base/map.h"

struct tail_change {
    struct list in_channel, in_worker;
    struct tail_channel *channel;
    struct id change, message;
    uint64_t arrival;
    struct kept_message *kept; /* may be NULL */
};

struct kept_message {
    struct list link;
    struct tail_change *change;
    struct fed_message message;
    uint8_t row[]; /* and the details */
};

struct tail_channel {
    struct id id, start;
    struct list link, changes;
    struct partition_tail *tail;
    uint64_t since;         /* feed_reader.subscribed_since, as of `start` */
    uint64_t rights_number; /* of its newest message from a feed */
    bool was_read;          /* since the last expiry */
};

struct partition_tail {
    struct list link;
    struct log_tails *tails;
    unsigned partition;
    struct id end; /* none until it has started */
    struct list channels;
    size_t channels_len;
    struct channel_filter filter;
    bool is_fed;      /* no segment was lost since the last one */
    uint64_t version; /* of that segment */
    int64_t fed_ms;
};

struct log_tails {
    struct list tails, changes, messages;
    struct map channels, kept; /* kept: the messages by their id */
    size_t changes_len, message_bytes;
    uint64_t arrivals;
    int64_t expired_ms;
};

static struct tail_channel *channel_at(struct list *link)
{
    return container_of(link, struct tail_channel, link);
}

static struct tail_change *change_at(struct list *link)
{
    return container_of(link, struct tail_change, in_channel);
}

static bool has_id(const void *item, const void *key)
{
    return id_eq(((const struct tail_channel *)item)->id, *(const struct id *)key);
}

static bool keeps_id(const void *item, const void *key)
{
    return id_eq(((const struct kept_message *)item)->change->message, *(const struct id *)key);
}

static struct tail_channel *find_channel(const struct log_tails *tails, struct id id)
{
    return map_find(&tails->channels, map_hash(id_bytes(&id)), &id);
}

static void rebuild_filter(struct partition_tail *tail)
{
    channel_filter_init(&tail->filter, tail->channels_len);
    list_each(link, &tail->channels)
    {
        channel_filter_add(&tail->filter, channel_at(link)->id);
    }
}

/* ---- forgetting ---- */

static size_t kept_size(const struct fed_message *message)
{
    return sizeof(struct kept_message) + message->row.len + message->details.len;
}

static void forget_message(struct log_tails *tails, struct kept_message *kept)
{
    tails->message_bytes -= kept_size(&kept->message);
    map_remove(&tails->kept, map_hash(id_bytes(&kept->change->message)), kept);
    kept->change->kept = NULL;
    list_remove(&kept->link);
    free(kept);
}

/* Forgets those that were read before that time, and then the oldest until the rest fits. */
static void trim_messages(struct log_tails *tails, int64_t before_ms)
{
    for (struct list *link = tails->messages.next, *next; link != &tails->messages; link = next) {
        struct kept_message *kept = container_of(link, struct kept_message, link);
        if (kept->message.read_ms >= before_ms && tails->message_bytes <= FED_BYTES_MAX) {
            return;
        }
        next = link->next;
        forget_message(tails, kept);
    }
}

static void free_change(struct log_tails *tails, struct tail_change *change)
{
    if (change->kept != NULL) {
        forget_message(tails, change->kept);
    }
    list_remove(&change->in_channel);
    list_remove(&change->in_worker);
    tails->changes_len--;
    free(change);
}

static void forget_change(struct log_tails *tails, struct tail_change *change)
{
    if (id_less(change->channel->start, change->change)) {
        change->channel->start = change->change;
    }
    free_change(tails, change);
}

/* The message has changed again. The log then keeps the row of its creation, and drops that of another change. */
static void forget_replaced(struct log_tails *tails, struct id message)
{
    struct kept_message *kept = map_find(&tails->kept, map_hash(id_bytes(&message)), &message);
    if (kept != NULL && id_eq(kept->change->change, message)) {
        forget_message(tails, kept);
    } else if (kept != NULL) {
        free_change(tails, kept->change);
    }
}

static void forget_changes(struct log_tails *tails, struct tail_channel *channel)
{
    for (struct list *link = channel->changes.next, *next; link != &channel->changes; link = next) {
        next = link->next;
        forget_change(tails, change_at(link));
    }
}

static void forget_channel(struct log_tails *tails, struct tail_channel *channel)
{
    forget_changes(tails, channel);
    map_remove(&tails->channels, map_hash(id_bytes(&channel->id)), channel);
    list_remove(&channel->link);
    channel->tail->channels_len--;
    free(channel);
}

static void sweep_tail(struct partition_tail *tail, bool keeps_read)
{
    for (struct list *link = tail->channels.next, *next; link != &tail->channels; link = next) {
        struct tail_channel *channel = channel_at(link);
        next = link->next;
        if (keeps_read && channel->was_read) {
            channel->was_read = false;
        } else {
            forget_channel(tail->tails, channel);
        }
    }
    if (tail->channels_len > 0) {
        rebuild_filter(tail);
    } else {
        list_remove(&tail->link);
        free(tail);
    }
}

static void sweep(struct log_tails *tails, bool keeps_read)
{
    for (struct list *link = tails->tails.next, *next; link != &tails->tails; link = next) {
        next = link->next;
        sweep_tail(container_of(link, struct partition_tail, link), keeps_read);
    }
}

void log_tails_expire(struct log_tails *tails, int64_t now_ms)
{
    trim_messages(tails, now_ms - FED_MESSAGE_MS);
    if (now_ms - tails->expired_ms >= TAIL_IDLE_MS) {
        tails->expired_ms = now_ms;
        sweep(tails, true);
    }
}

void log_tails_clear(struct log_tails *tails)
{
    sweep(tails, false);
}

struct log_tails *log_tails_new(void)
{
    struct log_tails *tails = mem_zalloc(sizeof *tails);
    list_init(&tails->tails);
    list_init(&tails->changes);
    list_init(&tails->messages);
    map_init(&tails->channels, has_id);
    map_init(&tails->kept, keeps_id);
    return tails;
}

void log_tails_free(struct log_tails *tails)
{
    log_tails_clear(tails);
    map_close(&tails->channels);
    map_close(&tails->kept);
    free(tails);
}

/* ---- following ---- */

struct partition_tail *log_tails_find(struct log_tails *tails, unsigned partition)
{
    list_each(link, &tails->tails)
    {
        struct partition_tail *tail = container_of(link, struct partition_tail, link);
        if (tail->partition == partition) {
            return tail;
        }
    }
    return NULL;
}

static struct partition_tail *open_tail(struct log_tails *tails, unsigned partition)
{
    struct partition_tail *tail = log_tails_find(tails, partition);
    if (tail != NULL) {
        return tail;
    }
    tail = mem_zalloc(sizeof *tail);
    tail->tails = tails;
    tail->partition = partition;
    list_init(&tail->channels);
    list_add_tail(&tails->tails, &tail->link);
    return tail;
}

static struct tail_channel *add_channel(struct log_tails *tails, struct id id)
{
    struct partition_tail *tail = open_tail(tails, id_partition(id));
    struct tail_channel *channel = mem_alloc(sizeof *channel);
    *channel = (struct tail_channel){.id = id, .start = tail->end, .tail = tail};
    list_init(&channel->changes);
    list_add_tail(&tail->channels, &channel->link);
    map_add(&tails->channels, map_hash(id_bytes(&id)), channel);
    if (channel_filter_size(++tail->channels_len) == tail->filter.len) {
        channel_filter_add(&tail->filter, id);
    } else {
        rebuild_filter(tail);
    }
    return channel;
}

bool partition_tail_follow(struct log_tails *tails, const struct id *channels, size_t len, struct tail_listener *out)
{
    CHECK(len > 0 && len <= LIMIT_LIVE_CHANNELS);
    for (size_t i = 0; i < len; i++) {
        struct tail_channel *channel = find_channel(tails, channels[i]);
        if (channel == NULL && tails->channels.len == TAIL_CHANNELS_MAX) {
            return false;
        }
        out->channels[i] = channel != NULL ? channel : add_channel(tails, channels[i]);
        out->channels[i]->was_read = true;
    }
    out->len = len;
    out->tail = out->channels[0]->tail;
    return true;
}

/* ---- extending ---- */

static void restart(struct partition_tail *tail, struct id end)
{
    tail->end = end;
    list_each(link, &tail->channels)
    {
        forget_changes(tail->tails, channel_at(link));
        channel_at(link)->start = end;
        if (channel_at(link)->since > tail->version) {
            channel_at(link)->since = 0;
        }
    }
}

void partition_tail_start(struct partition_tail *tail, struct id newest)
{
    if (id_is_none(tail->end)) {
        restart(tail, newest);
    }
}

const struct channel_filter *partition_tail_filter(const struct partition_tail *tail)
{
    return &tail->filter;
}

static void keep_message(struct log_tails *tails, struct tail_change *change, const struct fed_message *message)
{
    struct kept_message *kept = change->kept = mem_alloc(kept_size(message));
    *kept = (struct kept_message){.change = change, .message = *message};
    kept->message.row.ptr = memcpy(kept->row, message->row.ptr, message->row.len);
    if (message->details.len > 0) {
        kept->message.details.ptr = memcpy(kept->row + message->row.len, message->details.ptr, message->details.len);
    }
    change->channel->rights_number = message->rights_number;
    map_add(&tails->kept, map_hash(id_bytes(&change->message)), kept);
    list_add_tail(&tails->messages, &kept->link);
    tails->message_bytes += kept_size(message);
    trim_messages(tails, INT64_MIN);
}

void partition_tail_add(struct partition_tail *tail, const struct news *news, const struct fed_message *message)
{
    struct log_tails *tails = tail->tails;
    struct tail_channel *channel = find_channel(tails, news->channel);
    if (channel == NULL || !id_less(tail->end, news->change)) {
        return;
    }
    forget_replaced(tails, news->message);
    if (tails->changes_len == TAIL_CHANGES_MAX) {
        forget_change(tails, container_of(list_pop(&tails->changes), struct tail_change, in_worker));
    }
    struct tail_change *change = mem_alloc(sizeof *change);
    *change = (struct tail_change){
        .channel = channel, .change = news->change, .message = news->message, .arrival = ++tails->arrivals};
    list_add_tail(&channel->changes, &change->in_channel);
    list_add_tail(&tails->changes, &change->in_worker);
    tails->changes_len++;
    tail->end = news->change;
    if (message != NULL) {
        keep_message(tails, change, message);
    }
}

void partition_tail_advance(struct partition_tail *tail, struct id reached)
{
    if (id_less(tail->end, reached)) {
        tail->end = reached;
    }
}

/* ---- feeds ---- */

/* A lower version means that the leader got two subscriptions out of order, and may have left out a channel. */
void partition_tail_resume(struct partition_tail *tail, struct id after, uint64_t version, int64_t now_ms)
{
    const bool has_skipped = version < tail->version || (!tail->is_fed && id_less(tail->end, after));
    tail->is_fed = true;
    tail->version = version;
    tail->fed_ms = now_ms;
    if (has_skipped) {
        restart(tail, after);
    }
}

void partition_tail_break(struct partition_tail *tail)
{
    tail->is_fed = false;
}

uint64_t log_tails_arrivals(const struct log_tails *tails)
{
    return tails->arrivals;
}

bool partition_tail_carries(const struct tail_listener *listener, const struct feed_reader *reader)
{
    bool carries = true;
    for (size_t i = 0; i < listener->len; i++) {
        struct tail_channel *channel = listener->channels[i];
        const uint64_t since = reader->subscribed_since(reader->data, channel->id);
        if (since == 0 || since > listener->tail->version) {
            carries = false;
        } else if (since != channel->since) {
            channel->since = since;
            channel->start = listener->tail->end;
        }
    }
    return carries;
}

bool partition_tail_is_live(const struct partition_tail *tail, int64_t now_ms)
{
    return tail->is_fed && now_ms - tail->fed_ms < FEED_SILENT_MS;
}

/* ---- reading ---- */

struct id partition_tail_end(const struct partition_tail *tail)
{
    return tail->end;
}

bool partition_tail_covers(const struct tail_listener *listener, struct id after)
{
    for (size_t i = 0; i < listener->len; i++) {
        if (id_less(after, listener->channels[i]->start)) {
            return false;
        }
    }
    return !id_is_none(listener->tail->end);
}

/* Searches from the end, where most listeners are. NULL: there is none. */
static struct tail_change *first_after(struct tail_channel *channel, struct id after)
{
    struct tail_change *first = NULL;
    for (struct list *link = channel->changes.prev;
         link != &channel->changes && id_less(after, change_at(link)->change); link = link->prev) {
        first = change_at(link);
    }
    return first;
}

/* One step of a k-way merge: returns the oldest of the channels' next changes, and moves on in its channel. */
static const struct tail_change *take_oldest(struct tail_change **next, size_t *len)
{
    size_t oldest = 0;
    for (size_t i = 1; i < *len; i++) {
        if (id_less(next[i]->change, next[oldest]->change)) {
            oldest = i;
        }
    }
    const struct tail_change *taken = next[oldest];
    bool is_last = taken->in_channel.next == &taken->channel->changes;
    next[oldest] = is_last ? next[--*len] : change_at(taken->in_channel.next);
    return taken;
}

static const struct fed_message *usable_message(const struct tail_change *change, const struct feed_reader *reader)
{
    const bool is_usable = reader != NULL && change->kept != NULL && change->arrival > reader->held &&
                           change->kept->message.read_ms > reader->now_ms - FED_MESSAGE_MS &&
                           change->kept->message.rights_number == change->channel->rights_number;
    return is_usable ? &change->kept->message : NULL;
}

void partition_tail_collect(const struct tail_listener *listener, struct id after, struct id until,
                            const struct feed_reader *reader, struct change_batch *out)
{
    struct tail_change *next[LIMIT_LIVE_CHANNELS];
    size_t len = 0;
    change_batch_init(out, after);
    out->is_fed = reader != NULL;
    if (!id_less(after, until)) {
        return;
    }
    for (size_t i = 0; i < listener->len; i++) {
        struct tail_change *first = first_after(listener->channels[i], after);
        if (first != NULL) {
            next[len++] = first;
        }
    }
    while (len > 0) {
        const struct tail_change *change = take_oldest(next, &len);
        if (id_less(until, change->change)) {
            break;
        }
        if (out->len == CHANGE_BATCH_MAX || (reader != NULL && change->arrival > reader->visible)) {
            out->has_more = true;
            return;
        }
        if (id_less(out->reached, change->change)) { /* a listener may name a channel twice */
            out->messages[out->len] = usable_message(change, reader);
            out->changes[out->len++] = (struct news){change->change, change->channel->id, change->message};
            out->reached = change->change;
        }
    }
    out->reached = until;
}
