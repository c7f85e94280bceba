#include "cluster/raft_group_engine.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/base/limits.h"

static bool is_sole_voter_of(const struct raft_configuration *c, uint64_t replica)
{
    unsigned voters = 0;
    bool self = false;
    for (unsigned i = 0; i < c->n; i++) {
        voters += c->servers[i].role == RAFT_VOTER;
        self = self || (c->servers[i].role == RAFT_VOTER && c->servers[i].id == replica);
    }
    return self && voters == 1;
}

bool raft_group_is_sole_voter(const struct raft_group *group)
{
    return is_sole_voter_of(&group->raft.configuration, group->options.replica);
}

uint64_t raft_group_term_at(const struct raft_group *group, uint64_t index)
{
    const struct raft_trail *trail = &group->raft.trail;
    for (unsigned i = trail->front; index > trail->offset && i != trail->back; i = (i + 1) % trail->size) {
        if (index <= trail->records[i].index) {
            return trail->records[i].term;
        }
    }
    return index == trail->snapshot.index ? trail->snapshot.term : 0;
}

/* ---- effects ---- */

static void write_hard_state(struct raft_group *group, uint64_t term, uint64_t vote)
{
    raft_group_entries_hard_state(&group->entries);
    group->hard_number = group->entries.number;
    group->options.ops->hard_state(group->options.ctx, group, term, vote);
}

/* G2: the engine lets a sole voter elect itself without a new term; entries of the old term that it
 * had proposed and lost could then be replaced under the same index and term. So it takes a new
 * term first, and votes for itself, in the log ahead of everything that follows. */
static void guard_sole_voter_term(struct raft_group *group)
{
    group->raft.current_term++;
    group->raft.voted_for = group->options.replica;
    write_hard_state(group, group->raft.current_term, group->raft.voted_for);
}

uint64_t raft_group_appliable_index(const struct raft_group *group)
{
    uint64_t commit = raft_commit_index(&group->raft);
    return commit < group->persisted ? commit : group->persisted;
}

/* A majority has synced a committed entry, so a command need not wait for this replica's disk. A membership does. So
 * does the first entry of each term: after a crash, the log then has an entry of the term that was applied last, which
 * shows how much of it is committed (storage/applied_file.h). */
static bool may_apply_unsynced(const struct raft_group *group, const struct raft_group_entry *entry)
{
    const struct raft_group_ops *ops = group->options.ops;
    return entry->kind == ENTRY_COMMAND && entry->term == group->handed_term &&
           entry->index - group->persisted <= LIMIT_INFLIGHT_ENTRIES && ops->applies_unsynced != NULL &&
           ops->applies_unsynced(group->options.ctx);
}

/* Committed entries go to apply, in order. */
void raft_group_hand_out(struct raft_group *group)
{
    if (group->installing) {
        return;
    }
    uint64_t upto = MIN(raft_commit_index(&group->raft), group->entries.last);
    while (group->handed < upto) {
        const struct raft_group_entry *entry = raft_group_entries_find(&group->entries, group->handed + 1);
        CHECK(entry != NULL);
        if (entry->index > group->persisted && !may_apply_unsynced(group, entry)) {
            return;
        }
        if (group->options.ops->holds != NULL && group->options.ops->holds(group->options.ctx, group, entry)) {
            return;
        }
        group->handed++;
        group->handed_term = entry->term;
        group->options.ops->apply(group->options.ctx, group, entry);
    }
}

static void take_entries(struct raft_group *group, const struct raft_update *update)
{
    CHECK(update->entries.index > group->handed);
    group->taken_index = update->entries.index;
    if (update->entries.index <= group->persisted) {
        group->persisted = update->entries.index - 1; /* replaced */
    }
    for (unsigned i = 0; i < update->entries.n; i++) {
        const struct raft_entry *raw = &update->entries.batch[i];
        uint64_t index = update->entries.index + i;
        if (raft_state(&group->raft) == RAFT_LEADER && group->own_index == 0) {
            group->own_index = index;
        }
        struct raft_group_entry entry = {index, raw->term, (uint8_t)raw->type, bytes_of(raw->buf.base, raw->buf.len)};
        group->options.ops->append(group->options.ctx, group, raft_group_entries_append(&group->entries, entry));
    }
}

