/* A partition on this node: its Raft group, its place on a worker, its commands in line.
 *
 * Everything except the published numbers belongs to the home worker. A command comes as a submission from any worker,
 * and goes through its actor's mailbox. At the end of the loop's turn the home worker proposes all commands of the
 * partition together. Then the submission goes back to the worker that sent it. */
#ifndef BELFRY_PARTITION_H
#define BELFRY_PARTITION_H

#include "cluster/raft_group.h"
#include "node/base/trace.h"
#include "node/core/node.h"
#include "node/partition/apply.h"
#include "node/partition/halt_file.h"
#include "node/partition/pending_skips.h"

struct alarms;
struct errands;
struct holding;
struct install_receiver;
struct submission;

enum { PARTITION_PROPOSALS = LIMIT_INFLIGHT_ENTRIES + 64 };

/* Partitions report to the rooms above through these functions (node/listener.c). */
struct partition_listener {
    /* On the state writer's thread: the outcome of a command. */
    void (*carried_out)(struct partition *partition, const struct outcome *outcome);
    /* On the home worker: the partition's rows were replaced by those of another replica. */
    void (*replaced)(struct partition *partition);
    /* On the home worker: a command that brings this id is about to be proposed. busy: its actor has others that
     * are not answered yet. Returns true if more than enough procedures wait for such commands. */
    bool (*brings)(struct partition *partition, struct id id, bool busy);
    /* Any thread: a part of the partition is damaged. */
    void (*damaged)(struct node *node);
    /* On the home worker: a command has entered its mailbox. This may set its `preload`. */
    void (*received)(struct submission *submission);
};

/* For node/partition/halt.h. */
struct halt {
    struct halt_record record;  /* as the start found it */
    atomic_uint_fast64_t index; /* the replica is halted before this entry; 0: it is not */
    atomic_bool is_down;        /* the leader is halted, and no replica can take over */
    atomic_int total;           /* of the system partition only: how often these two are set in all partitions */
    uint64_t ahead;             /* a member that has applied the entry, if possible a voter; 0: none is known */
    _Atomic(const char *) kind, operation; /* of that entry; set before `index` */
    struct pending_skips skips;
    uint64_t promised;           /* the replica will not apply this entry */
    uint64_t promise_synced;     /* and its file says so */
    bool is_syncing;             /* the file is being written */
    bool is_repairing;           /* a snapshot is replacing the state */
    int64_t repair_due_ms;       /* this node begins to send no further snapshot before then */
    atomic_uint_fast64_t blocks; /* rows of TABLE_BLOCKS; the state writer publishes it */
};

struct partition {
    struct node *node;
    struct node_worker *home;
    struct list link;   /* in home->partitions */
    struct list active; /* in home->active, or empty */
    unsigned number;
    struct raft_group *group;
    struct timer tick; /* of the group (node/partition/group_timer.h) */
    int64_t ticked_ns;
    atomic_int_fast64_t now_ms;    /* of the newest command in the log; the home worker writes it */
    int64_t order_ms;              /* the newest in the log */
    unsigned ordered;              /* commands proposed with that order_ms */
    struct alarms *alarms;         /* NULL: nobody has looked for alarms yet */
    struct errands *errands;       /* the same of errands */
    struct list run_queue;         /* actors with mail */
    bool hurries;                  /* some of the mail is not patient (node/partition/propose.h) */
    struct timer patience;         /* while it is set, patient mail waits */
    struct submission **proposals; /* by index; they wait for their outcome */
    struct apply_batch *building;  /* committed entries, for the state writer */
    size_t building_cap, building_bytes;
    int64_t apply_due_ms;              /* until then a follower holds them (node/partition/apply_pace.h) */
    unsigned loads;                    /* reads of old entries that are under way */
    struct list senders;               /* they send the state to replicas (node/partition/install.h) */
    struct install_receiver *receiver; /* gets the state from the leader; NULL: no install */
    struct holding *holding;           /* whether this node holds it (node/partition/holding.h) */
    struct halt halt;
    uint64_t mark; /* when so many entries are applied, contact_ns becomes mark_ns */
    int64_t mark_ns;
    uint64_t announced; /* commit index at the end of the last turn (node/partition/commit_notices.h) */
    /* For node/membership/members.h. uneven_ms: this node leads the partition, and since then others lead fewer
     * partitions; 0: they do not. The others: the node that did not take over, and when. */
    size_t entry_bytes; /* counted in the memory budget (backlog.h) */
    int64_t uneven_ms, refused_ms;
    uint64_t refused;
    int64_t unleased_ms;    /* this node leads without a lease since then; 0: it has one */
    bool is_placed;         /* the leader found nothing to change or to wait for (node/membership/group_leader.h) */
    uint64_t members_index; /* of the membership that members_tend has published; 0: it may change at any time */
    /* For node/partition/term_history.h: the term of the last command that was handed to the state writer, and the
     * last term in which this leader found all old notes recorded. */
    uint64_t commanded_term, recorded_term;
    int64_t record_due_ms;

