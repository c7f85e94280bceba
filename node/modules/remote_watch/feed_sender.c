/* Reads new changes of a message log, and makes each subscriber's segment of them. */
#include "node/modules/remote_watch/feed_sender.h"

#include "actors/messages/log_feed.h"
#include "node/core/damage.h"
#include "node/core/snapshot.h"
#include "node/exec/reads/cold_reads.h"
#include "node/modules/remote_watch/followed.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"
#include "node/time/stamp.h"

/* Feeds share a link with Raft. Beyond these bounds a subscriber gets less, and its streams fetch the rest. */
enum {
    SCAN_ROWS_MAX = 4096,          /* of a log, at a time; beyond it all feeds of the partition restart */
    MESSAGES_BYTES = 64 << 10,     /* in one PEER_TOUCHED; further changes have only their ids */
    SEGMENTS_BYTES_MAX = 160 << 10 /* beyond it the subscriber's feed restarts */
};

struct change {
    struct news news;
    uint32_t hash; /* of the channel */
    bool was_read;
    size_t at, len; /* in scan.packed, with its message; 0 bytes: that cannot be sent */
};

/* One pass over a partition's log. */
struct scan {
    struct node_worker *worker;
    struct cold_read cold;
    struct rows *rows;
    const struct subscriber *subscribers;
    size_t subscribers_len;
    struct feed_segment segment;
    struct buf changes; /* struct change */
    struct buf packed;
};

static bool is_fed(const struct subscriber *subscriber, unsigned partition)
{
    return subscriber->replica != 0 && subscriber->version != 0 && set_has(subscriber->partitions, partition);
}

/* A page that is not in memory looks like the log's end, and the worker must not wait for it. */
static bool read_changes(struct scan *scan)
{
    struct change_batch batch;
    batch.has_more = true;
    scan->segment.reached = scan->segment.after;
    while (batch.has_more) {
        if (scan->changes.len >= SCAN_ROWS_MAX * sizeof(struct change) ||
            log_filter_scan(scan->rows, scan->segment.reached, NULL, CHANGE_BATCH_MAX, &batch) != OK) {
            return false;
        }
        for (size_t i = 0; i < batch.len; i++) {
            const uint32_t hash = watch_hash(scan->worker->node, id_bytes(&batch.changes[i].channel));
            buf_add(&scan->changes, &(struct change){.news = batch.changes[i], .hash = hash}, sizeof(struct change));
        }
        scan->segment.reached = batch.reached;
    }
    return !cold_has_missed(scan->worker, &scan->cold);
}

static void skip_to_end(struct scan *scan)
{
    struct id newest = {{0}};
    if (scan->rows == NULL || message_log_newest(scan->rows, (unsigned)scan->segment.partition, &newest) != OK ||
        cold_has_missed(scan->worker, &scan->cold)) {
        newest = (struct id){{0}};
    }
    scan->changes.len = 0;
    scan->segment.after = scan->segment.reached = newest;
    scan->segment.restarts = true;
}

/* A new message has none. */
static bool are_reactions_wanted(const struct scan *scan, const struct news *news)
{
    if (id_eq(news->change, news->message)) {
        return false;
    }
    const struct id id = feed_reactions_id(news->channel);
    const uint32_t hash = watch_hash(scan->worker->node, id_bytes(&id));
    for (const struct subscriber *each = scan->subscribers; each < scan->subscribers + scan->subscribers_len; each++) {
        if (is_fed(each, (unsigned)scan->segment.partition) && followed_has(buf_bytes(&each->followed), hash)) {
            return true;
        }
    }
    return false;
}

/* Reads the message for its first subscriber. */
static struct bytes with_message(struct scan *scan, struct change *change)
{
    if (!change->was_read) {
        change->was_read = true;
        change->at = scan->packed.len;
        if (feed_add_message(&scan->packed, scan->rows, &change->news, are_reactions_wanted(scan, &change->news)) &&
            !cold_has_missed(scan->worker, &scan->cold)) {
            change->len = scan->packed.len - change->at;
        }
    }
    return change->len == 0 ? BYTES_NONE : bytes_of(scan->packed.ptr + change->at, change->len);
}

