#include "actors/kind.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "actors/id_order.h"
#include "actors/restored.h"
#include "node/base/endian.h"
#include "node/base/limits.h"

const struct kind *kind_find(uint8_t id)
{
    for (size_t i = 0; kinds[i] != NULL; i++) {
        if (kinds[i]->id == id) {
            return kinds[i];
        }
    }
    return NULL;
}

unsigned version_needed(const struct op *op, const void *in)
{
    unsigned needed = 1;
    if (op->in != NULL && in != NULL) {
        unsigned fields = field_since(op->in, in), values = op->values_since != NULL ? op->values_since(in) : 1;
        needed = MAX(fields, values);
    }
    return MAX(needed, op->since);
}

const struct op *kind_op(const struct kind *kind, uint8_t tag)
{
    for (const struct op *op = kind->ops; op->tag != 0; op++) {
        if (op->tag == tag) {
            return op;
        }
    }
    return NULL;
}

const struct table *table_next(struct table_cursor *cursor)
{
    for (; kinds[cursor->kind] != NULL; cursor->kind++, cursor->table = 0) {
        const struct table *table = &kinds[cursor->kind]->tables[cursor->table++];
        if (table->id != 0) {
            return table;
        }
    }
    return NULL;
}

int64_t growth_of_insert(const void *in, size_t size)
{
    (void)in;
    return (int64_t)size;
}

int64_t growth_of_edit(const void *in, size_t size)
{
    (void)in;
    return growth_between(0, size);
}

int64_t growth_between(size_t before, size_t after)
{
    return after >= GROWTH_SMALL_EDIT_BYTES && after > before ? (int64_t)(after - before) : 0;
}

const struct event_type *event_type_find(int64_t id)
{
    for (size_t i = 0; kinds[i] != NULL; i++) {
        for (const struct event_type *type = kinds[i]->events; type != NULL && type->id != 0; type++) {
            if (type->id == id) {
                return type;
            }
        }
    }
    return NULL;
}

const struct parcel_type *parcel_type_find(int64_t id)
{
    for (size_t i = 0; kinds[i] != NULL; i++) {
        for (const struct parcel_type *type = kinds[i]->parcels; type != NULL && type->id != 0; type++) {
            if (type->id == id) {
                return type;
            }
        }
    }
    return NULL;
}

const struct field *op_passes_over(const struct op *op)
{
    bool whole = op->method == METHOD_PUT || op->success == 201;
    return whole && (op->flags & (OP_SECRET | OP_MERGE_PATCH)) == 0 ? op->out : NULL;
}

void reply_close(struct reply *reply)
{
    buf_free(&reply->body);
    buf_free(&reply->cursor);
    buf_free(&reply->position);
    buf_free(&reply->headers);
    buf_free(&reply->record_key);
    *reply = (struct reply){0};
}

void reply_struct(struct reply *reply, const struct field *fields, const void *in)
{
    reply->fields = fields;
    reply->body.len = 0;
    field_pack(&reply->body, fields, in);
}

void reply_record(struct reply *reply, const struct field *fields, struct bytes packed, uint8_t table, struct bytes key)
{
    reply->fields = fields;
    reply->tag = tag_of(key, packed);
    reply->body.len = 0;
    buf_add_bytes(&reply->body, packed);
    reply->record_table = table;
    reply->record_key.len = 0;
    buf_add_bytes(&reply->record_key, key);
}

void reply_item(struct reply *reply, const struct field *fields, struct bytes packed)
{
    uint32_t len = (uint32_t)packed.len;
    reply->fields = fields;
    buf_add(&reply->body, &len, sizeof len);
    buf_add_bytes(&reply->body, packed);
}

enum err reply_invalid(struct reply *reply, const char *pointer, const char *code, const char *detail)
{
    reply->pointer = pointer;
    reply->code = code;
    reply->detail = detail;
    return ERR_INVALID_FIELDS;
}

enum { DETAIL_BYTES = 256 };

PRINTF_LIKE(2, 0) static const char *format_detail(struct arena *arena, const char *format, va_list args)
{
    char text[DETAIL_BYTES];
    (void)vsnprintf(text, sizeof text, format, args);
    return arena_text(arena, text);
}

enum err reply_limit(struct reply *reply, struct arena *arena, enum err err, const char *format, ...)
{
    if (reply != NULL) {
        va_list args;
        va_start(args, format);
        reply->pointer = NULL;
        reply->code = err_code(err);
        reply->detail = format_detail(arena, format, args);
        va_end(args);
    }
    return err;
}

