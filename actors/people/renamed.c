/* An account has another username: whoever has it in a list hears of it by parcel, a step at a time.
 *
 * Its own partition knows whom it follows, and who follows it. Each step tells the name that the account has by then,
 * so the last one stays. Of contacts the pairs know, which may be in any partition; there a later name has a later
 * time. */
#include "actors/auth/auth.h"
#include "actors/events/limits.h"
#include "actors/events/relay.h"
#include "actors/people/inner.h"
#include "node/base/walk.h"

enum { STEP = 100 };
/* A step sends STEP parcels and one that begins the next step, and a command may take a whole batch of steps. */
_Static_assert((STEP + 1) * LIMIT_RELAY_BATCH <= RELAY_SENDS, "the steps of one command can all send");

struct renamed {
    struct fieldset set;
    struct id account;
    struct bytes username;
    int64_t at_ms;   /* to partitions with pairs: when it was, by the order_ms of the account's partition */
    struct id after; /* and where the next step begins */
    bool contact;    /* to others: of the list of contacts; else of follows */
};
static const struct field renamed_fields[] = {FIELD_ID(1, renamed, account, 0),
                                              FIELD_STRING(2, renamed, username, 0, 0, 0),
                                              FIELD_INT(3, renamed, at_ms, 0, INT64_MAX, 0),
                                              FIELD_ID(4, renamed, after, 0),
                                              FIELD_BOOL(5, renamed, contact, 0),
                                              FIELDS_END};
#define RENAMED_SET(row, member, value) FIELD_SET(renamed_fields, row, struct renamed, member, value)

static enum err send(struct command_context *ctx, struct id to, uint8_t type, const struct renamed *renamed)
{
    return relay_send_record(ctx, to, type, renamed_fields, renamed);
}

enum err people_renamed(struct command_context *ctx, struct id account, struct bytes username)
{
    struct renamed renamed = {0};
    enum err err = send(ctx, account, PARCEL_RENAMING, &renamed);
    RENAMED_SET(&renamed, account, account);
    RENAMED_SET(&renamed, username, username);
    RENAMED_SET(&renamed, at_ms, ctx->order_ms);
    for (unsigned partition = 1; partition <= ctx->partitions && err == OK; partition++) {
        err = send(ctx, id_make(0, partition, 0), PARCEL_PAIR_RENAMED, &renamed);
    }
    return err;
}

/* ---- follows ---- */

enum err follow_tell_name(struct command_context *ctx, struct id to, struct id account, struct bytes username)
{
    struct renamed renamed = {0};
    RENAMED_SET(&renamed, account, account);
    RENAMED_SET(&renamed, username, username);
    return send(ctx, to, PARCEL_RENAMED, &renamed);
}

/* One step of one list. ERR_NOT_FOUND: it was the last one; else it goes on behind *after. */
static enum err tell_list(struct command_context *ctx, uint8_t table, struct id id, struct bytes username,
                          struct id *after)
{
    struct walk walk = walk_of(ctx->rows, table, id_bytes(&id));
    struct id next = id_next(*after);
    struct bytes rest, value;
    walk_begin(&walk, id_bytes(&next));
    for (int i = 0; i < STEP; i++) {
        TRY(walk_next(&walk, &rest, &value));
        memcpy(after->b, rest.ptr, sizeof after->b);
        TRY(follow_tell_name(ctx, *after, id, username));
    }
    return OK;
}

/* To the account itself. First come those whom it follows, then (contact is set) those who follow it. */
enum err renaming_take(struct command_context *ctx, struct id id, struct bytes data)
{
    struct renamed in = {0};
    struct account account;
    TRY(field_unpack(renamed_fields, data, &in));
    TRY(account_find(ctx->rows, id, &account)); /* a deleted one leaves all lists anyway */
    struct bytes username = arena_copy(ctx->arena, account.username);
    struct id after = in.after;
    enum err err = tell_list(ctx, in.contact ? TABLE_FOLLOWER : TABLE_FOLLOW, id, username, &after);
    if (err == ERR_NOT_FOUND && in.contact) {
        return OK;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    RENAMED_SET(&in, after, err == OK ? after : (struct id){{0}});
    RENAMED_SET(&in, contact, in.contact || err == ERR_NOT_FOUND);
    return send(ctx, id, PARCEL_RENAMING, &in);
}

/* ---- pairs ---- */

enum err pair_renamed_take(struct command_context *ctx, struct id nobody, struct bytes data)
{
    struct renamed in = {0}, told = {0};
    struct bytes rest, value;
    (void)nobody;
    TRY(field_unpack(renamed_fields, arena_copy(ctx->arena, data), &in));
    RENAMED_SET(&told, account, in.account);
    RENAMED_SET(&told, username, in.username);
    RENAMED_SET(&told, contact, true);
    struct walk walk = walk_of(ctx->rows, TABLE_PAIR, id_bytes(&in.account));
    struct id next = id_next(in.after);
    walk_begin(&walk, id_bytes(&next));
    for (int i = 0; i < STEP; i++) {
        enum err err = walk_next(&walk, &rest, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        struct id other;
        memcpy(other.b, rest.ptr, sizeof other.b);
        err = pair_rename(ctx, in.account, other, in.username, in.at_ms);
        TRY(err == ERR_CONFLICT ? OK : err);
        TRY(err == OK ? contact_update_send(ctx, other, PARCEL_RENAMED, renamed_fields, &told) : OK);
        RENAMED_SET(&in, after, other);
    }
    return send(ctx, id_make(0, ctx->partition, 0), PARCEL_PAIR_RENAMED, &in);
}

/* ---- at the others ---- */

/* row: empty; username: its member. */
static enum err rename_in(struct command_context *ctx, uint8_t table, const struct field *fields, void *row,
                          struct bytes *username, struct id owner, const struct renamed *renamed)
{
    struct id_pair key = id_pair(owner, renamed->account);
    struct bytes value;
    struct buf packed = {0};
    enum err err = rows_get(ctx->rows, table, id_pair_bytes(&key), &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(field_unpack(fields, arena_copy(ctx->arena, value), row));
    *username = renamed->username;
    field_pack(&packed, fields, row);
    err = rows_put(ctx->rows, table, id_pair_bytes(&key), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err renamed_take(struct command_context *ctx, struct id owner, struct bytes data)
{
    struct renamed in = {0};
    struct follow followed = {0}, follower = {0};
    struct contact contact = {0};
    TRY(field_unpack(renamed_fields, data, &in));
    if (in.contact) {
        return rename_in(ctx, TABLE_CONTACT, contact_fields, &contact, &contact.username, owner, &in);
    }
    TRY(rename_in(ctx, TABLE_FOLLOW, follow_fields, &followed, &followed.username, owner, &in));
    return rename_in(ctx, TABLE_FOLLOWER, follow_fields, &follower, &follower.username, owner, &in);
}
