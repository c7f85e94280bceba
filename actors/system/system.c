#include "actors/system/system.h"

#include "actors/features.h"
#include "actors/services/room_check.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/sealed_field.h"
#include "actors/system/api_keys.h"
#include "actors/system/backup_records.h"
#include "actors/system/depart.h"
#include "actors/system/layout.h"
#include "actors/system/members.h"
#include "actors/system/skips.h"
#include "node/base/endian.h"
#include "node/base/limits.h"
#include "node/base/walk.h"

const struct field revoke_fields[] = {
    FIELD_ID(1, revoke, account, 0),
    FIELD_ID(2, revoke, session, 0),
    FIELD_ID(3, revoke, except, 0),
    FIELD_INT(4, revoke, keep_ms, 0, INT64_MAX, 0),
    {FIELD_AT(TYPE_BOOL, 5, revoke, deletes_api_keys, 0), .since = DELETES_API_KEYS_SINCE},
    FIELDS_END};

const struct field revocation_fields[] = {
    FIELD_ID(1, revocation, account, 0),
    FIELD_ID(2, revocation, session, 0),
    FIELD_ID(3, revocation, except, 0),
    FIELD_TIME(4, revocation, cutoff_ms, 0),
    FIELD_TIME(5, revocation, until_ms, 0),
    {FIELD_AT(TYPE_TIME, 6, revocation, except_cutoff_ms, 0), .since = FOLLOW_UPS_SINCE},
    FIELDS_END};

const struct field signing_key_fields[] = {
    FIELD_STRING(1, signing_key, kid, 1, 64, 0),
    FIELD_BLOB(2, signing_key, secret, 128),
    FIELD_BLOB(3, signing_key, public, 32),
    FIELD_TIME(4, signing_key, created_at, 0),
    {FIELD_AT(TYPE_INT, 5, signing_key, ahead_ms, 0), .max = INT32_MAX, .since = KEY_AHEAD_SINCE},
    {FIELD_AT(TYPE_BOOL, 6, signing_key, is_es256, 0), .since = ES256_SINCE},
    FIELDS_END};

static void revoked_key(struct buf *key, const struct revoke *in)
{
    bool session = FIELD_HAS(revoke_fields, in, struct revoke, session);
    buf_add_char(key, session ? 's' : 'a');
    buf_add_bytes(key, id_bytes(session ? &in->session : &in->account));
}

/* The index by time: until (8) | key. */
static enum err forget_expired(struct command_context *ctx)
{
    for (int i = 0; i < LIMIT_EXPIRE_STEP; i++) {
        struct bytes key, value;
        enum err err = rows_seek_ge(ctx->rows, TABLE_REVOKED_TIME, BYTES_NONE, &key, &value);
        if (err == ERR_NOT_FOUND) {
            return OK;
        }
        TRY(err);
        if ((int64_t)key_u64(key) > ctx->now_ms) {
            return OK;
        }
        struct bytes expired = arena_copy(ctx->arena, key);
        struct bytes revoked = bytes_of(expired.ptr + 8, expired.len - 8);
        TRY(rows_del(ctx->rows, TABLE_REVOKED_TIME, expired));
        struct revocation row = {0};
        err = rows_get(ctx->rows, TABLE_REVOKED, revoked, &value);
        if (err == ERR_NOT_FOUND) {
            continue; /* an old state: revoked twice, its row went with the other entry */
        }
        TRY(err);
        TRY(field_unpack(revocation_fields, value, &row));
        if (row.until_ms <= ctx->now_ms) { /* it may have been revoked again since */
            TRY(rows_del(ctx->rows, TABLE_REVOKED, revoked));
        }
    }
    return OK;
}

static void time_key(struct buf *out, int64_t until_ms, struct bytes key)
{
    buf_add_be(out, 8, (uint64_t)until_ms);
    buf_add_bytes(out, key);
}

