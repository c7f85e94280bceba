/* What is done with jobs: deleting, releasing, burying, kicking, giving back; and pausing tubes. */
#include "actors/facades/beanstalkd/beanstalkd_procedure.h"
#include "actors/facades/limits.h"
#include "actors/queue/limits.h"

enum { ROUNDS = 1000 };

/* ---- delete, release, bury and touch, of jobs that the connection holds ---- */

enum { HELD_BEGIN, HELD_SENT };

static int64_t bounded_ms(int64_t ms)
{
    return ms < LIMIT_DELAY_MS ? ms : LIMIT_DELAY_MS;
}

static struct settle_request what_to_do(const struct tube_command *command, const struct held_job *job)
{
    struct settle_request request = {.verb = SETTLE_ACK,
                                     .group = bytes_str(tube_group),
                                     .receipts = &job->receipt,
                                     .len = 1,
                                     .priority = command->priority};
    if (command->verb == TUBE_RELEASE) {
        request.verb = SETTLE_NACK;
        request.ms = bounded_ms((int64_t)command->delay_s * 1000);
        request.changes_priority = true;
    } else if (command->verb == TUBE_BURY) {
        request.verb = SETTLE_BURY;
        request.changes_priority = true;
    } else if (command->verb == TUBE_TOUCH) {
        request.verb = SETTLE_EXTEND;
        request.ms = bounded_ms(job->ttr_ms);
    }
    return request;
}

static enum err settle_begin(struct procedure *p)
{
    const struct tube_in *in = tube_input(p);
    struct tube_state *st = p->state;
    st->job = tube_held(in->session, in->command.id, p->now_ms);
    if (st->job == NULL && in->command.verb != TUBE_DELETE) {
        return tube_say(p, "NOT_FOUND\r\n");
    }
    if (st->job == NULL) {
        procedure_chain(p, tube_job_steps);
        return OK;
    }
    TRY(topic_locate(p, &st->handle, arena_copy(p->arena, tube_text(&st->job->tube))));
    struct settle_request request = what_to_do(&in->command, st->job);
    request.handle = &st->handle;
    return queue_settle(p, &st->settle, &request);
}

static enum err settle_sent(struct procedure *p)
{
    static const char *const done[TUBE_VERBS] = {[TUBE_DELETE] = "DELETED\r\n",
                                                 [TUBE_RELEASE] = "RELEASED\r\n",
                                                 [TUBE_BURY] = "BURIED\r\n",
                                                 [TUBE_TOUCH] = "TOUCHED\r\n"};
    const struct tube_in *in = tube_input(p);
    struct tube_state *st = p->state;
    bool gone = p->err == ERR_NOT_FOUND || p->err == ERR_FORBIDDEN; /* the topic, or it is for others now */
    TRY(gone ? OK : p->err);
    gone = gone || !queue_settled(&st->settle, 0);
    if (!gone && in->command.verb == TUBE_TOUCH) {
        st->job->until_ms = p->now_ms + st->job->ttr_ms;
        return tube_say(p, done[TUBE_TOUCH]);
    }
    tube_unhold(in->session, st->job);
    if (gone && in->command.verb == TUBE_DELETE) {
        procedure_chain(p, tube_job_steps); /* it may be anybody's again */
        return OK;
    }
    return tube_say(p, gone ? "NOT_FOUND\r\n" : done[in->command.verb]);
}

const struct step tube_settle_steps[] = {
    [HELD_BEGIN] = {"begin", settle_begin, false}, [HELD_SENT] = {"sent", settle_sent, true}, {0}};

/* ---- the connection is gone: its jobs are ready again ---- */

enum { RETURN_SEND, RETURN_SENT };

/* Those of the last one's topic and partition. */
static enum err return_send(struct procedure *p)
{
    struct tube_session *session = tube_input(p)->session;
    struct tube_state *st = p->state;
    if (session->held_len == 0) {
        return procedure_done(p);
    }
    const struct held_job last = session->held[session->held_len - 1];
    if (st->receipts == NULL) {
        st->receipts = arena_alloc(p->arena, session->held_len * sizeof *st->receipts);
    }
    struct settle_request request = {
        .handle = &st->handle, .group = bytes_str(tube_group), .verb = SETTLE_RETURN, .receipts = st->receipts};
    for (size_t i = session->held_len; i > 0 && request.len < LIMIT_BATCH; i--) {
        struct held_job *job = &session->held[i - 1];
        if (job->receipt.partition == last.receipt.partition &&
            bytes_eq(tube_text(&job->tube), tube_text(&last.tube))) {
            st->receipts[request.len++] = job->receipt;
            tube_unhold(session, job);
        }
    }
    TRY(topic_locate(p, &st->handle, arena_copy(p->arena, tube_text(&last.tube))));
    return queue_settle(p, &st->settle, &request);
}

