#include "node/codec/formats/form.h"

#include <jansson.h>
#include <stdio.h>

#include "node/base/text.h"
#include "node/codec/json_parse.h"

static void add(struct form *form, struct arena *arena, struct form_member member)
{
    if (form->members == NULL) {
        form->members = arena_alloc(arena, FORM_MEMBERS * sizeof *form->members);
    }
    if (form->len < FORM_MEMBERS) {
        form->members[form->len++] = member;
    }
}

/* ---- JSON ---- */

static struct form_member member_of(json_t *value, struct bytes name, struct arena *arena)
{
    char digits[64];
    struct form_member member = {.name = name, .type = FORM_OTHER};
    if (json_is_string(value)) {
        member.type = FORM_TEXT;
        member.text = arena_copy(arena, bytes_of(json_string_value(value), json_string_length(value)));
    } else if (json_is_null(value)) {
        member.type = FORM_NULL;
    } else if (json_is_boolean(value)) {
        member.type = FORM_BOOL;
        member.text = json_is_true(value) ? BYTES_LIT("true") : BYTES_LIT("false");
    } else if (json_is_integer(value)) {
        member.type = FORM_NUMBER;
        (void)snprintf(digits, sizeof digits, "%lld", (long long)json_integer_value(value));
        member.text = arena_copy(arena, bytes_str(digits));
    } else if (json_is_real(value)) {
        member.type = FORM_NUMBER;
        (void)snprintf(digits, sizeof digits, "%.15g", json_real_value(value));
        member.text = arena_copy(arena, bytes_str(digits));
    }
    return member;
}

static struct bytes joined(struct bytes outer, struct bytes inner, struct arena *arena)
{
    uint8_t *to = arena_alloc(arena, outer.len + 1 + inner.len);
    memcpy(to, outer.ptr, outer.len);
    to[outer.len] = '.';
    memcpy(to + outer.len + 1, inner.ptr, inner.len);
    return bytes_of(to, outer.len + 1 + inner.len);
}

/* Its texts and whole numbers alone: products name several things by their ids. */
static void add_array(struct form *form, struct arena *arena, json_t *array, struct bytes outer)
{
    for (size_t i = 0; i < json_array_size(array) && form->len < FORM_MEMBERS; i++) {
        json_t *value = json_array_get(array, i);
        char number[24];
        (void)snprintf(number, sizeof number, "%zu", i);
        struct bytes name = joined(outer, bytes_str(number), arena);
        if ((json_is_string(value) || json_is_integer(value)) && name.len <= FORM_NAME_BYTES) {
            add(form, arena, member_of(value, name, arena));
        }
    }
}

static void add_object(struct form *form, struct arena *arena, json_t *object, struct bytes outer, bool nested)
{
    for (void *at = json_object_iter(object); at != NULL && form->len < FORM_MEMBERS;
         at = json_object_iter_next(object, at)) {
        struct bytes key = bytes_of(json_object_iter_key(at), json_object_iter_key_len(at));
        if ((nested ? outer.len + 1 : 0) + key.len > FORM_NAME_BYTES) {
            continue; /* check before the name is copied: every member repeats the outer name */
        }
        struct bytes name = nested ? joined(outer, key, arena) : arena_copy(arena, key);
        json_t *value = json_object_iter_value(at);
        add(form, arena, member_of(value, name, arena));
        if (!nested && json_is_object(value)) {
            add_object(form, arena, value, name, true);
        } else if (!nested) {
            add_array(form, arena, value, name);
        }
    }
}

enum err form_decode_json(struct bytes body, struct arena *arena, struct form *out, const char **out_why)
{
    json_error_t why;
    json_t *json = json_parse(body, JSON_ALLOW_NUL, &why);
    *out = (struct form){0};
    if (json == NULL && json_error_code(&why) == json_error_stack_overflow) {
        _Static_assert(JSON_PARSER_MAX_DEPTH == 2048, "the text names it");
        *out_why = "The JSON is nested too deeply: at most 2048 levels";
        return ERR_INVALID_JSON;
    }
    if (json == NULL) {
        char text[256];
        (void)snprintf(text, sizeof text, "%s: line %d column %d", why.text, why.line, why.column);
        *out_why = (const char *)arena_copy(arena, bytes_of(text, text_utf8_prefix(bytes_str(text)))).ptr;
        return ERR_INVALID_JSON;
    }
    if (json_is_object(json)) {
        add_object(out, arena, json, BYTES_NONE, false);
    }
    json_decref(json);
    return OK;
}