/* A second revocation takes the place of the first: it covers what that covered, for as long, and more. */
static enum err replace(struct command_context *ctx, struct bytes key, struct revocation *row)
{
    struct revocation old = {0};
    struct bytes value;
    struct buf old_time = {0};
    enum err err = rows_get(ctx->rows, TABLE_REVOKED, key, &value);
    if (err == ERR_NOT_FOUND) {
        return OK;
    }
    TRY(err);
    TRY(field_unpack(revocation_fields, value, &old));
    if (ctx->known >= FOLLOW_UPS_SINCE && !id_is_none(row->except)) {
        FIELD_SET(revocation_fields, row, struct revocation, except_cutoff_ms,
                  id_eq(old.except, row->except) ? old.except_cutoff_ms : old.cutoff_ms);
    }
    row->cutoff_ms = row->cutoff_ms > old.cutoff_ms ? row->cutoff_ms : old.cutoff_ms + 1;
    row->until_ms = row->until_ms > old.until_ms ? row->until_ms : old.until_ms;
    time_key(&old_time, old.until_ms, key);
    err = rows_del(ctx->rows, TABLE_REVOKED_TIME, buf_bytes(&old_time));
    buf_free(&old_time);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* All revocations of a command share one notice, since an account has more keys than a command has notices. */
static void notify_revoked(struct command_context *ctx, const struct revocation *row)
{
    struct buf all = {0};
    if (ctx->notices_len > 0 && ctx->notices[ctx->notices_len - 1].topic == NOTICE_REVOKED) {
        buf_add_bytes(&all, ctx->notices[--ctx->notices_len].payload);
    }
    field_objects_add(&all, revocation_fields, row);
    context_notify(ctx, NOTICE_REVOKED, buf_bytes(&all));
    buf_free(&all);
}

static enum err revoke(struct command_context *ctx, const struct revoke *in)
{
    struct buf key = {0}, until = {0}, packed = {0};
    struct revocation row = {0};
    int64_t keep_ms =
        FIELD_HAS(revoke_fields, in, struct revoke, keep_ms) ? in->keep_ms : LIMIT_ACCESS_TOKEN_S * 1000LL;
    row.set.has = in->set.has & 7; /* the first three fields are the same */
    row.account = in->account;
    row.session = in->session;
    row.except = in->except;
    /* A token of another node may carry a time that is ahead of ours by the skew allowed. */
    FIELD_SET(revocation_fields, &row, struct revocation, cutoff_ms, ctx->now_ms + LIMIT_CLOCK_SKEW_MS);
    FIELD_SET(revocation_fields, &row, struct revocation, until_ms, ctx->now_ms + keep_ms + 2 * LIMIT_CLOCK_SKEW_MS);
    revoked_key(&key, in);
    enum err err = forget_expired(ctx);
    if (err == OK) {
        err = replace(ctx, buf_bytes(&key), &row);
    }
    if (err == OK) {
        field_pack(&packed, revocation_fields, &row);
        err = rows_put(ctx->rows, TABLE_REVOKED, buf_bytes(&key), buf_bytes(&packed));
    }
    if (err == OK) {
        time_key(&until, row.until_ms, buf_bytes(&key));
        err = rows_put(ctx->rows, TABLE_REVOKED_TIME, buf_bytes(&until), BYTES_NONE);
    }
    if (err == OK) {
        notify_revoked(ctx, &row);
    }
    buf_free(&key);
    buf_free(&until);
    buf_free(&packed);
    return err;
}

/* In log entries from before DELETES_API_KEYS_SINCE, the account as its own `except` stands for `deletes_api_keys`. */
static bool includes_api_keys(const struct revoke *in)
{
    return !id_is_none(in->account) && (in->deletes_api_keys || id_eq(in->except, in->account));
}

static enum err revoke_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct revoke *in = raw;
    (void)reply;
    TRY(revoke(ctx, in));
    return includes_api_keys(in) ? api_keys_drop_all(ctx, in->account) : OK;
}

enum err system_revoke_session(struct command_context *ctx, struct id session)
{
    struct revoke in = {0};
    FIELD_SET(revoke_fields, &in, struct revoke, session, session);
    return revoke(ctx, &in);
}