static void update_role(struct raft_group *group)
{
    bool leader = raft_state(&group->raft) == RAFT_LEADER;
    if (leader != group->leader) {
        group->leader = leader;
        group->options.ops->role(group->options.ctx, group, leader);
    }
}

/* A leader may serve what it finds in its log only when it knows that it is committed. */
static void note_election(struct raft_group *group, bool was_leader, uint64_t last_before)
{
    if (!was_leader && raft_state(&group->raft) == RAFT_LEADER) {
        group->leader_floor = last_before;
        group->own_index = 0;
        group->timeouts.elected_ns = group->now_ns;
    }
}

static void copy_configuration(const struct raft_configuration *from, struct raft_configuration *to)
{
    struct raft_buffer encoded;
    CHECK(raft_configuration_encode(from, &encoded) == 0);
    raft_configuration_init(to);
    CHECK(raft_configuration_decode(&encoded, to) == 0);
    raft_free(encoded.base);
}

/* G13: a membership is proposed only once the one before is committed. A follower may receive it before
 * it has learned of that commit; the engine would forget the one between, and roll back beyond it. */
static void settle_superseded(struct raft_group *group, uint64_t index, struct raft_configuration *superseded)
{
    struct raft *raft = &group->raft;
    if (GUARD(13) && index != 0 && raft->configuration_uncommitted_index > index) {
        raft_configuration_close(&raft->configuration_committed);
        raft->configuration_committed = *superseded;
        raft->configuration_committed_index = index;
        return;
    }
    raft_configuration_close(superseded);
}

static int step_once(struct raft_group *group, struct raft_event *event)
{
    struct raft_update update;
    struct raft_configuration before = {NULL, 0};
    uint64_t uncommitted = group->raft.configuration_uncommitted_index;
    bool was_leader = raft_state(&group->raft) == RAFT_LEADER;
    uint64_t last_before = event->type == RAFT_START ? 0 : raft_last_index(&group->raft);
    event->time = raft_group_now_ms(group);
    if (uncommitted != 0 && event->type == RAFT_RECEIVE) {
        copy_configuration(&group->raft.configuration, &before);
    }
    int rc = raft_step(&group->raft, event, &update);
    settle_superseded(group, event->type == RAFT_RECEIVE ? uncommitted : 0, &before);
    if (rc != 0) {
        return rc;
    }
    if ((update.flags & (RAFT_UPDATE_CURRENT_TERM | RAFT_UPDATE_VOTED_FOR)) != 0) {
        write_hard_state(group, raft_current_term(&group->raft), raft_voted_for(&group->raft));
    }
    note_election(group, was_leader, event->type == RAFT_START ? raft_last_index(&group->raft) : last_before);
    if ((update.flags & RAFT_UPDATE_ENTRIES) != 0) {
        take_entries(group, &update);
    }
    if ((update.flags & RAFT_UPDATE_SNAPSHOT) != 0) {
        group->installing = true;
        group->install = update.snapshot.metadata;
        raft_free(update.snapshot.chunk.base);
    }
    if ((update.flags & RAFT_UPDATE_MESSAGES) != 0) {
        for (unsigned i = 0; i < update.messages.n; i++) {
            raft_group_send(group, &update.messages.batch[i]);
        }
    }
    return 0;
}

/* The engine is told of a committed membership at once, not when it is applied: a follower that catches
 * up receives the next one before, and would roll back to one that is too old. */
static int settle_membership(struct raft_group *group)
{
    struct raft *raft = &group->raft;
    if (raft->configuration_uncommitted_index == 0 || raft->configuration_uncommitted_index > raft->commit_index) {
        return 0;
    }
    struct raft_event event = {.type = RAFT_CONFIGURATION};
    event.configuration.index = raft->configuration_uncommitted_index;
    copy_configuration(&raft->configuration, &event.configuration.conf);
    return step_once(group, &event);
}

