/* An import begins, and takes its items in their order, each once. */
#include "actors/spaces/import.h"

#include "actors/auth/auth.h"
#include "actors/files/files.h"
#include "actors/files/limits.h"
#include "actors/messages/limits.h"
#include "actors/moves/inner.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/steps.h"
#include "actors/spaces/limits.h"
#include "actors/spaces/membership_quota.h"
#include "node/base/endian.h"

const struct field move_match_fields[] = {
    FIELD_ID(1, move_match, id, FIELD_REQUIRED), FIELD_ID(2, move_match, account, FIELD_REQUIRED),
    FIELD_STRING(3, move_match, username, 0, 0, FIELD_HIDDEN), FIELDS_NAMED("SpaceImportPerson")};
#define WHICH                                                                                                        \
    FIELD_ID(1, move_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELD_STRING(2, move_in, digest, 1, 64, FIELD_REQUIRED), \
        FIELD_OBJECTS(3, move_in, people, move_match_fields, struct move_match, 0, LIMIT_MOVE_PEOPLE, FIELD_REQUIRED)
const struct field move_begin_fields[] = {WHICH, FIELD_OBJECT(4, move_in, space, moved_space_fields, FIELD_REQUIRED),
                                          FIELDS_NAMED("NewSpaceImport")};
const struct field move_add_fields[] = {
    WHICH, FIELD_INT(5, move_in, at, 1, INT64_MAX, FIELD_REQUIRED),
    FIELD_OBJECTS(6, move_in, items, move_item_fields, struct move_item, 1, LIMIT_MOVE_ITEMS, FIELD_REQUIRED),
    FIELDS_NAMED("SpaceImportItems")};

#define KEPT(tag, member) FIELD_INT(tag, move, member, INT64_MIN, INT64_MAX, FIELD_HIDDEN)
const struct field move_fields[] = {FIELD_ID(1, move, space, FIELD_REQUIRED),
                                    FIELD_INT(2, move, done, 1, INT64_MAX, FIELD_REQUIRED),
                                    FIELD_BOOL(3, move, ended, FIELD_REQUIRED),
                                    FIELD_ID(4, move, file, 0),
                                    KEPT(5, refused),
                                    FIELD_BLOB(6, move, digest, 0),
                                    FIELD_BOOL(7, move, public, FIELD_HIDDEN),
                                    KEPT(8, clock_ms),
                                    KEPT(9, shift_ms),
                                    KEPT(10, serial),
                                    KEPT(11, channels),
                                    FIELD_ID(12, move, channel, FIELD_HIDDEN),
                                    FIELD_ID(13, move, message, FIELD_HIDDEN),
                                    FIELD_BLOB(14, move, files, 0),
                                    FIELDS_NAMED("SpaceImport")};

/* ---- the commands ---- */

/* Of arena memory. taking->move.space none: there is no such import, or its community was deleted. */
static enum err open_move(struct command_context *ctx, const struct move_in *in, struct taking **out)
{
    struct taking *taking = *out = arena_zalloc(ctx->arena, sizeof *taking);
    struct bytes rest = in->people, value;
    taking->ctx = ctx;
    taking->origin = in->id;
    while (taking->people_len < LIMIT_MOVE_PEOPLE && field_objects_next(&rest, &value)) {
        struct move_match match = {0};
        TRY(field_unpack(move_match_fields, value, &match));
        enum err err = member_check_gone(ctx->rows, match.account);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK) {
            taking->people[taking->people_len++] = match;
        }
    }
    enum err err = record_load(ctx->rows, ctx->arena, TABLE_MOVE, id_bytes(&in->id), move_fields, &taking->move);
    err = err == OK ? rows_get(ctx->rows, TABLE_SPACE, id_bytes(&taking->move.space), &value) : err;
    if (err == ERR_NOT_FOUND) {
        taking->move = (struct move){0};
        return OK;
    }
    TRY(err);
    return bytes_eq(taking->move.digest, in->digest) ? OK : ERR_CONFLICT;
}

static enum err store_move(struct taking *taking, struct reply *reply)
{
    struct move row = taking->move;
    FIELD_CLEAR(move_fields, &row, struct move, file);
    FIELD_CLEAR(move_fields, &row, struct move, refused);
    reply_struct(reply, move_fields, &taking->move);
    return packed_row_put(taking->ctx->rows, TABLE_MOVE, id_bytes(&taking->origin), move_fields, &row);
}

