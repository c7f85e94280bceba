/* Changes settings, and manages groups and jobs, as a topic's owner does. */
#include "tests/queue_ledger/ledger.h"

#include "actors/features.h"
#include "actors/queue/control/cancel.h"
#include "actors/queue/control/control.h"
#include "actors/queue/control/message_move.h"
#include "actors/queue/control/purge.h"
#include "actors/queue/control/trim.h"

#define SETTING(member, value) FIELD_SET(topic_fields, &wish, struct topic, member, value)
#define CONTROL(member, value) FIELD_SET(control_ask_fields, &ask, struct control_ask, member, value)

struct job *draw_job(struct ledger *ledger)
{
    return ledger->jobs_len == 0
               ? NULL
               : &ledger->jobs[ledger->jobs_len - 1 - (size_t)draw(ledger, (int64_t)MIN(ledger->jobs_len, 12))];
}

/* The caller audits, once both topics exist. */
void step_settings(struct ledger *ledger, int topic)
{
    struct topic wish = {0};
    struct buf packed = {0};
    SETTING(name, ledger_topic_name(topic));
    SETTING(visibility_ms, 200 + draw(ledger, 1500));
    SETTING(dedup_window_ms, 500);
    SETTING(retention_ms, applies(ledger, F_RETENTION, 1) ? 1000 + draw(ledger, 2000) : LIMIT_RETENTION_MS);
    if (ledger->known >= KEEP_SINCE) { /* a request cannot shorten the age of finished messages, but a row can */
        SETTING(is_retention_named, !applies(ledger, F_KEEP, 2));
    }
    SETTING(max_messages, applies(ledger, F_MAX_MESSAGES, 1) ? 3 + draw(ledger, 15) : JOBS_MAX);
    SETTING(max_bytes, applies(ledger, F_MAX_BYTES, 1) ? 600 + draw(ledger, 2000) : 0);
    bool is_bounded = wish.max_messages < JOBS_MAX || wish.max_bytes > 0;
    SETTING(overflow, is_bounded && applies(ledger, F_DROP_OLDEST, 1) ? OVERFLOW_DROP_OLDEST : OVERFLOW_REJECT);
    SETTING(idle_group_ms, applies(ledger, F_IDLE_GROUP, 1) ? 1000 : LIMIT_RETENTION_MS);
    SETTING(max_attempts, applies(ledger, F_MAX_ATTEMPTS, 1) ? 1 + draw(ledger, 3) : 0);
    SETTING(backoff_ms, uses(ledger, F_BACKOFF, 1) ? 1 + draw(ledger, 2000) : 0);
    SETTING(backoff_max_ms, 4000);
    SETTING(backoff_jitter_percent, 50 * draw(ledger, 2));
    SETTING(retain_acked, !applies(ledger, F_ERASE_ACKED, 2));
    SETTING(keep_metadata, applies(ledger, F_METADATA, 1));
    SETTING(batch_retries, applies(ledger, F_BATCH_RETRIES, 1));
    SETTING(result_retention_ms, applies(ledger, F_RESULTS, 1) ? 1 + draw(ledger, 3000) : 0);
    SETTING(retry_last_after, wish.visibility_ms % 3);
    SETTING(tolerate_hanging_jobs, wish.visibility_ms % 2 == 1);
    field_pack(&packed, topic_fields, &wish);
    run_command(ledger, QUEUE_DO_PUT, topic, &(struct put_topic){.topic = buf_bytes(&packed)});
    buf_free(&packed);
}