/* What this log is known to share with the leader's, and the leader has committed, is committed. */
static void take_commit_notice(struct raft_group *group)
{
    struct raft *raft = &group->raft;
    if (raft_state(raft) != RAFT_FOLLOWER || group->noticed_term != raft->current_term) {
        return;
    }
    uint64_t match = raft->follower_state.match;
    uint64_t commit = match < group->noticed_index ? match : group->noticed_index;
    if (commit > raft->commit_index) {
        raft->commit_index = commit;
    }
}

int raft_group_step(struct raft_group *group, struct raft_event *event)
{
    int rc = step_once(group, event);
    take_commit_notice(group);
    if (rc == 0) {
        rc = settle_membership(group);
    }
    update_role(group);
    raft_group_timeouts_stepped(group);
    raft_group_replicate(group, group->now_ns);
    raft_group_hand_out(group);
    return rc;
}

/* ---- start ---- */

static enum err check_start(const struct raft_group_start *start)
{
    uint64_t index = start->applied_index, term = start->applied_term;
    for (size_t i = 0; i < start->entries_len; i++) {
        if (start->entries[i].index != ++index || start->entries[i].term < term) {
            return ERR_CORRUPT;
        }
        term = start->entries[i].term;
    }
    bool founded = start->applied_index > 0 || start->entries_len == 0 || start->entries[0].kind == ENTRY_CHANGE;
    bool known = start->runs_len == 0 || (start->first_index > 0 && start->first_index <= start->applied_index &&
                                          start->runs[start->runs_len - 1].last == start->applied_index);
    return term <= start->term && founded && known ? OK : ERR_CORRUPT;
}

/* The configuration the engine will start with: that of the newest change in the log, or the
 * snapshot's. */
static enum err starts_as_sole_voter(const struct raft_group_start *start, uint64_t replica, bool *out)
{
    struct bytes encoded = start->configuration;
    struct raft_configuration configuration;
    for (size_t i = 0; i < start->entries_len; i++) {
        if (start->entries[i].kind == ENTRY_CHANGE) {
            encoded = start->entries[i].payload;
        }
    }
    *out = false;
    if (encoded.len == 0) {
        return start->applied_index > 0 || start->entries_len > 0 ? ERR_CORRUPT : OK;
    }
    TRY(raft_group_members_to_engine(encoded, &configuration));
    *out = is_sole_voter_of(&configuration, replica);
    raft_configuration_close(&configuration);
    return OK;
}

/* The older part of the log: the engine wants to know the terms alone. Then what follows the state. */
static void add_entries(const struct raft_group_start *start, struct raft_event *event)
{
    uint64_t first = start->runs_len == 0 ? start->applied_index + 1 : start->first_index;
    size_t older = start->applied_index + 1 - first, n = older + start->entries_len, run = 0;
    struct raft_entry *entries = raft_calloc(n + 1, sizeof *entries);
    CHECK(entries != NULL);
    for (size_t i = 0; i < older; i++) {
        run += first + i > start->runs[run].last;
        entries[i] = (struct raft_entry){.term = start->runs[run].term, .type = RAFT_COMMAND};
    }
    for (size_t i = 0; i < start->entries_len; i++) {
        const struct raft_group_entry *from = &start->entries[i];
        entries[older + i] = (struct raft_entry){.term = from->term,
                                                 .type = (enum raft_entry_type)from->kind,
                                                 .buf = {(void *)(uintptr_t)from->payload.ptr, from->payload.len}};
    }
    event->start.start_index = first;
    event->start.entries = entries;
    event->start.n_entries = (unsigned)n;
}

static void init_raft(struct raft_group *group)
{
    const struct raft_group_options *options = &group->options;
    struct raft *raft = &group->raft;
    CHECK(raft_init(raft, NULL, NULL, options->replica, "self") == 0);
    raft->tracer = NULL; /* it formats every step into one static buffer, shared by all threads */
    raft_seed(raft, (unsigned)options->seed);
    raft_set_election_timeout(raft, options->election_ms);
    raft_set_heartbeat_timeout(raft, options->heartbeat_ms);
    raft_set_pre_vote(raft, true);
    /* G19: if the log is compacted after the engine has asked for a snapshot, it ignores that replica's refusals, and
     * asks again only after this time-out (30 s by default). The driver ignores requests while it is sending one. */
    if (GUARD(19)) {
        raft_set_install_snapshot_timeout(raft, options->election_ms);
    }
    raft_set_max_inflight_entries(raft, 0); /* G24: raft_group_replication.c sends the entries */
}

