/* Nodes in virtual time. Each has a boot clock and a wall clock of its own. Every node that is allowed to writes to the
 * log of three partitions, and the test checks the stamps. */
#include "node/time/cluster_time.h"
#include "node/time/dates.h"
#include "tests/support/test.h"

enum {
    NODES = 5,
    PARTITIONS = 3,
    STEP_MS = 20,
    SAY_MS = 100,
    QUIET_MS = 8000,
    MESSAGES = 4096,
    MINUTE_MS = 60000,
    HOUR_MS = 3600000
};
static const int64_t began_ms = 1700000000000, year_ms = 365LL * 24 * HOUR_MS;

struct sim_node {
    struct cluster_time *time; /* NULL: the node is down */
    int64_t until_ms;          /* the end of its fault (down, stopped or halted); 0: it runs */
    bool halted;               /* its boot clock stands still too */
    int64_t boot_at, ppm;      /* its boot clock is (now - boot_at) * (1 + ppm) + boot_off */
    int64_t boot_off, halted_at;
    int64_t wall_off, wall_until_ms;
    int64_t say_ms, elected_ms;
    int64_t newest_ms; /* the newest stamp in its log */
    int64_t base;      /* from its time to its boot clock, when the node ended */
    int64_t lost_ms;
    bool saved; /* base is known, and the machine did not start again */
    uint64_t has[PARTITIONS];
};

struct sim_message {
    int64_t due_ms; /* 0: there is none */
    unsigned from, to;
    struct clock_word word;
};

struct sim {
    struct random random;
    int64_t now;
    uint64_t seed;
    unsigned len;
    bool outages;  /* faults may hit all nodes; otherwise only a minority */
    unsigned pace; /* makes faults longer and rarer */
    struct sim_node nodes[NODES];
    struct sim_message messages[MESSAGES];
    unsigned messages_len;
    int64_t cut_until[NODES][NODES];
    unsigned leader[PARTITIONS];
    uint64_t last[PARTITIONS];
    int64_t newest[PARTITIONS];
    int64_t entries;
    int64_t least, most; /* of stamp minus real time, over all entries */
    int64_t outage_ms;   /* time with faults in more than a minority, and until the nodes agree again */
    int64_t outage_until;
    struct dates dates;
    int64_t looked, ticked;
};

static int64_t between(struct sim *sim, int64_t low, int64_t high)
{
    return low + (int64_t)below(&sim->random, (uint64_t)(high - low + 1));
}

static int64_t boot_of(const struct sim *sim, const struct sim_node *node)
{
    int64_t now = node->halted ? node->halted_at : sim->now;
    return (now - node->boot_at) + (now - node->boot_at) * node->ppm / 1000000 + node->boot_off;
}

static int64_t wall_of(const struct sim *sim, const struct sim_node *node)
{
    return began_ms + sim->now + (sim->now < node->wall_until_ms ? node->wall_off : 0);
}

static bool runs(const struct sim *sim, unsigned n)
{
    return sim->nodes[n].time != NULL && sim->nodes[n].until_ms == 0;
}

static bool reach(const struct sim *sim, unsigned a, unsigned b)
{
    return a == b || (runs(sim, a) && runs(sim, b) && sim->now >= sim->cut_until[a < b ? a : b][a < b ? b : a]);
}

static void set_voters(const struct sim *sim, const struct sim_node *node)
{
    uint64_t voters[NODES];
    for (unsigned i = 0; i < sim->len; i++) {
        voters[i] = i + 1;
    }
    cluster_time_set_voters(node->time, voters, sim->len, boot_of(sim, node));
}

/* The process or the machine was off. After the machine was off, only the log says what time it was. */
static void start(struct sim *sim, unsigned n)
{
    struct sim_node *node = &sim->nodes[n];
    int64_t boot_ms = boot_of(sim, node);
    node->time =
        cluster_time_new(n + 1, node->newest_ms, node->saved ? boot_ms + node->base : 0, node->lost_ms, boot_ms);
    set_voters(sim, node);
}

/* As clocks.c does whenever it sends a message to the others. */
static void note(const struct sim *sim, struct sim_node *node)
{
    int64_t boot_ms = boot_of(sim, node);
    if (cluster_time_is_agreed(node->time, boot_ms)) {
        node->base = cluster_time_now(node->time, boot_ms) - boot_ms;
        node->lost_ms = cluster_time_lost_ms(node->time);
        node->saved = true;
    }
}

