/* The rows that say what a thing of a product became. */
#include "actors/imports/inner.h"
#include "node/base/endian.h"
#include "node/base/text.h"
#include "node/base/walk.h"

const struct field origin_fields[] = {FIELD_ID(1, origin, id, 0),       FIELD_ID(2, origin, owner, 0),
                                      FIELD_ID(3, origin, other, 0),    FIELD_ID(4, origin, place, 0),
                                      FIELD_BLOB(5, origin, digest, 0), FIELDS_END};

struct origin_key origin_key(int product, int type, struct bytes old_id)
{
    struct origin_key key = {.b = {(uint8_t)product, (uint8_t)type}, .len = 2};
    if (old_id.len > 0 && old_id.len <= LIMIT_IMPORT_ID_BYTES) { /* else no row has this key */
        memcpy(key.b + key.len, old_id.ptr, old_id.len);
        key.len += old_id.len;
    }
    return key;
}

enum err origin_load(struct rows *rows, const struct origin_key *key, struct origin *out)
{
    struct bytes value;
    *out = (struct origin){0};
    TRY(rows_get(rows, TABLE_ORIGIN, origin_key_bytes(key), &value));
    return field_unpack(origin_fields, value, out);
}

enum err origin_find(struct query_context *ctx, const struct origin_key *key, struct origin *out,
                     unsigned *out_partition)
{
    enum err err = ERR_NOT_FOUND;
    for (unsigned p = 1; p <= ctx->partitions && err == ERR_NOT_FOUND; p++) {
        err = origin_load(ctx->rows(ctx, p), key, out);
        *out_partition = p;
    }
    return err;
}

/* ---- old ids ---- */

bool origin_keeps_id(int product, int type)
{
    return (product == PRODUCT_REMINDME || product == PRODUCT_TASKS || product == PRODUCT_CHAT) &&
           (type == THING_ACCOUNT || type == THING_REMINDER);
}

struct old_id_key {
    uint8_t b[sizeof(struct id) + 1];
};

static struct old_id_key old_id_key(struct id id, int product)
{
    struct old_id_key key = {.b[sizeof id.b] = (uint8_t)product};
    memcpy(key.b, id.b, sizeof id.b);
    return key;
}

enum err origin_store(struct rows *rows, int product, const struct thing *thing, const struct origin *origin)
{
    struct origin_key key = origin_key(product, thing->type, thing->id);
    struct old_id_key back = old_id_key(origin->id, product);
    struct buf packed = {0};
    field_pack(&packed, origin_fields, origin);
    enum err err = rows_put(rows, TABLE_ORIGIN, origin_key_bytes(&key), buf_bytes(&packed));
    buf_free(&packed);
    TRY(err);
    return origin_keeps_id(product, thing->type) ? rows_put(rows, TABLE_OLD_ID, bytes_of(&back, sizeof back), thing->id)
                                                 : OK;
}

enum err origin_erase(struct rows *rows, int product, const struct thing *thing, const struct origin *origin)
{
    struct origin_key key = origin_key(product, thing->type, thing->id);
    struct old_id_key back = old_id_key(origin->id, product);
    TRY(rows_del(rows, TABLE_ORIGIN, origin_key_bytes(&key)));
    enum err err = rows_del(rows, TABLE_OLD_ID, bytes_of(&back, sizeof back));
    return err == ERR_NOT_FOUND ? OK : err;
}

/* MongoDB's ids begin with the seconds since 1970 in 8 digits, ours with the milliseconds in 12, so with a 0. Our
 * numbers begin on 2 January 2024, far above the limit (actors/facades/facade_id.h). */
bool import_is_old_id(enum product product, struct bytes text)
{
    uint64_t number;
    if (text.len == 0 || text.ptr[0] == '0') {
        return false;
    }
    if (product != PRODUCT_TASKS) {
        return text_parse_u64(text, &number) && number < LIMIT_IMPORT_NUMBER;
    }
    for (size_t i = 0; i < text.len; i++) {
        if ((text.ptr[i] < '0' || text.ptr[i] > '9') && (text.ptr[i] < 'a' || text.ptr[i] > 'f')) {
            return false;
        }
    }
    return text.len == 24;
}