static struct raft_group *new_group(const struct raft_group_options *options, const struct raft_group_start *start,
                                    int64_t now_ns)
{
    struct raft_group *group = mem_zalloc(sizeof *group);
    group->options = *options;
    group->now_ns = now_ns;
    group->heard_ns = INT64_MIN / 2;
    /* A vote asked of a node that has just started could break a lease it granted before. */
    group->quarantine_ends_ns = now_ns + (int64_t)options->election_ms * 1000000;
    group->handed = group->applied = start->applied_index;
    group->handed_term = start->applied_term;
    group->persisted = start->applied_index + start->entries_len;
    raft_group_entries_init(&group->entries, start->applied_index, options->keep_bytes);
    for (size_t i = 0; i < start->entries_len; i++) {
        raft_group_entries_load(&group->entries, start->entries[i]);
    }
    init_raft(group);
    return group;
}

enum err raft_group_open(const struct raft_group_options *options, const struct raft_group_start *start, int64_t now_ns,
                         struct raft_group **out)
{
    struct raft_snapshot_metadata metadata = {
        .index = start->applied_index, .term = start->applied_term, .configuration_index = start->configuration_index};
    struct raft_event event = {.type = RAFT_START};
    bool sole;
    TRY(check_start(start));
    TRY(starts_as_sole_voter(start, options->replica, &sole));
    if (start->applied_index > 0) { /* the engine is shown a snapshot; restoring it is a no-op */
        TRY(raft_group_members_to_engine(start->configuration, &metadata.configuration));
        event.start.metadata = &metadata;
    }
    struct raft_group *group = new_group(options, start, now_ns);
    event.start.term = start->term;
    event.start.voted_for = start->vote;
    if (sole) { /* G2, for the election that the engine holds within the start */
        event.start.term++;
        event.start.voted_for = options->replica;
        write_hard_state(group, event.start.term, event.start.voted_for);
    }
    add_entries(start, &event);
    struct raft_entry *entries = event.start.entries;
    int rc = raft_group_step(group, &event);
    raft_free(entries);
    if (rc != 0) {
        raft_group_close(group);
        return ERR_CORRUPT;
    }
    if (start->commit_index > group->raft.commit_index) {
        group->raft.commit_index = start->commit_index;
        CHECK(settle_membership(group) == 0);
        raft_group_hand_out(group);
    }
    *out = group;
    return OK;
}

void raft_group_close(struct raft_group *group)
{
    if (group != NULL) {
        if (group->installing) {
            raft_configuration_close(&group->install.configuration);
        }
        raft_close(&group->raft, NULL);
        raft_group_entries_close(&group->entries);
        free(group->held);
        free(group);
    }
}

/* ---- events ---- */

size_t raft_group_room(const struct raft_group *group)
{
    uint64_t inflight = raft_group_last_index(group) - group->applied;
    return inflight < LIMIT_INFLIGHT_ENTRIES ? LIMIT_INFLIGHT_ENTRIES - (size_t)inflight : 0;
}

struct raft_group_backlog raft_group_backlog(const struct raft_group *group)
{
    const struct raft_group_entries *entries = &group->entries;
    return (struct raft_group_backlog){entries->unapplied_bytes,
                                       entries->writes_len > 0 || raft_group_commit_index(group) > entries->applied};
}

static void free_payloads(struct bytes *payloads, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        free((void *)(uintptr_t)payloads[i].ptr);
    }
}

int raft_group_propose(struct raft_group *group, enum raft_entry_type type, struct bytes *payloads, size_t len)
{
    struct raft_entry *entries = mem_alloc(len * sizeof *entries);
    for (size_t i = 0; i < len; i++) {
        void *ptr = (void *)(uintptr_t)payloads[i].ptr;
        entries[i] = (struct raft_entry){
            .term = raft_current_term(&group->raft), .type = type, .buf = {ptr, payloads[i].len}, .batch = ptr};
    }
    struct raft_event event = {.type = RAFT_SUBMIT};
    event.submit.entries = entries;
    event.submit.n = (unsigned)len;
    int rc = raft_group_step(group, &event);
    free(entries);
    if (rc != 0) {
        free_payloads(payloads, len);
    }
    return rc;
}

