/* Stores the layout, the number of copies and the nodes that are leaving. */
#include "actors/system/layout.h"

#include "actors/features.h"
#include "actors/services/room_check.h"
#include "actors/shared/audit_lines.h"
#include "actors/system/members.h"
#include "actors/system/system.h"
#include "node/base/limits.h"

enum { REPLICA_BYTES = 8, ZONE_BYTES = 64, COPIES_MAX = 5 };

const struct field system_layout_node_fields[] = {FIELD_BLOB(1, system_layout_node, replica, REPLICA_BYTES),
                                                  FIELD_BLOB(2, system_layout_node, zone, ZONE_BYTES),
                                                  FIELD_BOOL(3, system_layout_node, gateway, 0),
                                                  FIELD_BOOL(4, system_layout_node, leaving, 0),
                                                  FIELD_BOOL(5, system_layout_node, away, 0),
                                                  FIELD_INT(6, system_layout_node, set_number, 0, LIMIT_PEERS, 0),
                                                  FIELDS_END};

const struct field system_layout_fields[] = {
    FIELD_INT(1, system_layout, epoch, 1, INT64_MAX, 0),
    FIELD_ID(2, system_layout, cluster, 0),
    FIELD_INT(3, system_layout, copies, 0, COPIES_MAX, 0),
    FIELD_INT(4, system_layout, sets, 0, LIMIT_PEERS, 0),
    FIELD_BOOL(5, system_layout, has_sharded, 0),
    FIELD_OBJECTS(6, system_layout, nodes, system_layout_node_fields, struct system_layout_node, 0, LIMIT_PEERS, 0),
    FIELD_BLOB(7, system_layout, set_of, 0),
    FIELD_BLOB(8, system_layout, holders, 0),
    FIELDS_END};

const struct field system_place_fields[] = {FIELD_INT(1, system_place, copies, 0, COPIES_MAX, 0),
                                            FIELD_BLOB(2, system_place, leaving, REPLICA_BYTES), FIELDS_END};

static const char *const copies_names[] = {"3", "5", "all", NULL};
static const unsigned copies_values[] = {3, 5, 0};
const struct field system_copies_fields[] = {FIELD_ENUM(1, system_copies, copies, copies_names, FIELD_REQUIRED),
                                             FIELDS_END};

/* The key of a node that is leaving is its replica, which is longer than these. */
static const struct bytes layout_key = {(const uint8_t *)"layout", 6}, copies_key = {(const uint8_t *)"copies", 6};

/* ---- rows ---- */

enum err system_layout_read(struct rows *rows, struct system_layout *out)
{
    struct bytes value;
    *out = (struct system_layout){0};
    TRY(rows_get(rows, TABLE_LAYOUT, layout_key, &value));
    return field_unpack(system_layout_fields, value, out);
}

enum err system_copies_read(struct rows *rows, unsigned *out)
{
    struct system_place place = {0};
    struct system_layout layout;
    struct system_members members;
    struct bytes value;
    enum err err = rows_get(rows, TABLE_LAYOUT, copies_key, &value);
    if (err != ERR_NOT_FOUND) {
        TRY(err);
        TRY(field_unpack(system_place_fields, value, &place));
        *out = (unsigned)place.copies;
        return OK;
    }
    err = system_layout_read(rows, &layout);
    *out = (unsigned)layout.copies;
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    TRY(system_members_read(rows, &members));
    return members.first_version >= SYSTEM_LAYOUT_SINCE ? ERR_NOT_FOUND : OK;
}

bool system_is_leaving(struct rows *rows, struct bytes replica)
{
    struct bytes value;
    return rows_get(rows, TABLE_LAYOUT, replica, &value) == OK;
}

enum err system_forget_leaving(struct rows *rows, struct bytes replica)
{
    return system_is_leaving(rows, replica) ? rows_del(rows, TABLE_LAYOUT, replica) : OK;
}

static enum err put_row(struct rows *rows, struct bytes key, const struct field *fields, const void *row)
{
    struct buf packed = {0};
    field_pack(&packed, fields, row);
    enum err err = rows_put(rows, TABLE_LAYOUT, key, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err system_layout_write(struct rows *rows, const struct system_layout *row)
{
    return put_row(rows, layout_key, system_layout_fields, row);
}

enum err system_layout_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct system_layout row;
    (void)reply;
    enum err err = system_layout_read(ctx->rows, &row);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (((const struct system_layout *)in)->epoch != row.epoch + 1) {
        return ERR_CONFLICT;
    }
    return system_layout_write(ctx->rows, in);
}

enum err system_place_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct system_place *place = in;
    struct bytes value;
    (void)reply;
    if (FIELD_HAS(system_place_fields, place, struct system_place, copies)) {
        return put_row(ctx->rows, copies_key, system_place_fields, place);
    }
    if (place->leaving.len != REPLICA_BYTES) {
        return ERR_BAD_REQUEST;
    }
    enum err err = rows_get(ctx->rows, TABLE_RETIRED, place->leaving, &value);
    return err == ERR_NOT_FOUND ? rows_put(ctx->rows, TABLE_LAYOUT, place->leaving, BYTES_NONE) : err;
}

/* ---- GET and PUT /v1/cluster/copies ---- */

static enum err read_system(struct procedure *p)
{
    procedure_read(p, 0);
    return OK;
}

static enum err show_copies(struct procedure *p)
{
    struct system_copies out = {.set.has = field_bit(0)};
    unsigned copies;
    enum err err = system_copies_read(procedure_rows(p, 0), &copies);
    TRY(err == ERR_NOT_FOUND ? ERR_NO_QUORUM : err); /* for a moment after the bootstrap */
    while (copies_values[out.copies] != copies && copies_values[out.copies] != 0) {
        out.copies++;
    }
    reply_struct(p->reply, system_copies_fields, &out);
    return OK;
}

static enum err put_copies(struct procedure *p)
{
    const struct system_copies *in = p->in;
    struct system_place *place = p->state;
    TRY(procedure_check_room(p, (struct room_check){.copies = copies_values[in->copies]}));
    FIELD_SET(system_place_fields, place, struct system_place, copies, copies_values[in->copies]);
    procedure_audit_command(p, "copies_changed", BYTES_NONE, bytes_str(copies_names[in->copies]));
    procedure_command(p, KIND_SYSTEM, SYSTEM_PLACE, system_address, place, true);
    return OK;
}

static enum err confirm_copies(struct procedure *p)
{
    const struct system_copies *in = p->in;
    reply_struct(p->reply, system_copies_fields, in);
    return OK;
}

const struct step system_get_copies_steps[] = {{"read", read_system, false}, {"answer", show_copies, false}, {0}};
const struct step system_put_copies_steps[] = {
    {"read", read_system, false}, {"command", put_copies, false}, {"answer", confirm_copies, false}, {0}};
