/* Changes the steps within a reminder's record. */
#include "actors/reminders/checklist.h"

#include <ctype.h>

#include "actors/reminders/limits.h"
#include "actors/reminders/role.h"

#define STEP_FIELDS(flags)                                                         \
    FIELD_STRING(1, reminder_step, id, 1, LIMIT_STEP_ID_CHARS, flags),             \
        FIELD_STRING(2, reminder_step, text, 1, LIMIT_STEP_CHARS, FIELD_REQUIRED), \
        FIELD_BOOL(3, reminder_step, done, flags)
const struct field reminder_step_fields[] = {STEP_FIELDS(FIELD_REQUIRED), FIELDS_NAMED("ReminderStep")};
const struct field reminder_step_in[] = {STEP_FIELDS(0), FIELDS_NAMED("NewReminderStep")};
#define STEP_SET(step, member, value) FIELD_SET(reminder_step_fields, step, struct reminder_step, member, value)

#define PATH_FIELDS                                                  \
    FIELD_ID(1, checklist_change, id, FIELD_QUERY | FIELD_REQUIRED), \
        FIELD_STRING(2, checklist_change, step, 1, LIMIT_STEP_ID_CHARS, FIELD_QUERY | FIELD_REQUIRED)
const struct field checklist_put_in[] = {PATH_FIELDS, FIELD_STRING(3, checklist_change, text, 1, LIMIT_STEP_CHARS, 0),
                                         FIELD_BOOL(4, checklist_change, done, 0),
                                         FIELD_WHEN(5, checklist_change, due_at, all_day, 0), FIELDS_END};
const struct field checklist_delete_in[] = {PATH_FIELDS, FIELDS_END};
#define CHANGE_HAS(change, member) FIELD_HAS(checklist_put_in, change, struct checklist_change, member)

/* The steps of one reminder, unpacked. */
struct checklist {
    struct reminder_step steps[LIMIT_REMINDER_STEPS];
    size_t len;
};

bool checklist_next(struct bytes *steps, struct reminder_step *out)
{
    struct bytes packed;
    *out = (struct reminder_step){0};
    return field_objects_next(steps, &packed) && field_unpack(reminder_step_fields, packed, out) == OK;
}

static void decode(struct bytes steps, struct checklist *out)
{
    out->len = 0;
    while (out->len < LIMIT_REMINDER_STEPS && checklist_next(&steps, &out->steps[out->len])) {
        out->len++;
    }
}

/* Leaves out the steps without an id. */
static void encode(struct arena *arena, const struct checklist *list, struct reminder *r)
{
    struct buf steps = {0};
    for (size_t i = 0; i < list->len; i++) {
        if (list->steps[i].id.len > 0) {
            field_objects_add(&steps, reminder_step_fields, &list->steps[i]);
        }
    }
    SET(r, steps, arena_copy(arena, buf_bytes(&steps)));
    if (steps.len == 0) {
        CLEAR(r, steps);
    }
    buf_free(&steps);
}

static struct reminder_step *find(struct checklist *list, struct bytes id)
{
    for (size_t i = 0; i < list->len; i++) {
        if (bytes_eq(list->steps[i].id, id)) {
            return &list->steps[i];
        }
    }
    return NULL;
}

static enum err check_id(struct bytes id, const char *pointer, struct reply *reply)
{
    for (size_t i = 0; i < id.len; i++) {
        uint8_t c = id.ptr[i];
        if (c >= 0x80 || (!isalnum(c) && c != '-' && c != '_')) {
            return reply_invalid(reply, pointer, "not_a_step_id",
                                 "A step's id may have only ASCII letters, digits, hyphens and underscores");
        }
    }
    return OK;
}

/* ---- all steps ---- */

/* Never a small number: a late tick of a deleted step must not hit a new one. */
static struct bytes new_id(const struct command_context *ctx, size_t position)
{
    char text[ID_TEXT_BYTES];
    id_format(id_make(ctx->order_ms, ctx->partition, ctx->sequence * LIMIT_REMINDER_STEPS + position), text);
    return arena_copy(ctx->arena, bytes_of(text, sizeof text));
}

static enum err replace_all(struct command_context *ctx, struct bytes sent, struct reminder *r, struct reply *reply)
{
    struct checklist old, new;
    decode(r->steps, &old);
    decode(sent, &new);
    for (size_t i = 0; i < new.len; i++) {
        struct reminder_step *step = &new.steps[i];
        if (step->id.len == 0) {
            STEP_SET(step, id, new_id(ctx, i));
        }
        TRY(check_id(step->id, "/steps", reply));
        if (find(&new, step->id) != step) {
            return reply_invalid(reply, "/steps", "duplicate", "Two steps have the same id");
        }
        if (!FIELD_HAS(reminder_step_fields, step, struct reminder_step, done)) {
            const struct reminder_step *stored = find(&old, step->id);
            STEP_SET(step, done, stored != NULL && stored->done);
        }
    }
    encode(ctx->arena, &new, r);
    return OK;
}

enum err checklist_apply(struct command_context *ctx, const struct reminder_body *in, struct reminder *r,
                         struct reply *reply)
{
    bool replaces = in->steps.len > 0 || (r->steps.len > 0 && (BODY_HAS(in, steps) || BODY_IS_NULL(in, steps)));
    return replaces ? replace_all(ctx, in->steps, r, reply) : OK;
}