/* What failed comes back when its time is over. */
static enum err return_sent(struct procedure *p)
{
    procedure_goto(p, RETURN_SEND);
    return OK;
}

const struct step tube_return_steps[] = {
    [RETURN_SEND] = {"send", return_send, false}, [RETURN_SENT] = {"sent", return_sent, true}, {0}};

/* ---- the group of a tube with several partitions begins at its home ---- */

static enum err sync_group(struct procedure *p, unsigned partition)
{
    struct tube_state *st = p->state;
    return topic_sync_group(p, &st->sync, &st->handle, bytes_str(tube_group), partition);
}

/* ---- delete, kick-job and reserve-job, of jobs that nobody holds ---- */

enum { JOB_SEND = 2 };

static enum err job_begin(struct procedure *p)
{
    struct tube_state *st = p->state;
    if (!job_id_parse(tube_input(p)->command.id, p->partitions, &st->name)) {
        return tube_say(p, "NOT_FOUND\r\n");
    }
    (void)tube_first_deadline(tube_input(p)->session, p->now_ms);
    if (tube_input(p)->command.verb == TUBE_RESERVE_JOB && tube_input(p)->session->held_len >= LIMIT_HELD_JOBS) {
        return tube_say(p, "OUT_OF_MEMORY\r\n");
    }
    procedure_read(p, st->name.partition);
    return OK;
}

#define ASK(member, value) FIELD_SET(job_ask_fields, &st->ask, struct job_ask, member, value)

static enum err job_named(struct procedure *p)
{
    struct tube_state *st = p->state;
    struct topic topic;
    struct bytes name;
    enum tube_verb verb = tube_input(p)->command.verb;
    enum err err = tube_of_job(p, &st->name, &name, &topic);
    if (err == ERR_NOT_FOUND) {
        return tube_say(p, "NOT_FOUND\r\n");
    }
    TRY(err);
    TRY(topic_locate(p, &st->handle, name));
    ASK(group, bytes_str(tube_group));
    ASK(verb, verb == TUBE_DELETE ? JOB_DELETE : verb == TUBE_KICK_JOB ? JOB_KICK : JOB_RESERVE);
    ASK(message, (int64_t)st->name.message);
    return topic.partitions > 1 ? sync_group(p, st->name.partition) : OK;
}

static enum err job_send(struct procedure *p)
{
    struct tube_state *st = p->state;
    if (p->err != OK) {
        return p->err == ERR_NOT_FOUND ? tube_say(p, "NOT_FOUND\r\n") : p->err;
    }
    procedure_command(p, KIND_QUEUE, QUEUE_DO_JOB, (struct address){st->name.partition, st->handle.name}, &st->ask,
                      false);
    return OK;
}

static enum err job_sent(struct procedure *p)
{
    struct tube_state *st = p->state;
    struct job_done done = {0};
    TRY(p->err == ERR_NOT_FOUND ? OK : p->err); /* the topic is gone */
    TRY(p->err == OK ? field_unpack(job_done_fields, buf_bytes(&p->answer.body), &done) : OK);
    if (done.more && st->tries++ < ROUNDS) {
        procedure_goto(p, JOB_SEND);
        return OK;
    }
    enum tube_verb verb = tube_input(p)->command.verb;
    if (done.count == 0 || (verb == TUBE_RESERVE_JOB && done.id == 0)) {
        return tube_say(p, "NOT_FOUND\r\n");
    }
    if (verb != TUBE_RESERVE_JOB) {
        return tube_say(p, verb == TUBE_DELETE ? "DELETED\r\n" : "KICKED\r\n");
    }
    st->lease =
        (struct queue_lease){st->handle.name,
                             st->name.partition,
                             {.smallest = (uint64_t)done.smallest, .id = (uint64_t)done.id, .gid = (uint32_t)done.gid}};
    procedure_applied(p, st->name.partition, p->answer.index);
    return OK;
}

static enum err job_deliver(struct procedure *p)
{
    const struct tube_state *st = p->state;
    enum err err = tube_deliver(p, &st->lease);
    return err == ERR_NOT_FOUND ? tube_say(p, "NOT_FOUND\r\n") : err;
}

const struct step tube_job_steps[] = {{"begin", job_begin, false},     {"named", job_named, false},
                                      {"send", job_send, true},        {"sent", job_sent, true},
                                      {"deliver", job_deliver, false}, {0}};

/* ---- kick ---- */

