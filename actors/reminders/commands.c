/* Reducers: what clients change, and what goes with an account. */
#include "actors/auth/auth.h"
#include "actors/auth/limits.h"
#include "actors/events/relay.h"
#include "actors/features.h"
#include "actors/reminders/alert.h"
#include "actors/reminders/assignment.h"
#include "actors/reminders/attribution.h"
#include "actors/reminders/body.h"
#include "actors/reminders/checklist.h"
#include "actors/reminders/completion.h"
#include "actors/reminders/due.h"
#include "actors/reminders/feed.h"
#include "actors/reminders/list_ops.h"
#include "actors/reminders/listed.h"
#include "actors/reminders/notice_settings.h"
#include "actors/reminders/notices.h"
#include "actors/reminders/order.h"
#include "actors/reminders/ringing.h"
#include "actors/reminders/role.h"
#include "actors/reminders/schedule.h"
#include "actors/reminders/snooze.h"
#include "actors/reminders/undo.h"
#include "actors/shared/routed_event.h"

#define HAS BODY_HAS
#define IS_NULL BODY_IS_NULL

enum err reminder_store(struct command_context *ctx, struct reminder *r, struct reply *reply)
{
    struct buf packed = {0};
    SET(r, updated_at, ctx->wall_ms);
    SET(r, version, (int64_t)ctx->version);
    field_pack(&packed, reminder_fields, r);
    enum err err = rows_put(ctx->rows, TABLE_REMINDER, id_bytes(&r->id), buf_bytes(&packed));
    if (err == OK) {
        reply_record(reply, reminder_fields, buf_bytes(&packed), TABLE_REMINDER, id_bytes(&r->id));
    }
    buf_free(&packed);
    return err;
}

/* ---- events ---- */