    atomic_int_fast64_t paused_until_ms; /* boot clock; any worker writes it (node/partition/pause.h) */
    atomic_int_fast64_t hurry_until_ms;  /* the same (node/partition/apply_pace.h) */

    /* Published for readers on any worker. The home worker writes commit and lease; the state writer writes `applied`
     * when readers can see that much. */
    atomic_uint_fast64_t term, commit, applied, last;
    atomic_uint_fast64_t answered; /* the state writer knows the outcomes up to here; `applied` follows soon */
    uint64_t at_start; /* the log's last entry at the start: any entry up to it may have been acknowledged */
    atomic_int_fast64_t lease_end_ns, confirmed_ns;
    atomic_int_fast64_t contact_ns;      /* everything that was committed then is applied here */
    atomic_uint_fast64_t known;          /* the newest commit index that this node has heard of */
    atomic_uint_fast64_t leader_replica; /* the node that probably leads; 0: none */
    atomic_uint_fast64_t transferee;     /* the node that this one told to take over, until it leads; 0: none */
    atomic_bool leader;
    /* Reads go to the leader, because this node has no replica, or one that is still being filled. Never set for the
     * system partition. `term` and `leader_replica` stay current while it is set. */
    atomic_bool remote;
    atomic_bool outside;       /* remote, and no member of the group either: it may have no rows at all */
    atomic_uint remotes;       /* of the system partition only: how many partitions are remote */
    atomic_uint_fast64_t seen; /* the highest applied index of any rows that this node has fetched from the leader */
    bool stopped; /* stopped before an entry that this binary does not know, as if it were down (node/core/upgrade.h) */
};

/* For node/modules/rehearsals/preloads.h. While it is pending, the command stays in its mailbox. */
enum preload_state { PRELOAD_NONE, PRELOAD_PENDING, PRELOAD_DONE };

/* A command under way. */
struct submission {
    struct worker_message message;
    struct mail mail;
    struct node_worker *from;
    struct partition *partition;
    struct actor *actor;
    struct bytes payload;
    uint8_t kind;
    bool when_full; /* also admitted when the disk or the state is full (OP_WHEN_FULL) */
    uint16_t key_len;
    uint16_t budget_pages; /* its weight (node/exec/background/page_budget.h); 0: it needs no budget */
    uint8_t preload;       /* enum preload_state */
    /* While it is away from the worker that made it: that worker, and its `done` (node/partition/homes.h). */
    struct node_worker *caller;
    void (*caller_done)(struct submission *submission);
    /* For its way between nodes (node/partition/forward.h). */
    struct list waiting;
    uint64_t ticket;
    uint64_t origin; /* replica of the node that sent it; 0: this one */
    uint64_t target; /* the node that has it now */
    int64_t give_up_ms, resend_ms;
    uint64_t link_changes; /* peer_net_changes when it was sent */
    int64_t proposed_ns;
    struct trace trace; /* what it is a part of */
    bool straight;      /* it went there without a detour */
    bool is_repeated;   /* it was sent more than once */
    bool is_extended;   /* give_up_ms allows for a change of the leader */
    void (*on_answer)(struct submission *submission);
    uint64_t by; /* replica of the node that carried it out */
    /* The outcome. `done` runs on `from`, and owns the submission and the outcome. */
    enum err err;
    struct outcome *outcome; /* NULL when err is not OK */
    void (*done)(struct submission *submission);
    void *data;
    uint8_t key[];
};

void partition_init(struct partition *partition, struct node *node, unsigned number, struct node_worker *home);
void partition_close(struct partition *partition);
/* Starts the group with what recovery has found. */
enum err partition_open(struct partition *partition, const struct raft_group_start *start,
                        const struct raft_group_ops *effects) MUST_USE;

