#include "node/codec/field.h"

#include <stdio.h>

enum { CACHE_BITS = 9, INDEX_BITS = 8 };

/* Every FIELD_HAS and FIELD_SET comes here, so each thread caches what it has found: a table's address, and below that
 * the index. */
size_t field_index(const struct field *fields, size_t offset)
{
    static _Thread_local uint64_t cache[1 << CACHE_BITS];
    uint64_t table = (uint64_t)(uintptr_t)fields << INDEX_BITS;
    uint64_t *cached = &cache[(table + offset) * 0x9E3779B97F4A7C15ULL >> (64 - CACHE_BITS)];
    if (LIKELY((*cached ^ table) < 1 << INDEX_BITS && fields[*cached ^ table].offset == offset)) {
        return (size_t)(*cached ^ table);
    }
    size_t i = 0;
    while (fields[i].offset != offset) {
        CHECK(fields[i].name != NULL);
        i++;
    }
    *cached = table | i;
    return i;
}

void field_errors_add(struct field_errors *errors, struct arena *arena, const char *pointer, const char *code,
                      const char *detail)
{
    if (errors->len < FIELD_ERRORS_MAX) {
        const char *copy = (const char *)arena_copy(arena, bytes_str(pointer)).ptr;
        errors->rows[errors->len++] = (struct field_error){copy, code, detail};
    }
}

void field_header_name(const struct field *field, char out[FIELD_HEADER_BYTES])
{
    (void)snprintf(out, FIELD_HEADER_BYTES, "Belfry-%s", field->name);
    for (size_t i = 0; out[i] != 0; i++) {
        bool begins = i > 0 && out[i - 1] == '-';
        out[i] = out[i] == '_' ? '-' : out[i];
        out[i] = begins && out[i] >= 'a' && out[i] <= 'z' ? (char)(out[i] - 'a' + 'A') : out[i];
    }
}

bool field_objects_next(struct bytes *objects, struct bytes *out_item)
{
    uint32_t len;
    if (objects->len < sizeof len) {
        return false;
    }
    memcpy(&len, objects->ptr, sizeof len);
    if (objects->len - sizeof len < len) {
        return false;
    }
    *out_item = bytes_of(objects->ptr + sizeof len, len);
    *objects = bytes_of(objects->ptr + sizeof len + len, objects->len - sizeof len - len);
    return true;
}

void field_objects_add(struct buf *objects, const struct field *sub, const void *item)
{
    uint32_t len = 0;
    size_t at = objects->len;
    buf_add(objects, &len, sizeof len);
    field_pack(objects, sub, item);
    len = (uint32_t)(objects->len - at - sizeof len);
    memcpy(objects->ptr + at, &len, sizeof len);
}

/* Whether there is already an error for this member, or for something inside it. */
static bool is_told(const struct field_errors *errors, const char *pointer)
{
    size_t len = strlen(pointer);
    for (size_t i = 0; i < errors->len; i++) {
        const char *told = errors->rows[i].pointer;
        if (strncmp(told, pointer, len) == 0 && (told[len] == 0 || told[len] == '/')) {
            return true;
        }
    }
    return false;
}

enum err field_check_required(const struct field *fields, const void *in, struct arena *arena,
                              struct field_errors *errors)
{
    const struct fieldset *set = in;
    for (size_t i = 0; fields[i].name != NULL; i++) {
        if ((fields[i].flags & FIELD_REQUIRED) != 0 && (set->has & field_bit(i)) == 0) {
            char header[FIELD_HEADER_BYTES];
            struct buf pointer = {0};
            field_header_name(&fields[i], header);
            bool is_header = (fields[i].flags & FIELD_HEADER) != 0, is_query = (fields[i].flags & FIELD_QUERY) != 0;
            buf_printf(&pointer, "%s%s%c",
                       is_header  ? ""
                       : is_query ? "?"
                                  : "/",
                       is_header ? header : fields[i].name, 0);
            if (!is_told(errors, (const char *)pointer.ptr)) {
                field_errors_add(errors, arena, (const char *)pointer.ptr, "required", "This field is required");
            }
            buf_free(&pointer);
        }
    }
    return errors->len > 0 ? ERR_INVALID_FIELDS : OK;
}
