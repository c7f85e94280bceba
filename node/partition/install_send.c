#include "node/partition/install_send.h"

#include <stdlib.h>

#include "node/core/unguarded_reads.h"
#include "node/partition/holding.h"
#include "node/partition/install_room.h"
#include "node/partition/install_source.h"
#include "node/partition/move_rate.h"
#include "node/peers/peers.h"
#include "storage/reader_table.h"
#include "storage/segment_hold.h"
#include "storage/state_sizes.h"

enum {
    WINDOW = 8,      /* chunks that may be on their way */
    AGAIN_MS = 1000, /* chunks without an answer by then are sent again, if they may be lost */
    GIVE_UP_MS = 20000,
    STARVED_MS = GIVE_UP_MS / 4, /* a sender that is held back sends a chunk at least this often */
    STUCK_MS = 600000, /* a replica that has all rows, and takes no entry for this long, holds the log no longer */
    SENDERS_MAX = READERS_PER_PARTITION /* for each partition at a time */
};

struct install_sender {
    struct list link; /* in partition->senders */
    struct partition *partition;
    uint64_t to, term, id;
    uint64_t at_least;             /* the engine wants the replica to have this entry */
    struct install_source *source; /* NULL: the snapshot is released */
    struct install_head head;
    struct buf configuration;
    bool read_all;
    uint64_t rows, bytes;      /* put into chunks so far */
    struct buf chunks[WINDOW]; /* made and not acknowledged: acked ... made - 1 */
    uint64_t acked, made;
    uint64_t link_changes; /* peer_net_changes before those chunks were sent; 0: one was refused, or took a detour */
    int64_t resent_ms;     /* when the first of them was last sent */
    bool is_throttled;     /* it is a move (node/partition/moves.h), and does not repair a voter */
    int64_t heard_ms, sent_ms, made_ms;
    uint64_t holds_after; /* the replica will need the entries after this one; SEGMENTS_HOLD_NOTHING: they are gone */
    bool is_sent;         /* all rows are staged; the sender only holds the log until the replica has caught up */
    bool is_forgotten;    /* since then the receiver has said that it knows no such install */
    bool is_refused;      /* the receiver has no room; the sender holds nothing, and only delays the next offer */
    int64_t advanced_ms;  /* when that began, or the replica last took entries */
};

static atomic_uint_fast64_t sent_bytes;

static void release_snapshot(struct install_sender *sender)
{
    install_source_free(sender->source);
    sender->source = NULL;
    buf_free(&sender->configuration);
    for (unsigned i = 0; i < WINDOW; i++) {
        buf_free(&sender->chunks[i]);
    }
}

static void sender_free(struct install_sender *sender)
{
    list_remove(&sender->link);
    release_snapshot(sender);
    free(sender);
}

static void hold_log(struct partition *partition)
{
    uint64_t index = SEGMENTS_HOLD_NOTHING;
    list_each(link, &partition->senders)
    {
        const struct install_sender *sender = container_of(link, struct install_sender, link);
        if (sender->holds_after < index) {
            index = sender->holds_after;
        }
    }
    /* One entry more: the engine needs the term of the entry before those that it sends. */
    segments_hold(partition->node->segments, (uint16_t)partition->number,
                  index == SEGMENTS_HOLD_NOTHING || index == 0 ? index : index - 1);
}

static void log_sending(const struct install_sender *sender)
{
    const struct partition *partition = sender->partition;
    log_text(partition->node->log, LOG_INFO, "sending a snapshot to a replica",
             "partition %u: to %016llx, as of entry %llu", partition->number, (unsigned long long)sender->to,
             (unsigned long long)sender->head.metadata.applied_index);
}

/* Whether the replica has yet to switch to the snapshot. The engine asks for another one all that time. */
static bool is_installing(const struct install_sender *sender)
{
    if (sender->is_refused) {
        return false;
    }
    return !sender->is_sent || (!sender->is_forgotten && raft_group_match_index(sender->partition->group, sender->to) <
                                                             sender->head.metadata.applied_index);
}

static void on_chunk_read(void *ctx);

static enum err read_head(struct install_sender *sender)
{
    struct partition *partition = sender->partition;
    struct install_head *head = &sender->head;
    struct bytes configuration;
    struct state_reader *reader;
    TRY(state_reader_new(partition->node->state, &reader));
    sender->source = install_source_new(partition->home, reader, partition->number, on_chunk_read, sender);
    TRY(state_reader_renew(reader));
    TRY(state_reader_partition(reader, partition->number, &head->metadata));
    TRY(apply_configuration(unguarded_rows(state_reader_rows(reader, partition->number)), &configuration,
                            &head->configuration_index));
    buf_add_bytes(&sender->configuration, configuration);
    head->configuration = buf_bytes(&sender->configuration);
    head->term = sender->term;
    head->bytes = state_copy_size(partition->node->state, partition->number).live;
    return head->metadata.applied_index >= sender->at_least ? OK : ERR_CONFLICT;
}