static void stop(struct sim_node *node)
{
    cluster_time_free(node->time);
    node->time = NULL;
}

/* The others give up their connections to a silent node after a second. The node still reads later what they sent
 * before that. */
static void deliver(struct sim *sim)
{
    for (unsigned i = 0; i < sim->messages_len; i++) {
        struct sim_message *m = &sim->messages[i];
        struct sim_node *to = &sim->nodes[m->to];
        bool lost = to->time == NULL || (to->until_ms != 0 && sim->now - m->due_ms > 1000);
        if (m->due_ms <= sim->now && !lost && to->until_ms == 0) {
            cluster_time_hear(to->time, m->from + 1, &m->word, boot_of(sim, to));
            lost = true;
        }
        if (lost) {
            sim->messages[i--] = sim->messages[--sim->messages_len];
        }
    }
}

static void say(struct sim *sim, unsigned n)
{
    struct sim_node *node = &sim->nodes[n];
    node->say_ms = sim->now + SAY_MS;
    set_voters(sim, node);
    for (unsigned to = 0; to < sim->len; to++) {
        if (to != n && reach(sim, n, to) && sim->messages_len < MESSAGES) {
            struct sim_message *m = &sim->messages[sim->messages_len++];
            int64_t way = below(&sim->random, 20) == 0 ? between(sim, 1, 900) : between(sim, 0, 40);
            *m = (struct sim_message){.due_ms = sim->now + way, .from = n, .to = to};
            cluster_time_say(node->time, to + 1, wall_of(sim, node), boot_of(sim, node), &m->word);
        }
    }
    note(sim, node);
}

/* Whether the node reaches a majority and none of those has more in its log. A node that was halted must be elected
 * first; by then it has heard the others. */
static bool can_lead(const struct sim *sim, unsigned n, unsigned p)
{
    unsigned reached = 0;
    uint64_t most = 0;
    for (unsigned i = 0; i < sim->len && runs(sim, n); i++) {
        if (reach(sim, n, i)) {
            reached++;
            most = sim->nodes[i].has[p] > most ? sim->nodes[i].has[p] : most;
        }
    }
    return reached > sim->len / 2 && sim->nodes[n].has[p] == most && sim->now >= sim->nodes[n].elected_ms;
}

/* As partition.c does. */
static void write_entry(struct sim *sim, unsigned p)
{
    unsigned n = sim->leader[p];
    if (!can_lead(sim, n, p) || below(&sim->random, 200) == 0) {
        n = (unsigned)below(&sim->random, sim->len);
        sim->leader[p] = can_lead(sim, n, p) ? n : sim->leader[p];
    }
    struct sim_node *node = &sim->nodes[n];
    if (!can_lead(sim, n, p) || !cluster_time_is_agreed(node->time, boot_of(sim, node))) {
        return;
    }
    int64_t stamp = cluster_time_now(node->time, boot_of(sim, node));
    stamp = stamp > sim->newest[p] ? stamp : sim->newest[p];
    sim->newest[p] = stamp;
    sim->last[p]++;
    for (unsigned i = 0; i < sim->len; i++) {
        if (reach(sim, n, i)) {
            sim->nodes[i].has[p] = sim->last[p];
            for (unsigned q = 0; q < PARTITIONS; q++) { /* it gets the entries that the others have */
                sim->nodes[i].newest_ms =
                    sim->newest[p] > sim->nodes[i].newest_ms ? sim->newest[p] : sim->nodes[i].newest_ms;
            }
        }
    }
    int64_t slow = stamp - sim->now + sim->now / 1000, fast = stamp - sim->now - sim->now / 1000;
    sim->least = sim->entries == 0 || fast < sim->least ? fast : sim->least;
    sim->most = sim->entries == 0 || slow > sim->most ? slow : sim->most;
    if (fast > sim->least + 2000) {
        fail_msg("SEED=%llu, %u nodes: at %lld ms time was %lld ms too fast", (unsigned long long)sim->seed, sim->len,
                 (long long)sim->now, (long long)(fast - sim->least));
    }
    if (slow < sim->most - 2000 - sim->outage_ms * 21 / 20) {
        fail_msg("SEED=%llu, %u nodes: at %lld ms time was %lld ms too slow, the outage was %lld",
                 (unsigned long long)sim->seed, sim->len, (long long)sim->now, (long long)(sim->most - slow),
                 (long long)sim->outage_ms);
    }
    sim->entries++;
}

