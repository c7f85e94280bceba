/* Messages of a group: in through the guards to the engine, out once what they rest on is synced. */
#include <stdlib.h>

#include "cluster/raft_group_engine.h"

/* ---- out ---- */

/* G14: the engine looks for where the logs part one entry at a time. A follower that has many to give up
 * names an index twice as far back with each refusal, but none before what it knows to share. */
static uint64_t part_at(struct raft_group *group, const struct raft_append_entries_result *result)
{
    const struct raft *raft = &group->raft;
    if (result->rejected == 0) {
        group->refusals = 0;
    }
    if (result->rejected == 0 || result->last_log_index + 1 != result->rejected || !GUARD(14)) {
        return result->last_log_index; /* where its log is shorter, the leader goes to its end at once */
    }
    uint64_t back = (uint64_t)1 << (group->refusals < 32 ? group->refusals++ : 32);
    uint64_t shared = raft->follower_state.match > raft->commit_index ? raft->follower_state.match : raft->commit_index;
    uint64_t index = result->rejected > back ? result->rejected - back : 0;
    index = index > shared ? index : shared;
    return index < result->last_log_index ? index : result->last_log_index;
}

static void fill_append_result(struct raft_group *group, const struct raft_append_entries_result *from,
                               struct raft_group_message *to)
{
    to->term = from->term;
    to->index = part_at(group, from);
    to->rejected = from->rejected;
    group->refused = from->rejected > 0;
    /* A rejection says which message it is about: a heartbeat may have overtaken that one. */
    int64_t stamp_ns = from->rejected > 0 ? group->last_stamp_ns : group->heard_stamp_ns;
    to->stamp_ns = group->heard_term == from->term ? stamp_ns : 0;
    to->is_urgent = group->answers_heartbeat;
}

static void fill_vote(struct raft_group *group, const struct raft_request_vote *from, struct raft_group_message *to)
{
    to->term = from->term;
    to->index = from->last_log_index;
    to->index_term = from->last_log_term;
    to->pre_vote = from->pre_vote;
    /* G8: the engine keeps the flag for all elections that follow one asked for by a leader; it would
     * break leases. */
    to->disrupt = from->disrupt_leader && (!GUARD(8) || from->term == group->disrupt_term);
}

static void fill_vote_result(struct raft_group *group, const struct raft_request_vote_result *from,
                             struct raft_group_message *to)
{
    to->term = from->term;
    to->granted = from->vote_granted;
    to->pre_vote = from->pre_vote;
    group->denied = from->pre_vote && !from->vote_granted;
    /* G1: a pre-vote that is refused repeats the asker's term; with an old one it would never learn ours. */
    if (GUARD(1) && from->pre_vote && !from->vote_granted && raft_current_term(&group->raft) > to->term) {
        to->term = raft_current_term(&group->raft);
    }
}

static bool may_leave(const struct raft_group *group, const struct held_message *held)
{
    return held->number <= group->entries.synced;
}

static void hold(struct raft_group *group, const struct raft_group_message *message, uint64_t number)
{
    enum { HELD_MAX = 1024 }; /* a disk may hang for ever, and any message may be lost */
    if (group->held_len == HELD_MAX) {
        return;
    }
    if (group->held_len == group->held_cap) {
        group->held_cap = group->held_cap == 0 ? 8 : group->held_cap * 2;
        group->held = mem_realloc(group->held, group->held_cap * sizeof *group->held);
    }
    group->held[group->held_len++] = (struct held_message){*message, number};
}

/* G21: the engine tells the transferee to take over at its first acknowledgement, even if later entries are still in
 * flight. The transferee would ignore that, and the group would refuse commands for an election timeout. Returns true
 * if the request must not be sent yet; the engine then repeats it at the next acknowledgement. */
static bool postpone_timeout_now(struct raft_group *group, const struct raft_message *request)
{
    if (!GUARD(21) || raft_state(&group->raft) != RAFT_LEADER ||
        raft_group_match_index(group, request->server_id) >= request->timeout_now.last_log_index) {
        return false;
    }
    group->raft.leader_state.transferring = false;
    return true;
}