static void make_chunk(struct install_sender *sender, struct bytes rows)
{
    struct buf *out = &sender->chunks[sender->made % WINDOW];
    struct install_chunk message = {.partition = sender->partition->number,
                                    .id = (int64_t)sender->id,
                                    .number = (int64_t)sender->made,
                                    .last = sender->read_all,
                                    .rows = rows};
    out->len = 0;
    install_chunk_pack(out, &message, sender->made == 0 ? &sender->head : NULL);
    sender->made++;
    if (sender->is_throttled) {
        move_rate_charge(sender->partition->node, out->len);
    }
}

static void send_chunk(struct install_sender *sender, uint64_t number)
{
    struct node_worker *worker = sender->partition->home;
    if (number == sender->acked) {
        sender->link_changes = peer_net_changes();
        sender->resent_ms = clock_boot_ms(worker->node->clock);
    }
    if (!peers_send(worker, sender->to, PEER_ROWS, buf_bytes(&sender->chunks[number % WINDOW])) ||
        !peers_reach_straight(worker, sender->to)) {
        sender->link_changes = 0;
    }
}

/* The receiver takes no rows before it has acknowledged the head. */
static bool may_send_more(const struct install_sender *sender)
{
    struct node *node = sender->partition->node;
    if (sender->read_all || sender->made >= sender->acked + (sender->acked == 0 ? 1 : WINDOW)) {
        return false;
    }
    bool is_allowed = (!sender->is_throttled || move_rate_allows(node)) &&
                      peers_have_room(sender->partition->home, sender->to, PEERS_BACKGROUND);
    return is_allowed || clock_boot_ms(node->clock) - sender->made_ms >= STARVED_MS;
}

/* Sends the head, or the chunk that the source has ready. */
static enum err send_next(struct install_sender *sender)
{
    struct bytes rows = BYTES_NONE;
    if (sender->made > 0) {
        const struct install_source_chunk *chunk = install_source_take(sender->source);
        if (chunk == NULL) {
            return OK;
        }
        TRY(chunk->err);
        atomic_fetch_add_explicit(&sent_bytes, chunk->cursor.bytes - sender->bytes, memory_order_relaxed);
        sender->rows = chunk->cursor.rows;
        sender->bytes = chunk->cursor.bytes;
        sender->read_all = chunk->cursor.table == STATE_TABLES;
        rows = buf_bytes(&chunk->rows);
    }
    make_chunk(sender, rows);
    send_chunk(sender, sender->made - 1);
    sender->sent_ms = sender->made_ms = clock_boot_ms(sender->partition->node->clock);
    return OK;
}

/* Sends a chunk if the window and the rate allow, and has the next one read. */
static enum err pump(struct install_sender *sender)
{
    if (may_send_more(sender)) {
        TRY(send_next(sender));
    }
    if (sender->acked > 0 && !sender->read_all) {
        install_source_read(sender->source);
    }
    return OK;
}

static void on_chunk_read(void *ctx)
{
    struct install_sender *sender = ctx;
    if (pump(sender) != OK) {
        sender_free(sender);
    }
}

static struct install_sender *find_sender(struct partition *partition, uint64_t to)
{
    list_each(link, &partition->senders)
    {
        struct install_sender *sender = container_of(link, struct install_sender, link);
        if (sender->to == to) {
            return sender;
        }
    }
    return NULL;
}

/* Whether the replica's binary knows this version. An older binary would stop before such a state. */
static bool can_read(const struct node *node, uint64_t replica, uint64_t version)
{
    struct id id;
    char release[PEER_RELEASE_BYTES];
    return peers_version(node->peers, replica, &id, release) >= version;
}

