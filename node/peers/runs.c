#include "node/peers/runs.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "actors/system/system.h"
#include "node/base/crc32c.h"
#include "node/base/walk.h"
#include "node/core/format.h"
#include "node/core/identity.h"
#include "node/loop/job_pool.h"

#define COPY_WORDS "another process has run as that node since: a copied data directory, or one set back"
#define TWICE_WORDS "another process runs as that node just now"
#define AHEAD_WORDS "this node's log does not have that node's last run yet"
/* These follow COPY_WORDS. */
#define REFUSER_WORDS "; says run "
#define LOST_LOG_WORDS ", which misses entries"

enum {
    BELIEVE_MS = 3000,   /* a claim without news for this long has lapsed */
    FIRSTHAND_MS = 1000, /* a claim is passed on for this long after its run was last heard */
    ASK_MS = 300,
    HOLDS_MS = 10000,
    AHEAD_MS = 3000, /* a node that is up to date for so long has applied each run that was recorded before */
    FILE_MAX = 4096,
    /* In calls of runs_tick, so that a stall of this process counts against nobody. */
    SILENT_TICKS = 50, /* a run that is silent for this long is gone, although its link is up */
    RIVAL_TICKS = 10,  /* a run that is heard this often after a second one has appeared proves that one a copy */
    WAIT_TICKS = 10    /* how long a claim waits for a witness that does not answer */
};

/* The election timeout of a run whose file names none: the default of all releases. */
enum { UNNAMED_ELECTION_MS = 200 };

/* The run that this node believes, of a node whose newest run is not in the system partition yet. */
struct claim {
    struct link_hello hello; /* run 0: there is no claim */
    int64_t news_ms, heard_ms;
    bool is_firsthand; /* heard_ms is valid */
    bool has_start;    /* `start` is known */
    uint64_t start;
    bool is_confirmed;
    unsigned ticks;
    uint64_t agreed[LIMIT_PEERS]; /* the nodes that have named this run */
    size_t agreed_len;
};

struct record {
    uint64_t replica;
    uint64_t run, number; /* as the system partition has them; 0: none */
    uint64_t holds;       /* also from there: entries of that partition that the node has */
    uint64_t forgot;      /* the run that lacks entries that the node had acknowledged; 0: none */
    uint64_t copy;        /* the run that this node has found to be a copy; 0: none */
    struct claim claim;
    bool is_asked;                   /* another node has named `run`, and may wait for this one to agree */
    uint64_t progress, progress_run; /* the newest progress that a trusted run has reported, and that run */
    uint64_t linked;                 /* the run to which the first worker has a link; 0: none */
    unsigned silent_ticks;           /* since its last report */
    uint64_t rival;                  /* a run that was refused because the trusted one lives; 0: none */
    unsigned rival_ticks;
    uint64_t ahead; /* a run that follows runs which this node's log lacks; 0: none */
    int64_t ahead_ms;
};

/* What the file says of this run (see pack). */
enum run_state { RUN_KEPT, RUN_TENTATIVE, RUN_BEING_KEPT };

struct runs {
    pthread_mutex_t lock;
    struct record list[LIMIT_PEERS];
    size_t len;
    atomic_uint changes;
    atomic_bool copy;
    bool is_current; /* see runs_note_current */
    int64_t current_since_ms;
    atomic_int state;    /* enum run_state */
    bool has_news;       /* for runs_reports */
    unsigned news_ticks; /* so many further ticks have news */
    uint64_t start;      /* this node's progress when it started */
    uint64_t began_with; /* the last entry of the system partition in the log at the start */
    uint64_t *progress;  /* by partition */
    unsigned partitions;
    struct link_hello own;    /* does not change after runs_begin */
    struct link_hello stored; /* what the file has; this and the next are for node.io_thread after runs_begin */
    bool records_timeout;     /* the data format allows it */
    int64_t asked_ms;         /* this and the rest are for the system partition's worker */
    bool is_recovered;        /* the file RUNS_RECOVERED exists */
    int64_t held_ms;          /* the last time at which `held` was read */
    uint64_t held;            /* entries that were applied then; by the next time they are on the disk */
};