enum err system_cutoff_ms(struct rows *rows, struct id account, int64_t *out)
{
    struct revocation row = {0};
    struct buf key = {0};
    struct bytes value;
    revoked_key(&key, &(struct revoke){.account = account});
    enum err err = rows_get(rows, TABLE_REVOKED, buf_bytes(&key), &value);
    buf_free(&key);
    err = err == OK ? field_unpack(revocation_fields, value, &row) : err;
    *out = row.cutoff_ms;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Those that no token needs any more: kids are ids, so the older key stands before the newer. */
static enum err drop_old_keys(struct command_context *ctx)
{
    struct walk walk = walk_of(ctx->rows, TABLE_KEYS, BYTES_NONE);
    struct bytes kid, value, older = BYTES_NONE;
    enum err err;
    while ((err = walk_next(&walk, &kid, &value)) == OK) {
        struct signing_key key = {0};
        TRY(field_unpack(signing_key_fields, value, &key));
        bool over = key.created_at + key.ahead_ms + LIMIT_OLD_KEY_MS < ctx->now_ms;
        TRY(over && older.len > 0 ? rows_del(ctx->rows, TABLE_KEYS, older) : OK);
        older = arena_copy(ctx->arena, kid);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err add_key_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct signing_key key = *(const struct signing_key *)raw;
    struct buf packed = {0};
    (void)reply;
    TRY(drop_old_keys(ctx));
    FIELD_SET(signing_key_fields, &key, struct signing_key, created_at, ctx->now_ms);
    field_pack(&packed, signing_key_fields, &key);
    enum err err = rows_put(ctx->rows, TABLE_KEYS, key.kid, buf_bytes(&packed));
    if (err == OK) {
        context_notify(ctx, NOTICE_KEYS, buf_bytes(&packed));
    }
    buf_free(&packed);
    return err;
}

const struct field retire_fields[] = {FIELD_BLOB(1, retire, replica, 8), FIELDS_END};

enum err system_retire_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct retire *in = raw;
    struct buf at = {0};
    if (in->replica.len != 8) {
        return ERR_BAD_REQUEST;
    }
    buf_add_be(&at, 8, (uint64_t)ctx->now_ms);
    enum err err = rows_put(ctx->rows, TABLE_RETIRED, in->replica, buf_bytes(&at));
    if (err == OK) {
        err = rows_del(ctx->rows, TABLE_RUNS, in->replica);
        err = err == ERR_NOT_FOUND ? OK : err;
    }
    if (err == OK) {
        err = system_forget_leaving(ctx->rows, in->replica);
    }
    buf_free(&at);
    reply->status = 204;
    return err;
}

const struct field tick_fields[] = {FIELD_INT(1, tick, offset_ms, INT64_MIN, INT64_MAX, 0),
                                    FIELD_INT(2, tick, settled_ms, INT64_MIN, INT64_MAX, 0),
                                    FIELD_INT(3, tick, lost_ms, INT64_MIN, INT64_MAX, 0),
                                    FIELD_BOOL(4, tick, settled, 0),
                                    FIELD_INT(5, tick, number, 0, INT64_MAX, 0),
                                    FIELDS_END};

static enum err tick_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct tick tick = *(const struct tick *)raw, before = {0};
    struct bytes value;
    struct buf packed = {0};
    enum err err = rows_get(ctx->rows, TABLE_DATES, system_address.key, &value);
    if (err != ERR_NOT_FOUND) {
        TRY(err);
        TRY(field_unpack(tick_fields, value, &before));
    }
    if (FIELD_HAS(tick_fields, &tick, struct tick, number) && tick.number != before.number + 1) {
        return ERR_CONFLICT;
    }
    FIELD_SET(tick_fields, &tick, struct tick, number, before.number + 1);
    field_pack(&packed, tick_fields, &tick);
    err = rows_put(ctx->rows, TABLE_DATES, system_address.key, buf_bytes(&packed));
    if (err == OK) {
        context_notify(ctx, NOTICE_DATES, buf_bytes(&packed));
    }
    buf_free(&packed);
    reply->status = 204;
    return err;
}

/* ---- DELETE /v1/cluster/nodes/{id} ---- */

struct node_in {
    struct fieldset set;
    struct id id;
};
static const struct field node_in_fields[] = {FIELD_ID(1, node_in, id, FIELD_REQUIRED | FIELD_QUERY), FIELDS_END};

