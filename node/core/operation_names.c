/* Collects the operations of the kinds and the facades, and names them. */
#include "node/core/operation_names.h"

#include <pthread.h>
#include <stdio.h>

#include "actors/facades/beanstalkd/beanstalkd.h"
#include "actors/facades/facade.h"

/* Several routes of a facade may share a name. */
static struct {
    const struct op *op;
    unsigned id;
} ops[OPERATIONS_MAX];
static char names[OPERATIONS_MAX][OPERATION_NAME_BYTES];
static unsigned ops_len, last_id;

static unsigned find(struct bytes name)
{
    unsigned id = last_id;
    while (id > 0 && !bytes_is(name, names[id])) {
        id--;
    }
    return id;
}

static void add(const char *owner, const struct op *op)
{
    char name[OPERATION_NAME_BYTES] = "";
    int len = snprintf(name, sizeof name, "%s%s%s", owner, owner[0] != 0 ? "." : "", op->name);
    CHECK(len < OPERATION_NAME_BYTES && strpbrk(name, " ,") == NULL && ops_len + 1 < OPERATIONS_MAX);
    unsigned id = find(bytes_str(name));
    if (id == 0) {
        id = ++last_id;
        memcpy(names[id], name, sizeof name);
    }
    ops[ops_len].op = op;
    ops[ops_len++].id = id;
}

static void add_facade(const struct facade *facade)
{
    for (const struct facade_route *route = facade->routes; route != NULL && route->op.path != NULL; route++) {
        add(facade->name, &route->op);
    }
    for (const struct op *const *op = facade->streams; op != NULL && *op != NULL; op++) {
        add(facade->name, *op);
    }
}

static void collect(void)
{
    for (const struct kind *const *kind = kinds; *kind != NULL; kind++) {
        for (const struct op *op = (*kind)->ops; op->tag != 0; op++) {
            if (op->type != OP_COMMAND) {
                add(op->path != NULL ? "" : (*kind)->name, op);
            }
        }
    }
    for (const struct facade *const *facade = facades; *facade != NULL; facade++) {
        add_facade(*facade);
    }
    for (enum tube_verb verb = 0; verb < TUBE_VERBS; verb++) {
        if (tube_op(verb) != NULL) {
            add(beanstalkd_facade.name, tube_op(verb));
        }
    }
}

static void collect_once(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    CHECK(pthread_once(&once, collect) == 0);
}

unsigned operations_count(void)
{
    collect_once();
    return last_id;
}

const char *operation_name(unsigned id)
{
    return names[id];
}

unsigned operation_id(const struct op *op)
{
    collect_once();
    for (unsigned i = 0; i < ops_len; i++) {
        if (ops[i].op == op) {
            return ops[i].id;
        }
    }
    return 0;
}

unsigned operation_find(struct bytes name)
{
    collect_once();
    return find(name);
}

void operation_describe(const void *subject, struct activity_facts *facts)
{
    const struct op *op = subject;
    facts->operation_id = operation_id(op);
    facts->operation = facts->operation_id != 0 ? names[facts->operation_id] : op->name;
    facts->route = op->path;
}

/* Lists the names that have the same KIND or FACADE as an unknown one. */
static void suggest(struct bytes unknown, struct buf *why)
{
    struct bytes owner = bytes_cut(&unknown, '.');
    const char *separator = ". Similar names: ";
    for (unsigned id = 1; id <= last_id; id++) {
        struct bytes name = bytes_str(names[id]);
        if (bytes_eq(bytes_cut(&name, '.'), owner)) {
            buf_printf(why, "%s%s", separator, names[id]);
            separator = ", ";
        }
    }
}

bool operations_parse(const char *list, bool is_listed[OPERATIONS_MAX], struct buf *why)
{
    for (struct bytes rest = bytes_str(list); rest.len > 0;) {
        struct bytes name = bytes_trim(bytes_cut(&rest, ','));
        unsigned id = operation_find(name);
        if (id != 0) {
            is_listed[id] = true;
        } else if (name.len > 0) {
            buf_printf(why,
                       "\"%.*s\" is not a route, alarm or background job that can be disabled; use names from the "
                       "log's \"operation\" field, separated by commas",
                       (int)name.len, (const char *)name.ptr);
            suggest(name, why);
            return false;
        }
    }
    return true;
}

bool operations_are_known(const char *list, struct buf *why)
{
    bool is_listed[OPERATIONS_MAX] = {0};
    return operations_parse(list, is_listed, why);
}