struct runs *runs_new(void)
{
    struct runs *runs = mem_zalloc(sizeof *runs);
    CHECK(pthread_mutex_init(&runs->lock, NULL) == 0);
    return runs;
}

void runs_free(struct runs *runs)
{
    if (runs != NULL) {
        (void)pthread_mutex_destroy(&runs->lock);
        free(runs->progress);
        free(runs);
    }
}

/* ---- other nodes ---- */

/* The caller holds the lock. If there is no room, the record with the oldest news is dropped. */
static struct record *record_of(struct runs *runs, uint64_t replica)
{
    struct record *oldest = &runs->list[0];
    for (size_t i = 0; i < runs->len; i++) {
        if (runs->list[i].replica == replica) {
            return &runs->list[i];
        }
        oldest = runs->list[i].claim.news_ms < oldest->claim.news_ms ? &runs->list[i] : oldest;
    }
    struct record *record = runs->len < LIMIT_PEERS ? &runs->list[runs->len++] : oldest;
    *record = (struct record){.replica = replica};
    return record;
}

static bool names(const struct link_hello *hello, uint64_t run)
{
    bool named = hello->run == run;
    for (unsigned i = 0; i < hello->runs_before_len; i++) {
        named = named || hello->runs_before[i] == run;
    }
    return named;
}

/* The peer's run may follow one that this node has not heard of. Then a node that is behind accepts it, and the log
 * decides soon. */
static bool is_successor(const struct record *record, const struct link_hello *peer)
{
    return record->run == 0 ||
           (peer->begins_at >= record->holds && (names(peer, record->run) || peer->run_number > record->number + 1));
}

static void drop_claim(struct record *record)
{
    record->claim = (struct claim){.news_ms = record->claim.news_ms};
}

