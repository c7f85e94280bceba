/* An account has another username: its memberships get it, a step at a time in each partition. */
#include "actors/events/relay.h"
#include "actors/spaces/direct_index.h"
#include "actors/spaces/inner.h"
#include "node/base/walk.h"

enum { STEP = 100 };

struct renamed {
    struct fieldset set;
    struct id account;
    struct bytes username;
    int64_t at_ms;
    struct id after; /* goes on behind this space, */
    bool direct;     /* of the direct conversations, which come last */
};
static const struct field renamed_fields[] = {FIELD_ID(1, renamed, account, 0),
                                              FIELD_STRING(2, renamed, username, 0, 0, 0),
                                              FIELD_INT(3, renamed, at_ms, 0, INT64_MAX, 0),
                                              FIELD_ID(4, renamed, after, 0),
                                              FIELD_BOOL(5, renamed, direct, 0),
                                              FIELDS_END};
#define RENAMED_SET(row, member, value) FIELD_SET(renamed_fields, row, struct renamed, member, value)

static enum err send(struct command_context *ctx, unsigned partition, const struct renamed *renamed)
{
    return relay_send_record(ctx, id_make(0, partition, 0), PARCEL_MEMBER_RENAMED, renamed_fields, renamed);
}

enum err members_rename(struct command_context *ctx, struct id account, struct bytes username)
{
    struct renamed renamed = {0};
    enum err err = OK;
    RENAMED_SET(&renamed, account, account);
    RENAMED_SET(&renamed, username, username);
    RENAMED_SET(&renamed, at_ms, ctx->order_ms);
    for (unsigned partition = 1; partition <= ctx->partitions && err == OK; partition++) {
        err = send(ctx, partition, &renamed);
    }
    return err;
}

static enum err rename_owner(struct command_context *ctx, struct id space, struct bytes username)
{
    struct space row = {0};
    enum err err = record_load(ctx->rows, ctx->arena, TABLE_SPACE, id_bytes(&space), space_fields, &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err; /* it is being erased */
    }
    SPACE_SET(&row, owner, username);
    return packed_row_put(ctx->rows, TABLE_SPACE, id_bytes(&space), space_fields, &row);
}

static enum err rename_one(struct command_context *ctx, struct id space, const struct renamed *in)
{
    struct id_pair key = id_pair(space, in->account);
    struct member member = {0};
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member));
    if (member.named_ms > in->at_ms) {
        return OK; /* a later name was faster */
    }
    TRY(member_index(ctx->rows, space, &member, rows_del));
    TRY(direct_index_rename(ctx->rows, space, &member, in->username));
    MEMBER_SET(&member, username, in->username);
    MEMBER_SET(&member, named_ms, in->at_ms);
    TRY(packed_row_put(ctx->rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member));
    TRY(member_index(ctx->rows, space, &member, member_row_put));
    return member.owner ? rename_owner(ctx, space, in->username) : OK;
}

enum err member_renamed_take(struct command_context *ctx, struct id nobody, struct bytes data)
{
    struct renamed in = {0};
    struct bytes rest, value;
    enum err err = OK;
    (void)nobody;
    TRY(field_unpack(renamed_fields, arena_copy(ctx->arena, data), &in));
    struct walk walk =
        walk_of(ctx->rows, in.direct ? TABLE_SPACE_DIRECT : TABLE_SPACE_BY_MEMBER, id_bytes(&in.account));
    struct id next = id_next(in.after);
    walk_begin(&walk, id_bytes(&next));
    for (int i = 0; i < STEP && (err = walk_next(&walk, &rest, &value)) == OK; i++) {
        struct id space;
        memcpy(space.b, rest.ptr, sizeof space.b);
        TRY(rename_one(ctx, space, &in));
        RENAMED_SET(&in, after, space);
    }
    if (err == ERR_NOT_FOUND && in.direct) {
        return OK;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == ERR_NOT_FOUND) {
        RENAMED_SET(&in, after, (struct id){{0}});
        RENAMED_SET(&in, direct, true);
    }
    return send(ctx, ctx->partition, &in);
}
