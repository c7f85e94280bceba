/* Declarations that the files of a group share: the engine, and the state around it. Only raft_group*.c include this
 * file, so no other code sees raft.h. */
#ifndef BELFRY_CLUSTER_RAFT_GROUP_ENGINE_H
#define BELFRY_CLUSTER_RAFT_GROUP_ENGINE_H

#include <raft.h>

#include "cluster/raft_group_entries.h"

_Static_assert(RAFT_VERSION_NUMBER == 2201, "the engine must be libraft 0.22.1: see cluster/README.md");
_Static_assert((int)ENTRY_COMMAND == (int)RAFT_COMMAND && (int)ENTRY_BARRIER == (int)RAFT_BARRIER &&
                   (int)ENTRY_CHANGE == (int)RAFT_CHANGE,
               "entry kinds are the engine's");
_Static_assert((int)RAFT_GROUP_APPEND == (int)RAFT_APPEND_ENTRIES &&
                   (int)RAFT_GROUP_TIMEOUT_NOW == (int)RAFT_TIMEOUT_NOW &&
                   (int)RAFT_GROUP_VOTE == (int)RAFT_REQUEST_VOTE &&
                   (int)RAFT_GROUP_INSTALL == (int)RAFT_INSTALL_SNAPSHOT,
               "message types are the engine's");

/* Tests take single guards out, to see that the fault they are against is real. */
#ifdef RAFT_GROUP_GUARD_TESTS
extern unsigned raft_group_without; /* bit n: guard Gn; bit 0: the quarantine after a start */
#define GUARD(n) ((raft_group_without & 1U << (n)) == 0)
#else
#define GUARD(n) true
#endif

/* A message that rests on a hard state that is not synced yet. */
struct held_message {
    struct raft_group_message message;
    uint64_t number; /* of that write */
};

/* The state of raft_group_timeouts.c. */
struct raft_group_timeouts {
    int64_t sync_ns[2];   /* of the last two writes that were timed */
    uint64_t timed_write; /* its number; 0: none */
    int64_t timed_write_ns;
    uint64_t term;
    unsigned elections; /* terms begun since this replica last heard a leader, or a majority as the leader */
    int64_t elected_ns, transfer_ns;
    bool lacks_quorum;             /* G15: at the last check */
    bool has_yielded, is_yielding; /* G23: in this term; until its next timeout */
    bool is_hurried;               /* raft_group_stand_instead has set the timer */
    unsigned late_contacts;        /* of this term's leader, each soon after the one before */
    int64_t late_ns;               /* the last of them */
};

/* The state of raft_group_replication.c. Only a leader has followers. */
struct raft_group_replication {
    struct raft_group_follower {
        uint64_t replica;
        uint64_t probe_index, probe_term; /* where the engine last looked for a match */
        uint64_t match, sent;             /* the last entry that it has acknowledged, and the last that was sent */
        size_t window_bytes;              /* sent and not acknowledged, or a little more */
        uint64_t mark;                    /* mark_bytes of those belong to the entries up to here */
        size_t mark_bytes;
        int64_t sent_ns, rewound_ns;
        bool is_probing; /* it gets no entries until a match is known */
        bool is_stalled; /* it has acknowledged nothing since its last rejection, and gets one message at a time */
        bool is_loading;
    } followers[RAFT_GROUP_MEMBERS_MAX];
    unsigned len;
    int64_t heartbeat_ns;
    bool is_blocked;
};

struct raft_group {
    struct raft_group_options options;
    struct raft raft;
    struct raft_group_entries entries;
    uint64_t handed;    /* entries up to here were handed to apply */
    uint64_t persisted; /* synced in our log */
    uint64_t reported;  /* by raft_group_applied */
    uint64_t applied;   /* in our state, and synced in our log */
    int64_t now_ns;     /* of the event under way */
    uint64_t handed_term;
    bool leader;
    uint64_t leader_floor; /* entries up to here were in the log when we were elected */
    uint64_t own_index;    /* the first entry of the term we lead in; 0: none yet */
    uint64_t taken_index;  /* the first entry the engine took in the last step that took any */

    struct raft_group_timeouts timeouts;
    struct raft_group_replication replication;

    struct held_message *held;
    size_t held_len, held_cap;
    uint64_t hard_number; /* of the newest hard state's write */

    /* A state is being switched: what the engine will be told then. */
    bool installing;
    struct raft_snapshot_metadata install;
    uint64_t restart_number; /* of the write that begins the log anew; 0: not asked for yet */

