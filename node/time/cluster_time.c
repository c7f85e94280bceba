#include "node/time/cluster_time.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

#include "node/base/bytes.h"
#include "node/base/limits.h"

enum {
    PAUSE_MS = 1000,     /* after a longer gap the boot clock may have jumped, so the others are asked */
    BELIEVED_MS = 60000, /* a longer pause of the boot clock does not count: as if the node had been off */
    LATE_MS = 1500,      /* a node that is behind by more is late; a jump that nobody notices is shorter */
    AHEAD_MS = 250,      /* a smaller lead may be due to the delays of messages */
    WAIT_MS = 500,       /* for voters beyond the majority, when all begin anew */
    SEEN_EVERY_MS = 20,  /* how often the node notes that there was no pause */
    SILENCE_MS = 3000    /* older words do not count */
};

/* Times are stored as `base`: the number to add to this node's boot clock. */
struct peer {
    uint64_t replica;
    int64_t heard_ms; /* on our boot clock */
    int64_t sent_ms;  /* on the peer's boot clock */
    int64_t answer_ms;
    int64_t low, high; /* the peer's base is between them */
    int64_t lost_ms, ahead_ms;
    bool known, agreed, logged;
    bool is_left_out; /* this node has continued with a majority without it, and it has not taken that time yet */
};

struct cluster_time {
    /* For readers without the lock while nothing is in doubt: the value of `base`, and whether it is right. */
    atomic_int_fast64_t shown_base;
    atomic_bool shown;
    atomic_int_fast64_t seen_ms; /* the boot clock at the last look */
    pthread_mutex_t lock;
    uint64_t replica;
    int64_t base;
    int64_t pause_ms; /* to add if no other node knows better */
    int64_t since_ms; /* only answers to later questions count: the start, or the last pause */
    int64_t lost_ms;
    int64_t majority_ms; /* the boot clock when there was last no majority */
    bool known, logged, majority, agreed;
    uint64_t voters[LIMIT_PEERS + 1];
    size_t voters_len;
    struct peer peers[LIMIT_PEERS];
    size_t len;
};

static void lock(struct cluster_time *time)
{
    CHECK(pthread_mutex_lock(&time->lock) == 0);
}
static void unlock(struct cluster_time *time)
{
    CHECK(pthread_mutex_unlock(&time->lock) == 0);
}

struct cluster_time *cluster_time_new(uint64_t replica, int64_t logged_ms, int64_t noted_ms, int64_t lost_ms,
                                      int64_t boot_ms)
{
    struct cluster_time *time = mem_zalloc(sizeof *time);
    CHECK(pthread_mutex_init(&time->lock, NULL) == 0);
    time->replica = replica;
    time->known = logged_ms != 0 || noted_ms != 0;
    time->base = logged_ms - boot_ms;
    time->pause_ms = noted_ms > logged_ms ? noted_ms - logged_ms : 0;
    time->logged = noted_ms == 0;
    time->lost_ms = lost_ms;
    time->seen_ms = time->since_ms = boot_ms;
    return time;
}

void cluster_time_free(struct cluster_time *time)
{
    if (time != NULL) {
        (void)pthread_mutex_destroy(&time->lock);
        free(time);
    }
}