/* The leader of the first partition keeps the dates. */
static void keep_dates(struct sim *sim)
{
    const struct sim_node *node = &sim->nodes[sim->leader[0]];
    struct clock_view walls[NODES];
    if (!can_lead(sim, sim->leader[0], 0) || sim->now < sim->looked + 1000) {
        return;
    }
    int64_t boot_ms = boot_of(sim, node), was = sim->dates.offset_ms;
    size_t len = cluster_time_walls(node->time, wall_of(sim, node), boot_ms, walls, NODES);
    size_t majority = cluster_time_majority(node->time);
    if (len < majority) {
        return;
    }
    sim->looked = sim->now;
    int64_t lost_ms = cluster_time_lost_ms(node->time);
    bool settled = sim->dates.settled && sim->dates.lost_ms == lost_ms;
    (void)dates_follow(&sim->dates, walls, len, majority, lost_ms, boot_ms);
    if (settled) {
        assert_int_equal(was, sim->dates.offset_ms);
    }
    if (sim->now >= sim->ticked + DATES_EVERY_MS) {
        sim->ticked = sim->now;
        dates_slew(&sim->dates, walls, len, majority);
    }
    int64_t off_ms = cluster_time_now(node->time, boot_ms) + sim->dates.offset_ms - began_ms - sim->now;
    if (!sim->outages && llabs(off_ms) > 2000 + sim->now / 500) {
        fail_msg("SEED=%llu, %u nodes: at %lld ms the date was off by %lld ms", (unsigned long long)sim->seed, sim->len,
                 (long long)sim->now, (long long)off_ms);
    }
}

/* ---- faults ---- */

/* The number of nodes and links with a fault. */
static unsigned faults(const struct sim *sim)
{
    unsigned count = 0;
    for (unsigned n = 0; n < sim->len; n++) {
        count += !runs(sim, n);
        for (unsigned other = n + 1; other < sim->len; other++) {
            count += sim->now < sim->cut_until[n][other];
        }
    }
    return count;
}

static int64_t any_duration(struct sim *sim)
{
    static const int64_t most[] = {50, 900, 3000, 20000, 200000};
    return between(sim, 1, most[below(&sim->random, 5)] * sim->pace);
}

static bool any_is_halted(const struct sim *sim)
{
    for (unsigned n = 0; n < sim->len; n++) {
        if (sim->nodes[n].halted || sim->now < sim->nodes[n].elected_ms) {
            return true;
        }
    }
    return false;
}

static void strike(struct sim *sim, unsigned n)
{
    struct sim_node *node = &sim->nodes[n];
    int64_t until = sim->now + any_duration(sim);
    switch (below(&sim->random, 6)) {
    case 0: /* the machine is switched off */
        stop(node);
        node->until_ms = until;
        return;
    case 1: /* stopped, or suspended */ node->until_ms = until; return;
    case 2: /* the host halts it: it does not know this, and the others must be there to tell it */
        if (faults(sim) > 0 || sim->len < 3) {
            return;
        }
        node->halted_at = sim->now;
        node->halted = true;
        node->until_ms = until;
        return;
    case 3:                                     /* its boot clock jumps */
        if (faults(sim) == 0 && sim->len > 2) { /* with two nodes nobody can know whose clock jumped */
            node->boot_off += between(sim, 0, 2) == 0 ? between(sim, 1, 900) : between(sim, 1000, year_ms);
        }
        return;
    default: { /* A cable is unplugged. Not if all may be off: two halves that begin anew differ by their logs' age */
        unsigned other = (unsigned)below(&sim->random, sim->len);
        if (other != n && !sim->outages) {
            sim->cut_until[other < n ? other : n][other < n ? n : other] = until;
        }
    }
    }
}

static void heal(struct sim *sim)
{
    for (unsigned n = 0; n < sim->len; n++) {
        struct sim_node *node = &sim->nodes[n];
        if (node->until_ms == 0 || sim->now < node->until_ms) {
            continue;
        }
        node->until_ms = 0;
        if (node->halted) {
            node->halted = false;
            node->elected_ms = sim->len > 1 ? sim->now + 1000 : 0;
            node->boot_at += sim->now - node->halted_at;
        }
        if (node->time == NULL) {
            if (below(&sim->random, 2) == 0) {
                node->saved = false;
                node->boot_at = sim->now - between(sim, 1000, 20000);
                node->boot_off = 0;
            }
            start(sim, n);
        }
    }
}