/* A limit stays until it is changed, also through the final drain. */
void step_control(struct ledger *ledger, int g)
{
    struct control_ask ask = {.group = ledger_group_name(g), .at_end = uses(ledger, F_SEEK, 2)};
    CONTROL(paused, applies(ledger, F_PAUSE, 5));
    CONTROL(paused_until, applies(ledger, F_PAUSE, 5) ? ledger->now_ms + draw(ledger, 2000) : 0);
    if (uses(ledger, F_MAX_IN_FLIGHT, 1)) {
        CONTROL(max_in_flight, 1 + draw(ledger, 4));
    }
    if (uses(ledger, F_RATE_LIMIT, 1)) {
        CONTROL(rate_limit, 2 + draw(ledger, 4));
        CONTROL(rate_window_ms, RATE_WINDOW_MS);
    }
    if (uses(ledger, F_TENANT_MAX_IN_FLIGHT, 1)) {
        CONTROL(tenant_max_in_flight, 1 + draw(ledger, 3));
    }
    if (uses(ledger, F_TENANT_RATE_LIMIT, 1)) {
        CONTROL(tenant_rate_limit, 1 + draw(ledger, 4));
        CONTROL(tenant_rate_window_ms, RATE_WINDOW_MS);
    }
    bool moves_dead = (uses(ledger, F_DEAD_LETTER_TOPIC, 1) || uses(ledger, F_MOVE, 1)) && draw(ledger, 4) > 0;
    CONTROL(dead_letter_topic, moves_dead ? ledger_topic_name(DEAD_LETTERS) : BYTES_NONE);
    note_use(ledger, F_SPARE_GROUP, run_command(ledger, QUEUE_DO_CONTROL, WORK, &ask) == OK && g == SPARE);
    ledger->groups[WORK][g].touched_at = ledger->now_ms;
    audit(ledger);
}

void step_dead_letters(struct ledger *ledger, int topic, int g, enum dead_verb verb)
{
    run_command(ledger, QUEUE_DO_DEAD, topic,
                &(struct dead_ask){.group = ledger_group_name(g), .verb = verb, .max = LIMIT_BATCH});
    for (struct job *job = ledger->jobs; job < ledger->jobs + ledger->jobs_len; job++) {
        if (job->topic == topic && job->entries[g].place == DEAD) {
            job->entries[g].requested = verb == DEAD_PURGE ? BIT(DROP_UNCOUNTED) : 0;
            note_use(ledger, verb == DEAD_PURGE ? F_DELETE_DEAD : F_REDRIVE, ledger->enabled != 0);
        }
    }
    audit(ledger);
}

static void request_deletion(struct job *job)
{
    for (int g = 0; g < GROUPS; g++) {
        job->entries[g].requested = BIT(job->entries[g].place == DELAYED ? DROP_UNCOUNTED : DROP_DELETED);
        job->entries[g].requested |= job->entries[g].place == RUNNING ? BIT(DROP_ERASED_IN_FLIGHT) : 0;
    }
}

static void cancel(struct ledger *ledger, struct job *job, bool interrupts)
{
    const struct cancel_ask ask = {
        .message = (int64_t)job->id, .force = interrupts || draw(ledger, 4) > 0, .interrupt = interrupts};
    if (run_command(ledger, QUEUE_DO_CANCEL, job->topic, &ask) == OK) {
        note_use(ledger, interrupts ? F_INTERRUPT : F_CANCEL, true);
        for (size_t i = 0; !interrupts && job->is_interrupted && i < ledger->leases_len; i++) {
            if (ledger->leases[i].job == job) { /* the owner has declared its worker dead */
                ledger->leases[i].until = 0;
            }
        }
        job->is_interrupted |= interrupts && !job->is_erased; /* or only its records were erased */
        request_deletion(job);
    }
}

static void cancel_job(struct ledger *ledger, struct job *job)
{
    bool is_open = false;
    audit(ledger);
    for (int g = 0; g < GROUPS; g++) {
        is_open |= ledger->groups[job->topic][g].gid != 0 && !job_status_is_final(job->entries[g].status);
    }
    enum err err =
        run_command(ledger, QUEUE_DO_CANCEL_JOB, job->topic, &(struct cancel_ask){.message = (int64_t)job->id});
    if (is_open && !job->is_erased) {
        assert_int_equal(err, OK);
        note_use(ledger, F_CANCEL_JOB, true);
        job->is_interrupted = job->is_cancelled = true;
        request_deletion(job);
    }
}