static int by_value(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* The middle value; of an even number the smaller of the two. */
static int64_t middle(int64_t *list, size_t len)
{
    qsort(list, len, sizeof *list, by_value);
    return list[(len - 1) / 2];
}

static bool is_voter(const struct cluster_time *time, uint64_t replica)
{
    for (size_t i = 0; i < time->voters_len; i++) {
        if (time->voters[i] == replica) {
            return true;
        }
    }
    return false;
}

static bool counts(const struct cluster_time *time, const struct peer *peer)
{
    return peer->answer_ms >= time->since_ms && time->seen_ms - peer->heard_ms <= SILENCE_MS &&
           is_voter(time, peer->replica);
}

static bool is_ahead(const struct cluster_time *time, const struct peer *peer)
{
    return peer->low - time->base > AHEAD_MS;
}

/* No other node has agreed. So a majority continues from the latest time that it knows. Only nodes count that know when
 * time was last lost. */
static void agree_anew(struct cluster_time *time)
{
    time->base += time->pause_ms;
    time->pause_ms = 0;
    for (size_t i = 0; i < time->len; i++) {
        const struct peer *peer = &time->peers[i];
        bool newer = peer->lost_ms > time->lost_ms || (peer->lost_ms == time->lost_ms && peer->low > time->base);
        if (counts(time, peer) && peer->known && (!time->known || newer)) {
            time->base = peer->low;
            time->logged = peer->logged;
            time->lost_ms = peer->lost_ms;
            time->known = true;
        }
    }
    if (time->known && time->logged) {
        time->lost_ms = MAX(time->seen_ms + time->base, time->lost_ms + 1);
    }
}

/* The others know the time. But one of them may have been halted without noticing, so the time does not go back behind
 * what this node knows. */
static void follow(struct cluster_time *time, const struct peer *const *others, size_t len)
{
    time->pause_ms = 0;
    for (size_t i = 0; i < len; i++) {
        time->base = !time->known || others[i]->low > time->base ? others[i]->low : time->base;
        time->known = true;
    }
}

/* This node knows the time, like the others, and stays between their bounds. */
static void keep_up(struct cluster_time *time, const struct peer *const *others, size_t len)
{
    int64_t low[LIMIT_PEERS + 1], high[LIMIT_PEERS + 1], latest = time->base;
    low[0] = high[0] = time->base;
    for (size_t i = 0; i < len; i++) {
        low[i + 1] = others[i]->low;
        high[i + 1] = others[i]->high;
        if (!others[i]->is_left_out) {
            latest = MAX(latest, others[i]->low);
        }
    }
    if (len == 1 && !is_voter(time, time->replica)) { /* as the lower of two, it would never catch up */
        low[0] = low[1];
        high[0] = high[1];
    }
    int64_t least = middle(low, len + 1), most = middle(high, len + 1);
    if (latest - time->base > LATE_MS) {
        time->base = latest;
    } else if (time->base < least) {
        time->base = least;
    } else if (time->base > most) {
        time->base = most;
    }
}

/* The caller holds the lock. */
static void look_at_boot_clock(struct cluster_time *time, int64_t boot_ms)
{
    int64_t pause_ms = boot_ms - time->seen_ms;
    if (pause_ms > PAUSE_MS) {
        atomic_store(&time->shown, false);
        time->since_ms = boot_ms;
        time->agreed = false;
        time->base -= pause_ms;
        time->pause_ms += pause_ms <= BELIEVED_MS ? pause_ms : 0;
        time->logged = time->logged || pause_ms > BELIEVED_MS;
    }
    time->seen_ms = boot_ms > time->seen_ms ? boot_ms : time->seen_ms;
}

/* The outage that the peer's time counts as following. A node can have continued from its own log, unnoticed by the
 * majority. It is then ahead, and has the later lost_ms. Both sides ignore that number, so the middle value decides. */
static int64_t lost_ms_of(const struct cluster_time *time, const struct peer *peer)
{
    const bool is_ignored = peer->lost_ms > time->lost_ms ? peer->is_left_out : !is_ahead(time, peer);
    return time->agreed && is_ignored ? time->lost_ms : peer->lost_ms;
}

/* Lists the peers that have agreed since time was last lost. Counts in *out_heard all that have answered. */
static size_t list_others(struct cluster_time *time, const struct peer **others, size_t *out_heard)
{
    size_t len = 0;
    int64_t lost_ms = time->agreed ? time->lost_ms : 0;
    for (size_t i = 0; i < time->len; i++) {
        struct peer *peer = &time->peers[i];
        *out_heard += counts(time, peer);
        if (!counts(time, peer) || !peer->agreed) {
            continue;
        }
        peer->is_left_out = peer->is_left_out && is_ahead(time, peer);
        const int64_t peer_lost_ms = lost_ms_of(time, peer);
        if (peer_lost_ms >= lost_ms) {
            len = peer_lost_ms > lost_ms ? 0 : len;
            lost_ms = peer_lost_ms;
            others[len++] = peer;
        }
    }
    if (len > 0 && lost_ms > time->lost_ms) { /* the others continued from their logs without this node */
        time->agreed = time->known = false;
        time->lost_ms = lost_ms;
    }
    return len;
}

static void note_left_out(struct cluster_time *time)
{
    for (size_t i = 0; i < time->len && time->agreed && time->majority; i++) {
        struct peer *peer = &time->peers[i];
        peer->is_left_out = peer->is_left_out || !counts(time, peer) || !peer->agreed;
    }
}

/* The caller holds the lock. */
static void update(struct cluster_time *time, int64_t boot_ms)
{
    const struct peer *others[LIMIT_PEERS];
    size_t heard = is_voter(time, time->replica);
    look_at_boot_clock(time, boot_ms);
    size_t len = list_others(time, others, &heard);
    time->majority = heard > time->voters_len / 2;
    time->majority_ms = time->majority ? time->majority_ms : boot_ms;
    bool all = heard >= time->voters_len || boot_ms - time->majority_ms >= WAIT_MS;
    bool may_begin = time->majority && all && is_voter(time, time->replica); /* no voter would hear a learner */
    if (time->agreed) {
        if (time->majority) {
            keep_up(time, others, len);
        }
    } else if (len > 0) {
        follow(time, others, len);
    } else if (may_begin) {
        agree_anew(time);
    }
    time->agreed = time->agreed || (time->majority && time->known && (may_begin || len > 0));
    time->logged = time->logged && !time->agreed;
    note_left_out(time);
    atomic_store(&time->shown_base, time->base);
    atomic_store(&time->shown, time->agreed);
}

void cluster_time_set_voters(struct cluster_time *time, const uint64_t *voters, size_t len, int64_t boot_ms)
{
    lock(time);
    time->voters_len = len < ARRAY_LEN(time->voters) ? len : ARRAY_LEN(time->voters);
    memcpy(time->voters, voters, time->voters_len * sizeof *voters);
    update(time, boot_ms);
    unlock(time);
}

void cluster_time_begin(struct cluster_time *time, int64_t now_ms, int64_t boot_ms)
{
    lock(time);
    update(time, boot_ms);
    if (!time->known && time->majority) {
        time->known = true;
        time->base = now_ms - boot_ms;
    }
    update(time, boot_ms);
    unlock(time);
}

static struct peer *find(struct cluster_time *time, uint64_t replica)
{
    for (size_t i = 0; i < time->len; i++) {
        if (time->peers[i].replica == replica) {
            return &time->peers[i];
        }
    }
    return NULL;
}

/* If there is no room, the peer that was silent longest is dropped. */
static struct peer *find_or_add(struct cluster_time *time, uint64_t replica)
{
    struct peer *peer = find(time, replica);
    if (peer != NULL) {
        return peer;
    }
    if (time->len < LIMIT_PEERS) {
        peer = &time->peers[time->len++];
    } else {
        peer = &time->peers[0];
        for (size_t i = 1; i < time->len; i++) {
            peer = time->peers[i].heard_ms < peer->heard_ms ? &time->peers[i] : peer;
        }
    }
    *peer = (struct peer){.replica = replica, .is_left_out = time->agreed && time->majority};
    return peer;
}

void cluster_time_say(struct cluster_time *time, uint64_t to, int64_t wall_ms, int64_t boot_ms, struct clock_word *out)
{
    lock(time);
    update(time, boot_ms);
    const struct peer *peer = find(time, to);
    *out = (struct clock_word){.now_ms = time->known ? time->base + time->pause_ms + boot_ms : 0,
                               .lost_ms = time->lost_ms,
                               .wall_ms = wall_ms,
                               .sent_ms = boot_ms,
                               .answer_ms = peer != NULL ? peer->sent_ms : 0,
                               .held_ms = peer != NULL ? boot_ms - peer->heard_ms : 0,
                               .agreed = time->agreed,
                               .logged = time->logged};
    unlock(time);
}

void cluster_time_hear(struct cluster_time *time, uint64_t from, const struct clock_word *word, int64_t boot_ms)
{
    lock(time);
    struct peer *peer = find_or_add(time, from);
    int64_t way_ms = boot_ms - word->answer_ms - word->held_ms; /* for the way there and back */
    peer->heard_ms = boot_ms;
    peer->sent_ms = word->sent_ms;
    peer->answer_ms = word->answer_ms;
    peer->low = word->now_ms - boot_ms;
    peer->high = way_ms >= 0 ? peer->low + way_ms + 1 : INT64_MAX; /* else this node was halted meanwhile */
    peer->known = word->now_ms != 0;
    peer->agreed = word->agreed;
    peer->logged = word->logged;
    peer->lost_ms = word->lost_ms;
    peer->ahead_ms = word->wall_ms - word->now_ms;
    update(time, boot_ms);
    unlock(time);
}

/* Almost always true. Fast, because every request asks for the time. */
static bool is_shown(struct cluster_time *time, int64_t boot_ms)
{
    int64_t since_ms = boot_ms - atomic_load_explicit(&time->seen_ms, memory_order_relaxed);
    if (since_ms > PAUSE_MS || !atomic_load(&time->shown)) {
        return false;
    }
    if (since_ms > SEEN_EVERY_MS) {
        atomic_store_explicit(&time->seen_ms, boot_ms, memory_order_relaxed);
    }
    return true;
}

int64_t cluster_time_now(struct cluster_time *time, int64_t boot_ms)
{
    if (is_shown(time, boot_ms)) {
        return atomic_load(&time->shown_base) + boot_ms;
    }
    lock(time);
    update(time, boot_ms);
    int64_t now_ms = time->known ? time->base + time->pause_ms + boot_ms : 0;
    unlock(time);
    return now_ms;
}

bool cluster_time_is_agreed(struct cluster_time *time, int64_t boot_ms)
{
    if (is_shown(time, boot_ms)) {
        return true;
    }
    lock(time);
    update(time, boot_ms);
    bool agreed = time->agreed;
    unlock(time);
    return agreed;
}

bool cluster_time_agrees_at(struct cluster_time *time, uint64_t replica)
{
    lock(time);
    const struct peer *peer = find(time, replica);
    bool agrees = peer != NULL && peer->agreed && time->seen_ms - peer->heard_ms <= SILENCE_MS;
    unlock(time);
    return agrees;
}

int64_t cluster_time_lost_ms(struct cluster_time *time)
{
    lock(time);
    int64_t lost_ms = time->lost_ms;
    unlock(time);
    return lost_ms;
}

size_t cluster_time_walls(struct cluster_time *time, int64_t wall_ms, int64_t boot_ms, struct clock_view *out,
                          size_t cap)
{
    size_t len = 0;
    lock(time);
    update(time, boot_ms);
    if (time->agreed && is_voter(time, time->replica) && len < cap) {
        out[len++] = (struct clock_view){time->replica, wall_ms - time->base - boot_ms};
    }
    for (size_t i = 0; i < time->len; i++) {
        const struct peer *peer = &time->peers[i];
        if (counts(time, peer) && peer->agreed && len < cap) {
            out[len++] = (struct clock_view){peer->replica, peer->ahead_ms};
        }
    }
    unlock(time);
    return len;
}

size_t cluster_time_majority(struct cluster_time *time)
{
    lock(time);
    size_t majority = time->voters_len / 2 + 1;
    unlock(time);
    return majority;
}