void runs_learn(struct runs *runs, uint64_t replica, uint64_t run, uint64_t number, uint64_t holds)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, replica);
    record->holds = holds;
    if (record->run != run) {
        record->run = run;
        record->number = number;
        if (record->claim.hello.run == run || !is_successor(record, &record->claim.hello)) {
            drop_claim(record);
        }
        atomic_fetch_add(&runs->changes, 1);
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

static bool has_claim(const struct record *record, int64_t now_ms)
{
    return record->claim.hello.run != 0 && now_ms - record->claim.news_ms < BELIEVE_MS;
}

static bool is_trusted(const struct record *record, uint64_t run, int64_t now_ms)
{
    const struct claim *claim = &record->claim;
    if (run == record->forgot) {
        return false;
    }
    if (run == claim->hello.run) {
        return claim->is_confirmed;
    }
    return run == record->run && !(claim->is_confirmed && has_claim(record, now_ms));
}

/* Whether a trusted run other than this one is alive. */
static bool is_occupied(const struct record *record, uint64_t run, int64_t now_ms)
{
    return record->linked != 0 && record->linked != run && record->silent_ticks < SILENT_TICKS &&
           is_trusted(record, record->linked, now_ms);
}

static bool is_copy(const struct record *record, const struct link_hello *peer)
{
    return record->forgot == peer->run ||
           (record->run != peer->run && (record->copy == peer->run || !is_successor(record, peer)));
}

static void condemn(struct runs *runs, struct record *record, uint64_t run)
{
    record->copy = run;
    if (record->claim.hello.run == run) {
        drop_claim(record);
    }
    atomic_fetch_add(&runs->changes, 1);
}

static void set_claim(struct runs *runs, struct record *record, const struct link_hello *peer, int64_t now_ms)
{
    if (record->claim.hello.run != 0) {
        atomic_fetch_add(&runs->changes, 1);
    }
    /* A node without a run in the log has only just joined or been founded, and nobody waits to confirm it. */
    record->claim = (struct claim){
        .hello = *peer, .news_ms = now_ms, .start = RUNS_START_UNKNOWN, .is_confirmed = record->run == 0};
    runs->has_news = true;
}

/* Whether the peer counts more runs than this node's log has, although that is up to date. Then another log has
 * recorded them: the peer has run in a cloned cluster. */
static bool is_ahead(const struct runs *runs, const struct record *record, const struct link_hello *peer)
{
    return runs->is_current && record->run != 0 && peer->run_number > record->number + 1;
}

static const char *refuse_ahead(struct runs *runs, struct record *record, uint64_t run, int64_t now_ms)
{
    if (record->ahead != run) {
        record->ahead = run;
        record->ahead_ms = now_ms;
    }
    if (now_ms - record->ahead_ms < AHEAD_MS || now_ms - runs->current_since_ms < AHEAD_MS) {
        return AHEAD_WORDS;
    }
    condemn(runs, record, run);
    return COPY_WORDS;
}

/* Returns NULL, or why the run is refused. */
static const char *meet(struct runs *runs, struct record *record, const struct link_hello *peer, int64_t now_ms)
{
    struct claim *claim = &record->claim;
    if (is_copy(record, peer)) {
        return COPY_WORDS;
    }
    if (peer->run == record->run) {
        return NULL;
    }
    if (is_ahead(runs, record, peer)) {
        return refuse_ahead(runs, record, peer->run, now_ms);
    }
    if (is_occupied(record, peer->run, now_ms)) {
        if (record->rival != peer->run) {
            record->rival = peer->run;
            record->rival_ticks = 0;
        }
        return TWICE_WORDS;
    }
    if (peer->run != claim->hello.run) {
        if (has_claim(record, now_ms) && !names(peer, claim->hello.run)) {
            return TWICE_WORDS;
        }
        set_claim(runs, record, peer, now_ms);
    }
    claim->news_ms = claim->heard_ms = now_ms;
    claim->is_firsthand = true;
    return NULL;
}

enum err runs_meet(struct runs *runs, const struct link_hello *peer, int64_t now_ms, char *why)
{
    if (peer->run_number == 0) {
        return OK; /* it only asks a question, and belongs to no group */
    }
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, replica_of(peer->node));
    const char *words = meet(runs, record, peer, now_ms);
    bool has_lost_log = record->forgot == peer->run;
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    if (words != NULL && runs_names_copy(words)) {
        (void)snprintf(why, LINK_REASON_BYTES, COPY_WORDS REFUSER_WORDS "%016llx%s", (unsigned long long)runs->own.run,
                       has_lost_log ? LOST_LOG_WORDS : "");
    } else if (words != NULL) {
        (void)snprintf(why, LINK_REASON_BYTES, "%s", words);
    }
    return words == NULL ? OK : ERR_FORBIDDEN;
}

bool runs_trusts(struct runs *runs, uint64_t replica, uint64_t run, int64_t now_ms)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    bool trusted = is_trusted(record_of(runs, replica), run, now_ms);
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    return trusted;
}