void raft_group_send(struct raft_group *group, const struct raft_message *from)
{
    struct raft_group_message message = {
        .type = (uint8_t)from->type, .from = group->options.replica, .to = from->server_id, .is_urgent = true};
    switch (from->type) {
    case RAFT_APPEND_ENTRIES:
        raft_group_replication_probe(group, from->server_id, from->append_entries.prev_log_index,
                                     from->append_entries.prev_log_term);
        return;
    case RAFT_APPEND_ENTRIES_RESULT: fill_append_result(group, &from->append_entries_result, &message); break;
    case RAFT_REQUEST_VOTE: fill_vote(group, &from->request_vote, &message); break;
    case RAFT_REQUEST_VOTE_RESULT: fill_vote_result(group, &from->request_vote_result, &message); break;
    case RAFT_INSTALL_SNAPSHOT:
        if (!raft_group_replication_needs_snapshot(group, from->server_id)) {
            return;
        }
        message.term = from->install_snapshot.term;
        message.index = from->install_snapshot.last_index;
        message.index_term = from->install_snapshot.last_term;
        message.configuration_index = from->install_snapshot.conf_index;
        message.stamp_ns = group->now_ns;
        break;
    case RAFT_TIMEOUT_NOW:
        if (postpone_timeout_now(group, from)) {
            return;
        }
        message.term = from->timeout_now.term;
        message.index = from->timeout_now.last_log_index;
        message.index_term = from->timeout_now.last_log_term;
        message.stamp_ns = group->now_ns;
        raft_group_lease_told(group, from->server_id);
        break;
    }
    if (group->held_len > 0 || group->hard_number > group->entries.synced) {
        hold(group, &message, group->hard_number);
        return;
    }
    group->options.ops->send(group->options.ctx, group, &message);
}

void raft_group_release_held(struct raft_group *group)
{
    size_t done = 0;
    while (done < group->held_len && may_leave(group, &group->held[done])) {
        const struct raft_group_message *message = &group->held[done++].message;
        /* The entries an older leadership spoke of may have been replaced. */
        if (message->type != RAFT_GROUP_INSTALL ||
            (group->leader && message->term == raft_current_term(&group->raft))) {
            group->options.ops->send(group->options.ctx, group, message);
        }
    }
    if (done > 0) {
        group->held_len -= done;
        memmove(group->held, group->held + done, group->held_len * sizeof *group->held);
    }
}

/* ---- in ---- */

static enum err receive(struct raft_group *group, struct raft_message *message)
{
    struct raft_event event = {.type = RAFT_RECEIVE};
    event.receive.message = message;
    return raft_group_step(group, &event) == 0 ? OK : ERR_CORRUPT;
}

static struct raft_message raft_message_of(const struct raft_group_message *message)
{
    return (struct raft_message){
        .type = (enum raft_message_type)message->type, .server_id = message->from, .server_address = ""};
}

static void free_entries(struct raft_group_message *message, size_t from)
{
    for (size_t i = from; i < message->entries_len; i++) {
        free((void *)(uintptr_t)message->entries[i].payload.ptr);
    }
    free(message->entries);
    message->entries = NULL;
}

/* G11: the engine takes the last entry of a message for its commit index when the leader's is beyond
 * both; a message that was overtaken would set it back. */
static uint64_t commit_for(const struct raft_group *group, const struct raft_group_message *message, uint64_t last)
{
    return GUARD(11) && last < raft_commit_index(&group->raft) ? 0 : message->commit;
}