static void purge(struct ledger *ledger, struct bytes group)
{
    assert_int_equal(run_command(ledger, QUEUE_DO_PURGE, WORK, &(struct purge_step){.group = group}), OK);
    for (struct job *job = ledger->jobs; job < ledger->jobs + ledger->jobs_len; job++) {
        if (job->topic == WORK) {
            request_deletion(job);
        }
    }
}

static void start_move(struct ledger *ledger)
{
    const struct move_in ask = {.group = ledger_group_name(MAIN),
                                .to = draw(ledger, 3) == 0 ? ledger_topic_name(WORK) : BYTES_NONE,
                                .rate_limit = 5 * draw(ledger, 2)};
    if (run_command(ledger, QUEUE_DO_MOVE, DEAD_LETTERS, &ask) == OK) {
        ledger->is_moving = true;
        for (struct job *job = ledger->jobs; job < ledger->jobs + ledger->jobs_len; job++) {
            job->is_to_move = job->topic == DEAD_LETTERS;
        }
    }
}

/* The ledger finds a parcel's group by its gid, so none may be under way. */
static void restart_group(struct ledger *ledger, int g, enum feature feature, int64_t verb)
{
    const struct queue_group_ask ask = {
        .group = ledger_group_name(g), .verb = verb, .at = test_wall(ledger->now_ms) - draw(ledger, 2000)};
    deliver_parcels(ledger);
    note_use(ledger, feature, run_command(ledger, QUEUE_DO_GROUP, WORK, &ask) == OK);
}

void step_owner(struct ledger *ledger, int g)
{
    if (uses(ledger, F_MOVE, 4)) {
        start_move(ledger);
    } else if (uses(ledger, F_REDRIVE, 6)) {
        step_dead_letters(ledger, WORK, g, DEAD_REDRIVE);
    } else if (uses(ledger, F_DELETE_DEAD, 6)) {
        step_dead_letters(ledger, WORK, g, DEAD_PURGE);
    } else if (ledger->jobs_len > 0 && uses(ledger, F_CANCEL, 5)) {
        cancel(ledger, draw_job(ledger), false);
    } else if (ledger->leases_len > 0 && uses(ledger, F_INTERRUPT, 6)) {
        cancel(ledger, ledger->leases[ledger->leases_len - 1].job, true);
    } else if (ledger->jobs_len > 0 && uses(ledger, F_CANCEL_JOB, 6)) {
        cancel_job(ledger, draw_job(ledger));
    } else if (uses(ledger, F_SEEK, 8)) {
        restart_group(ledger, g, F_SEEK, QUEUE_GROUP_SEEK_START + draw(ledger, 3));
    } else if (uses(ledger, F_DELETE_GROUP, 12)) {
        restart_group(ledger, g, F_DELETE_GROUP, QUEUE_GROUP_END);
        end_leases(ledger, g);
    } else if (applies(ledger, F_PURGE, 12)) {
        purge(ledger, BYTES_NONE);
    } else if (applies(ledger, F_PURGE_LEASES, 12)) {
        purge(ledger, ledger_group_name(g));
        end_leases(ledger, g);
    } else if (applies(ledger, F_TRIM, 6)) {
        assert_int_equal(run_command(ledger, QUEUE_DO_TRIM, WORK, &(struct trim_step){0}), OK);
    } else if (applies(ledger, F_NEW_SETTINGS, 6)) {
        step_settings(ledger, WORK);
    } else if (applies(ledger, F_REPAIR, 6)) {
        assert_int_equal(queue_repair(&ledger->rows.rows), OK);
        for (int each = 0; each < GROUPS; each++) {
            end_leases(ledger, each); /* a repair forgets the tenants of erased messages */
        }
    }
    audit(ledger);
}