enum { KICK_SEND = 2 };

static enum err kick_begin(struct procedure *p)
{
    struct tube_state *st = p->state;
    TRY(topic_locate(p, &st->handle, tube_text(&tube_input(p)->session->used)));
    procedure_read(p, st->handle.home);
    return OK;
}

static enum err kick_found(struct procedure *p)
{
    struct tube_state *st = p->state;
    enum err err = topic_found(p, &st->handle);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err != OK || !topic_allows(&st->handle.topic, &p->caller, USE_CONSUME)) {
        return tube_say(p, "KICKED 0\r\n");
    }
    return st->handle.shards > 1 ? sync_group(p, st->handle.home) : OK;
}

static enum err kick_send(struct procedure *p)
{
    struct tube_state *st = p->state;
    uint64_t left = tube_input(p)->command.bound - st->kicked;
    ASK(group, bytes_str(tube_group));
    ASK(verb, JOB_KICK_SOME);
    ASK(max, left < LIMIT_QUEUE_DUE_MOVES ? (int64_t)left : LIMIT_QUEUE_DUE_MOVES);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_JOB, topic_address(p, &st->handle, st->shard), &st->ask, false);
    return OK;
}

static enum err kick_sent(struct procedure *p)
{
    struct tube_state *st = p->state;
    struct job_done done = {0};
    TRY(p->err == ERR_NOT_FOUND ? OK : p->err);
    TRY(p->err == OK ? field_unpack(job_done_fields, buf_bytes(&p->answer.body), &done) : OK);
    st->kicked += (uint64_t)done.count;
    st->shard += !done.more;
    if (st->kicked < tube_input(p)->command.bound && st->shard < st->handle.shards) {
        procedure_goto(p, KICK_SEND);
        return OK;
    }
    buf_add_lit(&p->reply->body, "KICKED ");
    buf_add_u64(&p->reply->body, st->kicked);
    return tube_say(p, "\r\n");
}

const struct step tube_kick_steps[] = {{"begin", kick_begin, false},
                                       {"found", kick_found, false},
                                       {"send", kick_send, false},
                                       {"sent", kick_sent, true},
                                       {0}};

/* ---- pause-tube ---- */

static enum err pause_begin(struct procedure *p)
{
    struct tube_state *st = p->state;
    TRY(topic_locate(p, &st->handle, tube_input(p)->command.tube));
    procedure_read(p, st->handle.home);
    return OK;
}

/* A tube that is only used or watched is no topic yet. */
static enum err pause_make(struct procedure *p)
{
    struct tube_state *st = p->state;
    struct tube_users users;
    enum err err = topic_found(p, &st->handle);
    if (err == OK) {
        return topic_allows(&st->handle.topic, &p->caller, USE_CONSUME) ? OK : tube_say(p, "NOT_FOUND\r\n");
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (!tube_input(p)->host->users(tube_input(p)->host, tube_input(p)->command.tube, &users)) {
        return tube_say(p, "NOT_FOUND\r\n");
    }
    return tube_create(p); /* with one shard */
}

/* Nothing is kicked, but afterwards there is a group that can be paused. */
static enum err pause_group(struct procedure *p)
{
    struct tube_state *st = p->state;
    if (st->handle.shards > 1) {
        return sync_group(p, st->handle.home);
    }
    ASK(group, bytes_str(tube_group));
    ASK(verb, JOB_KICK_SOME);
    ASK(max, 0);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_JOB, topic_address(p, &st->handle, st->shard), &st->ask, false);
    return OK;
}

static enum err pause_send(struct procedure *p)
{
    struct tube_state *st = p->state;
    struct queue_group_ask *ask = &st->pause;
    *ask = (struct queue_group_ask){0};
    int64_t until = p->now_ms + bounded_ms((int64_t)tube_input(p)->command.delay_s * 1000);
    FIELD_SET(queue_group_ask_fields, ask, struct queue_group_ask, group, bytes_str(tube_group));
    FIELD_SET(queue_group_ask_fields, ask, struct queue_group_ask, verb, QUEUE_GROUP_PAUSE);
    FIELD_SET(queue_group_ask_fields, ask, struct queue_group_ask, at, until);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_GROUP, topic_address(p, &st->handle, st->shard), ask, false);
    return OK;
}

static enum err pause_sent(struct procedure *p)
{
    return tube_say(p, "PAUSED\r\n");
}

const struct step tube_pause_steps[] = {{"begin", pause_begin, false}, {"make", pause_make, false},
                                        {"group", pause_group, false}, {"send", pause_send, false},
                                        {"sent", pause_sent, false},   {0}};