enum err raft_group_submit(struct raft_group *group, struct bytes *payloads, size_t len, int64_t now_ns,
                           uint64_t *out_first_index)
{
    group->now_ns = now_ns;
    if (!group->leader || len > raft_group_room(group)) {
        free_payloads(payloads, len);
        return group->leader ? ERR_OVERLOADED : ERR_NOT_LEADER;
    }
    *out_first_index = raft_group_last_index(group) + 1;
    /* The engine refuses while it hands leadership over. */
    return raft_group_propose(group, RAFT_COMMAND, payloads, len) == 0 ? OK : ERR_NOT_LEADER;
}

uint64_t raft_group_writes(const struct raft_group *group)
{
    return group->entries.number;
}

/* The log begins anew behind what was installed. */
static void finish_install(struct raft_group *group)
{
    struct raft_event event = {.type = RAFT_PERSISTED_SNAPSHOT};
    uint64_t index = group->install.index;
    event.persisted_snapshot.metadata = group->install;
    event.persisted_snapshot.last = true;
    group->installing = false;
    group->restart_number = 0;
    group->handed = group->applied = group->persisted = index;
    group->handed_term = group->install.term;
    raft_group_entries_reset(&group->entries, index);
    CHECK(raft_group_step(group, &event) == 0);
}

enum err raft_group_install(struct raft_group *group, const struct raft_group_message *message, int64_t now_ns,
                            bool *out_begun)
{
    struct raft_message raw = {.type = RAFT_INSTALL_SNAPSHOT, .server_id = message->from, .server_address = ""};
    struct raft_install_snapshot *install = &raw.install_snapshot;
    struct raft_event event = {.type = RAFT_RECEIVE};
    group->now_ns = now_ns;
    *out_begun = false;
    if (message->term < raft_current_term(&group->raft)) {
        return OK; /* its sender leads no more */
    }
    if (group->installing || group->leader || group->entries.writes_len > 0 || group->handed != group->applied) {
        return ERR_CONFLICT;
    }
    TRY(raft_group_members_to_engine(message->configuration, &install->conf));
    install->version = 0;
    install->term = message->term;
    install->last_index = message->index;
    install->last_term = message->index_term;
    install->conf_index = message->configuration_index;
    install->data = (struct raft_buffer){raft_malloc(1), 1};
    event.receive.message = &raw;
    raft_group_note_leader(group, message);
    if (raft_group_step(group, &event) != 0) {
        return ERR_CORRUPT;
    }
    *out_begun = group->installing;
    return OK;
}

void raft_group_switched(struct raft_group *group, int64_t now_ns)
{
    CHECK(group->installing && group->restart_number == 0);
    group->now_ns = now_ns;
    raft_group_entries_hard_state(&group->entries); /* a write like it: a number, and no entry */
    group->restart_number = group->entries.number;
    group->options.ops->restart(group->options.ctx, group, group->install.index, group->install.term);
}

/* An entry counts as applied only when it is synced too, because the log writer borrows its payload until then. */
static void advance_applied(struct raft_group *group)
{
    uint64_t index = MIN(group->reported, group->persisted);
    if (index > group->applied) {
        group->applied = index;
        raft_group_entries_applied(&group->entries, index);
    }
}

void raft_group_synced(struct raft_group *group, uint64_t number, int64_t now_ns)
{
    group->now_ns = now_ns;
    uint64_t synced_before = group->entries.synced, index = raft_group_entries_synced(&group->entries, number);
    raft_group_timeouts_synced(group, synced_before);
    raft_group_release_held(group);
    /* A new term or vote may follow the write that begins the log anew: that write is waited for too. */
    if (group->restart_number != 0 && number >= group->restart_number && group->entries.writes_len == 0) {
        finish_install(group);
        return;
    }
    if (index > group->persisted) {
        group->persisted = index;
        advance_applied(group);
        struct raft_event event = {.type = RAFT_PERSISTED_ENTRIES};
        event.persisted_entries.index = index;
        CHECK(raft_group_step(group, &event) == 0);
    }
}

