/* The cluster's VAPID key pair: made at its first use, and kept in a row, so that backups hold it. */
#include "actors/events/relay.h"
#include "actors/features.h"
#include "actors/push/inner.h"
#include "actors/push/limits.h"
#include "actors/shared/audit_lines.h"
#include "node/base/text.h"
#include "node/base/walk.h"

const struct field push_key_fields[] = {FIELD_STRING(1, push_key, public_key, 0, 0, FIELD_REQUIRED),
                                        FIELD_BLOB(2, push_key, sealed, 0), FIELDS_NAMED("PushKey")};
const struct field push_key_change_fields[] = {FIELD_INT(1, push_key_change, verb, PUSH_KEY_CREATE, PUSH_KEY_DELETE, 0),
                                               FIELD_OBJECT(2, push_key_change, key, push_key_fields, 0), FIELDS_END};

#define ROW_KEY BYTES_LIT("vapid")

static enum err load(struct rows *rows, struct arena *arena, struct push_key *out)
{
    struct bytes packed;
    *out = (struct push_key){0};
    TRY(rows_get(rows, TABLE_PUSH_KEY, ROW_KEY, &packed));
    return field_unpack(push_key_fields, arena_copy(arena, packed), out);
}

enum err push_key_find(struct procedure *p, struct push_key *out, struct sealed_secret *out_secret)
{
    enum err err = load(procedure_rows(p, PUSH_KEY_PARTITION), p->arena, out);
    *out_secret = (struct sealed_secret){.table = TABLE_PUSH_KEY, .key = ROW_KEY, .value = out->sealed};
    return err;
}

/* ---- subscriptions end with their key ---- */

struct key_deleted {
    struct fieldset set;
    int64_t order_ms;  /* of the deletion: later subscriptions have the next key */
    struct bytes from; /* the key of the subscription at which the partition goes on */
};
static const struct field deleted_fields[] = {FIELD_INT(1, key_deleted, order_ms, 0, INT64_MAX, 0),
                                              FIELD_BLOB(2, key_deleted, from, 0), FIELDS_END};

static enum err announce_deletion(struct command_context *ctx)
{
    struct key_deleted deleted = {0};
    struct buf packed = {0};
    enum err err = OK;
    FIELD_SET(deleted_fields, &deleted, struct key_deleted, order_ms, ctx->order_ms);
    field_pack(&packed, deleted_fields, &deleted);
    for (unsigned partition = 1; partition <= ctx->partitions && err == OK; partition++) {
        err = relay_append(ctx, partition, PARCEL_PUSH_KEY_DELETED, buf_bytes(&packed));
    }
    buf_free(&packed);
    return err;
}

/* Ends a bounded number of subscriptions, and sends itself the request for the rest. */
enum err push_key_deleted_take(struct command_context *ctx, struct id nobody, struct bytes data)
{
    struct walk walk = walk_of(ctx->rows, TABLE_PUSH_SUBSCRIPTION, BYTES_NONE);
    struct key_deleted deleted = {0};
    struct bytes key, value;
    enum err err;
    (void)nobody;
    TRY(field_unpack(deleted_fields, data, &deleted));
    if (deleted.from.len > 0) {
        walk_begin(&walk, deleted.from);
    }
    for (int i = 0; (err = walk_next(&walk, &key, &value)) == OK; i++) {
        struct id ids[2]; /* account, subscription */
        TRY(key.len == sizeof ids ? OK : ERR_CORRUPT);
        memcpy(ids, key.ptr, sizeof ids);
        if (i == LIMIT_PUSH_FAN_OUT) {
            FIELD_SET(deleted_fields, &deleted, struct key_deleted, from, key);
            return relay_send_record(ctx, ids[0], PARCEL_PUSH_KEY_DELETED, deleted_fields, &deleted);
        }
        TRY(id_ms(ids[1]) <= deleted.order_ms ? push_unsubscribe(ctx->rows, key) : OK);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- creating and deleting ---- */

/* Of two keys that nodes create at the same time the first stays, and both nodes respond with it. */
enum err push_key_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct push_key_change *in = raw;
    struct push_key stored;
    enum err err = load(ctx->rows, ctx->arena, &stored);
    TRY(err == ERR_NOT_FOUND && in->verb == PUSH_KEY_CREATE ? OK : err);
    if (in->verb == PUSH_KEY_DELETE) {
        TRY(rows_del(ctx->rows, TABLE_PUSH_KEY, ROW_KEY));
        return ctx->known >= PUSH_NOTIFY_SINCE ? announce_deletion(ctx) : OK;
    }
    if (err == OK && !bytes_eq(stored.public_key, in->key.public_key)) {
        reply_struct(reply, push_key_fields, &stored);
        return OK;
    }
    reply_struct(reply, push_key_fields, &in->key);
    return rows_put(ctx->rows, TABLE_PUSH_KEY, ROW_KEY, buf_bytes(&reply->body));
}

static void send_change(struct procedure *p, enum push_key_verb verb, struct bytes public_key, struct bytes sealed)
{
    struct push_key_change *change = p->state;
    struct push_key key = {0};
    FIELD_SET(push_key_fields, &key, struct push_key, public_key, arena_copy(p->arena, public_key));
    FIELD_SET(push_key_fields, &key, struct push_key, sealed, arena_copy(p->arena, sealed));
    FIELD_SET(push_key_change_fields, change, struct push_key_change, verb, (int64_t)verb);
    FIELD_SET(push_key_change_fields, change, struct push_key_change, key, key);
    procedure_command(p, KIND_PUSH, PUSH_DO_KEY, (struct address){PUSH_KEY_PARTITION, ROW_KEY}, change,
                      verb == PUSH_KEY_DELETE);
}

static enum err read_key(struct procedure *p)
{
    procedure_read(p, PUSH_KEY_PARTITION);
    return OK;
}

static enum err find_or_create(struct procedure *p)
{
    struct push_key key;
    struct sealed_secret place;
    struct buf text = {0};
    enum err err = push_key_find(p, &key, &place);
    if (err != ERR_NOT_FOUND) {
        TRY(err);
        reply_struct(p->reply, push_key_fields, &key);
        return procedure_done(p);
    }
    struct new_push_key fresh = procedure_new_push_key(p, &place);
    text_base64url_add(&text, fresh.public_key);
    send_change(p, PUSH_KEY_CREATE, buf_bytes(&text), fresh.sealed);
    buf_free(&text);
    return OK;
}

static enum err delete_key(struct procedure *p)
{
    procedure_audit_command(p, "push_key_deleted", BYTES_NONE, BYTES_NONE);
    send_change(p, PUSH_KEY_DELETE, BYTES_LIT(""), BYTES_LIT(""));
    return OK;
}

const struct step push_get_key_steps[] = {
    {"read", read_key, false}, {"find", find_or_create, false}, {"answer", procedure_answer, false}, {0}};
const struct step push_delete_key_steps[] = {{"delete", delete_key, false}, {0}};