enum { REMOVE_READ, REMOVE_COMMAND, REMOVE_ANSWER };
enum { REMOVE_PAUSE_MS = 100, REMOVE_PAUSES_MAX = 30 }; /* until a new node knows the members; then 503 */

struct removal {
    unsigned attempts, pauses;
    struct system_depart depart;
};

static bool is_placed(const struct system_layout *layout, struct bytes replica)
{
    struct bytes nodes = layout->nodes, item;
    while (layout->has_sharded && field_objects_next(&nodes, &item)) {
        struct system_layout_node node = {0};
        if (field_unpack(system_layout_node_fields, item, &node) == OK && bytes_eq(node.replica, replica)) {
            return true;
        }
    }
    return false;
}

static enum err remove_node_read(struct procedure *p)
{
    procedure_read(p, 0);
    return OK;
}

/* Where nodes hold different partitions, a node is retired only after it has handed over its own. */
static enum err remove_node(struct procedure *p)
{
    const struct node_in *in = p->in;
    struct removal *removal = p->state;
    struct system_layout layout;
    TRY(procedure_check_room(p, (struct room_check){.removed = &in->id}));
    enum err err = system_layout_read(procedure_rows(p, 0), &layout);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    bool hands_over = is_placed(&layout, system_replica(&in->id));
    err = system_depart_prepare(p, &in->id, hands_over, &removal->depart);
    if (err == ERR_NO_QUORUM) {
        if (++removal->pauses > REMOVE_PAUSES_MAX) {
            return reply_limit(p->reply, p->arena, err, "This node does not know the members yet: ask another node");
        }
        procedure_wait(p, REMOVE_PAUSE_MS);
        procedure_goto(p, REMOVE_READ);
        return OK;
    }
    TRY(err);
    char node[ID_TEXT_BYTES];
    id_format(in->id, node);
    procedure_audit_command(p, "node_removed", BYTES_NONE, bytes_of(node, sizeof node));
    procedure_command(p, KIND_SYSTEM, SYSTEM_DEPART, system_address, &removal->depart, true);
    return OK;
}

static enum err remove_node_answer(struct procedure *p)
{
    struct removal *removal = p->state;
    /* Another removal came first. */
    if (p->err == ERR_PRECONDITION_FAILED && !p->conditional && ++removal->attempts < LIMIT_PEERS) {
        procedure_goto(p, REMOVE_READ);
        return OK;
    }
    TRY(p->err);
    p->reply->status = 204;
    return OK;
}

static const struct step remove_node_steps[] = {[REMOVE_READ] = {"read", remove_node_read, false},
                                                [REMOVE_COMMAND] = {"command", remove_node, false},
                                                [REMOVE_ANSWER] = {"answer", remove_node_answer, true},
                                                {0}};

