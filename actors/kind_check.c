#include "actors/kind_check.h"

/* ---- numbers ---- */

/* Numbers of one sort, and who claims them. */
struct claims {
    const char *what;
    unsigned first, last, next; /* next: no claim is as high */
    bool clash;
    struct claimant {
        const char *kind, *name;
    } by[UINT8_MAX + 1];
    struct buf *faults;
};

static void claim(struct claims *claims, unsigned number, const char *kind, const char *name)
{
    struct claimant *by = &claims->by[number];
    if (number < claims->first || number > claims->last) {
        buf_printf(claims->faults, "%s %u, claimed by %s.%s, is not from %u to %u\n", claims->what, number, kind, name,
                   claims->first, claims->last);
        claims->clash = true;
        return;
    }
    if (by->name != NULL) {
        buf_printf(claims->faults, "%s %u is claimed by both %s.%s and %s.%s\n", claims->what, number, by->kind,
                   by->name, kind, name);
        claims->clash = true;
    }
    *by = (struct claimant){kind, name};
    claims->next = number >= claims->next ? number + 1 : claims->next;
}

/* Numbers in between may have been somebody's once: only those behind the highest were never used. */
static void name_free(const struct claims *claims)
{
    if (claims->clash && claims->next <= claims->last) {
        buf_printf(claims->faults, "the next free %s is %u\n", claims->what, claims->next);
    }
}

static void check_numbers(const struct kind *const list[], struct buf *faults)
{
    struct claims ids = {.what = "kind", .first = 1, .last = UINT8_MAX, .next = 1, .faults = faults};
    struct claims tables = {
        .what = "table", .first = TABLE_FIRST, .last = TABLE_LAST, .next = TABLE_FIRST, .faults = faults};
    struct claims events = {
        .what = "event", .first = EVENT_FIRST, .last = EVENT_LAST, .next = EVENT_FIRST, .faults = faults};
    struct claims parcels = {
        .what = "outbox message", .first = PARCEL_FIRST, .last = PARCEL_LAST, .next = PARCEL_FIRST, .faults = faults};
    for (; *list != NULL; list++) {
        const struct kind *kind = *list;
        claim(&ids, kind->id, kind->name, "id");
        for (const struct table *table = kind->tables; table->id != 0; table++) {
            claim(&tables, table->id, kind->name, table->name);
        }
        for (const struct event_type *type = kind->events; type != NULL && type->id != 0; type++) {
            claim(&events, type->id, kind->name, type->name);
        }
        for (const struct parcel_type *type = kind->parcels; type != NULL && type->id != 0; type++) {
            claim(&parcels, type->id, kind->name, type->name);
        }
    }
    name_free(&ids);
    name_free(&tables);
    name_free(&events);
    name_free(&parcels);
}

/* ---- tables ---- */

static const struct table *table_of(const struct kind *kind, uint8_t id)
{
    for (const struct table *table = kind->tables; table->id != 0; table++) {
        if (table->id == id) {
            return table;
        }
    }
    return NULL;
}

static bool leads_to_payer_or_bound(const struct kind *kind, const struct table *table)
{
    for (unsigned hops = 0; table != NULL && table->follows != 0; hops++) {
        table = hops < TABLE_LAST ? table_of(kind, table->follows) : NULL;
    }
    if (table == NULL || table->paid_through == 0) {
        return table != NULL;
    }
    table = table_of(kind, table->paid_through);
    return table != NULL && table->payer.measure != NULL;
}

static bool has_growth(const struct kind *kind, unsigned categories)
{
    unsigned grown = 0;
    for (const struct op *op = kind->ops; op->tag != 0; op++) {
        if (op->growth.bytes != NULL) {
            grown |= 1U << op->growth.category;
        }
    }
    return categories != 0 && (categories & ~grown) == 0;
}

/* Returns NULL if there is none. */
static const char *table_fault(const struct kind *kind, const struct table *table)
{
    bool has_payer = table->payer.measure != NULL;
    if (has_payer + (table->paid_through != 0) + (table->follows != 0) + (table->bound != NULL) != 1) {
        return "must declare exactly one of payer, paid_through, follows and bound";
    }
    if (!leads_to_payer_or_bound(kind, table)) {
        return "does not lead to a payer or bound in its kind";
    }
    if (has_payer && !has_growth(kind, table->payer.categories)) {
        return "has a payer, but no command declares growth in its categories";
    }
    if (table->acts != NULL && table->parent.type == PARENT_TOPIC && table->erase == NULL) {
        return "acts for a topic's owner, so it needs an erase function";
    }
    return NULL;
}