void raft_group_applied(struct raft_group *group, uint64_t index)
{
    CHECK(index >= group->applied && index <= group->handed);
    group->reported = index;
    advance_applied(group);
}

/* G3: a follower without a vote keeps a leader in mind that is long gone; its time-out resets its timer
 * and nothing else. */
static void forget_silent_leader(struct raft_group *group)
{
    struct raft *raft = &group->raft;
    if (GUARD(3) && raft_state(raft) == RAFT_FOLLOWER && raft->follower_state.current_leader.id != 0 &&
        group->now_ns - group->heard_ns >= 2LL * group->options.election_ms * 1000000) {
        raft_group_forget_leader(group);
    }
}

/* The place of this replica among the voters that may follow the leader. Each group begins with another one, so that
 * not all groups of a dead node go to the same node. */
static unsigned place_in_line(const struct raft_group *group)
{
    const struct raft_configuration *configuration = &group->raft.configuration;
    unsigned others = 0, before = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        bool may_follow = server->role == RAFT_VOTER && server->id != group->raft.follower_state.current_leader.id;
        others += may_follow;
        before += may_follow && server->id < group->options.replica;
    }
    return others == 0 ? 0 : (before + group->options.number) % others;
}

/* Followers campaign in a fixed order. Two at once would split the vote, and with random delays the unluckiest of many
 * groups would decide the pause. Retries stay random, and raft_group_timeouts_is_due stretches all on slow links. */
static void schedule_election(struct raft_group *group)
{
    struct raft *raft = &group->raft;
    if (raft_state(raft) == RAFT_FOLLOWER && raft->follower_state.current_leader.id != 0) {
        unsigned election_ms = group->options.election_ms;
        unsigned first_ms = group->missed ? raft_group_word_ms(election_ms) : raft_group_timeouts_silence_ms(group);
        raft->follower_state.randomized_election_timeout = first_ms + place_in_line(group) * election_ms / 2;
    }
}

/* Only one can be ahead of the asker if a group of three has lost its leader. Of more, one after the other stands. */
void raft_group_stand_instead(struct raft_group *group)
{
    struct raft *raft = &group->raft;
    unsigned wait_ms = raft->configuration.n > 3 ? place_in_line(group) * group->options.heartbeat_ms / 2 : 0;
    raft->follower_state.randomized_election_timeout =
        (unsigned)(raft_group_now_ms(group) - raft->election_timer_start) + wait_ms;
    group->timeouts.is_hurried = true;
    raft_group_tick(group, group->now_ns);
}

void raft_group_tick(struct raft_group *group, int64_t now_ns)
{
    group->now_ns = now_ns;
    forget_silent_leader(group);
    raft_group_answer_asked(group);
    schedule_election(group);
    raft_group_replication_tick(group);
    if (!raft_group_timeouts_is_due(group)) {
        return;
    }
    bool sole = raft_group_is_sole_voter(group);
    /* The engine does not stand either before its log is synced, but would wait for another time-out then. */
    if (raft_state(&group->raft) == RAFT_FOLLOWER && !sole && group->persisted < raft_group_last_index(group)) {
        return;
    }
    if (raft_state(&group->raft) == RAFT_FOLLOWER && sole && group->persisted == raft_group_last_index(group)) {
        guard_sole_voter_term(group);
    }
    raft_group_timeouts_fire(group);
}

void raft_group_defer(struct raft_group *group, unsigned ms)
{
    group->defer_ms = ms;
}

void raft_group_miss(struct raft_group *group, bool missed)
{
    group->missed = missed;
}

enum err raft_group_transfer(struct raft_group *group, uint64_t replica, int64_t now_ns)
{
    group->now_ns = now_ns;
    if (!group->leader) {
        return ERR_NOT_LEADER;
    }
    struct raft_event event = {.type = RAFT_TRANSFER};
    event.transfer.server_id = replica;
    int rc = raft_group_step(group, &event);
    if (rc == 0) {
        group->timeouts.transfer_ns = now_ns;
    }
    return rc == 0 ? OK : rc == RAFT_NOTLEADER ? ERR_NOT_LEADER : ERR_NOT_FOUND;
}

