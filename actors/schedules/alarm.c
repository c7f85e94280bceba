/* The alarm of schedules: on a partition's leader, it sends one command for each schedule that is due. */
#include "actors/auth/delegation.h"
#include "actors/queue/rows/ownership.h"
#include "actors/schedules/inner.h"
#include "actors/schedules/timing.h"
#include "actors/services/leaders.h"
#include "actors/shared/steps.h"

enum { STEP_LOAD = 2, STEP_NEXT = 5, LARGE_RUN_BYTES = 32 * 1024 };
#define RUN_SET(run, member, value) FIELD_SET(schedule_run_fields, run, struct schedule_run, member, value)

int64_t schedules_next_due(struct rows *rows)
{
    struct bytes key, value;
    return rows_seek_ge(rows, TABLE_SCHEDULE_DUE, BYTES_NONE, &key, &value) == OK ? (int64_t)key_u64(key) : INT64_MAX;
}

static unsigned partition_of(const struct procedure *p)
{
    return ((const struct alarm_in *)p->in)->partition;
}

static enum err gather(struct procedure *p)
{
    struct schedule_alarm *alarm = p->state;
    struct walk walk = walk_of(procedure_rows(p, partition_of(p)), TABLE_SCHEDULE_DUE, BYTES_NONE);
    struct bytes due, value;
    while (alarm->len < LIMIT_SCHEDULE_BATCH && walk_next(&walk, &due, &value) == OK &&
           (int64_t)key_u64(due) <= p->wall_ms) {
        struct bytes key = bytes_of(due.ptr + sizeof(uint64_t), due.len - sizeof(uint64_t));
        alarm->keys[alarm->len++] = arena_copy(p->arena, key);
    }
    return alarm->len > 0 ? OK : procedure_done(p);
}

static enum err load(struct procedure *p)
{
    struct schedule_alarm *alarm = p->state;
    struct rows *rows = procedure_rows(p, partition_of(p));
    struct bytes packed;
    enum err err = schedule_load(rows, p->arena, alarm->keys[alarm->at], &alarm->schedule);
    if (err == OK) {
        err = rows_get(rows, TABLE_TOPIC, alarm->schedule.topic, &packed);
    }
    if (err == ERR_NOT_FOUND || (err == OK && !SCHEDULE_HAS(&alarm->schedule, next_at))) { /* changed meanwhile */
        procedure_goto(p, STEP_NEXT);
        return OK;
    }
    TRY(err);
    alarm->topic = (struct topic){0};
    TRY(field_unpack(topic_fields, arena_copy(p->arena, packed), &alarm->topic));
    struct id account = alarm->schedule.account;
    /* Waiting for a partition that is down would delay the schedules of other accounts. */
    alarm->has_read_account = !id_is_placed(account, p->partitions) || !procedure_is_down(p, id_partition(account));
    if (alarm->has_read_account) {
        delegation_read(p, account);
    }
    return OK;
}

static void send_run(struct procedure *p, int64_t next_at, struct bytes occurrences, const char *failure)
{
    struct schedule_alarm *alarm = p->state;
    struct schedule_run *run = &alarm->run;
    *run = (struct schedule_run){0};
    RUN_SET(run, key, alarm->keys[alarm->at]);
    RUN_SET(run, version, alarm->schedule.version);
    if (next_at != SCHEDULE_NEVER) {
        RUN_SET(run, next_at, next_at);
    }
    if (failure != NULL) {
        RUN_SET(run, failure, bytes_str(failure));
    } else {
        RUN_SET(run, occurrences, occurrences);
    }
    p->payer = topic_storage_payer(&alarm->topic);
    procedure_command(p, KIND_SCHEDULES, failure == NULL ? SCHEDULE_DO_RUN : SCHEDULE_DO_POSTPONE,
                      (struct address){partition_of(p), alarm->schedule.topic}, run, false);
}

/* The occurrences stay open. */
static enum err postpone(struct procedure *p, const char *reason)
{
    const struct schedule_alarm *alarm = p->state;
    send_run(p, alarm->schedule.next_at, BYTES_NONE, reason);
    return OK;
}

/* Large messages go in several commands: a whole plan of them would exceed LIMIT_COMMAND_BYTES. */
static enum err send_occurrences(struct procedure *p, const struct schedule_plan *plan)
{
    struct schedule_alarm *alarm = p->state;
    struct buf items = {0};
    enum err err = OK;
    size_t i = 0;
    for (; i < plan->len && items.len <= LARGE_RUN_BYTES && err == OK; i++) {
        struct schedule_occurrence occurrence = {0};
        struct bytes item = BYTES_NONE;
        err = schedule_encode_message(p, &alarm->topic, SOURCE_SCHEDULE, &alarm->schedule, plan->times[i], &item);
        FIELD_SET(schedule_occurrence_fields, &occurrence, struct schedule_occurrence, at, plan->times[i]);
        FIELD_SET(schedule_occurrence_fields, &occurrence, struct schedule_occurrence, item, item);
        field_objects_add(&items, schedule_occurrence_fields, &occurrence);
    }
    if (err == OK) {
        send_run(p, i < plan->len ? plan->times[i] : plan->next_at, arena_copy(p->arena, buf_bytes(&items)), NULL);
    }
    if (items.len > LARGE_RUN_BYTES) { /* the arena lasts for the whole batch, so end that here */
        alarm->len = alarm->at + 1;
    }
    buf_free(&items);
    return err;
}

static enum err run(struct procedure *p)
{
    const struct schedule_alarm *alarm = p->state;
    struct schedule_plan plan;
    struct caller caller;
    if (p->err != OK || !alarm->has_read_account) {
        return postpone(p, "waiting: the account that set it up cannot be read now");
    }
    enum err err = delegation_caller(p, alarm->schedule.account, &caller);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    bool is_allowed = err == OK && topic_allows(&alarm->topic, &caller, USE_MANAGE);
    if (is_allowed ? !schedule_plan_due(&alarm->schedule, p->wall_ms, &plan)
                   : !schedule_plan_drop(&alarm->schedule, p->wall_ms, &plan)) {
        return postpone(p, "waiting: the leading node lacks the time zone; install tzdata there");
    }
    if (is_allowed) {
        return send_occurrences(p, &plan);
    }
    send_run(p, plan.next_at, BYTES_NONE,
             "paused: the account that set it up is disabled, or may no longer manage the topic; a PUT takes it over");
    return OK;
}

static enum err check_refusal(struct procedure *p)
{
    if (p->err != ERR_LIMIT_REACHED && p->err != ERR_DISK_FULL) {
        return p->err;
    }
    return postpone(p, p->err == ERR_DISK_FULL ? "waiting: the disk is full"
                                               : "waiting: the topic's account has reached its storage quota");
}

static enum err next(struct procedure *p)
{
    struct schedule_alarm *alarm = p->state;
    if (++alarm->at == alarm->len) {
        return procedure_done(p);
    }
    procedure_goto(p, STEP_LOAD);
    return OK;
}

const struct step schedule_alarm_steps[] = {{"read", step_read_alarm_partition, false},
                                            {"gather", gather, false},
                                            [STEP_LOAD] = {"load", load, false},
                                            {"run", run, true},
                                            {"check", check_refusal, true},
                                            [STEP_NEXT] = {"next", next, false},
                                            {0}};