static void check_tables(const struct kind *kind, struct buf *faults)
{
    for (const struct table *table = kind->tables; table->id != 0; table++) {
        const char *fault = table_fault(kind, table);
        if (fault != NULL) {
            buf_printf(faults, "table %s.%s %s\n", kind->name, table->name, fault);
        }
    }
}

/* ---- operations ---- */

/* NULL: nothing. */
static const char *what_is_wrong(const struct op *op)
{
    bool reads = op->type == OP_QUERY || (op->type == OP_STREAM && op->steps == NULL);
    if (op->type == OP_COMMAND) {
        return op->reduce == NULL ? "has no reducer" : op->path != NULL ? "has a path: a procedure must send it" : NULL;
    }
    if (op->type == OP_QUERY ? op->query == NULL : op->steps == NULL && op->stream == NULL) {
        return "has nothing to run";
    }
    if ((op->flags & OP_LONG) != 0 && op->type != OP_QUERY) {
        return "is OP_LONG, but no query";
    }
    if (reads && op->address == NULL && (op->flags & OP_ALL_PARTITIONS) == 0) {
        return "has no address";
    }
    return op->path != NULL && (op->summary == NULL || op->success == 0) ? "has no summary or status" : NULL;
}

static void check_ops(const struct kind *kind, struct buf *faults)
{
    struct claims tags = {.what = "operation", .first = 1, .last = UINT8_MAX, .next = 1, .faults = faults};
    for (const struct op *op = kind->ops; op->tag != 0; op++) {
        const char *wrong = what_is_wrong(op);
        if (wrong != NULL) {
            buf_printf(faults, "%s.%s %s\n", kind->name, op->name, wrong);
        }
        claim(&tags, op->tag, kind->name, op->name);
    }
    name_free(&tags);
}

/* The node runs them by itself: internal procedures. */
static void check_alarms(const struct kind *kind, struct buf *faults)
{
    for (const struct alarm *alarm = kind->alarms; alarm != NULL && alarm->name != NULL; alarm++) {
        const struct op *op = kind_op(kind, alarm->op);
        if (op == NULL || op->type != OP_PROCEDURE || op->path != NULL) {
            buf_printf(faults, "%s.%s runs operation %u, which is no internal procedure\n", kind->name, alarm->name,
                       alarm->op);
        }
    }
}

static void check_errands(const struct kind *kind, struct buf *faults)
{
    for (const struct errand *errand = kind->errands; errand != NULL && errand->name != NULL; errand++) {
        const struct op *op = kind_op(kind, errand->op);
        if (op == NULL || op->type != OP_PROCEDURE || op->path != NULL) {
            buf_printf(faults, "%s.%s runs operation %u, which is no internal procedure\n", kind->name, errand->name,
                       errand->op);
        }
    }
}

/* Nobody is to find out years later that an export lacks a kind. */
static void check_exports(const struct kind *kind, struct buf *faults)
{
    if (kind->forget != NULL && kind->exports == NULL) {
        buf_printf(faults, "%s erases what it holds about an account, and does not say what of it is exported\n",
                   kind->name);
    }
}

/* ---- routes ---- */

/* With the public operations that stand behind it in the list. */
static void check_route(const struct kind *const rest[], const struct op *op, struct buf *faults)
{
    const struct kind *kind = *rest;
    for (; *rest != NULL; rest++) {
        for (const struct op *other = *rest == kind ? op + 1 : (*rest)->ops; other->tag != 0; other++) {
            if (other->path == NULL) {
                continue;
            }
            if (other->method == op->method && strcmp(other->path, op->path) == 0) {
                buf_printf(faults, "%s is claimed by both %s.%s and %s.%s\n", op->path, kind->name, op->name,
                           (*rest)->name, other->name);
            }
            if (strcmp(other->name, op->name) == 0) { /* the operationId of OpenAPI */
                buf_printf(faults, "%s and %s both have a public operation %s\n", kind->name, (*rest)->name, op->name);
            }
        }
    }
}

void kinds_check(const struct kind *const list[], struct buf *out_faults)
{
    check_numbers(list, out_faults);
    for (; *list != NULL; list++) {
        check_ops(*list, out_faults);
        check_tables(*list, out_faults);
        check_alarms(*list, out_faults);
        check_errands(*list, out_faults);
        check_exports(*list, out_faults);
        for (const struct op *op = (*list)->ops; op->tag != 0; op++) {
            if (op->path != NULL) {
                check_route(list, op, out_faults);
            }
        }
    }
}