void raft_group_note_commit(struct raft_group *group, uint64_t term, uint64_t index, int64_t now_ns)
{
    group->now_ns = now_ns;
    if (term > group->noticed_term || (term == group->noticed_term && index > group->noticed_index)) {
        group->noticed_term = term;
        group->noticed_index = index;
        take_commit_notice(group);
        CHECK(settle_membership(group) == 0);
        update_role(group);
        raft_group_hand_out(group);
    }
}

void raft_group_forget(struct raft_group *group, uint64_t index, int64_t now_ns)
{
    struct raft *raft = &group->raft;
    group->now_ns = now_ns;
    /* G7: not while a snapshot is being installed; the engine would take ours for it. */
    if ((GUARD(7) && raft->snapshot.installing) || index <= raft->trail.offset || index > group->applied ||
        group->applied < raft->trail.snapshot.index) {
        return;
    }
    if (group->applied == raft->trail.snapshot.index) {
        if (!GUARD(16)) {
            return;
        }
        /* G16: the engine shortens its log with a new snapshot alone, and takes none at the index of the last
         * one. Where nothing new was applied it would go on offering entries that are gone. */
        raft->trail.snapshot.index = raft->trail.offset;
    }
    struct raft_event event = {.type = RAFT_SNAPSHOT};
    event.snapshot.metadata.index = group->applied;
    event.snapshot.metadata.configuration_index = raft->configuration_committed_index;
    event.snapshot.trailing = (unsigned)(group->applied - index);
    copy_configuration(&raft->configuration_committed, &event.snapshot.metadata.configuration);
    CHECK(raft_group_step(group, &event) == 0);
}

/* ---- looking ---- */

bool raft_group_is_leader(const struct raft_group *group)
{
    return group->leader;
}
uint64_t raft_group_term(const struct raft_group *group)
{
    return raft_current_term(&group->raft);
}

uint64_t raft_group_leader(const struct raft_group *group)
{
    raft_id id = 0;
    const char *address;
    raft_leader((struct raft *)(uintptr_t)&group->raft, &id, &address);
    return id;
}

uint64_t raft_group_commit_index(const struct raft_group *group)
{
    return raft_commit_index(&group->raft);
}
uint64_t raft_group_last_index(const struct raft_group *group)
{
    return raft_last_index((struct raft *)(uintptr_t)&group->raft);
}

uint64_t raft_group_match_index(const struct raft_group *group, uint64_t replica)
{
    raft_index index = 0;
    return raft_match_index(&group->raft, replica, &index) == 0 ? index : 0;
}

uint64_t raft_group_forgetful(const struct raft_group *group)
{
    bool now = group->leader && group->forgetful.again && group->forgetful.term == raft_group_term(group);
    return now ? group->forgetful.replica : 0;
}

uint64_t raft_group_known_commit(const struct raft_group *group)
{
    uint64_t commit = raft_group_commit_index(group);
    return group->heard_commit > commit ? group->heard_commit : commit;
}

int64_t raft_group_heard_ns(const struct raft_group *group)
{
    return group->heard_ns;
}

void raft_group_members(const struct raft_group *group, struct raft_group_members *out)
{
    raft_group_members_from_engine(&group->raft.configuration, out);
}

bool raft_group_is_changing(const struct raft_group *group)
{
    return group->raft.configuration_uncommitted_index != 0;
}

bool raft_group_is_handing_over(const struct raft_group *group)
{
    return raft_transferee(&group->raft) != 0;
}

bool raft_group_took_over(const struct raft_group *group)
{
    return group->disrupt_term == raft_current_term(&group->raft);
}

bool raft_group_entries(const struct raft_group *group, uint64_t first, size_t len, struct raft_group_entry *out)
{
    for (size_t i = 0; i < len; i++) {
        const struct raft_group_entry *entry = raft_group_entries_find(&group->entries, first + i);
        if (entry == NULL) {
            return false;
        }
        out[i] = *entry;
    }
    return true;
}