/* Hands entries first ... first + n - 1 of the message to the engine; frees those it has no use for. */
static enum err receive_piece(struct raft_group *group, const struct raft_group_message *whole, size_t first, size_t n)
{
    struct raft_message message = raft_message_of(whole);
    struct raft_append_entries *append = &message.append_entries;
    struct raft_entry *entries = n == 0 ? NULL : mem_zalloc(n * sizeof *entries);
    append->version = 0;
    append->term = whole->term;
    append->prev_log_index = whole->index + first;
    append->prev_log_term = first == 0 ? whole->index_term : whole->entries[first - 1].term;
    append->leader_commit = commit_for(group, whole, whole->index + first + n);
    append->entries = entries;
    append->n_entries = (unsigned)n;
    for (size_t i = 0; i < n; i++) {
        const struct raft_group_entry *from = &whole->entries[first + i];
        entries[i] = (struct raft_entry){.term = from->term,
                                         .type = (enum raft_entry_type)from->kind,
                                         .buf = {(void *)(uintptr_t)from->payload.ptr, from->payload.len}};
    }
    void *batch = n == 0 ? NULL : raft_malloc(1); /* the engine frees it when it takes nothing */
    if (n > 0) {
        entries[0].batch = batch;
    }
    group->taken_index = 0;
    enum err err = receive(group, &message);
    if (n > 0 && group->taken_index != 0) {
        raft_free(batch);
    }
    for (size_t i = 0; i < n; i++) {
        uint64_t index = whole->index + first + i + 1;
        if (group->taken_index == 0 || index < group->taken_index) {
            free((void *)(uintptr_t)whole->entries[first + i].payload.ptr);
        }
    }
    free(entries);
    return err;
}

/* G4: the engine records a membership at the index of the first new entry of its message. So it is made
 * the first of a message of its own. */
static size_t piece_length(const struct raft_group_message *message, size_t first)
{
    size_t n = message->entries_len - first;
    for (size_t i = 1; i < n && GUARD(4); i++) {
        if (message->entries[first + i].kind == ENTRY_CHANGE) {
            return i;
        }
    }
    return n;
}

static bool is_sound_append(const struct raft_group *group, const struct raft_group_message *message)
{
    struct raft_configuration configuration;
    if (group->leader && message->term == raft_current_term(&group->raft)) {
        return false; /* two leaders in one term */
    }
    for (size_t i = 0; i < message->entries_len; i++) {
        const struct raft_group_entry *entry = &message->entries[i];
        if (entry->kind == ENTRY_CHANGE) {
            if (raft_group_members_to_engine(entry->payload, &configuration) != OK) {
                return false;
            }
            raft_configuration_close(&configuration);
        }
    }
    return true;
}

void raft_group_note_leader(struct raft_group *group, const struct raft_group_message *message)
{
    if (message->term < raft_current_term(&group->raft)) {
        return;
    }
    raft_group_timeouts_heard(group, message->term);
    uint64_t last = message->index + message->entries_len;
    if (message->term > group->heard_term) {
        group->heard_term = message->term;
        group->heard_stamp_ns = 0;
        group->heard_floor = last; /* a new leader begins to send at the end of its log */
    } else if (message->index_term < message->term && last > group->heard_floor) {
        group->heard_floor = last;
    }
    group->heard_ns = group->now_ns;
    group->last_stamp_ns = message->stamp_ns;
    group->asked.type = 0;
    group->heard_commit = message->commit > group->heard_commit ? message->commit : group->heard_commit;
    group->heard_stamp_ns = message->stamp_ns > group->heard_stamp_ns ? message->stamp_ns : group->heard_stamp_ns;
}

/* G12: to a leader of an old term the engine answers without setting the index; when the message was to
 * begin at index 1 that is no refusal, and if the asker leads in our term by then, it takes whatever
 * stands there for what we have. Our term is all it needs to learn. */
static void answer_old_term(struct raft_group *group, const struct raft_group_message *message)
{
    struct raft_message answer = raft_message_of(message);
    answer.type = RAFT_APPEND_ENTRIES_RESULT;
    answer.append_entries_result = (struct raft_append_entries_result){.term = raft_current_term(&group->raft)};
    raft_group_send(group, &answer);
}

/* G20: a leader that has missed our replies goes back to entries that we have compacted away or got in a snapshot. The
 * engine would refuse them for ever, or take those from index 1 on for new ones. They are committed, so the message is
 * treated as a heartbeat at our snapshot. */
static void skip_compacted(const struct raft_group *group, struct raft_group_message *message)
{
    const struct raft_trail *trail = &group->raft.trail;
    if (GUARD(20) && trail->offset > 0 && message->index <= trail->offset && message->index < trail->snapshot.index) {
        free_entries(message, 0);
        message->entries_len = 0;
        message->index = trail->snapshot.index;
        message->index_term = trail->snapshot.term;
    }
}