/* ---- occurrences ---- */

/* The series' own time of the open occurrence, wherever it was moved. */
static int64_t occurrence_of(const struct reminder *r)
{
    return REMINDER_HAS(r, occurrence_at) ? r->occurrence_at : r->due_at;
}

static bool has_advanced(const struct reminder *before, const struct reminder *after)
{
    if (!REMINDER_HAS(after, recurrence)) {
        return false;
    }
    if (REMINDER_HAS(before, recurrence) && before->starts_at == after->starts_at &&
        bytes_eq(before->time_zone, after->time_zone)) {
        return occurrence_of(after) > occurrence_of(before);
    }
    return REMINDER_HAS(after, finished_ms); /* one request has changed the series, and completed an occurrence */
}

void checklist_reopen(struct arena *arena, const struct reminder *before, struct reminder *after)
{
    struct checklist list;
    if (after->steps.len == 0 || !has_advanced(before, after)) {
        return;
    }
    decode(after->steps, &list);
    for (size_t i = 0; i < list.len; i++) {
        list.steps[i].done = false;
    }
    encode(arena, &list, after);
}

void checklist_save_ticks(struct arena *arena, const struct reminder *r, struct reminder *saved)
{
    struct checklist list;
    if (r->steps.len == 0 || r->completed) { /* then its steps are not opened again */
        return;
    }
    decode(r->steps, &list);
    for (size_t i = 0; i < list.len; i++) {
        struct reminder_step tick = {0};
        STEP_SET(&tick, id, list.steps[i].done ? list.steps[i].id : BYTES_NONE);
        list.steps[i] = tick;
    }
    encode(arena, &list, saved);
}

void checklist_restore_ticks(struct arena *arena, const struct reminder *saved, struct reminder *r)
{
    struct checklist list, ticks;
    decode(r->steps, &list);
    decode(saved->steps, &ticks);
    for (size_t i = 0; i < list.len; i++) {
        list.steps[i].done |= find(&ticks, list.steps[i].id) != NULL;
    }
    encode(arena, &list, r);
}

/* ---- one step ---- */

static enum err load(struct command_context *ctx, struct id id, enum reminder_role needed, struct reminder *out,
                     struct checklist *out_list)
{
    TRY(reminder_load_visible(ctx, id, out));
    decode(out->steps, out_list);
    if (reminder_role(ctx->rows, out, ctx->caller.account) < needed) {
        return context_limit(ctx, ERR_FORBIDDEN,
                             "Only the owner and the list's members can change steps; the assignee can set done");
    }
    return OK;
}

/* A repeated request changes nothing, and sends no event. */
static enum err store(struct command_context *ctx, const struct reminder *before, const struct checklist *list,
                      struct reply *reply)
{
    struct reminder after = *before;
    struct bytes packed;
    encode(ctx->arena, list, &after);
    if (!bytes_eq(before->steps, after.steps)) {
        return reminder_update(ctx, before, &after, reply);
    }
    TRY(rows_get(ctx->rows, TABLE_REMINDER, id_bytes(&before->id), &packed));
    reply_record(reply, reminder_fields, packed, TABLE_REMINDER, id_bytes(&before->id));
    return OK;
}

enum err checklist_put(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct checklist_change *change = in;
    struct reminder r = {0};
    struct checklist list;
    TRY(load(ctx, change->id, CHANGE_HAS(change, text) ? REMINDER_MEMBER : REMINDER_ASSIGNEE, &r, &list));
    TRY(check_id(change->step, "step", reply));
    if (CHANGE_HAS(change, due_at) && REMINDER_HAS(&r, recurrence) && change->due_at != r.due_at &&
        change->due_at != occurrence_of(&r)) {
        return context_limit(ctx, ERR_CONFLICT, "The series is at another occurrence than due_at: read it again");
    }
    struct reminder_step *step = find(&list, change->step);
    if (step == NULL) {
        if (!CHANGE_HAS(change, text)) {
            return context_limit(ctx, ERR_NOT_FOUND, "The reminder has no such step: send a text to add it");
        }
        if (list.len == LIMIT_REMINDER_STEPS) {
            return context_limit(ctx, ERR_LIMIT_REACHED, "A reminder may have at most %d steps: delete one first",
                                 LIMIT_REMINDER_STEPS);
        }
        step = &list.steps[list.len++];
        *step = (struct reminder_step){0};
    }
    STEP_SET(step, id, change->step);
    STEP_SET(step, text, CHANGE_HAS(change, text) ? change->text : step->text);
    STEP_SET(step, done, CHANGE_HAS(change, done) ? change->done : step->done);
    return store(ctx, &r, &list, reply);
}

enum err checklist_delete(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct checklist_change *change = in;
    struct reminder r = {0};
    struct checklist list;
    TRY(load(ctx, change->id, REMINDER_MEMBER, &r, &list));
    struct reminder_step *step = find(&list, change->step);
    if (step != NULL) {
        step->id = BYTES_NONE;
    }
    return store(ctx, &r, &list, reply);
}

int64_t checklist_growth(const void *in, size_t size)
{
    return ((const struct checklist_change *)in)->text.len > 0 ? growth_of_insert(in, size) : 0;
}
