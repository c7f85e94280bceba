/* Collects the audit lines of a command, and stores them in the outbox. */
#include "actors/shared/audit_lines.h"

#include "actors/shared/outbox.h"
#include "actors/shared/packed_row.h"

const struct field audit_action_fields[] = {FIELD_BLOB(1, audit_action, action, 0),
                                            FIELD_BLOB(2, audit_action, user, 0),
                                            FIELD_BLOB(3, audit_action, detail, 0), FIELDS_END};
const struct field audit_record_fields[] = {{FIELD_AT(TYPE_OBJECTS, 1, audit_record, lines, 0),
                                             .sub = audit_action_fields, .sub_size = sizeof(struct audit_action)},
                                            FIELD_ID(2, audit_record, by, 0),
                                            FIELD_BLOB(3, audit_record, remote, 0),
                                            FIELD_BLOB(4, audit_record, request_id, 0),
                                            FIELD_INT(5, audit_record, stored_ms, 0, INT64_MAX, 0),
                                            FIELD_TIME(6, audit_record, changed_at, 0),
                                            FIELDS_END};

void audit_lines_add(struct buf *lines, const char *action, struct bytes user, struct bytes detail)
{
    struct audit_action line = {0};
    FIELD_SET(audit_action_fields, &line, struct audit_action, action, bytes_str(action));
    FIELD_SET(audit_action_fields, &line, struct audit_action, user, user);
    FIELD_SET(audit_action_fields, &line, struct audit_action, detail, detail);
    field_objects_add(lines, audit_action_fields, &line);
}

void procedure_audit_command(struct procedure *p, const char *action, struct bytes user, struct bytes detail)
{
    struct buf lines = {0};
    buf_add_bytes(&lines, p->audit_lines);
    audit_lines_add(&lines, action, user, detail);
    p->audit_lines = arena_copy(p->arena, buf_bytes(&lines));
    buf_free(&lines);
}

enum err audit_record_store(struct rows *rows, uint64_t index, struct bytes packed, int64_t now_ms, int64_t wall_ms)
{
    struct audit_record record = {0};
    struct outbox_key key = outbox_key(OUTBOX_AUDIT, index);
    struct buf row = {0};
    TRY(field_unpack(audit_record_fields, packed, &record));
    AUDIT_RECORD_SET(&record, stored_ms, now_ms);
    AUDIT_RECORD_SET(&record, changed_at, wall_ms);
    field_pack(&row, audit_record_fields, &record);
    enum err err = rows_put(rows, TABLE_OUTBOX, outbox_key_bytes(&key), buf_bytes(&row));
    buf_free(&row);
    return err;
}

/* No entry node will write them, so the record gets the time 0, and is overdue immediately. */
enum err audit_lines_store(struct command_context *ctx, struct id by, struct bytes lines)
{
    struct audit_record record = {0};
    AUDIT_RECORD_SET(&record, lines, lines);
    AUDIT_RECORD_SET(&record, by, by);
    return audit_record_store(ctx->rows, ctx->version, record_pack(ctx->arena, audit_record_fields, &record), 0,
                              ctx->wall_ms);
}
