/* Procedures: what must be known before a command is made. */
#include "actors/auth/auth.h"
#include "actors/reminders/assignment.h"
#include "actors/reminders/body.h"
#include "actors/reminders/checklist.h"
#include "actors/reminders/completion.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/listed.h"
#include "actors/reminders/recurrence_input.h"
#include "actors/reminders/role.h"
#include "actors/reminders/schedule.h"

enum { TRIES_MAX = 10 };
#define HAS BODY_HAS
#define IS_NULL BODY_IS_NULL

/* ---- the assignee ---- */

static enum err write_begin(struct procedure *p)
{
    const struct reminder_body *in = p->in;
    struct write_state *st = p->state;
    st->body = *in;
    st->actor = p->caller.account;
    if (!HAS(in, assignee)) {
        return OK;
    }
    st->name = name_key(NAME_USERNAME, in->assignee, p->arena);
    procedure_read(p, partition_of_name(st->name, p->partitions));
    return OK;
}

static enum err no_such_user(struct procedure *p)
{
    return reply_invalid(p->reply, "/assignee", "no_such_user", "User not found");
}

static enum err write_name(struct procedure *p)
{
    struct write_state *st = p->state;
    if (!HAS(&st->body, assignee)) {
        return OK;
    }
    struct rows *rows = procedure_rows(p, partition_of_name(st->name, p->partitions));
    enum err err = st->name.len == 0 ? ERR_NOT_FOUND : name_find(rows, st->name, &st->body.assignee_id);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? no_such_user(p) : err;
    }
    procedure_read(p, id_partition(st->body.assignee_id));
    return OK;
}

static enum err write_assignee(struct procedure *p)
{
    struct write_state *st = p->state;
    struct account account = {0};
    if (!HAS(&st->body, assignee)) {
        return OK;
    }
    TRY(assignment_prepare(p, st->body.assignee_id));
    enum err err = account_find(procedure_rows(p, id_partition(st->body.assignee_id)), st->body.assignee_id, &account);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? no_such_user(p) : err;
    }
    st->body.assignee = arena_copy(p->arena, account.username);
    st->body.set.has |= BODY_BIT(assignee_id);
    return OK;
}

/* ---- the list ---- */

static enum err write_list(struct procedure *p)
{
    const struct reminder_body *in = p->in;
    if (id_is_placed(in->list, p->partitions)) {
        procedure_read(p, id_partition(in->list));
    }
    return OK;
}

/* Finds the owner of the list that the body names. The reducer checks the membership again. */
static enum err find_list_owner(struct procedure *p, struct id *out)
{
    struct id id = ((const struct reminder_body *)p->in)->list;
    struct reminder_list list = {0};
    enum err err = ERR_NOT_FOUND;
    if (id_is_placed(id, p->partitions)) {
        err = list_load_as(procedure_rows(p, id_partition(id)), NULL, id, p->caller.account, LIST_MEMBER, &list);
    }
    *out = list.owner_id;
    return err == ERR_NOT_FOUND || err == ERR_FORBIDDEN ? listed_refuse_unknown(p->reply) : err;
}

/* ---- the times ---- */

static bool says_when(const struct reminder_body *in)
{
    return HAS(in, due_at) || IS_NULL(in, due_at) || HAS(in, time_zone) || IS_NULL(in, time_zone) ||
           HAS(in, recurrence) || IS_NULL(in, recurrence);
}

/* A client that got no answer sends `done` once more: it means the occurrence that it saw, which is over, and not the
 * next one. Whoever means that says so, by its due_at or by preconditions. */
static bool is_done_again(const struct procedure *p, const struct reminder *before, const struct reminder_body *in)
{
    return REMINDER_HAS(before, finished_ms) && p->now_ms - before->finished_ms < LIMIT_DONE_AGAIN_MS &&
           schedule_says_done(in) && !says_when(in) && !HAS(in, whole_series) && !p->conditional;
}

/* Schedules a late request as of the time when it was entered, so that what has become due since then fires once. */
static enum err schedule_as_entered(struct procedure *p, const struct reminder *before, bool whole,
                                    const struct reminder_body *in, struct reminder *out)
{
    struct reminder seen = *before;
    struct reminder_body sent = *in;
    sent.is_current = p->names_version;
    int64_t wall_ms = p->wall_ms;
    if (HAS(in, entered_at) && in->entered_at < wall_ms) {
        wall_ms = in->entered_at;
        if (seen.fired_at > wall_ms) {
            CLEAR(&seen, fired_at); /* a move ends that ringing, which its author has not heard */
        }
    }
    TRY(recurrence_input_schedule(&seen, &sent, whole, wall_ms, p->arena, out, p->reply));
    if (wall_ms < p->wall_ms) {
        schedule_skip_missed(out, p->wall_ms);
    }
    return OK;
}

