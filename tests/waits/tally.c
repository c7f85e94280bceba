#include "tests/waits/tally.h"

#include "actors/kind.h"
#include "actors/shared/coalesced.h"
#include "node/base/limits.h"

enum { KIND_TALLY = 254, TABLE_TALLY = 247, TABLE_TALLY_DATA = 248 };
enum { DO_ADD = 1, ADD = 2, WAIT = 3 };

struct tally_in {
    struct fieldset set;
    struct id id;
    int64_t size, above, wait_ms;
    bool refuse;
};
static const struct field in_fields[] = {FIELD_ID(1, tally_in, id, FIELD_REQUIRED | FIELD_QUERY),
                                         FIELD_INT(2, tally_in, size, 0, LIMIT_COALESCED_ITEM_BYTES + 1, FIELD_QUERY),
                                         FIELD_INT(3, tally_in, above, 0, INT64_MAX, FIELD_QUERY),
                                         FIELD_INT(4, tally_in, wait_ms, 0, 60000, FIELD_QUERY),
                                         FIELD_BOOL(5, tally_in, refuse, FIELD_QUERY),
                                         FIELDS_END};
struct tally_out {
    struct fieldset set;
    int64_t count, seen, index, bytes;
    bool rung, draining;
};
static const struct field out_fields[] = {FIELD_INT(1, tally_out, count, 0, INT64_MAX, 0),
                                          FIELD_INT(2, tally_out, seen, 0, INT64_MAX, 0),
                                          FIELD_INT(3, tally_out, index, 0, INT64_MAX, 0),
                                          FIELD_INT(4, tally_out, bytes, 0, INT64_MAX, 0),
                                          FIELD_BOOL(5, tally_out, rung, 0),
                                          FIELD_BOOL(6, tally_out, draining, 0),
                                          FIELDS_END};
struct tally_state {
    struct tally_out out;
    bool waited;
};

static int64_t count_of(struct rows *rows, struct bytes key)
{
    struct bytes value;
    int64_t count = 0;
    if (rows_get(rows, TABLE_TALLY, key, &value) == OK) {
        memcpy(&count, value.ptr, sizeof count);
    }
    return count;
}

/* ---- adding ---- */

static enum err do_add(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct bytes rest = ((const struct coalesced *)in)->items, item;
    struct caller caller;
    struct id id;
    int64_t count = count_of(ctx->rows, ctx->key);
    memcpy(id.b, ctx->key.ptr, sizeof id.b);
    while (coalesced_next(&rest, &caller, &item)) {
        if (item.ptr[0] == 'r' || id_is_none(caller.account)) {
            coalesced_answer(reply, ERR_CONFLICT, BYTES_NONE);
            continue;
        }
        count++;
        TRY(rows_put(ctx->rows, TABLE_TALLY, ctx->key, bytes_of(&count, sizeof count)));
        TRY(rows_put(ctx->rows, TABLE_TALLY_DATA, ctx->key, item));
        coalesced_answer(reply, OK, bytes_of(&count, sizeof count));
    }
    context_touch(ctx, id);
    return OK;
}

static enum err join(struct procedure *p)
{
    const struct tally_in *in = p->in;
    size_t len = (size_t)in->size + 1;
    uint8_t *item = arena_alloc(p->arena, len);
    memset(item, in->refuse ? 'r' : 'a', len);
    procedure_coalesce(p, KIND_TALLY, DO_ADD, (struct address){id_partition(in->id), id_bytes(&in->id)},
                       bytes_of(item, len));
    return OK;
}

static enum err coalesced(struct procedure *p)
{
    const struct tally_in *in = p->in;
    struct tally_state *state = p->state;
    CHECK(p->answer.body.len == sizeof state->out.count);
    memcpy(&state->out.count, p->answer.body.ptr, sizeof state->out.count);
    state->out.index = (int64_t)p->answer.index;
    procedure_applied(p, id_partition(in->id), p->answer.index);
    return OK;
}

static enum err answer(struct procedure *p)
{
    const struct tally_in *in = p->in;
    struct tally_state *state = p->state;
    struct rows *rows = procedure_rows(p, id_partition(in->id));
    struct bytes data;
    state->out.set.has = field_bit(6) - 1;
    state->out.seen = count_of(rows, id_bytes(&in->id));
    if (rows_get(rows, TABLE_TALLY_DATA, id_bytes(&in->id), &data) == OK) {
        state->out.bytes = (int64_t)data.len - 1;
    }
    reply_struct(p->reply, out_fields, &state->out);
    return procedure_done(p);
}

static const struct step add_steps[] = {{"join", join}, {"joined", coalesced}, {"answer", answer}, {0}};

/* ---- waiting ---- */

static enum err watch(struct procedure *p)
{
    const struct tally_in *in = p->in;
    procedure_watch(p, in->id);
    procedure_read(p, id_partition(in->id));
    return OK;
}

static enum err look(struct procedure *p)
{
    const struct tally_in *in = p->in;
    struct tally_state *state = p->state;
    bool over = state->waited && !p->woken;
    state->out.rung = p->woken;
    state->out.draining = p->draining;
    if (over || p->draining || count_of(procedure_rows(p, id_partition(in->id)), id_bytes(&in->id)) > in->above) {
        return answer(p);
    }
    state->waited = true;
    procedure_wait(p, in->wait_ms);
    procedure_goto(p, 1);
    return OK;
}

static const struct step wait_steps[] = {{"watch", watch}, {"look", look}, {0}};

static enum err check(struct rows *rows, struct arena *arena)
{
    (void)rows;
    (void)arena;
    return OK;
}

static enum err forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    (void)ctx;
    (void)account;
    (void)limit;
    *out_erased = 0;
    return OK;
}

static const struct table tables[] = {{TABLE_TALLY, "tallies", true, .bound = "only tests write it"},
                                      {TABLE_TALLY_DATA, "tally_data", false, .bound = "only tests write it"},
                                      {0}};
#define IN \
    .in = in_fields, .in_size = sizeof(struct tally_in), .out = out_fields, .state_size = sizeof(struct tally_state)
static const struct op ops[] = {{DO_ADD, OP_COMMAND, .name = "do_add", .in = coalesced_fields,
                                 .in_size = sizeof(struct coalesced), .reduce = do_add},
                                {ADD, OP_PROCEDURE, 0, ROLE_USER, 200, "add", METHOD_POST, "/v1/tally/{id}", "Add", IN,
                                 .steps = add_steps, .scope = NEEDS_UNSCOPED},
                                {WAIT, OP_PROCEDURE, 0, ROLE_USER, 200, "wait", METHOD_GET, "/v1/tally/{id}", "Wait",
                                 IN, .steps = wait_steps, .scope = NEEDS_UNSCOPED},
                                {0}};

const struct kind tally_kind = {.id = KIND_TALLY,
                                .name = "tally",
                                .tables = tables,
                                .ops = ops,
                                .forget = forget,
                                .exports = no_exports,
                                .check = check};