static void jump_walls(struct sim *sim)
{
    static const int64_t sizes[] = {50, 400, 5000, HOUR_MS, 8LL * 24 * HOUR_MS, 3650LL * 24 * HOUR_MS};
    int64_t size = sizes[below(&sim->random, 6)] * (below(&sim->random, 2) == 0 ? 1 : -1), until = any_duration(sim);
    for (unsigned n = 0, left = 1 + (unsigned)below(&sim->random, sim->len); n < sim->len && left > 0; n++, left--) {
        sim->nodes[n].wall_off = size;
        sim->nodes[n].wall_until_ms = sim->now + until;
    }
}

static void end_faults(struct sim *sim)
{
    for (unsigned n = 0; n < sim->len; n++) {
        sim->nodes[n].until_ms = sim->nodes[n].until_ms != 0 ? sim->now : 0;
        for (unsigned other = n + 1; other < sim->len; other++) {
            sim->cut_until[n][other] = 0;
        }
    }
}

static void check_all_agree(const struct sim *sim)
{
    int64_t low = INT64_MAX, high = 0;
    for (unsigned n = 0; n < sim->len; n++) {
        int64_t boot_ms = boot_of(sim, &sim->nodes[n]), now_ms = cluster_time_now(sim->nodes[n].time, boot_ms);
        assert_true(cluster_time_is_agreed(sim->nodes[n].time, boot_ms));
        low = now_ms < low ? now_ms : low;
        high = now_ms > high ? now_ms : high;
    }
    assert_in_range(high - low, 0, 1000);
}

/* outages: faults may hit any number of nodes at a time; otherwise fewer than half. */
static void run(struct sim *sim, uint64_t seed, unsigned len, bool outages, unsigned pace)
{
    int64_t for_ms = (outages ? 10LL : 5LL) * MINUTE_MS * pace;
    *sim = (struct sim){.seed = seed, .len = len, .outages = outages, .pace = pace};
    int64_t entries = 0;
    random_init_seed(&sim->random, seed);
    sim->dates = (struct dates){.settled_ms = INT64_MIN / 4};
    for (unsigned n = 0; n < len; n++) {
        sim->nodes[n].boot_at = -between(sim, 400000, 4000000);
        sim->nodes[n].ppm = between(sim, -400, 400);
        start(sim, n);
    }
    for (sim->now = 0; sim->now < for_ms + QUIET_MS; sim->now += STEP_MS) {
        if (sim->now == for_ms) {
            end_faults(sim);
            entries = sim->entries;
        }
        heal(sim);
        deliver(sim);
        for (unsigned n = 0; n < len; n++) {
            if (runs(sim, n) && sim->now >= sim->nodes[n].say_ms) {
                say(sim, n);
            }
        }
        if (sim->entries == 0) { /* the founder begins when it has heard a majority */
            cluster_time_begin(sim->nodes[0].time, began_ms, boot_of(sim, &sim->nodes[0]));
        }
        unsigned struck = faults(sim), minority = (len - 1) / 2;
        sim->outage_until = struck > minority ? sim->now + 4000 : sim->outage_until;
        sim->outage_ms += sim->now < sim->outage_until ? STEP_MS : 0;
        for (unsigned p = 0; p < PARTITIONS; p++) {
            if (below(&sim->random, 5) == 0) {
                write_entry(sim, p);
            }
        }
        keep_dates(sim);
        if (sim->now > 3000 && sim->now < for_ms && below(&sim->random, 250 * pace) == 0 &&
            struck < (outages && !any_is_halted(sim) ? 2 * len : minority)) {
            unsigned n = (unsigned)below(&sim->random, len);
            if (runs(sim, n)) {
                strike(sim, n);
            }
        }
        if (sim->now > 3000 && below(&sim->random, 500 * pace) == 0) {
            jump_walls(sim);
        }
    }
    assert_true(sim->entries > entries + 100);
    check_all_agree(sim);
    for (unsigned n = 0; n < len; n++) {
        stop(&sim->nodes[n]);
    }
}

