/* One Raft group: libraft's raft_step() with everything it needs around it, as a step machine. Events go in through
 * the functions below, effects come out through struct raft_group_ops. A group does no I/O, reads no clock and starts
 * no thread, so a simulator can run many groups in one thread.
 *
 * The group keeps entries in memory from submission or receipt until they are applied, and keeps the newest longer,
 * for replicas that are a little behind. The driver loads older ones from the log. Each write has a number that counts
 * up; the driver reports writes as synced in that order. No message leaves before the terms and votes that it rests on
 * are synced.
 *
 * Times are CLOCK_BOOTTIME. The caller reads the clock anew for every event, because leases rest on these times.
 * Guards against known faults of the engine are named G1..G24, as in cluster/README.md. Not thread-safe: a group
 * belongs to its worker. Only cluster/raft_group*.c see raft.h. */
#ifndef BELFRY_CLUSTER_RAFT_GROUP_H
#define BELFRY_CLUSTER_RAFT_GROUP_H

#include "node/base/bytes.h"
#include "node/base/err.h"

enum raft_group_entry_kind { ENTRY_COMMAND = 1, ENTRY_BARRIER = 2, ENTRY_CHANGE = 3 };

struct raft_group_entry {
    uint64_t index, term;
    uint8_t kind;
    struct bytes payload; /* malloc'd */
};

/* ---- membership ---- */

enum raft_group_role { RAFT_GROUP_LEARNER, RAFT_GROUP_VOTER }; /* a learner follows the log and has no vote */
enum { RAFT_GROUP_MEMBERS_MAX = 64, RAFT_GROUP_ADDRESS_BYTES = 256 };

struct raft_group_member {
    uint64_t replica; /* never used twice */
    uint8_t role;
    char address[RAFT_GROUP_ADDRESS_BYTES]; /* where its node's peers reached it last; a hint */
};

struct raft_group_members {
    struct raft_group_member list[RAFT_GROUP_MEMBERS_MAX];
    unsigned len;
};

/* Encodes a configuration: the payload of an ENTRY_CHANGE; malloc'd. The first entry of a group's log,
 * index 1 and term 1, is the one it is founded with. */
struct bytes raft_group_members_encode(const struct raft_group_members *members);
/* Errors: ERR_CORRUPT. */
enum err raft_group_members_decode(struct bytes encoded, struct raft_group_members *out) MUST_USE;
const struct raft_group_member *raft_group_members_find(const struct raft_group_members *members, uint64_t replica);

/* ---- messages ---- */

enum raft_group_message_type {
    RAFT_GROUP_APPEND = 1, /* also the heartbeat */
    RAFT_GROUP_APPEND_RESULT,
    RAFT_GROUP_VOTE,
    RAFT_GROUP_VOTE_RESULT,
    RAFT_GROUP_INSTALL,
    RAFT_GROUP_TIMEOUT_NOW
};

struct raft_group_message {
    uint8_t type;
    uint64_t from, to;   /* replicas */
    uint64_t term;       /* APPEND, VOTE, INSTALL, TIMEOUT_NOW: the sender's; results: the receiver's */
    uint64_t index;      /* APPEND: of the entry before; APPEND_RESULT: the receiver's last; VOTE, INSTALL,
                          * TIMEOUT_NOW: the last */
    uint64_t index_term; /* the term of that entry; of results 0 */
    uint64_t commit;     /* APPEND: the leader's commit index */
    uint64_t rejected;   /* APPEND_RESULT: the index refused, or 0 */
    int64_t stamp_ns;    /* APPEND, INSTALL, TIMEOUT_NOW: the leader's clock; APPEND_RESULT: the newest one received in
                          * this term, 0 when none */
    bool granted, pre_vote, disrupt;  /* VOTE and its result */
    uint64_t entries_len;             /* APPEND: entries index + 1 ... index + entries_len */
    struct raft_group_entry *entries; /* received: that many. Sent: NULL, see raft_group_entries */
    struct bytes configuration;       /* INSTALL: in force at index; borrowed */
    uint64_t configuration_index;
    /* These two are not part of its bytes. */
    bool is_urgent;       /* sent: it may overtake other messages, and should not wait behind entries */
    unsigned election_ms; /* received: the sender's configured election time-out; 0: the same as ours */
};

struct raft_group;