enum err reminder_schedule(struct procedure *p, const struct reminder *before, bool whole,
                           const struct reminder_body *in, struct reminder_body *body)
{
    static const struct reminder none = {0};
    struct reminder after, times = {0};
    before = before == NULL ? &none : before;
    body->set = in->set; /* of an earlier try */
    if (!id_is_none(body->assignee_id)) {
        BODY_SET(body, assignee_id, body->assignee_id);
    }
    if (is_done_again(p, before, in)) {
        body->set.has &= ~(BODY_BIT(status) | BODY_BIT(completed));
        BODY_SET(body, based_on, before->version);
        return OK;
    }
    TRY(before == &none && id_is_none(in->list) ? OK : completion_add_name(p, before, body));
    bool finishes = (HAS(in, status) || HAS(in, completed)) && REMINDER_HAS(before, recurrence);
    if (!whole && !says_when(in) && !finishes && !HAS(in, entered_at)) {
        return OK; /* the reducer needs no help */
    }
    TRY(schedule_as_entered(p, before, whole, in, &after));
    schedule_copy(&times, &after);
    times.time_zone = arena_copy(p->arena, times.time_zone); /* of the rows, perhaps */
    times.recurrence = arena_copy(p->arena, times.recurrence);
    BODY_SET(body, times, times);
    if (HAS(in, recurrence)) {
        body->recurrence = times.recurrence; /* the log gets the stored form alone */
    }
    if (before != &none) {
        BODY_SET(body, based_on, before->version);
    }
    return OK;
}

/* ---- the command ---- */

static enum err create_command(struct procedure *p)
{
    struct write_state *st = p->state;
    if (!id_is_none(st->body.list)) {
        TRY(find_list_owner(p, &st->actor));
        p->payer = &st->actor;
    }
    struct address address = {id_partition(st->actor), id_bytes(&st->actor)};
    TRY(reminder_schedule(p, NULL, true, p->in, &st->body));
    TRY(assignment_admit(p, p->caller.account, NULL, &st->body));
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_CREATE, address, &st->body, true);
    return OK;
}

