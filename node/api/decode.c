#include "node/api/decode.h"

#include <stdio.h>

#include "node/api/skipped_members.h"
#include "node/base/text.h"
#include "node/codec/field_map.h"
#include "node/codec/formats/form.h"

bool decode_takes_consistency(const struct op *op)
{
    return op->type == OP_QUERY || (op->method == METHOD_GET && (op->type != OP_STREAM || op->steps == NULL));
}

bool decode_takes_last_event(const struct op *op)
{
    return op->type == OP_STREAM && op->steps == NULL && op->every_ms == 0;
}

enum err decode_consistency(struct bytes *query, struct arena *arena, bool *out_local, struct field_errors *errors)
{
    static const char key[] = "consistency=";
    struct bytes left = *query;
    struct buf rest = {0};
    enum err err = OK;
    if (left.len == 0 || memmem(left.ptr, left.len, key, sizeof key - 1) == NULL) {
        return OK;
    }
    while (left.len > 0) {
        const uint8_t *amp = memchr(left.ptr, '&', left.len);
        size_t len = amp == NULL ? left.len : (size_t)(amp - left.ptr);
        struct bytes pair = bytes_of(left.ptr, len);
        if (bytes_start_with(pair, bytes_str(key))) {
            struct bytes value = bytes_of(pair.ptr + sizeof key - 1, pair.len - (sizeof key - 1));
            *out_local = bytes_is(value, "local");
            if (!*out_local && !bytes_is(value, "linearizable")) {
                field_errors_add(errors, arena, "?consistency", "not_a_choice",
                                 "The value must be linearizable or local");
                err = ERR_INVALID_FIELDS;
            }
        } else {
            buf_add_bytes(&rest, pair);
            buf_add_char(&rest, '&');
        }
        left = bytes_of(left.ptr + len + (amp != NULL), left.len - len - (amp != NULL));
    }
    *query = arena_copy(arena, buf_bytes(&rest));
    buf_free(&rest);
    return err;
}

static bool is_named(const struct http_request *http, const struct http_header *header, const char *name)
{
    return bytes_is_nocase(bytes_of(http->head + header->name, header->name_len), name);
}

bool decode_is_plain(const struct http_request *http)
{
    for (size_t i = 0; i < http->headers_len && http->body.len > 0; i++) {
        const struct http_header *at = &http->headers[i];
        struct bytes coding = bytes_trim(bytes_of(http->head + at->value, at->value_len));
        if (is_named(http, at, "content-encoding") && coding.len > 0 && !bytes_is_nocase(coding, "identity")) {
            return false;
        }
    }
    return true;
}

/* ---- preconditions ---- */

static struct bytes joined(const struct http_request *http, const char *name, struct arena *arena)
{
    struct bytes all = BYTES_NONE;
    for (size_t i = 0; i < http->headers_len; i++) {
        const struct http_header *at = &http->headers[i];
        if (!is_named(http, at, name)) {
            continue;
        }
        struct bytes value = bytes_trim(bytes_of(http->head + at->value, at->value_len));
        if (all.ptr != NULL) {
            struct buf text = {0};
            buf_add_bytes(&text, all);
            buf_add_char(&text, ',');
            buf_add_bytes(&text, value);
            value = arena_copy(arena, buf_bytes(&text));
            buf_free(&text);
        }
        all = value.len == 0 ? BYTES_LIT("") : value;
    }
    return all;
}

struct preconditions decode_preconditions(const struct http_request *http, struct arena *arena)
{
    return (struct preconditions){joined(http, "if-match", arena), joined(http, "if-none-match", arena)};
}

/* ---- an operation's input ---- */