static void run_many(const char *test, int usual, bool outages, unsigned pace)
{
    unsigned runs = (unsigned)test_runs(usual);
    uint64_t seed = test_seed(test);
    struct sim *sim = malloc(sizeof *sim);
    for (unsigned i = 0; i < runs; i++) {
        run(sim, seed + i, 1 + (unsigned)(seed + i) % NODES, outages, pace);
    }
    free(sim);
}

static void test_minority_is_struck(void **state)
{
    (void)state;
    run_many(__func__, 10, false, 1);
}

static void test_anybody_is_struck(void **state)
{
    (void)state;
    run_many(__func__, 10, true, 1);
}

/* Clocks are wrong, and nodes are away, for up to an hour. */
static void test_faults_are_long(void **state)
{
    (void)state;
    run_many(__func__, 2, false, 18);
    run_many(__func__, 1, true, 18);
}

static void test_a_learner_of_one_voter_catches_up(void **state)
{
    const uint64_t voter = 1;
    struct cluster_time *time = cluster_time_new(2, 0, 0, 0, 1000);
    (void)state;
    cluster_time_set_voters(time, &voter, 1, 1000);
    cluster_time_hear(time, voter, &(struct clock_word){.now_ms = began_ms, .answer_ms = 1000, .agreed = true}, 1200);
    assert_int_equal(cluster_time_now(time, 1200), began_ms); /* that message took 200 ms */
    cluster_time_hear(time, voter, &(struct clock_word){.now_ms = began_ms + 300, .answer_ms = 1300, .agreed = true},
                      1300);
    assert_int_equal(cluster_time_now(time, 1300), began_ms + 300);
    cluster_time_free(time);
}

/* ---- a node returns to a majority that has continued ---- */

/* All boot clocks show `boot_ms`, but that of the last node, which returns, gains `ppm`. Messages take no time. */
struct script {
    struct cluster_time *times[NODES]; /* NULL: the node is down */
    unsigned len, voters;              /* the first nodes are the voters */
    int64_t boot_ms, ppm;
    bool is_mute, is_deaf; /* the last node */
};

static int64_t script_boot_ms(const struct script *script, unsigned n)
{
    return script->boot_ms + (n == script->len - 1 ? script->boot_ms * script->ppm / 1000000 : 0);
}

static int64_t script_now(const struct script *script, unsigned n)
{
    return cluster_time_now(script->times[n], script_boot_ms(script, n));
}

static void script_start(struct script *script, unsigned n, int64_t logged_ms)
{
    cluster_time_free(script->times[n]);
    script->times[n] = cluster_time_new(n + 1, logged_ms, 0, 0, script_boot_ms(script, n));
}

static void script_send(struct script *script, unsigned from, unsigned to)
{
    const unsigned last = script->len - 1;
    struct clock_word word;
    if (from != to && script->times[from] != NULL && script->times[to] != NULL && !(from == last && script->is_mute) &&
        !(to == last && script->is_deaf)) {
        cluster_time_say(script->times[from], to + 1, 0, script_boot_ms(script, from), &word);
        cluster_time_hear(script->times[to], from + 1, &word, script_boot_ms(script, to));
    }
}

static void script_step(struct script *script, int64_t ms)
{
    static const uint64_t voters[NODES] = {1, 2, 3, 4, 5};
    script->boot_ms += ms;
    for (unsigned n = 0; n < script->len; n++) {
        if (script->times[n] != NULL) {
            cluster_time_set_voters(script->times[n], voters, script->voters, script_boot_ms(script, n));
        }
    }
}

/* The last node speaks first, before it can have heard the others. */
static void script_run(struct script *script, int64_t ms)
{
    const int64_t step_ms = ms > MINUTE_MS ? 900 : SAY_MS;
    for (int64_t until_ms = script->boot_ms + ms; script->boot_ms < until_ms;) {
        script_step(script, step_ms);
        for (unsigned i = script->len * script->len; i-- > 0;) {
            script_send(script, i / script->len, i % script->len);
        }
    }
}

