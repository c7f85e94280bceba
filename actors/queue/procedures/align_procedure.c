/* Compares a topic's partitions and repairs the first mismatch, until none is left that a repair may touch. */
#include "actors/queue/procedures/align_procedure.h"
#include "actors/queue/copies/align.h"
#include "actors/queue/copies/copy.h"
#include "actors/queue/copies/fence.h"
#include "actors/queue/queue.h"
#include "actors/shared/follow_up.h"

enum { ALIGN_BEGIN, ALIGN_SYNC, ALIGN_READ, ALIGN_COMPARE, ALIGN_REPORT };
enum { SYNCS_MAX = 8 }; /* then a busy outbox no longer postpones a repair */
/* The repairs that an orphan gets, in this order. */
enum { ORPHAN_DELETE, ORPHAN_RESTORE_HOME };
#define REQUEST_SET(member, value) FIELD_SET(align_request_fields, &st->request, struct align_request, member, value)

struct align_view {
    struct cross_view view;
    struct procedure *procedure;
};

static struct rows *view_rows(struct cross_view *view, unsigned partition)
{
    return procedure_rows(container_of(view, struct align_view, view)->procedure, partition);
}

static bool is_never_in_flight(struct cross_view *view, unsigned source, unsigned target)
{
    (void)view;
    (void)source;
    (void)target;
    return false;
}

static enum err begin(struct procedure *p)
{
    struct align_state *st = p->state;
    st->row = *(const struct cross_row *)p->in;
    TRY(topic_locate(p, &st->handle, st->row.key));
    procedure_read(p, st->handle.home);
    return OK;
}

static enum err sync_home(struct procedure *p)
{
    struct align_state *st = p->state;
    TRY(fence_find(procedure_rows(p, st->handle.home), st->handle.name, &st->fence));
    return topic_sync(p, &st->sync, &st->handle, p->partitions);
}

static enum err read_all(struct procedure *p)
{
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    return OK;
}

static enum err send_repair(struct procedure *p)
{
    struct align_state *st = p->state;
    const unsigned home = st->handle.home, repairs_max = LIMIT_QUEUE_GROUPS + 2 * p->partitions;
    TRY(st->repairs < repairs_max ? OK : ERR_OVERLOADED);
    st->request = (struct align_request){0};
    REQUEST_SET(fence, st->fence);
    if (st->last.type == MISMATCH_GROUP) {
        REQUEST_SET(group, st->last.group);
    } else if (st->last.type == MISMATCH_ORPHAN && st->repairs == ORPHAN_RESTORE_HOME) {
        struct bytes settings;
        TRY(rows_get(procedure_rows(p, st->row.partition), TABLE_TOPIC, st->row.key, &settings));
        REQUEST_SET(topic, arena_copy(p->arena, settings));
    } else {
        REQUEST_SET(shard, partition_shard(home, st->last.partition, p->partitions));
    }
    if (st->repairs++ == 0) {
        st->first = st->last;
    }
    procedure_command(p, KIND_QUEUE, QUEUE_DO_ALIGN, topic_address(p, &st->handle, 0), &st->request, false);
    procedure_goto(p, ALIGN_READ);
    return OK;
}

static enum err compare(struct procedure *p)
{
    struct align_state *st = p->state;
    struct align_view view = {
        .view = {.arena = p->arena, .partitions = p->partitions, .rows = view_rows, .is_in_flight = is_never_in_flight},
        .procedure = p};
    TRY(mismatch_find(&view.view, &st->row, &st->last));
    if (st->last.type == MISMATCH_NONE && st->request.topic.len > 0) { /* now the rest of that topic */
        st->row.partition = st->handle.home;
        TRY(mismatch_find(&view.view, &st->row, &st->last));
    }
    if (st->last.type == MISMATCH_NONE) {
        return OK;
    }
    if (follow_ups_are_pending(procedure_rows(p, st->handle.home), st->last.partition) && st->syncs++ < SYNCS_MAX) {
        procedure_goto(p, ALIGN_SYNC); /* it may be a request in progress */
        return OK;
    }
    const bool is_stuck = st->last.type == MISMATCH_ORPHAN && st->repairs > ORPHAN_RESTORE_HOME;
    const bool needs_operator = st->last.type == MISMATCH_FOREIGN || st->last.type >= MISMATCH_GROUP_LIMIT;
    return needs_operator || is_stuck ? OK : send_repair(p);
}

static enum err report(struct procedure *p)
{
    static const char *const advice[MISMATCH_NONE] = {
        [MISMATCH_ORPHAN] = ". Its name is in use, so its unfinished messages stay until their retention ends",
        [MISMATCH_FOREIGN] = ". The topic is left as it is. Its next change or its deletion erases them",
        [MISMATCH_GROUP_LIMIT] = ". Delete a group that is not needed",
        [MISMATCH_LIMITS] = ". Export or finish those messages, then PATCH the topic with the settings that you want"};
    const struct align_state *st = p->state;
    struct buf *line = &p->reply->body;
    if (st->repairs > 0 && st->last.type != MISMATCH_ORPHAN) {
        mismatch_describe(line, st->handle.name, &st->first);
        if (st->first.type <= MISMATCH_MISSING && st->row.partition == st->handle.home) {
            p->reply->status = CROSS_NEEDS_OPERATOR;
            buf_add_lit(line, ". The topic now exists in all its partitions, with the messages that were left. If it "
                              "was meant to be deleted, export what is needed, and delete it again");
        } else {
            buf_add_str(line, st->first.type == MISMATCH_ORPHAN ? ". That part is erased" : ". It is aligned now");
        }
    }
    if (st->last.type != MISMATCH_NONE) {
        p->reply->status = CROSS_NEEDS_OPERATOR;
        buf_add_str(line, line->len > 0 ? "; " : "");
        mismatch_describe(line, st->handle.name, &st->last);
        buf_add_str(line, advice[st->last.type]);
    }
    return OK;
}

const struct step align_steps[] = {
    [ALIGN_BEGIN] = {"begin", begin, false},    [ALIGN_SYNC] = {"sync", sync_home, false},
    [ALIGN_READ] = {"read", read_all, false},   [ALIGN_COMPARE] = {"compare", compare, false},
    [ALIGN_REPORT] = {"report", report, false}, {0}};
