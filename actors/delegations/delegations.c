/* Lists an account's delegations. Those of topics and communities have no index by account, and the request is rare, so
 * it scans their tables, a bounded number of rows for each page. */
#include "actors/delegations/delegations.h"

#include "actors/auth/auth.h"
#include "actors/auth/delegation.h"
#include "actors/auth/limits.h"
#include "actors/delegations/paused_webhooks.h"
#include "actors/shared/steps.h"
#include "node/base/endian.h"
#include "node/base/text.h"
#include "node/base/walk.h"

enum { ROWS_PER_PAGE = 1000, CURSOR_HEAD_BYTES = 3 /* type (1), partition (2); a key follows */ };

/* In the order of enum delegation_type. */
static const char *const types[] = {
    "account_webhook", "topic_webhook", "channel_webhook", "invitation", "signup_invitation",
    "calendar_feed",   "script",        "auto_reply",      "schedule",   NULL};
_Static_assert(ARRAY_LEN(types) == DELEGATION_UNLISTED + 1, "each type has a name");

struct delegation {
    struct fieldset set;
    int type;
    struct bytes path, name;
};
static const struct field delegation_fields[] = {
    FIELD_ENUM(1, delegation, type, types, FIELD_REQUIRED), FIELD_STRING(2, delegation, path, 0, 0, FIELD_REQUIRED),
    FIELD_STRING(3, delegation, name, 0, 0, 0), FIELDS_NAMED("Delegation")};