struct raft_group_ops {
    /* To be synced before anything that follows, in order with append. Its number is raft_group_writes. */
    void (*hard_state)(void *ctx, struct raft_group *group, uint64_t term, uint64_t vote);
    /* To be synced. An index at or below the last one replaces what follows. The payload is borrowed
     * until raft_group_synced. Its number is raft_group_writes. */
    void (*append)(void *ctx, struct raft_group *group, const struct raft_group_entry *entry);
    /* Committed, and synced here unless applies_unsynced allows it: to be applied in order. The payload is borrowed
     * until raft_group_applied. */
    void (*apply)(void *ctx, struct raft_group *group, const struct raft_group_entry *entry);
    /* Leadership won or lost. What was submitted and is not applied may or may not survive. */
    void (*role)(void *ctx, struct raft_group *group, bool leader);
    /* The log begins anew behind index: to be synced. Its number is raft_group_writes. */
    void (*restart)(void *ctx, struct raft_group *group, uint64_t index, uint64_t term);
    /* To message->to; may be lost, doubled, delayed or overtaken. The entries of an APPEND are fetched
     * with raft_group_entries. */
    void (*send)(void *ctx, struct raft_group *group, const struct raft_group_message *message);
    /* For an APPEND whose entries are in the log only: reads up to entries_len of them, then calls
     * raft_group_loaded. That call is due in every case, and not from within this one. */
    void (*load)(void *ctx, struct raft_group *group, const struct raft_group_message *message);
    /* Whether entries may be sent or loaded for that replica now. is_catching_up: they are committed already. */
    bool (*has_room)(void *ctx, uint64_t replica, bool is_catching_up);
    /* Optional: the measured round-trip time to that replica; 0: unknown. Timeouts grow with it. */
    unsigned (*round_trip_ms)(void *ctx, uint64_t replica);
    /* Optional: whether this committed entry must not go to `apply` yet. Later ones wait behind it, while the replica
     * votes and replicates as before. It is asked again after each step of the engine. */
    bool (*holds)(void *ctx, struct raft_group *group, const struct raft_group_entry *entry);
    /* Optional: whether committed commands may go to `apply` before they are synced here. The driver must then keep
     * their effects off its disk until raft_group_writes, as of that call of `apply`, is synced. */
    bool (*applies_unsynced)(void *ctx);
};

struct raft_group_options {
    unsigned number;
    uint64_t replica; /* ours, greater than zero */
    unsigned election_ms, heartbeat_ms;
    uint64_t seed;
    size_t keep_bytes; /* of applied entries' payloads, the newest ones */
    const struct raft_group_ops *ops;
    void *ctx;
};

/* Of what stands in the log at and below applied_index: entries up to `last`, back to the run before,
 * are of this term. */
struct raft_group_run {
    uint64_t term, last;
};

/* What is on disk. All zero: a replica that was never founded and waits for a leader. */
struct raft_group_start {
    uint64_t term, vote;
    uint64_t applied_index, applied_term; /* of the state; 0 when nothing was applied */
    struct bytes configuration;           /* in force at applied_index */
    uint64_t configuration_index;
    uint64_t first_index;        /* of the oldest entry the log still has, when there are runs */
    struct raft_group_run *runs; /* of first_index ... applied_index; borrowed */
    size_t runs_len;
    struct raft_group_entry *entries; /* after applied_index, synced; payloads are taken over */
    size_t entries_len;
    uint64_t commit_index; /* one of these entries that is known to be committed; 0: none */
};

/* Errors: ERR_CORRUPT when what is on disk does not fit together. */
enum err raft_group_open(const struct raft_group_options *options, const struct raft_group_start *start, int64_t now_ns,
                         struct raft_group **out) MUST_USE;
void raft_group_close(struct raft_group *group);

/* ---- events ---- */

/* Appends commands; takes the payloads over in every case. Stamps nothing: the payload is opaque.
 * Errors: ERR_NOT_LEADER, ERR_OVERLOADED (nothing was taken into the log). */
enum err raft_group_submit(struct raft_group *group, struct bytes *payloads, size_t len, int64_t now_ns,
                           uint64_t *out_first_index) MUST_USE;
/* How many more entries raft_group_submit takes at the moment. */
size_t raft_group_room(const struct raft_group *group);
/* The entries that are not applied yet. */
struct raft_group_backlog {
    size_t bytes;
    bool awaits_disk; /* some are not synced, or committed and not applied */
};
struct raft_group_backlog raft_group_backlog(const struct raft_group *group);
/* The number of the newest write asked for with hard_state or append. */
uint64_t raft_group_writes(const struct raft_group *group);
/* Writes up to that number are synced. */
void raft_group_synced(struct raft_group *group, uint64_t number, int64_t now_ns);
/* Entries up to index are applied to the state; their payloads are not read any more. */
void raft_group_applied(struct raft_group *group, uint64_t index);
/* Drives time-outs; call every 10 to 20 ms, or as raft_group_deadline.h allows. */
void raft_group_tick(struct raft_group *group, int64_t now_ns);
/* Others are to lead, if any can: this replica stands for election so much later, and is not handed leadership.
 * 0: as all. A sole voter does not wait. */
void raft_group_defer(struct raft_group *group, unsigned ms);
/* Whether the driver has lost its link to the replica that leads. If so, this replica does not wait for a whole
 * election time-out, but stands for election when it has not heard the leader for three quarters of one: then it
 * owes that leader nothing any more. If the leader lives after all, the others that hear it refuse, as always. */
void raft_group_miss(struct raft_group *group, bool missed);
/* A message from a peer, checked and decoded. Entries, malloc'd, and their payloads are taken over. Errors:
 * ERR_CORRUPT, it contradicts what is committed here: the replica must stop. */