static enum err found(struct taking *taking, const struct move_in *in, struct reply *reply)
{
    static const struct bytes key = {(const uint8_t *)"serial", 6};
    struct command_context *ctx = taking->ctx;
    const struct moved_space *from = &in->space;
    const struct move_match *owner = move_find_person(taking, from->owner.id);
    struct space space = {0};
    struct bytes value = BYTES_NONE;
    uint8_t next[8];
    if (owner == NULL) {
        return reply_invalid(reply, "/people", "no_owner", "The community's owner needs an account in this cluster");
    }
    enum err err = rows_get(ctx->rows, TABLE_MOVE_SERIAL, key, &value);
    TRY(err == ERR_NOT_FOUND ? OK : err == OK && value.len != sizeof next ? ERR_CORRUPT : err);
    uint64_t serial = err == OK ? get_be(value.ptr, sizeof next) : 0;
    if (serial >= MOVE_SERIALS) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "A partition can import at most %d communities", MOVE_SERIALS);
    }
    SPACE_SET(&space, id, context_new_id(ctx));
    SPACE_SET(&space, name, from->name);
    SPACE_SET(&space, description, from->description);
    SPACE_SET(&space, owner, owner->username);
    SPACE_SET(&space, owner_id, owner->account);
    SPACE_SET(&space, created_at, from->created_at);
    if (from->reactions != REACTIONS_ANY) {
        SPACE_SET(&space, reactions, from->reactions);
    }
    TRY(space_import_begin(ctx, &space));
    MOVE_SET(move, &taking->move, space, space.id);
    MOVE_SET(move, &taking->move, done, 1);
    MOVE_SET(move, &taking->move, ended, false);
    MOVE_SET(move, &taking->move, digest, in->digest);
    MOVE_SET(move, &taking->move, public, from->public);
    MOVE_SET(move, &taking->move, clock_ms, from->clock_ms);
    MOVE_SET(move, &taking->move, shift_ms, from->clock_ms < ctx->order_ms ? 0 : ctx->order_ms - 1 - from->clock_ms);
    MOVE_SET(move, &taking->move, serial, (int64_t)serial);
    put_be(next, sizeof next, serial + 1);
    return rows_put(ctx->rows, TABLE_MOVE_SERIAL, key, bytes_of(next, sizeof next));
}

/* After a break, files that have no message yet come anew: they may be incomplete, expired, or another administrator's.
 */
enum err move_begin_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct move_in *in = raw;
    struct taking *taking;
    TRY(open_move(ctx, in, &taking));
    struct move *move = &taking->move;
    TRY(id_is_none(move->space) ? found(taking, in, reply) : files_import_cancel(ctx, move->files));
    MOVE_SET(move, move, done, move->done - (int64_t)(move->files.len / sizeof(struct id)));
    MOVE_SET(move, move, files, BYTES_NONE);
    return store_move(taking, reply);
}

/* The items before one that is refused are written, so the command itself succeeds. It ends behind a file. */
enum err move_add_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct move_in *in = raw;
    struct bytes rest = in->items, packed;
    struct taking *taking;
    TRY(open_move(ctx, in, &taking));
    struct move *move = &taking->move;
    TRY(id_is_none(move->space) ? ERR_NOT_FOUND : in->at > move->done ? ERR_CONFLICT : OK);
    int64_t at = in->at;
    for (; id_is_none(move->file) && field_objects_next(&rest, &packed); at++) {
        struct move_item item = {0};
        if (at < move->done) {
            continue;
        }
        enum err err = field_unpack(move_item_fields, packed, &item) == OK ? move_take(taking, &item) : ERR_BAD_REQUEST;
        if (err != OK) {
            TRY(err_status(err) >= 500 ? err : OK);
            MOVE_SET(move, move, refused, err);
            break;
        }
        MOVE_SET(move, move, done, move->done + 1);
    }
    if (at == move->done && move->refused == OK && move->files.len > 0) { /* also for a request that is repeated */
        struct id file;
        memcpy(file.b, move->files.ptr + move->files.len - sizeof file.b, sizeof file.b);
        MOVE_SET(move, move, file, file);
    }
    return store_move(taking, reply);
}

/* ---- the procedures ---- */

