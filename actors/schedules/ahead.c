/* Finds and resets the schedules that were planned while the cluster's date was too far ahead. */
#include <sys/param.h>

#include "actors/schedules/inner.h"
#include "actors/schedules/timing.h"
#include "actors/shared/audit_lines.h"

enum { STEP_READ, STEP_SEND, STEP_NEXT };

int64_t schedule_planned_at(const struct topic_schedule *schedule)
{
    return MAX(schedule->last_at, SCHEDULE_HAS(schedule, planned_at) ? schedule->planned_at : schedule->updated_at);
}

bool schedule_is_ahead(const struct topic_schedule *schedule, int64_t wall_ms)
{
    int64_t planned_at = schedule_planned_at(schedule);
    return !schedule->paused && planned_at > wall_ms + LIMIT_SCHEDULE_AHEAD_MS && planned_at >= schedule->starts_at;
}

void schedule_restart(struct topic_schedule *schedule, int64_t wall_ms)
{
    if (schedule->last_at > wall_ms + LIMIT_SCHEDULE_AHEAD_MS) {
        SCHEDULE_CLEAR(schedule, last_at);
    }
    SCHEDULE_SET(schedule, planned_at, wall_ms);
}

unsigned schedules_count_ahead(struct rows *rows, int64_t wall_ms)
{
    struct walk walk = walk_of(rows, TABLE_SCHEDULE, BYTES_NONE);
    struct bytes key, packed;
    unsigned count = 0;
    for (size_t seen = 0; seen < LIMIT_SCHEDULES_COUNTED && walk_next(&walk, &key, &packed) == OK; seen++) {
        struct topic_schedule schedule = {0};
        count += field_unpack(topic_schedule_fields, packed, &schedule) == OK && schedule_is_ahead(&schedule, wall_ms);
    }
    return count;
}

/* ---- the operator's reset: one command for each page of schedules ---- */

const struct field schedule_reset_fields[] = {
    FIELD_INT(1, schedule_reset, schedules_reset, 0, INT64_MAX, FIELD_REQUIRED), FIELDS_NAMED("SchedulesReset")};

static enum err read_partition(struct procedure *p)
{
    struct schedule_reset *reset = p->state;
    reset->from.len = 0;
    procedure_read(p, ++reset->partition);
    return OK;
}

/* Leaves `from` at the next page, or empty. */
static enum err plan_page(struct procedure *p, struct buf *runs)
{
    struct schedule_reset *reset = p->state;
    struct walk walk = walk_of(procedure_rows(p, reset->partition), TABLE_SCHEDULE, BYTES_NONE);
    struct bytes key, packed;
    enum err err;
    walk_begin(&walk, key_of(&reset->from));
    reset->from.len = 0;
    for (size_t seen = 0; (err = walk_next(&walk, &key, &packed)) == OK; seen++) {
        struct topic_schedule schedule = {0};
        int64_t next_at;
        if (seen == LIMIT_SCHEDULE_BATCH) {
            key_bytes_add(&reset->from, key);
            break;
        }
        TRY(field_unpack(topic_schedule_fields, packed, &schedule));
        if (schedule_is_ahead(&schedule, p->wall_ms)) {
            TRY(schedule_first_occurrence(&schedule, p->wall_ms, p->reply, &next_at));
            struct schedule_run run = schedule_run_of(key, &schedule, next_at);
            RUN_SET(&run, restarts, true);
            field_objects_add(runs, schedule_run_fields, &run);
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* An empty command is sent too: waiting for it gives the worker to other requests. */
static enum err send_page(struct procedure *p)
{
    const struct schedule_reset *reset = p->state;
    struct buf runs = {0};
    const bool is_first = reset->partition == 1 && reset->from.len == 0;
    enum err err = plan_page(p, &runs);
    if (err == OK) {
        if (is_first) {
            procedure_audit_command(p, "schedules_reset", BYTES_NONE, BYTES_NONE);
        }
        schedule_batch_send(p, SCHEDULE_DO_POSTPONE_BATCH, reset->partition, buf_bytes(&runs));
    }
    buf_free(&runs);
    return err;
}

static enum err next_page(struct procedure *p)
{
    struct schedule_reset *reset = p->state;
    struct bytes results = buf_bytes(&p->answer.body), packed;
    int64_t count = reset->schedules_reset;
    while (field_objects_next(&results, &packed)) {
        struct schedule_result result = {0};
        TRY(field_unpack(schedule_result_fields, packed, &result));
        count += result.is_applied;
    }
    FIELD_SET(schedule_reset_fields, reset, struct schedule_reset, schedules_reset, count);
    if (reset->from.len > 0 || reset->partition < p->partitions) {
        procedure_goto(p, reset->from.len > 0 ? STEP_SEND : STEP_READ);
        return OK;
    }
    reply_struct(p->reply, schedule_reset_fields, reset);
    return procedure_done(p);
}

const struct step schedule_reset_steps[] = {[STEP_READ] = {"read", read_partition, false},
                                            [STEP_SEND] = {"send", send_page, false},
                                            [STEP_NEXT] = {"next", next_page, false},
                                            {0}};