struct list_delegations_in {
    struct fieldset set;
    struct bytes username, cursor;
    int64_t limit;
};
static const struct field list_delegations_fields[] = {
    FIELD_STRING(1, list_delegations_in, username, 1, LIMIT_USERNAME_CHARS, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_INT(2, list_delegations_in, limit, 1, LIMIT_PAGE, FIELD_QUERY), FIELD_CURSOR(3, list_delegations_in),
    FIELDS_END};

struct delegation_scan {
    struct id account;
    unsigned type, partition;
    struct bytes from; /* the first key to read there */
    int64_t items_left, rows_left;
};

static enum err add_row(struct procedure *p, struct delegation_scan *scan, const struct table *table, struct bytes key,
                        struct bytes value)
{
    struct delegation_row row = {
        .rows = procedure_rows(p, scan->partition), .key = key, .value = value, .wall_ms = p->wall_ms};
    enum err err = delegation_row_describe(table, &row);
    if (err == OK && !row.is_inactive && id_eq(row.account, scan->account)) {
        struct delegation item = {0};
        struct buf packed = {0};
        FIELD_SET(delegation_fields, &item, struct delegation, type, (int)scan->type);
        FIELD_SET(delegation_fields, &item, struct delegation, path, buf_bytes(&row.path));
        if (row.name.len > 0) {
            FIELD_SET(delegation_fields, &item, struct delegation, name, row.name);
        }
        field_pack(&packed, delegation_fields, &item);
        reply_item(p->reply, delegation_fields, buf_bytes(&packed));
        buf_free(&packed);
        scan->items_left--;
    }
    scan->rows_left--;
    delegation_row_close(&row);
    return err == ERR_NOT_FOUND ? OK : err;
}

static void encode_cursor(const struct delegation_scan *scan, struct bytes key, struct buf *out)
{
    struct buf raw = {0};
    buf_add_be(&raw, 1, scan->type);
    buf_add_be(&raw, 2, scan->partition);
    buf_add_bytes(&raw, key);
    text_base64url_add(out, buf_bytes(&raw));
    buf_free(&raw);
}

static enum err decode_cursor(struct procedure *p, struct bytes cursor, struct delegation_scan *scan)
{
    size_t cap = CURSOR_HEAD_BYTES + LIMIT_KEY_BYTES - sizeof(struct id), len = 0;
    uint8_t *raw = arena_alloc(p->arena, cap);
    if (!text_base64url_decode(cursor, raw, cap, &len) || len < CURSOR_HEAD_BYTES) {
        return ERR_INVALID_CURSOR;
    }
    scan->type = raw[0];
    scan->partition = (unsigned)get_be(raw + 1, 2);
    scan->from = bytes_of(raw + CURSOR_HEAD_BYTES, len - CURSOR_HEAD_BYTES);
    bool is_valid = scan->type < DELEGATION_UNLISTED && scan->partition >= 1 && scan->partition <= p->partitions;
    return is_valid ? OK : ERR_INVALID_CURSOR;
}

/* Scans one table in one partition. Sets the reply's cursor if the page ends there. */
static enum err scan_table(struct procedure *p, struct delegation_scan *scan)
{
    const struct table *table = table_of_delegation((enum delegation_type)scan->type);
    if (table_is_by_account(table) && scan->partition != id_partition(scan->account)) {
        return OK;
    }
    struct walk walk = walk_of(procedure_rows(p, scan->partition), table->id,
                               table_is_by_account(table) ? id_bytes(&scan->account) : BYTES_NONE);
    struct bytes key, value;
    enum err err;
    if (scan->from.len > 0) {
        walk_begin(&walk, scan->from);
    }
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        if (scan->items_left == 0 || scan->rows_left == 0) {
            encode_cursor(scan, key, &p->reply->cursor);
            return OK;
        }
        TRY(add_row(p, scan, table, walk_key(&walk), value));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err list(struct procedure *p)
{
    const struct list_delegations_in *in = p->in;
    struct delegation_scan scan = {
        .partition = 1, .items_left = in->limit > 0 ? in->limit : LIMIT_PAGE_DEFAULT, .rows_left = ROWS_PER_PAGE};
    struct bytes name = name_key(NAME_USERNAME, in->username, p->arena);
    TRY(in->cursor.len > 0 ? decode_cursor(p, in->cursor, &scan) : OK);
    TRY(name.len > 0 ? OK : ERR_NOT_FOUND);
    TRY(name_find(procedure_rows(p, partition_of_name(name, p->partitions)), name, &scan.account));
    p->reply->fields = delegation_fields;
    while (scan.type < DELEGATION_UNLISTED && p->reply->cursor.len == 0) {
        TRY(scan_table(p, &scan));
        scan.from = BYTES_NONE;
        if (++scan.partition > p->partitions) {
            scan.partition = 1;
            scan.type++;
        }
    }
    return OK;
}

static const struct step list_steps[] = {{"read", step_read_all, false}, {"list", list, false}, {0}};

static const struct table tables[] = {{0}};
static const struct op ops[] = {{.tag = 1,
                                 .type = OP_PROCEDURE,
                                 .flags = OP_PAGE,
                                 .role = ROLE_ADMIN,
                                 .success = 200,
                                 .name = "list_user_delegations",
                                 .method = METHOD_GET,
                                 .path = "/v1/users/{username}/delegations",
                                 .summary = "List the webhooks, invitations and scripts that act for an account",
                                 .in = list_delegations_fields,
                                 .in_size = sizeof(struct list_delegations_in),
                                 .out = delegation_fields,
                                 .steps = list_steps,
                                 .scope = NEEDS_SESSION},
                                {.tag = 2,
                                 .type = OP_PROCEDURE,
                                 .flags = OP_PAGE,
                                 .role = ROLE_ADMIN,
                                 .success = 200,
                                 .name = "list_paused_webhooks",
                                 .method = METHOD_GET,
                                 .path = "/v1/cluster/paused-webhooks",
                                 .summary = "List the paused incoming webhooks of all communities",
                                 .in = paused_webhooks_in_fields,
                                 .in_size = sizeof(struct paused_webhooks_in),
                                 .out = paused_webhook_fields,
                                 .steps = paused_webhooks_steps,
                                 .scope = NEEDS_SESSION},
                                {0}};

const struct kind delegations_kind = {.id = KIND_DELEGATIONS, .name = "delegations", .tables = tables, .ops = ops};