static enum err receive_append(struct raft_group *group, struct raft_group_message *message)
{
    size_t first = 0;
    if (!is_sound_append(group, message)) {
        free_entries(message, 0);
        return ERR_CORRUPT;
    }
    if (GUARD(12) && message->term < raft_current_term(&group->raft)) {
        answer_old_term(group, message);
        free_entries(message, 0);
        return OK;
    }
    raft_group_note_leader(group, message);
    skip_compacted(group, message);
    enum err err;
    group->refused = false;
    group->answers_heartbeat = message->entries_len == 0;
    do {
        size_t n = piece_length(message, first);
        err = receive_piece(group, message, first, n);
        first += n;
    } while (err == OK && !group->refused && first < message->entries_len);
    group->answers_heartbeat = false;
    free_entries(message, first);
    return err;
}

/* One such refusal may have been long under way. One that answers what was asked later is proof. */
static void note_forgetful(struct raft_group *group, const struct raft_group_message *from, uint64_t match)
{
    bool known = group->forgetful.replica == from->from && group->forgetful.term == from->term;
    if (known && from->rejected <= group->forgetful.match && from->stamp_ns > group->forgetful.ns) {
        group->forgetful.again = true;
    } else if (!known || !group->forgetful.again) {
        group->forgetful.replica = from->from;
        group->forgetful.term = from->term;
        group->forgetful.match = match;
        group->forgetful.ns = group->now_ns;
        group->forgetful.again = false;
    }
}

static enum err receive_append_result(struct raft_group *group, const struct raft_group_message *from)
{
    struct raft_message message = raft_message_of(from);
    struct raft_append_entries_result *result = &message.append_entries_result;
    uint64_t match = 0;
    if (group->leader && from->term == raft_current_term(&group->raft)) {
        raft_group_lease_stamp(group, from);
        match = raft_group_match_index(group, from->from);
    }
    /* G5: a refusal of what the peer is known to have is an old one, or the peer has lost what it had.
     * Neither is a reason to look for common ground below that. */
    if (from->rejected > 0 && from->rejected <= match) {
        note_forgetful(group, from, match);
        return OK;
    }
    if (from->rejected > 0 && from->term == raft_current_term(&group->raft)) {
        raft_group_replication_rejected(group, from);
    }
    result->version = 1;
    result->term = from->term;
    result->rejected = from->rejected;
    result->last_log_index = from->rejected > 0 && from->index < match ? match : from->index;
    result->features = 0;
    result->capacity = 0;
    return receive(group, &message);
}

/* With its address, or the engine would answer nobody once what it wrote for that leader is synced. */
void raft_group_forget_leader(struct raft_group *group)
{
    struct raft *raft = &group->raft;
    CHECK(raft_state(raft) == RAFT_FOLLOWER);
    raft_free(raft->follower_state.current_leader.address);
    raft->follower_state.current_leader.address = NULL;
    raft->follower_state.current_leader.id = 0;
}

/* G9: a leader that was silent for so long holds no lease any more: no need to wait for our own, longer timer before
 * another may be elected. */
static void forget_expired_leader(struct raft_group *group)
{
    struct raft *raft = &group->raft;
    if (GUARD(9) && raft_state(raft) == RAFT_FOLLOWER &&
        group->now_ns - group->heard_ns >= raft_group_word_ms(group->options.election_ms) * 1000000LL) {
        raft_group_forget_leader(group);
    }
}

static struct raft_server *own_server(struct raft_group *group)
{
    struct raft_configuration *configuration = &group->raft.configuration;
    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].id == group->options.replica) {
            return &configuration->servers[i];
        }
    }
    return NULL;
}

/* Another replica that has lost the leader too heard it a moment earlier, and asks before our word to that leader ends.
 * It gets its answer then (raft_group_answer_asked): after a refusal it would wait for an election time-out. */
static bool comes_early(struct raft_group *group, const struct raft_group_message *from)
{
    struct raft *raft = &group->raft;
    return group->missed && from->pre_vote && raft_state(raft) == RAFT_FOLLOWER &&
           raft->follower_state.current_leader.id != 0;
}