/* ---- forms ---- */

static struct bytes as_utf8(struct bytes text, struct arena *arena)
{
    if (text_utf8_prefix(text) == text.len) {
        return text;
    }
    struct buf fixed = {0};
    while (text.len > 0) {
        size_t valid = text_utf8_prefix(text);
        buf_add(&fixed, text.ptr, valid);
        if (valid < text.len) {
            buf_add_lit(&fixed, "\xef\xbf\xbd");
            valid++;
        }
        text = bytes_of(text.ptr + valid, text.len - valid);
    }
    struct bytes out = arena_copy(arena, buf_bytes(&fixed));
    buf_free(&fixed);
    return out;
}

struct bytes form_percent_decode(struct bytes text, bool plus, struct arena *arena)
{
    uint8_t *to = arena_alloc(arena, text.len + 1);
    size_t len = 0;
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.ptr[i];
        int high = c == '%' && text.len - i > 2 ? text_hex_digit(text.ptr[i + 1]) : -1;
        int low = high >= 0 ? text_hex_digit(text.ptr[i + 2]) : -1;
        if (low >= 0) {
            c = (uint8_t)(high << 4 | low);
            i += 2;
        } else if (c == '+' && plus) {
            c = ' ';
        }
        to[len++] = c;
    }
    to[len] = 0;
    return as_utf8(bytes_of(to, len), arena);
}

static void add_pair(struct form *form, struct arena *arena, struct bytes pair)
{
    const uint8_t *equals = memchr(pair.ptr, '=', pair.len);
    size_t name_len = equals == NULL ? pair.len : (size_t)(equals - pair.ptr);
    struct bytes raw = equals == NULL ? BYTES_NONE : bytes_of(equals + 1, pair.len - name_len - 1);
    struct bytes name = form_percent_decode(bytes_of(pair.ptr, name_len), true, arena);
    if (name.len <= FORM_NAME_BYTES) {
        struct bytes text = form_percent_decode(raw, true, arena);
        add(form, arena, (struct form_member){.name = name, .text = text, .type = FORM_TEXT});
    }
}

void form_decode_urlencoded(struct bytes body, struct arena *arena, struct form *out)
{
    *out = (struct form){0};
    while (body.len > 0 && out->len < FORM_MEMBERS) {
        const uint8_t *amp = memchr(body.ptr, '&', body.len);
        size_t len = amp == NULL ? body.len : (size_t)(amp - body.ptr);
        if (len > 0) {
            add_pair(out, arena, bytes_of(body.ptr, len));
        }
        size_t skip = len + (amp != NULL);
        body = bytes_of(body.ptr + skip, body.len - skip);
    }
}

/* ---- forms with files ---- */

/* The value of a parameter of a header: `; name="value"`, or without quotes. Browsers write a quote in it as %22. */
static struct bytes parameter(struct bytes header, const char *name)
{
    size_t len = strlen(name);
    struct bytes rest = header;
    (void)bytes_cut(&rest, ';');
    while (rest.len > 0) {
        struct bytes left = bytes_trim(rest);
        if (left.len > len && left.ptr[len] == '=' && bytes_is_nocase(bytes_of(left.ptr, len), name)) {
            struct bytes value = bytes_of(left.ptr + len + 1, left.len - len - 1);
            bool quoted = value.len > 0 && value.ptr[0] == '"';
            value = quoted ? bytes_of(value.ptr + 1, value.len - 1) : value;
            return quoted ? bytes_cut(&value, '"') : bytes_trim(bytes_cut(&value, ';'));
        }
        const uint8_t *quote = memchr(left.ptr, '"', left.len), *end = memchr(left.ptr, ';', left.len);
        if (quote != NULL && (end == NULL || quote < end)) { /* a semicolon in quotes ends nothing */
            rest = bytes_of(quote + 1, (size_t)(left.ptr + left.len - quote - 1));
            (void)bytes_cut(&rest, '"');
        } else {
            rest = left;
        }
        (void)bytes_cut(&rest, ';');
    }
    return BYTES_NONE;
}

/* The part before the mark; *rest becomes what is behind it. False: the mark is not there. */
static bool cut_at(struct bytes *rest, struct bytes mark, struct bytes *out)
{
    const uint8_t *at = rest->len == 0 ? NULL : memmem(rest->ptr, rest->len, mark.ptr, mark.len);
    if (at == NULL) {
        return false;
    }
    *out = bytes_of(rest->ptr, (size_t)(at - rest->ptr));
    *rest = bytes_of(at + mark.len, rest->len - out->len - mark.len);
    return true;
}