static enum err decode_body(const struct http_request *http, const struct op *op, struct arena *arena, void *in,
                            struct field_errors *errors)
{
    static const struct field none[] = {FIELDS_END};
    struct bytes type = http_header(http, "content-type");
    if ((op->flags & OP_RAW) != 0) {
        return decode_raw(op->in, http, arena, in, errors);
    }
    if (http->body.len == 0) {
        return OK;
    }
    if (op->decode_body != NULL) {
        return op->decode_body(op, type, http->body, arena, in, errors);
    }
    if (!form_is_media_type(type, "application/json") &&
        !((op->flags & OP_MERGE_PATCH) != 0 && form_is_media_type(type, "application/merge-patch+json"))) {
        return ERR_UNSUPPORTED_MEDIA_TYPE;
    }
    TRY(field_decode_json(op->in != NULL ? op->in : none, op_passes_over(op), http->body, arena, in, errors));
    return skipped_members_check(op, http->body, arena, errors);
}

static enum err decode_path(const struct route_match *match, struct arena *arena, void *in, struct field_errors *errors)
{
    const struct op *op = match->route->op;
    for (unsigned i = 0; i < ROUTE_PARAMS && match->params[i].ptr != NULL; i++) {
        enum err err = field_decode_param(op->in, route_param_name(op->path, i), match->params[i], arena, in, errors);
        if (err != OK && errors->len > 0 && strcmp(errors->rows[errors->len - 1].code, "too_long") == 0) {
            return ERR_INVALID_FIELDS; /* the row names the limit */
        }
        if (err != OK) {
            errors->len = 0; /* a path with an impossible name stands for nothing */
            return ERR_NOT_FOUND;
        }
    }
    return OK;
}

/* A client that resumes a stream repeats its old query. The header Last-Event-ID says how far the client came. */
static enum err decode_last_event(const struct http_request *http, const struct op *op, struct arena *arena, void *in,
                                  struct field_errors *errors)
{
    struct bytes last = http_header(http, "last-event-id");
    return !decode_takes_last_event(op) || last.len == 0
               ? OK
               : field_decode_param(op->in, BYTES_LIT("cursor"), last, arena, in, errors);
}

/* An operation that reads other services' bodies reads its query as those do: only booleans count, which may be
 * written True or 1. Returns the query in belfry's form. */
static struct bytes tidy_query(const struct field *fields, struct bytes query, struct arena *arena)
{
    struct buf tidy = {0};
    struct form form = {0};
    form_decode_urlencoded(query, arena, &form);
    for (; fields->name != NULL; fields++) {
        struct bytes value = form_text(&form, fields->name);
        bool is_true = bytes_is_nocase(value, "true") || bytes_is(value, "1");
        bool is_false = bytes_is_nocase(value, "false") || bytes_is(value, "0");
        if (fields->type == TYPE_BOOL && (fields->flags & FIELD_QUERY) != 0 && value.len > 0) {
            buf_printf(&tidy, "%s=", fields->name);
            text_percent_encode(&tidy, is_true || is_false ? bytes_str(is_true ? "true" : "false") : value);
            buf_add_char(&tidy, '&');
        }
    }
    query = arena_copy(arena, buf_bytes(&tidy));
    buf_free(&tidy);
    return query;
}

enum err decode_operation(const struct http_request *http, const struct route_match *match, struct arena *arena,
                          void **out_in, bool *out_local, struct field_errors *errors)
{
    static const struct field none[] = {FIELDS_END};
    const struct op *op = match->route->op;
    const struct field *fields = op->in != NULL ? op->in : none;
    struct bytes query = op->decode_body != NULL ? tidy_query(fields, http->query, arena) : http->query;
    void *in = *out_in = arena_zalloc(arena, op->in_size > 0 ? op->in_size : sizeof(struct fieldset));
    if (decode_takes_consistency(op)) {
        TRY(decode_consistency(&query, arena, out_local, errors));
    }
    TRY(decode_path(match, arena, in, errors));
    TRY(field_decode_query(fields, query, arena, in, errors));
    TRY(decode_last_event(http, op, arena, in, errors));
    enum err err = decode_body(http, op, arena, in, errors);
    /* So that a misspelt name and the missing one are reported together. */
    return err == OK || err == ERR_INVALID_FIELDS ? field_check_required(fields, in, arena, errors) : err;
}

/* ---- raw bodies ---- */

