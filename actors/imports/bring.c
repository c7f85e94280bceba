/* POST /v1/cluster/products/{product}/records: a plan for each thing, then commands for each partition. */
#include <stdio.h>

#include "actors/imports/inner.h"
#include "actors/shared/audit_lines.h"

const struct field bring_fields[] = {
    FIELD_ENUM(1, bring_in, product, product_names, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_OBJECTS(2, bring_in, records, thing_fields, struct thing, 0, LIMIT_IMPORT_THINGS, FIELD_REQUIRED),
    FIELDS_NAMED("Import")};

enum { BRING_BEFORE = 2, BRING_TAKE, BRING_TAKEN, BRING_AFTER }; /* rows of bring_steps */
enum {
    TAKE_BYTES = 1024 * 1024
}; /* a command ends with the record that reaches this, well below LIMIT_COMMAND_BYTES */

static enum err bring_read(struct procedure *p)
{
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    return OK;
}

static enum err bring_plan(struct procedure *p)
{
    struct bring_state *st = p->state;
    struct bytes rest = ((const struct bring_in *)p->in)->records, item;
    st->plans = arena_zalloc(p->arena, LIMIT_IMPORT_THINGS * sizeof *st->plans);
    while (st->len < LIMIT_IMPORT_THINGS && field_objects_next(&rest, &item)) {
        struct plan *plan = &st->plans[st->len++];
        TRY(field_unpack(thing_fields, item, &plan->thing));
        MOVE_SET(&plan->move, thing, item);
        TRY(import_plan(p, plan));
    }
    if (st->newest_ms >= p->now_ms) { /* no id is of the future, and those of the next request are greater */
        procedure_wait(p, st->newest_ms + 1 - p->now_ms);
    }
    return OK;
}

/* The line `imported` has the counts, so it comes last, and is missing if the node dies before. */
static void audit_start(struct procedure *p)
{
    struct bring_state *st = p->state;
    if (!st->has_started) {
        st->has_started = true;
        procedure_audit_command(p, "import_started", BYTES_NONE,
                                bytes_str(product_names[((const struct bring_in *)p->in)->product]));
    }
}

/* Sends the next one, and has this step run again. */
static void send_side_command(struct procedure *p, unsigned step)
{
    struct bring_state *st = p->state;
    while (st->at < st->len * SIDE_COMMANDS) {
        const struct plan *plan = &st->plans[st->at / SIDE_COMMANDS];
        const struct side_command *side =
            &(step == BRING_BEFORE ? plan->before : plan->after)[st->at++ % SIDE_COMMANDS];
        if (side->in != NULL && plan->fate != FATE_REFUSED) {
            procedure_command(p, side->kind, side->op, side->address, side->in, false);
            procedure_goto(p, step);
            return;
        }
    }
    st->at = 0;
}

/* An address that was reserved for an account which is refused later is given back by the alarm `settle names`. */
static enum err bring_before(struct procedure *p)
{
    struct bring_state *st = p->state;
    if (p->err == ERR_EMAIL_TAKEN) {
        struct plan *plan = &st->plans[(st->at - 1) / SIDE_COMMANDS];
        plan->partition = 0;
        plan->fate = FATE_REFUSED;
        plan->note = bytes_str(err_title(p->err));
    } else {
        TRY(p->err);
    }
    send_side_command(p, BRING_BEFORE);
    return OK;
}

static enum err bring_take(struct procedure *p)
{
    struct bring_state *st = p->state;
    struct buf moves = {0};
    st->partition = 0;
    for (size_t i = 0; i < st->len && moves.len < TAKE_BYTES; i++) {
        st->take_end = i + 1;
        st->partition = st->partition == 0 ? st->plans[i].partition : st->partition;
        if (st->partition != 0 && st->plans[i].partition == st->partition) {
            field_objects_add(&moves, import_move_fields, &st->plans[i].move);
        }
    }
    if (st->partition == 0) {
        procedure_goto(p, BRING_AFTER);
        return OK;
    }
    FIELD_SET(take_fields, &st->take, struct take_in, product, ((const struct bring_in *)p->in)->product);
    FIELD_SET(take_fields, &st->take, struct take_in, moves, arena_copy(p->arena, buf_bytes(&moves)));
    buf_free(&moves);
    audit_start(p);
    procedure_command(p, KIND_IMPORTS, IMPORTS_TAKE, (struct address){st->partition, BYTES_LIT("import")}, &st->take,
                      false);
    return OK;
}

static enum err bring_taken(struct procedure *p)
{
    struct bring_state *st = p->state;
    struct import_out out = {0};
    TRY(field_unpack(import_out_fields, arena_copy(p->arena, buf_bytes(&p->answer.body)), &out));
    for (struct plan *plan = st->plans; plan < st->plans + st->take_end; plan++) {
        struct thing_result result = {0};
        struct bytes item;
        if (plan->partition != st->partition) {
            continue;
        }
        TRY(field_objects_next(&out.results, &item) ? field_unpack(thing_result_fields, item, &result) : ERR_INTERNAL);
        plan->partition = 0;
        plan->fate = (enum fate)result.outcome;
        plan->note = result.note.len > 0 ? import_note_shown(result.note) : plan->note;
        if (plan->fate == FATE_SAME) { /* another request was faster, and the account has another id */
            memset(plan->after, 0, sizeof plan->after);
        }
    }
    procedure_goto(p, BRING_TAKE);
    return OK;
}

static enum err bring_after(struct procedure *p)
{
    send_side_command(p, BRING_AFTER);
    return OK;
}

static enum err bring_answer(struct procedure *p)
{
    const struct bring_state *st = p->state;
    struct import_out out = {0};
    struct buf results = {0};
    unsigned counts[FATE_REFUSED + 1] = {0};
    char detail[80];
    for (size_t i = 0; i < st->len; i++) {
        result_add(&results, st->plans[i].fate, st->plans[i].note);
        counts[st->plans[i].fate]++;
    }
    FIELD_SET(import_out_fields, &out, struct import_out, results, buf_bytes(&results));
    reply_struct(p->reply, import_out_fields, &out);
    buf_free(&results);
    if (counts[FATE_NEW] + counts[FATE_CHANGED] + counts[FATE_REMOVED] > 0) {
        (void)snprintf(detail, sizeof detail, "%s: %u new, %u changed, %u removed",
                       product_names[((const struct bring_in *)p->in)->product], counts[FATE_NEW], counts[FATE_CHANGED],
                       counts[FATE_REMOVED]);
        p->services->audit(p, "imported", BYTES_NONE, bytes_str(detail));
    }
    return OK;
}

const struct step bring_steps[] = {{"read", bring_read, false},     {"plan", bring_plan, false},
                                   {"before", bring_before, true},  {"take", bring_take, false},
                                   {"taken", bring_taken, false},   {"after", bring_after, false},
                                   {"answer", bring_answer, false}, {0}};