/* Notes the times of the newest command (node/partition/command.h). On the home worker. */
void partition_note_stamp(struct partition *partition, int64_t now_ms, int64_t order_ms);
/* The same for a log entry, if that is a command. It also notes skips. */
void partition_note_entry(struct partition *partition, const struct raft_group_entry *entry);
/* Makes the id of a new command. Its time is never older than the newest stamp, whatever the clocks say, because old
 * ids are refused (node/partition/apply.h). */
struct id partition_request_id(struct partition *partition, uint64_t random);
/* Makes a submission of a command's log bytes, and takes over the payload. For new commands use submission_make
 * (node/partition/forward.h). */
struct submission *submission_new(struct partition *partition, uint8_t kind, struct bytes key, struct bytes payload);
void submission_free(struct submission *submission);
/* Sends the result to submission->from, which calls `done`. Takes over the outcome. */
void submission_answer(struct submission *submission, enum err err, struct outcome *outcome);
/* Takes the submission that proposed this entry, if somebody here waits for it. */
struct submission *partition_take_proposal(struct partition *partition, uint64_t index);
/* Answers all proposed commands with ERR_NOT_LEADER, so that their senders try again. */
void partition_fail_proposals(struct partition *partition);
/* The group begins or ends to lead. At the end, proposed commands are answered with ERR_NOT_LEADER. */
void partition_lead(struct partition *partition, bool leader);

/* Sends a message to the group's replica on another node. */
void partition_send(struct partition *partition, const struct raft_group_message *message,
                    const struct raft_group_entry *entries);
/* The log differs from its checksums, or contradicts what a leader sends. */
void partition_log_damaged(struct partition *partition);
/* A newer version wrote the entry at `index`, or the state there. The replica stops until a newer binary runs. */
void partition_stop(struct partition *partition, unsigned version, uint64_t index);
/* On the home worker. Set it before any row of the replica is erased. */
void partition_set_remote(struct partition *partition, bool remote);
static inline bool partition_is_remote(const struct partition *partition)
{
    return atomic_load_explicit(&partition->remote, memory_order_acquire);
}
static inline bool partition_is_outside(const struct partition *partition)
{
    return atomic_load_explicit(&partition->outside, memory_order_relaxed);
}
static inline bool partitions_any_remote(const struct node *node)
{
    return atomic_load_explicit(&node->partitions[0].remotes, memory_order_acquire) > 0;
}
/* Makes the end of this turn visit the partition, which has new commands, entries or numbers. On the home worker. */
static inline void partition_activate(struct partition *partition)
{
    if (list_empty(&partition->active)) {
        list_add_tail(&partition->home->active, &partition->active);
    }
}
/* Updates the published numbers, and activates the partition. */
void partition_publish(struct partition *partition);
/* The index up to which a linearizable read must see the state. With several replicas it is the present commit index. A
 * sole replica acknowledges only what it has applied, and no other node can show more. So there the last entry of the
 * log at the start is enough, and reads go on while a full disk stops the state writer. UINT64_MAX: this leader does
 * not know yet what is committed; ask again. */
uint64_t partition_read_index(struct partition *partition);
/* Whether this node leads, and no other has led since that time: because of a lease, or because a majority has said
 * so. */
bool partition_is_confirmed(struct partition *partition, int64_t began_ns);
/* Whether this node leads, and a majority has answered within the last second. For work that leaders do by themselves.
 * It needs no lease, because a leader may lack one for the rest of its term. */
bool partition_is_led_here(struct partition *partition);
/* Whether this node has applied everything that the system partition had committed a second ago, and no
 * fault of its storage holds its replicas back. */
bool partition_is_in_contact(const struct node *node);
/* Whether it is out of contact, and knows of committed system entries that it has not applied. Unlike a node that is
 * only cut off, it then accepts no token for the operator's pages either. */
bool partition_is_stalled(const struct node *node);
/* How long ago this node had last applied everything that was committed then; -1: never since the start.
 * partitions_behind_ms gives the longest such time of the partitions that are not `outside`; -1 also while a sole
 * replica applies its log again. */
int64_t partition_behind_ms(const struct partition *partition);
int64_t partitions_behind_ms(const struct node *node);
/* Whether this node is the only member of its cluster. Only before the workers run. */
bool partitions_are_alone(const struct node *node);
/* The last entry whose outcome is known here, even if readers cannot see it yet. */
uint64_t partition_carried_out(const struct partition *partition);
/* The number of entries that are committed and not applied here; -1: unknown, because this node has heard no leader
 * lately. 0 for a partition that is `outside`. */
int64_t partition_lag(const struct partition *partition);

#endif