static void add_part(struct form *form, struct arena *arena, struct bytes head, struct bytes content)
{
    static const char disposition[] = "content-disposition:";
    struct bytes line;
    while (head.len > 0) {
        if (!cut_at(&head, BYTES_LIT("\r\n"), &line)) {
            line = head;
            head = BYTES_NONE;
        }
        size_t len = sizeof disposition - 1;
        if (line.len <= len || !bytes_is_nocase(bytes_of(line.ptr, len), disposition)) {
            continue;
        }
        struct bytes name = form_percent_decode(parameter(line, "name"), false, arena);
        struct bytes file = parameter(line, "filename");
        if (name.len > 0 && name.len <= FORM_NAME_BYTES) {
            struct form_member member = {.name = name, .type = file.ptr == NULL ? FORM_TEXT : FORM_FILE};
            member.text = file.ptr == NULL ? as_utf8(content, arena) : content;
            member.file_name = form_percent_decode(file, false, arena);
            add(form, arena, member);
        }
        return;
    }
}

bool form_is_multipart(struct bytes content_type, struct bytes body)
{
    struct bytes boundary = parameter(content_type, "boundary"), before;
    if (!form_is_media_type(content_type, "multipart/form-data") || boundary.len == 0) {
        return false;
    }
    struct buf mark = {0};
    buf_add_lit(&mark, "--");
    buf_add_bytes(&mark, boundary);
    bool found = cut_at(&body, buf_bytes(&mark), &before);
    buf_free(&mark);
    return found;
}

enum err form_decode_multipart(struct bytes content_type, struct bytes body, struct arena *arena, struct form *out)
{
    struct bytes boundary = parameter(content_type, "boundary"), part, head;
    struct buf mark = {0};
    *out = (struct form){0};
    if (boundary.len == 0 || boundary.len > 70) { /* RFC 2046 section 5.1.1 */
        return ERR_BAD_REQUEST;
    }
    buf_add_lit(&mark, "\r\n--");
    buf_add_bytes(&mark, boundary);
    struct bytes between = arena_copy(arena, buf_bytes(&mark)), first = bytes_of(between.ptr + 2, between.len - 2);
    buf_free(&mark);
    bool good = bytes_start_with(body, first) || cut_at(&body, between, &part);
    if (good && bytes_start_with(body, first)) {
        body = bytes_of(body.ptr + first.len, body.len - first.len);
    }
    while (good && !bytes_start_with(body, BYTES_LIT("--"))) {
        good = cut_at(&body, BYTES_LIT("\r\n"), &head) && cut_at(&body, between, &part);
        if (good && bytes_start_with(part, BYTES_LIT("\r\n"))) {
            continue; /* it has no headers, so no name */
        }
        if (good && cut_at(&part, BYTES_LIT("\r\n\r\n"), &head)) {
            add_part(out, arena, head, part);
        }
    }
    return good ? OK : ERR_BAD_REQUEST;
}

/* ---- reading ---- */

const struct form_member *form_find(const struct form *form, const char *name)
{
    for (size_t i = form->len; i > 0; i--) {
        if (bytes_is(form->members[i - 1].name, name)) {
            return &form->members[i - 1];
        }
    }
    return NULL;
}

struct bytes form_text(const struct form *form, const char *name)
{
    const struct form_member *member = form_find(form, name);
    return member == NULL || member->type == FORM_FILE ? BYTES_NONE : member->text;
}

bool form_int(const struct form *form, const char *name, int64_t *out)
{
    struct bytes text = form_text(form, name);
    uint64_t number;
    bool minus = text.len > 1 && text.ptr[0] == '-';
    if (!text_parse_u64(bytes_of(text.ptr + minus, text.len - minus), &number) || number > INT64_MAX) {
        return false;
    }
    *out = minus ? -(int64_t)number : (int64_t)number;
    return true;
}

const struct form_member *form_file(const struct form *form, const char *name)
{
    const struct form_member *member = form_find(form, name);
    return member == NULL || member->type != FORM_FILE || member->text.len == 0 ? NULL : member;
}

bool form_is_media_type(struct bytes header, const char *type)
{
    const uint8_t *semicolon = header.len == 0 ? NULL : memchr(header.ptr, ';', header.len);
    size_t len = semicolon == NULL ? header.len : (size_t)(semicolon - header.ptr);
    return bytes_is_nocase(bytes_trim(bytes_of(header.ptr, len)), type);
}
