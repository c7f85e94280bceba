/* Lists an operation's errors: those that follow from its table row, and those that its description names. */
#include "node/api/openapi/openapi_errors.h"

#include <stdio.h>

#include "node/api/idempotency.h"
#include "node/api/openapi/openapi_texts.h"
#include "node/base/json_out.h"
#include "node/codec/field_schema.h"

static void include(struct openapi_errors *errors, const char *section)
{
    for (const struct openapi_text *text = openapi_texts(section); text->key != NULL; text++) {
        if (text->err != OK) {
            errors->causes[text->err] = text->text[0] == 0 ? err_title(text->err) : text->text;
        }
    }
}

static bool has_field(const struct field *fields, const char *name)
{
    while (fields != NULL && fields->name != NULL && strcmp(fields->name, name) != 0) {
        fields++;
    }
    return fields != NULL && fields->name != NULL;
}

struct openapi_errors openapi_errors_of(const struct kind *kind, const struct op *op)
{
    bool has_input = false, has_body = false, is_raw = (op->flags & OP_RAW) != 0;
    for (const struct field *field = op->in; field != NULL && field->name != NULL; field++) {
        has_input = has_input || (field->flags & FIELD_HIDDEN) == 0;
        has_body = has_body || field_schema_shows(field, SCHEMA_REQUEST);
    }
    const struct {
        const char *section;
        bool applies;
    } groups[] = {{"with a token", op->role != ROLE_NONE},
                  {"unless private", op->scope == OPEN_UNLESS_PRIVATE},
                  {"for administrators", op->role == ROLE_ADMIN},
                  {"with an id", strchr(op->path, '{') != NULL},
                  {"with input", has_input && kind != NULL},
                  {"with JSON", has_body && !is_raw},
                  {"with bytes", is_raw},
                  {"with a cursor", has_field(op->in, "cursor")},
                  {"with an ETag", (op->flags & OP_TAGGED) != 0},
                  {"with an idempotency key", kind != NULL && idempotency_counts(kind, op)},
                  {"with a password", (op->flags & OP_HASHES) != 0},
                  {"for streams", op->type == OP_STREAM},
                  {op->name, true}};
    struct openapi_errors errors = {{0}};
    for (size_t i = 0; i < ARRAY_LEN(groups); i++) {
        if (groups[i].applies) {
            include(&errors, groups[i].section);
        }
    }
    return errors;
}

/* Appends a Markdown list of the errors with this status, from `first` on, and takes them out. */
static void take_causes(struct buf *list, struct openapi_errors *errors, enum err first)
{
    for (enum err err = first; err < ERR_COUNT; err++) {
        if (errors->causes[err] != NULL && err_status(err) == err_status(first)) {
            buf_printf(list, "%s- `%s`: %s", list->len > 0 ? "\n" : "", err_code(err), errors->causes[err]);
            errors->causes[err] = NULL;
        }
    }
}

void openapi_errors_responses(struct buf *out, const struct openapi_errors *errors)
{
    struct openapi_errors left = *errors;
    struct buf list = {0};
    for (enum err err = ERR_BAD_REQUEST; err < ERR_COUNT; err++) {
        if (left.causes[err] != NULL) {
            char status[12];
            (void)snprintf(status, sizeof status, "%d", err_status(err));
            list.len = 0;
            take_causes(&list, &left, err);
            json_out_open(out, status, '{');
            json_out_str(out, "$ref", "#/components/responses/Problem");
            json_out_text(out, "description", buf_bytes(&list));
            buf_add_char(out, '}');
        }
    }
    buf_free(&list);
}

void openapi_errors_codes(struct buf *out, const struct openapi_errors *errors)
{
    json_out_open(out, "x-error-codes", '[');
    for (enum err err = ERR_BAD_REQUEST; err < ERR_COUNT; err++) {
        if (errors->causes[err] != NULL) {
            json_out_str(out, NULL, err_code(err));
        }
    }
    buf_add_char(out, ']');
}

void openapi_errors_general(struct buf *out)
{
    struct openapi_errors errors = {{0}};
    include(&errors, "any request");
    json_out_str(out, "description", openapi_text("any request", "description", NULL));
    openapi_errors_codes(out, &errors);
}

void openapi_errors_schema(struct buf *out)
{
    json_out_open(out, "ErrorCode", '{');
    json_out_str(out, "type", "string");
    json_out_str(out, "description", "A stable, machine-readable error code. Later releases may add codes");
    json_out_open(out, "enum", '[');
    for (enum err err = ERR_BAD_REQUEST; err < ERR_COUNT; err++) {
        json_out_str(out, NULL, err_code(err));
    }
    buf_add_char(out, ']');
    json_out_open(out, "x-errors", '{');
    for (enum err err = ERR_BAD_REQUEST; err < ERR_COUNT; err++) {
        json_out_open(out, err_code(err), '{');
        json_out_int(out, "status", err_status(err));
        json_out_str(out, "detail", err_detail(err));
        json_out_bool(out, "retryable", err_retryable(err));
        buf_add_char(out, '}');
    }
    buf_add_lit(out, "}}");
}