enum err context_limit(struct command_context *ctx, enum err err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    ctx->limit_detail = format_detail(ctx->arena, format, args);
    va_end(args);
    return err;
}

enum err procedure_answer(struct procedure *p)
{
    struct reply moved = p->answer;
    p->answer = (struct reply){0};
    reply_close(p->reply);
    *p->reply = moved;
    return OK;
}

static struct rows *context_rows(struct query_context *ctx, unsigned partition)
{
    return procedure_rows(container_of(ctx, struct procedure_context, ctx)->procedure, partition);
}

struct query_context *procedure_context(struct procedure_context *out, struct procedure *p)
{
    out->ctx =
        (struct query_context){p->arena, p->caller, p->now_ms, p->wall_ms, p->partitions, context_rows, NULL, p->known};
    out->procedure = p;
    return &out->ctx;
}

/* Within a millisecond ids sort as they were made (RFC 9562 section 6.2, method 1): 14 bits say which command,
 * 16 which id of the command, and 32 are random. */
enum { SEQUENCE_MAX = (1 << 14) - 1, IDS_BITS = 16, IDS_MAX = (1 << IDS_BITS) - 1, RANDOM_BITS = 32 };

struct id context_first_id(int64_t order_ms, unsigned partition, uint64_t sequence)
{
    return id_make(order_ms, partition, (sequence < SEQUENCE_MAX ? sequence : SEQUENCE_MAX) << IDS_BITS << RANDOM_BITS);
}

struct id context_new_id(struct command_context *ctx)
{
    /* splitmix64 of the seed: distinct for each id of the command */
    uint64_t z = ctx->seed + 0x9e3779b97f4a7c15ULL * ++ctx->ids;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9ULL;
    z = (z ^ z >> 27) * 0x94d049bb133111ebULL;
    z ^= z >> 31;
    uint64_t sequence = ctx->sequence < SEQUENCE_MAX ? ctx->sequence : SEQUENCE_MAX;
    uint64_t count = restored_counter_start(ctx, RESTORED_ID_MARK) + ctx->ids - 1;
    uint64_t number = count < IDS_MAX ? count : IDS_MAX;
    return id_make(ctx->order_ms, ctx->partition,
                   (sequence << IDS_BITS | number) << RANDOM_BITS | (z & ((1ULL << RANDOM_BITS) - 1)));
}

void context_notify(struct command_context *ctx, enum notice_topic topic, struct bytes payload)
{
    CHECK(ctx->notices_len < NOTICES_MAX);
    ctx->notices[ctx->notices_len++] = (struct notice){(uint8_t)topic, arena_copy(ctx->arena, payload)};
}

uint64_t tag_of(struct bytes key, struct bytes row)
{
    struct digest digest = digest_of(key, row);
    uint64_t tag = key_u64(digest_bytes(&digest)) & INT64_MAX;
    return tag == 0 ? 1 : tag;
}

enum err context_tag(const struct command_context *ctx, uint8_t table, struct bytes key, uint64_t *out)
{
    struct bytes row;
    TRY(rows_get(ctx->rows, table, key, &row));
    *out = tag_of(key, row);
    return OK;
}

void context_touch(struct command_context *ctx, struct id id)
{
    size_t len = ctx->touched.len;
    if (len < sizeof id || memcmp(ctx->touched.ptr + len - sizeof id, id.b, sizeof id) != 0) {
        buf_add_bytes(&ctx->touched, id_bytes(&id));
    }
}

unsigned partition_of_name(struct bytes name, unsigned partitions)
{
    struct digest digest = digest_of(BYTES_LIT("name"), name);
    return 1 + (unsigned)(key_u64(digest_bytes(&digest)) % partitions);
}

struct address address_of_account(const struct id *id)
{
    return (struct address){id_partition(*id), id_bytes(id)};
}

enum err address_of_id(const struct id *id, unsigned partitions, struct address *out)
{
    TRY(id_is_placed(*id, partitions) ? OK : ERR_NOT_FOUND);
    *out = address_of_account(id);
    return OK;
}

enum err caller_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                        struct address *out)
{
    (void)in;
    (void)arena;
    if (!id_is_placed(caller->account, partitions)) {
        return ERR_UNAUTHORIZED;
    }
    *out = address_of_account(&caller->account);
    return OK;
}

bool id_is_placed(struct id id, unsigned partitions)
{
    return id_partition(id) >= 1 && id_partition(id) <= partitions;
}

uint64_t key_u64(struct bytes key)
{
    CHECK(key.len >= 8);
    return get_be(key.ptr, 8);
}