/* The asker has as new a term, and was refused though this replica has no leader: so its log is the older one. */
static bool is_ahead_of(struct raft_group *group, const struct raft_group_message *from)
{
    struct raft *raft = &group->raft;
    return group->denied && raft_state(raft) == RAFT_FOLLOWER && raft->follower_state.current_leader.id == 0 &&
           from->term > raft_current_term(raft);
}

static enum err receive_vote(struct raft_group *group, const struct raft_group_message *from)
{
    struct raft_message message = raft_message_of(from);
    struct raft_request_vote *vote = &message.request_vote;
    if (GUARD(0) && group->now_ns < group->quarantine_ends_ns) {
        return OK;
    }
    forget_expired_leader(group);
    if (comes_early(group, from)) {
        group->asked = *from;
        return OK;
    }
    vote->version = 2;
    vote->term = from->term;
    vote->candidate_id = from->from;
    vote->last_log_index = from->index;
    vote->last_log_term = from->index_term;
    vote->disrupt_leader = from->disrupt;
    vote->pre_vote = from->pre_vote;
    /* G3: one that has become a voter may not know it yet, and its vote may be needed. */
    struct raft_server *self = own_server(group);
    int role = self == NULL ? RAFT_VOTER : self->role;
    if (GUARD(3) && self != NULL) {
        self->role = RAFT_VOTER;
    }
    group->denied = false;
    enum err err = receive(group, &message);
    self = own_server(group);
    if (self != NULL) {
        self->role = role;
    }
    if (err == OK && is_ahead_of(group, from)) {
        raft_group_stand_instead(group);
    } else if (err == OK && from->pre_vote && !group->denied) {
        raft_group_timeouts_granted_pre_vote(group, from);
    }
    return err;
}

void raft_group_answer_asked(struct raft_group *group)
{
    if (group->asked.type != 0) {
        struct raft_group_message asked = group->asked;
        group->asked.type = 0;
        CHECK(receive_vote(group, &asked) == OK);
    }
}

static enum err receive_vote_result(struct raft_group *group, const struct raft_group_message *from)
{
    struct raft_message message = raft_message_of(from);
    struct raft_request_vote_result *result = &message.request_vote_result;
    if (GUARD(6) && raft_state(&group->raft) != RAFT_CANDIDATE) {
        return OK; /* G6: the engine reads a candidate's field that is not there */
    }
    if (from->pre_vote && from->granted && group->timeouts.is_yielding) {
        return OK;
    }
    result->version = 2;
    result->term = from->term;
    result->vote_granted = from->granted;
    result->pre_vote = from->pre_vote;
    result->features = 0;
    result->capacity = 0;
    return receive(group, &message);
}

static enum err receive_timeout_now(struct raft_group *group, const struct raft_group_message *from)
{
    struct raft_message message = raft_message_of(from);
    /* G17: one that was overtaken. Its sender has heard from us since, and may hold a lease again. */
    bool late = GUARD(17) && group->heard_term == from->term && group->heard_stamp_ns > from->stamp_ns;
    if (late || group->defer_ms > 0 || (GUARD(0) && group->now_ns < group->quarantine_ends_ns)) {
        return OK;
    }
    message.timeout_now.version = 1;
    message.timeout_now.term = from->term;
    message.timeout_now.last_log_index = from->index;
    message.timeout_now.last_log_term = from->index_term;
    group->disrupt_term = from->term + 1;
    return receive(group, &message);
}

enum err raft_group_receive(struct raft_group *group, struct raft_group_message *message, int64_t now_ns)
{
    group->now_ns = now_ns;
    if (message->from == group->options.replica || message->to != group->options.replica) {
        free_entries(message, 0);
        return OK; /* meant for a replica that stood here before */
    }
    switch ((enum raft_group_message_type)message->type) {
    case RAFT_GROUP_APPEND: return receive_append(group, message);
    case RAFT_GROUP_APPEND_RESULT: return receive_append_result(group, message);
    case RAFT_GROUP_VOTE: return receive_vote(group, message);
    case RAFT_GROUP_VOTE_RESULT: return receive_vote_result(group, message);
    case RAFT_GROUP_TIMEOUT_NOW: return receive_timeout_now(group, message);
    case RAFT_GROUP_INSTALL: return OK; /* raft_group_install, once it is staged */
    }
    return OK;
}
