#include "actors/system/members.h"

#include "actors/shared/audit_lines.h"
#include "actors/system/system.h"
#include "actors/window.h"
#include "node/base/limits.h"

const struct field system_member_fields[] = {FIELD_ID(1, system_member, node, FIELD_REQUIRED),
                                             FIELD_INT(2, system_member, version, 0, UINT8_MAX, FIELD_REQUIRED),
                                             FIELD_STRING(3, system_member, release, 0, 32, FIELD_REQUIRED),
                                             FIELDS_END};

const struct field system_members_fields[] = {
    FIELD_INT(1, system_members, version, 0, UINT8_MAX, 0),
    FIELD_STRING(2, system_members, release, 0, 32, 0),
    FIELD_OBJECTS(3, system_members, members, system_member_fields, struct system_member, 0, LIMIT_PEERS, 0),
    FIELD_BOOL(4, system_members, held, 0),
    {FIELD_AT(TYPE_INT, 5, system_members, first_version, 0), .max = UINT8_MAX, .since = 2},
    FIELDS_END};

static const struct bytes row_key = {(const uint8_t *)"members", 7};

enum err system_members_read(struct rows *rows, struct system_members *out)
{
    struct bytes value;
    *out = (struct system_members){0};
    TRY(rows_get(rows, TABLE_VERSION, row_key, &value));
    return field_unpack(system_members_fields, value, out);
}

bool system_members_next(struct bytes *members, struct system_member *out)
{
    struct bytes item;
    *out = (struct system_member){0};
    return field_objects_next(members, &item) && field_unpack(system_member_fields, item, out) == OK;
}

struct system_member system_members_lowest(struct bytes members)
{
    struct system_member member, lowest;
    bool any = system_members_next(&members, &lowest);
    while (any && system_members_next(&members, &member)) {
        lowest = member.version < lowest.version ? member : lowest;
    }
    return lowest;
}

enum err system_members_end_old_hold(struct rows *rows)
{
    struct system_members row;
    enum err err = system_members_read(rows, &row);
    if (err != OK || !row.held || row.version >= WINDOW_VERSION) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    struct buf packed = {0};
    row.held = false;
    field_pack(&packed, system_members_fields, &row);
    err = rows_put(rows, TABLE_VERSION, row_key, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

/* With these members; what is known to all of them is from now on written. */
static enum err write_row(struct command_context *ctx, struct system_members *row)
{
    struct buf packed = {0};
    struct system_member lowest = system_members_lowest(row->members);
    if (lowest.version > row->version && !row->held) {
        if (row->version == 0 && lowest.version > 1) {
            FIELD_SET(system_members_fields, row, struct system_members, first_version, lowest.version);
        }
        row->version = lowest.version;
        row->release = lowest.release;
    }
    row->set.has |= field_bit(4) - 1;
    field_pack(&packed, system_members_fields, row);
    enum err err = rows_put(ctx->rows, TABLE_VERSION, row_key, buf_bytes(&packed));
    if (err == OK) {
        context_notify(ctx, NOTICE_MEMBERS, buf_bytes(&packed));
    }
    buf_free(&packed);
    return err;
}

enum err system_members_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct system_members row;
    (void)reply;
    enum err err = system_members_read(ctx->rows, &row);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    row.members = ((const struct system_members *)in)->members;
    return write_row(ctx, &row);
}

enum err system_hold_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct system_members row;
    enum err err = system_members_read(ctx->rows, &row);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    row.held = ((const struct system_members *)in)->held;
    reply->status = 204;
    return write_row(ctx, &row);
}

/* ---- POST and DELETE /v1/cluster/upgrade/hold ---- */

static enum err ask(struct procedure *p, bool held)
{
    struct system_members *in = p->state;
    FIELD_SET(system_members_fields, in, struct system_members, held, held);
    procedure_audit_command(p, held ? "upgrade_held" : "upgrade_finished", BYTES_NONE, BYTES_NONE);
    procedure_command(p, KIND_SYSTEM, SYSTEM_HOLD, system_address, in, true);
    return OK;
}

static enum err hold(struct procedure *p)
{
    return ask(p, true);
}

static enum err finish(struct procedure *p)
{
    return ask(p, false);
}

static enum err answer(struct procedure *p)
{
    p->reply->status = 204;
    return OK;
}

const struct step system_hold_steps[] = {{"hold", hold, false}, {"answer", answer, false}, {0}};
const struct step system_finish_steps[] = {{"finish", finish, false}, {"answer", answer, false}, {0}};
