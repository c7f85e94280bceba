/* Replaces a disabled heir by the next member in line who is enabled. */
#include "actors/spaces/heir_check.h"

#include "actors/auth/delegation.h"
#include "actors/features.h"
#include "actors/shared/follow_up.h"
#include "actors/spaces/inner.h"

const struct field heir_check_fields[] = {
    FIELD_ID(1, heir_check, space, 0), FIELD_BLOB(2, heir_check, candidates, LIMIT_HEIR_CANDIDATES * sizeof(struct id)),
    FIELD_BOOL(3, heir_check, is_enabled, 0), FIELDS_END};
#define CHECK_SET(ptr, member, value) FIELD_SET(heir_check_fields, ptr, struct heir_check, member, value)

static enum err find_ends(struct bytes candidates, struct id *out_first, struct id *out_last)
{
    TRY(candidates.len >= sizeof(struct id) ? OK : ERR_BAD_REQUEST);
    memcpy(out_first->b, candidates.ptr, sizeof out_first->b);
    memcpy(out_last->b, candidates.ptr + candidates.len - sizeof out_last->b, sizeof out_last->b);
    return OK;
}

static enum err request_check(struct command_context *ctx, struct id space, struct bytes earlier, struct id candidate)
{
    struct heir_check check = {0};
    struct buf candidates = {0};
    buf_add_bytes(&candidates, earlier);
    buf_add_bytes(&candidates, id_bytes(&candidate));
    CHECK_SET(&check, space, space);
    CHECK_SET(&check, candidates, arena_copy(ctx->arena, buf_bytes(&candidates)));
    buf_free(&candidates);
    return follow_up_send(ctx, KIND_SPACES, SPACES_DO_CHECK_HEIR, address_of_account(&candidate), &check);
}

enum err heir_check_begin(struct command_context *ctx, struct id space)
{
    struct space row = {0};
    if (ctx->known < ENABLED_HEIR_SINCE) {
        return OK;
    }
    TRY(record_load(ctx->rows, NULL, TABLE_SPACE, id_bytes(&space), space_fields, &row));
    return request_check(ctx, space, BYTES_NONE, row.owner_id);
}

enum err heir_check_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct heir_check check = *(const struct heir_check *)raw;
    struct account account;
    struct id heir, candidate;
    (void)reply;
    TRY(find_ends(check.candidates, &heir, &candidate));
    enum err err = account_find_enabled(ctx->rows, candidate, &account);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == OK && id_eq(candidate, heir)) {
        return OK;
    }
    CHECK_SET(&check, is_enabled, err == OK);
    struct address space = {id_partition(check.space), id_bytes(&check.space)};
    return follow_up_send(ctx, KIND_SPACES, SPACES_DO_HEIR_CHECKED, space, &check);
}

enum err heir_checked_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct heir_check *check = raw;
    struct standing owner;
    struct id heir, candidate;
    (void)reply;
    TRY(find_ends(check->candidates, &heir, &candidate));
    TRY(standing_find(ctx->rows, ctx->arena, check->space, heir, &owner));
    if (!owner.member.owner) {
        return OK;
    }
    enum err err = check->is_enabled ? space_find_member(ctx->rows, check->space, candidate) : ERR_NOT_FOUND;
    if (err != ERR_NOT_FOUND) {
        return err == OK ? member_replace_heir(ctx, &owner, candidate) : err;
    }
    if (check->candidates.len >= LIMIT_HEIR_CANDIDATES * sizeof(struct id)) {
        return OK;
    }
    TRY(member_find_heir(ctx->rows, check->space, check->candidates, true, &candidate));
    return request_check(ctx, check->space, check->candidates, candidate);
}