/* The last node becomes a voter, and its links work. It must take the others' time, and not they its. */
static void script_check_return(struct script *script)
{
    const unsigned last = script->len - 1;
    const int64_t base = script_now(script, 0) - script->boot_ms;
    assert_true(cluster_time_is_agreed(script->times[0], script->boot_ms));
    script->is_mute = script->is_deaf = false;
    script->voters = script->len;
    for (int round = 0; round < 50; round++) {
        script_run(script, SAY_MS);
        for (unsigned n = 0; n < last; n++) {
            assert_in_range(llabs(script_now(script, n) - script->boot_ms - base), 0, 5);
        }
    }
    assert_in_range(llabs(script_now(script, last) - script->boot_ms - base), 0, 5);
    for (unsigned n = script->len; n-- > 0;) {
        assert_true(cluster_time_is_agreed(script->times[n], script_boot_ms(script, n)));
        assert_int_equal(cluster_time_lost_ms(script->times[n]), cluster_time_lost_ms(script->times[0]));
        cluster_time_free(script->times[n]);
    }
}

static const int64_t outages_ms[] = {1000, 5500, 3LL * HOUR_MS};

/* The last node has started from its log, and has counted the time in which the others were off. */
static void script_outage(struct script *script, int64_t outage_ms)
{
    script_start(script, script->len - 1, began_ms);
    script_run(script, outage_ms);
    for (unsigned n = 0; n < script->len - 1; n++) {
        script_start(script, n, began_ms);
    }
    script_step(script, SAY_MS);
}

/* The last node hears the others before they agree, but they get no answer from it. */
static void script_ask_all(struct script *script)
{
    for (unsigned n = 0; n < script->len - 1; n++) {
        script_send(script, script->len - 1, n);
        script_send(script, n, script->len - 1);
    }
}

static void test_a_promoted_learner_does_not_move_the_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(outages_ms); i++) {
        struct script script = {.len = 5, .voters = 4, .boot_ms = 1000};
        script_outage(&script, outages_ms[i]);
        script_ask_all(&script);
        assert_false(cluster_time_is_agreed(script.times[4], script.boot_ms)); /* it may lead another partition */
        script_run(&script, 2000);
        assert_in_range(llabs(script_now(&script, 4) - script_now(&script, 0)), 0, 5);
        script_check_return(&script);
    }
}

static void test_a_voter_that_was_cut_off_does_not_move_the_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < 4 * ARRAY_LEN(outages_ms); i++) {
        const unsigned len = i % 2 == 0 ? 3 : 5;
        struct script script = {.len = len, .voters = len, .boot_ms = 1000};
        script_outage(&script, outages_ms[i / 4]);
        if (i % 4 >= 2) { /* it then continues from its own log too */
            script_ask_all(&script);
        }
        script.is_mute = script.is_deaf = true;
        script_run(&script, 5000);
        script_check_return(&script);
    }
}

static void test_a_fast_clock_that_was_cut_off_does_not_move_the_time(void **state)
{
    (void)state;
    struct script script = {.len = 3, .voters = 3, .boot_ms = 1000, .ppm = 200};
    script_outage(&script, SAY_MS);
    script_run(&script, 2000);
    script.is_mute = script.is_deaf = true;
    script_run(&script, 5LL * HOUR_MS);
    assert_true(script_now(&script, 2) - script_now(&script, 0) > 3000);
    script.is_mute = false; /* the others hear it first, as an answer to an old question */
    script_run(&script, SAY_MS);
    assert_true(script_now(&script, 2) - script_now(&script, 0) > 3000);
    script_check_return(&script);
}

/* The dates follow the wall clocks after an outage only if that number rises. */
static void test_each_outage_raises_lost_ms(void **state)
{
    const uint64_t voter = 1;
    struct cluster_time *time = cluster_time_new(voter, began_ms, 0, began_ms + HOUR_MS, 1000);
    (void)state;
    cluster_time_set_voters(time, &voter, 1, 1000);
    assert_true(cluster_time_lost_ms(time) > began_ms + HOUR_MS);
    cluster_time_free(time);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_minority_is_struck),
                                       cmocka_unit_test(test_anybody_is_struck),
                                       cmocka_unit_test(test_faults_are_long),
                                       cmocka_unit_test(test_a_learner_of_one_voter_catches_up),
                                       cmocka_unit_test(test_a_promoted_learner_does_not_move_the_time),
                                       cmocka_unit_test(test_a_voter_that_was_cut_off_does_not_move_the_time),
                                       cmocka_unit_test(test_a_fast_clock_that_was_cut_off_does_not_move_the_time),
                                       cmocka_unit_test(test_each_outage_raises_lost_ms)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