enum { HEADER_SHOWN = 100, DETAIL_BYTES = 64 };

static const struct field *named(const struct field *fields, struct bytes name)
{
    while (fields->name != NULL && !bytes_is(name, fields->name)) {
        fields++;
    }
    return fields->name == NULL ? NULL : fields;
}

/* The state while the headers of a raw request are read. */
struct raw {
    const struct field *fields;
    void *out;
    struct arena *arena;
    struct field_errors *errors;
    struct field_map_draft map;
};

static void *set_member(const struct raw *raw, const struct field *field)
{
    ((struct fieldset *)raw->out)->has |= field_bit((size_t)(field - raw->fields));
    return (char *)raw->out + field->offset;
}

/* Reports an error, with the header's name as the client wrote it. */
static void refuse_header(const struct raw *raw, struct bytes header, const char *code, const char *detail)
{
    char shown[HEADER_SHOWN + 1] = "";
    memcpy(shown, header.ptr, header.len < HEADER_SHOWN ? header.len : HEADER_SHOWN);
    field_errors_add(raw->errors, raw->arena, shown, code, detail);
}

static bool starts_nocase(struct bytes text, struct bytes prefix, struct bytes *out_rest)
{
    if (text.len < prefix.len || !bytes_is_nocase(bytes_of(text.ptr, prefix.len), (const char *)prefix.ptr)) {
        return false;
    }
    *out_rest = bytes_of(text.ptr + prefix.len, text.len - prefix.len);
    return true;
}

/* Returns the name in lower case; with `underscore`, in the form of a C member. Arena memory. */
static struct bytes lowered(struct bytes name, bool underscore, struct arena *arena)
{
    uint8_t *to = arena_alloc(arena, name.len);
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.ptr[i];
        to[i] = c >= 'A' && c <= 'Z' ? (uint8_t)(c | 0x20) : c == '-' && underscore ? '_' : c;
    }
    return bytes_of(to, name.len);
}

static void take_map_header(struct raw *raw, const struct field *field, struct bytes header, struct bytes name,
                            struct bytes value)
{
    if (text_utf8_prefix(value) < value.len) {
        refuse_header(raw, header, "bad_encoding", "The value is not UTF-8");
        return;
    }
    enum map_fault fault = field_map_add(&raw->map, field, lowered(name, false, raw->arena), value);
    if (fault != MAP_GOOD) {
        refuse_header(raw, header, field_map_fault_code(fault), field_map_fault_detail(fault, field, raw->arena));
    }
}

/* Names with underscores are refused, because Belfry-Other_Name would be a second way to write Belfry-Other-Name. */
static void take_field_header(struct raw *raw, struct bytes header, struct bytes name, struct bytes value)
{
    bool plain = name.len > 0 && memchr(name.ptr, '_', name.len) == NULL;
    struct bytes member = plain ? lowered(name, true, raw->arena) : BYTES_NONE;
    const struct field *field = plain ? named(raw->fields, member) : NULL;
    if (field == NULL || (field->flags & FIELD_HEADER) == 0) {
        refuse_header(raw, header, "unknown", "Unknown header");
        return;
    }
    (void)(field_decode_header(raw->fields, member, value, raw->arena, raw->out, raw->errors) == OK);
}

static void take_type(const struct raw *raw, const struct field *field, struct bytes header, struct bytes value)
{
    const struct fieldset *set = raw->out;
    CHECK(field->type == TYPE_STRING);
    if ((set->has & field_bit((size_t)(field - raw->fields))) != 0) {
        refuse_header(raw, header, "repeated", "The header is given twice");
    } else if (text_utf8_prefix(value) < value.len || text_has_controls(value)) {
        refuse_header(raw, header, "bad_encoding", "The value is not UTF-8 without control characters");
    } else if (field->max > 0 && value.len > (size_t)field->max) {
        char *detail = arena_alloc(raw->arena, DETAIL_BYTES);
        (void)snprintf(detail, DETAIL_BYTES, "The text is too long: at most %lld bytes", (long long)field->max);
        refuse_header(raw, header, "too_long", detail);
    } else {
        *(struct bytes *)set_member(raw, field) = value;
    }
}