static enum err add_match(struct procedure *p, struct bytes item, struct buf *out)
{
    struct move_match match = {0};
    struct account account;
    TRY(field_unpack(move_match_fields, item, &match));
    TRY(id_is_placed(match.account, p->partitions) ? OK : ERR_NOT_FOUND);
    TRY(account_find(procedure_rows(p, id_partition(match.account)), match.account, &account));
    MOVE_SET(move_match, &match, username, account.username);
    field_objects_add(out, move_match_fields, &match);
    return OK;
}

/* The id that the community had says in which partition it will be: there a second import meets the first one. */
static enum err send(struct procedure *p, enum moves_op op)
{
    struct move_in *in = p->state;
    struct buf people = {0};
    struct bytes item;
    enum err err = OK;
    *in = *(const struct move_in *)p->in;
    for (struct bytes rest = in->people; field_objects_next(&rest, &item);) {
        enum err found = add_match(p, item, &people); /* goes on after an error: remote rows share a round trip */
        err = err == OK ? found : err;
    }
    in->people = arena_copy(p->arena, buf_bytes(&people));
    buf_free(&people);
    TRY(err == ERR_NOT_FOUND ? reply_invalid(p->reply, "/people", "no_such_account",
                                             "One of these accounts does not exist in this cluster")
                             : err);
    struct address address = {partition_of_name(id_bytes(&in->id), p->partitions), id_bytes(&in->id)};
    if (op == MOVES_DO_BEGIN) {
        char name[ID_TEXT_BYTES];
        id_format(in->id, name);
        procedure_audit_command(p, "space_imported", BYTES_NONE, bytes_of(name, sizeof name));
    }
    procedure_command(p, KIND_MOVES, (uint8_t)op, address, in, true);
    return OK;
}

static enum err send_begin(struct procedure *p)
{
    const struct move_in *in = p->in;
    if (!move_is_whole(moved_space_fields, &in->space) || !id_eq(in->space.id, in->id)) {
        return reply_invalid(p->reply, "/space", "not_whole",
                             "Send the first item of this community's export, unchanged");
    }
    return send(p, MOVES_DO_BEGIN);
}

static enum err send_add(struct procedure *p)
{
    return send(p, MOVES_DO_ADD);
}

static enum err added(struct procedure *p)
{
    struct move move = {0};
    struct buf text = {0};
    TRY(field_unpack(move_fields, buf_bytes(&p->answer.body), &move));
    if (move.refused == OK) {
        return procedure_answer(p);
    }
    buf_printf(&text, "/items/%lld%c", (long long)(move.done - ((const struct move_in *)p->in)->at), 0);
    const char *pointer = (const char *)arena_copy(p->arena, buf_bytes(&text)).ptr;
    buf_free(&text);
    switch (move.refused) {
    case ERR_NOT_FOUND:
        return reply_invalid(p->reply, pointer, "unknown",
                             "The item refers to a role, folder, channel or message that has not been imported yet");
    case ERR_CONFLICT:
        return reply_invalid(p->reply, pointer, "out_of_place",
                             "The item is a duplicate or out of order, or an earlier file has not been uploaded");
    case ERR_LIMIT_REACHED:
        (void)reply_limit(
            p->reply, p->arena, ERR_LIMIT_REACHED,
            "The item exceeds a limit: %d members, %d channels, %d roles or %d bans per community, %d roles per "
            "member, %d overrides per channel, %d communities per account and partition, %d files "
            "or %d reactions per message",
            LIMIT_SPACE_MEMBERS, LIMIT_SPACE_CHANNELS, LIMIT_SPACE_ROLES, LIMIT_SPACE_BANS, LIMIT_ROLES_OF_MEMBER,
            LIMIT_CHANNEL_OVERRIDES, membership_bound(p->known), LIMIT_MESSAGE_FILES, LIMIT_REACTIONS);
        return reply_invalid(p->reply, pointer, "limit_reached", p->reply->detail);
    default: return reply_invalid(p->reply, pointer, "not_possible", "The item is incomplete or not valid");
    }
}

const struct step move_begin_steps[] = {
    {"read", step_read_all, false}, {"command", send_begin, false}, {"answer", procedure_answer, false}, {0}};
const struct step move_add_steps[] = {
    {"read", step_read_all, false}, {"command", send_add, false}, {"answer", added, false}, {0}};
