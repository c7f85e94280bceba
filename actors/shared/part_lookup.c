/* Looks up keys with one part for each partition. Keys and values travel as lists in the same order. */
#include "actors/shared/part_lookup.h"

struct lookup_entry {
    struct lookup_entry *next;
    struct bytes key, value;
};

struct lookup_batch {
    struct lookup_entry *first;
};

struct lookup_string {
    struct fieldset set;
    struct bytes bytes;
};
static const struct field string_fields[] = {FIELD_BLOB(1, lookup_string, bytes, 0), FIELDS_END};

static void add_string(struct buf *list, struct bytes bytes)
{
    struct lookup_string string = {.set.has = bytes.len > 0 ? field_bit(0) : 0, .bytes = bytes};
    field_objects_add(list, string_fields, &string);
}

static enum err next_string(struct bytes *list, struct bytes *out)
{
    struct lookup_string string = {0};
    struct bytes packed;
    if (!field_objects_next(list, &packed) || field_unpack(string_fields, packed, &string) != OK) {
        return ERR_INTERNAL;
    }
    *out = string.bytes;
    return OK;
}

static enum err compute(struct query_context *ctx, lookup_function function, unsigned partition,
                        struct lookup_entry *entry)
{
    struct buf value = {0};
    enum err err = function(ctx->rows(ctx, partition), entry->key, &value);
    entry->value = arena_copy(ctx->arena, buf_bytes(&value));
    buf_free(&value);
    return err;
}

enum err lookup_respond(struct query_context *ctx, lookup_function function)
{
    struct buf values = {0};
    unsigned count = 0;
    enum err err = OK;
    for (struct bytes keys = ctx->part->args; keys.len > 0 && err == OK;) {
        struct lookup_entry entry = {0};
        err = next_string(&keys, &entry.key);
        if (err == OK) {
            err = compute(ctx, function, ctx->part->partition, &entry);
        }
        add_string(&values, entry.value);
        count += entry.value.len > 0;
    }
    part_return(ctx, buf_bytes(&values), count);
    buf_free(&values);
    return err;
}

/* ---- the entry node ---- */

struct part_lookup lookup_open(struct query_context *ctx, lookup_function function)
{
    ctx->reads_blocks = false; /* so they are not sent again */
    return (struct part_lookup){ctx, function,
                                arena_zalloc(ctx->arena, (ctx->partitions + 1) * sizeof(struct lookup_batch))};
}

const struct bytes *lookup_add(struct part_lookup *lookup, unsigned partition, struct bytes key)
{
    CHECK(partition >= 1 && partition <= lookup->ctx->partitions);
    struct lookup_entry *entry = arena_alloc(lookup->ctx->arena, sizeof *entry);
    *entry = (struct lookup_entry){.next = lookup->batches[partition].first, .key = key};
    lookup->batches[partition].first = entry;
    return &entry->value;
}

static enum err run_batch(struct part_lookup *lookup, unsigned partition)
{
    struct lookup_entry *first = lookup->batches[partition].first;
    struct bytes values = BYTES_NONE;
    struct buf keys = {0};
    for (const struct lookup_entry *entry = first; entry != NULL; entry = entry->next) {
        add_string(&keys, entry->key);
    }
    enum part_status status = part_fetch(lookup->ctx, partition, buf_bytes(&keys), &values);
    buf_free(&keys);
    if (status == PART_MISSED) {
        return ERR_NOT_FOUND;
    }
    for (struct lookup_entry *entry = first; entry != NULL; entry = entry->next) {
        TRY(status == PART_READY ? next_string(&values, &entry->value)
                                 : compute(lookup->ctx, lookup->function, partition, entry));
    }
    return OK;
}

enum err lookup_run(struct part_lookup *lookup)
{
    enum err result = OK;
    for (unsigned partition = 1; partition <= lookup->ctx->partitions; partition++) {
        enum err err = lookup->batches[partition].first == NULL ? OK : run_batch(lookup, partition);
        if (err != OK) {
            result = err; /* go on, so that all misses share a round trip */
        }
    }
    return result;
}

enum err lookup_next_item(struct bytes *body, const struct field *fields, void *out)
{
    uint32_t len;
    if (body->len < sizeof len) {
        return ERR_INTERNAL;
    }
    memcpy(&len, body->ptr, sizeof len);
    if (len > body->len - sizeof len) {
        return ERR_INTERNAL;
    }
    struct bytes packed = bytes_of(body->ptr + sizeof len, len);
    *body = bytes_of(packed.ptr + len, body->len - sizeof len - len);
    return field_unpack(fields, packed, out);
}
