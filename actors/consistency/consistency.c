/* One batch of the repair pass. */
#include "actors/consistency/consistency.h"

#include "actors/features.h"
#include "actors/services/leaders.h"
#include "node/base/walk.h"

enum { BATCH_ROWS = 100 };

struct live_view {
    struct cross_view view;
    struct procedure *procedure;
};

static struct rows *live_rows(struct cross_view *view, unsigned partition)
{
    struct procedure *p = container_of(view, struct live_view, view)->procedure;
    struct consistency_batch *batch = p->state;
    if (procedure_is_down(p, partition)) {
        batch->skipped = ERR_NO_QUORUM;
        return NULL;
    }
    return procedure_rows(p, partition);
}

static bool is_never_in_flight(struct cross_view *view, unsigned source, unsigned target)
{
    (void)view;
    (void)source;
    (void)target;
    return false;
}

static struct walk walk_from(struct procedure *p, const struct consistency_cursor *cursor)
{
    struct walk walk = walk_of(procedure_rows(p, cursor->partition), cross_checks[cursor->check]->table, BYTES_NONE);
    walk_begin(&walk, bytes_of(cursor->key, cursor->key_len));
    return walk;
}

/* Skips the cursor's own row. */
static enum err next_row(struct walk *walk, const struct consistency_cursor *cursor, struct cross_row *out)
{
    out->partition = cursor->partition;
    TRY(walk_next(walk, &out->key, &out->value));
    return bytes_eq(out->key, bytes_of(cursor->key, cursor->key_len)) ? walk_next(walk, &out->key, &out->value) : OK;
}

static enum err begin(struct procedure *p)
{
    struct consistency_batch *batch = p->state;
    batch->next = *(const struct consistency_cursor *)p->in;
    procedure_read(p, batch->next.partition);
    return OK;
}

/* Other partitions are read only if there is a row to check. */
static enum err find_table(struct procedure *p)
{
    struct consistency_cursor *cursor = &((struct consistency_batch *)p->state)->next;
    for (; cross_checks[cursor->check] != NULL; cursor->check++, cursor->key_len = 0) {
        struct walk walk = walk_from(p, cursor);
        struct cross_row row;
        enum err err = next_row(&walk, cursor, &row);
        if (err != ERR_NOT_FOUND) {
            TRY(err);
            procedure_read(p, PROCEDURE_ALL_PARTITIONS);
            return OK;
        }
    }
    return procedure_done(p);
}

static bool has_problem(struct procedure *p, const struct cross_row *row)
{
    struct consistency_batch *batch = p->state;
    struct live_view live = {{p->arena, p->partitions, live_rows, is_never_in_flight}, p};
    struct buf problem = {0};
    enum err err = cross_checks[batch->next.check]->check(&live.view, row, &problem);
    bool found = err == OK && problem.len > 0;
    buf_free(&problem);
    if (err != OK) {
        batch->skipped = err;
    }
    return found;
}

/* The cursor stops at the first faulty row. The checks go on, so that all remote rows are fetched in one round. */
static enum err check_rows(struct procedure *p)
{
    struct consistency_batch *batch = p->state;
    struct walk walk = walk_from(p, &batch->next);
    struct cross_row row;
    bool has_found = false;
    enum err err = OK;
    for (unsigned n = 0; n < BATCH_ROWS && (err = next_row(&walk, &batch->next, &row)) == OK; n++) {
        row.value = arena_copy(p->arena, row.value);
        bool is_faulty = has_problem(p, &row);
        if (!has_found) {
            has_found = is_faulty;
            batch->next.key_len = row.key.len;
            memcpy(batch->next.key, row.key.ptr, row.key.len);
            batch->faulty = (struct cross_row){row.partition, bytes_of(batch->next.key, row.key.len), row.value};
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return has_found ? OK : procedure_done(p);
}

static enum err repair(struct procedure *p)
{
    const struct consistency_batch *batch = p->state;
    const struct cross_check *check = cross_checks[batch->next.check];
    const struct kind *kind = kind_find(check->kind);
    procedure_operate(p, kind, kind_op(kind, check->repair_op), &batch->faulty);
    return OK;
}

/* A row whose repair fails holds up no other. */
static enum err report(struct procedure *p)
{
    struct consistency_batch *batch = p->state;
    if (p->err != OK) {
        batch->skipped = p->err;
    } else if (p->answer.body.len > 0) {
        p->reply->status = p->answer.status;
        buf_add_bytes(&p->reply->body, buf_bytes(&p->answer.body));
    }
    return OK;
}

static const struct step steps[] = {{"begin", begin, false},      {"table", find_table, false},
                                    {"check", check_rows, false}, {"repair", repair, false},
                                    {"report", report, true},     {0}};
static const struct table tables[] = {{0}};
static const struct op ops[] = {{.tag = CONSISTENCY_REPAIR,
                                 .type = OP_PROCEDURE,
                                 .name = "repair",
                                 .state_size = sizeof(struct consistency_batch),
                                 .steps = steps,
                                 .since = FOLLOW_UPS_SINCE},
                                {0}};

const struct kind consistency_kind = {.id = KIND_CONSISTENCY, .name = "consistency", .tables = tables, .ops = ops};