static void begin(struct partition *partition, uint64_t to, uint64_t term, uint64_t at_least)
{
    struct node *node = partition->node;
    struct install_sender *sender = mem_zalloc(sizeof *sender);
    *sender = (struct install_sender){.partition = partition,
                                      .to = to,
                                      .term = term,
                                      .at_least = at_least,
                                      .id = random_u64(&partition->home->worker.random) >> 2,
                                      .heard_ms = clock_boot_ms(node->clock)};
    sender->is_throttled = partition->number != 0 && !raft_group_has_voter(partition->group, to) &&
                           holding_cluster_size(node) > HOLDING_SMALL_NODES;
    list_add_tail(&partition->senders, &sender->link);
    enum err err = read_head(sender);
    if (err == OK && !can_read(node, to, sender->head.metadata.version)) {
        err = ERR_OUTDATED;
    }
    if (err == OK) {
        sender->holds_after = sender->head.metadata.applied_index;
        hold_log(partition);
        if (term == INSTALL_REPAIR_TERM) {
            log_sending(sender);
        }
        err = pump(sender);
    }
    if (err != OK) {
        sender_free(sender);
    }
}

void install_send(struct partition *partition, const struct raft_group_message *message)
{
    struct install_sender *sender = find_sender(partition, message->to);
    unsigned senders = 0;
    list_each(link, &partition->senders)
    {
        senders += container_of(link, struct install_sender, link)->source != NULL;
    }
    if (sender != NULL && !sender->is_refused && (sender->term != message->term || !is_installing(sender))) {
        sender_free(sender);
        sender = NULL;
    }
    if (sender == NULL && senders < SENDERS_MAX && peers_reach(partition->home, message->to)) {
        begin(partition, message->to, message->term, message->index);
    }
}

void install_send_repair(struct partition *partition, uint64_t to, uint64_t index)
{
    const struct install_sender *sender = find_sender(partition, to);
    if (sender == NULL || !is_installing(sender)) {
        install_send(partition, &(struct raft_group_message){.to = to, .term = INSTALL_REPAIR_TERM, .index = index});
    }
}

static void note_refusal(struct install_sender *sender)
{
    release_snapshot(sender);
    sender->is_refused = true;
    sender->holds_after = SEGMENTS_HOLD_NOTHING;
    sender->heard_ms = clock_boot_ms(sender->partition->node->clock);
}

void install_staged(struct partition *partition, uint64_t from, const struct install_chunk *message)
{
    struct install_sender *sender = find_sender(partition, from);
    uint64_t next = (uint64_t)message->number;
    if (sender == NULL || sender->id != (uint64_t)message->id || sender->is_refused) {
        return;
    }
    if (next == INSTALL_NO_ROOM) {
        note_refusal(sender);
    }
    if (next > sender->made) {
        return;
    }
    if (sender->is_sent) {
        sender->is_forgotten = sender->is_forgotten || next == 0;
        return;
    }
    if (sender->term == INSTALL_REPAIR_TERM && (next == 0 || (sender->read_all && next == sender->made))) {
        sender_free(sender); /* a receiver that stays halted asks again */
        return;
    }
    if (next == 0) { /* the receiver was restarted, and knows nothing of this install */
        uint64_t term = sender->term, at_least = sender->at_least;
        sender_free(sender);
        begin(partition, from, term, at_least);
        return;
    }
    if (next < sender->acked) {
        return;
    }
    sender->heard_ms = clock_boot_ms(partition->node->clock);
    if (sender->acked == 0 && sender->term != INSTALL_REPAIR_TERM) { /* the receiver has room */
        log_sending(sender);
    }
    sender->acked = next;
    if (sender->read_all && sender->acked == sender->made) {
        release_snapshot(sender);
        sender->is_sent = true;
        sender->advanced_ms = sender->sent_ms = sender->heard_ms;
    } else if (pump(sender) != OK) {
        sender_free(sender);
    }
}

/* Ends a hold that the log could not keep: the rest is of no use to the replica. */
static void check_hold(struct install_sender *sender)
{
    struct partition *partition = sender->partition;
    if (segments_first(partition->node->segments, (uint16_t)partition->number) - 1 > sender->holds_after) {
        sender->holds_after = SEGMENTS_HOLD_NOTHING;
        log_text(partition->node->log, LOG_WARN, "no room to keep the log during a snapshot install",
                 "partition %u: replica %016llx will need another snapshot; add disk space or reduce writes",
                 partition->number, (unsigned long long)sender->to);
    }
}

/* Sends a chunk whose number is never due, even if later chunks overtake it. It keeps the receiver from giving up. One
 * that has failed or was restarted answers that it knows no such install. */
static void probe(struct install_sender *sender)
{
    struct install_chunk message = {
        .partition = sender->partition->number, .id = (int64_t)sender->id, .number = INT64_MAX};
    struct buf packed = {0};
    install_chunk_pack(&packed, &message, NULL);
    (void)peers_send(sender->partition->home, sender->to, PEER_ROWS, buf_bytes(&packed));
    buf_free(&packed);
}

