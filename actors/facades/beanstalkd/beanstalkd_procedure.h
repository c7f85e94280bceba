/* Declarations that the procedures of beanstalkd's commands share (beanstalkd.h). */
#ifndef BELFRY_ACTORS_FACADES_BEANSTALKD_PROCEDURE_H
#define BELFRY_ACTORS_FACADES_BEANSTALKD_PROCEDURE_H

#include "actors/facades/beanstalkd/beanstalkd.h"
#include "actors/queue/interface/publish_procedure.h"
#include "actors/queue/interface/receive_procedure.h"
#include "actors/queue/interface/tube_jobs.h"

extern const char tube_group[]; /* the group that tubes have */

struct held_job {
    uint64_t id;
    struct receipt receipt;
    struct tube_name tube;
    int64_t ttr_ms, until_ms; /* wall clock */
};

/* When the first of the held jobs is taken from the connection; those whose time is over are held no more. INT64_MAX:
 * it holds none. */
int64_t tube_first_deadline(struct tube_session *session, int64_t now_ms);
struct held_job *tube_held(struct tube_session *session, uint64_t id, int64_t now_ms);
/* In place of what was held under that id. */
void tube_hold(struct tube_session *session, const struct held_job *job);
void tube_unhold(struct tube_session *session, struct held_job *job);

struct tube_state {
    struct topic_handle handle; /* of the tube at hand */
    union {                     /* a command needs one at a time */
        struct queue_publish publish;
        struct queue_receive receive;
        struct queue_settle settle;
        struct queue_lease lease; /* of reserve-job */
        struct queue_group_ask pause;
        struct topic_sync sync;
    };
    struct put_topic put;
    unsigned shard, tries;
    int64_t until_ms; /* reserve waits until then */
    uint64_t ordinal; /* of the topic in the partition at hand */
    struct held_job *job;
    struct receipt *receipts; /* of the jobs that are given back in one command */
    uint8_t *tried;           /* reserve: a bit for each shard of each tube that had nothing in this round */
    unsigned *widths;         /* reserve: the shards of each tube, when it was last read; 0: it did not exist */
    uint64_t skipped;         /* reserve: partitions that were down in this round */
    uint64_t candidates;      /* reserve: partitions that this round reads, besides each tube's home */
    size_t best;              /* the bit in `tried` of the shard that is asked */
    size_t reads;             /* of them, whose partitions were read anew */
    bool fresh, woken;
    bool was_shut_out; /* reserve: as in struct line_report, in this round */
    bool trusts_line;  /* reserve: it has read only what its line names, and nothing behind a barrier */
    struct job_name name;
    struct job_ask ask;
    uint64_t kicked;
};
extern const struct step tube_put_steps[], tube_reserve_steps[], tube_settle_steps[], tube_job_steps[],
    tube_kick_steps[], tube_pause_steps[], tube_return_steps[], tube_peek_steps[], tube_peek_tube_steps[],
    tube_stats_steps[], tube_stats_job_steps[], tube_stats_tube_steps[], tube_list_steps[];
/* Settings of a topic that a tube makes. */
void tube_settings(struct procedure *p, struct bytes name, struct put_topic *out);
const struct tube_in *tube_input(const struct procedure *p);
/* Creates the topic of the tube at hand, before the next step. */
enum err tube_create(struct procedure *p) MUST_USE;
/* A delivery of one job: it is the connection's, and the answer. Errors: ERR_NOT_FOUND: its time is over
 * already. */
enum err tube_deliver(struct procedure *p, const struct queue_lease *lease) MUST_USE;
/* Answers with that. */
enum err tube_say(struct procedure *p, const char *text);
/* "WORD id bytes", and the body. */
enum err tube_say_job(struct procedure *p, const char *word, uint64_t id, struct bytes body);
void tube_add_job(struct buf *out, const char *word, uint64_t id, struct bytes body);
/* The tube of a job, as the partition's rows here have it; the name in arena memory. Errors: ERR_NOT_FOUND. */
enum err tube_of_job(struct procedure *p, const struct job_name *job, struct bytes *out_name,
                     struct topic *out) MUST_USE;
/* The topic and its group in one of its partitions, as they are here; a group that is not there yet is as it would be
 * made. Errors: ERR_NOT_FOUND, also for a topic that its owner keeps for others. */
struct tube_shard {
    struct rows *rows;
    unsigned partition;
    uint64_t tid;
    struct topic topic;
    struct topic_state state;
    struct command_context ctx;
    struct queue queue; /* for what only looks */
    struct queue_group group;
};
enum err tube_shard_open(struct procedure *p, struct bytes name, unsigned shard, struct tube_shard *out) MUST_USE;
/* The same in a query. */
enum err tube_shard_find(struct query_context *ctx, struct bytes name, unsigned shard, struct tube_shard *out) MUST_USE;

#endif
