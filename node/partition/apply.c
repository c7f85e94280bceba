#include "node/partition/apply.h"

#include <stdlib.h>

#include "actors/expiry/expiry.h"
#include "actors/expiry/response_row.h"
#include "actors/features.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/ordered_key.h"
#include "actors/shared/packed_row.h"
#include "actors/system/skips.h"
#include "actors/system/system.h"
#include "cluster/raft_group.h"
#include "node/base/activity.h"
#include "node/base/limits.h"
#include "node/http/etag.h"
#include "node/partition/command.h"
#include "node/partition/dry_rows.h"
#include "node/partition/full_outbox.h"
#include "node/partition/term_history.h"

_Static_assert((int)TABLE_IDEM_COUNT < (int)TABLE_SKIPS, "skips.h has the next tables");
_Static_assert((int)TABLE_BLOCKS < (int)TABLE_FIRST && (int)TABLE_LAST < (int)STATE_TABLES, "kinds have the rest");

#define SET(a, member, value) FIELD_SET(response_row_fields, a, struct response_row, member, value)

void outcome_free(struct outcome *outcome)
{
    if (outcome != NULL) {
        reply_close(&outcome->reply);
        arena_close(&outcome->arena);
        free(outcome);
    }
}

void apply_drop(void *ctx, struct apply_entry *entry)
{
    (void)ctx;
    outcome_free(entry->outcome);
}

/* ---- remembering ---- */

static void fill_answer(struct response_row *answer, const struct outcome *outcome, bool with_body)
{
    const struct reply *reply = &outcome->reply;
    SET(answer, err, (int64_t)outcome->err);
    SET(answer, status, reply->status);
    SET(answer, tag, (int64_t)reply->tag);
    SET(answer, index, (int64_t)reply->index);
    if (!id_is_none(reply->location)) {
        SET(answer, location, reply->location);
    }
    if (reply->record_table != 0 && !with_body) {
        SET(answer, record_table, reply->record_table);
        SET(answer, record_key, buf_bytes(&reply->record_key));
    } else if (reply->body.len > 0) {
        SET(answer, body, buf_bytes(&reply->body));
    }
}

static void recall(struct rows *rows, const struct response_row *answer, const struct op *op, struct outcome *out)
{
    struct reply *reply = &out->reply;
    struct bytes body = answer->body;
    out->err = (enum err)answer->err;
    reply->status = (uint16_t)answer->status;
    reply->tag = (uint64_t)answer->tag;
    reply->index = (uint64_t)answer->index;
    reply->location = answer->location;
    if (answer->record_table != 0) { /* as the record is now; it may be deleted */
        bool there = rows_get(rows, (uint8_t)answer->record_table, answer->record_key, &body) == OK;
        body = there ? body : BYTES_NONE;
        reply->tag = there ? tag_of(answer->record_key, body) : 0;
    }
    if (body.len > 0) {
        reply->fields = op->out;
        buf_add_bytes(&reply->body, body);
    }
}

/* ---- expiry ---- */

/* Looking for expired rows takes three searches, which mostly find none. So one command in EXPIRY_EVERY does it for
 * all. No result depends on that: lookups compare the time, and an account at its limit of keys looks immediately. */
enum { EXPIRY_EVERY = 16, EXPIRY_ROWS = EXPIRY_EVERY * LIMIT_EXPIRE_STEP }; /* stored rows depend on these */
/* Each expired row may be on another cold page. This many outpace the one that a command adds, and a backlog is left to
 * the alarm, which has a budget. So a command that was sized for that budget erases none. */
enum { EXPIRY_FEW_ROWS = EXPIRY_EVERY * 3 / 2 };

static enum err erase_expired_keys(struct rows *rows, int64_t now_ms, unsigned rows_max, size_t bytes_max)
{
    TRY(expiring_erase(&expiring_idempotency_keys, rows, now_ms, rows_max, bytes_max));
    return expiring_erase(&expiring_ordered_keys, rows, now_ms, rows_max, bytes_max);
}

bool apply_erases_expired(uint64_t index)
{
    return index % EXPIRY_EVERY == 0;
}