/* Moves the hold along with a replica that has all rows. Returns false if it needs no hold any more. */
static bool follow_replica(struct install_sender *sender, int64_t now_ms)
{
    struct partition *partition = sender->partition;
    uint64_t match = raft_group_match_index(partition->group, sender->to);
    if (match > sender->holds_after) {
        sender->holds_after = match;
        sender->advanced_ms = now_ms;
    }
    if (peers_reach(partition->home, sender->to)) {
        sender->heard_ms = now_ms;
    }
    if (is_installing(sender) && now_ms - sender->sent_ms > AGAIN_MS) {
        sender->sent_ms = now_ms;
        probe(sender);
    }
    return sender->holds_after != SEGMENTS_HOLD_NOTHING && match < atomic_load(&partition->applied) &&
           now_ms - sender->advanced_ms < STUCK_MS;
}

/* Sends again from the first chunk that the receiver lacks, unless a live connection holds them. A busy receiver drops
 * the head, and an overloaded one its replies. */
static void resend(struct install_sender *sender, int64_t now_ms)
{
    int64_t since_ms = sender->heard_ms > sender->resent_ms ? sender->heard_ms : sender->resent_ms;
    if (sender->acked > 0 && sender->link_changes == peer_net_changes() && now_ms - since_ms < GIVE_UP_MS / 2) {
        probe(sender);
        return;
    }
    for (uint64_t number = sender->acked; number < sender->made; number++) {
        send_chunk(sender, number);
    }
}

/* The receiver has acknowledged everything, and the next chunk waits for a thread or for the disk. That time counts
 * toward neither side's GIVE_UP_MS, but only toward STUCK_MS. */
static void excuse_own_delay(struct install_sender *sender, int64_t now_ms)
{
    if (sender->source == NULL || !install_source_is_reading(sender->source) || sender->acked < sender->made ||
        now_ms - sender->made_ms >= STUCK_MS || !peers_reach(sender->partition->home, sender->to)) {
        return;
    }
    sender->heard_ms = now_ms;
    if (now_ms - sender->sent_ms > AGAIN_MS) {
        sender->sent_ms = now_ms;
        probe(sender);
    }
}

void install_tend_senders(struct partition *partition)
{
    int64_t now_ms = clock_boot_ms(partition->node->clock);
    struct list *next;
    for (struct list *link = partition->senders.next; link != &partition->senders; link = next) {
        struct install_sender *sender = container_of(link, struct install_sender, link);
        bool leads = raft_group_is_leader(partition->group) && raft_group_term(partition->group) == sender->term;
        next = link->next;
        if (sender->is_refused) {
            if (now_ms - sender->heard_ms >= INSTALL_REFUSED_MS) {
                sender_free(sender);
            }
            continue;
        }
        excuse_own_delay(sender, now_ms);
        if ((!leads && sender->term != INSTALL_REPAIR_TERM) || !raft_group_has_member(partition->group, sender->to) ||
            (sender->is_sent && !follow_replica(sender, now_ms)) || now_ms - sender->heard_ms > GIVE_UP_MS ||
            pump(sender) != OK) {
            sender_free(sender);
            continue;
        }
        check_hold(sender);
        if (now_ms - sender->heard_ms > AGAIN_MS && now_ms - sender->sent_ms > AGAIN_MS) {
            sender->sent_ms = now_ms;
            resend(sender, now_ms);
        }
    }
    hold_log(partition);
}

bool install_is_sending(const struct partition *partition)
{
    list_each(link, &partition->senders)
    {
        if (is_installing(container_of(link, struct install_sender, link))) {
            return true;
        }
    }
    return false;
}

unsigned install_list_progress(const struct partition *partition, struct install_progress out[RAFT_GROUP_MEMBERS_MAX])
{
    unsigned len = 0;
    list_each(link, &partition->senders)
    {
        const struct install_sender *sender = container_of(link, struct install_sender, link);
        if (is_installing(sender) && len < RAFT_GROUP_MEMBERS_MAX) {
            out[len] = (struct install_progress){.to = sender->to, .rows = sender->rows, .bytes = sender->bytes};
            for (unsigned table = 1; table < STATE_TABLES; table++) {
                out[len].rows_total += sender->head.metadata.counts[table];
            }
            len++;
        }
    }
    return len;
}

uint64_t install_sent_bytes(void)
{
    return atomic_load_explicit(&sent_bytes, memory_order_relaxed);
}

void install_close_senders(struct partition *partition)
{
    while (!list_empty(&partition->senders)) {
        sender_free(container_of(partition->senders.next, struct install_sender, link));
    }
}