enum err raft_group_receive(struct raft_group *group, struct raft_group_message *message, int64_t now_ns) MUST_USE;
/* Sends the entries that were held back. Call it often while raft_group_is_blocked. */
void raft_group_replicate(struct raft_group *group, int64_t now_ns);
bool raft_group_is_blocked(const struct raft_group *group);
/* ops.load has read message->entries_len entries, perhaps none, with so many bytes of payload. Returns whether the
 * driver is to send the message. */
bool raft_group_loaded(struct raft_group *group, const struct raft_group_message *message, size_t bytes,
                       int64_t now_ns);
/* Hands leadership to a voter, 0: the one furthest ahead. Errors: ERR_NOT_LEADER, ERR_NOT_FOUND. */
enum err raft_group_transfer(struct raft_group *group, uint64_t replica, int64_t now_ns) MUST_USE;
/* Proposes a membership that differs in one member from the one in force.
 * Errors: ERR_NOT_LEADER; ERR_CONFLICT: not now, one is under way or this term has committed nothing
 * yet (a barrier is proposed: try again); ERR_BAD_REQUEST: more than one change, our own removal or
 * demotion, or fewer than two voters where there were two. */
enum err raft_group_change(struct raft_group *group, const struct raft_group_members *members, int64_t now_ns) MUST_USE;
/* The leader of that term says, beside its messages, that it has committed up to index: a follower need
 * not wait for the next one to apply it. */
void raft_group_note_commit(struct raft_group *group, uint64_t term, uint64_t index, int64_t now_ns);
/* The leader's RAFT_GROUP_INSTALL, once the state as of message->index is staged and verified here; payloads
 * as in raft_group_receive. *out_begun: the state is to be switched, nothing is taken in meanwhile, and then
 * raft_group_switched is due; else it is not needed (any more). Errors: ERR_CONFLICT (entries are still being
 * written or applied: try again), ERR_CORRUPT. */
enum err raft_group_install(struct raft_group *group, const struct raft_group_message *message, int64_t now_ns,
                            bool *out_begun) MUST_USE;
/* The state is switched, durably. Asks for the log to begin anew (ops.restart); once that is synced, the
 * group goes on from there. */
void raft_group_switched(struct raft_group *group, int64_t now_ns);
/* Entries at or below index are no longer in the log. */
void raft_group_forget(struct raft_group *group, uint64_t index, int64_t now_ns);

/* ---- looking ---- */

bool raft_group_is_leader(const struct raft_group *group);
bool raft_group_is_sole_voter(const struct raft_group *group);
uint64_t raft_group_term(const struct raft_group *group);
uint64_t raft_group_leader(const struct raft_group *group); /* replica believed to lead; 0: none known */
uint64_t raft_group_commit_index(const struct raft_group *group);
uint64_t raft_group_last_index(const struct raft_group *group);
/* The last entry that is committed, and synced here. */
uint64_t raft_group_appliable_index(const struct raft_group *group);
/* Committed as far as this replica has heard: it may lack some of it still. */
uint64_t raft_group_known_commit(const struct raft_group *group);
uint64_t raft_group_match_index(const struct raft_group *group, uint64_t replica); /* on the leader; 0 when unknown */
/* On the leader: the bytes of the committed entries that a replica lacks; SIZE_MAX: more than are kept in memory. */
size_t raft_group_missing_bytes(const struct raft_group *group, uint64_t replica);
/* On the leader: a replica that lacks what it had acknowledged, so its disk was set back; 0: none is known. */
uint64_t raft_group_forgetful(const struct raft_group *group);
/* When its leader was heard last; INT64_MIN / 2: never. */
int64_t raft_group_heard_ns(const struct raft_group *group);
/* Membership in force here, committed or not. */
void raft_group_members(const struct raft_group *group, struct raft_group_members *out);
bool raft_group_is_changing(const struct raft_group *group);     /* a change is not committed yet */
bool raft_group_is_handing_over(const struct raft_group *group); /* raft_group_transfer is under way */
/* Whether this term began because a leader handed over to this replica. */
bool raft_group_took_over(const struct raft_group *group);
/* Entries first ... first + len - 1, payloads borrowed until the next event; false when one is not kept. */
bool raft_group_entries(const struct raft_group *group, uint64_t first, size_t len, struct raft_group_entry *out);
/* Until when, on the boot clock, this leader may serve reads from its own state: the newest time at
 * which a majority is known to have heard of it, plus three quarters of the shortest election time-out that any of them
 * is configured with, less a margin. INT64_MAX for a sole voter; INT64_MIN when it may not: no leader, its term has yet
 * to commit what it found in the log, or it hands over its leadership: until whom it told so has answered something
 * newer in its term. */
int64_t raft_group_lease_end_ns(const struct raft_group *group);
/* A read that began at or before this time may be served at the commit index it began with: a majority
 * has heard of this leader since. Also while there is no lease. INT64_MIN: not the leader, or its term has
 * yet to commit what it found: a commit index seen then must not be served, whatever is confirmed later. */
int64_t raft_group_confirmed_ns(const struct raft_group *group);

#endif