/* A reminder's actor is its creator's account, whoever asks. */
static enum err change_find(struct procedure *p)
{
    struct write_state *st = p->state;
    if (!id_is_placed(st->body.id, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    procedure_read(p, id_partition(st->body.id));
    return OK;
}

static enum err find_reminder(struct procedure *p, struct reminder *out)
{
    struct write_state *st = p->state;
    struct bytes packed;
    *out = (struct reminder){0};
    TRY(rows_get(procedure_rows(p, id_partition(st->body.id)), TABLE_REMINDER, id_bytes(&st->body.id), &packed));
    TRY(field_unpack(reminder_fields, packed, out));
    st->actor = out->owner;
    listed_charge(p, out);
    return OK;
}

static void change_command(struct procedure *p, uint8_t op, const void *in)
{
    struct write_state *st = p->state;
    struct address address = {id_partition(st->body.id), id_bytes(&st->actor)};
    procedure_command(p, KIND_REMINDERS, op, address, in, true);
}

/* Who may not change it hears so before anything that is wrong with what was sent. */
static enum err write_command(struct procedure *p, bool whole, uint8_t op)
{
    struct write_state *st = p->state;
    struct reminder r;
    TRY(find_reminder(p, &r));
    enum err err = reminder_require_edit(procedure_rows(p, id_partition(r.id)), &r, &p->caller, p->in, whole, p->known);
    TRY(err == ERR_FORBIDDEN ? assignment_refuse(p, &r) : err);
    if (!id_is_none(st->body.list) && !id_eq(st->body.list, r.list)) {
        TRY(find_list_owner(p, &(struct id){{0}}));
    }
    TRY(reminder_schedule(p, &r, whole, p->in, &st->body));
    TRY(assignment_admit(p, p->caller.account, &r, &st->body));
    change_command(p, op, &st->body);
    return OK;
}

static enum err put_command(struct procedure *p)
{
    return write_command(p, true, REMINDER_DO_PUT);
}

static enum err patch_command(struct procedure *p)
{
    return write_command(p, false, REMINDER_DO_PATCH);
}

static enum err begin_with_id(struct procedure *p, struct id id)
{
    struct write_state *st = p->state;
    st->body.id = id;
    return change_find(p);
}

static enum err delete_begin(struct procedure *p)
{
    return begin_with_id(p, ((const struct reminder_id *)p->in)->id);
}

static enum err delete_command(struct procedure *p)
{
    struct reminder r;
    TRY(find_reminder(p, &r));
    enum reminder_role role = reminder_role(procedure_rows(p, id_partition(r.id)), &r, p->caller.account);
    if (role == REMINDER_ASSIGNEE && role < reminder_role_to_delete(&r, p->in)) {
        return assignment_refuse(p, &r);
    }
    change_command(p, REMINDER_DO_DELETE, p->in);
    return OK;
}

static enum err snooze_begin(struct procedure *p)
{
    const struct reminder_snooze *in = p->in;
    bool until = FIELD_HAS(reminder_snooze_in, in, struct reminder_snooze, until);
    if (until == FIELD_HAS(reminder_snooze_in, in, struct reminder_snooze, for_ms)) {
        return reply_invalid(p->reply, "/until", "required", "Set either until or for_ms");
    }
    return begin_with_id(p, in->id);
}

static enum err snooze_command(struct procedure *p)
{
    struct reminder r;
    TRY(find_reminder(p, &r));
    change_command(p, REMINDER_DO_SNOOZE, p->in);
    return OK;
}

static enum err dismiss_command(struct procedure *p)
{
    struct reminder r;
    TRY(find_reminder(p, &r));
    change_command(p, REMINDER_DO_DISMISS, p->in);
    return OK;
}

static enum err decline_command(struct procedure *p)
{
    struct reminder r;
    TRY(find_reminder(p, &r));
    change_command(p, REMINDER_DO_DECLINE, p->in);
    return OK;
}

static enum err undo_command(struct procedure *p)
{
    struct reminder r;
    TRY(find_reminder(p, &r));
    change_command(p, REMINDER_DO_UNDO, p->in);
    return OK;
}

static enum err step_begin(struct procedure *p)
{
    return begin_with_id(p, ((const struct checklist_change *)p->in)->id);
}

static enum err put_step_command(struct procedure *p)
{
    struct reminder r;
    TRY(find_reminder(p, &r));
    change_command(p, CHECKLIST_DO_PUT, p->in);
    return OK;
}

static enum err delete_step_command(struct procedure *p)
{
    struct reminder r;
    TRY(find_reminder(p, &r));
    change_command(p, CHECKLIST_DO_DELETE, p->in);
    return OK;
}

enum { FIND = 4 }; /* row of put and patch */

/* The reminder was changed between the look and the command, by its own ringing perhaps: once more. */
static enum err changed(struct procedure *p)
{
    struct write_state *st = p->state;
    if (p->err == ERR_CONFLICT && ++st->tries < TRIES_MAX) {
        procedure_goto(p, FIND);
        return OK;
    }
    return p->err == OK ? procedure_answer(p) : p->err;
}

#define RESOLVE                                                                              \
    {"list", write_list, false}, {"begin", write_begin, false}, {"name", write_name, false}, \
    {                                                                                        \
        "assignee", write_assignee, false                                                    \
    }
const struct step reminder_create_steps[] = {
    RESOLVE, {"command", create_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step reminder_put_steps[] = {
    RESOLVE, {"find", change_find, false}, {"command", put_command, false}, {"answer", changed, true}, {0}};
const struct step reminder_patch_steps[] = {
    RESOLVE, {"find", change_find, false}, {"command", patch_command, false}, {"answer", changed, true}, {0}};
const struct step reminder_delete_steps[] = {
    {"find", delete_begin, false}, {"command", delete_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step reminder_dismiss_steps[] = {
    {"find", delete_begin, false}, {"command", dismiss_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step reminder_decline_steps[] = {
    {"find", delete_begin, false}, {"command", decline_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step reminder_undo_steps[] = {
    {"find", delete_begin, false}, {"command", undo_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step checklist_put_steps[] = {
    {"find", step_begin, false}, {"command", put_step_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step checklist_delete_steps[] = {
    {"find", step_begin, false}, {"command", delete_step_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step reminder_snooze_steps[] = {
    {"find", snooze_begin, false}, {"command", snooze_command, false}, {"answer", procedure_answer, false}, {0}};