/* What it is now is none of theirs. */
static enum err tell_unassigned(struct command_context *ctx, const struct reminder *before)
{
    struct buf packed = {0};
    field_pack(&packed, reminder_fields, before);
    enum err err = event_add(ctx, before->assignee_id, EVENT_REMINDER_UNASSIGNED, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

static bool has_other_author(const struct reminder *r)
{
    return !id_is_none(r->author_id) && !id_eq(r->author_id, r->assignee_id);
}

/* In a list, the author hears of changes too, and anybody may be the assignee: the owner, or the caller. */
static enum err tell_in_list(struct command_context *ctx, const struct reminder *before, const struct reminder *after,
                             struct bytes packed)
{
    struct id assignee = after->assignee_id;
    if (before != NULL && has_other_author(after)) {
        TRY(assignment_notify_user(ctx, after, after->author_id, EVENT_REMINDER_CHANGED, packed));
    }
    bool is_new = before == NULL || !id_eq(before->assignee_id, assignee);
    if (is_new && !id_is_none(assignee) && !id_eq(assignee, ctx->caller.account)) {
        return assignment_notify(ctx, after, EVENT_REMINDER_ASSIGNED, packed);
    }
    return reminder_is_assigned(after) ? assignment_notify(ctx, after, EVENT_REMINDER_CHANGED, packed) : OK;
}

/* Who creates one has the answer. */
enum err reminder_tell(struct command_context *ctx, const struct reminder *before, const struct reminder *after,
                       struct bytes packed)
{
    bool was = before != NULL && reminder_is_assigned(before), is = reminder_is_assigned(after);
    bool same = was && is && id_eq(before->assignee_id, after->assignee_id);
    TRY(route_reminder_event(ctx, before == NULL ? ROUTED_REMINDER_CREATED : ROUTED_REMINDER_CHANGED, after->owner,
                             packed));
    if (before != NULL) {
        TRY(event_add(ctx, after->owner, EVENT_REMINDER_CHANGED, packed));
    }
    if (was && !same) {
        TRY(tell_unassigned(ctx, before));
    }
    if (reminder_is_listed(after)) {
        return tell_in_list(ctx, before, after, packed);
    }
    if (is) {
        TRY(assignment_notify(ctx, after, same ? EVENT_REMINDER_CHANGED : EVENT_REMINDER_ASSIGNED, packed));
    }
    return OK;
}

/* ---- what is sent becomes the record's ---- */

static void set_texts(struct reminder *r, const struct reminder_body *in)
{
    if (HAS(in, title)) {
        SET(r, title, in->title);
    }
    if (HAS(in, content)) {
        SET(r, content, in->content);
    } else if (IS_NULL(in, content)) {
        SET(r, content, BYTES_LIT(""));
    }
    if (HAS(in, public)) {
        SET(r, public, in->public);
    }
}

void reminder_clear_assignee(struct reminder *r)
{
    CLEAR(r, assignee);
    CLEAR(r, assignee_id);
    r->assignee_id = (struct id){{0}};
}

static void set_assignee(struct reminder *r, const struct reminder_body *in)
{
    if (HAS(in, assignee)) {
        SET(r, assignee, in->assignee);
        SET(r, assignee_id, in->assignee_id);
    } else if (IS_NULL(in, assignee)) {
        reminder_clear_assignee(r);
    }
}

/* ---- commands ---- */

static void set_defaults(struct reminder *r)
{
    SET(r, content, BYTES_LIT(""));
    SET(r, public, false);
    SET(r, status, TODO);
    SET(r, completed, false);
}

/* Times of a series, after whatever a client did to them: was it `done` that moved it on? */
static void note_done(const struct command_context *ctx, struct reminder *r, const struct reminder_body *in,
                      int64_t due_before)
{
    CLEAR(r, finished_ms);
    if (schedule_says_done(in) && REMINDER_HAS(r, recurrence) && !r->completed && r->due_at != due_before) {
        SET(r, finished_ms, ctx->now_ms);
    }
}

/* The procedure knows what becomes of the times; a change of other things leaves them as they are. */
static enum err set_all(struct command_context *ctx, struct reminder *r, const struct reminder_body *in,
                        struct reply *reply)
{
    set_texts(r, in);
    set_assignee(r, in);
    alert_set(r, in);
    TRY(checklist_apply(ctx, in, r, reply));
    if (HAS(in, times)) {
        int64_t due_before = r->due_at;
        schedule_copy(r, &in->times);
        note_done(ctx, r, in, due_before);
        return OK;
    }
    return schedule_status(r, in, ctx->wall_ms, reply);
}

static enum err set_owner(struct command_context *ctx, struct reminder *r)
{
    struct account owner = {0};
    enum err err = account_find(ctx->rows, ctx->caller.account, &owner);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err;
    }
    SET(r, owner, ctx->caller.account);
    SET(r, created_by, arena_copy(ctx->arena, owner.username));
    return OK;
}

enum err reminder_create(struct command_context *ctx, const void *in, struct reply *reply)
{
    return reminder_create_as(ctx, in, (struct id){{0}}, ctx->wall_ms, reply);
}

enum err reminder_create_as(struct command_context *ctx, const struct reminder_body *in, struct id id,
                            int64_t created_at, struct reply *reply)
{
    struct reminder r = {0};
    TRY(id_is_none(in->list) ? set_owner(ctx, &r) : listed_begin(ctx, in->list, &r, reply));
    set_defaults(&r);
    SET(&r, created_at, created_at);
    if (in->of_tasks) {
        SET(&r, of_tasks, true);
    }
    TRY(set_all(ctx, &r, in, reply));
    TRY(listed_apply(ctx, in, NULL, &r, reply));
    SET(&r, id, id_is_none(id) ? context_new_id(ctx) : id);
    if (r.completed && id_is_none(id)) { /* an import does not say when it was done */
        TRY(completion_set(ctx, in, &r));
    }
    TRY(due_add(ctx, &r, id_is_none(id)));
    TRY(reminder_index_new(ctx->rows, &r, order_run_hint(ctx, &r)));
    TRY(listed_update(ctx, NULL, &r));
    reply->location = r.id;
    TRY(reminder_store(ctx, &r, reply));
    context_touch(ctx, r.owner); /* for GET /v1/reminders/new */
    return reminder_tell(ctx, NULL, &r, buf_bytes(&reply->body));
}

enum err reminder_load_visible(struct command_context *ctx, struct id id, struct reminder *out)
{
    struct bytes packed;
    TRY(rows_get(ctx->rows, TABLE_REMINDER, id_bytes(&id), &packed));
    TRY(field_unpack(reminder_fields, arena_copy(ctx->arena, packed), out));
    return reminder_require(ctx->rows, out, ctx->caller.account, REMINDER_READER);
}

static bool same_indexes(const struct reminder *a, const struct reminder *b)
{
    return a->public == b->public && id_eq(a->assignee_id, b->assignee_id);
}

enum err reminder_update(struct command_context *ctx, const struct reminder *before, struct reminder *after,
                         struct reply *reply)
{
    TRY(listed_detach(ctx, before, after));
    snooze_update(ctx, before, after);
    if (!same_indexes(before, after)) {
        TRY(reminder_unindex(ctx->rows, before));
        TRY(reminder_index(ctx->rows, after));
    }
    TRY(due_update(ctx, before, after));
    TRY(ringing_update(ctx->rows, before, after));
    TRY(listed_update(ctx, before, after));
    TRY(reminder_store(ctx, after, reply));
    return reminder_tell(ctx, before, after, buf_bytes(&reply->body));
}

static enum err change(struct command_context *ctx, const struct reminder_body *in, bool whole, struct reply *reply)
{
    struct reminder before = {0};
    TRY(reminder_load_visible(ctx, in->id, &before));
    TRY(reminder_require_edit(ctx->rows, &before, &ctx->caller, in, whole, ctx->known));
    if (HAS(in, based_on) && in->based_on != before.version) {
        return ERR_CONFLICT; /* the procedure looks again */
    }
    struct reminder after = before;
    if (whole) { /* PUT: what is not sent is gone */
        reminder_clear_assignee(&after);
        set_defaults(&after);
    }
    TRY(set_all(ctx, &after, in, reply));
    TRY(listed_apply(ctx, in, &before, &after, reply));
    undo_record(ctx, in, &before, &after);
    checklist_reopen(ctx->arena, &before, &after);
    TRY(completion_update(ctx, in, &before, &after));
    if (!whole && assignment_is_declined(&before, &ctx->caller, in, ctx->known)) {
        TRY(notice_outcome(ctx, &before, PUSH_REMINDER_DECLINED));
    }
    return reminder_update(ctx, &before, &after, reply);
}

enum err reminder_put(struct command_context *ctx, const void *in, struct reply *reply)
{
    return change(ctx, in, true, reply);
}

enum err reminder_patch(struct command_context *ctx, const void *in, struct reply *reply)
{
    return change(ctx, in, false, reply);
}

static enum err erase(struct command_context *ctx, const struct reminder *r)
{
    TRY(reminder_unindex(ctx->rows, r));
    TRY(due_update(ctx, r, NULL));
    TRY(ringing_update(ctx->rows, r, NULL));
    TRY(listed_update(ctx, r, NULL));
    return rows_del(ctx->rows, TABLE_REMINDER, id_bytes(&r->id));
}

enum err reminder_delete(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct reminder_id *in = raw;
    struct reminder r = {0};
    struct buf packed = {0};
    (void)reply;
    TRY(reminder_load_visible(ctx, in->id, &r));
    TRY(reminder_require(ctx->rows, &r, ctx->caller.account, reminder_role_to_delete(&r, in)));
    field_pack(&packed, reminder_fields, &r);
    enum err err = erase(ctx, &r);
    err = err == OK ? event_add(ctx, r.owner, EVENT_REMINDER_DELETED, buf_bytes(&packed)) : err;
    err = err == OK ? route_reminder_event(ctx, ROUTED_REMINDER_DELETED, r.owner, buf_bytes(&packed)) : err;
    if (err == OK && has_other_author(&r)) {
        err = event_add(ctx, r.author_id, EVENT_REMINDER_DELETED, buf_bytes(&packed));
    }
    if (err == OK && reminder_is_assigned(&r)) {
        err = event_add(ctx, r.assignee_id, EVENT_REMINDER_DELETED, buf_bytes(&packed));
    }
    buf_free(&packed);
    return err;
}

/* ---- an account goes: its reminders are erased, its assignments lifted ---- */

static enum err first_with(struct command_context *ctx, uint8_t table, struct id account, struct reminder *out)
{
    struct bytes key, value;
    struct id id;
    TRY(rows_seek_ge(ctx->rows, table, id_bytes(&account), &key, &value));
    if (!bytes_start_with(key, id_bytes(&account))) {
        return ERR_NOT_FOUND;
    }
    memcpy(id.b, key.ptr + sizeof id.b, sizeof id.b);
    TRY(rows_get(ctx->rows, TABLE_REMINDER, id_bytes(&id), &value));
    *out = (struct reminder){0};
    return field_unpack(reminder_fields, arena_copy(ctx->arena, value), out);
}

static enum err unassign(struct command_context *ctx, struct reminder *r)
{
    struct reply unused = {0};
    struct reminder before = *r;
    reminder_clear_assignee(r);
    if (reminder_is_listed(r)) {
        return listed_store(ctx, &before, *r);
    }
    TRY(reminder_unindex(ctx->rows, &before));
    snooze_update(ctx, &before, r);
    TRY(due_update(ctx, &before, r));
    TRY(ringing_update(ctx->rows, &before, r));
    TRY(attribution_update(ctx->rows, &before, r));
    TRY(reminder_index(ctx->rows, r));
    enum err err = reminder_store(ctx, r, &unused);
    err = err == OK ? event_add(ctx, r->owner, EVENT_REMINDER_CHANGED, buf_bytes(&unused.body)) : err;
    err = err == OK ? route_reminder_event(ctx, ROUTED_REMINDER_CHANGED, r->owner, buf_bytes(&unused.body)) : err;
    reply_close(&unused);
    return err;
}

enum err reminder_unassign(struct command_context *ctx, struct reminder *r)
{
    TRY(reminder_is_assigned(r) && !reminder_is_listed(r) ? tell_unassigned(ctx, r) : OK);
    return unassign(ctx, r);
}

/* The creator's account is deleted: clients of the assignee stop showing that the reminder rings. */
static enum err silence_assignee(struct command_context *ctx, const struct reminder *r)
{
    return ctx->known >= ASSIGNMENT_SINCE && reminder_is_assigned(r) ? ringing_dismiss(ctx, r, r->assignee_id) : OK;
}

_Static_assert((6 + LIMIT_LIST_MEMBERS) * LIMIT_ERASE_STEP <= RELAY_SENDS,
               "owners, members and assignees can all be told");

enum err reminders_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    struct reminder r;
    enum err err = OK;
    TRY(notice_settings_erase(ctx->rows, account));
    TRY(lists_forget(ctx, account, limit, out_erased));
    while (*out_erased < limit && (err = first_with(ctx, TABLE_REMINDER_BY_OWNER, account, &r)) == OK) {
        TRY(silence_assignee(ctx, &r));
        TRY(has_other_author(&r) ? ringing_dismiss(ctx, &r, r.author_id) : OK);
        TRY(erase(ctx, &r));
        (*out_erased)++;
    }
    while (err == ERR_NOT_FOUND && *out_erased < limit) {
        enum err next = first_with(ctx, TABLE_REMINDER_BY_ASSIGNEE, account, &r);
        if (next != OK) {
            err = next;
            break;
        }
        TRY(unassign(ctx, &r));
        (*out_erased)++;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(attribution_forget(ctx, account, limit, out_erased)); /* last: by now the account can complete nothing */
    return feed_forget(ctx, account, limit, out_erased);
}
