/* Deep copies of the two forms that a query's input has. */
#include "node/exec/reads/query_input.h"

#include "actors/facades/facade.h"

static bool is_facade_route(const struct op *op)
{
    for (size_t i = 0; facades[i] != NULL; i++) {
        for (const struct facade_route *route = facades[i]->routes; route != NULL && route->op.path != NULL; route++) {
            if (&route->op == op) {
                return true;
            }
        }
    }
    return false;
}

/* An absent text differs from an empty one. */
static struct bytes copy_text(struct bytes text, struct arena *arena)
{
    return text.ptr == NULL ? text : arena_copy(arena, text);
}

static struct form copy_form(struct form form, struct arena *arena)
{
    struct form copy = {arena_alloc(arena, (form.len + 1) * sizeof *form.members), form.len};
    for (size_t i = 0; i < form.len; i++) {
        const struct form_member *member = &form.members[i];
        copy.members[i] = (struct form_member){copy_text(member->name, arena), copy_text(member->text, arena),
                                               member->type, copy_text(member->file_name, arena)};
    }
    return copy;
}

static struct facade_in *copy_facade_input(const struct facade_in *in, struct arena *arena)
{
    struct facade_in *copy = arena_alloc(arena, sizeof *copy);
    *copy = *in;
    copy->form = copy_form(in->form, arena);
    copy->query = copy_form(in->query, arena);
    for (size_t i = 0; i < FACADE_PARAMS; i++) {
        copy->params[i] = copy_text(in->params[i], arena);
    }
    for (size_t i = 0; i < FACADE_COOKIES; i++) {
        copy->cookies[i] = copy_text(in->cookies[i], arena);
    }
    return copy;
}

void *query_input_copy(const struct op *op, const void *in, struct arena *arena)
{
    if (op->in == NULL && is_facade_route(op)) {
        return copy_facade_input(in, arena);
    }
    void *copy = arena_zalloc(arena, op->in_size + sizeof(struct fieldset));
    if (op->in != NULL) {
        struct buf packed = {0};
        field_pack(&packed, op->in, in);
        CHECK(field_unpack(op->in, arena_copy(arena, buf_bytes(&packed)), copy) == OK);
        buf_free(&packed);
    }
    return copy;
}