    /* As a follower. */
    int64_t heard_ns;                     /* when the leader was heard last */
    uint64_t heard_commit;                /* what any leader said was committed */
    uint64_t heard_floor;                 /* a leader's `commit` below this may lack what earlier ones committed */
    uint64_t heard_term;                  /* in which term */
    int64_t heard_stamp_ns;               /* the newest */
    int64_t last_stamp_ns;                /* of the message that came last */
    bool answers_heartbeat;               /* the message under way has no entries */
    uint64_t noticed_term, noticed_index; /* committed, as its leader has said */
    uint64_t disrupt_term;                /* the term that a TimeoutNow allows us to disrupt */
    int64_t quarantine_ends_ns;
    unsigned defer_ms;               /* raft_group_defer */
    bool missed;                     /* raft_group_miss */
    struct raft_group_message asked; /* a VOTE that came too early; type 0: none */
    bool refused;                    /* the message under way */
    bool denied;                     /* the pre-vote under way */
    unsigned refusals;               /* of entries whose predecessor is another here, one after the other */
    /* Who refused what it is known to have: when, up to where it was known to, and in which term this replica led. */
    struct {
        uint64_t replica, match, term;
        int64_t ns;
        bool again; /* it did so once more, asked after that */
    } forgetful;

    /* As a leader, in stamps_term. */
    struct raft_group_stamp {
        uint64_t replica;
        int64_t stamp_ns;     /* the newest that it brought back; INT64_MIN: none */
        int64_t told_ns;      /* when it was told to take over; INT64_MIN: never */
        unsigned election_ms; /* what it was configured with when it brought the stamp back */
    } stamps[RAFT_GROUP_MEMBERS_MAX];
    unsigned stamps_len;
    bool stamps_full; /* there was one more: no lease */
    uint64_t stamps_term;
};

/* So long after a message of its leader a follower helps nobody else to be elected: the leader's lease rests on that
 * word. It is shorter than the election time-out, because the next leader of a group whose leader has died comes when
 * it ends, and longer than two heartbeats, so that the lease does not end between them. */
static inline unsigned raft_group_word_ms(unsigned election_ms)
{
    return election_ms * 3 / 4;
}

/* raft_group.c: one event, all its effects. Anything but 0 is the engine's error. */
int raft_group_step(struct raft_group *group, struct raft_event *event);
void raft_group_hand_out(struct raft_group *group);
static inline uint64_t raft_group_now_ms(const struct raft_group *group)
{
    return (uint64_t)group->now_ns / 1000000;
}
/* The term of an entry; 0: the log does not have it. */
uint64_t raft_group_term_at(const struct raft_group *group, uint64_t index);
/* Submits entries; takes the payloads over in every case. Anything but 0: the engine refused. */
int raft_group_propose(struct raft_group *group, enum raft_entry_type type, struct bytes *payloads, size_t len);

/* A replica that asks for votes lacks entries that this one has, so it cannot win: this one stands for election now.
 * Only as a follower without a leader. */
void raft_group_stand_instead(struct raft_group *group);

/* raft_group_members.c */
void raft_group_members_from_engine(const struct raft_configuration *configuration, struct raft_group_members *out);
/* Errors: ERR_CORRUPT. */
enum err raft_group_members_to_engine(struct bytes encoded, struct raft_configuration *out) MUST_USE;

/* raft_group_messages.c */
void raft_group_send(struct raft_group *group, const struct raft_message *message);
/* The hard states of what is held may be synced now. */
void raft_group_release_held(struct raft_group *group);
/* A message of a leader has come. */
void raft_group_note_leader(struct raft_group *group, const struct raft_group_message *message);
/* Answers a question for a vote that came too early, or keeps it for longer. */
void raft_group_answer_asked(struct raft_group *group);
/* Only as a follower. */
void raft_group_forget_leader(struct raft_group *group);

/* raft_group_timeouts.c. These report an event: */
void raft_group_timeouts_stepped(struct raft_group *group);
void raft_group_timeouts_synced(struct raft_group *group, uint64_t synced_before);
void raft_group_timeouts_granted_pre_vote(struct raft_group *group, const struct raft_group_message *request);
void raft_group_timeouts_heard(struct raft_group *group, uint64_t term); /* the leader */
/* How long the first follower in line waits for a leader whose connection is still open. */
unsigned raft_group_timeouts_silence_ms(const struct raft_group *group);
/* Whether the engine's timeout event is due, and that event. */
bool raft_group_timeouts_is_due(const struct raft_group *group);
void raft_group_timeouts_fire(struct raft_group *group);

/* raft_group_replication.c */
int64_t raft_group_heartbeat_interval_ns(const struct raft_group *group);
void raft_group_replication_tick(struct raft_group *group);
/* The engine wants to send an empty APPEND after that entry. */
void raft_group_replication_probe(struct raft_group *group, uint64_t replica, uint64_t index, uint64_t term);
/* False while the entries that were compacted away are still on their way to that replica. */
bool raft_group_replication_needs_snapshot(struct raft_group *group, uint64_t replica);
void raft_group_replication_rejected(struct raft_group *group, const struct raft_group_message *result);

/* raft_group_lease.c */
void raft_group_lease_stamp(struct raft_group *group, const struct raft_group_message *result);
/* On the leader: the shortest configured time-out among itself and all that have replied in its term. */
unsigned raft_group_shortest_election_ms(const struct raft_group *group);
/* It is told to take over. */
void raft_group_lease_told(struct raft_group *group, uint64_t replica);

#endif
