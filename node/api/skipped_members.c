/* Lists the response members that restrict access, and refuses them where an operation would skip them.
 * tests/e2e/api/private_channels_test.py fails when an operation begins to skip a member that nobody has reviewed. */
#include "node/api/skipped_members.h"

#include "node/codec/json_member.h"

static const struct restriction {
    int method;
    const char *pointer, *advice;
} restrictions[] = {
    {METHOD_POST, "/hidden", "A new message cannot be hidden; hide it with PATCH"},
    {METHOD_PUT, "/overrides", "This endpoint sets the override of one role; send allow and deny"},
    {METHOD_PUT, "/permissions", "This endpoint sets the override of one role; send allow and deny"},
    {METHOD_PUT, "/file_bytes", "Set the file quota with file_mib"},
};

static bool has_body_member(const struct field *fields, const char *name)
{
    for (; fields != NULL && fields->name != NULL; fields++) {
        if ((fields->flags & (FIELD_QUERY | FIELD_HEADER | FIELD_HIDDEN)) == 0 && strcmp(fields->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool restricts(struct bytes value)
{
    return value.len > 0 && !bytes_is(value, "false") && !bytes_is(value, "null") && !bytes_is(value, "[]");
}

enum err skipped_members_check(const struct op *op, struct bytes body, struct arena *arena, struct field_errors *errors)
{
    const struct field *response = op_passes_over(op);
    for (size_t i = 0; response != NULL && i < ARRAY_LEN(restrictions); i++) {
        const struct restriction *restriction = &restrictions[i];
        const char *name = restriction->pointer + 1;
        bool skipped =
            restriction->method == (int)op->method && has_body_member(response, name) && !has_body_member(op->in, name);
        if (skipped && restricts(json_member(body, name))) {
            field_errors_add(errors, arena, restriction->pointer, "read_only", restriction->advice);
        }
    }
    return errors->len > 0 ? ERR_INVALID_FIELDS : OK;
}