static enum err erase_expired(struct rows *rows, const struct command *command, uint64_t index)
{
    if (command->version < RARE_EXPIRY_SINCE) {
        return expiring_erase(&expiring_requests, rows, command->stamp.now_ms, LIMIT_EXPIRE_STEP, SIZE_MAX);
    }
    if (!apply_erases_expired(index)) {
        return OK;
    }
    if (command->max_items > 0) {
        return OK;
    }
    const unsigned rows_max = command->version >= PAGE_BUDGET_SINCE ? EXPIRY_FEW_ROWS : EXPIRY_ROWS;
    TRY(expiring_erase(&expiring_requests, rows, command->stamp.now_ms, rows_max, EXPIRY_STEP_BYTES));
    return erase_expired_keys(rows, command->stamp.now_ms, rows_max, EXPIRY_STEP_BYTES);
}

/* ---- Idempotency-Key ---- */

/* Where a key's row is, or belongs. */
struct key_slot {
    struct ordered_key key;
    bool has_expired_row; /* it is older than a day, and not erased yet */
    int64_t kept_at;      /* of that row */
    int64_t count;        /* of the account's keys, unless it has that row */
    bool has_request;     /* the row has this command's request id, so TABLE_REQUESTS needs none */
};

static enum err idem_count(struct rows *rows, const struct command *command, int64_t *out)
{
    struct bytes value;
    enum err err = rows_get(rows, TABLE_IDEM_COUNT, id_bytes(&command->account), &value);
    *out = 0;
    if (err == OK) {
        memcpy(out, value.ptr, sizeof *out);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

struct bytes apply_idempotency_row(struct id account, struct bytes digest, struct arena *arena)
{
    struct buf key = {0};
    buf_add_bytes(&key, id_bytes(&account));
    buf_add_bytes(&key, digest);
    struct bytes out = arena_copy(arena, buf_bytes(&key));
    buf_free(&key);
    return out;
}

static enum err find_idem_row(struct rows *rows, const struct command *command, struct arena *arena,
                              struct ordered_key *out_key, struct bytes *out_value)
{
    struct bytes digest = command->idem_key;
    const int64_t time = ordered_key_take_time(&digest);
    const struct ordered_lookup lookup = {
        rows, TABLE_IDEM, BYTES_NONE, apply_idempotency_row(command->account, digest, arena), time, command->version};
    return ordered_key_find(&lookup, out_key, out_value);
}

/* Finds the answer for this Idempotency-Key, or a reason to refuse. ERR_NOT_FOUND: carry out the command. */
static enum err idem_find(struct rows *rows, const struct command *command, const struct op *op, struct key_slot *slot,
                          struct outcome *out)
{
    struct response_row kept = {0};
    struct bytes value;
    enum err err = find_idem_row(rows, command, &out->arena, &slot->key, &value);
    if (err == ERR_OVERLOADED || err == ERR_BAD_REQUEST) {
        out->err = err;
        return OK;
    }
    if (err == OK) {
        TRY(field_unpack(response_row_fields, value, &kept));
        const bool is_same = bytes_eq(kept.digest, command->idem_body);
        slot->kept_at = kept.kept_at;
        slot->has_expired_row = kept.kept_at <= command->stamp.now_ms - LIMIT_IDEMPOTENCY_MS;
        if (slot->has_expired_row && (is_same || command->version >= FEWER_ROWS_SINCE)) {
            return ERR_NOT_FOUND;
        }
        if (is_same) {
            recall(rows, &kept, op, out);
            slot->has_request = !id_is_none(kept.request_id) && id_eq(kept.request_id, command->request_id);
            out->replayed = !slot->has_request; /* a node has resent its command, and the client has not retried */
        } else {
            out->err = ERR_IDEMPOTENCY_KEY_REUSE;
        }
        return OK;
    }
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    TRY(idem_count(rows, command, &slot->count));
    if (slot->count >= LIMIT_IDEMPOTENCY_KEYS && command->version >= RARE_EXPIRY_SINCE) {
        TRY(erase_expired_keys(rows, command->stamp.now_ms, EXPIRY_ROWS, EXPIRY_STEP_BYTES));
        TRY(idem_count(rows, command, &slot->count));
    }
    if (slot->count >= LIMIT_IDEMPOTENCY_KEYS) {
        _Static_assert(LIMIT_IDEMPOTENCY_KEYS == 10000 && LIMIT_IDEMPOTENCY_MS == 86400000, "the detail names them");
        out->err = ERR_LIMIT_REACHED;
        out->reply.code = err_code(out->err);
        out->reply.detail = "An account may use at most 10000 Idempotency-Keys in 24 hours: wait until older ones "
                            "expire, or send the request without one";
        return OK;
    }
    return ERR_NOT_FOUND;
}

static enum err idem_keep(struct rows *rows, const struct command *command, struct key_slot *slot,
                          const struct outcome *out)
{
    const struct bytes key = bytes_of(slot->key.b, slot->key.len);
    struct response_row answer = {0};
    if (slot->has_expired_row) {
        TRY(responses_erase_key(rows, key, slot->kept_at));
    } else {
        slot->count++;
        TRY(rows_put(rows, TABLE_IDEM_COUNT, id_bytes(&command->account), bytes_of(&slot->count, sizeof slot->count)));
    }
    fill_answer(&answer, out, true);
    SET(&answer, digest, command->idem_body);
    SET(&answer, kept_at, command->stamp.now_ms);
    if (command->version >= FEWER_ROWS_SINCE) {
        SET(&answer, request_id, command->request_id);
        slot->has_request = true;
    }
    return responses_add_key(rows, key, &answer, command->stamp.wall_ms);
}

/* ---- commands ---- */

static enum err conditions_hold(const struct command_context *ctx, const struct op *op, const void *in,
                                const struct command *command, bool *out)
{
    struct preconditions sent = {command->if_match, command->if_none_match};
    struct tagged now = {.exists = true};
    if (preconditions_any(&sent) && op->etag != NULL) {
        enum err err = op->etag(ctx, in, &now.tag);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        now.exists = err == OK;
    }
    *out = preconditions_hold(&sent, now);
    return OK;
}

/* Errors that have nothing to do with the preconditions come first (RFC 9110 section 13.2.1). So a client that may not
 * see a resource cannot use preconditions to find out whether it exists. */
static enum err reduce_dry(struct command_context *ctx, const struct op *op, const void *in, bool holds,
                           struct reply *reply)
{
    struct dry_rows dry;
    dry_rows_init(&dry, ctx->rows);
    ctx->rows = &dry.rows;
    enum err err = op->reduce(ctx, in, reply);
    ctx->notices_len = 0;
    ctx->touched.len = 0;
    if (err != OK && !dry.reached) {
        return err;
    }
    reply_close(reply);
    return holds ? OK : ERR_PRECONDITION_FAILED;
}

static enum err run_reducer(struct rows *rows, unsigned partitions, uint16_t group, const struct apply_entry *entry,
                            const struct command *command, const struct op *op, uint64_t sequence, struct outcome *out)
{
    void *in = arena_zalloc(&out->arena, op->in_size > 0 ? op->in_size : sizeof(struct fieldset));
    if (op->in != NULL) {
        TRY(field_unpack(op->in, command->params, in));
    }
    struct metered_rows meter;
    metered_rows_init(&meter, rows, &out->cost);
    struct command_context ctx = {.rows = &meter.rows,
                                  .arena = &out->arena,
                                  .partition = group,
                                  .partitions = partitions,
                                  .key = command->key,
                                  .caller = {command->account, command->session, (enum role)command->role},
                                  .now_ms = command->stamp.now_ms,
                                  .wall_ms = command->stamp.wall_ms,
                                  .order_ms = command->order_ms,
                                  .version = entry->index,
                                  .known = command->version,
                                  .seed = command->seed,
                                  .sequence = sequence,
                                  .max_items = (unsigned)command->max_items};
    bool holds;
    TRY(conditions_hold(&ctx, op, in, command, &holds));
    enum err err =
        holds && !command->check ? op->reduce(&ctx, in, &out->reply) : reduce_dry(&ctx, op, in, holds, &out->reply);
    out->reply.index = entry->index;
    out->reply.fields = op->out; /* the node that forwarded it needs this, and so does a repeated answer */
    if (ctx.touched.len > 0) {
        context_notify(&ctx, NOTICE_TOUCHED, buf_bytes(&ctx.touched));
    }
    buf_free(&ctx.touched);
    TRY(meter.failure);
    if (is_storage_failure(err)) {
        return err;
    }
    if (err != OK && ctx.limit_detail != NULL && out->reply.code == NULL) {
        out->reply.code = err_code(err);
        out->reply.detail = ctx.limit_detail;
    }
    out->err = err;
    memcpy(out->notices, ctx.notices, sizeof out->notices);
    out->notices_len = ctx.notices_len;
    return OK;
}

static enum err refuse_sender(struct full_outbox *guard, uint64_t index, struct outcome *out)
{
    reply_close(&out->reply);
    out->err = ERR_OVERLOADED;
    out->notices_len = 0;
    out->reply =
        (struct reply){.index = index,
                       .code = err_code(out->err),
                       .detail = "Too many messages wait for a partition that is unavailable: try again later"};
    return full_outbox_undo(guard);
}

static struct command_source source_of(const struct command *command)
{
    return (struct command_source){.kind = command->kind, .op = command->op, .actor = command->key};
}

static enum err refuse_blocked(struct outcome *out)
{
    out->err = ERR_INTERNAL;
    out->reply.code = err_code(out->err);
    out->reply.detail = "This operation is blocked, because it has crashed the server: tell the operator";
    return OK;
}

/* Runs none of the code that may have crashed, not even that of deduplication. */
static enum err skip_command(struct state *state, uint16_t group, const struct apply_entry *entry, struct outcome *out)
{
    struct command command = {0};
    struct state_partition *metadata = state_partition_edit(state, group);
    bool is_decoded = command_decode(entry->payload, &command) == OK && command_op(entry->payload) != NULL;
    const struct command_source source = source_of(&command);
    out->kind = is_decoded ? command.kind : KIND_SYSTEM;
    out->op = is_decoded ? command.op : SYSTEM_SKIP;
    if (metadata->version < SKIP_SINCE) {
        metadata->version = SKIP_SINCE; /* an older binary would ignore the block */
    }
    TRY(skips_add(state_rows(state, group), entry->index, is_decoded ? &source : NULL));
    return refuse_blocked(out);
}

static enum err run_command(struct rows *rows, const struct state_partition *metadata, unsigned partitions,
                            uint16_t group, const struct apply_entry *entry, const struct command *command,
                            const struct op *op, struct key_slot *slot, struct outcome *out)
{
    bool idem = command->idem_key.len > 0;
    if (idem) {
        if (command->version < RARE_EXPIRY_SINCE) {
            TRY(erase_expired_keys(rows, command->stamp.now_ms, LIMIT_EXPIRE_STEP, SIZE_MAX));
        }
        enum err err = idem_find(rows, command, op, slot, out);
        if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    if (UNLIKELY(metadata->counts[TABLE_BLOCKS] > 0)) {
        const struct command_source source = source_of(command);
        bool is_blocked;
        TRY(skips_is_blocked(rows, &source, &is_blocked));
        if (is_blocked) {
            return refuse_blocked(out);
        }
    }
    uint64_t before = metadata->set_hash;
    struct full_outbox guard;
    full_outbox_init(&guard, rows, &out->arena);
    TRY(run_reducer(full_outbox_applies(metadata, command) ? &guard.rows : rows, partitions, group, entry, command, op,
                    entry->index - metadata->order_index, out));
    if (guard.has_sent) {
        TRY(refuse_sender(&guard, entry->index, out));
    }
    if (out->err != OK && metadata->set_hash != before) {
        return ERR_CORRUPT; /* reducers check before they write, so rows that they need are missing */
    }
    if (UNLIKELY(command->audit.len > 0) && out->err == OK) {
        TRY(audit_record_store(rows, entry->index, command->audit, command->stamp.now_ms, command->stamp.wall_ms));
    }
    /* A command whose preconditions failed has done nothing, and may come again with others. */
    bool keeps = err_status(out->err) < 500 && out->err != ERR_PRECONDITION_FAILED && (op->flags & OP_SECRET) == 0;
    return idem && keeps ? idem_keep(rows, command, slot, out) : OK;
}

enum err apply_command(struct rows *rows, struct state_partition *metadata, unsigned partitions, uint16_t group,
                       const struct apply_entry *entry, struct outcome *out)
{
    struct command command;
    struct response_row answer = {0};
    struct bytes value;
    TRY(command_decode(entry->payload, &command));
    const struct kind *kind = kind_find(command.kind);
    const struct op *op = kind == NULL ? NULL : kind_op(kind, command.op);
    if (op == NULL || op->reduce == NULL) {
        return ERR_CORRUPT; /* entries of a newer release never come here (node/core/upgrade.h) */
    }
    out->kind = command.kind;
    out->op = command.op;
    metadata->now_ms = command.stamp.now_ms;
    if (command.order_ms > metadata->order_ms) {
        metadata->order_ms = command.order_ms;
        metadata->order_index = entry->index;
    }
    metadata->version = command.version > metadata->version ? command.version : metadata->version; /* it never falls */
    command.version = (uint8_t)metadata->version;
    TRY(erase_expired(rows, &command, entry->index));
    if (id_ms(command.request_id) < command.stamp.now_ms - LIMIT_REQUEST_WINDOW_MS) {
        out->err = ERR_STALE_REQUEST;
        return OK;
    }
    enum err err = rows_get(rows, TABLE_REQUESTS, id_bytes(&command.request_id), &value);
    if (err == OK) {
        TRY(field_unpack(response_row_fields, value, &answer));
        recall(rows, &answer, op, out);
        return OK;
    }
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    struct key_slot slot = {0};
    TRY(run_command(rows, metadata, partitions, group, entry, &command, op, &slot, out));
    if (op->is_idempotent || slot.has_request) {
        return OK;
    }
    fill_answer(&answer, out, false);
    return packed_row_put(rows, TABLE_REQUESTS, id_bytes(&command.request_id), response_row_fields, &answer);
}

enum err apply_put_configuration(struct rows *rows, uint64_t index, struct bytes encoded)
{
    struct buf row = {0};
    buf_add(&row, &index, sizeof index);
    buf_add_bytes(&row, encoded);
    enum err err = rows_put(rows, TABLE_CONFIGURATION, BYTES_LIT("configuration"), buf_bytes(&row));
    buf_free(&row);
    return err;
}

enum err apply_configuration(struct rows *rows, struct bytes *out_encoded, uint64_t *out_index)
{
    struct bytes value;
    TRY(rows_get(rows, TABLE_CONFIGURATION, BYTES_LIT("configuration"), &value));
    if (value.len <= sizeof *out_index) {
        return ERR_CORRUPT;
    }
    memcpy(out_index, value.ptr, sizeof *out_index);
    *out_encoded = bytes_of(value.ptr + sizeof *out_index, value.len - sizeof *out_index);
    return OK;
}

struct applying {
    uint16_t group;
    const struct apply_entry *entry;
};

static void describe(const void *subject, struct activity_facts *facts)
{
    const struct applying *applying = subject;
    facts->partition = applying->group;
    facts->entry = applying->entry->index;
    facts->term = applying->entry->term;
    command_names(applying->entry->payload, &facts->kind, &facts->operation);
}

_Noreturn void apply_crash(uint16_t group, const struct apply_entry *entry)
{
    struct activity activity = {.describe = describe, .subject = &(struct applying){group, entry}};
    activity_enter(&activity);
    check_failed("a command finds the rows that it needs, and returns no error after a write", __FILE__, __LINE__);
}

enum err apply_entry(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry)
{
    struct state_partition *metadata = state_partition_edit(state, group);
    if (entry->kind == ENTRY_CHANGE) {
        TRY(apply_put_configuration(state_rows(state, group), entry->index, entry->payload));
    }
    if (entry->kind != ENTRY_COMMAND) {
        term_history_note(metadata, entry);
        return OK;
    }
    struct outcome *out = mem_zalloc(sizeof *out);
    struct activity activity = {.describe = describe, .subject = &(struct applying){group, entry}};
    activity_enter(&activity);
    enum err err = entry->is_skipped
                       ? skip_command(state, group, entry, out)
                       : apply_command(state_rows(state, group), metadata, *(const unsigned *)ctx, group, entry, out);
    activity_leave(&activity);
    if (err != OK) {
        outcome_free(out);
        return is_storage_failure(err) ? err : ERR_CORRUPT; /* a row that must exist is missing */
    }
    if (out->reply.index == 0) {
        out->reply.index =
            entry->index; /* not carried out, or an answer that an earlier version kept without its index */
    }
    entry->outcome = out;
    term_history_note(metadata, entry);
    return OK;
}

enum err apply_offline(struct state *state, uint16_t group, unsigned data_partitions, struct apply_entry *entry)
{
    TRY(apply_entry(&data_partitions, state, group, entry));
    outcome_free(entry->outcome);
    struct state_partition *metadata = state_partition_edit(state, group);
    metadata->applied_index = entry->index;
    metadata->applied_term = entry->term;
    return OK;
}