static void take_headers(struct raw *raw, const struct http_request *http)
{
    const struct field *type = named(raw->fields, BYTES_LIT("content_type"));
    const struct field *map = named(raw->fields, BYTES_LIT("headers"));
    for (size_t i = 0; i < http->headers_len; i++) {
        const struct http_header *at = &http->headers[i];
        struct bytes header = bytes_of(http->head + at->name, at->name_len), rest;
        struct bytes value = bytes_trim(bytes_of(http->head + at->value, at->value_len));
        if (type != NULL && bytes_is_nocase(header, "content-type")) {
            take_type(raw, type, header, value);
        } else if (map != NULL && starts_nocase(header, BYTES_LIT("belfry-header-"), &rest)) {
            take_map_header(raw, map, header, rest, value);
        } else if (starts_nocase(header, BYTES_LIT("belfry-"), &rest)) {
            take_field_header(raw, header, rest, value);
        }
    }
    bool any = raw->map.entries > 0;
    struct bytes packed = field_map_end(&raw->map, raw->arena);
    if (any) {
        *(struct bytes *)set_member(raw, map) = packed;
    }
}

/* `curl -F` and HTML forms wrap the file. Its name there counts unless the query has one. */
static enum err take_form_file(struct raw *raw, struct bytes type, struct bytes *body)
{
    const struct field *name = named(raw->fields, BYTES_LIT("name"));
    const struct form_member *file = NULL;
    struct form form;
    size_t files = 0;
    TRY(form_decode_multipart(type, *body, raw->arena, &form));
    for (size_t i = 0; i < form.len; i++) {
        files += form.members[i].type == FORM_FILE;
        file = form.members[i].type == FORM_FILE ? &form.members[i] : file;
    }
    if (files != 1 || form.len != 1) {
        refuse_header(raw, BYTES_LIT("Content-Type"), "not_one_file",
                      "A form must have one file and nothing else; other values belong in the query");
        return ERR_INVALID_FIELDS;
    }
    *body = file->text;
    if (name == NULL || file->file_name.len == 0 ||
        (((struct fieldset *)raw->out)->has & field_bit((size_t)(name - raw->fields))) != 0) {
        return OK;
    }
    struct buf encoded = {0};
    text_percent_encode(&encoded, file->file_name);
    enum err err = field_decode_param(raw->fields, BYTES_LIT("name"), arena_copy(raw->arena, buf_bytes(&encoded)),
                                      raw->arena, raw->out, raw->errors);
    buf_free(&encoded);
    return err;
}

enum err decode_raw(const struct field *fields, const struct http_request *http, struct arena *arena, void *out,
                    struct field_errors *errors)
{
    struct raw raw = {fields, out, arena, errors, {{0}}};
    const struct field *body = named(fields, BYTES_LIT("body"));
    CHECK(body != NULL && body->type == TYPE_BYTES);
    struct bytes content = http->body, type = http_header(http, "content-type");
    if (named(fields, BYTES_LIT("content_type")) == NULL && form_is_multipart(type, content)) {
        TRY(take_form_file(&raw, type, &content));
    }
    if (body->max > 0 && content.len > (size_t)body->max) {
        return ERR_TOO_LARGE;
    }
    take_headers(&raw, http);
    *(struct bytes *)set_member(&raw, body) = content;
    return errors->len > 0 ? ERR_INVALID_FIELDS : OK;
}

struct digest decode_raw_digest(const struct field *fields, void *in, const struct digest *body)
{
    struct fieldset *set = in;
    uint64_t bit = field_bit((size_t)(named(fields, BYTES_LIT("body")) - fields));
    struct buf rest = {0};
    set->has &= ~bit;
    field_pack(&rest, fields, in);
    set->has |= bit;
    struct digest whole = digest_of(digest_bytes(body), buf_bytes(&rest));
    buf_free(&rest);
    return whole;
}