static const struct table tables[] = {
    {TABLE_REVOKED, "revocations", true, .bound = "until the revoked tokens have expired",
     .stays = "a deleted account's tokens must be refused"},
    {TABLE_REVOKED_TIME, "revocations_by_time", false, .follows = TABLE_REVOKED, .stays = "as the row that it indexes"},
    {TABLE_KEYS, "signing_keys", true, .bound = "a replaced key goes after LIMIT_OLD_KEY_MS"},
    {TABLE_RETIRED, "retired_nodes", true, .bound = "one for each node that has left"},
    {TABLE_DATES, "dates", false, .bound = "one row, and one for each restore"},
    {TABLE_VERSION, "cluster_version", false, .bound = "only the cluster writes it"},
    {TABLE_BACKUP_RECORD, "backup_records", false,
     .bound = "BACKUP_RECORDS_MAX, one for each restore, and 65,536 terms of each partition"},
    {TABLE_RUNS, "runs", false, .bound = "only the cluster writes it"},
    {TABLE_LAYOUT, "layout", false, .bound = "only the cluster writes it"},
    {TABLE_API_KEY, "api_keys", true, .bound = "LIMIT_API_KEYS of an account", .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {0}};

static const struct op ops[] = {
    {SYSTEM_REVOKE, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "revoke", .in = revoke_fields,
     .in_size = sizeof(struct revoke), .reduce = revoke_reduce},
    {SYSTEM_ADD_KEY, OP_COMMAND, .name = "add_key", .in = signing_key_fields, .in_size = sizeof(struct signing_key),
     .reduce = add_key_reduce},
    {SYSTEM_RETIRE, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "retire", .in = retire_fields,
     .in_size = sizeof(struct retire), .reduce = system_retire_reduce},
    {SYSTEM_DEPART, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "depart", .in = system_depart_fields,
     .in_size = sizeof(struct system_depart), .reduce = system_depart_reduce, .since = SYSTEM_DEPART_SINCE},
    {SYSTEM_TICK, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "tick", .in = tick_fields, .in_size = sizeof(struct tick),
     .reduce = tick_reduce},
    {SYSTEM_REMOVE_NODE, OP_PROCEDURE, .flags = OP_WHEN_FULL, .role = ROLE_ADMIN, .success = 204, .name = "remove_node",
     .method = METHOD_DELETE, .path = "/v1/cluster/nodes/{id}", .summary = "Remove a node from the cluster permanently",
     .in = node_in_fields, .in_size = sizeof(struct node_in), .state_size = sizeof(struct removal),
     .steps = remove_node_steps, .scope = NEEDS_SESSION},
    {SYSTEM_RUN, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "run", .in = run_fields, .in_size = sizeof(struct run_in),
     .reduce = system_run_reduce},
    {SYSTEM_RECORD_BACKUP, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "record_backup", .in = backup_record_fields,
     .in_size = sizeof(struct backup_record), .reduce = backup_record_reduce, .since = BACKUP_LEDGER_SINCE},
    {SYSTEM_RECORD_TERM, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "record_term", .in = term_record_fields,
     .in_size = sizeof(struct term_record), .reduce = term_record_reduce, .since = BACKUP_LEDGER_SINCE},
    {SYSTEM_SKIP, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "skip", .in = skipped_entry_fields,
     .in_size = sizeof(struct skipped_entry), .reduce = system_skip_reduce, .since = SKIP_SINCE},
    {SYSTEM_UNBLOCK, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "unblock", .in = skipped_entry_fields,
     .in_size = sizeof(struct skipped_entry), .reduce = system_unblock_reduce, .since = SKIP_SINCE},
    SYSTEM_MEMBERS_OPS,
    SYSTEM_API_KEY_OPS,
    {SYSTEM_LAYOUT, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "layout", .in = system_layout_fields,
     .in_size = sizeof(struct system_layout), .reduce = system_layout_reduce, .since = SYSTEM_LAYOUT_SINCE},
    {SYSTEM_PLACE, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "place", .in = system_place_fields,
     .in_size = sizeof(struct system_place), .reduce = system_place_reduce, .since = SYSTEM_LAYOUT_SINCE},
    {SYSTEM_GET_COPIES, OP_PROCEDURE, .flags = OP_WHEN_FULL, .role = ROLE_ADMIN, .success = 200, .name = "get_copies",
     .method = METHOD_GET, .path = "/v1/cluster/copies", .summary = "Get how many nodes hold each partition",
     .out = system_copies_fields, .steps = system_get_copies_steps, .scope = NEEDS_SESSION},
    {SYSTEM_PUT_COPIES, OP_PROCEDURE, .flags = OP_WHEN_FULL, .role = ROLE_ADMIN, .success = 200, .name = "set_copies",
     .method = METHOD_PUT, .path = "/v1/cluster/copies",
     .summary = "Set how many nodes hold each partition, from six nodes on", .in = system_copies_fields,
     .in_size = sizeof(struct system_copies), .out = system_copies_fields, .state_size = sizeof(struct system_place),
     .steps = system_put_copies_steps, .since = SYSTEM_LAYOUT_SINCE, .scope = NEEDS_SESSION},
    {0}};

static const struct sealed_field sealed[] = {{SEALED_FIELD("api_keys", TABLE_API_KEY, api_key, signing_secret)}, {0}};

const struct kind system_kind = {.id = KIND_SYSTEM, .name = "system", .tables = tables, .ops = ops, .sealed = sealed};
