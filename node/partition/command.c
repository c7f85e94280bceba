#include "node/partition/command.h"

#include "actors/features.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/coalesced.h"
#include "actors/versions.h"
#include "node/base/limits.h"
#include "node/codec/field_parts.h"
#include "node/codec/field_peers.h"
#include "storage/record.h"

_Static_assert(LIMIT_COMMAND_BYTES + sizeof(struct record_header) * (2 + 2 * (ID_PARTITION_MAX + 1)) <=
                   LIMIT_SEGMENT_MIB_MIN << 20,
               "a segment holds any command behind its preamble");

enum { AT_STAMP = 8, AT_REQUEST_ID = 32, AT_SEED = 48 }; /* in the head */

static const struct field command_fields[] = {
    FIELD_BLOB(1, command, key, 0),
    FIELD_ID(2, command, account, 0),
    FIELD_ID(3, command, session, 0),
    FIELD_INT(4, command, role, 0, 255, 0),
    FIELD_BLOB(5, command, params, 0),
    FIELD_BLOB(6, command, if_match, 0),
    FIELD_BLOB(7, command, idem_key, 0),
    FIELD_BLOB(8, command, idem_body, 0),
    FIELD_BLOB(9, command, if_none_match, 0),
    FIELD_BOOL(10, command, check, 0),
    {FIELD_AT(TYPE_BYTES, 11, command, audit, FIELD_HIDDEN), .since = FOLLOW_UPS_SINCE},
    {FIELD_AT(TYPE_INT, 12, command, max_items, 0), .max = UINT16_MAX, .since = PAGE_BUDGET_SINCE},
    FIELDS_END};
FIELDS_FOR_PEERS(log_entry, command_fields);

struct bytes command_encode(const struct command *command)
{
    return command_encode_with(command, NULL);
}

struct bytes command_encode_with(const struct command *command, const struct parts *params)
{
    struct parts out = {0};
    struct command copy = *command;
    uint8_t head[COMMAND_HEAD_BYTES] = {command->version > 0 ? command->version : 1, command->kind, command->op};
    memcpy(head + AT_REQUEST_ID, command->request_id.b, sizeof command->request_id.b);
    memcpy(head + AT_SEED, &command->seed, sizeof command->seed);
    buf_add(&out.copied, head, sizeof head);
    copy.set.has = field_bit(0) | field_bit(3) | field_bit(4);
    copy.set.has |= id_is_none(copy.account) ? 0 : field_bit(1) | field_bit(2);
    copy.set.has |= copy.if_match.ptr != NULL ? field_bit(5) : 0;
    copy.set.has |= copy.idem_key.len > 0 ? field_bit(6) | field_bit(7) : 0;
    copy.set.has |= copy.if_none_match.ptr != NULL ? field_bit(8) : 0;
    copy.set.has |= copy.check ? field_bit(9) : 0;
    copy.set.has |= copy.audit.len > 0 ? field_bit(10) : 0;
    copy.set.has |= copy.max_items > 0 ? field_bit(11) : 0;
    field_pack_parts(&out, command_fields, &copy, params == NULL ? NULL : &copy.params, params);
    return parts_take(&out);
}

enum err command_decode(struct bytes payload, struct command *out)
{
    if (command_version(payload) == 0 || command_version(payload) > version_own()) {
        return ERR_CORRUPT;
    }
    *out = (struct command){.version = payload.ptr[0], .kind = payload.ptr[1], .op = payload.ptr[2]};
    out->stamp = command_stamped(payload, &out->order_ms);
    memcpy(out->request_id.b, payload.ptr + AT_REQUEST_ID, sizeof out->request_id.b);
    memcpy(&out->seed, payload.ptr + AT_SEED, sizeof out->seed);
    return field_unpack(command_fields, bytes_of(payload.ptr + COMMAND_HEAD_BYTES, payload.len - COMMAND_HEAD_BYTES),
                        out);
}

unsigned command_version(struct bytes payload)
{
    return payload.len < COMMAND_HEAD_BYTES ? 0 : payload.ptr[0];
}

void command_raise(struct bytes payload, unsigned version)
{
    CHECK(payload.len >= COMMAND_HEAD_BYTES && version <= UINT8_MAX);
    if (payload.ptr[0] < version) {
        *(uint8_t *)(uintptr_t)payload.ptr = (uint8_t)version;
    }
}

void command_stamp(struct bytes payload, struct stamp stamp, int64_t order_ms)
{
    int64_t numbers[] = {stamp.now_ms, stamp.wall_ms, order_ms};
    CHECK(payload.len >= COMMAND_HEAD_BYTES);
    memcpy((uint8_t *)(uintptr_t)payload.ptr + AT_STAMP, numbers, sizeof numbers);
}

struct stamp command_stamped(struct bytes payload, int64_t *out_order_ms)
{
    int64_t numbers[3] = {0};
    if (payload.len >= COMMAND_HEAD_BYTES) {
        memcpy(numbers, payload.ptr + AT_STAMP, sizeof numbers);
    }
    *out_order_ms = numbers[2];
    return (struct stamp){numbers[0], numbers[1]};
}

const struct op *command_op(struct bytes payload)
{
    const struct kind *kind = payload.len < COMMAND_HEAD_BYTES ? NULL : kind_find(payload.ptr[1]);
    return kind == NULL ? NULL : kind_op(kind, payload.ptr[2]);
}

void command_names(struct bytes payload, const char **out_kind, const char **out_operation)
{
    const struct op *op = command_op(payload);
    *out_kind = op == NULL ? "unknown" : kind_find(payload.ptr[1])->name;
    *out_operation = op == NULL ? "unknown" : op->name;
}

enum err command_check(struct bytes payload)
{
    struct command command;
    struct arena arena = {0};
    const struct op *op = command_op(payload);
    enum err err = command_decode(payload, &command);
    if (err == OK && (op == NULL || op->reduce == NULL)) {
        err = ERR_CORRUPT;
    }
    if (err == OK && command.audit.len > 0) {
        err = field_unpack(audit_record_fields, command.audit, &(struct audit_record){0});
    }
    if (err == OK && op->in != NULL) {
        void *in = arena_zalloc(&arena, op->in_size);
        err = field_unpack(op->in, command.params, in);
        if (err == OK && op->in == coalesced_fields) {
            err = coalesced_check(((const struct coalesced *)in)->items);
        }
    }
    arena_close(&arena);
    return err;
}

unsigned command_entry_version(const struct raft_group_entry *entry)
{
    return entry->kind == ENTRY_COMMAND ? command_version(entry->payload) : 0;
}

unsigned command_beyond(const struct raft_group_entry *entries, size_t len, uint64_t *out_index)
{
    for (size_t i = 0; i < len; i++) {
        if (command_entry_version(&entries[i]) > version_own()) {
            *out_index = entries[i].index;
            return command_entry_version(&entries[i]);
        }
    }
    return 0;
}