enum err import_find(struct query_context *ctx, enum product product, enum thing_type type, struct bytes old_id,
                     struct id *out)
{
    struct origin_key key = origin_key((int)product, (int)type, old_id);
    struct origin origin;
    unsigned partition;
    TRY(origin_find(ctx, &key, &origin, &partition));
    *out = origin.id;
    return OK;
}

struct bytes import_old_id(struct query_context *ctx, enum product product, struct id id)
{
    struct old_id_key key = old_id_key(id, (int)product);
    struct bytes value;
    bool has = id_is_placed(id, ctx->partitions) &&
               rows_get(ctx->rows(ctx, id_partition(id)), TABLE_OLD_ID, bytes_of(&key, sizeof key), &value) == OK;
    return has ? value : BYTES_NONE;
}

/* ---- GET /v1/cluster/products/{product}/records: one partition after the other ---- */

struct origin_out {
    struct fieldset set;
    int type;
    struct bytes id;
    struct id here;
};
const struct field origins_in_fields[] = {
    FIELD_ENUM(1, origins_in, product, product_names, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_INT(2, origins_in, limit, 1, LIMIT_IMPORT_PAGE, FIELD_QUERY), FIELD_CURSOR(3, origins_in), FIELDS_END};
const struct field origin_out_fields[] = {FIELD_ENUM(1, origin_out, type, thing_names, FIELD_REQUIRED),
                                          FIELD_STRING(2, origin_out, id, 0, 0, FIELD_REQUIRED),
                                          FIELD_ID(3, origin_out, here, 0), FIELDS_NAMED("Origin")};

/* rest: the key behind the product. */
static enum err add_origin(struct reply *reply, struct bytes rest, struct bytes value)
{
    struct origin origin = {0};
    struct origin_out out = {0};
    struct buf packed = {0};
    TRY(field_unpack(origin_fields, value, &origin));
    TRY(rest.len > 1 && rest.ptr[0] < THING_TYPES ? OK : ERR_CORRUPT);
    FIELD_SET(origin_out_fields, &out, struct origin_out, type, rest.ptr[0]);
    FIELD_SET(origin_out_fields, &out, struct origin_out, id, bytes_of(rest.ptr + 1, rest.len - 1));
    if (!id_is_none(origin.id)) {
        FIELD_SET(origin_out_fields, &out, struct origin_out, here, origin.id);
    }
    field_pack(&packed, origin_out_fields, &out);
    reply_item(reply, origin_out_fields, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

/* A cursor is the partition (2 bytes) and the rest of the next row's key. */
enum err origins_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct origins_in *in = raw;
    uint8_t product = (uint8_t)in->product, at[3 + LIMIT_IMPORT_ID_BYTES] = {0, 1};
    size_t len = 2;
    int64_t left = in->limit > 0 ? in->limit : LIMIT_IMPORT_PAGE;
    if (in->cursor.len > 0 && (!text_base64url_decode(in->cursor, at, sizeof at, &len) || len < 2 ||
                               get_be(at, 2) == 0 || get_be(at, 2) > ctx->partitions)) {
        return ERR_INVALID_CURSOR;
    }
    reply->fields = origin_out_fields;
    for (unsigned p = (unsigned)get_be(at, 2); p <= ctx->partitions; p++, len = 2) {
        struct walk walk = walk_of(ctx->rows(ctx, p), TABLE_ORIGIN, bytes_of(&product, 1));
        struct bytes rest, value;
        enum err err;
        walk_begin(&walk, bytes_of(at + 2, len - 2));
        while ((err = walk_next(&walk, &rest, &value)) == OK && left-- > 0) {
            TRY(add_origin(reply, rest, value));
        }
        if (err == OK) {
            TRY(rest.len <= sizeof at - 2 ? OK : ERR_CORRUPT);
            put_be(at, 2, p);
            memcpy(at + 2, rest.ptr, rest.len);
            text_base64url_add(&reply->cursor, bytes_of(at, 2 + rest.len));
            return OK;
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}