/* Returns false if the subscriber's changes do not fit, or its link is congested. */
static bool select_changes(struct scan *scan, const struct subscriber *to, struct buf *out)
{
    struct change *changes = (struct change *)(void *)scan->changes.ptr;
    for (size_t i = 0; i < scan->changes.len / sizeof *changes; i++) {
        const size_t used = to->segments.len + out->len;
        if (!set_has(to->slots.bits, changes[i].hash % WATCH_SLOTS)) {
            continue;
        }
        if (used >= SEGMENTS_BYTES_MAX ||
            (out->len == 0 && !peers_have_room(scan->worker, to->replica, PEERS_BACKGROUND))) {
            return false;
        }
        const bool gets_message = used < MESSAGES_BYTES && followed_has(buf_bytes(&to->followed), changes[i].hash);
        const struct bytes whole = gets_message ? with_message(scan, &changes[i]) : BYTES_NONE;
        if (whole.len > 0) {
            buf_add_bytes(out, whole);
        } else {
            feed_add_ids(out, &changes[i].news);
        }
    }
    return true;
}

static void add_segment(struct scan *scan, struct subscriber *to, struct buf *changes)
{
    struct feed_segment segment = scan->segment;
    changes->len = 0;
    if (select_changes(scan, to, changes)) {
        segment.changes = buf_bytes(changes);
    } else {
        segment.after = segment.reached;
        segment.restarts = true;
    }
    if (segment.restarts || segment.changes.len > 0 || to->wants_position) {
        feed_add_segment(&to->segments, segment);
    }
}

static bool may_read(const struct node *node)
{
    return !atomic_load(&node->stopping) && !damage_any(node->damage);
}

static bool is_wanted(const struct subscriber *subscribers, size_t len, unsigned partition)
{
    for (size_t i = 0; i < len; i++) {
        if (is_fed(&subscribers[i], partition)) {
            return true;
        }
    }
    return false;
}

void feed_advance(struct node_worker *worker, unsigned partition, struct feed_position *position,
                  struct subscriber *subscribers, size_t len)
{
    const struct partition *led = &worker->node->partitions[partition];
    const uint64_t term = atomic_load(&led->term);
    if (!atomic_load(&led->leader) || !is_wanted(subscribers, len, partition)) {
        return;
    }
    struct scan scan = {.worker = worker,
                        .subscribers = subscribers,
                        .subscribers_len = len,
                        .segment = {.partition = partition, .term = (int64_t)term, .after = position->reached}};
    struct buf changes = {0};
    scan.segment.read_ms = stamp_now(worker->node).now_ms;
    (void)cold_begin(worker, &scan.cold);
    if (may_read(worker->node) && snapshot_renew(worker) == OK && !partition_is_remote(led)) {
        scan.rows = cold_rows(worker, &scan.cold, partition, snapshot_rows(worker, partition));
    }
    /* Each renewal of a subscription reads the log, so nobody needs the changes after an older position. */
    const bool continues = !id_is_none(position->reached) && position->term == term &&
                           worker->worker.now_ms - position->read_ms <= SUBSCRIPTION_MS;
    if (scan.rows == NULL || !continues || !read_changes(&scan)) {
        skip_to_end(&scan);
    }
    *position = (struct feed_position){term, worker->worker.now_ms, scan.segment.reached};
    for (size_t i = 0; i < len; i++) {
        if (is_fed(&subscribers[i], partition)) {
            add_segment(&scan, &subscribers[i], &changes);
        }
    }
    cold_unguard(worker, &scan.cold);
    buf_free(&changes);
    buf_free(&scan.changes);
    buf_free(&scan.packed);
}