bool runs_is_recorded(struct runs *runs, uint64_t run)
{
    bool is_recorded = false;
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    for (size_t i = 0; i < runs->len && !is_recorded; i++) {
        is_recorded = runs->list[i].run == run;
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    return is_recorded;
}

void runs_list(struct runs *runs, struct buf *out)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    buf_add(out, &runs->own.run, sizeof runs->own.run);
    for (size_t i = 0; i < runs->len; i++) {
        const uint64_t known[] = {runs->list[i].run, runs->list[i].claim.hello.run};
        buf_add(out, known, sizeof known);
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

bool runs_distrust(struct runs *runs, uint64_t run)
{
    bool was_claim = false;
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    for (size_t i = 0; i < runs->len && run != 0; i++) {
        if (runs->list[i].claim.hello.run == run) {
            condemn(runs, &runs->list[i], run);
            was_claim = true;
        }
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    return was_claim;
}

void runs_note_current(struct runs *runs, bool is_current, int64_t now_ms)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    if (is_current && !runs->is_current) {
        runs->current_since_ms = now_ms;
    }
    runs->is_current = is_current;
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

void runs_forgot(struct runs *runs, uint64_t replica)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, replica);
    uint64_t run = record->claim.is_confirmed ? record->claim.hello.run : record->run;
    if (record->forgot != run) {
        record->forgot = run;
        atomic_fetch_add(&runs->changes, 1);
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

/* ---- confirming a claim ---- */

/* Condemns an unconfirmed run that started with less than an earlier run of the node had synced. */
static void check_start(struct runs *runs, struct record *record)
{
    const struct claim *claim = &record->claim;
    if (claim->has_start && !claim->is_confirmed && claim->hello.run != record->progress_run &&
        claim->start < record->progress) {
        condemn(runs, record, claim->hello.run);
    }
}

static void note_start(struct runs *runs, struct record *record, uint64_t start)
{
    runs->has_news = runs->has_news || !record->claim.has_start;
    record->claim.has_start = true;
    record->claim.start = start;
    check_start(runs, record);
}

void runs_hear_self(struct runs *runs, const struct link_hello *peer, struct run_progress progress, int64_t now_ms)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, replica_of(peer->node));
    if (record->linked == peer->run) {
        record->silent_ticks = 0;
    }
    if (meet(runs, record, peer, now_ms) == NULL && record->claim.hello.run == peer->run) {
        note_start(runs, record, progress.start);
    }
    if (is_trusted(record, peer->run, now_ms) &&
        (record->progress_run != peer->run || progress.now > record->progress)) {
        record->progress = progress.now;
        record->progress_run = peer->run;
        check_start(runs, record);
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

/* Whether this node gives up its claim for the one that another node reports. Of two runs of which neither follows the
 * other, all nodes prefer a confirmed one, and then the lower number; so no two nodes can change in opposite ways. */
static bool yields(const struct runs *runs, const struct record *record, const struct run_report *report,
                   int64_t now_ms)
{
    const struct claim *claim = &record->claim;
    if (is_copy(record, &report->hello) || is_ahead(runs, record, &report->hello) ||
        is_occupied(record, report->run, now_ms)) {
        return false;
    }
    if (!has_claim(record, now_ms) || names(&report->hello, claim->hello.run)) {
        return true;
    }
    return !claim->is_confirmed && !names(&claim->hello, report->run) &&
           (report->is_confirmed || report->run < claim->hello.run);
}

static bool has_agreed(const struct claim *claim, uint64_t replica)
{
    for (size_t i = 0; i < claim->agreed_len; i++) {
        if (claim->agreed[i] == replica) {
            return true;
        }
    }
    return false;
}

void runs_hear(struct runs *runs, uint64_t from, const struct run_report *report, int64_t now_ms)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record *record = record_of(runs, report->replica);
    struct claim *claim = &record->claim;
    if (report->run == record->run) {
        record->is_asked = record->is_asked || !report->is_confirmed;
        runs->has_news = runs->has_news || !report->is_confirmed;
    } else if (report->is_firsthand && report->run != claim->hello.run && yields(runs, record, report, now_ms)) {
        set_claim(runs, record, &report->hello, now_ms);
    }
    if (report->run == claim->hello.run && !has_agreed(claim, from) && claim->agreed_len < LIMIT_PEERS) {
        claim->agreed[claim->agreed_len++] = from;
    }
    if (report->run == claim->hello.run && report->is_firsthand) {
        claim->news_ms = now_ms;
        note_start(runs, record, report->start);
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

void runs_hear_of_own(struct runs *runs)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    runs->news_ticks = RIVAL_TICKS;
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

void runs_link(struct runs *runs, const struct run_link *links, size_t len)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    for (size_t i = 0; i < runs->len; i++) {
        struct record *record = &runs->list[i];
        struct run_link link = {0};
        for (size_t k = 0; k < len; k++) {
            if (links[k].replica == record->replica) {
                link = links[k];
            }
        }
        if (record->linked != link.run) {
            record->linked = link.run;
            record->silent_ticks = 0;
            record->rival = 0;
            runs->has_news = true; /* a node that has just come within reach has missed the reports so far */
        }
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

void runs_tick(struct runs *runs)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    for (size_t i = 0; i < runs->len; i++) {
        struct record *record = &runs->list[i];
        record->claim.ticks++;
        if (record->linked != 0 && record->rival != 0 && record->silent_ticks == 0 &&
            ++record->rival_ticks == RIVAL_TICKS) {
            condemn(runs, record, record->rival);
        }
        record->silent_ticks += record->linked != 0 && record->silent_ticks < SILENT_TICKS;
        if (record->linked != 0 && record->rival != 0 && record->rival_ticks < RIVAL_TICKS) {
            record->is_asked = true; /* naming the trusted run makes it report at each tick */
        }
    }
    if (runs->news_ticks > 0) {
        runs->news_ticks--;
        runs->has_news = true;
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

/* Whether this node would trust the claim, if the witnesses agreed. */
static bool is_credible(const struct record *record, int64_t now_ms)
{
    return has_claim(record, now_ms) && record->claim.has_start &&
           !is_occupied(record, record->claim.hello.run, now_ms);
}

static bool is_answering(const struct runs *runs, uint64_t replica)
{
    for (size_t i = 0; i < runs->len; i++) {
        if (runs->list[i].replica == replica) {
            return runs->list[i].linked != 0 && runs->list[i].silent_ticks < WAIT_TICKS;
        }
    }
    return false;
}

bool runs_has_unconfirmed_claim(struct runs *runs, int64_t now_ms)
{
    bool found = false;
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    for (size_t i = 0; i < runs->len && !found; i++) {
        found = !runs->list[i].claim.is_confirmed && is_credible(&runs->list[i], now_ms);
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    return found;
}

void runs_confirm(struct runs *runs, const uint64_t *witnesses, size_t len, int64_t now_ms)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    for (size_t i = 0; i < runs->len; i++) {
        struct record *record = &runs->list[i];
        struct claim *claim = &record->claim;
        bool confirms = !claim->is_confirmed && is_credible(record, now_ms);
        for (size_t k = 0; k < len && confirms; k++) {
            confirms = witnesses[k] == record->replica || has_agreed(claim, witnesses[k]) ||
                       (claim->ticks >= WAIT_TICKS && !is_answering(runs, witnesses[k]));
        }
        claim->is_confirmed = claim->is_confirmed || confirms;
        runs->has_news = runs->has_news || confirms;
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

bool runs_reports(struct runs *runs, int64_t now_ms, void (*each)(void *ctx, const struct run_report *report),
                  void *ctx)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    for (size_t i = 0; i < runs->len; i++) {
        struct record *record = &runs->list[i];
        const struct claim *claim = &record->claim;
        if (is_credible(record, now_ms)) {
            bool is_firsthand = claim->is_firsthand && now_ms - claim->heard_ms < FIRSTHAND_MS;
            each(ctx, &(struct run_report){.replica = record->replica,
                                           .run = claim->hello.run,
                                           .is_confirmed = claim->is_confirmed,
                                           .is_firsthand = is_firsthand,
                                           .hello = claim->hello,
                                           .start = claim->start});
        } else if (record->is_asked) {
            each(ctx, &(struct run_report){.replica = record->replica, .run = record->run, .is_confirmed = true});
        }
        record->is_asked = false;
    }
    bool had_news = runs->has_news;
    runs->has_news = false;
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    return had_news;
}

bool runs_has_news(struct runs *runs)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    bool has_news = runs->has_news;
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    return has_news;
}

/* ---- this node's progress ---- */

void runs_note_start(struct runs *runs, unsigned partitions, uint64_t start)
{
    runs->progress = mem_zalloc(partitions * sizeof *runs->progress);
    runs->partitions = partitions;
    runs->start = start;
}

void runs_note_last_entry(struct runs *runs, uint64_t index)
{
    runs->began_with = index;
}

void runs_note_progress(struct runs *runs, unsigned partition, uint64_t progress)
{
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    if (progress > runs->progress[partition]) {
        if (runs->news_ticks == 0) {
            runs->news_ticks = 1;
        }
        runs->progress[partition] = progress;
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
}

struct run_progress runs_progress(struct runs *runs)
{
    struct run_progress progress = {.start = runs->start};
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    for (unsigned p = 0; p < runs->partitions; p++) {
        progress.now += runs->progress[p];
    }
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    return progress;
}

unsigned runs_changes(const struct runs *runs)
{
    return atomic_load_explicit(&runs->changes, memory_order_relaxed);
}

/* ---- the file ---- */

/* Lines of 16 digits, the newest run first, and a checksum. A run stands there twice while it is tentative: it has not
 * been proposed to the system partition, so later runs may forget it. Otherwise a crash loop would push out the run
 * that the cluster knows, which this node's state may not have yet. From data format 2 on, a line before the
 * checksum names an election timeout other than the default. */
static void pack(struct buf *text, const struct link_hello *own, bool records_timeout)
{
    buf_printf(text, "%016llx\n", (unsigned long long)own->run);
    for (unsigned i = 0; i < own->runs_before_len; i++) {
        buf_printf(text, "%016llx\n", (unsigned long long)own->runs_before[i]);
    }
    if (records_timeout && own->election_ms != UNNAMED_ELECTION_MS) {
        buf_printf(text, "election-timeout-ms %u\n", own->election_ms);
    }
    buf_printf(text, "crc32c %08x\n", crc32c(0, text->ptr, text->len));
}

static enum err parse(const char *text, struct link_hello *own, unsigned *election_ms)
{
    enum { LINE = 17 };
    unsigned long long run;
    unsigned crc;
    const char *at = text;
    for (; sscanf(at, "%16llx\n", &run) == 1 && strnlen(at, LINE) == LINE && at[LINE - 1] == '\n'; at += LINE) {
        if (own->runs_before_len == LINK_RUNS) {
            return ERR_CORRUPT;
        }
        own->runs_before[own->runs_before_len++] = run;
    }
    int len = 0;
    if (sscanf(at, "election-timeout-ms %5u\n%n", election_ms, &len) == 1) {
        at += len;
    }
    return sscanf(at, "crc32c %8x\n", &crc) == 1 && crc == crc32c(0, text, (size_t)(at - text)) ? OK : ERR_CORRUPT;
}

/* A group ignores votes for one election timeout after its start. That is too short if the previous run had a longer
 * timeout, because a leader may still hold a lease by that one. */
static void wait_for_old_leases(struct node *node, unsigned previous_ms)
{
    if (previous_ms > node->config.election_timeout_ms) {
        log_text(node->log, LOG_INFO, "waiting for leases of the previous election timeout", "%u ms", previous_ms);
        uv_sleep(previous_ms);
    }
}

static enum err store(const struct node *node, struct link_hello own)
{
    struct buf text = {0};
    node->runs->stored = own;
    pack(&text, &own, node->runs->records_timeout);
    enum err err = disk_replace(disk_posix(), node->config.data, "run", buf_bytes(&text));
    buf_free(&text);
    return err;
}

enum err runs_record_timeout(struct node *node)
{
    node->runs->records_timeout = true;
    return store(node, node->runs->stored);
}

/* Removes the previous run from the list if it was tentative, and returns it; else 0. */
static uint64_t take_tentative(struct link_hello *own)
{
    uint64_t run = own->runs_before[0];
    if (own->runs_before_len < 2 || own->runs_before[1] != run) {
        return 0;
    }
    own->runs_before_len -= 2;
    memmove(own->runs_before, own->runs_before + 2, own->runs_before_len * sizeof run);
    return run;
}

static enum err store_tentative(const struct node *node, struct link_hello own)
{
    memmove(own.runs_before + 1, own.runs_before, own.runs_before_len++ * sizeof own.run);
    own.runs_before[0] = own.run;
    return store(node, own);
}

/* A hello always names the run that this node's state knows. Two lines of the file are for the present run. */
static void follow(struct link_hello *own, uint64_t known)
{
    enum { KEPT_MAX = LINK_RUNS - 2 };
    if (own->runs_before_len > KEPT_MAX) {
        own->runs_before_len = KEPT_MAX;
    }
    if (known != 0 && !names(own, known)) {
        own->runs_before_len -= own->runs_before_len == KEPT_MAX;
        own->runs_before[own->runs_before_len++] = known;
    }
}

struct keep_run_job {
    struct job job;
    struct node *node;
};

static void keep_run(struct job *job)
{
    struct keep_run_job *keep = container_of(job, struct keep_run_job, job);
    struct runs *runs = keep->node->runs;
    atomic_store(&runs->state, store(keep->node, runs->own) == OK ? RUN_KEPT : RUN_TENTATIVE);
    free(keep);
}

/* Returns whether the run may be proposed. If not, the file is rewritten in the background. */
static bool ensure_kept(struct node *node)
{
    int state = RUN_TENTATIVE;
    if (atomic_compare_exchange_strong(&node->runs->state, &state, RUN_BEING_KEPT)) {
        struct keep_run_job *keep = mem_alloc(sizeof *keep);
        *keep = (struct keep_run_job){.job.work = keep_run, .node = node};
        CHECK(job_submit(node->io_thread, &keep->job));
    }
    return state == RUN_KEPT;
}

/* ---- this node ---- */

/* Reads the rows of TABLE_RUNS; each member has one. */
static enum err learn_all(struct runs *runs, struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_RUNS, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        uint64_t replica;
        struct run_row row = {0};
        if (key.len != sizeof replica || field_unpack(run_row_fields, value, &row) != OK) {
            return ERR_CORRUPT;
        }
        memcpy(&replica, key.ptr, sizeof replica);
        runs_learn(runs, replica, (uint64_t)row.run, (uint64_t)row.number, (uint64_t)row.holds);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err learn_from_state(struct node *node)
{
    struct state_reader *reader;
    TRY(state_reader_new(node->state, &reader));
    enum err err = state_reader_renew(reader);
    if (err == OK) {
        err = learn_all(node->runs, state_reader_rows(reader, 0));
    }
    state_reader_free(reader);
    return err;
}

enum err runs_begin(struct node *node, struct link_hello *hello)
{
    struct runs *runs = node->runs;
    char path[PATH_MAX];
    struct buf text = {0};
    unsigned previous_election_ms = UNNAMED_ELECTION_MS;
    TRY(learn_from_state(node));
    (void)snprintf(path, sizeof path, "%s/run", node->config.data);
    enum err err = disk_load(disk_posix(), path, FILE_MAX, &text);
    if (err == OK) {
        buf_add_char(&text, 0);
        err = parse((const char *)text.ptr, hello, &previous_election_ms);
    }
    buf_free(&text);
    if (err == ERR_CORRUPT || err == ERR_TOO_LARGE) { /* the state has the run that matters */
        log_text(node->log, LOG_WARN, "recreating a corrupt file", "%s", path);
        hello->runs_before_len = 0;
    } else if (err != OK && err != ERR_NOT_FOUND) {
        return err;
    }
    disk_path(node->config.data, RUNS_RECOVERED, path);
    runs->is_recovered = access(path, F_OK) == 0;
    if (err == ERR_NOT_FOUND || runs->is_recovered) {
        runs->start = RUNS_START_UNKNOWN; /* a new directory, or one whose losses the operator has accepted */
    }
    const struct record *own = record_of(runs, node->replica); /* no other thread runs yet */
    uint64_t previous = take_tentative(hello);
    follow(hello, own->run);
    hello->run_number = own->number + 1;
    hello->begins_at = runs->began_with;
    bool has_peers = node->config.join[0] != 0 || runs->len > 1; /* a single node proposes its run at once */
    bool is_tentative = has_peers && hello->runs_before_len > 0;
    wait_for_old_leases(node, is_tentative ? previous_election_ms : 0);
    runs->records_timeout = format_is_current(node->config.data);
    atomic_store(&runs->state, is_tentative ? RUN_TENTATIVE : RUN_KEPT);
    err = is_tentative ? store_tentative(node, *hello) : store(node, *hello);
    if (previous != 0) { /* a peer may still believe its claim */
        hello->runs_before[hello->runs_before_len++] = previous;
    }
    runs->own = *hello;
    return err;
}

bool runs_names_copy(const char *why)
{
    return strncmp(why, COPY_WORDS, sizeof COPY_WORDS - 1) == 0;
}

bool runs_read_refusal(const char *reason, struct run_refusal *out)
{
    /* Without LINK_REFUSED the words are our own, about a peer. */
    static const char words[] = LINK_REFUSED COPY_WORDS REFUSER_WORDS;
    _Static_assert(sizeof words + sizeof LOST_LOG_WORDS + 16 <= LINK_REASON_BYTES, "a link cuts nothing");
    if (strncmp(reason, words, sizeof words - 1) != 0) {
        return false;
    }
    char *end;
    out->run = strtoull(reason + sizeof words - 1, &end, 16);
    out->is_for_lost_log = strcmp(end, LOST_LOG_WORDS) == 0;
    return true;
}

void runs_set_copy(struct runs *runs)
{
    atomic_store(&runs->copy, true);
}

bool runs_is_copy(const struct runs *runs)
{
    return atomic_load_explicit(&runs->copy, memory_order_relaxed);
}

static void fill(const struct node *node, uint64_t holds, struct run_in *out)
{
    const struct runs *runs = node->runs;
    *out = (struct run_in){0};
    FIELD_SET(run_fields, out, struct run_in, replica, bytes_of(&node->replica, sizeof node->replica));
    FIELD_SET(run_fields, out, struct run_in, run, (int64_t)runs->own.run);
    FIELD_SET(run_fields, out, struct run_in, before,
              bytes_of(runs->own.runs_before, runs->own.runs_before_len * sizeof *runs->own.runs_before));
    FIELD_SET(run_fields, out, struct run_in, holds, (int64_t)holds);
}

/* Fills in, every HOLDS_MS, the entries that this node has. Only other members need to know them. */
static bool tell_holds(const struct node *node, const struct runs_view *view, int64_t now_ms, struct run_in *out)
{
    struct runs *runs = node->runs;
    if (now_ms - runs->held_ms < HOLDS_MS) {
        return false;
    }
    bool tells = runs->held != 0 && view->has_others;
    fill(node, runs->held, out);
    runs->held_ms = now_ms;
    runs->held = view->applied;
    return tells;
}

static void end_recovery(struct node *node)
{
    if (node->runs->is_recovered) {
        char path[PATH_MAX];
        disk_path(node->config.data, RUNS_RECOVERED, path);
        enum err err = disk_posix()->remove(disk_posix(), path);
        node->runs->is_recovered = err != OK && err != ERR_NOT_FOUND;
    }
}

bool runs_tend(struct node *node, struct rows *rows, const struct runs_view *view, struct run_in *out)
{
    struct runs *runs = node->runs;
    int64_t now_ms = clock_boot_ms(node->clock);
    (void)learn_all(runs, rows);
    runs_note_current(runs, view->is_current, now_ms);
    CHECK(pthread_mutex_lock(&runs->lock) == 0);
    struct record own = *record_of(runs, node->replica);
    CHECK(pthread_mutex_unlock(&runs->lock) == 0);
    if (runs_is_copy(runs)) {
        return false;
    }
    if (own.run == runs->own.run) {
        end_recovery(node);
        return tell_holds(node, view, now_ms, out);
    }
    if (!is_successor(&own, &runs->own)) {
        runs_set_copy(runs);
        log_text(node->log, LOG_ERROR, "rejecting requests: the data directory is a copy, or was rolled back",
                 "the cluster has recorded another process as this node; /readyz says what to do");
        return false;
    }
    if (!view->is_member || !view->has_leader || now_ms - runs->asked_ms < ASK_MS || !ensure_kept(node)) {
        return false;
    }
    runs->asked_ms = now_ms;
    fill(node, runs->own.begins_at, out);
    return true;
}
